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
	DIALED_VIRTUAL,	 /* a virtual name, or a reserved address */
	DIALED_CLAIMED,	 /* a ClusterIP or a manual address */
	DIALED_INSTANCE, /* the address of an instance in the mesh */
	DIALED_OUTSIDE,	 /* any other address, also of a destination */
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
	/* For each of callee.virtual_ip.contested, the claimant that gets the
	 * caller's calls, or an empty text if none is its upstream. */
	struct slice_list owners;
};

/* Returns whether the callee is an upstream of a transparent proxy of the
 * caller. It needs only the callee's name and the verdict of the intentions. */
bool call_is_to_upstream(const struct call_facts *);
bool call_is_dialed_directly(const struct node_service *);
struct report call_report_of(const struct call_facts *, struct arena *);

#endif
