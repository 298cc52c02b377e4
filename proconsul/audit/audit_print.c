/* Prints the result: whole, as a summary and as JSON; see audit.h and
 * proconsul-audit(8). */
#include <stdio.h>
#include <string.h>

#include "audit.h"
#include "common/base/called.h"
#include "common/base/utf8.h"
#include "common/codec/json.h"

#define WHAT_COLUMNS	 18
#define DECLARED_COLUMNS 24
#define INDENT		 5
#define SCREEN_COLUMNS	 80
/* Of 24 lines, one stays for the prompt and two for standard error. */
#define SCREEN_LINES 21
#define HOLDERS_MAX  2
#define ROWS_MAX     12

static const char *const marks[] = {
	[AUDIT_SAME] = " ",
	[AUDIT_DIFFERENT] = "!",
	[AUDIT_NOTE] = "i",
	[AUDIT_UNSEEN] = "?",
};

static const char *const words[] = {
	[AUDIT_SAME] = "same",
	[AUDIT_DIFFERENT] = "different",
	[AUDIT_NOTE] = "note",
	[AUDIT_UNSEEN] = "unseen",
};

/* --- For people. --- */

/* Print text from outside, with control characters escaped, because they could
 * harm the terminal. Returns the width printed. */
static int
text_print(const char *text)
{
	struct slice all = slice_of_text(text);
	size_t bad = utf8_find_unsafe(all, 0);
	int width = 0;

	for (size_t i = 0; i < all.size; i++) {
		if (i == bad) {
			width += printf("\\x%02x", all.data[i]);
			bad = utf8_find_unsafe(all, i + 1);
			continue;
		}
		putchar(all.data[i]);
		/* All bytes of a character but the first are 10xxxxxx. */
		width += (all.data[i] & 0xc0) != 0x80;
	}
	return (width);
}

static void
column_print(const char *text, int columns)
{
	int width = text_print(text);

	printf("%*s", width < columns ? columns - width + 1 : 1, "");
}

/* Lines are not wrapped, however long, so that grep finds them whole. */
static void
line_print(const struct audit_line *line)
{
	printf("  %s  ", marks[line->verdict]);
	column_print(line->what, WHAT_COLUMNS);
	column_print(line->declared, DECLARED_COLUMNS);
	text_print(line->found);
	if (line->count > 1)
		printf(" (%u times)", line->count);
	putchar('\n');
	if (*line->hint == '\0')
		return;
	printf("%*s(", INDENT + WHAT_COLUMNS + 1, "");
	text_print(line->hint);
	puts(")");
}

static bool
is_shown(const struct audit_line *line, bool is_quiet)
{
	return (!is_quiet || line->verdict != AUDIT_SAME);
}

static void
block_print(const struct audit_block *block, bool is_quiet)
{
	size_t shown = 0;

	for (size_t i = 0; i < block->count; i++)
		shown += is_shown(&block->lines[i], is_quiet);
	if (shown == 0)
		return;
	printf("\n%s ", block->kind);
	text_print(block->name);
	if (block->pid != 0)
		printf(", process %d", (int)block->pid);
	printf("\n%*s%-*s %-*s found\n", INDENT, "", WHAT_COLUMNS, "",
	    DECLARED_COLUMNS, "declared");
	for (size_t i = 0; i < block->count; i++)
		if (is_shown(&block->lines[i], is_quiet))
			line_print(&block->lines[i]);
}

static const char *
heading_text(const struct audit_report *r)
{
	return (audit_text(r->arena, "Suite of %s%s%s", r->run_dir,
	    *r->data_dir != '\0' ? ", data in " : "", r->data_dir));
}

static void
counts_print(const struct audit_report *r)
{
	printf("%zu as declared, %zu different, %zu to know, %zu unseen\n",
	    audit_count(r, AUDIT_SAME), audit_count(r, AUDIT_DIFFERENT),
	    audit_count(r, AUDIT_NOTE), audit_count(r, AUDIT_UNSEEN));
}

void
audit_print(const struct audit_report *r, bool is_quiet)
{
	text_print(heading_text(r));
	putchar('\n');
	for (size_t i = 0; i < r->count; i++)
		block_print(&r->blocks[i], is_quiet);
	putchar('\n');
	counts_print(r);
}

/* --- The summary. --- */

/* Print text from outside in at most so many columns, padded if `is_padded`. */
static void
cell_print(const char *text, int columns, bool is_padded)
{
	struct buf cell = { 0 };
	size_t cut = 0;
	int width = 0;

	buf_put_text(&cell, text);
	utf8_hide_unsafe(cell.data, cell.size, '?');
	for (size_t i = 0; i < cell.size; i++) {
		width += (cell.data[i] & 0xc0) != 0x80;
		if (width <= columns - 2)
			cut = i + 1;
	}
	if (width > columns)
		printf("%.*s..", (int)cut, buf_text(&cell));
	else
		printf("%s%*s", buf_text(&cell),
		    is_padded ? columns - width : 0, "");
	putchar(is_padded ? ' ' : '\n');
	buf_deinit(&cell);
}

static void
row_print(const char *name, const struct audit_brief *b, const char *verdict)
{
	cell_print(name, 9, true);
	cell_print(b->user, 9, true);
	cell_print(b->ports, 19, true);
	cell_print(b->files, 15, true);
	cell_print(b->keys, 13, true);
	puts(verdict);
}

static size_t
block_count(const struct audit_block *block, enum audit_verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < block->count; i++)
		count += block->lines[i].verdict == verdict;
	return (count);
}

static const char *
block_verdict(const struct audit_block *block)
{
	if (block_count(block, AUDIT_DIFFERENT) > 0)
		return (block->pid == 0 ? "MISSING" : "DIFFERENT");
	return (block_count(block, AUDIT_UNSEEN) > 0 ? "unseen" : "ok");
}

/* Print the table. Returns the number of its lines. */
static int
rows_print(const struct audit_report *r)
{
	static const struct audit_brief head = { "USER", "PORTS", "WRITES",
		"KEYS" };
	int rows = 0;

	for (size_t i = 0; i < r->count && rows < ROWS_MAX; i++) {
		const struct audit_block *block = &r->blocks[i];

		if (block->brief.user == NULL)
			continue;
		if (rows++ == 0)
			row_print("DAEMON", &head, "VERDICT");
		row_print(block->name, &block->brief, block_verdict(block));
	}
	return (rows > 0 ? rows + 1 : 0);
}

/* Returns the number of lines printed. */
static int
holders_print(const struct audit_report *r)
{
	int count = 0;

	for (size_t i = 0; i < r->count && count < HOLDERS_MAX; i++) {
		const struct audit_block *b = &r->blocks[i];

		if (strcmp(b->kind, "holder") != 0)
			continue;
		cell_print(audit_text(r->arena,
			       "Ports are held by %s (process %d), %s", b->name,
			       (int)b->pid,
			       strcmp(block_verdict(b), "ok") == 0
				   ? "which waits for no input on them"
				   : "see below"),
		    SCREEN_COLUMNS, false);
		count++;
	}
	return (count);
}

/* Print lines of one verdict while there is room. */
static void
findings_print(
    const struct audit_report *r, enum audit_verdict verdict, size_t *room)
{
	for (size_t i = 0; i < r->count; i++) {
		const struct audit_block *b = &r->blocks[i];
		bool is_edge = strcmp(b->kind, "edge") == 0;

		for (size_t k = 0; k < b->count && *room != 0; k++) {
			const struct audit_line *line = &b->lines[k];

			if (line->verdict != verdict)
				continue;
			cell_print(
			    audit_text(r->arena, "%s %s%s, %s: %s (%s%s)",
				marks[verdict], is_edge ? "edge " : "", b->name,
				line->what, line->found,
				strcmp(line->declared, "not declared") != 0
				    ? "declared: "
				    : "",
				line->declared),
			    SCREEN_COLUMNS, false);
			--*room;
		}
	}
}

void
audit_print_summary(const struct audit_report *r)
{
	size_t count =
	    audit_count(r, AUDIT_DIFFERENT) + audit_count(r, AUDIT_UNSEEN);
	size_t room, shown;

	cell_print(heading_text(r), SCREEN_COLUMNS, false);
	/* The heading, an empty line, the counts and the advice take four. */
	room = (size_t)(SCREEN_LINES - 4 - rows_print(r));
	room -= (size_t)holders_print(r);
	shown = count < room ? count : room;
	putchar('\n');
	findings_print(r, AUDIT_DIFFERENT, &room);
	findings_print(r, AUDIT_UNSEEN, &room);
	counts_print(r);
	if (count > shown)
		printf("%zu of them are left out. ", count - shown);
	if (count > 0 || audit_count(r, AUDIT_NOTE) > 0)
		puts(ADVICE("Details and remedies: proconsul audit -quiet"));
}

/* --- JSON. --- */

static void
text_put(struct buf *out, const char *key, const char *text)
{
	buf_printf(out, "\"%s\":", key);
	json_put_text(out, slice_of_text(text));
}

static void
line_put(struct buf *out, const struct audit_line *line)
{
	buf_put_u8(out, '{');
	text_put(out, "Verdict", words[line->verdict]);
	buf_put_u8(out, ',');
	text_put(out, "What", line->what);
	buf_put_u8(out, ',');
	text_put(out, "Declared", line->declared);
	buf_put_u8(out, ',');
	text_put(out, "Found", line->found);
	buf_put_u8(out, ',');
	text_put(out, "Hint", line->hint);
	buf_printf(out, ",\"Count\":%u}", line->count);
}

static void
block_put(struct buf *out, const struct audit_block *block)
{
	buf_put_u8(out, '{');
	text_put(out, "Kind", block->kind);
	buf_put_u8(out, ',');
	text_put(out, "Name", block->name);
	buf_printf(out, ",\"PID\":%d,\"Lines\":[", (int)block->pid);
	for (size_t i = 0; i < block->count; i++) {
		if (i > 0)
			buf_put_u8(out, ',');
		line_put(out, &block->lines[i]);
	}
	buf_put_text(out, "]}");
}

static void
report_put(struct buf *out, const struct audit_report *r)
{
	buf_put_u8(out, '{');
	text_put(out, "RunDir", r->run_dir);
	buf_put_u8(out, ',');
	text_put(out, "DataDir", r->data_dir);
	buf_printf(out,
	    ",\"Same\":%zu,\"Different\":%zu,\"Notes\":%zu,\"Unseen\":%zu,"
	    "\"Blocks\":[",
	    audit_count(r, AUDIT_SAME), audit_count(r, AUDIT_DIFFERENT),
	    audit_count(r, AUDIT_NOTE), audit_count(r, AUDIT_UNSEEN));
	for (size_t i = 0; i < r->count; i++) {
		if (i > 0)
			buf_put_u8(out, ',');
		block_put(out, &r->blocks[i]);
	}
	buf_put_text(out, "]}");
}

void
audit_print_json(
    const struct audit_report *reports, size_t count, struct buf *out)
{
	struct buf compact = { 0 };

	buf_put_text(&compact, "{\"Suites\":[");
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			buf_put_u8(&compact, ',');
		report_put(&compact, &reports[i]);
	}
	buf_put_text(&compact, "]}");
	json_pretty(buf_slice(&compact), 3, out);
	buf_put_u8(out, '\n');
	buf_deinit(&compact);
}
