/*
 * Makes the report of `proconsul why -from`: what the mesh does with a call of
 * a service. It applies the rules of httpd/xds/core/resources/outbound.c to
 * facts that need only rights to read.
 *
 * Memory  as in report.h
 */
#ifndef WHY_CALL_H
#define WHY_CALL_H

#include "report.h"

#define VERDICT_ALLOWED "allowed"
#define VERDICT_PASSED	"passed-through"
#define VERDICT_REFUSED "refused"

/* What the caller dials. */
enum dialed {
	DIALED_SERVICE,	 /* a service, at its local port if it has one */
	DIALED_VIRTUAL,	 /* a virtual name, or an address in 240.0.0.0/4 */
	DIALED_CLAIMED,	 /* a ClusterIP or a manual address */
	DIALED_INSTANCE, /* the address of an instance in the mesh */
	DIALED_OUTSIDE,	 /* any other address */
};

struct call_facts {
	/* The rows of both are the service's instances in the mesh, with their
	 * central defaults. The callee's argument is what is dialed; its
	 * service is empty if none has that address. For DIALED_INSTANCE its
	 * only row is that instance. */
	struct facts caller, callee;
	enum dialed dialed;
	bool is_mesh_only; /* MeshDestinationsOnly */

	bool is_allowed;	/* by intentions, at least for some requests */
	bool has_permissions;	/* the deciding intention judges each request */
	struct slice intention; /* "web => *"; empty if the default decides */
	/* The other services or datacenters in the callee's discovery chain. */
	struct slice_list detours;
};

struct report call_report_of(const struct call_facts *, struct arena *);

#endif
