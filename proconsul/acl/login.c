/* `login` and `logout`. */
#include "proconsul/lib/doc.h"
#include "options.h"
#include "proconsul/lib/files.h"

static int
logout(struct run *run)
{
	if (doc_ask(run, "POST", "/v1/acl/logout", "", NULL) == NULL)
		return (run_fail(run, "Error destroying token"));
	return (0);
}

static int
login(struct run *run, const struct acl_options *o, const char *bearer)
{
	struct json *body = doc_of_pair(run, "AuthMethod", o->method);
	const struct json *token;
	const char *secret;

	doc_set_text(run, body, "BearerToken", bearer);
	doc_set(run, body, "Meta", doc_of_pairs(run, o->meta));
	if ((token = doc_ask(run, "POST", "/v1/acl/login", "", body)) == NULL)
		return (run_fail(run, "Error logging in"));
	secret = doc_text(run, token, "SecretID");
	if (user_file_replace(
		o->sink_file, slice_of_text(secret), 0600, &run->why) == ERR_OK)
		return (0);
	run_fail(run, "Error writing token to file sink");
	/* Leave no token behind that nobody has. */
	if (client_set_token(run->client, secret, &run->why) == ERR_OK)
		logout(run);
	return (1);
}

static int
login_work(struct run *run, const void *options)
{
	const struct acl_options *o = options;
	struct buf content = { 0 };
	struct slice bearer;
	enum err err;

	if (run->argc > 0)
		return (say_error("Should have no non-flag arguments."));
	if (!option_given(o->method))
		return (option_missing("method"));
	if (!option_given(o->sink_file))
		return (option_missing("token-sink-file"));
	if (!option_given(o->bearer_file))
		return (option_missing("bearer-token-file"));
	err = user_file_read_text(o->bearer_file, &content, &run->why);
	bearer = slice_trim_space(slice_of_text(run_keep(run, &content)));
	if (err != ERR_OK)
		return (say_error("%s", buf_text(&run->why)));
	if (bearer.size == 0)
		return (
		    say_error("No bearer token found in %s", o->bearer_file));
	if (!run_connect(run, &o->client))
		return (1);
	folders_make_above(o->sink_file);
	return (login(run, o, arena_text(&run->arena, bearer)));
}

static int
logout_work(struct run *run, const void *options)
{
	const struct acl_options *o = options;

	if (run->argc > 0)
		return (say_error("Should have no non-flag arguments."));
	return (run_connect(run, &o->client) ? logout(run) : 1);
}

/* clang-format off */
OBJECT_COMMAND(login_spec, NULL, login_work,
    "login [options]",
    "Logs in with an auth method, which exchanges a bearer token for a new ACL "
    "token. Needs -method, -bearer-token-file and -token-sink-file.",
    TEXT_FLAG("method", method, "Name of the auth method."),
    TEXT_FLAG("type", type,
    "Type of the auth method. This flag is accepted, but has no effect."),
    TEXT_FLAG("bearer-token-file", bearer_file,
    "File that contains the bearer token to log in with."),
    TEXT_FLAG("token-sink-file", sink_file,
	"File to which the secret of the new token is written. Only your user "
	"can read the file."),
    ACL_FLAG(PAIRS, "meta", meta, "value",
	"Metadata to add to the token's description, as KEY=VALUE. May be "
	"repeated."))

ACL_COMMAND(logout_spec, NULL, logout_work,
    "logout [options]",
    "Deletes the token with which you call this command. It must have been "
    "created by a login.")
/* clang-format on */
