/* Starts jobs and handlers in the helpers, and passes on their results; see
 * errand.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "errand.h"
#include "healthd.h"

struct errand {
	struct errand *next;
	uint64_t run;
	bool is_locating; /* for locate() */
	bool is_probe;	  /* runs in the prober, not in the runner */
	errand_fn *done;
	void *arg;
};

static struct errand **
errand_find(struct healthd *h, uint64_t run)
{
	struct errand **at = &h->errands;

	while (*at != NULL && (*at)->run != run)
		at = &(*at)->next;
	return (at);
}

static void
errand_drop(struct healthd *h, struct errand **at)
{
	struct errand *e = *at;

	*at = e->next;
	h->errand_counts[e->is_locating]--;
	free(e);
}

static struct helper *
helper_of(struct healthd *h, bool is_probe)
{
	return (is_probe ? h->probes[PROBER_MAIN] : h->scripts);
}

static void
cancel_send(struct healthd *h, uint64_t run, bool is_probe)
{
	struct probe_request request = { .run = run, .is_cancel = true };

	if (helper_send(helper_of(h, is_probe), &request) != ERR_OK)
		log_warn(
		    "agent", "Could not cancel a running check or handler", "");
}

enum err
errand_start(struct healthd *h, const struct probe_request *request,
    errand_fn *done, void *arg, uint64_t *run)
{
	struct probe_request numbered = *request;
	bool is_locating = request->kind == PROBE_LOCATE;
	bool is_probe = is_locating || request->check.http.size > 0;
	struct errand *e;
	enum err err;

	if (h->errand_counts[is_locating] >= ERRANDS_MAX)
		return (ERR_FULL);
	if (request->input.size > ERRAND_INPUT_MAX)
		return (ERR_TOO_BIG);
	numbered.run = ++h->last_errand | ERRAND_BIT;
	numbered.avoids_link_local =
	    h->daemon->config->keys.disable_link_local_checks;
	err = helper_send(helper_of(h, is_probe), &numbered);
	if (err == ERR_TOO_BIG) /* the helper may have pieces of the input */
		cancel_send(h, numbered.run, is_probe);
	if (err != ERR_OK)
		return (err);
	e = xcalloc(1, sizeof(*e));
	e->run = *run = numbered.run;
	e->is_locating = is_locating;
	e->is_probe = is_probe;
	e->done = done;
	e->arg = arg;
	e->next = h->errands;
	h->errands = e;
	h->errand_counts[is_locating]++;
	return (ERR_OK);
}

void
errand_cancel(struct healthd *h, uint64_t run)
{
	struct errand **at = errand_find(h, run);

	if (*at == NULL)
		return;
	cancel_send(h, run, (*at)->is_probe);
	errand_drop(h, at);
}

void
errand_more(struct healthd *h, uint64_t run)
{
	struct probe_request request = { .run = run, .kind = PROBE_MORE };

	if (helper_send(h->scripts, &request) != ERR_OK)
		log_warn("agent",
		    "Could not request more output from a running command", "");
}

void
errand_result(struct healthd *h, const struct probe_result *result)
{
	struct errand **at = errand_find(h, result->run);
	errand_fn *done;
	void *arg;

	if (*at == NULL)
		return;
	done = (*at)->done;
	arg = (*at)->arg;
	if (result->end != RUN_OUTPUT)
		errand_drop(h, at);
	done(arg, result);
}

void
errands_fail_probes(struct healthd *h)
{
	struct probe_result gone = {
		.end = RUN_NOT_STARTED,
		.output = SLICE("The process that ran this handler "
				"(healthd-prober) has died"),
	};
	struct errand *e = h->errands;

	while (e != NULL) {
		struct errand *next = e->next;

		gone.run = e->run;
		if (e->is_probe)
			errand_result(h, &gone);
		e = next;
	}
}
