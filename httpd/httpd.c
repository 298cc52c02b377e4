/* Functions that many files of httpd use; see httpd.h. */
#include "httpd.h"

const char *
httpd_date(struct httpd *h)
{
	int64_t seconds = (int64_t)ev_now(h->daemon->loop);

	if (seconds != h->date_seconds) {
		h->date_seconds = seconds;
		http_date(seconds, h->date);
	}
	return (h->date);
}

struct edge *
httpd_catalogd(const struct httpd *h)
{
	return (h->daemon->edges[DAEMON_catalogd]);
}

void
httpd_timer_set(const struct httpd *h, ev_timer *timer, struct duration pause)
{
	ev_timer_stop(h->daemon->loop, timer);
	ev_timer_set(timer, pause.ns > 0 ? duration_seconds(pause) : 0, 0);
	ev_timer_start(h->daemon->loop, timer);
}

struct duration
httpd_within_token_ttl(const struct httpd *h, struct duration time)
{
	const struct acl_keys *acl = &h->daemon->config->keys.acl;

	if (!acl->enabled || time.ns <= acl->token_ttl.ns)
		return (time);
	return (
	    acl->token_ttl.ns > SECONDS(1).ns ? acl->token_ttl : SECONDS(1));
}
