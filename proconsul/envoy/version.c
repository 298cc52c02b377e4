/* Finds out which Envoy is at hand, and which API it gets; see envoy.h. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "envoy.h"

#define DEFAULT_V2 "1.14.5" /* as in Consul 1.8.7 */
#define DEFAULT_V3 "1.40.2" /* the first of agent/self */

#define MINOR_V2_LAST  16 /* 1.17 refuses version 2 */
#define MINOR_V3_FIRST 28 /* gets network filters by ECDS */

#define ANSWER_TIMEOUT_MS 10000
#define ANSWER_BYTES_MAX  1024

/* Returns the reading end of the output of `program --version`, or -1. */
static int
question_start(struct run *run, const char *program, pid_t *pid)
{
	char *argv[] = { run_printf(run, "%s", program),
		run_printf(run, "--version"), NULL };
	posix_spawn_file_actions_t files;
	int ends[2], error;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return (-1);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
	posix_spawn_file_actions_addopen(
	    &files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	error = posix_spawn(pid, program, &files, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&files);
	close(ends[1]);
	if (error == 0)
		return (ends[0]);
	close(ends[0]);
	return (-1);
}

/* Returns what the program prints, or NULL if it cannot be started. */
static const char *
answer_read(struct run *run, const char *program)
{
	char text[ANSWER_BYTES_MAX];
	pid_t pid;
	struct pollfd from = { question_start(run, program, &pid), POLLIN, 0 };
	size_t size = 0;
	ssize_t count;

	if (from.fd < 0)
		return (NULL);
	while (poll(&from, 1, ANSWER_TIMEOUT_MS) == 1 &&
	       (count = read(from.fd, text + size, sizeof(text) - size)) > 0)
		size += (size_t)count;
	close(from.fd);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return (arena_text(&run->arena, slice(text, size)));
}

/* Returns N of a text that begins with 1.N or v1.N, or else -1. */
static long
minor_of(const char *version)
{
	version += *version == 'v';
	if (strncmp(version, "1.", 2) != 0 ||
	    strspn(version + 2, "0123456789") == 0)
		return (-1);
	return (strtol(version + 2, NULL, 10));
}

/* Envoy prints "PROGRAM  version: COMMIT/1.36.2/Clean/RELEASE/BoringSSL". */
static const char *
version_ask(struct run *run, const char *program)
{
	const char *at;

	if (*program == '\0')
		program = envoy_find(run);
	at = program != NULL ? answer_read(run, program) : NULL;
	if (at == NULL)
		return (DEFAULT_V3);
	at = strstr(at, "version: ");
	at = at != NULL ? strchr(at, '/') : NULL;
	if (at == NULL || minor_of(++at) < 0) {
		say_error("==> %s --version printed no version; assuming %s. "
			  "If that is wrong, give -envoy-version.",
		    program, DEFAULT_V3);
		return (DEFAULT_V3);
	}
	if (minor_of(at) <= MINOR_V2_LAST)
		return (DEFAULT_V2);
	return (arena_text(&run->arena, slice(at, strcspn(at, "/\n"))));
}

/* Warn of a supported Envoy that lets requests escape intentions. A version
 * that names no patch counts as the first of its minor. */
static void
flaw_warn(const char *version)
{
	static const struct {
		long minor, patch;
	} mended[] = { { 28, 4 }, { 29, 5 }, { 30, 2 } };
	const char *dot = strchr(strchr(version, '.') + 1, '.');
	long minor = minor_of(version);
	long patch = dot != NULL ? strtol(dot + 1, NULL, 10) : 0;

	for (size_t i = 0; i < COUNT_OF(mended); i++)
		if (minor == mended[i].minor && patch < mended[i].patch)
			say_error(
			    "==> Warning: Envoy %s can mistake a rejected "
			    "WebSocket upgrade for an accepted one, and then "
			    "does not authorize further requests on that "
			    "connection (CVE-2024-23326). Envoy 1.%ld.%ld has "
			    "the fix.",
			    version, minor, mended[i].patch);
}

bool
version_choose(struct run *run, const char *given, const char *program,
    bool takes_any, struct bootstrap *b)
{
	const char *version =
	    *given != '\0' ? given : version_ask(run, program);
	long minor = minor_of(version);

	if (minor < 0)
		return (run_explain(run,
		    "-envoy-version must be a version such as " DEFAULT_V3
		    ", not %s",
		    run_quote(run, version)));
	if (minor > MINOR_V2_LAST && minor < MINOR_V3_FIRST && !takes_any)
		return (run_explain(run,
		    "Envoy %s is not supported: use Envoy 1.%d or later. To "
		    "run this Envoy anyway, give -ignore-envoy-compatibility",
		    version, MINOR_V3_FIRST));
	flaw_warn(version);
	b->envoy_version = version;
	b->formats = minor > MINOR_V2_LAST ? &formats_v3 : &formats_v2;
	return (true);
}
