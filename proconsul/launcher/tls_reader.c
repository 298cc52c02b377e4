/* Reads the files of TLS for the daemons; see tls_reader.h. */
#include <unistd.h>

#include "accepted.h"
#include "checker.h"
#include "common/base/openssl_library.h"
#include "common/codec/secret.h"
#include "common/config/config.h"
#include "common/daemon/privsep_parents.h"
#include "common/hash/hash.h"
#include "common/log/log.h"
#include "common/tls/agents_ca.h"
#include "common/tls/tls.h"
#include "tls_reader.h"

#define VERDICT_FD   0 /* the only descriptor of the child */
#define USABLE	     '+'
#define VERDICTS_MAX (2 * TLS_USE_COUNT) /* before and after a reload */

/* All sets of paths whose files were granted, each after its size. A
 * daemon goes on watching its files until it has taken a reload. */
static struct buf granted[DAEMON_COUNT];

/* Runs in a child that ends afterwards, and so frees nothing. It loads and uses
 * OpenSSL once, which may open files, and confines itself before it looks at
 * the input. Returns false, after appending why, if the keys are unusable. */
typedef bool parse_fn(const void *keys, struct slice copy, struct buf *why);

static bool
files_parse(const void *keys, struct slice copy, struct buf *why)
{
	struct tls_files files;

	if (!openssl_load_ssl(why))
		return (false);
	openssl.SSL_CTX_free(openssl.SSL_CTX_new(openssl.TLS_method()));
	privsep_confine_checker();
	files = tls_files_of(copy);
	return (tls_new(keys, &files, why) != NULL);
}

static bool
agents_ca_parse(const void *keys, struct slice copy UNUSED, struct buf *why)
{
	struct arena arena = { 0 };
	struct x509 cert;

	if (pki_load(why) != ERR_OK)
		return (false);
	pki_key_free(pki_key_new(SLICE("ec"), 256));
	privsep_confine_checker();
	return (agents_ca_read(keys, &arena, &cert, why) != NULL);
}

struct parsing {
	parse_fn *parse;
	const void *keys;
	struct slice copy;
};

static void __attribute__((noreturn)) child_run(const void *input, int out)
{
	const struct parsing *p = input;
	struct buf why = { 0 };

	if (dup2(out, VERDICT_FD) != VERDICT_FD)
		_exit(1);
	closefrom(VERDICT_FD + 1);
	if (p->parse(p->keys, p->copy, &why))
		buf_put_u8(&why, USABLE);
	_exit(write(VERDICT_FD, why.data, why.size) < 0 ? 1 : 0);
}

/* Judge a copy, or recall the verdict on an equal one. */
static enum err
judge(const struct config_tls *keys, uint64_t hash, struct slice copy,
    struct buf *why)
{
	static struct buf verdicts[VERDICTS_MAX];
	static uint64_t judged[VERDICTS_MAX];
	static size_t oldest;
	const struct parsing parsing = { files_parse, keys, copy };
	size_t i = 0;

	while (i < VERDICTS_MAX && judged[i] != hash)
		i++;
	if (i == VERDICTS_MAX) {
		i = oldest++ % VERDICTS_MAX;
		judged[i] = hash;
		buf_reset(&verdicts[i]);
	}
	if (verdicts[i].size == 0 &&
	    !checker_run("the process that checks the TLS files", child_run,
		&parsing, &verdicts[i], why))
		return (ERR_IO);
	if (verdicts[i].data[0] == USABLE)
		return (ERR_OK);
	buf_put_slice(why, buf_slice(&verdicts[i]));
	return (ERR_INVALID);
}

/* Append a checked copy for each set: the one in `kept` if that is given and
 * has it, else one of the files as they are now. */
static enum err
copies_make(const struct accepted *kept, struct slice sets, struct buf *copies,
    struct buf *why)
{
	enum err err = ERR_OK;

	while (err == ERR_OK && sets.size > 0) {
		struct config_tls keys = { 0 };
		struct slice set = configuration_paths_next(&sets, &keys), copy;
		struct buf fresh = { 0 };

		if (kept == NULL || !tls_has_files(&keys) ||
		    !configuration_sets_find(
			kept->tls_paths, kept->tls, set, &copy)) {
			err = tls_files_copy(&keys, &fresh, why);
			copy = buf_slice(&fresh);
		}
		if (fresh.size > 0 && tls_has_files(&keys))
			err = judge(&keys, hash_bytes(slice_hash(set), copy),
			    copy, why);
		tls_files_append(copies, copy);
		secret_wipe(&fresh);
	}
	if (err != ERR_OK)
		secret_wipe(copies);
	return (err);
}

enum err
tls_reader_check_ca(const struct config *config, struct buf *why)
{
	const struct enroll_keys *keys = &config->keys.enroll;
	const struct parsing parsing = { agents_ca_parse, keys, SLICE("") };
	struct buf verdict = { 0 };
	enum err err = ERR_OK;

	if (keys->ca_key.size == 0)
		return (ERR_OK);
	if (!checker_run("the process that checks enroll.ca_key", child_run,
		&parsing, &verdict, why))
		err = ERR_IO;
	else if (verdict.data[0] != USABLE)
		err = FAIL(why, ERR_INVALID, "%s", buf_text(&verdict));
	buf_deinit(&verdict);
	return (err);
}

enum err
tls_reader_copy(const struct config *config, struct buf *copy, struct buf *why)
{
	struct buf sets = configuration_sets(config, TLS_ALL);
	enum err err = copies_make(NULL, buf_slice(&sets), copy, why);

	buf_deinit(&sets);
	return (err == ERR_OK ? tls_keys_check(config, why) : err);
}

enum err
tls_reader_check(const struct config *config, struct buf *why)
{
	struct buf copy = { 0 };
	enum err err = tls_reader_copy(config, &copy, why);

	secret_wipe(&copy);
	return (err == ERR_OK ? tls_reader_check_ca(config, why) : err);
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

/* Ports need a restart, so httpd may have them from the base. */
static unsigned
uses_of(
    const struct accepted *a, const struct config *config, enum daemon_id id)
{
	unsigned uses = tls_uses_of(config, id);
	struct buf ignored = { 0 };
	struct config *base;

	if (id != DAEMON_httpd)
		return (uses);
	base = accepted_keys(a, a->base, &ignored);
	if (base != NULL)
		uses |= tls_uses_of(base, id);
	config_free(base);
	buf_deinit(&ignored);
	return (uses);
}

static bool
has_set(const struct config *config, unsigned uses, struct slice set)
{
	struct buf sets = configuration_sets(config, uses);
	struct slice ignored;
	bool is_found =
	    configuration_sets_find(buf_slice(&sets), SLICE(""), set, &ignored);

	buf_deinit(&sets);
	return (is_found);
}

/* Whether the configuration has these paths and, if the daemon wants the files
 * and not just a verdict, a use for them in this daemon. */
static bool
is_configured(const struct accepted *a, enum daemon_id id, bool wants_files,
    struct slice paths, const struct config *config, struct buf *why)
{
	if (!has_set(config, TLS_ALL, paths))
		buf_put_text(
		    why, "the reader's configuration names other TLS files");
	else if (wants_files && !has_set(config, uses_of(a, config, id), paths))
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
	is_allowed = config != NULL &&
		     is_configured(a, id, wants_files, paths, config, why);
	config_free(config);
	if (is_allowed && wants_files && id < DAEMON_COUNT) {
		buf_put_be32(&granted[id], (uint32_t)paths.size);
		buf_put_slice(&granted[id], paths);
	}
	return (is_allowed);
}

/* A daemon applies files when two readings agree, and so do we. */
static void
renewal_keep(struct accepted *a, enum daemon_id id, struct slice sets,
    struct slice copies)
{
	static uint64_t seen[DAEMON_COUNT + 1];
	struct slice kept_sets = a->tls_paths, kept = a->tls;
	struct buf all = { 0 }, why = { 0 };
	uint64_t before = seen[id];
	struct config_tls keys;

	seen[id] = slice_hash(copies);
	if (seen[id] != before)
		return;
	while (kept_sets.size > 0) {
		struct slice copy = tls_files_next(&kept);

		configuration_sets_find(sets, copies,
		    configuration_paths_next(&kept_sets, &keys), &copy);
		tls_files_append(&all, copy);
	}
	if (!slice_equal(buf_slice(&all), a->tls)) {
		a->tls = arena_copy(&a->arena, buf_slice(&all));
		if (accepted_save(a, &why) != ERR_OK)
			log_error("agent.tlsutil",
			    "Cannot keep the changed TLS files for restarts",
			    "error=\"%s\"", buf_text(&why));
	}
	secret_wipe(&all);
	buf_deinit(&why);
}

enum err
tls_reader_answer(struct accepted *a, enum daemon_id id, struct slice request,
    struct buf *copy, struct buf *why)
{
	uint8_t wish = request.data[0];
	struct slice sets = slice_tail(request, 1), rest = sets;
	bool is_watch = wish == CONFIGURATION_TLS_WATCH;
	struct config_tls keys;
	enum err err;

	for (size_t i = 0; i < TLS_USE_COUNT && (i == 0 || rest.size > 0); i++)
		if (!grant(a, id, wish != CONFIGURATION_TLS_CHECK,
			configuration_paths_next(&rest, &keys), why))
			return (ERR_REFUSED);
	if (rest.size > 0)
		return (FAIL(
		    why, ERR_REFUSED, "the request names too many TLS files"));
	err =
	    copies_make(a->has_files && !is_watch ? a : NULL, sets, copy, why);
	if (err == ERR_OK && a->has_files && is_watch)
		renewal_keep(a, id, sets, buf_slice(copy));
	if (wish == CONFIGURATION_TLS_CHECK)
		secret_wipe(copy);
	return (err);
}
