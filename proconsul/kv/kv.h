/*
 * The `kv` commands. This header declares the functions that they share: keys,
 * base64, reads and writes.
 *
 * A pair is a key with its value. A difference is a key that two lists of pairs
 * disagree on. A folder is a directory whose files stand for the keys below a
 * prefix. A baseline is a file with the index at which a dry run has seen each
 * key, so that the import can tell whether the key has changed since.
 *
 * Each command has a file of its name:
 *
 *	kv_get.c, kv_put.c  read and write a key
 *	kv_delete.c         removes a key, or all with a prefix
 *	kv_export.c         writes keys out, as JSON or as files
 *	kv_import.c         reads them in again
 *	kv_history.c        lists the versions of keys
 *	kv_diff.c           shows how keys differ between two indexes
 *	kv_rollback.c       puts keys back as they were at an index
 *	kv_forget.c         erases the past of keys
 *
 * They use these:
 *
 *	kv.c              reads and writes keys
 *	kv_past.c         reads their earlier values
 *	kv_differences.c  finds and prints differences
 *	kv_apply.c        writes differences to the cluster
 *	kv_overwrite.c    writes a list of pairs, whatever their keys hold
 *	kv_batch.c        sends the writes of these two, many in one request
 *	kv_folder.h       what the files for folders share
 *	kv_folder_*.c     import and export a folder
 */
#ifndef PROCONSUL_KV_H
#define PROCONSUL_KV_H

#include "common/base/bytes.h"
#include "common/base/err.h"
#include "common/model/api_types.h"
#include "proconsul/lib/command.h"

/* Whether `kv put` or `kv delete` would ignore -modify-index. An index of 0 may
 * accompany -cas=false, as from a script that always gives both flags. */
#define KV_CAS_IS_MISSING(o)                        \
	(!(o)->is_cas && (o)->given.modify_index && \
	    ((o)->modify_index != 0 || !(o)->given.is_cas))
#define KV_CAS_MISSING "Cannot specify -modify-index without -cas!"

/* Drop a leading slash, which no key has, from a key that is to be read. */
const char *kv_key_strip(const char *key);
/* Decode base64. After a mistake *why is Go's text with the number of the wrong
 * byte. */
enum err kv_base64_decode(struct slice, struct buf *out, struct buf *why);
/* Send a write. *is_written is the agent's answer, true or false. */
enum err kv_write(
    struct client *, const struct request *, bool *is_written, struct buf *why);
/* Keys to be written may not start with a slash. */
enum err kv_key_check(const char *key, struct buf *why);
/* Returns whether a key has U+FFFD, which the agent's JSON puts for each byte
 * that is not UTF-8. */
bool kv_key_has_replacement(struct slice key);
/* Returns the text with a question mark for each byte that could command a
 * terminal. */
const char *kv_printable(struct run *, struct slice);
/* Returns the rest of a warning that begins with the key, if the value has a
 * byte order mark. Otherwise NULL. */
const char *kv_mark_doubt(struct slice value);
/* Returns a prefix as a folder: with one slash at its end, or empty. */
struct slice kv_prefix_folder(struct run *, const char *prefix);

/* The keys that have a prefix. */
struct kv_tree {
	struct api_kv_pairs pairs;
	uint64_t index;	  /* of the answer */
	uint64_t at;	  /* the index of the past that was read, or 0 */
	const char *mode; /* as for kv_tree_read() */
	bool is_filtered; /* the agent says that ACLs have hidden others */
	bool denies_by_default; /* the agent says so of its ACLs */
	size_t left_out_count;	/* by kv_tree_keep_exact() */
};

#define KV_HIDDEN_KEYS_STAY                                                   \
	"Warning: ACLs hide some of the keys from this token, so those keys " \
	"are left unchanged"

/* `mode` is "stale", "consistent" or NULL. Returns false after printing why. */
[[nodiscard]] bool kv_tree_read(
    struct run *, struct slice prefix, const char *mode, struct kv_tree *);
/* Leave out the keys whose names are not UTF-8, since the agent's JSON has lost
 * those bytes. Each is printed as an error, with the advice. Returns false after
 * printing why. */
[[nodiscard]] bool kv_tree_keep_exact(
    struct run *, const char *advice, struct kv_tree *);
/* Print that error for one key. */
void kv_say_left_out(struct arena *, struct slice key, const char *advice);
/* Append to a list that only this function has filled. */
void kv_pairs_add(struct run *, struct api_kv_pairs *, struct api_kv_pair);
void kv_pairs_sort(struct api_kv_pairs *);
/* Returns the first pair of a sorted list that has this prefix, or NULL. */
const struct api_kv_pair *kv_pairs_first(
    const struct api_kv_pairs *, struct slice prefix);

#endif
