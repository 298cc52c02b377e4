/* Confirms cached answers with the leader; see confirm.h. */
#include <stdlib.h>

#include "answer.h"
#include "common/base/xmalloc.h"
#include "common/model/errors.h"
#include "confirm.h"
#include "httpd/httpd.h"

#define DEADLINE SECONDS(30)

/* One Views.Check. */
struct confirmation {
	struct round round;    /* first, so that a round leads here */
	struct asking *asking; /* lent */
	struct questions questions;
	struct bucket_set buckets;
};

bool
confirm_begin(struct question *q)
{
	struct asking *a = q->asking;
	bool is_consistent = (q->view.flags & VIEW_CONSISTENT) != 0;
	struct confirmation *c = (void *)rounds_find(&a->rounds, is_consistent);
	const struct stamp *stamps;
	size_t count;

	stamps = answers_stamps(a->httpd->answers, buf_slice(&q->key), q->hash,
	    a->httpd->page, &count);
	if (stamps == NULL)
		return (false);
	if (c == NULL) {
		c = xcalloc(1, sizeof(*c));
		c->asking = a;
		TAILQ_INIT(&c->questions);
		rounds_open(&a->rounds, &c->round, is_consistent);
	}
	for (size_t i = 0; i < count; i++)
		bucket_set_add(&c->buckets, stamps[i].bucket);
	q->confirming = &c->questions;
	TAILQ_INSERT_TAIL(q->confirming, q, link);
	return (true);
}

/* Another question may have cached a newer answer meanwhile, of which the check
 * says nothing if it depends on other buckets. */
static struct blob *
confirmed_answer(const struct confirmation *c, const struct question *q)
{
	struct httpd *h = c->asking->httpd;

	return (answers_find_checked(
	    h->answers, buf_slice(&q->key), q->hash, h->page, &c->buckets));
}

static enum round_outcome
outcome_of(const struct answer *answer)
{
	if (answer->err == ERR_OK)
		return (ROUND_ANSWERED);
	if (answer->err == ERR_PEER_GONE ||
	    error_kind(answer->text) == ERROR_NO_METHOD)
		return (ROUND_UNHANDLED);
	return (ROUND_FAILED);
}

static void
on_checked(void *arg, const struct answer *answer)
{
	struct confirmation *c = arg;
	enum round_outcome outcome = outcome_of(answer);
	struct instant now = instant_now();
	struct question *q;

	while ((q = TAILQ_FIRST(&c->questions)) != NULL) {
		struct blob *blob = confirmed_answer(c, q);

		TAILQ_REMOVE(&c->questions, q, link);
		q->confirming = NULL;
		switch (round_judge(&c->round, outcome, blob != NULL, now)) {
		case ROUND_GIVE:
			question_give(q, blob);
			break;
		case ROUND_REFUSE:
			question_refuse(q, answer);
			break;
		case ROUND_ASK:
			answers_drop(
			    c->asking->httpd->answers, buf_slice(&q->key));
			question_ask(q);
			break;
		}
	}
	buf_deinit(&c->buckets.list);
	free(c);
}

void
confirm_turn(struct asking *a)
{
	struct instant now = instant_now();
	struct view_check check;
	struct round *r;

	while ((r = rounds_send(&a->rounds, now, &check.options)) != NULL) {
		struct confirmation *c = (void *)r;

		check.buckets.items = (void *)c->buckets.list.data;
		check.buckets.count = c->buckets.list.size / sizeof(int64_t);
		edge_ask(httpd_catalogd(a->httpd), METHOD_Views_Check,
		    &view_check_type, &check, DEADLINE, on_checked, c);
	}
}
