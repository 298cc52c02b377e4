/* Gets the facts that the servers have; see why.h. */
#include <stdlib.h>

#include "common/model/dns_instance.h"
#include "common/model/shared_types.h"
#include "proconsul/commands/maint.h"
#include "proconsul/commands/status.h"
#include "proconsul/lib/client_error.h"
#include "proconsul/lib/doc.h"
#include "why.h"

/* Other datacenters are searched for a missing service, the nearest first. */
#define ELSEWHERE_MAX	   8
#define ELSEWHERE_PATIENCE SECONDS(3)

#define INSTANCES(F) F(LIST, check_service_node, list, "", 0, 0)
#define DUMP(F)	     F(LIST, node_info, list, "", 0, 0)

struct instances {
	INSTANCES(TYPE_MEMBER)
};

struct dump {
	DUMP(TYPE_MEMBER)
};

/* clang-format off */
TYPE_DEFINE_BARE(instances, INSTANCES, "[]*ServiceEntry")
TYPE_DEFINE_BARE(dump, DUMP, "NodeDump")
/* clang-format on */

/* --- Rows. On failure these return false, and run->why is set. --- */

static bool
get(struct run *run, struct facts *f, const struct request *request,
    const struct type *type, void *out)
{
	struct response response;

	if (run_get_type_any(run, request, type, out, &response) != ERR_OK)
		return (false);
	f->is_filtered |= response.is_filtered;
	f->lacks_leader |= response.lacks_leader;
	return (true);
}

static void
row_add(struct run *run, struct facts *f, struct check_service_node row)
{
	f->rows = array_grow(&run->arena, f->rows, f->row_count, sizeof(row));
	f->rows[f->row_count++] = row;
}

static bool
is_whole(const struct check_service_node *row)
{
	return (row->node != NULL && row->service != NULL);
}

bool
why_get_instances(struct run *run, struct facts *f)
{
	struct instances all = {};
	struct request request;

	why_request(run, f, &request,
	    f->question.kind == QUESTION_INGRESS ? "/v1/health/ingress/"
	    : facts_are_of_mesh(f)		 ? "/v1/health/connect/"
						 : "/v1/health/service/",
	    f->service);
	if (f->merges_defaults)
		request_param(&request, "merge-central-config", "");
	if (!get(run, f, &request, &instances_type, &all))
		return (false);
	for (size_t i = 0; i < all.list.count; i++)
		if (is_whole(&all.list.items[i]))
			row_add(run, f, all.list.items[i]);
	return (true);
}

static bool
node_get(struct run *run, struct facts *f)
{
	struct node_services found = {};
	struct request request;

	why_request(run, f, &request, "/v1/catalog/node/", f->question.name);
	if (!get(run, f, &request, &node_services_type, &found))
		return (false);
	if (found.node != NULL)
		row_add(
		    run, f, (struct check_service_node){ .node = found.node });
	return (true);
}

static bool
is_address(const struct question *q, struct slice text)
{
	uint8_t ip[16];

	return (instance_parse_ip(text, ip) == q->address_size &&
		memcmp(ip, q->address, q->address_size) == 0);
}

bool
why_get_nodes(
    struct run *run, struct facts *f, struct node_info **nodes, size_t *count)
{
	struct request request;
	struct dump all = {};

	why_request(run, f, &request, "/v1/internal/ui/nodes", SLICE(""));
	if (!get(run, f, &request, &dump_type, &all))
		return (false);
	*nodes = all.list.items;
	*count = all.list.count;
	return (true);
}

static bool
owners_get(struct run *run, struct facts *f)
{
	struct node_info *nodes;
	size_t count;

	if (!why_get_nodes(run, f, &nodes, &count))
		return (false);
	for (size_t i = 0; i < count; i++) {
		const struct node_info *of = &nodes[i];
		struct check_service_node row = {
			.node = arena_alloc(&run->arena, sizeof(*row.node)),
		};

		row.node->node = of->node;
		if (is_address(&f->question, of->address))
			row_add(run, f, row);
		for (size_t k = 0; k < of->services.count; k++) {
			row.service = &of->services.items[k];
			if (is_address(&f->question, row.service->address))
				row_add(run, f, row);
		}
	}
	return (true);
}

/* --- Prepared queries. --- */

static bool
query_ask(struct run *run, struct facts *f, struct slice name, const char *verb,
    const struct type *type, void *out)
{
	struct request request;

	why_request(run, f, &request, "/v1/query/", name);
	request.path = arena_printf(
	    &run->arena, "%.*s/%s", SLICE_ARGS(request.path), verb);
	return (get(run, f, &request, type, out));
}

/* Like dnsd, take _NAME._tcp for NAME, unless a query answers to all of it. */
static bool
query_execute(struct run *run, struct facts *f, struct slice *name,
    struct prepared_query_execute_response *out)
{
	const struct type *type = &prepared_query_execute_response_type;
	const struct slice tcp = SLICE("._tcp");
	bool is_done = query_ask(run, f, *name, "execute", type, out);

	if ((is_done ? out->nodes.count > 0
		     : response_error_in(&run->why) != ERROR_NO_QUERY) ||
	    name->size <= tcp.size + 1 || name->data[0] != '_' ||
	    !slice_ends_with(*name, tcp))
		return (is_done);
	buf_reset(&run->why);
	*name = slice(name->data + 1, name->size - tcp.size - 1);
	return (query_ask(run, f, *name, "execute", type, out));
}

static struct slice
key_of(struct run *run, const struct check_service_node *row)
{
	return (facts_key_of(&run->arena, row, SLICE(""), SLICE("")));
}

/* The result may have rows of another datacenter, or rows that only the query's
 * own token may read. It replaces the rows with the same keys. */
static void
chosen_add(struct run *run, struct facts *f,
    const struct prepared_query_execute_response *result)
{
	const struct check_service_node *all = f->rows;
	size_t count = f->row_count;

	f->rows = NULL;
	f->row_count = 0;
	for (size_t i = 0; i < result->nodes.count; i++) {
		if (!is_whole(&result->nodes.items[i]))
			continue;
		row_add(run, f, result->nodes.items[i]);
		names_add(&f->chosen, &run->arena,
		    key_of(run, &result->nodes.items[i]));
	}
	if (f->chosen.count > 0)
		slices_sort(f->chosen.items, f->chosen.count);
	for (size_t i = 0; i < count; i++)
		if (!names_have(&f->chosen, key_of(run, &all[i])))
			row_add(run, f, all[i]);
}

static bool
query_get(struct run *run, struct facts *f)
{
	struct prepared_query_explain_response *explained =
	    arena_alloc(&run->arena, sizeof(*explained));
	struct prepared_query_execute_response result = {};
	struct slice name = f->question.name;

	if (!query_execute(run, f, &name, &result))
		return (false);
	if (query_ask(run, f, name, "explain",
		&prepared_query_explain_response_type, explained))
		f->query = &explained->query;
	else
		why_note(run, f,
		    "Could not read the definition of the prepared query");
	f->service = result.service;
	f->query_floor = result.floor;
	if (!slice_equal(result.datacenter, f->question.datacenter))
		f->failover = result.datacenter;
	if (f->service.size > 0 && !why_get_instances(run, f))
		return (false);
	chosen_add(run, f, &result);
	return (true);
}

void
why_get_rows(struct run *run, struct facts *f)
{
	const struct question *q = &f->question;
	bool is_done;

	if (q->kind == QUESTION_REVERSE && q->address_size > 0) {
		is_done = owners_get(run, f);
	} else if (q->name.size == 0) {
		return;
	} else if (q->kind == QUESTION_NODE) {
		is_done = node_get(run, f);
	} else if (q->kind == QUESTION_QUERY) {
		is_done = query_get(run, f);
	} else {
		f->service = q->name;
		is_done = q->kind == QUESTION_VIRTUAL
			      ? why_get_virtual(run, f)
			      : why_get_instances(run, f);
	}
	f->lookup = is_done ? LOOKUP_DONE
		    : response_error_in(&run->why) == ERROR_NO_DATACENTER
			? LOOKUP_NO_DATACENTER
		    : response_error_in(&run->why) == ERROR_NO_QUERY
			? LOOKUP_NO_QUERY
			: LOOKUP_FAILED;
	if (f->lookup == LOOKUP_FAILED) {
		status_explain_no_leader(run);
		why_note(run, f, "The catalog cannot be read");
	}
	buf_reset(&run->why);
}

/* --- The floor. Consul has no such list, so a failure is not told. --- */

void
why_get_floor(struct run *run, struct facts *f)
{
	struct request request;

	if (f->service.size == 0 || f->row_count == 0)
		return;
	why_request(run, f, &request, "/v1/catalog/floors", SLICE(""));
	DOC_FOREACH(one, run_get(run, &request))
		if (slice_equal_fold(
			slice_of_text(doc_text(run, one, "Name")), f->service))
			f->floor =
			    strtoull(doc_text(run, one, "Percent"), NULL, 10);
	buf_reset(&run->why);
}

/* --- Servers and other names. They serve only remarks and suggestions, so
 * failures are not told. --- */

/* Returns the texts at `key` in a list of objects; without a key, the texts of
 * a list or the keys of an object. */
static struct slice_list
names_get(struct run *run, const struct request *request, const char *key)
{
	const struct json *all = run_get(run, request);
	struct slice_list names = {};

	buf_reset(&run->why);
	DOC_FOREACH(each, all)
		names_add(&names, &run->arena,
		    key != NULL ? slice_of_text(doc_text(run, each, key))
		    : all->kind == JSON_OBJECT ? each->key
					       : each->text);
	return (names);
}

/* An agent of Consul has no marks, and other failures show in the rows. */
void
why_get_marks(struct run *run, struct facts *f)
{
	struct traffic_mark_list all = {};
	struct response response;
	struct request request;

	if (f->lookup != LOOKUP_DONE || f->question.kind != QUESTION_SERVICE)
		return;
	why_request(run, f, &request, "/v1/catalog/maintenance", SLICE(""));
	if (run_get_type(run, &request, &traffic_mark_list_type, &all,
		&response) != ERR_OK) {
		buf_reset(&run->why);
		return;
	}
	f->marks = all.list.items;
	f->mark_count = all.list.count;
}

static bool
is_sharing(struct run *run, const struct facts *f)
{
	struct request request;
	struct slice_list checks;

	why_request(run, f, &request, "/v1/health/node/", SHARED_NODE);
	request_param(&request, "filter", "ServiceID == \"\"");
	checks = names_get(run, &request, "CheckID");
	return (slices_have_fold(&checks, SHARED_NODE_CHECK));
}

/* Only the servers know which copies come from their configuration files, and
 * they warn of the others. Returns whether all can be heard, and none warns. */
static bool
are_copies_harmless(struct run *run, const struct facts *f)
{
	const struct json *status;

	if (!slice_equal(f->question.datacenter, f->agent.datacenter))
		return (false);
	status = doc_get(run, "/v1/agent/status");
	buf_reset(&run->why);
	return (doc_first(json_get(status, "Servers")) != NULL &&
		json_get(status, "OlderServers") == NULL &&
		doc_find(json_get(status, "Warnings"), "Kind",
		    "instance-copies") == NULL);
}

void
why_get_servers(struct run *run, struct facts *f)
{
	struct slice_list servers;
	struct request request;
	size_t row_count = 0;

	if (f->failover.size > 0 || !facts_have_copies(f, &run->arena))
		return;
	why_request(run, f, &request, "/v1/catalog/service/", SLICE("consul"));
	servers = names_get(run, &request, "Node");
	for (size_t i = 0; i < f->row_count; i++)
		row_count += slices_have_fold(&servers, f->rows[i].node->node);
	if (row_count < 2 || is_sharing(run, f) || are_copies_harmless(run, f))
		return;
	slices_sort(servers.items, servers.count);
	f->unshared_servers = servers;
}

static bool
has_service(struct run *run, const struct facts *f, struct slice datacenter)
{
	struct request request;
	struct slice_list names;

	request_init(&request, &run->arena, "GET", "/v1/catalog/services");
	request_param(&request, "dc", arena_text(&run->arena, datacenter));
	request_param(&request, "stale", "");
	names = names_get(run, &request, NULL);
	for (size_t i = 0; i < names.count; i++)
		if (slice_equal_fold(names.items[i], f->service))
			return (true);
	return (false);
}

static void
elsewhere_get(struct run *run, struct facts *f)
{
	client_set_timeout(run->client, ELSEWHERE_PATIENCE);
	for (size_t i = 0; i < f->datacenters.count && i < ELSEWHERE_MAX; i++) {
		struct slice datacenter = f->datacenters.items[i];

		if (!slice_equal(datacenter, f->question.datacenter) &&
		    has_service(run, f, datacenter))
			names_add(&f->elsewhere, &run->arena, datacenter);
	}
	client_set_timeout(run->client, WHY_PATIENCE);
}

void
why_get_others(struct run *run, struct facts *f)
{
	bool is_node = f->question.kind == QUESTION_NODE;
	bool is_query = f->lookup == LOOKUP_NO_QUERY;
	bool is_absent = f->lookup == LOOKUP_DONE && f->row_count == 0 &&
			 f->question.kind == QUESTION_SERVICE;
	struct request request;

	if (f->lookup == LOOKUP_FAILED || f->question.kind == QUESTION_REVERSE)
		return;
	if (f->lookup == LOOKUP_DONE && f->row_count == 0 &&
	    f->service.size > 0 && !why_get_destination(run, f))
		buf_reset(&run->why);
	if (is_absent || f->lookup == LOOKUP_NO_DATACENTER) {
		request_init(
		    &request, &run->arena, "GET", "/v1/catalog/datacenters");
		f->datacenters = names_get(run, &request, NULL);
	}
	if (f->lookup == LOOKUP_NO_DATACENTER)
		return;
	why_request(run, f, &request,
	    is_node    ? "/v1/catalog/nodes"
	    : is_query ? "/v1/query"
		       : "/v1/catalog/services",
	    SLICE(""));
	f->known = names_get(run, &request,
	    is_node    ? "Node"
	    : is_query ? "Name"
		       : NULL);
	if (is_absent)
		elsewhere_get(run, f);
}
