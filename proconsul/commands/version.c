/* `version`: the Consul version and protocol this program speaks. */
#include <stdlib.h>

#include "common/base/release.h"
#include "common/config/config_today.h"
#include "common/config/today.h"
#include "proconsul/lib/command.h"

struct version_options {
	const char *format;
};

/* clang-format off */
static const struct flag flags[] = {
	{ "format", FLAG_TEXT, offsetof(struct version_options, format),
	    "string", "How to print it: pretty or json.", "\"pretty\"", false },
	FLAGS_END,
};
/* clang-format on */

static int
version_work(struct run *run UNUSED, const void *options)
{
	const struct version_options *o = options;
	const char *chosen = getenv(TODAY_VARIABLE), *version;
	bool is_today = false;

	if (chosen != NULL &&
	    !config_today_parse(slice_of_text(chosen), &is_today))
		return (say_error(
		    TODAY_VARIABLE " must be 1.8 or 1.22, not \"%s\"", chosen));
	version = is_today ? TODAY_VERSION : PROCONSUL_VERSION;
	if (strcmp(o->format, "pretty") == 0) {
		printf("Consul v%s\n", version);
		if (command_today(TODAY_columns))
			printf("Build Date %s\n", release_date());
		printf(
		    "Protocol 2 spoken by default, understands 2 to 3 (agent "
		    "will automatically use protocol >2 when speaking to "
		    "compatible agents)\n"
		    "proconsul %s\n",
		    release_text());
	} else if (strcmp(o->format, "json") == 0) {
		printf("{\n   \"Version\": \"%s\",\n"
		       "   \"Release\": \"%s\",\n"
		       "   \"Revision\": \"\",\n   \"Prerelease\": \"\",\n",
		    version, release_text());
		if (command_today(TODAY_columns))
			printf("   \"BuildDate\": \"%s\",\n", release_date());
		printf(
		    "   \"RPC\": {\n      \"Default\": 2,\n      \"Min\": 2,\n"
		    "      \"Max\": 3\n   }\n}\n");
	} else {
		return (say_error("Unknown format: %s", o->format));
	}
	return (0);
}

static const struct command_spec spec = {
	.usage = "version [options]",
	.about = "Prints the version of Consul that this program is "
		 "compatible with, and its own.",
	.flags = flags,
	.work = version_work,
};

int
version_run(int argc, char **argv)
{
	struct version_options options = { .format = "pretty" };

	return (command_main(&spec, argc, argv, &options));
}
