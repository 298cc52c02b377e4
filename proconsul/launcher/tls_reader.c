/* Reads the files of TLS for the daemons; see tls_reader.h. */
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "accepted.h"
#include "common/codec/secret.h"
#include "common/config/config.h"
#include "common/hash/hash.h"
#include "common/log/log.h"
#include "common/tls/tls.h"
#include "tls_reader.h"

#define PARSE_S 5
#define USABLE	'+'

/* The paths of all requests for files that were granted, each after its size. A
 * daemon goes on watching its files until it has taken a reload. */
static struct buf granted[DAEMON_COUNT];

static void __attribute__((noreturn))
parse(const struct config_keys *keys, struct slice copy, int out)
{
	const struct tls_files files = tls_files_of(copy);
	struct buf why = { 0 };

	alarm(PARSE_S);
	if (tls_new(keys, &files, &why) != NULL)
		buf_put_u8(&why, USABLE);
	_exit(write(out, why.data, why.size) < 0 ? 1 : 0);
}

/* Returns false if the child gave no verdict. */
static bool
parse_in_child(
    const struct config_keys *keys, struct slice copy, struct buf *verdict)
{
	char text[1024];
	ssize_t size;
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return (false);
	pid = fork();
	if (pid == 0)
		parse(keys, copy, ends[1]);
	close(ends[1]);
	while ((size = read(ends[0], text, sizeof(text))) > 0)
		buf_put(verdict, text, (size_t)size);
	close(ends[0]);
	if (pid > 0)
		waitpid(pid, NULL, 0);
	return (verdict->size > 0);
}

static enum err
copy_checked(const struct config_keys *keys, struct buf *copy, struct buf *why)
{
	static struct buf verdict; /* on the files with the hash `judged` */
	static uint64_t judged;
	struct buf paths = { 0 };
	enum err err = tls_files_copy(keys, copy, why);
	uint64_t hash;

	if (err != ERR_OK)
		return (err);
	configuration_paths_put(keys, &paths);
	hash = hash_bytes(slice_hash(buf_slice(&paths)), buf_slice(copy));
	buf_deinit(&paths);
	if (hash != judged)
		buf_reset(&verdict);
	judged = hash;
	if (verdict.size == 0 &&
	    !parse_in_child(keys, buf_slice(copy), &verdict)) {
		buf_put_text(
		    why, "the process that checks the TLS files has failed");
		return (ERR_IO);
	}
	if (verdict.data[0] == USABLE)
		return (ERR_OK);
	buf_put_slice(why, buf_slice(&verdict));
	return (ERR_INVALID);
}

enum err
tls_reader_copy(
    const struct config_keys *keys, struct buf *copy, struct buf *why)
{
	enum err err = ERR_OK;

	if (tls_has_files(keys))
		err = copy_checked(keys, copy, why);
	return (err == ERR_OK ? tls_keys_check(keys, why) : err);
}

enum err
tls_reader_check(const struct config_keys *keys, struct buf *why)
{
	struct buf copy = { 0 };
	enum err err = tls_reader_copy(keys, &copy, why);

	secret_wipe(&copy);
	return (err);
}

static bool
was_granted(enum daemon_id id, struct slice paths)
{
	struct reader in = reader(buf_slice(&granted[id]));

	while (in.rest.size > 0)
		if (slice_equal(read_bytes(&in, read_be32(&in)), paths))
			return (true);
	return (false);
}

/* ports.https needs a restart, so httpd may have it from the base. */
static bool
is_used_by(
    const struct accepted *a, const struct config_keys *keys, enum daemon_id id)
{
	struct buf ignored = { 0 };
	struct config *base;
	bool is_used;

	if (tls_is_used_by(keys, id))
		return (true);
	base = accepted_keys(a, a->base, &ignored);
	is_used = id == DAEMON_httpd && base != NULL &&
		  tls_is_used_by(&base->keys, id);
	config_free(base);
	buf_deinit(&ignored);
	return (is_used);
}

/* Whether the configuration has these paths and, if the daemon wants the files
 * and not just a verdict, a use for them in this daemon. */
static bool
is_configured(const struct accepted *a, enum daemon_id id, bool wants_files,
    struct slice paths, const struct config_keys *keys, struct buf *why)
{
	struct buf own = { 0 };
	bool is_same;

	configuration_paths_put(keys, &own);
	is_same = slice_equal(buf_slice(&own), paths);
	buf_deinit(&own);
	if (!is_same)
		buf_put_text(
		    why, "the reader's configuration names other TLS files");
	else if (wants_files && !is_used_by(a, keys, id))
		buf_printf(why,
		    "the reader's configuration gives no TLS key to %s",
		    id < DAEMON_COUNT ? daemon_name(id) : "this user");
	else
		return (true);
	return (false);
}

static bool
grant(const struct accepted *a, enum daemon_id id, bool wants_files,
    struct slice paths, struct buf *why)
{
	struct config *config;
	bool is_allowed;

	if (id < DAEMON_COUNT && was_granted(id, paths))
		return (true);
	config = accepted_keys(a, a->files, why);
	is_allowed = config != NULL && is_configured(a, id, wants_files, paths,
					   &config->keys, why);
	config_free(config);
	if (is_allowed && wants_files && id < DAEMON_COUNT) {
		buf_put_be32(&granted[id], (uint32_t)paths.size);
		buf_put_slice(&granted[id], paths);
	}
	return (is_allowed);
}

/* A daemon applies files when two readings agree, and so do we. */
static void
renewal_keep(struct accepted *a, enum daemon_id id, struct slice copy)
{
	static uint64_t seen[DAEMON_COUNT + 1];
	uint64_t hash = slice_hash(copy);
	struct buf why = { 0 };

	if (hash == seen[id] && !slice_equal(copy, a->tls)) {
		a->tls = copy;
		if (accepted_save(a, &why) != ERR_OK)
			log_error("agent.tlsutil",
			    "Cannot keep the changed TLS files for restarts",
			    "error=\"%s\"", buf_text(&why));
	}
	seen[id] = hash;
	buf_deinit(&why);
}

enum err
tls_reader_answer(struct accepted *a, enum daemon_id id, struct slice request,
    struct buf *copy, struct buf *why)
{
	uint8_t wish = request.data[0];
	struct slice paths = slice_tail(request, 1);
	bool is_kept = a->has_files && slice_equal(paths, a->tls_paths);
	struct config_keys keys = { 0 };
	enum err err = ERR_OK;

	if (!grant(a, id, wish != CONFIGURATION_TLS_CHECK, paths, why))
		return (ERR_REFUSED);
	configuration_paths_get(paths, &keys);
	if (is_kept && wish != CONFIGURATION_TLS_WATCH)
		buf_put_slice(copy, a->tls);
	else
		err = copy_checked(&keys, copy, why);
	if (err == ERR_OK && is_kept && wish == CONFIGURATION_TLS_WATCH)
		renewal_keep(a, id, buf_slice(copy));
	if (wish == CONFIGURATION_TLS_CHECK)
		secret_wipe(copy);
	return (err);
}
