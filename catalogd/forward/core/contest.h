/*
 * Finds out whether another server would serve a client better than one that is
 * in doubt, the suspect. The suspect gets a probe. If that is late or fails,
 * the other servers, its rivals, get the same probe one after the other. The
 * suspect loses only if a rival succeeds, and it still does not. So a failure
 * that all servers share, or that belongs to one request, moves no client.
 *
 *	IDLE    DOUBT                  ALONE, and the suspect is probed
 *	ALONE   SUSPECT_FAILED, TIMER  RIVALS, and the first rival is probed
 *	RIVALS  RIVAL_FAILED, TIMER    the next rival; REST after the last
 *	RIVALS  RIVAL_ARRIVED          FINAL; a probe that has failed at the
 *				       suspect is sent again
 *	FINAL   SUSPECT_FAILED, TIMER  REST, and the suspect has lost
 *	these   SUSPECT_ARRIVED        REST
 *	REST    TIMER                  IDLE
 *
 * Tests  tests/catalogd/failure_test.c
 */
#ifndef CATALOGD_CONTEST_H
#define CATALOGD_CONTEST_H

#include "common/base/clock.h"

enum contest_state {
	CONTEST_IDLE,
	CONTEST_ALONE,
	CONTEST_RIVALS,
	CONTEST_FINAL,
	CONTEST_REST,
};

enum contest_event {
	CONTEST_DOUBT,
	CONTEST_SUSPECT_ARRIVED, /* its probe, or a call that went as far */
	CONTEST_SUSPECT_FAILED,
	CONTEST_RIVAL_ARRIVED,
	CONTEST_RIVAL_FAILED,
	CONTEST_TIMER,
};

enum contest_effect {
	CONTEST_WAIT,
	CONTEST_PROBE_SUSPECT,
	CONTEST_PROBE_RIVAL, /* in place of the previous rival's probe */
	CONTEST_STAY,	     /* cancel the probes */
	CONTEST_LEAVE,	     /* cancel them, and turn to the last rival */
};

/* It begins zeroed. */
struct contest {
	enum contest_state state;
	struct instant due; /* of CONTEST_TIMER, unless it is idle */
	size_t rivals_probed;
	struct instant rival_probed_at;
	bool has_suspect_failed;
};

enum contest_effect contest_step(struct contest *, enum contest_event,
    size_t rival_count, struct instant now);

#endif
