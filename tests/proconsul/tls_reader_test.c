/* The reader gives the files of TLS only to daemons that use them. */
#include <string.h>

#include "proconsul/launcher/tls_reader.h"
#include "tests/lib/tap.h"

#define TRIED "open /none/a: no such file"

/* Whether the reader's error contains `text`. */
static bool
says(enum daemon_id id, enum configuration_wish wish, const char *key,
    const char *text)
{
	char flag[] = "-hcl=cert_file=\"/none/a\" key_file=\"/none/b\"";
	char *argv[] = { flag, NULL };
	const struct config_tls keys = {
		.cert_file = SLICE("/none/a"),
		.key_file = slice_of_text(key),
		.tls_min_version = SLICE("tls12"),
	};
	struct buf request = { 0 }, copy = { 0 }, why = { 0 };
	struct accepted accepted;
	bool is_said;

	accepted_open(&accepted, NULL, 1, argv);
	buf_put_u8(&request, (uint8_t)wish);
	configuration_paths_put(&keys, &request);
	is_said = tls_reader_answer(&accepted, id, buf_slice(&request), &copy,
		      &why) != ERR_OK &&
		  strstr(buf_text(&why), text) != NULL;
	accepted_close(&accepted);
	buf_deinit(&request);
	buf_deinit(&copy);
	buf_deinit(&why);
	return (is_said);
}

static void
test_only_users_get_files(void)
{
	for (enum daemon_id id = 0; id <= DAEMON_COUNT; id++) {
		const char *text =
		    id == DAEMON_raftd ? TRIED : "gives no TLS key";

		CHECK(says(id, CONFIGURATION_TLS_CHECK, "/none/b", TRIED));
		CHECK(says(id, CONFIGURATION_TLS, "/none/b", text));
		CHECK(says(id, CONFIGURATION_TLS_WATCH, "/none/b", text));
	}
}

static void
test_only_configured_paths(void)
{
	CHECK(says(
	    DAEMON_raftd, CONFIGURATION_TLS, "/none/c", "other TLS files"));
	CHECK(says(DAEMON_raftd, CONFIGURATION_TLS_CHECK, "/none/c",
	    "other TLS files"));
}

int
main(void)
{
	RUN(test_only_users_get_files);
	RUN(test_only_configured_paths);
	return (tap_done());
}
