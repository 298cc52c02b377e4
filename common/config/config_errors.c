/* Joins several errors into one text, in the form of Go's multierror. */
#include <stdarg.h>
#include <stdio.h>

#include "config_errors.h"

#define LINE_BYTES_MAX 2048
/* Further errors blame no key, since each searches all values of its key. */
#define BLAMED_MAX 100

static void PRINTF_LIKE(3, 0) line_add(struct config_errors *e,
    char line[LINE_BYTES_MAX], const char *format, va_list ap)
{
	vsnprintf(line, LINE_BYTES_MAX, format, ap);
	buf_printf(&e->lines, "\t* %s\n", line);
	e->count++;
}

void
config_errors_add(struct config_errors *e, const char *format, ...)
{
	char line[LINE_BYTES_MAX];
	va_list ap;

	va_start(ap, format);
	line_add(e, line, format, ap);
	va_end(ap);
}

void
config_errors_add_key(struct config_errors *e, const char *paths,
    const char *cure, const char *format, ...)
{
	char line[LINE_BYTES_MAX];
	va_list ap;

	va_start(ap, format);
	line_add(e, line, format, ap);
	va_end(ap);
	if (e->count <= BLAMED_MAX)
		config_blame_keys(e->sources, paths, MATCH_ANY, cure, line);
}

void
config_errors_add_at(struct config_errors *e, const char *keys,
    const char *hint, const char *format, ...)
{
	char line[LINE_BYTES_MAX];
	va_list ap;

	va_start(ap, format);
	line_add(e, line, format, ap);
	va_end(ap);
	config_blame_at(&e->place, keys, hint, line);
}

enum err
config_errors_report(const struct config_errors *e, struct buf *why)
{
	if (e->count == 0)
		return (ERR_OK);
	buf_printf(
	    why, "%zu error%s occurred:\n", e->count, e->count == 1 ? "" : "s");
	buf_put_slice(why, buf_slice(&e->lines));
	buf_put_u8(why, '\n');
	return (ERR_INVALID);
}

void
config_errors_deinit(struct config_errors *e)
{
	buf_deinit(&e->lines);
}
