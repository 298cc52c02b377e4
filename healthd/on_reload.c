/* Answers `proconsul reload`. healthd reloads first, and then has catalogd tell
 * the other daemons. */
#include "common/config/config_changes.h"
#include "common/config/today.h"
#include "common/daemon/configure.h"
#include "common/log/log.h"
#include "healthd.h"

void
on_reload(struct daemon *d, struct call *call, const void *request UNUSED)
{
	struct reload_report report = { 0 };
	struct empty nothing;
	struct buf why = { 0 };
	struct arena arena = { 0 };
	struct slice_list known = config_warnings_copy(d->config, &arena);
	bool is_done = daemon_reload(d, &why);

	/* Without a reader the others would apply files that we refuse. */
	if ((is_done || configure_is_accepted()) &&
	    edge_notify(d->edges[DAEMON_catalogd], METHOD_Edge_Reloaded,
		&empty_type, &nothing) != ERR_OK)
		log_warn("agent", "Could not tell the others to reload", "");
	if (!is_done) {
		call_fail_text(call, buf_slice(&why));
	} else {
		config_warnings_report(d->config, known);
		report.changes.items = d->config->changes.items;
		report.changes.count = d->config->changes.count;
		call_answer(call, &reload_report_type, &report);
	}
	arena_deinit(&arena);
	buf_deinit(&why);
}
