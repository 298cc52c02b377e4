/*
 * Any bytes as PEM, as the DER of a request and of a certificate, as a reply of
 * the parser, and as a SPIFFE ID. A leaf made from an accepted request or reply
 * has its key and names, and is never a CA.
 *
 * Links    catalogd/connect/ca_fields.c
 */
#include <assert.h>

#include "catalogd/connect/ca_fields.h"
#include "common/codec/x509.h"
#include "common/model/spiffe.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
lists_check(const struct slice_list *a, const struct slice_list *b)
{
	assert(a->count == b->count);
	for (size_t i = 0; i < a->count; i++)
		assert(slice_equal(a->items[i], b->items[i]));
}

static void
leaf_try(struct x509 *wish, struct arena *arena, struct buf *why)
{
	struct slice der;
	struct x509 leaf;
	enum err err;

	wish->role = X509_LEAF;
	der =
	    x509_signed(x509_body(wish, wish, arena), false, SLICE("x"), arena);
	if (der.size > INT16_MAX)
		return;
	err = x509_read(
	    x509_pem(X509_CERTIFICATE, der, arena), arena, &leaf, why);
	assert(err == ERR_OK);
	assert(leaf.role == X509_LEAF);
	assert(slice_equal(leaf.public_key, wish->public_key));
	lists_check(&leaf.uris, &wish->uris);
	lists_check(&leaf.dns_names, &wish->dns_names);
	lists_check(&leaf.addresses, &wish->addresses);
}

static void
request_try(struct slice pem, struct arena *arena, struct buf *why)
{
	struct buf reply = { 0 };
	struct x509 x;

	ca_fields_put(pem, &reply);
	if (ca_fields_read(buf_slice(&reply), arena, &x, why) == ERR_OK)
		leaf_try(&x, arena, why);
	buf_deinit(&reply);
}

static void
uri_try(struct slice uri, struct arena *arena, struct buf *why)
{
	struct spiffe_id id, again;

	if (spiffe_parse(uri, arena, &id, why) != ERR_OK ||
	    id.kind == SPIFFE_AUTHORITY)
		return;
	assert(spiffe_common_name(&id, arena).size <= 64);
	if (spiffe_parse(spiffe_uri(&id, arena), arena, &again, why) == ERR_OK)
		assert(
		    again.kind == id.kind && slice_equal(again.name, id.name));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice bytes = slice(data, size);
	struct arena arena = { 0 };
	struct slice request = x509_pem(X509_REQUEST, bytes, &arena);
	struct slice cert = x509_pem(X509_CERTIFICATE, bytes, &arena);
	struct buf why = { 0 };
	struct x509 x;

	if (x509_read(cert, &arena, &x, &why) != ERR_OK)
		assert(why.size > 0);
	request_try(bytes, &arena, &why);
	request_try(request, &arena, &why);
	if (ca_fields_read(bytes, &arena, &x, &why) == ERR_OK)
		leaf_try(&x, &arena, &why);
	uri_try(bytes, &arena, &why);
	buf_deinit(&why);
	arena_deinit(&arena);
	return (0);
}
