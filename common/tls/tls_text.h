/*
 * Go's texts for failures of TLS. libssl must be loaded (openssl_library.h).
 *
 * Source  docs/consul/tls.md 3, 4, 6
 */
#ifndef COMMON_TLS_TEXT_H
#define COMMON_TLS_TEXT_H

#include <openssl/types.h>

#include "common/base/bytes.h"
#include "common/base/clock.h"

struct wall tls_wall(const ASN1_TIME *);
/* Returns the bytes of a string, which stay the string's. */
struct slice tls_bytes(const ASN1_STRING *);
/* Append a certificate's names of one type, GEN_DNS or GEN_IPADD, to a list
 * with commas. */
void tls_text_names(const X509 *, int type, struct buf *list);
/* Append "x509: ..." for the X509_V_ERR_ code with which this certificate was
 * refused. `name` is the host name that was expected. */
void tls_text_certificate(int code, X509 *, const char *name, struct buf *);
/* Append "tls: ..." or "remote error: tls: ..." for an error of OpenSSL's
 * queue. */
void tls_text_error(unsigned long error, struct buf *);
/* Append the same for the cause of a connection's failure, and empty the
 * queue. */
void tls_text_failure(struct buf *);

#endif
