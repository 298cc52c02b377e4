/*
 * The generation page in a file on tmpfs; see genpage.h.
 *
 * One writer, many readers, no locks: counters only grow, each is one aligned
 * 64-bit word, and the writer raises them with release order before it answers
 * the request that changed the data.
 */
#include <assert.h>
#include <stdatomic.h>
#include <sys/mman.h>

#include "common/base/entropy.h"
#include "genpage.h"
#include "page_file.h"

/* The buckets of the state come first, then those of views, then the lone
 * ones. */
#define STATE_BUCKETS 7168U
#define ACL_BUCKET    (GENPAGE_BUCKETS - 2)
#define VIEW_BUCKETS  1000U
#define EXPIRY_BUCKET (STATE_BUCKETS + VIEW_BUCKETS + 4)

struct genpage {
	_Atomic uint64_t epoch;
	_Atomic int64_t trusted_until_ns;
	_Atomic int64_t heard_ns;
	_Atomic uint64_t generations[GENPAGE_BUCKETS];
	_Atomic int64_t overdue_ns;
};

uint32_t
genpage_bucket(enum gen_kind kind, struct slice key)
{
	uint64_t hash = slice_hash(key) + (uint64_t)kind * 0x9e3779b97f4a7c15U;
	uint32_t mixed =
	    (uint32_t)((hash ^ hash >> 32) * 0x9e3779b97f4a7c15U >> 40);

	switch (kind) {
	case GEN_ACL:
	case GEN_PASS:
		return (ACL_BUCKET + (kind == GEN_PASS));
	case GEN_TOLD_ACL:
	case GEN_WROTE_CATALOG:
	case GEN_WROTE_KEYS:
	case GEN_ALL_TOKENS:
		return (STATE_BUCKETS + VIEW_BUCKETS + (kind - GEN_TOLD_ACL));
	case GEN_VIEW:
	case GEN_TOKEN:
		return (STATE_BUCKETS + mixed % VIEW_BUCKETS);
	case GEN_EXPIRY:
		return (EXPIRY_BUCKET);
	default:
		return (mixed % STATE_BUCKETS);
	}
}

bool
genpage_is_of_state(uint32_t bucket)
{
	return (bucket < STATE_BUCKETS || bucket == ACL_BUCKET);
}

uint64_t
genpage_time(struct wall time)
{
	const uint64_t second = 1000000000;

	if (time.seconds <= 0)
		return (1);
	if ((uint64_t)time.seconds >= UINT64_MAX / second)
		return (UINT64_MAX);
	return ((uint64_t)time.seconds * second + (uint64_t)time.ns);
}

bool
bucket_set_covers(const struct bucket_set *set, uint32_t bucket)
{
	return (!genpage_is_of_state(bucket) ||
		(set->has[bucket / 8] >> bucket % 8 & 1));
}

void
bucket_set_add(struct bucket_set *set, uint32_t bucket)
{
	const int64_t item = bucket;

	if (bucket_set_covers(set, bucket))
		return;
	set->has[bucket / 8] |= (uint8_t)(1U << bucket % 8);
	buf_put(&set->list, &item, sizeof(item));
}

struct genpage *
genpage_create(const char *path)
{
	struct genpage *page = page_file_create(path, sizeof(*page));

	genpage_raise_all(page);
	return (page);
}

void
genpage_raise(struct genpage *page, uint32_t bucket)
{
	assert(bucket < GENPAGE_BUCKETS);
	atomic_fetch_add_explicit(
	    &page->generations[bucket], 1, memory_order_release);
}

void
genpage_raise_all(struct genpage *page)
{
	uint64_t epoch = 0;

	genpage_trust(page, INSTANT_NONE);
	genpage_contact(page, INSTANT_NONE);
	genpage_expect(page, INSTANT_NONE);
	while (epoch == 0)
		epoch = entropy_word();
	atomic_store_explicit(&page->epoch, epoch, memory_order_release);
}

uint64_t
genpage_generation(const struct genpage *page, uint32_t bucket)
{
	assert(bucket < GENPAGE_BUCKETS);
	return (atomic_load_explicit(
	    &page->generations[bucket], memory_order_acquire));
}

void
genpage_trust(struct genpage *page, struct instant until)
{
	atomic_store_explicit(
	    &page->trusted_until_ns, until.ns, memory_order_release);
}

void
genpage_contact(struct genpage *page, struct instant heard)
{
	atomic_store_explicit(&page->heard_ns, heard.ns, memory_order_release);
}

struct instant
genpage_heard(const struct genpage *page)
{
	return ((struct instant){
	    atomic_load_explicit(&page->heard_ns, memory_order_acquire) });
}

void
genpage_expect(struct genpage *page, struct instant overdue)
{
	atomic_store_explicit(
	    &page->overdue_ns, overdue.ns, memory_order_release);
}

struct duration
genpage_age(const struct genpage *page, struct instant now)
{
	if (now.ns <
	    atomic_load_explicit(&page->overdue_ns, memory_order_acquire))
		return (NANOSECONDS(0));
	return (instant_since(now, genpage_heard(page)));
}

struct genpage *
genpage_open(const char *path)
{
	return (page_file_open(path, sizeof(struct genpage)));
}

uint64_t
genpage_epoch(const struct genpage *page)
{
	return (atomic_load_explicit(&page->epoch, memory_order_acquire));
}

bool
genpage_holds(const struct genpage *page, uint32_t bucket, uint64_t generation)
{
	if (bucket == EXPIRY_BUCKET)
		return (genpage_time(wall_now()) < generation);
	return (genpage_generation(page, bucket) == generation);
}

bool
genpage_is_trusted(const struct genpage *page, struct instant now)
{
	struct instant until = { atomic_load_explicit(
	    &page->trusted_until_ns, memory_order_acquire) };

	return (instant_before(now, until));
}

void
genpage_close(struct genpage *page)
{
	if (page != NULL)
		munmap(page, sizeof(*page));
}
