/*
 * Assembles one stream's configuration from shared builds: chooses a builder
 * for each unit, and gives their products to the stream's delta.
 *
 * The choice follows the registration, the token's rights, and what Envoy has
 * or rejects. From the choice of another builder until its first product, Envoy
 * keeps what it has of that scope. It still gets the endpoints of the last
 * builder, unless the token's rights have changed.
 *
 * A shared unit leaves out the clusters that depend on another datacenter. Each
 * of these has a builder of its own for the stream's token.
 *
 * Tests  tests/system/mesh/xds_sharing_test.py, tests/envoy/lasting_test.py
 */
#ifndef HTTPD_XDS_ASSEMBLY_H
#define HTTPD_XDS_ASSEMBLY_H

#include "admission.h"
#include "httpd/xds/core/wire/delta.h"

struct assembly;

/* The stream lends all of these. */
struct assembly_owner {
	struct httpd *httpd;
	struct admission *admission;
	struct slice proxy_id;
	enum xds_api api;
	struct delta *delta;	 /* stays empty in version 2 */
	struct slice token;	 /* for version 2 */
	bool has_safe_regex;	 /* likewise */
	void (*wake)(void *arg); /* asks for a later assembly_update() */
	void *arg;
};

struct assembly *assembly_new(const struct assembly_owner *);
void assembly_free(struct assembly *); /* NULL is fine */
/* Choose the builders anew, because the admission has changed. Returns false,
 * and uses none, if it has no proxy. Otherwise appends the proxy's service. */
bool assembly_admit(struct assembly *, struct buf *service);
/* Follow the builders and Envoy's requests. Call this before sending. Returns
 * whether the admission or a unit's result has changed. */
bool assembly_update(struct assembly *);
/* Returns the last result of a unit, which may have failed, or NULL. */
const struct build_result *assembly_result(
    const struct assembly *, enum build_unit);
size_t assembly_cluster_count(const struct assembly *); /* the private ones */
/* Returns the last result of a private cluster, or NULL. */
const struct build_result *assembly_cluster_result(
    const struct assembly *, size_t index);

#endif
