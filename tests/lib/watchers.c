/*
 * Reports a watcher of libev that is freed while it is active or pending. Each
 * program of `make SANITIZE=1` is linked with this file.
 *
 * libev is not instrumented, so AddressSanitizer would not see it use such a
 * watcher. The linker sends our calls of each function X to WRAP(X) here. These
 * note where watchers are, and look at them before their memory goes.
 *
 * Tests  tests/common/asan_test.c, tests/fuzz/http_conn_fuzz.c
 */
#include <ev.h>
#include <malloc.h>
#include <pthread.h>
#include <sanitizer/asan_interface.h>
#include <search.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* Declares real_X() and begins wrap_X(). The Makefile reads the names. */
#define WRAP(name, result, ...)                                   \
	result real_##name(__VA_ARGS__) __asm__("__real_" #name); \
	result wrap_##name(__VA_ARGS__) __asm__("__wrap_" #name); \
	result wrap_##name(__VA_ARGS__)

/* The bytes of a watcher, or those in which watchers are sought. */
struct span {
	const char *start;
	size_t size;
	const struct ev_loop *loop; /* NULL once that is destroyed */
};

/* A tree of tsearch(), with a span for each watcher that was started or fed and
 * not stopped since. libev itself may have stopped it, as it does a timer. */
static void *watchers;
/* Worker threads free memory too. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

void real_free(void *) __asm__("__real_free");

static void
lock(void)
{
	pthread_mutex_lock(&mutex);
}

static void
unlock(void)
{
	pthread_mutex_unlock(&mutex);
}

__attribute__((constructor)) static void
forks_guard(void)
{
	pthread_atfork(lock, unlock, unlock);
}

/* Spans that overlap are equal. */
static int
span_compare(const void *left, const void *right)
{
	const struct span *a = left, *b = right;

	if ((uintptr_t)a->start + a->size <= (uintptr_t)b->start)
		return (-1);
	return ((uintptr_t)b->start + b->size <= (uintptr_t)a->start);
}

/* Forget the watchers in these bytes, up to the first that still has a loop.
 * Returns that one, or NULL. */
static const ev_watcher *
watcher_take(const void *memory, size_t size)
{
	const struct span wanted = { memory, size };
	const void *watcher = NULL;
	struct span **node;

	lock();
	while (watcher == NULL &&
	       (node = tfind(&wanted, &watchers, span_compare)) != NULL) {
		struct span *found = *node;

		watcher = found->loop != NULL ? found->start : NULL;
		tdelete(found, &watchers, span_compare);
		real_free(found);
	}
	unlock();
	return (watcher);
}

/* The span has only the first byte, so a watcher overlaps no earlier one that
 * lay on the stack. */
static void
watcher_note(const struct ev_loop *loop, const void *watcher)
{
	struct span wanted = { watcher, 1 }, **node;

	lock();
	if ((node = tsearch(&wanted, &watchers, span_compare)) == NULL)
		abort();
	if (*node == &wanted) {
		if ((*node = malloc(sizeof(wanted))) == NULL)
			abort();
		**node = wanted;
	}
	(*node)->loop = loop;
	unlock();
}

[[noreturn]] static void
report(const ev_watcher *w, const char *verb)
{
	char callback[256];

	/* The function expects a return address, and so steps back by one. */
	__sanitizer_symbolize_pc(
	    (char *)w->cb + 1, "%f %L", callback, sizeof(callback));
	fprintf(stderr,
	    "ERROR: AddressSanitizer: a watcher is %s while %s; it calls %s\n",
	    verb, w->active ? "active" : "pending", callback);
	__sanitizer_print_stack_trace();
	abort();
}

static void
bytes_check(const void *memory, size_t size, const char *verb)
{
	const ev_watcher *w;

	if (size < sizeof(*w))
		return;
	while ((w = watcher_take(memory, size)) != NULL)
		if (w->active || w->pending)
			report(w, verb);
}

/* A block that is already free is left to ASan, which has more to tell. */
static void
block_check(void *block, const char *verb)
{
	if (block != NULL && !__asan_address_is_poisoned(block))
		bytes_check(block, malloc_usable_size(block), verb);
}

/* --- Memory that goes. --- */

WRAP(free, void, void *block)
{
	block_check(block, "freed");
	real_free(block);
}

WRAP(realloc, void *, void *block, size_t size)
{
	block_check(block, "moved");
	return (real_realloc(block, size));
}

WRAP(reallocarray, void *, void *block, size_t count, size_t size)
{
	block_check(block, "moved");
	return (real_reallocarray(block, count, size));
}

/* After this a watcher would look stopped. */
WRAP(explicit_bzero, void, void *memory, size_t size)
{
	bytes_check(memory, size, "wiped");
	real_explicit_bzero(memory, size);
}

/* --- Watchers that start and stop. --- */

#define WRAP_START(name, type)                          \
	WRAP(name, void, struct ev_loop *loop, type *w) \
	{                                               \
		watcher_note(loop, w);                  \
		real_##name(loop, w);                   \
	}
#define WRAP_STOP(name, type)                           \
	WRAP(name, void, struct ev_loop *loop, type *w) \
	{                                               \
		real_##name(loop, w);                   \
		(void)watcher_take(w, 1);               \
	}

WRAP_START(ev_async_start, ev_async)
WRAP_START(ev_check_start, ev_check)
WRAP_START(ev_idle_start, ev_idle)
WRAP_START(ev_io_start, ev_io)
WRAP_START(ev_prepare_start, ev_prepare)
WRAP_START(ev_signal_start, ev_signal)
WRAP_START(ev_timer_again, ev_timer)
WRAP_START(ev_timer_start, ev_timer)
WRAP_STOP(ev_async_stop, ev_async)
WRAP_STOP(ev_check_stop, ev_check)
WRAP_STOP(ev_idle_stop, ev_idle)
WRAP_STOP(ev_io_stop, ev_io)
WRAP_STOP(ev_prepare_stop, ev_prepare)
WRAP_STOP(ev_signal_stop, ev_signal)
WRAP_STOP(ev_timer_stop, ev_timer)

WRAP(ev_feed_event, void, struct ev_loop *loop, void *w, int events)
{
	watcher_note(loop, w);
	real_ev_feed_event(loop, w, events);
}

/* --- Loops that end. --- */

static void
on_span(const void *node, VISIT, void *loop)
{
	struct span *span = *(struct span *const *)node;

	if (span->loop == loop)
		span->loop = NULL;
}

/* The watchers of a destroyed loop may be freed, although they look active. */
WRAP(ev_loop_destroy, void, struct ev_loop *loop)
{
	lock();
	twalk_r(watchers, on_span, loop);
	unlock();
	real_ev_loop_destroy(loop);
}
