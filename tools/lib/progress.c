// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * progress.c - one line on stderr that shows the progress of a long operation.
 *
 *   copying the snapshot:  42%, 430 MiB of 1.0 GiB, 3 s left
 *
 * The line is redrawn with a carriage return and spaces, which every terminal understands.
 */
#include "progress.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "text.h"

#define DELAY_NS	(500 * RAFT_NS_PER_MS)
#define REDRAW_NS	(200 * RAFT_NS_PER_MS)
#define AMOUNT_LEN	32

static struct {
	char label[64];		/* empty if no phase is running */
	enum progress_unit unit;
	uint64_t since;		/* time of the phase's first update, or 0 */
	uint64_t first;		/* progress at the first update */
	uint64_t draw_at;
	bool drawn;		/* any phase has drawn the line */
	int width;		/* length of the text on the screen */
} line;

void progress_start(const char *label, enum progress_unit unit)
{
	if (!strncmp(line.label, label, sizeof(line.label) - 1))
		return;
	if (!line.draw_at)
		line.draw_at = isatty(STDERR_FILENO) ? raft_clock_ns() + DELAY_NS : UINT64_MAX;
	/* Show the new label at the next update, because the new phase may then block for long. */
	if (line.drawn)
		line.draw_at = raft_clock_ns();
	snprintf(line.label, sizeof(line.label), "%s", label);
	line.unit = unit;
	line.since = 0;
}

static void draw(const char *text)
{
	int width = strlen(text);
	struct winsize size;

	/*
	 * Draw only in the terminal's foreground job.  A background job would overwrite the shell's
	 * prompt, and a boot script would overwrite console messages.
	 */
	if (tcgetpgrp(STDERR_FILENO) != getpgrp())
		return;
	/* Truncate the text to the terminal's width, because a wrapped line cannot be redrawn. */
	if (!ioctl(STDERR_FILENO, TIOCGWINSZ, &size) && size.ws_col && width >= size.ws_col)
		width = size.ws_col - 1;
	fprintf(stderr, "\r%-*.*s%s", line.width, width, text, width ? "" : "\r");
	fflush(stderr);
	line.width = width;
	line.drawn = true;
}

static const char *amount(uint64_t n, char buf[AMOUNT_LEN])
{
	if (line.unit == PROGRESS_BYTES)
		raft_size_format(n, buf, AMOUNT_LEN);
	else
		snprintf(buf, AMOUNT_LEN, "%" PRIu64, n);
	return buf;
}

void progress_update(uint64_t done, uint64_t total)
{
	static const char *const units[] = { "", " entries", " files" };
	const char *unit = units[line.unit];
	char text[200], part[AMOUNT_LEN], whole[AMOUNT_LEN], left[AMOUNT_LEN] = "";
	double seconds;
	uint64_t now;

	if (!*line.label || line.draw_at == UINT64_MAX)
		return;
	now = raft_clock_ns();
	if (!line.since || done < line.first) {
		line.since = now;
		line.first = done;
	}
	if (now < line.draw_at)
		return;
	line.draw_at = now + REDRAW_NS;
	seconds = (double)(now - line.since) / RAFT_NS_PER_S;
	if (seconds >= 1 && done > line.first && done < total)
		snprintf(left, sizeof(left), ", %.0f s left",
			 seconds * (total - done) / (done - line.first) + 0.5);
	if (total)
		snprintf(text, sizeof(text), "%s: %3d%%, %s of %s%s%s", line.label,
			 done < total ? (int)(100.0 * done / total) : 100, amount(done, part),
			 amount(total, whole), unit, left);
	else if (done)
		snprintf(text, sizeof(text), "%s: %s%s", line.label, amount(done, part), unit);
	else
		snprintf(text, sizeof(text), "%s: %.0f s", line.label, seconds);
	draw(text);
}

void progress_finish(void)
{
	if (line.width)
		draw("");
	*line.label = '\0';
}
