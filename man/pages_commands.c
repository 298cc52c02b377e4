/*
 * Makes the texts of manual pages about commands, from commands.h and the flag
 * tables.
 *
 *	pages commands <man/proconsul-kv.1 >build/man/proconsul-kv.1
 *
 * replaces these lines
 *
 *	.\" @synopsis NAME	how the command is called
 *	.\" @command NAME	a section: what it does, and its own flags
 *	.\" @common NAME	the flags that it shares with others
 *	.\" @list		all commands
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "pages.h"
#include "proconsul/lib/command.h"

#define WORDS_MAX      4
#define LINE_BYTES_MAX 4096
#define SPEC_BYTES_MAX 512

const struct command_spec *
spec_of(const char *name)
{
	char text[SPEC_BYTES_MAX], *words[WORDS_MAX], *rest = text;
	const struct command *c;
	int count = 0, used = 0;

	snprintf(text, sizeof(text), "%s", name);
	while (count < WORDS_MAX && rest != NULL)
		words[count++] = strsep(&rest, " ");
	c = command_find(count, words, &used);
	if (c == NULL || c->spec == NULL || used != count)
		mistake("no such command", name);
	return (c->spec);
}

static void
flag_print(const struct flag *f)
{
	printf("Fl %s", f->name);
	if (f->value != NULL && *f->value != '\0')
		printf(" Ns = Ns Ar %s", f->value);
}

/* Print a word of a usage, such as "[KEY]" or "name...", as an argument in
 * mdoc. */
static void
argument_print(const char *word)
{
	bool is_optional = *word == '[';
	size_t size;

	word += is_optional;
	size = strcspn(word, ".]");
	printf(".%sAr ", is_optional ? "Op " : "");
	for (size_t i = 0; i < size; i++) {
		if (word[i] == '|')
			fputs(" | ", stdout);
		else
			putchar(tolower((unsigned char)word[i]));
	}
	puts(strstr(word, "...") != NULL ? " ..." : "");
}

static void
synopsis_print(const char *name)
{
	const struct command_spec *spec = spec_of(name);
	char text[SPEC_BYTES_MAX], *rest = text, *word;
	const struct flag *f = NULL;

	printf(".Nm proconsul %s\n", name);
	while ((f = flag_after(command_flags(spec), f)) != NULL) {
		if (f->is_common)
			continue;
		fputs(".Op ", stdout);
		flag_print(f);
		putchar('\n');
	}
	snprintf(text, sizeof(text), "%s", spec->usage + strlen(name));
	while ((word = strsep(&rest, " ")) != NULL) {
		if (strcmp(word, "...") == 0)
			puts(".Ar ...");
		else if (*word != '\0' && strcmp(word, "[options]") != 0)
			argument_print(word);
	}
}

static void
initial_print(const char *text)
{
	if (text == NULL || strcmp(text, "\"\"") == 0)
		return;
	fputs(" Pq default ", stdout);
	for (; *text != '\0'; text++) {
		if (*text != '"')
			putchar(*text);
	}
}

static void
flags_print(const struct flag *table, bool is_common)
{
	const struct flag *f = NULL;
	bool has_begun = false;

	while ((f = flag_after(table, f)) != NULL) {
		if (f->is_common != is_common)
			continue;
		if (!has_begun)
			puts(".Bl -tag -width Ds");
		has_begun = true;
		fputs(".It ", stdout);
		flag_print(f);
		initial_print(f->initial);
		putchar('\n');
		text_print(f->help);
	}
	if (has_begun)
		puts(".El");
}

static void
command_print(const char *name)
{
	const struct command_spec *spec = spec_of(name);

	printf(".Ss %s\n", name);
	text_print(spec->about);
	flags_print(command_flags(spec), false);
}

static void
list_print(void)
{
	puts(".Bl -tag -width Ds");
#define X(name, spec, synopsis)      \
	printf(".It Ic %s\n", name); \
	text_print(synopsis ".");
	COMMANDS(X)
#undef X
	puts(".El");
}

static void
mark_print(char *mark)
{
	char *name = strchr(mark, ' ');

	mark[strcspn(mark, "\n")] = '\0';
	if (name != NULL)
		*name++ = '\0';
	if (strcmp(mark, "list") == 0)
		list_print();
	else if (name != NULL && strcmp(mark, "synopsis") == 0)
		synopsis_print(name);
	else if (name != NULL && strcmp(mark, "command") == 0)
		command_print(name);
	else if (name != NULL && strcmp(mark, "common") == 0)
		flags_print(command_flags(spec_of(name)), true);
	else if (name != NULL && strcmp(mark, "flags") == 0)
		flags_print(command_flags(spec_of(name)), false);
	else
		mistake("no such mark", mark);
}

int
commands_main(void)
{
	static const char mark[] = ".\\\" @";
	char line[LINE_BYTES_MAX];

	while (fgets(line, sizeof(line), stdin) != NULL) {
		if (strncmp(line, mark, strlen(mark)) != 0)
			fputs(line, stdout);
		else if (strcmp(line + strlen(mark), "conditions\n") == 0)
			conditions_mdoc_print();
		else
			mark_print(line + strlen(mark));
	}
	return (ferror(stdin) != 0 || fflush(stdout) != 0);
}
