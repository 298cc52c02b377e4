/*
 * Makes catalogd crash on an entry that contains "planted-crash", and on a
 * snapshot that contains "planted-load". The linker puts these functions in
 * place of the real ones (ld, --wrap).
 */
#include <string.h>

#include "catalogd/core/fsm/fsm.h"
#include "catalogd/core/fsm/snapshot.h"

enum err real_apply(struct state *, uint64_t, struct slice,
    struct fsm_result *) __asm__("__real_fsm_apply");
enum err planted_apply(struct state *, uint64_t, struct slice,
    struct fsm_result *) __asm__("__wrap_fsm_apply");
enum err real_load(struct snapshot_load *, struct slice, bool,
    struct buf *) __asm__("__real_snapshot_load_piece");
enum err planted_load(struct snapshot_load *, struct slice, bool,
    struct buf *) __asm__("__wrap_snapshot_load_piece");

/* It is not static, so that the compiler cannot know that it is null. */
int *planted_nowhere;

static void
crash_on(struct slice bytes, const char *word)
{
	if (bytes.size > 0 &&
	    memmem(bytes.data, bytes.size, word, strlen(word)) != NULL)
		*planted_nowhere = 1;
}

enum err
planted_apply(struct state *s, uint64_t index, struct slice entry,
    struct fsm_result *result)
{
	crash_on(entry, "planted-crash");
	return (real_apply(s, index, entry, result));
}

enum err
planted_load(struct snapshot_load *load, struct slice piece, bool is_last,
    struct buf *why)
{
	crash_on(piece, "planted-load");
	return (real_load(load, piece, is_last, why));
}
