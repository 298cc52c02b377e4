/*
 * Bootstrap: anybody may ask for the first management token. Each further one
 * takes a file in the leader's data directory that names the index of the last.
 *
 * Source  docs/consul/acl.md 2
 * Tests   tests/compat/acl_objects.py
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/index.h"
#include "catalogd/handlers.h"
#include "common/base/uuid.h"
#include "common/daemon/configuration.h"
#include "common/daemon/reset_file.h"
#include "common/log/log.h"
#include "objects.h"
#include "dc_role.h"

#define LOG_NAME  "agent.server.acl"
#define LOOKS_MAX 20 /* in a second */

/* The event loop waits for the reader, and the call needs no token. So the
 * reader is asked only if the file may exist, and not too often. */
static bool
may_look(struct catalogd *c, struct arena *arena)
{
	const char *folder = c->daemon->config->data_dir;
	struct slice path = arena_printf(arena, "%s/" RESET_FILE, folder);
	struct acl_upkeep *u = &c->leader.acl;
	struct stat st;

	if (folder[0] == '\0' || (lstat(arena_text(arena, path), &st) != 0 &&
				     errno == ENOENT && stat(folder, &st) == 0))
		return (false);
	if (instant_before(u->looks_until, instant_now())) {
		u->looks_until = instant_add(instant_now(), SECONDS(1));
		u->look_count = 0;
	}
	return (u->look_count++ < LOOKS_MAX);
}

/* Returns the number in the reset file, or 0. */
static uint64_t
reset_index_take(const struct daemon *d, uint64_t last)
{
	uint64_t id = configuration_id(d->argc, d->argv), index;
	struct buf request = { 0 }, number = { 0 }, why = { 0 };
	struct reader from;
	enum err err;

	buf_put(&request, &id, sizeof(id));
	buf_put_u8(&request, CONFIGURATION_RESET);
	buf_put_be64(&request, last);
	if (d->configuration >= 0)
		err = configuration_request(
		    d->configuration, buf_slice(&request), &number, &why);
	else
		err = reset_file_take(d->config->data_dir, 0, &number, &why);
	if (err != ERR_OK)
		log_error(LOG_NAME, "bootstrap: failed to read path",
		    "error=\"%s%s\"", buf_text(&why),
		    d->configuration >= 0
			? ""
			: "; catalogd has no reader, and sees the file only "
			  "after a restart");
	from = reader(buf_slice(&number));
	index = read_be64(&from);
	if (index == last)
		log_warn(LOG_NAME, "ACL bootstrap is reset",
		    "reset_index=%" PRIu64, index);
	buf_deinit(&request);
	buf_deinit(&number);
	buf_deinit(&why);
	return (index);
}

void
on_acl_bootstrap(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	uint64_t last = index_of(c->state, INDEX_ACL_BOOTSTRAP);
	struct slice secret =
	    ((const struct acl_bootstrap_request *)request)->secret;
	struct acl_bootstrap_entry entry = { 0 };

	if (dc_role_awaits_initial(c)) {
		call_fail(call, ACL_BOOTSTRAP_IS_OVER);
		return;
	}
	if (last != 0 && may_look(c, &call->arena))
		entry.reset_index = reset_index_take(d, last);
	if (entry.reset_index == last) {
		if (!acl_token_id_prepare(
			c->state, call, "BootstrapSecret", &secret))
			return;
		entry.token = acl_token_manager(&call->arena, secret,
		    "Bootstrap Token (Global Management)");
		propose_call(c, call, FSM_ACL_BOOTSTRAP,
		    &acl_bootstrap_entry_type, &entry);
	} else if (entry.reset_index == 0) {
		call_fail(call,
		    ACL_BOOTSTRAP_IS_OVER " (reset index: %" PRIu64 ")", last);
	} else {
		call_fail(call,
		    "Invalid bootstrap reset index (specified %" PRIu64
		    ", reset index: %" PRIu64 ")",
		    entry.reset_index, last);
	}
}

/* Real agents call this while they are in legacy mode. It knows no reset. */
void
on_acl_legacy_bootstrap(
    struct daemon *d, struct call *call, const void *request UNUSED)
{
	struct catalogd *c = catalogd_of(d);
	const struct acl_legacy_request entry = {
		.op = SLICE("bootstrap-now"),
		.acl.id = uuid_new(&call->arena),
		.acl.name = SLICE("Bootstrap Token"),
		.acl.type = SLICE("management"),
	};

	if (index_of(c->state, INDEX_ACL_BOOTSTRAP) != 0 ||
	    dc_role_awaits_initial(c))
		call_fail(call, ACL_BOOTSTRAP_IS_OVER);
	else
		propose_call(
		    c, call, FSM_ACL_LEGACY, &acl_legacy_request_type, &entry);
}
