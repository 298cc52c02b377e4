/*
 * The `tls` commands, which make certificates and check how an agent uses them.
 *
 * An authority (CA) signs, or issues, the certificates of agents and users. A
 * pair is a certificate with its private key. A probe connects to one port of
 * an agent, to find out what that port demands of a caller.
 *
 *	tls_ca_create.c    `tls ca create`
 *	tls_cert_create.c  `tls cert create`
 *	tls_init.c         `tls init`, which makes the files of a whole cluster
 *	tls_check.c        `tls check`
 *	tls_issue.c        makes authorities and certificates in memory
 *	tls_pair.c         handles the two files of a pair
 *	tls_agents.c       parses the lists of agents for `tls init`
 *	tls_probe.c        probes a port
 */
#ifndef PROCONSUL_TLS_H
#define PROCONSUL_TLS_H
#endif
