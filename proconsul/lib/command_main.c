/* How a command is run; see command.h. In a file of its own, because the tool
 * that makes manual pages links another command_main(). */
#include "command.h"

int
command_main(
    const struct command_spec *spec, int argc, char **argv, void *options)
{
	static const struct flag no_flags[] = { FLAGS_END };
	const struct flag *flags = spec->flags != NULL ? spec->flags : no_flags;
	struct run run = { .spec = spec };
	int status = spec->flag_status != 0 ? spec->flag_status : 1;

	if (argc == 1 && strcmp(argv[0], "-h") == 0) {
		command_usage(stdout, spec);
		return (0);
	}
	arena_init(&run.arena);
	if (!run_take_newer_flags(&run, &argc, argv)) {
		say_error("%s", buf_text(&run.why));
	} else if (flags_parse(flags, &argc, &argv, &run.arena, options,
		       &run.why) != ERR_OK) {
		say_error("%s", buf_text(&run.why));
		flags_usage(stderr, flags);
	} else {
		run.argc = argc;
		run.argv = argv;
		status = spec->work(&run, options);
	}
	run_deinit(&run);
	if ((fflush(stdout) != 0 || ferror(stdout)) && status == 0)
		status = say_error("write error on standard output");
	return (status);
}
