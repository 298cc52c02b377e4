/*
 * The runner: a child of healthd that runs scripts.
 *
 * healthd forks it before it reads the configuration, so that the runner
 * inherits no secret, and then sends it the few keys that it needs. The runner
 * changes to a user of its own. healthd itself needs no fork, exec or network
 * afterwards.
 *
 * The runner also starts the prober (prober/main.c, the program that loads
 * libcurl and its thirty libraries), but only when a request for it waits in
 * its socket. So an agent without network checks never pays for it. If the
 * prober dies, its requests are lost, and the runner notifies healthd. A second
 * prober is started in the same way; local_run_lost() says what for.
 *
 * Scripts  each has a session and a subreaper (subreaper.h). Standard input is
 *          /dev/null, and the tail of stdout and stderr is captured. After its
 *          timeout a script is killed with all its processes. It runs in the
 *          agent's folder, with the environment and limits of script_rules.h
 * End      when healthd ends, its socket closes, and all scripts are killed
 * Source   docs/consul/config.md 5; Consul agent/checks/check.go, CheckMonitor
 */
#ifndef HEALTHD_RUNNER_H
#define HEALTHD_RUNNER_H

#include "common/config/config.h"

enum prober_id {
	PROBER_MAIN,
	PROBER_SUSPECTS, /* for checks that may have killed the main one */
	PROBER_COUNT,
};

struct runner_ends {
	int scripts;		  /* to the runner */
	int probes[PROBER_COUNT]; /* to the probers */
};

/* The descriptor on which the prober finds its socket. */
#define PROBER_SOCKET 3
#define PROBER_NAME   "healthd-prober"

/* Fork the runner; fatal() on failure. It wipes its copy of these flags, and
 * waits for runner_configure(). */
struct runner_ends runner_start(int argc, char **argv);
void runner_configure(
    const struct runner_ends *, const struct config *, bool is_launched);

#endif
