/* Gets the facts about destinations outside the catalog; see why.h. */
#include <stdlib.h>

#include "common/base/ip.h"
#include "proconsul/lib/client_error.h"
#include "proconsul/lib/doc.h"
#include "why.h"

static const struct json *
addresses_of(const struct json *entry)
{
	return (json_get(json_get(entry, "Destination"), "Addresses"));
}

/* A token that may not read the service learns nothing here. */
bool
why_get_destination(struct run *run, struct facts *f)
{
	const struct json *entry, *instances;
	struct request request;
	int status;

	why_request(
	    run, f, &request, "/v1/config/service-defaults/", f->service);
	if ((entry = run_get(run, &request)) == NULL) {
		status = response_status_in(&run->why);
		if (status != 403 && status != 404)
			return (false);
		buf_reset(&run->why);
	}
	if (doc_first(addresses_of(entry)) == NULL)
		return (true);
	why_request(run, f, &request, "/v1/catalog/service/", f->service);
	if ((instances = run_get(run, &request)) == NULL)
		return (false);
	if (doc_first(instances) != NULL)
		return (true);
	DOC_FOREACH(one, addresses_of(entry))
		names_add(&f->outside, &run->arena, one->text);
	f->outside_port = slice_of_text(
	    doc_text(run, json_get(entry, "Destination"), "Port"));
	return (true);
}

static bool
has_address(struct run *run, const struct json *entry, struct slice address)
{
	DOC_FOREACH(one, addresses_of(entry)) {
		struct ip ip = ip_unmap(ip_parse(one->text));

		if (slice_equal_fold(address,
			ip.size > 0 ? ip_text(ip, &run->arena) : one->text))
			return (true);
	}
	return (false);
}

struct claimant {
	struct slice name;
	uint64_t index; /* at which its entry was created */
};

static int
oldest_first(const void *left, const void *right)
{
	const struct claimant *a = left, *b = right;

	return ((a->index > b->index) - (a->index < b->index));
}

bool
why_get_destinations_at(
    struct run *run, const struct facts *f, struct slice_list *names)
{
	struct claimant *all = NULL;
	const struct json *entries;
	struct request request;
	size_t count = 0;

	why_request(run, f, &request, "/v1/config/service-defaults", SLICE(""));
	if ((entries = run_get(run, &request)) == NULL)
		return (false);
	DOC_FOREACH(entry, entries) {
		if (!has_address(run, entry, f->argument))
			continue;
		all = array_grow(&run->arena, all, count, sizeof(*all));
		all[count++] = (struct claimant){
			slice_of_text(doc_text(run, entry, "Name")),
			strtoull(doc_text(run, entry, "CreateIndex"), NULL, 10)
		};
	}
	if (count > 1)
		qsort(all, count, sizeof(*all), oldest_first);
	for (size_t i = 0; i < count; i++)
		names_add(names, &run->arena, all[i].name);
	return (true);
}
