/* Cached answers: a hash table, and a queue for eviction; see answer.h. */
#include <assert.h>
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "answer.h"
#include "common/base/idmap.h"
#include "common/base/xmalloc.h"
#include "common/config/cache_room.h"
#include "common/hash/hash.h"

#define STAMPS_MAX 64 /* answers with more are not cached */
/* An answer may take 1/SHARE_MAX of all room. */
#define SHARE_MAX 4
/* An answer of this size is compared with an earlier one that looks the same in
 * its size and in so many bytes at its ends. */
#define TWIN_BYTES_MIN 1024
#define TWIN_SAMPLE    384

/* answers_admit() lets all answers in while they or the cache are smaller. */
static constexpr size_t LARGE_ANSWER_BYTES = (size_t)32 * 1024;
static constexpr size_t LARGE_CACHE_BYTES = (size_t)1024 * 1024;
/* The filter is cleared when an eighth of its bits are set. By then, 512 MiB of
 * answers have passed. */
static constexpr size_t FILTER_BITS = (size_t)128 * 1024;
static constexpr size_t FILTER_SET_MAX = FILTER_BITS / 8;

struct cached {
	struct idmap_node node;	  /* by the hash of the key */
	TAILQ_ENTRY(cached) link; /* newest first */
	struct blob *blob;	  /* a reference */
	uint64_t index;
	uint64_t epoch;
	size_t key_size;
	size_t stamp_count;
	bool was_used;	       /* since answers_evict() last passed it */
	struct stamp stamps[]; /* followed by the key */
};

struct answers {
	size_t bytes_max;
	size_t bytes;
	size_t rope_bytes; /* among them */
	uint64_t seed;
	TAILQ_HEAD(cached_queue, cached) queue;
	struct idmap by_hash;
	struct idmap blobs; /* by their look */
	/* A Bloom filter with one hash function, for answers_admit(). */
	uint8_t *filter; /* owned; NULL until it is needed */
	size_t filter_set_count;
};

struct answers *
answers_new(size_t bytes_max)
{
	struct answers *a = xcalloc(1, sizeof(*a));

	a->bytes_max = bytes_max;
	a->seed = hash_seed();
	TAILQ_INIT(&a->queue);
	return (a);
}

static uint8_t *
cached_key(struct cached *cached)
{
	return ((uint8_t *)&cached->stamps[cached->stamp_count]);
}

/* Returns the size without the blob. */
static size_t
cached_size(size_t key_size, size_t stamp_count)
{
	return (sizeof(struct cached) + stamp_count * sizeof(struct stamp) +
		key_size);
}

/* Returns a cached blob with the same bytes, or else this one. */
static struct blob *
twin_of(struct answers *a, struct blob *blob)
{
	struct slice bytes = slice(blob->data, blob_own_size(blob));
	struct blob *twin;

	if (blob->cached_count > 0 || bytes.size < TWIN_BYTES_MIN ||
	    blob->rope != NULL)
		return (blob);
	blob->node.id = hash_bytes(
	    hash_bytes(a->seed + bytes.size, slice_head(bytes, TWIN_SAMPLE)),
	    slice_tail(bytes, bytes.size - TWIN_SAMPLE));
	if ((twin = idmap_get(&a->blobs, blob->node.id)) == NULL) {
		idmap_put(&a->blobs, &blob->node);
		return (blob);
	}
	return (
	    slice_equal(slice(twin->data, twin->size), bytes) ? twin : blob);
}

static void
blob_enter(struct answers *a, struct blob *blob)
{
	blob_cache(blob);
	if (blob->cached_count > 1)
		return;
	a->bytes += sizeof(*blob) + blob_own_size(blob);
	if (blob->rope != NULL && blob->rope->cached_count++ == 0) {
		a->bytes += blob->rope->size;
		a->rope_bytes += blob->rope->size;
	}
}

static void
blob_leave(struct answers *a, struct blob *blob)
{
	if (blob->cached_count == 1) {
		if (idmap_get(&a->blobs, blob->node.id) == blob)
			(void)idmap_take(&a->blobs, blob->node.id);
		a->bytes -= sizeof(*blob) + blob_own_size(blob);
		if (blob->rope != NULL && --blob->rope->cached_count == 0) {
			a->bytes -= blob->rope->size;
			a->rope_bytes -= blob->rope->size;
		}
	}
	blob_uncache(blob);
}

static void
cached_drop(struct answers *a, struct cached *cached)
{
	size_t size = cached_size(cached->key_size, cached->stamp_count);

	(void)idmap_take(&a->by_hash, cached->node.id);
	TAILQ_REMOVE(&a->queue, cached, link);
	assert(a->bytes >= size);
	a->bytes -= size;
	blob_leave(a, cached->blob);
	free(cached);
}

void
answers_clear(struct answers *a)
{
	struct cached *cached;

	while ((cached = TAILQ_FIRST(&a->queue)) != NULL)
		cached_drop(a, cached);
}

void
answers_free(struct answers *a)
{
	if (a == NULL)
		return;
	answers_clear(a);
	idmap_deinit(&a->by_hash);
	idmap_deinit(&a->blobs);
	free(a->filter);
	free(a);
}

uint64_t
answers_hash(const struct answers *a, struct slice key)
{
	return (hash_bytes(a->seed, key));
}

static struct cached *
cached_find(struct answers *a, struct slice key, uint64_t hash)
{
	struct cached *cached = idmap_get(&a->by_hash, hash);

	if (cached == NULL ||
	    !slice_equal(slice(cached_key(cached), cached->key_size), key))
		return (NULL);
	return (cached);
}

bool
answers_stamps_hold(const struct genpage *page, uint64_t epoch,
    const struct stamp *stamps, size_t count)
{
	if (genpage_epoch(page) != epoch)
		return (false);
	for (size_t i = 0; i < count; i++)
		if (!genpage_holds(
			page, stamps[i].bucket, stamps[i].generation))
			return (false);
	return (true);
}

static bool
cached_is_valid(const struct cached *cached, const struct genpage *page)
{
	return (answers_stamps_hold(
	    page, cached->epoch, cached->stamps, cached->stamp_count));
}

static struct cached *
cached_find_valid(struct answers *a, struct slice key, uint64_t hash,
    const struct genpage *page)
{
	struct cached *cached;

	if (page == NULL || (cached = cached_find(a, key, hash)) == NULL)
		return (NULL);
	if (!cached_is_valid(cached, page)) {
		cached_drop(a, cached);
		return (NULL);
	}
	cached->was_used = true;
	return (cached);
}

static struct blob *
find_valid(struct answers *a, struct slice key, const struct genpage *page,
    uint64_t *index)
{
	const struct cached *cached =
	    cached_find_valid(a, key, answers_hash(a, key), page);

	if (cached == NULL)
		return (NULL);
	*index = cached->index;
	return (cached->blob);
}

bool
answers_have(struct answers *a, struct slice key, const struct genpage *page)
{
	return (cached_find_valid(a, key, answers_hash(a, key), page) != NULL);
}

const struct stamp *
answers_stamps(struct answers *a, struct slice key, uint64_t hash,
    const struct genpage *page, size_t *count)
{
	const struct cached *cached = cached_find_valid(a, key, hash, page);

	if (cached == NULL)
		return (NULL);
	*count = cached->stamp_count;
	return (cached->stamps);
}

struct blob *
answers_find_checked(struct answers *a, struct slice key, uint64_t hash,
    const struct genpage *page, const struct bucket_set *asked)
{
	const struct cached *cached = cached_find_valid(a, key, hash, page);

	for (size_t i = 0; cached != NULL && i < cached->stamp_count; i++)
		if (!bucket_set_covers(asked, cached->stamps[i].bucket))
			return (NULL);
	return (cached != NULL ? cached->blob : NULL);
}

/* Keys with the same hash share one place, so this frees it for the key. */
void
answers_drop(struct answers *a, struct slice key)
{
	struct cached *cached = idmap_get(&a->by_hash, answers_hash(a, key));

	if (cached != NULL)
		cached_drop(a, cached);
}

void
answers_drop_watched(struct answers *a, struct slice key, uint64_t index)
{
	struct cached *cached;

	if (!answers_have_grown(a))
		return;
	cached = cached_find(a, key, answers_hash(a, key));
	if (cached != NULL && !cached->was_used && cached->index <= index)
		cached_drop(a, cached);
}

struct blob *
answers_find(struct answers *a, struct slice key, const struct genpage *page,
    struct instant now, uint64_t *index)
{
	if (page == NULL || !genpage_is_trusted(page, now))
		return (NULL);
	return (find_valid(a, key, page, index));
}

struct blob *
answers_find_stale(struct answers *a, struct slice key,
    const struct genpage *page, struct instant now, struct duration max,
    struct duration *contact, uint64_t *index)
{
	struct instant heard;

	if (page == NULL)
		return (NULL);
	heard = genpage_heard(page);
	*contact = genpage_age(page, now);
	if (heard.ns == 0 ||
	    (max.ns > 0 && instant_since(now, heard).ns > max.ns))
		return (NULL);
	return (find_valid(a, key, page, index));
}

/* Evict from the end of the queue. An answer that was used since the last time
 * gets a second chance and moves to the front. */
void
answers_evict(struct answers *a)
{
	struct cached *oldest = TAILQ_LAST(&a->queue, cached_queue);

	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
	if (!oldest->was_used) {
		cached_drop(a, oldest);
		return;
	}
	oldest->was_used = false;
	TAILQ_REMOVE(&a->queue, oldest, link);
	TAILQ_INSERT_HEAD(&a->queue, oldest, link);
}

bool
answers_have_grown(const struct answers *a)
{
	return (a->bytes > ANSWER_CACHE_BASE_BYTES);
}

void
answers_age(struct answers *a)
{
	size_t left = a->by_hash.count / CACHE_AGING_STEPS + 1;

	for (; left > 0 && answers_have_grown(a); left--)
		answers_evict(a);
}

static bool
filter_has(const struct answers *a, uint64_t hash)
{
	size_t bit = hash % FILTER_BITS;

	return (
	    a->filter != nullptr && (a->filter[bit / 8] >> bit % 8 & 1) != 0);
}

static void
filter_add(struct answers *a, uint64_t hash)
{
	size_t bit = hash % FILTER_BITS;

	if (a->filter == nullptr || a->filter_set_count == FILTER_SET_MAX) {
		free(a->filter);
		a->filter = xcalloc(FILTER_BITS / 8, 1);
		a->filter_set_count = 0;
	}
	a->filter[bit / 8] |= (uint8_t)(1U << bit % 8);
	a->filter_set_count++;
}

/* The filter has the versions of answers that were asked for once, and the keys
 * of which a version was asked for twice. A false positive only caches an answer
 * early. */
bool
answers_admit(struct answers *a, struct slice key, const struct blob *blob,
    uint64_t index)
{
	uint64_t hash, version;
	bool is_repeated;

	if (blob_own_size(blob) < LARGE_ANSWER_BYTES ||
	    a->bytes < LARGE_CACHE_BYTES)
		return (true);
	hash = answers_hash(a, key);
	if (filter_has(a, hash) || cached_find(a, key, hash) != nullptr)
		return (true);
	version = hash_bytes(hash, slice(&index, sizeof(index)));
	is_repeated = filter_has(a, version);
	filter_add(a, is_repeated ? hash : version);
	return (is_repeated);
}

static bool
may_be_cached(const struct answers *a, struct slice key,
    const struct blob *blob, const struct stamp *stamps, size_t stamp_count)
{
	if (stamp_count == 0 || stamp_count > STAMPS_MAX)
		return (false);
	for (size_t i = 0; i < stamp_count; i++)
		if (stamps[i].bucket >= GENPAGE_BUCKETS)
			return (false);
	return (
	    cached_size(key.size, stamp_count) + sizeof(*blob) + blob->size <
	    a->bytes_max / SHARE_MAX);
}

void
answers_add(struct answers *a, struct slice key, struct blob *blob,
    uint64_t index, uint64_t epoch, const struct stamp *stamps,
    size_t stamp_count)
{
	uint64_t hash = answers_hash(a, key);
	struct cached *cached;

	answers_drop(a, key);
	if (!may_be_cached(a, key, blob, stamps, stamp_count))
		return;
	cached =
	    xmalloc(sizeof(*cached) + stamp_count * sizeof(*stamps) + key.size);
	*cached = (struct cached){ .blob = twin_of(a, blob),
		.node.id = hash,
		.index = index,
		.epoch = epoch,
		.key_size = key.size,
		.stamp_count = stamp_count };
	memcpy(cached->stamps, stamps, stamp_count * sizeof(*stamps));
	memcpy(cached_key(cached), key.data, key.size);
	blob_enter(a, cached->blob);
	a->bytes += cached_size(key.size, stamp_count);
	while (a->bytes > a->bytes_max)
		answers_evict(a);
	idmap_put(&a->by_hash, &cached->node);
	TAILQ_INSERT_HEAD(&a->queue, cached, link);
}

size_t
answers_size(const struct answers *a)
{
	return (a->bytes);
}

size_t
answers_own_size(const struct answers *a)
{
	return (a->bytes - a->rope_bytes);
}
