/*
 * The functions of OpenSSL that only commands need, most of them for making
 * certificates. They are called as libx509.X509_new(), and loaded on first use
 * like those of common/tls/tls_library.h.
 */
#ifndef PROCONSUL_X509_LIBRARY_H
#define PROCONSUL_X509_LIBRARY_H

#include "common/tls/tls_library.h"

/* clang-format off */
#define X509_FUNCTIONS(X) \
	X(ASN1_INTEGER_to_BN) \
	X(ASN1_OCTET_STRING_free) \
	X(BIO_read) \
	X(BIO_s_mem) \
	X(BN_bn2dec) \
	X(BN_free) \
	X(BN_new) \
	X(BN_rand) \
	X(BN_to_ASN1_INTEGER) \
	X(CRYPTO_free) \
	X(EVP_PKEY_Q_keygen) \
	X(GENERAL_SUBTREE_new) \
	X(NAME_CONSTRAINTS_check) \
	X(NAME_CONSTRAINTS_free) \
	X(NAME_CONSTRAINTS_new) \
	X(PEM_write_bio_PrivateKey_traditional) \
	X(PEM_write_bio_X509) \
	X(SHA256) \
	X(SSL_CIPHER_standard_name) \
	X(SSL_CTX_get_verify_mode) \
	X(SSL_CTX_set_default_verify_dir) \
	X(SSL_CTX_set_default_verify_paths) \
	X(SSL_CTX_set_verify) \
	X(SSL_certs_clear) \
	X(SSL_connect) \
	X(SSL_get_pending_cipher) \
	X(SSL_get_version) \
	X(SSL_set_cert_cb) \
	X(SSL_set_fd) \
	X(SSL_write) \
	X(X509V3_EXT_nconf_nid) \
	X(X509_EXTENSION_free) \
	X(X509_NAME_add_entry_by_NID) \
	X(X509_NAME_oneline) \
	X(X509_add1_ext_i2d) \
	X(X509_add_ext) \
	X(X509_check_private_key) \
	X(X509_check_purpose) \
	X(X509_get_serialNumber) \
	X(X509_getm_notAfter) \
	X(X509_getm_notBefore) \
	X(X509_new) \
	X(X509_set_issuer_name) \
	X(X509_set_pubkey) \
	X(X509_set_version) \
	X(X509_sign) \
	X(X509_time_adj_ex) \
	X(a2i_GENERAL_NAME) \
	X(i2d_PUBKEY)
/* clang-format on */

struct x509_library {
#define X(name) __typeof__(name) *name;
	X509_FUNCTIONS(X)
#undef X
};

extern struct x509_library libx509;

/* Load both libssl and libx509. Returns false and *why if that fails. */
MUST_CHECK bool x509_library_load(struct buf *why);

#endif
