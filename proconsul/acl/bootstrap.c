/*
 * `acl bootstrap` makes the first management token, and `acl recover` another.
 *
 * Source  docs/consul/acl.md 2
 */
#include <signal.h>
#include <unistd.h>

#include "common/daemon/reset_file.h"
#include "object.h"
#include "common/daemon/reset_file.h"
#include "proconsul/lib/files.h"

#define DATA_DIR   "/var/lib/proconsul"
#define INDEX_MARK "(reset index: "

static const struct json *
bootstrap(struct run *run, const char *secret)
{
	buf_reset(&run->why);
	return (doc_ask(run, "PUT", "/v1/acl/bootstrap", "",
	    secret == NULL ? NULL
			   : doc_of_pair(run, "BootstrapSecret", secret)));
}

static int
report(struct run *run, const struct acl_options *o, const struct json *token)
{
	if (token == NULL)
		return (run_fail(run, "Failed ACL bootstrapping"));
	return (object_print(run, o, token));
}

static int
bootstrap_work(struct run *run, const void *options)
{
	const char *file = run->argc > 0 ? run->argv[0] : NULL, *secret = NULL;
	const struct json *token;

	if (run->argc > 1)
		return (say_error(
		    "Too many arguments (expected 0 or 1, got %d)", run->argc));
	if (file != NULL) {
		secret = option_read_token(
		    run, strcmp(file, "-") == 0 ? file
						: run_printf(run, "@%s", file));
		if (secret == NULL)
			return (run_fail(run, "Error reading the secret"));
		if (*secret == '\0')
			return (say_error("There is no secret in %s", file));
	}
	if (!object_connect(run, options))
		return (1);
	token = bootstrap(run, secret);
	if (report(run, options, token) != 0)
		return (1);
	if (secret != NULL && !doc_is(token, "SecretID", secret))
		return (say_error("This agent ignored the secret that you "
				  "gave, and generated its own. Keep the "
				  "SecretID that is printed above."));
	return (0);
}

/* Returns the reset index that the last refusal names, or NULL. */
static const char *
reset_index(struct run *run)
{
	const char *at = strstr(buf_text(&run->why), INDEX_MARK);

	if (at == NULL)
		return (NULL);
	at += strlen(INDEX_MARK);
	return (run_printf(run, "%.*s\n", (int)strspn(at, "0123456789"), at));
}

static int
point_to_leader(struct run *run)
{
	const struct json *leader = doc_get(run, "/v1/status/leader");

	if (leader == NULL)
		return (run_fail(run, "Error finding the leader"));
	return (say_error("Run this command as root on the leader, %s, with "
			  "the leader's -data-dir.",
	    say_text(&run->arena, leader->text)));
}

/* While the file exists, anybody may bootstrap. So it stays for one request,
 * and signals wait until it is gone and the token is printed. */
static int
recover(struct run *run, const struct acl_options *o, const char *index)
{
	const char *path = run_printf(run, "%s/" RESET_FILE,
	    option_given(o->data_dir) ? o->data_dir : DATA_DIR);
	const struct json *token;
	const char *later;
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	client_set_timeout(run->client, SECONDS(15));
	buf_reset(&run->why);
	if (user_file_replace(path, slice_of_text(index), 0644, &run->why) !=
	    ERR_OK) {
		run_fail(run, "Error writing the reset file");
		return (point_to_leader(run));
	}
	token = bootstrap(run, NULL);
	unlink(path);
	if (token != NULL || (later = reset_index(run)) == NULL)
		return (report(run, o, token));
	buf_reset(&run->why);
	if (strcmp(later, index) != 0)
		return (
		    say_error("Somebody else has just obtained a management "
			      "token, before this command could. Run this "
			      "command again to get your own, and then look "
			      "for their token with `acl token list`."));
	say_error("The leader did not accept the reset file %s. That file "
		  "works only in the current leader's data directory.",
	    path);
	return (point_to_leader(run));
}

static int
recover_work(struct run *run, const void *options)
{
	const struct json *token;
	const char *index;

	if (run_check_count(run, 0) != 0 || !object_connect(run, options))
		return (1);
	if ((token = bootstrap(run, NULL)) != NULL ||
	    (index = reset_index(run)) == NULL)
		return (report(run, options, token));
	return (recover(run, options, index));
}

/* clang-format off */
ACL_COMMAND(acl_bootstrap_spec, &token_kind, bootstrap_work,
    "acl bootstrap [options] [FILE]",
    "Creates the first management token, which has unlimited privileges. The "
    "command needs no token, and works only once. The secret is random, unless "
    "FILE contains a UUID to use. Give - as FILE to read standard input.",
    FORMAT_FLAG)

ACL_COMMAND(acl_recover_spec, &token_kind, recover_work,
    "acl recover [options]",
    "Creates a management token in place of a lost one, without a restart. Run "
    "it as root on the leader of the primary datacenter. The lost token stays "
    "valid until you delete it.",
    FORMAT_FLAG,
    TEXT_FLAG("data-dir", data_dir,
	"The leader's data directory; " DATA_DIR " by default."))
/* clang-format on */
