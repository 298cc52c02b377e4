/*
 * `snapshot save`: saves the servers' state into a file.
 *
 * The snapshot is written under another name, synced, read again and verified,
 * and only then renamed: an older snapshot is never replaced by an incomplete
 * one. It holds tokens, so only its owner may read it. (Consul leaves that to
 * the umask.)
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/base/folder.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/files.h"
#include "snapshot_file.h"

struct snapshot_save_options {
	struct client_options client;
	const char *facts;
};

/* clang-format off */
static const struct flag flags[] = {
	CLIENT_FLAGS(snapshot_save_options),
	SERVER_FLAGS(snapshot_save_options),
	{ "append-filename", FLAG_TEXT,
	    offsetof(struct snapshot_save_options, facts), "string",
	    "Facts about the agent to put before the extension of the file, "
	    "with commas between them: version, dc, node, and status (leader "
	    "or follower).", NULL, false },
	FLAGS_END,
};
/* clang-format on */

/* The temporary file, which is not verified yet. */
struct saving {
	struct buf name;
	FILE *file; /* NULL: not begun, or failed */
	struct buf why;
};

static void
save_fail(struct saving *saving, const char *what)
{
	buf_printf(&saving->why, "%s %s: ", what, buf_text(&saving->name));
	errno_put(&saving->why, errno);
}

static void
save_begin(struct saving *saving, const char *path)
{
	char name[4096];
	int fd;

	if (snprintf(name, sizeof(name), "%s.unverified.tmpXXXXXX", path) >=
	    (int)sizeof(name)) {
		errno = ENAMETOOLONG;
		fd = -1;
	} else
		fd = mkostemp(name, O_CLOEXEC); /* 0600 */
	buf_put_text(&saving->name, name);
	if (fd < 0)
		save_fail(saving, "open");
	else
		saving->file = fdopen(fd, "w+");
}

static void
on_data(void *arg, struct slice bytes)
{
	struct saving *saving = arg;

	if (saving->why.size == 0 &&
	    fwrite(bytes.data, 1, bytes.size, saving->file) != bytes.size)
		save_fail(saving, "write");
}

/* Write the answer into the file. Prints an error and returns 1 if that
 * fails. */
static int
download(struct run *run, const struct client_options *o, struct saving *saving,
    struct response *response)
{
	struct request request;
	struct call *call;

	request_init(&request, &run->arena, "GET", "/v1/snapshot");
	if (o->is_stale)
		request_param(&request, "stale", "");
	call = client_start(run->client, &request, on_data, saving);
	while (!call_is_done(call))
		client_wait(run->client, -1, 1000);
	if (call_finish(call, &run->arena, response, &run->why) != ERR_OK)
		return (run_fail(run, "Error saving snapshot"));
	if (response->status != 200) {
		response_why(response, &run->why);
		return (run_fail(run, "Error saving snapshot"));
	}
	if (saving->why.size == 0 &&
	    (fflush(saving->file) != 0 || fsync(fileno(saving->file)) != 0))
		save_fail(saving, "write");
	if (saving->why.size == 0)
		return (0);
	buf_put_slice(&run->why, buf_slice(&saving->why));
	return (run_fail(run, "Error writing unverified snapshot file"));
}

static int
verify(struct run *run, struct saving *saving)
{
	struct archive_reader *reader;
	struct archive_meta meta;
	enum err err;

	rewind(saving->file);
	err = snapshot_verify(saving->file, buf_text(&saving->name), NULL, NULL,
	    &reader, &meta, &run->why);
	archive_reader_free(reader);
	return (
	    err == ERR_OK ? 0 : run_fail(run, "Error verifying snapshot file"));
}

static int
put_in_place(struct run *run, struct saving *saving, const char *path)
{
	const char *from = buf_text(&saving->name);

	if (rename(from, path) == 0 && folder_sync_above(path))
		return (0);
	buf_printf(&run->why, "rename %s %s: ", from, path);
	errno_put(&run->why, errno);
	return (run_fail(run, "Error renaming \"%s\" to \"%s\"", from, path));
}

static int
save(struct run *run, const struct client_options *o, const char *path)
{
	struct saving saving = { 0 };
	struct response response;
	int status;

	save_begin(&saving, path);
	status = download(run, o, &saving, &response);
	if (status == 0)
		status = verify(run, &saving);
	if (status == 0)
		status = put_in_place(run, &saving, path);
	if (status == 0)
		printf("Saved and verified snapshot to index %" PRIu64 "\n",
		    response.index);
	else if (saving.file != NULL)
		(void)unlink(buf_text(&saving.name));
	if (saving.file != NULL)
		fclose(saving.file);
	buf_deinit(&saving.name);
	buf_deinit(&saving.why);
	return (status);
}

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
			run_explain(run, "\"%.*s\" gives no part of a name",
			    SLICE_ARGS(word));
			return (NULL);
		}
		stem = run_printf(run, "%s-%.*s", stem, SLICE_ARGS(fact));
		facts += word.size;
	} while (*facts++ != '\0');
	return (run_printf(run, "%s%s", stem, dot));
}

static int
snapshot_save_work(struct run *run, const void *options)
{
	const struct snapshot_save_options *o = options;
	const char *path;
	int status;

	if (run->argc == 0)
		return (say_error("Missing FILE argument"));
	if ((status = run_check_count(run, 1)) != 0)
		return (status);
	if (!run_connect(run, &o->client))
		return (1);
	path = run->argv[0];
	if (o->facts != NULL && o->facts[0] != '\0' &&
	    (path = path_with_facts(run, path, o->facts)) == NULL)
		return (run_fail(run, "Error with -append-filename"));
	return (save(run, &o->client, path));
}

static const struct command_spec spec = {
	.usage = "snapshot save [options] FILE",
	.about = "Saves all that the servers hold at one moment into a "
		 "file: keys, nodes and services, sessions, prepared "
		 "queries, ACLs. With -stale any server will do, even "
		 "without a leader.",
	.flags = flags,
	.work = snapshot_save_work,
};

int
snapshot_save_run(int argc, char **argv)
{
	struct snapshot_save_options options = { 0 };

	return (command_main(&spec, argc, argv, &options));
}
