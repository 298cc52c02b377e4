/*
 * auto_encrypt: client agents get their certificates from the CA of Connect.
 *
 * A client makes a key and has it signed by a server that gossip has found. It
 * then watches the roots until a new certificate is due. A server only follows
 * the roots in its state; raftd/net/certify_server.c answers its clients. Both
 * pass what they have to the daemons that use TLS
 * (catalogd/cluster/issued_certificates.h).
 *
 * Time    a certificate is renewed at 60 to 90 % of its life by the monotonic
 *         clock, when the active root changes, and when a server refuses it
 * Memory  nothing is written to disk: each start of catalogd asks again
 * Source  docs/consul/tls.md 13
 * Tests   tests/system/enroll/auto_encrypt_test.py
 */
#ifndef CATALOGD_AUTO_ENCRYPT_H
#define CATALOGD_AUTO_ENCRYPT_H

struct catalogd;

/* Must come before privsep_drop(). */
void auto_encrypt_open(struct catalogd *);
void auto_encrypt_turn(struct catalogd *);
/* An entry or a snapshot has changed the CA in our state. */
void auto_encrypt_roots_changed(struct catalogd *);
/* The agent token may have changed: do not wait for the next attempt. */
void auto_encrypt_retry(struct catalogd *);

#endif
