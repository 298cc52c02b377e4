/* Sends results of helpers to healthd; see result.h. */
#include <errno.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "healthd/core/local.h"
#include "result.h"

void
result_send(int healthd, const struct probe_result *result)
{
	struct buf bytes = { 0 };
	ssize_t size;

	type_encode(&probe_result_type, result, &bytes);
	do
		size = send(healthd, bytes.data, bytes.size, MSG_NOSIGNAL);
	while (size < 0 && errno == EINTR);
	buf_deinit(&bytes);
}

bool
result_is_starved(int error)
{
	return (error == EMFILE || error == ENFILE);
}

uint64_t
result_files_max(void)
{
	struct rlimit files;

	return (getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : 0);
}

void
result_send_starved(int healthd, const struct probe_request *q, int error)
{
	struct probe_result result = { .run = q->run,
		.check_id = q->check_id,
		.end = RUN_STARVED,
		.status = CHECK_CRITICAL };

	if (error == EMFILE)
		result.exit_code = (int64_t)result_files_max();
	result_send(healthd, &result);
}
