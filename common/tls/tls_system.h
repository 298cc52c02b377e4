/*
 * The system's CAs, found as Go finds them: the first bundle that exists in one
 * of the usual places, and all files in the usual folders. SSL_CERT_FILE takes
 * the place of the bundle, and SSL_CERT_DIR that of the folders.
 *
 * Why      the paths that are compiled into OpenSSL and libcurl are those of
 *          the machine that built them
 * Errors   what cannot be read is skipped
 * Sandbox  the usual places and the targets of their links need READ_SYSTEM
 * Source   Go crypto/x509, loadSystemRoots and root_linux.go
 * Tests    tests/system/enroll/authorities_test.py
 */
#ifndef COMMON_TLS_SYSTEM_H
#define COMMON_TLS_SYSTEM_H

#include "common/base/bytes.h"

#define TLS_FILE_VARIABLE    "SSL_CERT_FILE"
#define TLS_FOLDERS_VARIABLE "SSL_CERT_DIR"

/* The sources can be read apart, because a sandbox may hide the named ones. */
enum tls_sources {
	TLS_NAMED_FILE = 1,
	TLS_NAMED_FOLDERS = 2,
	TLS_USUAL_PLACES = 4, /* unless a variable takes their place */
	TLS_ALL_SOURCES = 7,
};

/* Append the certificates in PEM. Those of folders are left out if `out` has
 * them already. */
void tls_system_read(enum tls_sources, struct buf *out);
/* Returns a number that changes when the usual places do. */
uint64_t tls_system_version(void);

#endif
