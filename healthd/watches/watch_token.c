/* The token of watches that have none; see watch_token.h. */
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "healthd/healthd.h"
#include "watch_token.h"

void
watch_token_open(struct healthd *h)
{
	const char *token = getenv("CONSUL_HTTP_TOKEN");

	if (token != NULL && token[0] != '\0')
		h->watch_token = xstrdup(token);
}

void
watch_token_supply(struct healthd *h, struct watch_plans plans)
{
	bool is_needed = false;

	if (h->watch_token == NULL)
		return;
	for (size_t i = 0; i < plans.count; i++)
		if (plans.items[i].token.size == 0) {
			plans.items[i].token = slice_of_text(h->watch_token);
			is_needed = true;
		}
	if (!is_needed && !h->has_watches_begun)
		explicit_bzero(h->watch_token, strlen(h->watch_token));
	else if (is_needed && h->watch_token[0] == '\0')
		log_warn("agent",
		    "CONSUL_HTTP_TOKEN is ignored: the agent erased it at "
		    "startup, because no watch needed it then; restart the "
		    "agent, or set a token in each watch",
		    "");
}
