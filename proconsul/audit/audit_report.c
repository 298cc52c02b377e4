/* Collects the lines of the report; see audit.h. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "audit.h"

char *
audit_text(struct arena *arena, const char *format, ...)
{
	va_list args, again;
	char *text;
	int size;

	va_start(args, format);
	va_copy(again, args);
	size = vsnprintf(NULL, 0, format, args);
	assert(size >= 0);
	text = arena_alloc(arena, (size_t)size + 1);
	vsnprintf(text, (size_t)size + 1, format, again);
	va_end(again);
	va_end(args);
	return (text);
}

const char *
audit_folder_of(struct arena *arena, const char *path)
{
	const char *slash = strrchr(path, '/');

	if (slash == NULL || slash == path)
		return ("/");
	return (arena_text(arena, slice(path, (size_t)(slash - path))));
}

bool
audit_is_below(const char *path, const char *folder)
{
	size_t size = strlen(folder);

	return (strncmp(path, folder, size) == 0 &&
		(path[size] == '\0' || path[size] == '/'));
}

struct audit_block *
audit_block_add(
    struct audit_report *r, const char *kind, const char *name, pid_t pid)
{
	struct audit_block *more;

	if (r->count == r->capacity) {
		r->capacity = r->capacity * 2 + 16;
		more = arena_array(r->arena, r->capacity, sizeof(*more));
		if (r->count > 0)
			memcpy(more, r->blocks, r->count * sizeof(*more));
		r->blocks = more;
	}
	r->blocks[r->count] =
	    (struct audit_block){ .kind = kind, .name = name, .pid = pid };
	return (&r->blocks[r->count++]);
}

/* Returns the new line, or an equal one that was there. */
static struct audit_line *
line_add(struct audit_report *r, enum audit_verdict verdict, const char *what,
    const char *declared, const char *found, const char *hint)
{
	struct audit_block *block;
	struct audit_line *line, *more;

	assert(r->count > 0);
	block = &r->blocks[r->count - 1];
	for (size_t i = 0; i < block->count; i++) {
		line = &block->lines[i];
		if (line->verdict == verdict && strcmp(line->what, what) == 0 &&
		    strcmp(line->declared, declared) == 0 &&
		    strcmp(line->found, found) == 0) {
			line->count++;
			return (line);
		}
	}
	if (block->count == block->capacity) {
		block->capacity = block->capacity * 2 + 32;
		more = arena_array(r->arena, block->capacity, sizeof(*more));
		if (block->count > 0)
			memcpy(
			    more, block->lines, block->count * sizeof(*more));
		block->lines = more;
	}
	block->lines[block->count] = (struct audit_line){
		.verdict = verdict,
		.what = what,
		.declared = declared,
		.found = found,
		.hint = hint,
		.count = 1,
	};
	return (&block->lines[block->count++]);
}

void
audit_add(struct audit_report *r, enum audit_verdict verdict, const char *what,
    const char *declared, const char *found, const char *hint)
{
	line_add(r, verdict, what, declared, found, hint);
}

void
audit_add_self_reported(struct audit_report *r, enum audit_verdict verdict,
    const char *what, const char *declared, const char *found, const char *hint)
{
	struct audit_line *line =
	    line_add(r, verdict, what, declared, found, hint);

	line->is_self_reported = true;
}

size_t
audit_block_count(const struct audit_block *block, enum audit_verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < block->count; i++)
		count += block->lines[i].verdict == verdict;
	return (count);
}

size_t
audit_count(const struct audit_report *r, enum audit_verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < r->count; i++)
		count += audit_block_count(&r->blocks[i], verdict);
	return (count);
}
