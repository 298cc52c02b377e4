/* The last good backup; see backup.h. */
#include "backup.h"
#include "catalogd/core/index.h"
#include "common/metrics/metrics.h"

struct status_backup
backup_last(const struct state *s)
{
	uint64_t now = (uint64_t)wall_now().seconds;
	uint64_t time = index_of(s, INDEX_BACKUP_TIME);

	return ((struct status_backup){
	    .time = time,
	    .age = time > 0 && now > time ? now - time : 0,
	    .overdue = index_of(s, INDEX_BACKUP_OVERDUE),
	});
}

void
backup_measure(const struct state *s)
{
	uint64_t time = index_of(s, INDEX_BACKUP_TIME);

	if (time > 0)
		metrics_add(METRIC_backup_time, (double)time);
	else
		metrics_end(METRIC_backup_time);
}
