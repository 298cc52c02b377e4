/*
 * The settings of TLS that are in effect for each port. A key of the port's own
 * stanza beats tls.defaults, whose older names are the top-level keys.
 *
 * Source  Consul's manual, "TLS configuration parameters"
 * Tests   tests/common/config_tls_test.c
 */
#ifndef COMMON_CONFIG_TLS_H
#define COMMON_CONFIG_TLS_H

#include "common/base/bytes.h"

struct config;
struct config_errors;
struct config_sources;

enum tls_use {
	TLS_RPC, /* also for checks */
	TLS_HTTPS,
	TLS_GRPC,
	TLS_USE_COUNT,
};

#define TLS_BIT(use) (1U << (use))
#define TLS_ALL	     (TLS_BIT(TLS_USE_COUNT) - 1)

/* The members are named after their keys. */
struct config_tls {
	struct slice ca_file, ca_path, cert_file, key_file;
	struct slice tls_min_version, tls_cipher_suites;
	bool tls_prefer_server_cipher_suites;
	bool verify_incoming;
	bool verify_outgoing, verify_server_hostname; /* only for TLS_RPC */
};

/* Returns the port's stanza, such as "tls.https". */
const char *config_tls_stanza(enum tls_use);
/* Fill in config->tls, and the default of ports.grpc_tls. */
void config_tls_resolve(const struct config_sources *, struct config *);
/* Report unknown versions and ciphers, and keys that would have no effect. */
void config_tls_check(const struct config *, struct config_errors *);
/* Returns the version as on the wire, or 0 if the name is unknown. */
int config_tls_version(struct slice name);
/* Returns whether the agent has enroll.secret. */
bool config_is_enrolled(const struct config *);
/* Returns whether catalogd obtains the agent's certificate, by auto_encrypt or
 * by enrollment. */
bool config_is_issued(const struct config *);
/* Returns whether ports.grpc speaks TLS if there is a certificate, as it does
 * in Consul 1.8.7. No reload changes this. */
bool config_grpc_follows_https(const struct config *);
/* Returns whether ports.grpc speaks TLS in an agent that starts now. */
bool config_grpc_is_tls(const struct config *);

#endif
