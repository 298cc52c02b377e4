/* `validate`: checks configuration files as the agent does. */
#include "common/daemon/script_account.h"
#include "proconsul/lib/command.h"
#include "common/config/config.h"
#include "common/config/config_files.h"
#include "proconsul/launcher/tls_reader.h"
#include "proconsul/lib/files.h"
#include "services_file.h"

/* clang-format off */
#define VALIDATE_OPTIONS(F)                                                    \
	F(TEXT, format, "config-format", "string", "",                         \
	    "Parse every file in this format, regardless of its extension: "   \
	    "hcl or json.")                                                    \
	F(BOOL, is_quiet, "quiet", "", false,                                  \
	    "Print nothing if the configuration is valid.")
OPTIONS(validate_options, VALIDATE_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* Check the files with config_validate(), which takes the format as a flag in
 * front of them. */
static struct config *
files_check(struct run *run, const struct validate_options *o)
{
	char **arguments;
	int count = 0, i;

	arguments =
	    arena_array(&run->arena, (size_t)run->argc + 2, sizeof(*arguments));
	if (*o->format != '\0')
		arguments[count++] = arena_text(&run->arena,
		    arena_printf(&run->arena, "-config-format=%s", o->format));
	for (i = 0; i < run->argc; i++)
		arguments[count++] = run->argv[i];
	config_files_await_pipes(true);
	return (config_validate(count, arguments, &run->why));
}

/* This is no error, because the files may be meant for another machine. */
static void
script_user_warn(struct run *run, struct slice user)
{
	if (!script_account_is_default(user) &&
	    script_account_find(user, &run->arena) == NULL)
		say_error(
		    "Warning: script_user \"%s\" is not in /etc/passwd, and is "
		    "not UID:GID, so the agent would not start on this machine",
		    say_text(&run->arena, user));
}

static bool
is_script(struct slice_list args, struct duration interval)
{
	return (args.count > 0 && interval.ns > 0);
}

static bool
service_has_script(const struct service_definition *service)
{
	for (size_t i = 0; i < service->checks.count; i++)
		if (is_script(service->checks.items[i].script_args,
			service->checks.items[i].interval))
			return (true);
	return (service->connect != NULL &&
		service->connect->sidecar_service != NULL &&
		service_has_script(service->connect->sidecar_service));
}

static bool
has_script(const struct config *config)
{
	for (size_t i = 0; i < config->check_count; i++)
		if (is_script(config->checks[i].script_args,
			config->checks[i].interval))
			return (true);
	for (size_t i = 0; i < config->service_count; i++)
		if (service_has_script(&config->services[i]))
			return (true);
	return (false);
}

/* This is no error, as in Consul, because a flag may enable scripts. */
static void
scripts_warn(const struct config *config)
{
	if (!config->keys.enable_script_checks &&
	    !config->keys.enable_local_script_checks && has_script(config))
		say_error(
		    "Warning: a script check (a check with args) is defined, "
		    "but these files do not enable script checks. The agent "
		    "refuses a script check unless enable_local_script_checks "
		    "is set, in a file or by its flag");
}

static int
validate_work(struct run *run, const void *options)
{
	const struct validate_options *o = options;
	struct config *config;
	size_t i;

	if (run->argc == 0)
		return (say_error(
		    "Must specify at least one config file or directory"));
	if (*o->format != '\0' && strcmp(o->format, "hcl") != 0 &&
	    strcmp(o->format, "json") != 0)
		return (
		    say_error("-config-format must be either 'hcl' or 'json"));
	config = files_check(run, o);
	user_pipes_warn(&run->arena);
	if (config == NULL)
		return (run_fail(run, "Config validation failed"));
	if (tls_reader_check_ca(config->keys.enroll.ca_key,
		config->keys.enroll.ca_cert, &run->why) != ERR_OK) {
		config_free(config);
		return (run_fail(run, "Config validation failed"));
	}
	for (i = 0; i < config->warning_count; i++)
		say_error("%s", config->warnings[i]);
	script_user_warn(run, config->keys.script_user);
	scripts_warn(config);
	for (i = 0; i < config->service_count; i++)
		services_warn_ignored(run, &config->services[i]);
	config_free(config);
	if (!o->is_quiet)
		puts("Configuration is valid!");
	return (0);
}

const struct command_spec validate_spec = {
	.usage = "validate [options] FILE_OR_DIRECTORY...",
	.about = "Validates configuration files as the agent would at startup. "
		 "Pass the complete configuration: a fragment, such as one "
		 "without data_dir, fails validation.",
	.options = validate_options,
	.work = validate_work,
};
