/*
 * Prints the screen with which a report begins: a row for each process, and
 * then as many differences as fit; see audit.h and proconsul-audit(8).
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "audit.h"
#include "common/base/called.h"
#include "common/base/utf8.h"

#define SCREEN_COLUMNS 80
#define SCREEN_LINES   23 /* and one for the prompt */
#define CLOSING_LINES  3  /* an empty one, the counts and the advice */
#define WRAP_INDENT    "    "
#define HOLDERS_MAX    2
#define ROWS_MAX       14
#define SETS_MAX       2 /* different sets of capabilities that are named */

enum column {
	COLUMN_NAME,
	COLUMN_USER,
	COLUMN_CAPABILITIES,
	COLUMN_NETWORK,
	COLUMN_WRITES,
	COLUMN_SECRETS,
	COLUMN_VERDICT,
	COLUMN_COUNT
};

/* A longer list goes on in the next line, so that none is incomplete. */
static const int widths_max[COLUMN_COUNT] = { 9, 12, 4, 19, 15, 20, 9 };

struct row {
	const char *cells[COLUMN_COUNT];
	const struct audit_block *block; /* the first of `count` equal ones */
	int count;
};

struct screen {
	const struct audit_report *report;
	const char *margin; /* begins each line */
	struct row rows[ROWS_MAX + 1];
	size_t row_count;
	int widths[COLUMN_COUNT];
	int lines; /* printed so far */
};

/* --- Text. --- */

static int
width_of(const char *text)
{
	int width = 0;

	/* All bytes of a character but the first are 10xxxxxx. */
	for (; *text != '\0'; text++)
		width += (*text & 0xc0) != 0x80;
	return (width);
}

/* Returns text from outside without control characters, in at most so many
 * columns. */
static const char *
text_fit(struct arena *arena, const char *text, int columns)
{
	char *copy = audit_text(arena, "%s", text);
	size_t cut = 0;

	utf8_hide_unsafe((uint8_t *)copy, strlen(copy), '?');
	if (width_of(copy) <= columns)
		return (copy);
	for (int width = 0; width < columns - 2 || (copy[cut] & 0xc0) == 0x80;
	    cut++)
		width += (copy[cut] & 0xc0) != 0x80;
	return (audit_text(arena, "%.*s..", (int)cut, copy));
}

/* Takes as many words from a list with commas as fit, and at least one. */
static const char *
words_take(struct arena *arena, const char **list, int columns)
{
	const char *start = *list;
	size_t size = strlen(start);

	if (width_of(start) > columns) {
		size = strcspn(start, ",");
		size += start[size] == ',';
		for (size_t i = size; i < (size_t)columns; i++)
			if (start[i] == ',')
				size = i + 1;
	}
	*list += size;
	return (
	    text_fit(arena, arena_text(arena, slice(start, size)), columns));
}

/* Returns text from outside in lines that fit the screen. A word that is too
 * long, such as a path, stays whole. */
static const char *
text_wrap(struct arena *arena, const char *text)
{
	const char *rest = text_fit(arena, text, INT_MAX), *done = "";
	size_t room = SCREEN_COLUMNS;

	while (strlen(rest) > room) {
		size_t size = room;

		while (size > 0 && rest[size] != ' ')
			size--;
		if (size == 0)
			size = strcspn(rest, " ");
		if (rest[size] == '\0')
			break;
		done = audit_text(
		    arena, "%s%.*s\n" WRAP_INDENT, done, (int)size, rest);
		rest += size + 1;
		room = SCREEN_COLUMNS - strlen(WRAP_INDENT);
	}
	return (audit_text(arena, "%s%s", done, rest));
}

static int
lines_count(const char *text)
{
	int count = 1;

	for (; *text != '\0'; text++)
		count += *text == '\n';
	return (count);
}

static void
line_print(struct screen *s, const char *text)
{
	text = text_wrap(s->report->arena, text);
	printf("%s%s\n", s->margin, text);
	s->lines += lines_count(text);
}

/* --- The table. --- */

static const char *
verdict_of(const struct audit_block *block)
{
	if (audit_block_count(block, AUDIT_DIFFERENT) > 0)
		return (block->pid == 0 ? "MISSING" : "DIFFERENT");
	if (audit_block_count(block, AUDIT_UNSEEN) > 0)
		return ("unchecked");
	if (block->is_outdated)
		return ("restart");
	return (block->brief.is_weak ? "weak" : "ok");
}

/* Equal processes, such as the readers, share a row. */
static void
row_add(struct screen *s, const struct audit_block *block, bool has_verdict)
{
	const struct audit_brief *b = &block->brief;
	struct row row = { { block->name, b->user, b->capabilities, b->network,
			       b->writes, b->secrets,
			       has_verdict ? verdict_of(block) : "" },
		block, 1 };

	for (size_t i = 1; i < s->row_count; i++) {
		size_t k = 0;

		while (k < COLUMN_COUNT &&
		       strcmp(s->rows[i].cells[k], row.cells[k]) == 0)
			k++;
		if (k == COLUMN_COUNT) {
			s->rows[i].count++;
			return;
		}
	}
	if (s->row_count <= ROWS_MAX)
		s->rows[s->row_count++] = row;
}

static void
row_print(struct screen *s, struct row row)
{
	struct arena *arena = s->report->arena;
	struct buf line = {};

	for (bool has_more = true; has_more; s->lines++) {
		has_more = false;
		buf_reset(&line);
		for (size_t k = 0; k < COLUMN_COUNT; k++) {
			const char *text =
			    words_take(arena, &row.cells[k], s->widths[k]);

			buf_printf(&line, "%s%*s", text,
			    s->widths[k] + 1 - width_of(text), "");
			has_more |= *row.cells[k] != '\0';
		}
		while (line.size > 0 && line.data[line.size - 1] == ' ')
			line.size--;
		printf("%s%s\n", s->margin, buf_text(&line));
	}
	buf_deinit(&line);
}

static void
widths_choose(struct screen *s)
{
	for (size_t i = 0; i < s->row_count; i++) {
		struct row *row = &s->rows[i];

		if (row->count > 1)
			row->cells[COLUMN_NAME] = audit_text(s->report->arena,
			    "%s*%d", row->block->name, row->count);
		for (size_t k = 0; k < COLUMN_COUNT; k++) {
			int width = width_of(row->cells[k]);

			if (width > widths_max[k])
				width = widths_max[k];
			if (width > s->widths[k])
				s->widths[k] = width;
		}
	}
}

/* The table has only the number of a process's capabilities. */
static void
capabilities_print(struct screen *s)
{
	struct arena *arena = s->report->arena;
	size_t printed = 0;

	for (size_t i = 1; i < s->row_count && printed < SETS_MAX; i++) {
		const struct audit_block *block = s->rows[i].block;
		const char *names = block->brief.capability_names;
		const char *head =
		    audit_text(arena, "CAPS of %s: ", block->name);
		int indent = width_of(head);

		printed += names != NULL;
		for (; names != NULL && *names != '\0'; head = "")
			line_print(s, audit_text(arena, "%-*s%s", indent, head,
					  words_take(arena, &names,
					      SCREEN_COLUMNS - indent -
						  width_of(s->margin))));
	}
}

static void
table_print(struct screen *s, bool has_verdicts)
{
	const struct audit_report *r = s->report;

	s->rows[s->row_count++] = (struct row){
		.cells = { "PROCESS", "USER", "CAPS", "NETWORK", "WRITES",
		    "SECRETS", has_verdicts ? "STATE" : "" },
	};
	for (size_t i = 0; i < r->count; i++)
		if (r->blocks[i].brief.user != NULL)
			row_add(s, &r->blocks[i], has_verdicts);
	if (s->row_count == 1)
		return;
	widths_choose(s);
	for (size_t i = 0; i < s->row_count; i++)
		row_print(s, s->rows[i]);
	if (has_verdicts)
		line_print(s, "USER, CAPS and ports are from the kernel; "
			      "daemons self-report WRITES and \"out\"");
	/* Differences need the room more than the legend does. */
	if (audit_count(r, AUDIT_DIFFERENT) + audit_count(r, AUDIT_UNSEEN) == 0)
		line_print(s, "SECRETS: the secrets that each process stores "
			      "or forwards, as configured");
	capabilities_print(s);
}

/* --- Below the table. --- */

static const char *
holder_text(const struct audit_block *holder)
{
	if (audit_block_count(holder, AUDIT_DIFFERENT) > 0)
		return ("which may intercept their traffic");
	if (audit_block_count(holder, AUDIT_UNSEEN) > 0)
		return ("which could not be checked");
	return ("which does not read from them");
}

static void
remarks_print(struct screen *s)
{
	const struct audit_report *r = s->report;
	bool is_outdated = false, is_weak = false;
	int holders = 0;

	for (size_t i = 0; i < r->count; i++) {
		const struct audit_block *b = &r->blocks[i];

		is_outdated |= b->is_outdated;
		is_weak |=
		    b->brief.user != NULL && strcmp(verdict_of(b), "weak") == 0;
		if (strcmp(b->kind, "holder") != 0 || holders++ >= HOLDERS_MAX)
			continue;
		line_print(s, audit_text(r->arena,
				  "Ports are held by %s (process %d), %s",
				  b->name, (int)b->pid, holder_text(b)));
	}
	if (is_weak)
		line_print(s, "weak: the process runs as root, or without a "
			      "part of its sandbox");
	if (r->exposure != NULL)
		line_print(s, audit_text(r->arena, "Secrets are exposed: %s",
				  r->exposure));
	if (is_outdated)
		line_print(s, "The parent process runs an earlier release, "
			      "which may give the daemons secrets that they do "
			      "not need. Stop and start the agent.");
}

static const char *
finding_text(struct arena *arena, const struct audit_block *b,
    const struct audit_line *line)
{
	struct audit_line shown = audit_line_reword(arena, line);
	const char *problem = audit_problem_text(line);
	const char *subject = audit_text(arena, "%s%s, %s",
	    strcmp(b->kind, "edge") == 0 ? "connection to " : "", b->name,
	    shown.what);

	if (line->verdict == AUDIT_UNSEEN)
		return (audit_text(arena, "? %s: could not be checked (%s)",
		    subject, shown.found));
	if (strcmp(line->declared, "not declared") == 0)
		return (audit_text(
		    arena, "! %s: %s (not declared)", subject, shown.found));
	if (*problem != '\0')
		return (audit_text(arena, "! %s: %s (found: %s; declared: %s)",
		    subject, problem, shown.found, shown.declared));
	return (audit_text(arena, "! %s: %s (declared: %s)", subject,
	    shown.found, shown.declared));
}

/* Print the findings of one verdict while there is room, and at least one.
 * Returns false if the screen is full. */
static bool
findings_print(struct screen *s, enum audit_verdict verdict, size_t *shown)
{
	const struct audit_report *r = s->report;

	for (size_t i = 0; i < r->count; i++) {
		const struct audit_block *b = &r->blocks[i];

		for (size_t k = 0; k < b->count; k++) {
			const char *text;

			if (b->lines[k].verdict != verdict)
				continue;
			text = finding_text(r->arena, b, &b->lines[k]);
			if (*shown > 0 &&
			    s->lines + lines_count(text_wrap(r->arena, text)) >
				SCREEN_LINES - CLOSING_LINES)
				return (false);
			line_print(s, text);
			++*shown;
		}
	}
	return (true);
}

size_t
audit_print_screen(const struct audit_report *r)
{
	struct screen s = { .report = r, .margin = "", .lines = 1 };
	size_t count =
	    audit_count(r, AUDIT_DIFFERENT) + audit_count(r, AUDIT_UNSEEN);
	size_t shown = 0;

	table_print(&s, true);
	remarks_print(&s);
	/* On a full screen, the first finding needs the empty line's room. */
	if (count > 0 && s.lines + 1 < SCREEN_LINES - CLOSING_LINES)
		putchar('\n');
	if (findings_print(&s, AUDIT_DIFFERENT, &shown))
		(void)findings_print(&s, AUDIT_UNSEEN, &shown);
	return (count - shown);
}

void
audit_print_summary(const struct audit_report *r)
{
	size_t left;

	puts(text_fit(r->arena, audit_heading_text(r), SCREEN_COLUMNS));
	left = audit_print_screen(r);
	audit_print_counts(r);
	if (left > 0)
		printf("%zu %s not shown. ", left,
		    left == 1 ? "finding is" : "findings are");
	if (audit_count(r, AUDIT_DIFFERENT) + audit_count(r, AUDIT_UNSEEN) +
		audit_count(r, AUDIT_NOTE) >
	    0)
		puts(ADVICE("Details and remedies: proconsul audit -quiet"));
}

void
audit_print_declared_screen(struct arena *arena)
{
	struct audit_report r = { .arena = arena };
	struct screen s = { .report = &r, .margin = "# " };

	audit_briefs_declare(&r);
	table_print(&s, false);
}
