/*
 * The functions of OpenSSL, called as libssl.SSL_new(). The library is loaded
 * only where TLS is configured, because it costs each process megabytes.
 *
 * A macro of OpenSSL that stands for one call works in the same way, if the
 * function behind it has a row.
 */
#ifndef COMMON_TLS_LIBRARY_H
#define COMMON_TLS_LIBRARY_H

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "common/base/bytes.h"

/* clang-format off */
#define TLS_FUNCTIONS(X) \
	X(ASN1_TIME_to_tm) \
	X(BIO_clear_flags) \
	X(BIO_ctrl_pending) \
	X(BIO_free) \
	X(BIO_get_data) \
	X(BIO_meth_new) \
	X(BIO_meth_set_ctrl) \
	X(BIO_meth_set_read_ex) \
	X(BIO_meth_set_write_ex) \
	X(BIO_new) \
	X(BIO_set_data) \
	X(BIO_set_flags) \
	X(ERR_clear_error) \
	X(ERR_peek_last_error) \
	X(ERR_reason_error_string) \
	X(EVP_PKEY_free) \
	X(GENERAL_NAMES_free) \
	X(OPENSSL_init_ssl) \
	X(OPENSSL_sk_free) \
	X(OPENSSL_sk_new_null) \
	X(OPENSSL_sk_num) \
	X(OPENSSL_sk_push) \
	X(OPENSSL_sk_value) \
	X(SSL_CTX_check_private_key) \
	X(SSL_CTX_ctrl) \
	X(SSL_CTX_free) \
	X(SSL_CTX_get0_certificate) \
	X(SSL_CTX_get0_privatekey) \
	X(SSL_CTX_get_cert_store) \
	X(SSL_CTX_new) \
	X(SSL_CTX_set_alpn_select_cb) \
	X(SSL_CTX_set_cert_verify_callback) \
	X(SSL_CTX_set_cipher_list) \
	X(SSL_CTX_set_ciphersuites) \
	X(SSL_CTX_set_client_CA_list) \
	X(SSL_CTX_set_client_hello_cb) \
	X(SSL_CTX_set_options) \
	X(SSL_CTX_set_security_level) \
	X(SSL_CTX_set_session_ticket_cb) \
	X(SSL_CTX_use_PrivateKey) \
	X(SSL_CTX_use_cert_and_key) \
	X(SSL_CTX_use_certificate) \
	X(SSL_SESSION_get0_peer) \
	X(SSL_SESSION_get0_ticket_appdata) \
	X(SSL_SESSION_set1_ticket_appdata) \
	X(SSL_alert_desc_string_long) \
	X(SSL_ctrl) \
	X(SSL_do_handshake) \
	X(SSL_free) \
	X(SSL_get0_alpn_selected) \
	X(SSL_get0_peer_certificate) \
	X(SSL_get_error) \
	X(SSL_get_ex_data) \
	X(SSL_get_ex_data_X509_STORE_CTX_idx) \
	X(SSL_get_session) \
	X(SSL_is_server) \
	X(SSL_new) \
	X(SSL_read) \
	X(SSL_set_accept_state) \
	X(SSL_set_bio) \
	X(SSL_set_connect_state) \
	X(SSL_set_ex_data) \
	X(SSL_set_num_tickets) \
	X(SSL_set_options) \
	X(SSL_set_session_id_context) \
	X(SSL_set_verify) \
	X(SSL_shutdown) \
	X(SSL_write_ex) \
	X(TLS_method) \
	X(X509_NAME_cmp) \
	X(X509_NAME_dup) \
	X(X509_STORE_CTX_free) \
	X(X509_STORE_CTX_get0_cert) \
	X(X509_STORE_CTX_get0_param) \
	X(X509_STORE_CTX_get0_untrusted) \
	X(X509_STORE_CTX_get1_certs) \
	X(X509_STORE_CTX_get_current_cert) \
	X(X509_STORE_CTX_get_error) \
	X(X509_STORE_CTX_get_ex_data) \
	X(X509_STORE_CTX_init) \
	X(X509_STORE_CTX_new) \
	X(X509_STORE_CTX_set0_verified_chain) \
	X(X509_STORE_CTX_set_error) \
	X(X509_STORE_CTX_set_ex_data) \
	X(X509_STORE_CTX_set_verify_cb) \
	X(X509_STORE_add_cert) \
	X(X509_STORE_free) \
	X(X509_STORE_new) \
	X(X509_STORE_up_ref) \
	X(X509_VERIFY_PARAM_set_auth_level) \
	X(X509_VERIFY_PARAM_set_flags) \
	X(X509_VERIFY_PARAM_set_hostflags) \
	X(X509_add_cert) \
	X(X509_check_ca) \
	X(X509_check_host) \
	X(X509_check_ip_asc) \
	X(X509_check_issued) \
	X(X509_check_trust) \
	X(X509_cmp) \
	X(X509_cmp_current_time) \
	X(X509_free) \
	X(X509_get0_notAfter) \
	X(X509_get0_notBefore) \
	X(X509_get_ext_d2i) \
	X(X509_get_extended_key_usage) \
	X(X509_get_extension_flags) \
	X(X509_get_issuer_name) \
	X(X509_get_signature_info) \
	X(X509_get_subject_name) \
	X(X509_verify_cert) \
	X(X509_verify_cert_error_string) \
	X(d2i_AutoPrivateKey) \
	X(d2i_X509) \
	X(i2d_X509_NAME)
/* clang-format on */

struct tls_library {
#define X(name) __typeof__(name) *name;
	TLS_FUNCTIONS(X)
#undef X
	bool is_loaded;
};

extern struct tls_library libssl;

/* Returns false and *why if the library cannot be loaded. A daemon must call
 * this before privsep_drop(). */
MUST_CHECK bool tls_library_load(struct buf *why);

#endif
