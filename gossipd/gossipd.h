/* The state of the daemon: its pools, and what does not belong to one pool. */
#ifndef GOSSIPD_GOSSIPD_H
#define GOSSIPD_GOSSIPD_H

#include "coord_send.h"
#include "crash_file.h"
#include "events.h"
#include "gossipd/join/flood.h"
#include "gossipd/join/leave.h"
#include "gossipd/join/retry.h"
#include "gossipd/join/search.h"
#include "gossipd/telemetry/sinks.h"
#include "missing.h"
#include "pool.h"
#include "pool_notify.h"
#include "resume.h"
#include "trouble.h"

struct gossipd {
	struct pool *lan;
	struct pool *wan; /* NULL on clients, and if ports.serf_wan is off */
	struct leave leave;
	struct retry lan_retry, wan_retry;
	struct search search;
	struct flood flood;
	struct coord_sender coord_sender;
	struct events events;
	struct missing missing;
	struct trouble trouble;
	struct resume resume;
	struct crash_file crash_file;
	struct sinks *sinks; /* NULL: metrics are sent nowhere */
};

#endif
