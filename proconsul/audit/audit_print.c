/* Prints the details of a report, for people and as JSON; see audit.h and
 * proconsul-audit(8). */
#include <stdio.h>
#include <string.h>

#include "audit.h"
#include "common/base/utf8.h"
#include "common/codec/json.h"

#define WHAT_COLUMNS	 18
#define DECLARED_COLUMNS 24
#define INDENT		 5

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
	puts(line->is_self_reported ? " [self-reported]" : "");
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

/* Returns the word that begins a block's heading. JSON has other words for two
 * kinds, which programs compare. */
static const char *
kind_word(const struct audit_block *block)
{
	if (strcmp(block->kind, "suite") == 0)
		return ("agent");
	return (strcmp(block->kind, "edge") == 0 ? "connection" : block->kind);
}

static void
block_print(struct arena *arena, const struct audit_block *block, bool is_quiet)
{
	size_t shown = 0;

	for (size_t i = 0; i < block->count; i++)
		shown += is_shown(&block->lines[i], is_quiet);
	if (shown == 0)
		return;
	printf("\n%s ", kind_word(block));
	text_print(block->name);
	if (block->pid != 0)
		printf(", process %d", (int)block->pid);
	printf("\n%*s%-*s %-*s found\n", INDENT, "", WHAT_COLUMNS, "",
	    DECLARED_COLUMNS, "declared");
	for (size_t i = 0; i < block->count; i++) {
		struct audit_line line =
		    audit_line_reword(arena, &block->lines[i]);

		if (is_shown(&line, is_quiet))
			line_print(&line);
	}
}

const char *
audit_heading_text(const struct audit_report *r)
{
	return (audit_text(r->arena, "Agent in %s%s%s", r->run_dir,
	    *r->data_dir != '\0' ? ", data in " : "", r->data_dir));
}

void
audit_print_counts(const struct audit_report *r)
{
	printf("%zu as declared, %zu different, %zu informational, %zu "
	       "unchecked\n",
	    audit_count(r, AUDIT_SAME), audit_count(r, AUDIT_DIFFERENT),
	    audit_count(r, AUDIT_NOTE), audit_count(r, AUDIT_UNSEEN));
}

void
audit_print(const struct audit_report *r, bool is_quiet)
{
	text_print(audit_heading_text(r));
	putchar('\n');
	if (!is_quiet)
		(void)audit_print_screen(r);
	for (size_t i = 0; i < r->count; i++)
		block_print(r->arena, &r->blocks[i], is_quiet);
	putchar('\n');
	audit_print_counts(r);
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
	buf_printf(out, ",\"Count\":%u,\"SelfReported\":%s}", line->count,
	    line->is_self_reported ? "true" : "false");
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
	struct buf compact = {};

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
