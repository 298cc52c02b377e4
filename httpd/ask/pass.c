/* Which tokens may have the cached answers of which scopes; see pass.h. */
#include "answer.h"
#include "common/codec/msgpack.h"
#include "common/ipc/scope.h"
#include "httpd/httpd.h"
#include "pass.h"

/* Returns the key of a pass, in h->scratch. Those of answers begin with their
 * renderer, which is never NULL. */
static struct slice
key_make(
    struct httpd *h, enum method method, struct slice scope, struct slice token)
{
	buf_reset(&h->scratch);
	buf_put_be64(&h->scratch, 0);
	pack_uint(&h->scratch, method);
	pack_raw(&h->scratch, scope);
	buf_put_slice(&h->scratch, token);
	return (buf_slice(&h->scratch));
}

static const struct stamp *
stamp_find(const struct question *q, enum gen_kind kind)
{
	const struct stamp *stamps = (const void *)q->stamps.data;
	uint32_t bucket = genpage_bucket(kind, SLICE(""));

	for (size_t i = 0; i < q->stamps.size / sizeof(*stamps); i++)
		if (stamps[i].bucket == bucket)
			return (&stamps[i]);
	return (NULL);
}

bool
pass_is_held(struct httpd *h, enum method method, const void *request,
    struct slice token)
{
	struct slice scope;

	return (h->daemon->config->keys.acl.enabled &&
		scope_of(method, request, &scope) &&
		answers_have(
		    h->answers, key_make(h, method, scope, token), h->page));
}

bool
pass_has_come(const struct question *q)
{
	return (stamp_find(q, GEN_PASS) != NULL);
}

void
pass_add(const struct question *q, const void *request, struct slice token)
{
	static struct blob empty = { .references = 1 };
	const struct stamp *rights = stamp_find(q, GEN_ACL);
	enum method method = q->pieces[0].method;
	struct httpd *h = q->asking->httpd;
	struct slice scope;

	if (rights != NULL && scope_of(method, request, &scope))
		answers_add(h->answers, key_make(h, method, scope, token),
		    &empty, 0, q->epoch, rights, 1);
}
