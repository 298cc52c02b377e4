/* The lists of proconsul-today(7), from newer_rows.h and today.h. */
#include <stdio.h>

#include "common/config/today.h"
#include "pages.h"

void
today_print(void)
{
	puts(".Bl -tag -width Ds");
#define X(id, what, was, is) \
	printf(".It \\&%s\n\\&%s;\n.br\n\\&%s.\n", what, was, is);
	TODAY(X)
#undef X
	puts(".El");
}

static void
row_print(const struct newer *row)
{
	printf(".It Ic \\&%s No (%s%s%s)\n", row->name, row->owner,
	    row->owner[0] != '\0' ? ", " : "", row->since);
	if (row->note[0] != '\0')
		printf("\\&%s\n", row->note);
}

void
newer_print(enum newer_fate fate)
{
	static const char *const titles[NEWER_AREA_COUNT] = { "Keys", "Fields",
		"Parameters", "Routes", "Headers", "Rules",
		"Kinds of configuration entries", "DNS", "Commands and flags" };
	const struct newer *row;

	for (enum newer_area area = 0; area < NEWER_AREA_COUNT; area++) {
		size_t count = 0;

		for (size_t i = 0; (row = newer_row(i)) != NULL; i++) {
			if (row->area != area || row->fate != fate)
				continue;
			if (count++ == 0)
				printf(".Ss %s\n.Bl -tag -width Ds -compact\n",
				    titles[area]);
			row_print(row);
		}
		if (count > 0)
			puts(".El");
	}
}
