/*
 * Returns unused memory to the kernel; see trim.h.
 *
 * malloc_trim() cannot stop halfway, but is quick on pages that are gone
 * already. So the steps allocate the large free blocks, drop their pages, and
 * hold them so that malloc() yields the next ones. The last step frees them
 * all, and calls malloc_trim() for the rest and for the heaps of other threads.
 */
#include <limits.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "trim.h"
#include "xmalloc.h"

#define KIB ((size_t)1024)
#define MIB (1024 * KIB)

/* Left alone, glibc raises these two to 32 and 64 MiB after one large reply.
 * malloc_trim() does not shorten the heap of a worker, which would then keep
 * that much for good. Lower values cost page faults for each large value. */
#define MAPPED_BYTES_MIN (4 * MIB)
#define END_BYTES_MAX	 (8 * MIB)

/* A trim is due if it may free this much, and an eighth of what is in use. */
#define DUE_BYTES ((ptrdiff_t)(8 * MIB))

/* A change by less than this fraction of the resident size needs no trim. */
#define SLACK_DIVISOR 256

#define STEP_BYTES	(4 * MIB)
#define BLOCK_BYTES_MAX (512 * KIB)
#define BLOCK_BYTES_MIN (32 * KIB)

/* From M_ARENA_TEST heaps on, glibc counts the cores to limit their number. A
 * value of M_ARENA_MAX would prevent that too, but override MALLOC_ARENA_MAX. */
void
trim_allow_heaps(void)
{
	(void)mallopt(M_ARENA_TEST, INT_MAX);
}

void
trim_tune(void)
{
	(void)mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES_MIN);
	(void)mallopt(M_TRIM_THRESHOLD, END_BYTES_MAX);
}

void
trim_memory(void)
{
	(void)malloc_trim(0);
}

static ptrdiff_t
excess_of(struct heap_use use)
{
	return ((ptrdiff_t)use.resident - (ptrdiff_t)use.allocated);
}

void
trim_note(struct trim *t, struct heap_use use)
{
	t->least_excess = excess_of(use);
	t->after = use;
}

bool
trim_is_running(const struct trim *t)
{
	return (t->block_size > 0);
}

bool
trim_is_due(struct trim *t, struct heap_use use)
{
	ptrdiff_t gain = excess_of(use) - t->least_excess;

	if (trim_is_running(t) || use.resident == 0)
		return (false);
	if (gain < 0)
		t->least_excess = excess_of(use);
	return (gain >= DUE_BYTES && (size_t)gain >= use.allocated / 8);
}

static size_t
distance(size_t a, size_t b)
{
	return (a > b ? a - b : b - a);
}

bool
trim_is_needless(const struct trim *t, struct heap_use use)
{
	size_t slack = use.resident / SLACK_DIVISOR;

	return (use.stored > 0 &&
		distance(use.stored, t->after.stored) < slack &&
		distance(use.allocated, t->after.allocated) < slack &&
		distance(use.resident, t->after.resident) < slack);
}

void
trim_begin(struct trim *t, struct heap_use use)
{
	if (trim_is_running(t))
		return;
	t->block_size = BLOCK_BYTES_MAX;
	t->left =
	    excess_of(use) - t->least_excess >= DUE_BYTES ? use.unused : 0;
}

/* Hold one more block. Returns false if the heap had to grow for it. */
static bool
block_take(struct trim *t)
{
	const void *end = sbrk(0);
	uintptr_t page = (uintptr_t)getpagesize();
	void **block = xmalloc(t->block_size);
	size_t head = page - (uintptr_t)block % page;

	*block = t->held;
	t->held = block;
	/* If this fails, malloc_trim() returns the pages. */
	if (head < t->block_size)
		(void)madvise((char *)block + head,
		    (t->block_size - head) / page * page, MADV_DONTNEED);
	return (sbrk(0) == end);
}

static void
finish(struct trim *t)
{
	while (t->held != NULL) {
		void **block = t->held;

		t->held = *block;
		free(block);
	}
	trim_memory();
	t->block_size = 0;
}

void
trim_step(struct trim *t)
{
	for (size_t done = 0; done < STEP_BYTES; done += t->block_size) {
		if (t->block_size < BLOCK_BYTES_MIN ||
		    t->left < t->block_size) {
			finish(t);
			return;
		}
		t->left -= t->block_size;
		if (!block_take(t))
			t->block_size /= 4;
	}
}
