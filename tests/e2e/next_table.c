/*
 * Gives a daemon the method table of a later build, in which a new first row
 * has moved all others. The linker puts these functions in place of the real
 * ones (ld, --wrap).
 */
#include "common/ipc/ipc_frame.h"

void real_names_put(struct buf *) __asm__("__real_method_names_put");
void next_names_put(struct buf *) __asm__("__wrap_method_names_put");
void real_frame_end(struct buf *, size_t, enum frame_kind, uint8_t, enum method,
    uint64_t) __asm__("__real_frame_end");
void next_frame_end(struct buf *, size_t, enum frame_kind, uint8_t, enum method,
    uint64_t) __asm__("__wrap_frame_end");

void
next_names_put(struct buf *out)
{
	buf_put_text(out, "Next.Method\n");
	real_names_put(out);
}

void
next_frame_end(struct buf *out, size_t begun, enum frame_kind kind,
    uint8_t flags, enum method method, uint64_t id)
{
	real_frame_end(out, begun, kind, flags, method + 1, id);
}
