/*
 * The certificate, key and roots that auto_encrypt or enrollment have obtained.
 * catalogd keeps them in memory, and gives them to each daemon that uses TLS
 * (common/daemon/certificates.h).
 *
 * Tests  tests/system/enroll/auto_encrypt_test.py, enroll_renew_test.py
 */
#ifndef CATALOGD_ISSUED_CERTIFICATES_H
#define CATALOGD_ISSUED_CERTIFICATES_H

#include "common/base/bytes.h"
#include "common/base/wiring.h"

struct catalogd;
struct edge_issued;

void issued_certificates_open(struct catalogd *);
/* Replace the certificate with all that comes with it. The roots of Connect
 * stay unless there are new ones. */
void issued_certificates_set_pair(
    struct catalogd *, const struct edge_issued *);
void issued_certificates_set_roots(
    struct catalogd *, struct slice connect_roots);
/* Have the daemons trust some CAs, and not others, whatever ca_file has. */
void issued_certificates_set_trust(
    struct catalogd *, struct slice trusted, struct slice retired);
/* A daemon has started or reloaded, and may need what was issued. */
void issued_certificates_tell(struct catalogd *, enum daemon_id);
void issued_certificates_turn(struct catalogd *);

/* Hold back calls to servers until there is a certificate. `words` must be
 * static, and begin the error of such calls. */
void issued_certificates_await(struct catalogd *, const char *words);
/* Add the cause of the last failure to that error, if calls are held back. */
void issued_certificates_explain(struct catalogd *, struct slice why);
/* Returns why this client cannot call servers yet, or an empty text. */
struct slice issued_certificates_obstacle(const struct catalogd *);

#endif
