/* Which key of TLS counts for each port, and which daemon gets its files. */
#include <stdio.h>
#include <string.h>

#include "common/config/config.h"
#include "common/tls/tls_files.h"
#include "tests/lib/tap.h"

#define RPC   TLS_BIT(TLS_RPC)
#define HTTPS TLS_BIT(TLS_HTTPS)
#define GRPC  TLS_BIT(TLS_GRPC)

static struct config *config; /* the last one loaded */
static struct buf why;

/* Load two sources, the weaker first. */
static bool
load(const char *first, const char *second)
{
	char dev[] = "-dev", a[512], b[512];
	char *argv[] = { dev, a, b, NULL };

	snprintf(a, sizeof(a), "-hcl=%s", first);
	snprintf(b, sizeof(b), "-hcl=%s", second);
	config_free(config);
	buf_reset(&why);
	config = config_load(3, argv, &why);
	return (config != NULL);
}

static bool
refuses(const char *text, const char *reason)
{
	return (
	    (!load(text, "") || tls_keys_check(NULL, config, &why) != ERR_OK) &&
	    strstr(buf_text(&why), reason) != NULL);
}

static unsigned
verifying(const char *first, const char *second)
{
	unsigned uses = load(first, second) ? 0 : ~0U;

	for (enum tls_use use = 0; config != NULL && use < TLS_USE_COUNT; use++)
		if (config->tls[use].verify_incoming)
			uses |= TLS_BIT(use);
	return (uses);
}

static void
test_incoming(void)
{
	static const char old[] = "verify_incoming=true";
	static const char all[] = "tls{defaults{verify_incoming=true}}";

	CHECK_EQ(verifying(old, ""), RPC | HTTPS);
	CHECK_EQ(verifying(old, "verify_incoming_rpc=false"), RPC | HTTPS);
	CHECK_EQ(verifying(old, "tls{https{verify_incoming=false}}"), RPC);
	CHECK_EQ(verifying(all, ""), TLS_ALL);
	CHECK_EQ(
	    verifying("tls{grpc{verify_incoming=false}}", all), RPC | HTTPS);
	CHECK_EQ(verifying(all, "verify_incoming_https=false"), RPC | GRPC);
	CHECK_EQ(verifying("tls{defaults{verify_incoming=false}}", old),
	    RPC | HTTPS);
	CHECK_EQ(verifying("tls{internal_rpc{verify_incoming=true}}", ""), RPC);
}

static void
test_outgoing(void)
{
	CHECK(load("tls{defaults{verify_server_hostname=true}}", "") &&
	      config->tls[TLS_RPC].verify_server_hostname &&
	      config->tls[TLS_RPC].verify_outgoing);
	CHECK(load("tls{internal_rpc{verify_outgoing=false}}",
		  "verify_outgoing=true") &&
	      !config->tls[TLS_RPC].verify_outgoing);
}

static void
test_key_by_key(void)
{
	if (!load("ca_file=\"old\" cert_file=\"old\" "
		  "tls{defaults{cert_file=\"new\" key_file=\"new\"}}",
		"key_file=\"later\" tls{https{cert_file=\"own\" "
		"tls_min_version=\"TLSv1_3\"}}")) {
		CHECK(false);
		return;
	}
	CHECK(slice_is(config->tls[TLS_HTTPS].ca_file, "old"));
	CHECK(slice_is(config->tls[TLS_HTTPS].cert_file, "own"));
	CHECK(slice_is(config->tls[TLS_RPC].cert_file, "new"));
	CHECK(slice_is(config->tls[TLS_GRPC].key_file, "later"));
	CHECK_EQ(
	    config_tls_version(config->tls[TLS_HTTPS].tls_min_version), 0x304);
	CHECK_EQ(
	    config_tls_version(config->tls[TLS_RPC].tls_min_version), 0x303);
	CHECK_EQ(config_tls_version(SLICE("TLS_AUTO")), 0x303);
}

static void
test_ports(void)
{
	static const char both[] = "cert_file=\"a\" ports{https=8501}";

	CHECK(load(both, "") && config_grpc_is_tls(config) &&
	      config->grpc_tls_port == -1 &&
	      tls_uses_of(config, DAEMON_httpd) == (HTTPS | GRPC));
	CHECK(load(both, "consul_version=\"1.22\"") &&
	      !config_grpc_is_tls(config) && config->grpc_tls_port == 8503);
	CHECK(load("consul_version=\"1.22\"", "ports{grpc_tls=-1}") &&
	      tls_uses_of(config, DAEMON_httpd) == 0);
	CHECK(load("tls{https{ca_file=\"a\"}}", "") &&
	      tls_uses_of(config, DAEMON_raftd) == 0);
}

static void
test_refusals(void)
{
	CHECK(refuses("tls{https{tls_min_version=\"tls12\"}}",
	    "tls.https.tls_min_version"));
	CHECK(refuses("tls{defaults{tls_cipher_suites=\"x\"}}",
	    "tls.defaults.tls_cipher_suites"));
	CHECK(refuses(
	    "tls{grpc{verify_outgoing=true}}", "tls.grpc.verify_outgoing"));
	CHECK(refuses("tls{grpc{verify_incoming=true}}", "does not use TLS"));
	CHECK(refuses(
	    "ca_file=\"a\" tls{https{ca_path=\"b\"}}", "tls.https.ca_path"));
	CHECK(refuses(
	    "tls{https{verify_incoming=true}}", "provided (tls.https)"));
	CHECK(refuses("ports{grpc_tls=8500}", "already configured for HTTP"));
}

int
main(void)
{
	RUN(test_incoming);
	RUN(test_outgoing);
	RUN(test_key_by_key);
	RUN(test_ports);
	RUN(test_refusals);
	config_free(config);
	buf_deinit(&why);
	return (tap_done());
}
