/* Loads and watches the files of TLS; see certificates.h. */
#include "certificates.h"

#include "common/base/openssl_library.h"
#include "common/codec/secret.h"
#include "common/hash/hash.h"
#include "common/tls/tls.h"
#include "configuration.h"
#include "daemon.h"

#define LOG_TLS	 "agent.tlsutil"
#define LOOK_S	 2.0
#define SETTLE_S 0.25

/* healthd only passes the files on to its prober, so it spares itself the
 * library if a reader has checked them. */
static bool
needs_library(const struct daemon *d, const struct config_keys *keys)
{
	return (tls_is_used_by(keys, d->id) &&
		(d->id != DAEMON_healthd || !d->certificates.has_reader));
}

/* The sandbox forbids loading a library. Restarting is safe only if a reader
 * has found the files usable. */
static bool
restart(struct daemon *d, struct buf *why)
{
	if (!d->certificates.has_reader) {
		buf_printf(why, "%s was started without TLS: restart it",
		    daemon_name(d->id));
		return (false);
	}
	log_info(LOG_TLS, "Restarting to load libssl", "daemon=%s",
	    daemon_name(d->id));
	daemon_drain(d, EXIT_RESTART);
	return (true);
}

/* As in Consul, HTTPS prefers the certificate of the files, and calls prefer
 * the issued one. Only checks trust the roots of Connect in those whom they
 * call. */
static void
merge(const struct daemon *d, const struct edge_issued *issued,
    struct slice copy, struct buf *merged)
{
	struct tls_files files = tls_files_of(copy);
	struct buf authorities = { 0 };

	if (issued->key.size > 0 &&
	    (d->id != DAEMON_httpd || files.key.size == 0)) {
		files.certificate = issued->certificate;
		files.key = issued->key;
	}
	buf_put_slice(&authorities, files.authorities);
	buf_put_slice(&authorities, issued->authorities);
	if (d->id == DAEMON_healthd)
		buf_put_slice(&authorities, issued->connect_roots);
	files.authorities = buf_slice(&authorities);
	tls_files_put(&files, merged);
	buf_deinit(&authorities);
}

static bool
rebuild(struct daemon *d, const struct config_keys *keys,
    const struct edge_issued *issued, struct slice copy, struct buf *why)
{
	struct buf merged = { 0 };
	struct tls *tls = NULL;

	merge(d, issued, copy, &merged);
	if (needs_library(d, keys)) {
		struct tls_files files = tls_files_of(buf_slice(&merged));

		files.connect_roots = issued->connect_roots;
		tls = tls_new(keys, &files, why);
		if (tls == NULL) {
			secret_wipe(&merged);
			return (false);
		}
	}
	tls_free(d->tls);
	d->tls = tls;
	secret_wipe(&d->certificates.merged);
	d->certificates.merged = merged;
	return (true);
}

static bool
apply(struct daemon *d, const struct config_keys *keys, struct slice copy,
    struct buf *why)
{
	struct certificates *c = &d->certificates;

	if (needs_library(d, keys) && c->is_started && !openssl.has_ssl)
		return (restart(d, why));
	if (!rebuild(d, keys, &c->issued, copy, why))
		return (false);
	secret_wipe(&c->copy);
	buf_put_slice(&c->copy, copy);
	return (true);
}

void
certificates_issued(struct daemon *d, const struct edge_issued *issued)
{
	struct certificates *c = &d->certificates;
	struct buf why = { 0 };

	if (needs_library(d, &d->config->keys) && !openssl.has_ssl)
		return; /* about to restart */
	if (!rebuild(d, &d->config->keys, issued, buf_slice(&c->copy), &why)) {
		log_error(LOG_TLS, "Cannot use the certificate of auto_encrypt",
		    "daemon=%s error=\"%s\"", daemon_name(d->id),
		    buf_text(&why));
		buf_deinit(&why);
		return;
	}
	arena_wipe(&c->arena);
	type_copy(&edge_issued_type, issued, &c->arena, &c->issued);
}

/* --- Watching. --- */

static void
look_after(struct daemon *d, double seconds)
{
	ev_timer *look = &d->certificates.look;

	ev_timer_stop(d->loop, look);
	ev_timer_set(look, seconds, 0);
	ev_timer_start(d->loop, look);
}

/* A certificate and its key are written one after the other, so a change counts
 * only when two readings agree. Frees both buffers. */
static void
reading_use(struct daemon *d, struct buf *copy, struct buf *why)
{
	struct certificates *c = &d->certificates;
	uint64_t hash = slice_hash(buf_slice(why->size > 0 ? why : copy));
	bool is_due = hash == c->seen && !c->is_settled;

	c->is_settled = hash == c->seen;
	c->seen = hash;
	look_after(d, c->is_settled ? LOOK_S : SETTLE_S);
	if (is_due && !slice_equal(buf_slice(copy), buf_slice(&c->copy))) {
		if (why->size == 0 &&
		    apply(d, &d->config->keys, buf_slice(copy), why))
			log_info(LOG_TLS, "Reloaded changed TLS files",
			    "daemon=%s", daemon_name(d->id));
		else
			log_error(LOG_TLS,
			    "Cannot use the TLS files, keeping the loaded ones",
			    "daemon=%s error=\"%s\"", daemon_name(d->id),
			    buf_text(why));
	}
	secret_wipe(copy);
	buf_deinit(why);
}

static void
on_answered(struct ev_loop *loop, ev_io *w, int events)
{
	struct buf copy = { 0 }, why = { 0 };
	struct daemon *d = w->data;

	(void)events;
	ev_io_stop(loop, w);
	if (configuration_watched(d->configuration, &copy, &why))
		reading_use(d, &copy, &why);
}

static void
request_put(const struct daemon *d, const struct config_keys *keys,
    enum configuration_wish wish, struct buf *out)
{
	configuration_request_put(
	    configuration_id(d->argc, d->argv), wish, keys, out);
}

static void
on_look(struct ev_loop *loop, ev_timer *w, int events)
{
	struct buf copy = { 0 }, why = { 0 }, request = { 0 };
	struct daemon *d = w->data;
	struct certificates *c = &d->certificates;

	(void)events;
	if (!c->has_reader) {
		if (tls_files_copy(&d->config->keys, &copy, &why) ==
		    ERR_REFUSED)
			buf_put_text(&why, "; new files need a restart");
		reading_use(d, &copy, &why);
		return;
	}
	/* A reload may drop the answer, so the timer does not wait for it. */
	look_after(d, LOOK_S);
	request_put(d, &d->config->keys, CONFIGURATION_TLS_WATCH, &request);
	configuration_watch(d->configuration, buf_slice(&request));
	buf_deinit(&request);
	ev_io_start(loop, &c->answered);
}

/* --- Start and reload. --- */

static uint64_t
paths_hash(const struct config_keys *keys)
{
	return (hash_bytes(
	    hash_bytes(hash_bytes(slice_hash(keys->ca_file), keys->ca_path),
		keys->cert_file),
	    keys->key_file));
}

static enum err
fetch(struct daemon *d, const struct config_keys *keys, struct buf *copy,
    struct buf *why)
{
	const struct certificates *c = &d->certificates;
	bool is_used = tls_is_used_by(keys, d->id);
	struct buf request = { 0 };
	enum err err;

	if (!tls_has_files(keys) ||
	    (!is_used && (!c->has_reader || !c->is_started)))
		return (ERR_OK);
	if (c->has_reader) {
		request_put(d, keys,
		    is_used ? CONFIGURATION_TLS : CONFIGURATION_TLS_CHECK,
		    &request);
		err = configuration_request(
		    d->configuration, buf_slice(&request), copy, why);
		buf_deinit(&request);
		return (err);
	}
	err = tls_files_copy(keys, copy, why);
	if (err != ERR_REFUSED || c->copy.size == 0 ||
	    c->paths != paths_hash(keys))
		return (err);
	/* The files were read as root. Other keys must stay reloadable. */
	log_warn(LOG_TLS,
	    "Keeping the loaded TLS files: new ones need a restart",
	    "error=\"%s\"", buf_text(why));
	buf_reset(why);
	buf_put_slice(copy, buf_slice(&c->copy));
	return (ERR_OK);
}

bool
certificates_load(
    struct daemon *d, const struct config *config, struct buf *why)
{
	const struct config_keys *keys = &config->keys;
	struct certificates *c = &d->certificates;
	struct buf copy = { 0 }, reason = { 0 };
	bool is_loaded;

	if (!c->is_started) {
		c->has_reader = d->configuration >= 0;
		ev_init(&c->look, on_look);
		ev_io_init(
		    &c->answered, on_answered, d->configuration, EV_READ);
		c->look.data = c->answered.data = d;
	}
	is_loaded = fetch(d, keys, &copy, &reason) == ERR_OK &&
		    tls_keys_check(keys, &reason) == ERR_OK &&
		    apply(d, keys, buf_slice(&copy), &reason);
	if (is_loaded) {
		c->is_started = true;
		c->is_settled = false;
		c->paths = paths_hash(keys);
		ev_io_stop(d->loop, &c->answered);
		ev_timer_stop(d->loop, &c->look);
		if (c->copy.size > 0)
			look_after(d, LOOK_S);
	} else
		buf_printf(why, "%s%s", c->is_started ? TLS_RELOAD_FAILED : "",
		    buf_text(&reason));
	secret_wipe(&copy);
	buf_deinit(&reason);
	return (is_loaded);
}
