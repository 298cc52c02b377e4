/*
 * Keys and values; see kv.h.
 *
 * Tests  tests/catalogd/txn_test.c, model_test.c
 */
#include <assert.h>
#include <string.h>

#include "catalogd/core/store/index.h"
#include "kv.h"
#include "session.h"

/*
 * Up to this many keys of a prefix are deleted one by one, and only their own
 * readers are notified. The rest are removed in one step, which wakes all
 * readers of keys.
 */
#define DELETED_SINGLY_MAX 2048

struct row *
kv_find(const struct state *s, struct slice key)
{
	return (state_find(s, ORDER_KV, key));
}

/* Consul's KVSList: tombstones under the prefix count as well, so that watchers
 * see a deletion. If there are neither keys nor tombstones, the index of the
 * whole table is shown. */
uint64_t
kv_index_of_prefix(const struct state *s, struct slice prefix)
{
	uint64_t index, deleted;

	if (prefix.size == 0)
		return (index_of_kv(s));
	index = btree_sum(&s->orders[ORDER_KV], prefix).newest;
	deleted = btree_sum(&s->orders[ORDER_TOMBSTONES], prefix).newest;
	if (index < deleted)
		index = deleted;
	return (index > 0 ? index : index_of_kv(s));
}

static bool
entry_same(const struct dir_entry *a, const struct dir_entry *b)
{
	return (a->lock_index == b->lock_index && a->flags == b->flags &&
		slice_equal(a->value, b->value) &&
		slice_equal(a->session, b->session));
}

static void
entry_put(struct state *s, const struct dir_entry *entry)
{
	assert(entry->key.size > 0);
	assert(entry->indexes.modify_index == s->index);
	state_put(s, row_of_kv(entry));
	index_raise(s, INDEX_KV);
}

/* Consul's kvsSetTxn. The key keeps its session unless `sets_session`. */
static enum err
entry_set(struct state *s, struct dir_entry *entry, bool sets_session)
{
	struct row *row = kv_find(s, entry->key);
	const struct dir_entry *old = row == NULL ? NULL : KV_OF(row);

	if (entry->key.size == 0)
		return (state_refuse(s, "failed inserting kvs entry: missing "
					"value for index 'id'"));
	entry->indexes.create_index =
	    old == NULL ? s->index : old->indexes.create_index;
	if (!sets_session)
		entry->session = old == NULL ? SLICE("") : old->session;
	if (old != NULL && entry_same(entry, old)) {
		entry->indexes.modify_index = old->indexes.modify_index;
		return (ERR_OK);
	}
	entry->indexes.modify_index = s->index;
	entry_put(s, entry);
	return (ERR_OK);
}

enum err
kv_set(struct state *s, struct dir_entry *entry)
{
	return (entry_set(s, entry, false));
}

enum err
kv_set_cas(struct state *s, struct dir_entry *entry, bool *is_done)
{
	struct row *row = kv_find(s, entry->key);
	uint64_t index = row == NULL ? 0 : KV_OF(row)->indexes.modify_index;

	*is_done = index == entry->indexes.modify_index;
	return (*is_done ? entry_set(s, entry, false) : ERR_OK);
}

static enum err
session_must_exist(struct state *s, struct slice id)
{
	struct row *session;

	if (id.size == 0)
		return (state_refuse(s, "missing session"));
	buf_reset(&s->why);
	if (session_find(s, id, &session, &s->why) != ERR_OK)
		return (state_refuse_in(s, "failed session lookup: "));
	if (session == NULL)
		return (state_refuse(
		    s, "invalid session \"%.*s\"", SLICE_ARGS(id)));
	return (ERR_OK);
}

/* Consul's kvsLockTxn: LockIndex is raised when another session acquires the
 * lock, but not when the holder acquires it again. */
enum err
kv_lock(struct state *s, struct dir_entry *entry, bool *is_done)
{
	struct row *row = kv_find(s, entry->key);
	enum err err = session_must_exist(s, entry->session);

	if (err != ERR_OK)
		return (err);
	assert(entry->session.size > 0);
	*is_done = true;
	if (row == NULL) {
		entry->lock_index = 1;
	} else if (slice_equal(KV_OF(row)->session, entry->session)) {
		entry->lock_index = KV_OF(row)->lock_index;
	} else if (KV_OF(row)->session.size > 0) {
		*is_done = false;
		return (ERR_OK);
	} else {
		entry->lock_index = KV_OF(row)->lock_index + 1;
	}
	return (entry_set(s, entry, true));
}

/* Consul's kvsUnlockTxn: value and flags are written as well. */
enum err
kv_unlock(struct state *s, struct dir_entry *entry, bool *is_done)
{
	struct row *row = kv_find(s, entry->key);

	if (entry->session.size == 0)
		return (state_refuse(s, "missing session"));
	*is_done =
	    row != NULL && slice_equal(KV_OF(row)->session, entry->session);
	if (!*is_done)
		return (ERR_OK);
	entry->session = SLICE("");
	entry->lock_index = KV_OF(row)->lock_index;
	return (entry_set(s, entry, true));
}

void
kv_release(struct state *s, struct row *row)
{
	struct dir_entry entry = *KV_OF(row);

	assert(row->table == TABLE_KV);
	assert(entry.session.size > 0);
	entry.session = SLICE("");
	entry.indexes.modify_index = s->index;
	entry_put(s, &entry);
}

/* --- Deleting. --- */

static void
tombstone_put(struct state *s, struct slice key)
{
	assert(key.size > 0);
	state_put(s, row_of_tombstone(key, s->index));
	index_raise(s, INDEX_TOMBSTONES);
}

void
kv_delete(struct state *s, struct slice key)
{
	struct row *row = kv_find(s, key);

	if (row == NULL)
		return;
	tombstone_put(s, key);
	state_remove(s, row);
	index_raise(s, INDEX_KV);
	assert(kv_find(s, key) == NULL);
}

/* Returns true also if the key does not exist. */
bool
kv_delete_cas(struct state *s, struct slice key, uint64_t index)
{
	struct row *row = kv_find(s, key);

	if (row == NULL)
		return (true);
	if (KV_OF(row)->indexes.modify_index != index)
		return (false);
	kv_delete(s, key);
	return (true);
}

/* Remove all keys with this prefix, in a time that depends only on the number
 * of locks. */
static void
keys_cut(struct state *s, struct slice prefix)
{
	struct state before;
	struct row *row;

	state_init_copy(&before, s);
	STATE_EACH(&before, ORDER_KV_BY_SESSION, SLICE(""), row)
		if (slice_starts_with(KV_OF(row)->key, prefix))
			state_remove(s, row);
	state_deinit(&before);
	state_cut_keys(s, prefix);
}

/* One tombstone stands for all deleted keys. Deleting the whole table needs
 * none, because then the index of the table shows it. */
void
kv_delete_tree(struct state *s, struct slice prefix)
{
	struct row *row = state_first(s, ORDER_KV, prefix);

	if (row == NULL)
		return;
	for (size_t i = 0; row != NULL && i < DELETED_SINGLY_MAX; i++) {
		state_remove(s, row);
		row = state_first(s, ORDER_KV, prefix);
	}
	if (row != NULL)
		keys_cut(s, prefix);
	if (prefix.size > 0)
		tombstone_put(s, prefix);
	index_raise(s, INDEX_KV);
}

/* Consul's ReapTxn. */
void
kv_reap(struct state *s, uint64_t index)
{
	struct state before;
	struct row *row;

	state_init_copy(&before, s);
	STATE_EACH(&before, ORDER_TOMBSTONES, SLICE(""), row)
		if (TOMBSTONE_OF(row)->index <= index)
			state_remove(s, row);
	state_deinit(&before);
}
