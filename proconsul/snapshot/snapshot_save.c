/* `snapshot save`: saves the servers' state into a file. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/called.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/files.h"
#include "snapshot_file.h"
#include "snapshot_offline.h"

/* clang-format off */
#define SNAPSHOT_SAVE_OPTIONS(F)                                               \
	F(TEXT, facts, "append-filename", "string", NULL,                      \
	    "Comma-separated list of agent details to add to the file name, "  \
	    "before its extension: version, dc, node, and status (leader or "  \
	    "follower).")                                                      \
	F(TEXT, data_dir, "data-dir", "path", NULL,                            \
	    "Create the snapshot from this data directory of a stopped "       \
	    "server, instead of asking an agent. Requires -index. The "        \
	    "directory is not modified.")                                      \
	F(BOOL, is_for_consul, "for-consul", "", false,                        \
	    "Leave out the types of records that exist only in proconsul, "    \
	    "so that Consul can restore the snapshot.")                        \
	F(TEXT, from, "from", "path", NULL,                                    \
	    "With -for-consul, convert this existing snapshot file instead "   \
	    "of requesting a snapshot from an agent.")                         \
	F(UINT, index, "index", "uint", 0,                                     \
	    "With -data-dir, the last entry of the Raft log to apply.")        \
	F(BOOL, omits_addresses, "no-virtual-addresses", "", false,            \
	    "With -for-consul, leave out the virtual IP addresses even if "    \
	    "transparent proxies use them. Use this for Consul before 1.14.")
OPTIONS(snapshot_save_options, SNAPSHOT_SAVE_OPTIONS, CLIENT_FLAGS,
    SERVER_FLAGS)
/* clang-format on */

/* Returns a text in an object of /v1/agent/self, or an empty one. */
static struct slice
text_in(const struct json *parent, const char *object, const char *key)
{
	const struct json *at =
	    parent == NULL ? NULL : json_get(parent, object);

	at = at == NULL ? NULL : json_get(at, key);
	return (at == NULL ? SLICE("") : at->text);
}

/* Returns an empty text for an unknown word. */
static struct slice
fact_of(const struct json *self, struct slice word)
{
	struct slice leads =
	    text_in(json_get(self, "Stats"), "consul", "leader");

	if (slice_is(word, "version"))
		return (text_in(self, "Config", "Version"));
	if (slice_is(word, "dc"))
		return (text_in(self, "Config", "Datacenter"));
	if (slice_is(word, "node"))
		return (text_in(self, "Config", "NodeName"));
	if (!slice_is(word, "status"))
		return (SLICE(""));
	return (slice_is(leads, "true") ? SLICE("leader") : SLICE("follower"));
}

/* Returns the path with the facts in it. On failure NULL, and run->why is set.
 */
static const char *
path_with_facts(struct run *run, const char *path, const char *facts)
{
	const char *dot = strrchr(path, '.'), *stem;
	const struct json *self;
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/agent/self");
	if ((self = run_get(run, &request)) == NULL)
		return (NULL);
	if (dot == NULL || strchr(dot, '/') != NULL)
		dot = path + strlen(path);
	stem = run_printf(run, "%.*s", (int)(dot - path), path);
	do {
		struct slice word = slice(facts, strcspn(facts, ","));
		struct slice fact = fact_of(self, word);

		if (fact.size == 0 || slice_find(fact, '/', 0) != SIZE_MAX) {
			run_explain(run,
			    "\"%.*s\" is unknown, or its value cannot be used "
			    "in a file name. The choices are version, dc, node "
			    "and status; the value must not be empty or "
			    "contain a slash",
			    SLICE_ARGS(word));
			return (NULL);
		}
		stem = run_printf(run, "%s-%.*s", stem, SLICE_ARGS(fact));
		facts += word.size;
	} while (*facts++ != '\0');
	return (run_printf(run, "%s%s", stem, dot));
}

/* --- Pipes and devices. --- */

static bool
is_stdout(const struct stat *st)
{
	struct stat out;

	return (fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == st->st_dev &&
		out.st_ino == st->st_ino);
}

/* Returns the descriptor, or -1 and run->why. The snapshot has all tokens, so
 * it goes to no pipe or link that another user may have put in its place. */
static int
special_open(struct run *run, const char *path, struct stat *st)
{
	struct stat named;
	int fd = -1;

	if (lstat(path, &named) != 0 || stat(path, st) != 0)
		errno_put(&run->why, errno);
	else if (named.st_uid != 0 && named.st_uid != geteuid())
		run_explain(run, "the output file belongs to another user, who "
				 "could read the secrets in the snapshot");
	else if (S_ISBLK(st->st_mode))
		run_explain(run, "the output file is a block device");
	else if ((fd = is_stdout(st)
			   ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
			   : open(path, O_WRONLY | O_APPEND | O_NOCTTY |
					    O_CLOEXEC)) < 0)
		errno_put(&run->why, errno);
	if (fd < 0 || !isatty(fd))
		return (fd);
	close(fd);
	run_explain(run, "the output file is a terminal");
	return (-1);
}

/* If standard output carries the snapshot, *report becomes standard error. */
static int
special_save(struct run *run, const struct snapshot_source *source,
    const char *path, uint64_t *index, FILE **report)
{
	struct stat st;
	int fd = special_open(run, path, &st), status;

	if (fd < 0)
		return (
		    run_fail(run, "Error writing the snapshot to %s", path));
	if (is_stdout(&st) && !S_ISCHR(st.st_mode))
		*report = stderr;
	status = snapshot_save_into(run, source, fd, path, index);
	close(fd);
	return (status);
}

/* --- The command. --- */

/* Scripts expect Consul's one line, so only a terminal gets this one. */
static void
check_advise(struct run *run, const char *path)
{
	if (!isatty(STDERR_FILENO))
		return;
	fflush(stdout);
	fprintf(stderr,
	    ADVICE("Checked: only the checksums. To also do a test restore, "
		   "run: proconsul snapshot inspect -load %s\n"),
	    path_is_special(path) ? "FILE" : run_word(run, path));
}

/* Returns 0, or 1 after printing what is wrong. */
static int
data_dir_check(const struct snapshot_save_options *o, const char *path)
{
	if (o->data_dir == NULL || *o->data_dir == '\0' || o->index == 0)
		return (say_error("-data-dir and -index must be given "
				  "together, and -index must be at least 1"));
	if (o->is_for_consul || o->client.is_stale || o->facts != NULL)
		return (say_error("-data-dir cannot be combined with "
				  "-for-consul, -stale or -append-filename"));
	if (snapshot_offline_is_inside(o->data_dir, path))
		return (say_error("FILE must be outside the data directory"));
	return (0);
}

static int
snapshot_save_work(struct run *run, const void *options)
{
	const struct snapshot_save_options *o = options;
	const struct snapshot_source source = { o->client.is_stale,
		o->is_for_consul, o->from, o->omits_addresses, o->data_dir,
		o->index };
	FILE *report = stdout;
	const char *path;
	uint64_t index = 0;
	int status;

	if (run->argc == 0)
		return (say_error("Missing FILE argument"));
	if ((status = run_check_count(run, 1)) != 0)
		return (status);
	if (o->from != NULL && (!o->is_for_consul || o->facts != NULL))
		return (say_error("-from requires -for-consul, and cannot be "
				  "combined with -append-filename"));
	if (o->omits_addresses && !o->is_for_consul)
		return (say_error("-no-virtual-addresses needs -for-consul"));
	if ((o->data_dir != NULL || o->given.index) &&
	    data_dir_check(o, run->argv[0]) != 0)
		return (1);
	if (o->from == NULL && o->data_dir == NULL &&
	    !run_connect(run, &o->client))
		return (1);
	path = run->argv[0];
	if (o->facts != NULL && o->facts[0] != '\0' &&
	    (path = path_with_facts(run, path, o->facts)) == NULL)
		return (run_fail(run, "Error with -append-filename"));
	if (path_is_special(path))
		status = special_save(run, &source, path, &index, &report);
	else
		status = snapshot_save_from(run, &source, path, &index);
	if (status != 0)
		return (status);
	fprintf(report, "Saved and verified snapshot to index %" PRIu64 "\n",
	    index);
	check_advise(run, path);
	return (0);
}

const struct command_spec snapshot_save_spec = {
	.usage = "snapshot save [options] FILE",
	.about =
	    "Saves a point-in-time snapshot of the servers' state to a file, "
	    "including KV entries, nodes, services, sessions, prepared queries "
	    "and ACLs. With -stale, any server can provide the snapshot, even "
	    "without a leader. Only the file's checksums are verified; "
	    "`snapshot inspect -load` also does a test restore.",
	.options = snapshot_save_options,
	.work = snapshot_save_work,
};
