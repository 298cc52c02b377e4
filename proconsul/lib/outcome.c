/* The result of a command as JSON; see outcome.h. */
#include <fcntl.h>
#include <unistd.h>

#include "format.h"
#include "outcome.h"

int
outcome_begin(struct outcome *o, struct run *run, const char *format)
{
	*o = (struct outcome){ run, doc_new(run, JSON_OBJECT), -1, stdout };
	if (!format_is_json(format))
		return (format_check(format));
	fflush(stdout);
	o->output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	if (o->output < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		return (say_error("Error redirecting the output: %m"));
	stdout = stderr; /* for its order, and for the filter of terminal.h */
	return (0);
}

void
outcome_set_bool(struct outcome *o, const char *key, bool value)
{
	doc_set(o->run, o->object, key,
	    run_parse(o->run, value ? SLICE("true") : SLICE("false")));
}

int
outcome_end(struct outcome *o, int status)
{
	if (o->output < 0)
		return (status);
	stdout = o->stream;
	if (dup2(o->output, STDOUT_FILENO) < 0)
		status = say_error("Error restoring the output: %m");
	close(o->output);
	if (status != 1)
		doc_print_tabbed(o->run, o->object);
	return (status);
}
