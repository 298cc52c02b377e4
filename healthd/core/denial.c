/* Finds denied access in a script's output; see denial.h. */
#include <string.h>

#include "denial.h"

/* As perror() and Go print EACCES and EPERM. */
static const char *const endings[] = {
	": Permission denied",
	": permission denied",
	": Operation not permitted",
	": operation not permitted",
};

static const char *const parts[] = {
	"PermissionError: [Errno",    /* Python */
	"EACCES",		      /* Node.js, Ruby */
	": Permission denied at ",    /* Perl */
	"\"no new privileges\" flag", /* sudo */
	"must be root",
	"must be run as root",
};

static bool
is_denial(struct slice line)
{
	for (size_t i = 0; i < COUNT_OF(endings); i++)
		if (slice_ends_with(line, slice_of_text(endings[i])))
			return (true);
	for (size_t i = 0; i < COUNT_OF(parts); i++)
		if (memmem(line.data, line.size, parts[i], strlen(parts[i])) !=
		    NULL)
			return (true);
	return (false);
}

struct slice
denial_find(struct slice output)
{
	while (output.size > 0) {
		struct slice line =
		    slice_trim_space(slice_take_field(&output, '\n'));

		if (line.size > 0 && is_denial(line))
			return (line);
	}
	return (SLICE(""));
}
