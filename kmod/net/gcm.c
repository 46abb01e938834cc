// SPDX-License-Identifier: GPL-2.0
/*
 * gcm.c - sealing datagrams with AES-256-GCM, on CPUs that have instructions for it.
 *
 * Documentation/internals/wire.rst defines the subkeys and the nonces.  Each subkey in use needs a
 * transform of the crypto API.  A datagram with an unknown subkey is opened with a trial transform,
 * so a forged one allocates nothing and displaces no peer's subkey.
 *
 * Context: the owner thread, unless a function may sleep.
 */
#include <crypto/aead.h>
#include <linux/cpufeature.h>
#include <linux/kmod.h>
#include <linux/mm.h>
#include <linux/moduleparam.h>
#include <linux/scatterlist.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "compat.h"
#include "internal.h"
#include "raft_cipher.h"

/* No incarnation has this bit, so no datagram is sealed with the nonce that derives a subkey. */
#define SUBKEY_DOMAIN	BIT_ULL(63)
static_assert(RAFT_MAX_BOOT < SUBKEY_DOMAIN);

/* These bits of a counter are in neither the subkey nor the nonce, so their value is fixed. */
#define COUNT_FIXED	GENMASK_ULL(62, 60)

#if defined(CONFIG_X86) && !defined(CONFIG_UML)
#define GCM_USABLE	(boot_cpu_has(X86_FEATURE_AES) && boot_cpu_has(X86_FEATURE_PCLMULQDQ))
#define GCM_MODULE	"aesni-intel"
#elif defined(CONFIG_ARM64)
#define GCM_USABLE	cpu_have_named_feature(PMULL)
#define GCM_MODULE	"ghash-ce"
#else
#define GCM_USABLE	RAFT_GCM_GENERIC
#define GCM_MODULE	""
#endif

/* Lets the compiler drop all calls of an API that the kernel lacks. */
#define GCM_HERE	IS_ENABLED(CONFIG_CRYPTO_AEAD2)

static bool aes_gcm = true;
module_param(aes_gcm, bool, 0644);
MODULE_PARM_DESC(aes_gcm, "Groups that start use AES-GCM if the CPU supports it (default Y)");

/* The nonce that derives a subkey, followed by the id of the group's key. */
struct subkey_name {
	__le64 group;
	__le32 from;
	__le32 epoch;
	__le64 incarnation;
	u64 key;
};

struct subkey {
	struct crypto_aead *tfm;
	struct subkey_name name;	/* All zeros without a subkey. */
};

struct raft_gcm {
	struct aead_request *req;
	struct crypto_aead *spare;	/* From @refill; xchg() only. */
	struct work_struct refill;
	struct subkey own, trial, peer[RAFT_MAX_PEERS];
};

/*
 * Allocate a synchronous transform, so that the owner never waits for a crypto worker.  In older
 * kernels, x86 wraps its driver in an asynchronous one for callers that cannot use SIMD.  A thread
 * can always use SIMD, so @internal selects the unwrapped driver.
 */
static struct crypto_aead *transform_alloc(const char *name, u32 internal)
{
	struct crypto_aead *tfm;

	tfm = crypto_alloc_aead(name, internal, internal | CRYPTO_ALG_ASYNC | CRYPTO_NOLOAD);
	return IS_ERR(tfm) ? NULL : tfm;
}

static struct crypto_aead *transform_like(struct crypto_aead *model)
{
	const struct crypto_alg *alg = &crypto_aead_alg(model)->base;

	return transform_alloc(alg->cra_driver_name, alg->cra_flags & CRYPTO_ALG_INTERNAL);
}

static void transform_free(struct crypto_aead *tfm)
{
	if (GCM_HERE && tfm)
		crypto_free_aead(tfm);
}

/* The kernel's generic GCM template is several times slower than ChaCha20. */
static struct crypto_aead *transform_find(void)
{
	struct crypto_aead *tfm = NULL;
	static unsigned long loaded;

	if (!IS_ENABLED(CONFIG_UML) && !test_bit(0, &loaded)) {
		request_module("%s", GCM_MODULE);
		set_bit(0, &loaded);
	}
	if (IS_ENABLED(CONFIG_X86))
		tfm = transform_alloc(RAFT_INTERNAL_GCM, CRYPTO_ALG_INTERNAL);
	tfm = tfm ?: transform_alloc("gcm(aes)", 0);
	if (!tfm || IS_ENABLED(CONFIG_UML) ||
	    !(crypto_aead_alg(tfm)->base.cra_flags & CRYPTO_ALG_INSTANCE))
		return tfm;
	transform_free(tfm);
	return NULL;
}

/* Allocate a transform for the next peer.  Work on the shared workqueue must not wait for I/O. */
static void spare_refill(struct work_struct *work)
{
	struct raft_gcm *g = container_of(work, struct raft_gcm, refill);
	unsigned int noio = memalloc_noio_save();

	if (!READ_ONCE(g->spare))
		xchg(&g->spare, transform_like(g->own.tfm));
	memalloc_noio_restore(noio);
}

/* Returns NULL if this node cannot offer AES-GCM.  May sleep. */
struct raft_gcm *raft_gcm_new(void)
{
	struct raft_gcm *g;

	if (!GCM_HERE || !GCM_USABLE || !READ_ONCE(aes_gcm))
		return NULL;
	g = kzalloc(sizeof(*g), GFP_KERNEL_ACCOUNT);
	if (!g)
		return NULL;
	INIT_WORK(&g->refill, spare_refill);
	g->own.tfm = transform_find();
	if (g->own.tfm) {
		g->trial.tfm = transform_like(g->own.tfm);
		g->req = aead_request_alloc(g->own.tfm, GFP_KERNEL_ACCOUNT);
	}
	if (g->trial.tfm && g->req)
		return g;
	raft_gcm_free(g);
	return NULL;
}

/* @g may be NULL.  May sleep. */
void raft_gcm_free(struct raft_gcm *g)
{
	u32 i;

	if (!g)
		return;
	cancel_work_sync(&g->refill);
	aead_request_free(g->req);
	transform_free(g->spare);
	transform_free(g->own.tfm);
	transform_free(g->trial.tfm);
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		transform_free(g->peer[i].tfm);
	kfree(g);
}

static void subkey_wipe(struct subkey *s)
{
	static const u8 zeros[RAFT_KEY_SECRET] __aligned(16);

	if (GCM_HERE && s->name.key)
		crypto_aead_setkey(s->tfm, zeros, sizeof(zeros));
	s->name = (struct subkey_name) { };
}

/* The group's keys have changed, so no subkey may stay in memory. */
void raft_gcm_wipe(struct raft_gcm *g)
{
	u32 i;

	subkey_wipe(&g->own);
	subkey_wipe(&g->trial);
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		subkey_wipe(&g->peer[i]);
}

static __always_inline struct subkey_name subkey_name(const u8 *buf, u64 count,
						      const struct raft_key *key)
{
	struct raft_wire_frag h;

	memcpy(&h, buf, sizeof(h));
	return (struct subkey_name) {
		.group = h.group,
		.from = h.from,
		.epoch = cpu_to_le32(count / RAFT_SEAL_EPOCH),
		.incarnation = h.from_inc | cpu_to_le64(SUBKEY_DOMAIN),
		.key = key->id,
	};
}

static bool subkey_is(const struct subkey *s, const struct subkey_name *n)
{
	/* All subkeys of a struct raft_gcm belong to one group. */
	return s->name.from == n->from && s->name.epoch == n->epoch &&
	       s->name.incarnation == n->incarnation && s->name.key == n->key;
}

static bool subkey_derive(struct subkey *s, const struct subkey_name *name,
			  const struct raft_key *key)
{
	u8 secret[RAFT_KEY_SECRET + RAFT_CIPHER_TAG] __aligned(16) = { };
	bool set;

	static_assert(offsetof(struct subkey_name, key) == RAFT_CIPHER_NONCE);
	raft_cipher_seal(secret, secret, RAFT_KEY_SECRET, NULL, 0, (const u8 *)name, key->secret);
	set = GCM_HERE && !crypto_aead_setkey(s->tfm, secret, RAFT_KEY_SECRET);
	memzero_explicit(secret, sizeof(secret));
	s->name = set ? *name : (struct subkey_name) { };
	return set;
}

/* @buf is within one page, because the crypto API allocates for a block that crosses a page. */
static bool gcm_crypt(struct raft_gcm *g, struct subkey *s, u8 *buf, u32 size, u64 count, bool seal)
{
	struct page *page = is_vmalloc_addr(buf) ? vmalloc_to_page(buf) : virt_to_page(buf);
	__le32 iv[4] __aligned(16);
	struct scatterlist sg = { };

	iv[0] = cpu_to_le32(count % RAFT_SEAL_EPOCH | (count & RAFT_SEAL_BULK) >> 32);
	memcpy(&iv[1], buf + RAFT_SEAL_HEAD - sizeof(u64), sizeof(u64));
	sg_init_marker(&sg, 1);
	sg_set_page(&sg, page, size, offset_in_page(buf));
	aead_request_set_tfm(g->req, s->tfm);
	aead_request_set_callback(g->req, 0, NULL, NULL);
	aead_request_set_ad(g->req, RAFT_SEAL_HEAD);
	aead_request_set_crypt(g->req, &sg, &sg, size - RAFT_SEAL_HEAD - (seal ? RAFT_SEAL_TAG : 0),
			       (u8 *)iv);
	return GCM_HERE && !(seal ? crypto_aead_encrypt(g->req) : crypto_aead_decrypt(g->req));
}

/* Encrypt a salted frame of version 3 in place.  After a failure, the frame must not be sent. */
bool raft_gcm_seal(struct raft_gcm *g, struct raft_frame *frame, u32 size, u64 count,
		   const struct raft_key *key)
{
	struct subkey_name name = subkey_name(frame->bytes, count, key);

	return (subkey_is(&g->own, &name) || subkey_derive(&g->own, &name, key)) &&
	       gcm_crypt(g, &g->own, frame->bytes, size, count, true);
}

/*
 * Move the verified trial subkey to the peer's slot @s.  That needs a spare transform.  Until the
 * worker provides one, the peer's datagrams keep using the trial transform.
 */
static void keep_trial(struct raft_gcm *g, struct subkey *s)
{
	s->tfm = s->tfm ?: xchg(&g->spare, NULL);
	if (s->tfm)
		swap(*s, g->trial);
	else
		raft_queue_work(&g->refill);
}

/*
 * Authenticate and decrypt the datagram @f at @buf.  @peer is its alleged sender, or NULL.  The
 * data of @f may move to a buffer that is valid until the next datagram.
 */
bool raft_gcm_open(struct raft_link *link, const struct raft_net_peer *peer, u8 *buf,
		   struct raft_frag *f, const struct raft_key *key)
{
	struct raft_gcm *g = link->gcm;
	struct subkey *s = peer ? &g->peer[peer - link->peers.slot] : NULL;
	u64 count = raft_seal_count(f);
	struct subkey_name name = subkey_name(buf, count, key);

	if ((count & COUNT_FIXED) != RAFT_SEAL_OFFER || f->from_inc > RAFT_MAX_BOOT)
		return false;
	if (offset_in_page(buf) + f->size > PAGE_SIZE) {
		buf = memcpy(link->ep->opened.bytes, buf, f->size);
		f->data = buf + RAFT_SEAL_HEAD;
	}
	if (s && subkey_is(s, &name))
		return gcm_crypt(g, s, buf, f->size, count, false);
	if (!subkey_is(&g->trial, &name) && !subkey_derive(&g->trial, &name, key))
		return false;
	if (!gcm_crypt(g, &g->trial, buf, f->size, count, false))
		return false;
	if (s)
		keep_trial(g, s);
	return true;
}
