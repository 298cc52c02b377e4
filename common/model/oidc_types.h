/*
 * Structs of the logins through an OpenID Connect provider. type.h explains the
 * rows, and catalogd/login/oidc.c the calls. No request has a token, so an
 * expired one cannot be in the way.
 */
#ifndef COMMON_OIDC_TYPES_H
#define COMMON_OIDC_TYPES_H

#include "rpc_types.h"

/* clang-format off */
#define OIDC_ROW_DATACENTER(F) F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0)

/* Consul's web UI chooses a logo by Kind, which we leave empty. */
#define OIDC_METHOD(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(STR, _, display_name, "DisplayName", 0, 0) \
	F(STR, _, kind, "Kind", 0, 0) \
	F(STR, _, token_locality, "TokenLocality", NAME_BYTES_MAX, 0)

#define OIDC_METHODS_REQUEST(F) OIDC_ROW_DATACENTER(F)

#define OIDC_METHODS(F) \
	F(LIST, oidc_method, methods, "Methods", 0, 0) \
	F(STR, _, primary, "PrimaryDatacenter", DATACENTER_BYTES_MAX, 0)

#define OIDC_URL_PARAMS(F) \
	F(STR, _, auth_method, "AuthMethod", NAME_BYTES_MAX, 0) \
	F(STR, _, redirect_uri, "RedirectURI", 0, 0) \
	F(STR, _, client_nonce, "ClientNonce", 0, 0) \
	F(MAP_STR, _, meta, "Meta", 0, JSON_OMITEMPTY)

#define OIDC_URL_REQUEST(F) \
	OIDC_ROW_DATACENTER(F) \
	F(STRUCT, oidc_url_params, auth, "Auth", 0, 0)

#define OIDC_URL(F) F(STR, _, url, "AuthURL", 0, 0)

/* Issuer is the parameter `iss` of the provider's redirect (RFC 9207). */
#define OIDC_CALLBACK_PARAMS(F) \
	F(STR, _, auth_method, "AuthMethod", NAME_BYTES_MAX, 0) \
	F(STR, _, state, "State", 0, 0) \
	F(STR, _, code, "Code", 0, 0) \
	F(STR, _, client_nonce, "ClientNonce", 0, 0) \
	F(STR, _, issuer, "Issuer", 0, JSON_OMITEMPTY)

#define OIDC_CALLBACK_REQUEST(F) \
	OIDC_ROW_DATACENTER(F) \
	F(STRUCT, oidc_callback_params, auth, "Auth", 0, 0)

#define OIDC_TYPES(X) \
	X(oidc_method, OIDC_METHOD, "OIDCAuthMethod") \
	X(oidc_methods_request, OIDC_METHODS_REQUEST, "OIDCMethodsRequest") \
	X(oidc_methods, OIDC_METHODS, "OIDCMethods") \
	X(oidc_url_params, OIDC_URL_PARAMS, "ACLOIDCAuthURLParams") \
	X(oidc_url_request, OIDC_URL_REQUEST, "ACLOIDCAuthURLRequest") \
	X(oidc_url, OIDC_URL, "ACLOIDCAuthURLResponse") \
	X(oidc_callback_params, OIDC_CALLBACK_PARAMS, "ACLOIDCCallbackParams") \
	X(oidc_callback_request, OIDC_CALLBACK_REQUEST, "ACLOIDCCallbackRequest")

OIDC_TYPES(TYPE_DECLARE)
/* clang-format on */

#endif
