/*
 * Finished answers, cached while the generation page says that nothing in them
 * has changed.
 *
 * Key     all that decides an answer: method, view, parameters, and the token
 *	   unless a pass (pass.h) stands for it
 * Valid   while the page is trusted, has the epoch in which the request was
 *	   sent, and has the generations of all stamps (at least one), and
 *	   until the token expires. For requests that allow stale answers the
 *	   page need not be trusted, but its writer must have heard from a
 *	   leader
 * Bounds  bytes of keys and answers; the least recently used are evicted first.
 *	   Equal answers under different keys are kept and counted once
 * Source  docs/internals/architecture.md 4
 */
#ifndef HTTPD_ANSWER_H
#define HTTPD_ANSWER_H

#include "common/ipc/genpage.h"
#include "common/ipc/ipc.h"
#include "httpd/respond.h"

struct answers;

struct answers *answers_new(size_t bytes_max);
void answers_free(struct answers *);
void answers_clear(struct answers *);

/* Returns a valid answer, lent until the next call, and sets *index to its
 * index. NULL if there is none, or if `page` is NULL. */
struct blob *answers_find(struct answers *, struct slice key,
    const struct genpage *page, struct instant now, uint64_t *index);

/* The same for requests that allow stale answers, on an agent that does not
 * lead. *contact is the age to report; answers older than `max`
 * (0: no limit) are not returned. */
struct blob *answers_find_stale(struct answers *, struct slice key,
    const struct genpage *page, struct instant now, struct duration max,
    struct duration *contact, uint64_t *index);

/* Returns whether the key is there with valid stamps, be the page trusted or
 * not. */
bool answers_have(
    struct answers *, struct slice key, const struct genpage *page);

/* Returns the hash of a key, which the next two functions take beside it. */
uint64_t answers_hash(const struct answers *, struct slice key);
/* Returns the stamps of an answer that answers_have() would find, lent until
 * the next call, or NULL. */
const struct stamp *answers_stamps(struct answers *, struct slice key,
    uint64_t hash, const struct genpage *page, size_t *count);
/* Returns such an answer if the leader was asked about all its stamps. */
struct blob *answers_find_checked(struct answers *, struct slice key,
    uint64_t hash, const struct genpage *page, const struct bucket_set *asked);
void answers_drop(struct answers *, struct slice key);
/* A watcher has the answer with this index. If the cache is above its base size
 * and nobody else has asked for that answer, drop it: the watcher never will.
 */
void answers_drop_watched(struct answers *, struct slice key, uint64_t index);
/* Take one step towards dropping the least recently used answer. The cache must
 * not be empty. */
void answers_evict(struct answers *);

/* Returns whether an answer with these stamps is valid. If not, it never will
 * be again. */
bool answers_stamps_hold(
    const struct genpage *, uint64_t epoch, const struct stamp *, size_t count);
/* Returns whether the answer to a single read is worth caching, and notes the
 * read. The new pages for a large answer cost more than rendering it. So once the
 * cache has some size, such an answer is admitted at its second read, and from
 * then on each later version at its first. */
bool answers_admit(
    struct answers *, struct slice key, const struct blob *, uint64_t index);
/* Cache the answer to a request that was sent in `epoch`, with a reference of
 * its own. Answers without stamps, or too large, are not cached. */
void answers_add(struct answers *, struct slice key, struct blob *,
    uint64_t index, uint64_t epoch, const struct stamp *, size_t stamp_count);

size_t answers_size(const struct answers *); /* bytes in use */
/* The same without the ropes, whose strands listings have too. */
size_t answers_own_size(const struct answers *);
/* Returns whether the cache is above its base size. It must then be aged, as
 * common/config/cache_room.h describes. */
bool answers_have_grown(const struct answers *);
void answers_age(struct answers *);

#endif
