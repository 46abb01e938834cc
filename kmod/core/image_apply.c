// SPDX-License-Identifier: GPL-2.0
/*
 * image_apply.c - advancing the image (image.h) by applying log entries.
 */
#include "raft_env.h"
#include "internal.h"

/* Make the same decision as raft_apply(), without completing any local proposal. */
static u8 advance_proposal(struct raft_image *img, const struct raft_entry *e,
			   u64 index)
{
	struct raft_repeated copy;

	if (e->origin &&
	    !raft_dedup_apply(&img->tables, &img->conf, e, index))
		return RAFT_ENTRY_DROPPED;
	if (e->client && !raft_client_session_apply(&img->tables, e, index, &copy))
		return RAFT_ENTRY_DROPPED;
	if (e->type == RAFT_ENTRY_OPEN)
		raft_client_session_open(&img->tables, index);
	return RAFT_ENTRY_APPLIED;
}

/*
 * Update the list of removed nodes for configuration @new. The list is ordered newest first, and
 * omits nodes that were added again. A node that restarts from a snapshot learns from the list
 * whether it was removed.
 *
 * A node that joined with an empty log does not know the initial configuration, so it has nothing
 * to compare the first change with. It takes the removed node's id from new->subject instead.
 */
static void note_left(struct raft_image *img, const struct raft_membership *new)
{
	u32 left[2 * RAFT_MAX_NODES], n = 0, i;

	for (i = 0; i < img->conf.n; i++)
		if (!raft_member_of(new, img->conf.m[i].id))
			left[n++] = img->conf.m[i].id;
	if (!img->conf.n && new->result == RAFT_CHANGE_DONE && new->subject)
		left[n++] = new->subject;
	for (i = 0; i < RAFT_MAX_NODES && img->left[i]; i++)
		if (!raft_member_of(new, img->left[i]) &&
		    !raft_member_of(&img->conf, img->left[i]))
			left[n++] = img->left[i];
	memset(img->left, 0, sizeof(img->left));
	memcpy(img->left, left, min_t(u32, n, RAFT_MAX_NODES) * sizeof(*left));
}

/* This is the image's counterpart of raft_membership_applied(). */
static void advance_config(struct raft_image *img, const struct raft_entry *e,
			   u64 index)
{
	struct raft_membership c;

	if (!raft_membership_read(&c, e, index))
		return;
	note_left(img, &c);
	raft_given_up_note(&img->given_up, &c);
	img->conf = c;
	img->origin = e->origin;
	img->incarnation = e->incarnation;
	img->serial = e->serial;
}

/* Was node @id removed and not added again? Only the last RAFT_MAX_NODES removals are known. */
bool raft_image_left(const struct raft_image *img, u32 id)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_NODES; i++)
		if (img->left[i] == id)
			return true;
	return false;
}

/*
 * Apply the next entry to @img. Returns RAFT_ENTRY_APPLIED or RAFT_ENTRY_DROPPED for a proposal,
 * and 0 for other entries. Any thread with exclusive access to @img may call this.
 */
u8 raft_image_apply(struct raft_image *img, const struct raft_entry *e)
{
	u64 index = img->index + 1;
	u8 flags = 0;

	if (raft_entry_is_proposal(e))
		flags = advance_proposal(img, e, index);
	else
		advance_config(img, e, index);
	img->index = index;
	img->term = e->term;
	return flags;
}

/* Advance the core's image to at least @index. The entries must be applied and in memory. */
void raft_image_advance(struct raft *r, u64 index)
{
	struct raft_image *img = &r->snap.image;
	struct raft_entry *e;
	u8 flags;

	while (img->index < index) {
		e = raft_log_entry(&r->log, img->index + 1);
		flags = raft_image_apply(img, e);
		/* Only during startup does a proposal have no flags yet; see raft_log_pass(). */
		if (!e->flags)
			e->flags = flags;
	}
}
