/* `install`: its flags, and where it is refused; see install.h. */
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/library.h"
#include "install.h"
#include "proconsul/lib/outcome.h"

/* clang-format off */
#define INSTALL_OPTIONS(F)                                                     \
	F(TEXT, format, "format", "string", "pretty",                          \
	    "Output format: pretty or json. The JSON says whether anything "   \
	    "has changed, and whether the agent needs a restart.")             \
	F(BOOL, purges, "purge", "", false,                                    \
	    "With -undo, also delete the configuration and the agent's data.") \
	F(TEXT, root, "root", "directory", NULL,                               \
	    "Install into the system image whose root is this directory. "     \
	    "systemd does not have to run there.")                             \
	F(BOOL, undoes, "undo", "", false,                                     \
	    "Stop the agent, and remove what was installed. The configuration " \
	    "and the data stay.")
/* clang-format on */
OPTIONS(install_options, INSTALL_OPTIONS, NO_CLIENT_FLAGS)

static bool
options_accept(struct run *run, const struct install_options *o)
{
	if (run->argc > 0)
		return (
		    run_explain(run, "this command takes only flags, not %s",
			run_word(run, run->argv[0])));
	if (o->purges && !o->undoes)
		return (run_explain(run, "-purge needs -undo"));
	/* An unset variable in a script must not mean this machine. */
	if (o->root != NULL && *o->root == '\0')
		return (run_explain(run, "-root needs a directory"));
	if (!is_single_file)
		return (run_explain(run,
		    "this command works only with the single-file program "
		    "from the zip archive, but this program was built for "
		    "a package or `make install`. Those already install "
		    "the users and the systemd units. To uninstall, use "
		    "the package manager or `make uninstall`"));
	if (geteuid() != 0)
		return (run_explain(run,
		    "only root can manage users and units. Run it with sudo"));
	return (true);
}

static int
install_work(struct run *run, const void *options)
{
	const struct install_options *o = options;
	struct install in = machine_tools(run);
	struct outcome outcome;
	bool is_done;

	if (outcome_begin(&outcome, run, o->format) != 0)
		return (1);
	umask(022);
	is_done = options_accept(run, o) && machine_enter(&in, o->root) &&
		  (o->undoes ? install_undo(&in, o->purges) : install_put(&in));
	record_close(&in);
	if (in.outer_root >= 0)
		close(in.outer_root);
	if (!is_done)
		run_fail(run, "Cannot %s",
		    o->undoes ? "undo the installation" : "install");
	outcome_set_bool(&outcome, "Changed", in.has_changed);
	outcome_set_bool(&outcome, "NeedsRestart", in.needs_restart);
	return (outcome_end(&outcome, is_done ? 0 : 1));
}

const struct command_spec install_spec = {
	.usage = "install [options]",
	.about =
	    "Installs the single-file program from the zip archive under "
	    "/usr/local, with the same users, folders, systemd units, manual "
	    "pages, guides and examples as the packages. It starts nothing. "
	    "Run it again to repair or to upgrade the installation.",
	.options = install_options,
	.work = install_work,
};
