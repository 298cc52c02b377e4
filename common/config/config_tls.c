/* The settings of TLS for each port; see config_tls.h. */
#include <stdio.h>

#include "config_ciphers.h"
#include "config_errors.h"
#include "config_sources.h"
#include "config_tree.h"
#include "today.h"

#define DEFAULTS       "tls.defaults"
#define GRPC_TLS_PORT  8503
#define PATH_BYTES_MAX 64

const char *
config_tls_stanza(enum tls_use use)
{
	if (use == TLS_RPC)
		return ("tls.internal_rpc");
	return (use == TLS_HTTPS ? "tls.https" : "tls.grpc");
}

int
config_tls_version(struct slice name)
{
	static const char names[][2][8] = { { "tls10", "TLSv1_0" },
		{ "tls11", "TLSv1_1" }, { "tls12", "TLSv1_2" },
		{ "tls13", "TLSv1_3" } };

	if (name.size == 0)
		name = SLICE("tls10");
	else if (slice_is(name, "TLS_AUTO"))
		name = SLICE("tls12");
	for (size_t i = 0; i < COUNT_OF(names); i++)
		if (slice_is(name, names[i][0]) || slice_is(name, names[i][1]))
			return (0x0301 + (int)i);
	return (0);
}

bool
config_is_enrolled(const struct config *c)
{
	return (c->keys.enroll.secret.size > 0);
}

bool
config_is_issued(const struct config *c)
{
	return (c->keys.auto_encrypt.tls || config_is_enrolled(c));
}

bool
config_grpc_follows_https(const struct config *c)
{
	return (c->keys.ports.grpc > 0 && c->keys.ports.https > 0 &&
		!today(c, TODAY_plain_grpc));
}

bool
config_grpc_is_tls(const struct config *c)
{
	return (config_grpc_follows_https(c) &&
		(c->tls[TLS_GRPC].cert_file.size > 0 || config_is_issued(c)));
}

/* --- Which key counts. --- */

struct found {
	const struct json *value; /* NULL if no source sets it */
	bool is_old;		  /* it is that of the top-level key */
};

/* Find a key of a stanza, or its older name, which may be NULL. The last source
 * that has either decides, and within a source the stanza does. */
static struct found
find(const struct config_sources *s, const char *stanza, const char *key,
    const char *old)
{
	const struct json *value;
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "%s.%s", stanza, key);
	for (size_t i = s->tree_count; i-- > 0;) {
		if ((value = config_tree_find(s->trees[i], path)) != NULL)
			return ((struct found){ value, false });
		if (old != NULL &&
		    (value = config_tree_find(s->trees[i], old)) != NULL)
			return ((struct found){ value, true });
	}
	return ((struct found){ NULL, false });
}

static bool
is_true(struct found found)
{
	return (found.value != NULL && found.value->boolean);
}

/* `old` is the value of the top-level key, which has the default. */
static struct slice
text_of(const struct config_sources *s, struct config *c, enum tls_use use,
    const char *key, struct slice old)
{
	struct found found = find(s, config_tls_stanza(use), key, NULL);

	if (found.value == NULL)
		found = find(s, DEFAULTS, key, key);
	return (found.value != NULL ? arena_copy(&c->arena, found.value->text)
				    : old);
}

static bool
outgoing_of(const struct config_sources *s, const char *key, bool is_old_own)
{
	struct found own =
	    find(s, config_tls_stanza(TLS_RPC), key, is_old_own ? key : NULL);

	return (is_true(own.value != NULL ? own : find(s, DEFAULTS, key, key)));
}

/* The top-level verify_incoming spares gRPC. As in Consul 1.8.7, it holds even
 * if verify_incoming_rpc or verify_incoming_https is false. */
static bool
incoming_of(const struct config_sources *s, enum tls_use use)
{
	static const char key[] = "verify_incoming";
	const char *const old[TLS_USE_COUNT] = {
		[TLS_RPC] = "verify_incoming_rpc",
		[TLS_HTTPS] = "verify_incoming_https",
	};
	struct found own = find(s, config_tls_stanza(use), key, old[use]);
	struct found all = find(s, DEFAULTS, key, use != TLS_GRPC ? key : NULL);

	if (own.value == NULL)
		return (is_true(all));
	return (is_true(own) || (own.is_old && all.is_old && is_true(all)));
}

static void
port_resolve(const struct config_sources *s, struct config *c, enum tls_use use)
{
	struct config_tls *tls = &c->tls[use];

#define TAKE(key) tls->key = text_of(s, c, use, #key, c->keys.key)
	TAKE(ca_file);
	TAKE(ca_path);
	TAKE(cert_file);
	TAKE(key_file);
	TAKE(tls_min_version);
	TAKE(tls_cipher_suites);
#undef TAKE
	/* Only at the top level does an empty version mean the oldest. */
	if (tls->tls_min_version.size == 0)
		tls->tls_min_version = c->keys.tls_min_version;
	tls->tls_prefer_server_cipher_suites =
	    c->keys.tls_prefer_server_cipher_suites;
	tls->verify_incoming = incoming_of(s, use);
}

void
config_tls_resolve(const struct config_sources *s, struct config *c)
{
	struct config_tls *rpc = &c->tls[TLS_RPC];
	struct config_keys *k = &c->keys;

	for (enum tls_use use = 0; use < TLS_USE_COUNT; use++)
		port_resolve(s, c, use);
	rpc->verify_server_hostname =
	    outgoing_of(s, "verify_server_hostname", true);
	rpc->verify_outgoing = rpc->verify_server_hostname ||
			       outgoing_of(s, "verify_outgoing", false);
	/* The banner and agent/self show these three under their old names. */
	if (config_tree_find(s->set, "tls") != NULL) {
		k->verify_incoming_rpc = rpc->verify_incoming;
		k->verify_incoming_https = c->tls[TLS_HTTPS].verify_incoming;
		k->verify_incoming =
		    k->verify_incoming_rpc && k->verify_incoming_https;
	}
	if (config_tree_find(s->set, "ports.grpc_tls") == NULL)
		k->ports.grpc_tls = k->server && today(c, TODAY_grpc_tls_port)
					? GRPC_TLS_PORT
					: -1;
}

/* --- Checks. --- */

static void
names_check(const char *stanza, struct slice version, struct slice ciphers,
    struct config_errors *errors)
{
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "%s.tls_min_version", stanza);
	if (version.size > 0 && (!slice_starts_with(version, SLICE("TLS")) ||
				    config_tls_version(version) == 0))
		config_errors_add_key(errors, path, "",
		    "%s: invalid TLS version \"%.*s\": use TLSv1_0, TLSv1_1, "
		    "TLSv1_2, TLSv1_3 or TLS_AUTO",
		    path, SLICE_ARGS(version));
	snprintf(path, sizeof(path), "%s.tls_cipher_suites", stanza);
	ciphers = config_cipher_unknown(ciphers);
	if (ciphers.data != NULL)
		config_errors_add_key(errors, path, "",
		    "%s: invalid tls cipher suites: unsupported cipher "
		    "\"%.*s\"",
		    path, SLICE_ARGS(ciphers));
}

/* An inherited ca_file would be trusted in place of the port's own ca_path. */
static void
authorities_check(const struct config *c, enum tls_use use,
    struct slice own_file, struct slice own_path, struct config_errors *errors)
{
	char path[PATH_BYTES_MAX];

	if (own_path.size == 0 || own_file.size > 0 ||
	    c->tls[use].ca_file.size == 0)
		return;
	snprintf(path, sizeof(path), "%s.ca_path", config_tls_stanza(use));
	config_errors_add_key(errors, path, "",
	    "%s would be ignored because the ca_file for all ports takes "
	    "precedence; to use this ca_path, set ca_file = \"\" next to it",
	    path);
}

void
config_tls_check(const struct config *c, struct config_errors *errors)
{
	const struct tls_keys *k = &c->keys.tls;

	names_check(DEFAULTS, k->defaults.tls_min_version,
	    k->defaults.tls_cipher_suites, errors);
#define PORT(use, own)                                              \
	names_check(config_tls_stanza(use), k->own.tls_min_version, \
	    k->own.tls_cipher_suites, errors);                      \
	authorities_check(c, use, k->own.ca_file, k->own.ca_path, errors)
	PORT(TLS_RPC, internal_rpc);
	PORT(TLS_HTTPS, https);
	PORT(TLS_GRPC, grpc);
#undef PORT
	if ((k->grpc.cert_file.size > 0 || k->grpc.verify_incoming ||
		k->grpc.use_auto_cert) &&
	    c->grpc_port > 0 && c->grpc_tls_port <= 0 && !config_grpc_is_tls(c))
		config_errors_add_key(errors, "tls.grpc", "",
		    "tls.grpc configures TLS, but ports.grpc does not use TLS; "
		    "set ports.grpc_tls");
}
