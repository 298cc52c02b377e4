/* Tells healthd where a host and a caller are (healthd/shared/locate.h). */
#include "machine.h"
#include "prober.h"

/* The caller's address may have a zone. */
static struct ip
caller_of(const struct probe *probe)
{
	struct slice text = probe->request.caller;

	return (ip_unmap(ip_parse(slice_take_field(&text, '%'))));
}

/* Returns FOUND_* for the addresses of the host. */
static uint64_t
host_judge(const struct ip *ips, size_t count, struct ip caller)
{
	uint64_t found = count > 0 ? FOUND_HOST : 0;

	for (size_t i = 0; i < count; i++) {
		enum machine_place place = machine_place_of(ips[i]);

		if (place == MACHINE_UNKNOWN)
			return (0);
		if (place != MACHINE_OTHER)
			found |= FOUND_HERE;
		if (slice_equal(slice(ips[i].bytes, ips[i].size),
			slice(caller.bytes, caller.size)))
			found |= FOUND_CALLER;
	}
	return (found);
}

static void
on_resolved(void *arg, const struct ip *ips, size_t count)
{
	struct probe *probe = arg;
	struct ip caller = caller_of(probe);
	enum machine_place place = machine_place_of(caller);

	if (place != MACHINE_UNKNOWN)
		probe->found = host_judge(ips, count, caller);
	if (place == MACHINE_OWN)
		probe->found |= FOUND_CALLER_HERE;
	probe_end(probe, RUN_DONE, CHECK_PASSING, SLICE(""));
}

static void
begin(struct probe *probe)
{
	struct slice host = slice_or(probe->request.host, SLICE("0.0.0.0"));

	if (slice_find(host, '\0', 0) != SIZE_MAX)
		on_resolved(probe, NULL, 0);
	else
		probe_resolve(probe, host, probe->request.timeout, on_resolved);
}

const struct probe_kind locate_kind = { .begin = begin };
