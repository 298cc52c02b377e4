/*
 * Judges a virtual name or address; see judge.h.
 *
 * Tests  tests/cluster/transparent_why_test.py
 */
#include "common/base/called.h"
#include "judge.h"

bool
judge_virtual(struct judge *j, const struct facts *f)
{
	if (f->virtual_ip.address.size > 0)
		return (true);
	/* cppcheck-suppress nullPointerRedundantCheck ; findings is an array */
	if (j->findings[CAUSE_NO_VIRTUAL].count > 0)
		return (false);
	if (!slice_equal(f->question.datacenter, f->agent.datacenter))
		finding_block(j, CAUSE_NO_VIRTUAL,
		    SLICE("A virtual address is valid only in its own "
			  "datacenter"),
		    SLICE("Call a local name whose service-resolver redirects "
			  "to that datacenter."));
	else if (!f->virtual_ip.is_enabled)
		finding_block(j, CAUSE_NO_VIRTUAL,
		    SLICE("This datacenter has no virtual addresses yet"),
		    ADVICE_SLICE("They begin with the first transparent proxy. "
				 "See proconsul help transparent-proxy."));
	else if (f->service.size == 0)
		finding_block(j, CAUSE_NO_VIRTUAL,
		    SLICE("No service in the mesh has this virtual address"),
		    SLICE("Let the caller look the service's name up again."));
	else
		finding_block(j, CAUSE_NO_VIRTUAL,
		    SAY(j, "%.*s has no virtual address",
			SLICE_ARGS(f->service)),
		    SLICE("Check the name. A service gets one when it has a "
			  "sidecar, or a terminating gateway serves it."));
	return (false);
}
