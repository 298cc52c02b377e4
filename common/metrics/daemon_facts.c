/*
 * Reads the facts about a daemon; see daemon_facts.h. The page is read and not
 * mapped, because that of another build may be shorter.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/utf8.h"
#include "daemon_facts.h"
#include "metrics_page.h"

#define READ_TRIES 8 /* attempts to copy a report that keeps changing */

static int
page_open(const char *run_dir, enum daemon_id id)
{
	char path[256];

	snprintf(path, sizeof(path), "%s/" METRICS_FOLDER "/%s", run_dir,
	    daemon_name(id));
	/* O_NONBLOCK: opening a FIFO of that name must not hang. */
	return (open(
	    path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY));
}

static bool
page_read(int fd, size_t at, void *out, size_t size)
{
	return (pread(fd, out, size, (off_t)at) == (ssize_t)size);
}

#define PAGE_READ(fd, member, out) \
	page_read(                 \
	    fd, offsetof(struct metrics_page, member), out, sizeof(*(out)))

/* Another process has written the text, so remove control characters. */
static void
text_clean(char *text, size_t size)
{
	text[size - 1] = '\0';
	utf8_hide_unsafe(text, strlen(text), ' ');
}

static enum daemon_state
state_of(const struct page_facts *facts, struct instant now)
{
	struct instant pulse = { facts->pulse_ns };

	if ((facts->life.mutex.__data.__lock & FUTEX_OWNER_DIED) != 0)
		return (DAEMON_IS_MISSING);
	if (pulse.ns <= 0)
		return (DAEMON_IS_STARTING);
	return (instant_since(now, pulse).ns > DAEMON_HANGS_AFTER.ns
		    ? DAEMON_IS_HANGING
		    : DAEMON_IS_RUNNING);
}

static void
facts_take(int fd, const struct page_facts *facts, struct daemon_facts *out)
{
	struct instant now = instant_now();

	out->state = state_of(facts, now);
	out->restarts = facts->restarts;
	out->reports = facts->report_sequence / 2;
	memcpy(out->release, facts->release, sizeof(out->release));
	text_clean(out->release, sizeof(out->release));
	if (out->state == DAEMON_IS_MISSING)
		return;
	if (facts->started_ns > 0 && facts->started_ns <= now.ns)
		out->age = NANOSECONDS(now.ns - facts->started_ns);
	out->started = facts->started_s;
	out->memory = facts->memory;
	out->use = facts->use;
	(void)PAGE_READ(fd, pid, &out->pid);
	(void)PAGE_READ(fd, refused_why, &out->refused);
	text_clean(out->refused, sizeof(out->refused));
}

struct daemon_facts
daemon_facts_read(const char *run_dir, enum daemon_id id)
{
	struct daemon_facts out = { .state = DAEMON_IS_UNKNOWN };
	struct page_facts facts;
	int fd = page_open(run_dir, id);

	if (fd < 0) {
		if (errno == ENOENT)
			out.state = DAEMON_IS_MISSING;
		return (out);
	}
	if (PAGE_READ(fd, facts, &facts))
		facts_take(fd, &facts, &out);
	close(fd);
	return (out);
}

/* Returns an empty text if the report was changed meanwhile. */
static struct slice
report_copy(int fd, struct arena *arena)
{
	struct page_facts before, after;
	void *copy;

	if (!PAGE_READ(fd, facts, &before) || before.report_sequence % 2 != 0 ||
	    before.report_size == 0 || before.report_size > METRICS_REPORT_MAX)
		return (SLICE(""));
	copy = arena_alloc(arena, before.report_size);
	if (!page_read(fd, offsetof(struct metrics_page, report), copy,
		before.report_size) ||
	    !PAGE_READ(fd, facts, &after) ||
	    after.report_sequence != before.report_sequence)
		return (SLICE(""));
	return (slice(copy, before.report_size));
}

bool
daemon_report_read(const char *run_dir, enum daemon_id id,
    const struct type *type, struct arena *arena, void *out)
{
	struct slice report = SLICE("");
	int fd = page_open(run_dir, id);

	if (fd < 0)
		return (false);
	for (int i = 0; i < READ_TRIES && report.size == 0; i++)
		report = report_copy(fd, arena);
	close(fd);
	return (report.size > 0 &&
		type_decode_all(type, report, arena, out) == ERR_OK);
}
