/* Coordinates that were not written to the log yet (on_coordinate.c). */
#ifndef CATALOGD_PENDING_H
#define CATALOGD_PENDING_H

#include <ev.h>

#include "common/base/arena.h"
#include "common/model/rpc_types.h"

/* Consul's CoordinateUpdateBatchSize, -MaxBatches and -Period. */
#define COORDINATE_BATCH_SIZE  128
#define COORDINATE_BATCHES_MAX 5
#define COORDINATE_PERIOD_S    5.0
#define COORDINATES_MAX	       (COORDINATE_BATCH_SIZE * COORDINATE_BATCHES_MAX)
#define COORDINATE_BYTES_MAX   (4 * 1024 * 1024)

struct pending_coordinates {
	struct coordinate items[COORDINATES_MAX];
	size_t count;
	size_t discarded; /* because there was no room */
	struct arena arena;
	ev_timer timer; /* runs if there are any */
};

#endif
