/*
 * Keeps the certificate of an enrolled agent fresh; see enroll.h. A server
 * signs its own, and a client asks the servers. Each certificate has a new key.
 *
 * Time    the monotonic clock says when to renew. The wall clock can only bring
 *         that forward, as after a suspend (common/tls/renewal.h), and so can a
 *         server that refuses the certificate
 * Memory  nothing is written to disk: each start of catalogd renews
 * Tests   tests/cluster/enroll_renew_test.py
 */
#include <sys/param.h>

#include "catalogd/catalogd.h"
#include "catalogd/forward/peer.h"
#include "common/base/entropy.h"
#include "common/base/xmalloc.h"
#include "common/ipc/longpoll.h"
#include "common/log/log.h"
#include "common/metrics/duty.h"
#include "common/model/status_faults.h"
#include "common/tls/pki.h"
#include "common/tls/renewal.h"
#include "common/tls/tls_files.h"
#include "signer.h"

/* A server that hangs is soon passed over. The deadline doubles with each
 * failure, so that servers that are only busy do not sign in vain. */
#define ASK_FIRST_S	  2
#define ASK_DOUBLINGS_MAX 3U
#define REFUSED_LIFE	  SECONDS(5) /* of a certificate that a server refuses */
#define SPREAD_MS	  2000
#define POINT_BYTES	  65 /* at the end of the DER of a key of P-256 */
#define LIFE_S_MAX	  (INT64_C(3650) * 24 * 3600)

struct renewer {
	struct catalogd *owner; /* lent */
	struct renewal validity;
	bool has_certificate;
	struct instant taken_at; /* of the certificate */
	struct wire_time end;	 /* likewise */
	size_t server_count;	 /* at the last turn */
	struct longpoll poll;	 /* pauses until the next renewal */
	struct arena attempt;	 /* of the two texts below */
	struct slice server, key;
};

static void
server_blame(struct renewer *r, struct slice why)
{
	duty_fail(DUTY_RENEW_OWN, "%.*s", SLICE_ARGS(why));
	if (!r->owner->daemon->config->is_server)
		servers_failed(&r->owner->servers, r->server);
}

static void
attempt_fail(struct renewer *r, struct slice why)
{
	why = status_error_brief(why);
	log_error(ENROLL_LOG, "failed to get a certificate",
	    "server=%.*s error=\"%.*s\"", SLICE_ARGS(r->server),
	    SLICE_ARGS(why));
	server_blame(r, why);
	issued_explain(r->owner, why);
	longpoll_retry(&r->poll);
}

/* renewal.h gets the first three quarters of the life as the validity, so that
 * the last quarter is left for failures. */
static void
certificate_take(struct renewer *r, const struct certify_reply *reply)
{
	int64_t life_s = reply->life.ns / SECONDS(1).ns;
	struct issued_cert dependable = reply->issued;
	struct duration usual;

	if (dependable.cert_pem.size == 0 || life_s < 1 ||
	    life_s > LIFE_S_MAX || dependable.valid_before.seconds < life_s) {
		attempt_fail(r, SLICE("the reply has no usable certificate"));
		return;
	}
	if (reply->is_shortened &&
	    dependable.valid_before.seconds < r->end.seconds) {
		attempt_fail(
		    r, SLICE("the server is out of touch with the leader"));
		return;
	}
	dependable.valid_before.seconds -= life_s / 4;
	if (renewal_rejects(
		&r->validity, &dependable, instant_now(), wall_now())) {
		attempt_fail(r, SLICE(RENEWAL_NOT_VALID));
		return;
	}
	usual = MILLISECONDS(life_s * (333 + entropy_below(167)));
	longpoll_stop(&r->poll); /* forgets the failures */
	longpoll_pause(&r->poll, renewal_take(&r->validity, &dependable, usual,
				     instant_now(), wall_now()));
	if (r->validity.was_valid) {
		duty_succeed(DUTY_RENEW_OWN);
	} else {
		log_warn(ENROLL_LOG, RENEWAL_NOT_VALID, "server=%.*s",
		    SLICE_ARGS(r->server));
		server_blame(r, SLICE(RENEWAL_NOT_VALID));
	}
	log_info(ENROLL_LOG,
	    r->has_certificate ? "renewed the certificate"
			       : "got a certificate",
	    "serial=%.*s life=%jds", SLICE_ARGS(dependable.serial_number),
	    (intmax_t)life_s);
	r->has_certificate = true;
	r->taken_at = instant_now();
	r->end = reply->issued.valid_before;
	issued_set_pair(r->owner, &(struct edge_issued){
				      .certificate = dependable.cert_pem,
				      .key = r->key,
				  });
}

/* Begin an attempt with a new key. Returns the DER of its public part. */
static struct slice
key_new(struct renewer *r)
{
	struct pki_key *key = pki_key_new(SLICE("ec"), 256);
	struct slice public;

	arena_wipe(&r->attempt);
	public = arena_copy(&r->attempt, pki_key_public(key));
	r->key = pki_key_pem(key, &r->attempt);
	pki_key_free(key);
	return (public);
}

/* --- A server. --- */

static void
server_sign(void *arg)
{
	struct renewer *r = arg;
	const struct config *config = r->owner->daemon->config;
	const struct signer_order order = {
		.role = ENROLL_SERVER,
		.node = slice_of_text(config->node_name),
		.public_key = key_new(r),
		.address = slice_of_text(config->advertise_address),
		.hosts = config->keys.enroll.hosts,
		.life = config->keys.enroll.cert_ttl,
	};
	struct certify_reply reply;
	const char *error =
	    signer_sign(r->owner->enroll.signer, &order, &r->attempt, &reply);

	r->server = order.node;
	if (error != NULL)
		attempt_fail(r, slice_of_text(error));
	else
		certificate_take(r, &reply);
	arena_wipe(&r->attempt);
}

/* --- A client. --- */

static void
on_answer(void *arg, const struct answer *answer)
{
	struct renewer *r = arg;

	if (answer->err == ERR_OK)
		certificate_take(r, r->poll.reply);
	else if (answer->err == ERR_INVALID)
		attempt_fail(r, answer->text);
	else
		attempt_fail(r, peer_failure(answer));
	arena_wipe(&r->attempt);
}

/* Without a server this asks nothing, and the next turn calls it again. */
static void
client_ask(void *arg)
{
	struct renewer *r = arg;
	const struct daemon *d = r->owner->daemon;
	struct slice server = servers_first(&r->owner->servers), public;
	struct certify_request request = {
		.datacenter = slice_of_text(d->config->datacenter),
		.name = slice_of_text(d->config->node_name),
		.secret = d->config->keys.enroll.secret,
	};
	struct peer_forward wanted = { server,
		slice_of_text(method_rows[METHOD_Enroll_Certify].name) };
	struct buf body = { 0 };

	duty_await(DUTY_RENEW_OWN, "a server");
	if (server.size == 0)
		return;
	public = key_new(r);
	request.point = slice_tail(public, public.size - POINT_BYTES);
	r->server = arena_copy(&r->attempt, server);
	type_encode(&certify_request_type, &request, &body);
	wanted.body = buf_slice(&body);
	r->poll.reply_type = &certify_reply_type;
	r->poll.ask_id = edge_ask(d->edges[DAEMON_raftd], METHOD_Peer_Certify,
	    &peer_forward_type, &wanted,
	    SECONDS(
		ASK_FIRST_S << MIN(r->poll.pace.failures, ASK_DOUBLINGS_MAX)),
	    longpoll_done, &r->poll);
	buf_deinit(&body);
}

/* Our clocks have stood still if the machine was paused by its hypervisor, so
 * only the servers know that the certificate has expired. */
void
enroll_call_failed(struct catalogd *c, struct slice why)
{
	struct renewer *r = c->enroll.renewer;
	struct duration left;

	if (r == NULL || !r->has_certificate || r->poll.ask_id != 0 ||
	    r->poll.pace.failures > 0 ||
	    !slice_ends_with(why, SLICE("tls: bad certificate")))
		return;
	left = instant_since(
	    instant_add(r->taken_at, REFUSED_LIFE), instant_now());
	longpoll_pause(&r->poll, left.ns > 0 ? left : SECONDS(0));
}

/* A server that has come back ends the long pause that an outage has caused.
 * All clients hear of it at once, so they spread their calls. */
static void
servers_follow(struct renewer *r)
{
	size_t count = servers_count(&r->owner->servers);

	if (count > r->server_count && r->poll.pace.failures > 0)
		longpoll_pause(
		    &r->poll, MILLISECONDS(entropy_below(SPREAD_MS)));
	r->server_count = count;
}

/* --- Turns. --- */

void
enroll_turn(struct catalogd *c)
{
#define RULES                                                                 \
	{                                                                     \
		.retry_ms = 200, .retry_max_ms = 20000, .jitter_percent = 100 \
	}
	static const struct longpoll_kind of_server = { server_sign, NULL,
		RULES };
	static const struct longpoll_kind of_client = { client_ask, on_answer,
		RULES };
#undef RULES
	struct renewer *r = c->enroll.renewer;

	if (r == NULL || r->poll.ask_id != 0)
		return;
	servers_follow(r);
	/* The pulse causes a turn every few seconds. */
	if (renewal_has_lapsed(&r->validity, wall_now()) ||
	    !longpoll_is_active(&r->poll))
		longpoll_start(&r->poll,
		    c->daemon->config->is_server ? &of_server : &of_client,
		    c->daemon->edges[DAEMON_raftd], r);
}

void
enroll_open(struct catalogd *c)
{
	const struct config *config = c->daemon->config;
	struct enroll *e = &c->enroll;
	struct buf why = { 0 };

	if (config->keys.enroll.ca_key.size > 0 &&
	    (e->signer = signer_new(config, &why)) == NULL)
		fatal("%s", buf_text(&why));
	buf_deinit(&why);
	if (!config_is_enrolled(config))
		return;
	if (pki_load(&why) != ERR_OK)
		fatal("enroll.secret: %s", buf_text(&why));
	e->renewer = xcalloc(1, sizeof(*e->renewer));
	e->renewer->owner = c;
	if (!tls_has_pair(&config->tls[TLS_RPC]))
		issued_await(c, ENROLL_NOT_YET);
}
