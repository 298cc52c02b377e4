/*
 * Keeps a daemon's TLS up to date: at its start, at a reload, and when the
 * files change.
 *
 * The reader of the configuration (configuration.h) checks the files, and gives
 * them only to the daemons that use TLS. The others learn just whether they are
 * usable, so that a reload with a broken file changes nothing anywhere. A
 * daemon without a reader opens the files itself.
 *
 * Source  docs/consul/tls.md 8
 */
#ifndef COMMON_CERTIFICATES_H
#define COMMON_CERTIFICATES_H

#include <ev.h>

#include "common/config/config.h"
#include "common/model/local_types.h"

struct daemon;
struct tls;

struct certificates {
	struct buf copy; /* of the files in use, for each set of paths */
	uint64_t paths;	 /* hash of their paths */
	uint64_t seen;	 /* hash of the last reading, or of its error */
	bool is_settled; /* that reading was applied or reported */
	struct edge_issued issued;
	struct arena arena; /* of `issued` */
	struct buf merged;  /* for healthd: `copy` with what was issued */
	struct tls *grpc;   /* owned; in httpd, whose `tls` is for HTTPS */
	int64_t days_told[TLS_USE_COUNT]; /* of the last warning of expiry */
	bool is_started;
	bool has_reader;
	ev_timer look;
	ev_io answered;
};

/* Load the files that this configuration names, replace `tls` of the daemon,
 * and watch them from now on. Returns false and *why if nothing was changed.
 * The first call must come before privsep_drop(). */
MUST_CHECK bool certificates_load(
    struct daemon *, const struct config *, struct buf *why);
/* Use what auto_encrypt has obtained, together with the files. */
void certificates_issued(struct daemon *, const struct edge_issued *);

#endif
