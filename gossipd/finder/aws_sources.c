/*
 * Reads the settings of the provider aws, and chooses the source of credentials
 * in the order of Amazon's library for Go. A source that is incomplete, or
 * needs what is not built, is passed over as in Consul, since its files and
 * variables are often meant for other programs. A warning then names the
 * identity that is used. If Amazon refuses that one, no other is tried.
 */
#include <curl/curl.h>
#include <string.h>
#include <strings.h>

#include "aws.h"
#include "common/base/ip.h"
#include "common/config/cloud_value.h"

/* Set a base address from its key in the line, or else from a variable. If
 * neither is given, *url stays. */
static bool
base_read(struct lookup *lookup, const char *key, const char *value,
    const char *variable, const char **url)
{
	const char *name = value != NULL ? key : variable;
	int size;

	if (value == NULL && variable != NULL)
		value = lookup_variable(lookup, variable);
	if (value == NULL)
		return (true);
	if (!cloud_value_is_url(value))
		return (lookup_fail(
		    lookup, "%s must begin with https:// or http://", name));
	for (size = (int)strlen(value); value[size - 1] == '/';)
		size--;
	*url = lookup_text(lookup, "%.*s", size, value);
	return (true);
}

/* Returns whether a variable is "true", in any case. */
static bool
switch_read(struct lookup *lookup, const char *variable)
{
	const char *value = lookup_variable(lookup, variable);

	if (value == NULL || strcasecmp(value, "false") == 0)
		return (false);
	if (strcasecmp(value, "true") == 0)
		return (true);
	lookup_warn(lookup,
	    "%s is neither true nor false, so it is treated as false",
	    variable);
	return (false);
}

/* Returns whether a key has both its parts. Half a key gets a warning. */
static bool
key_is_whole(struct aws *aws, struct aws_key key)
{
	if ((key.id == NULL) != (key.secret == NULL))
		lookup_warn(aws->lookup,
		    "the credentials from %s are missing the %s", aws->source,
		    key.id == NULL ? "access key ID" : "secret access key");
	return (key.id != NULL && key.secret != NULL);
}

static bool
web_identity_prepare(struct aws *aws, const char *path)
{
	struct lookup *lookup = aws->lookup;
	const char *role = lookup_variable(lookup, "AWS_ROLE_ARN");
	const char *name = lookup_variable(lookup, "AWS_ROLE_SESSION_NAME");
	struct slice token;

	if (role == NULL)
		return (
		    lookup_fail(lookup, "AWS_WEB_IDENTITY_TOKEN_FILE is set, "
					"so AWS_ROLE_ARN must be set too"));
	if (!lookup_file(lookup, path, &token))
		return (false);
	aws->source = "the web identity token";
	aws->fetch = aws_fetch_web_identity;
	aws->web_identity_form = lookup_text(lookup,
	    "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
	    "&RoleArn=%s&RoleSessionName=%s&WebIdentityToken=%s",
	    lookup_escape(lookup, role),
	    lookup_escape(lookup, name != NULL ? name : "proconsul"),
	    lookup_escape(lookup, lookup_secret(lookup, token)));
	return (true);
}

/* A file that cannot be used adds nothing to the profile. */
static void
profile_file_read(struct lookup *lookup, const char *variable,
    const char *in_home, struct aws_profile *profile)
{
	const char *path = lookup_variable(lookup, variable), *fault;
	struct aws_profile extended = *profile;
	struct slice file;

	if (path == NULL)
		path = lookup_home_file(lookup, in_home);
	if (path == NULL || strcmp(path, "/dev/null") == 0)
		return;
	if (!lookup_file(lookup, path, &file))
		lookup_pass_over(lookup);
	else if ((fault = aws_profile_read(lookup, file, &extended)) != NULL)
		lookup_warn(lookup, "cannot use %s: %s", path, fault);
	else
		*profile = extended;
}

/* Returns whether the profile has a key. The file `config` is read as well,
 * because a role that is named there must not be passed over in silence. */
static bool
profile_key_find(struct aws *aws, struct aws_key *key)
{
	struct lookup *lookup = aws->lookup;
	const char *name = lookup_variable(lookup, "AWS_PROFILE");
	struct aws_profile profile = { .name = name ? name : "default" };
	bool has_key;

	profile_file_read(lookup, "AWS_CONFIG_FILE", ".aws/config", &profile);
	profile_file_read(lookup, "AWS_SHARED_CREDENTIALS_FILE",
	    ".aws/credentials", &profile);
	aws->source = lookup_text(lookup, "the profile %s", profile.name);
	has_key = key_is_whole(aws, profile.key);
	if (profile.has_role || (profile.lacking != NULL && !has_key))
		lookup_warn(lookup,
		    "the AWS profile %s uses %s, which proconsul does not "
		    "support",
		    profile.name,
		    profile.has_role ? "role_arn" : profile.lacking);
	else if (name != NULL && !has_key)
		lookup_warn(lookup,
		    "the profile %s, which AWS_PROFILE selects, %s", name,
		    profile.is_found
			? "has no key"
			: "is not in the AWS credentials or config file");
	*key = profile.key;
	return (has_key);
}

/* Returns whether a URL has TLS, or names loopback or the agent of ECS or EKS.
 * libcurl parses it, so that the host is the one that will be asked. */
static bool
is_container_url(const char *text)
{
	static const char *const hosts[] = { "localhost", "[::1]",
		"169.254.170.2", "169.254.170.23", "[fd00:ec2::23]" };
	CURLU *url = curl_url();
	char *host = NULL;
	bool is_allowed = strncmp(text, "https://", 8) == 0;

	if (url != NULL && strncmp(text, "http://", 7) == 0 &&
	    curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
	    curl_url_get(url, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
		struct ip ip = ip_parse(slice_of_text(host));

		is_allowed = ip.size == IP_V4_BYTES && ip.bytes[0] == 127;
		for (size_t i = 0; i < COUNT_OF(hosts); i++)
			is_allowed |= strcasecmp(host, hosts[i]) == 0;
	}
	curl_free(host);
	curl_url_cleanup(url);
	return (is_allowed);
}

static bool
container_token_read(struct aws *aws)
{
	struct lookup *lookup = aws->lookup;
	const char *token =
	    lookup_variable(lookup, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
	const char *path =
	    lookup_variable(lookup, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	struct slice text = slice_of_text(token != NULL ? token : "");

	if (path != NULL && !lookup_file(lookup, path, &text))
		return (false);
	if (text.size > 0)
		aws->container_header = lookup_text(
		    lookup, "Authorization: %s", lookup_secret(lookup, text));
	return (true);
}

/* Choose the container's role, or else the instance's. */
static bool
role_prepare(struct aws *aws)
{
	struct lookup *lookup = aws->lookup;
	const char *base = "http://169.254.170.2";
	const char *path =
	    lookup_variable(lookup, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	const char *url =
	    lookup_variable(lookup, "AWS_CONTAINER_CREDENTIALS_FULL_URI");

	if (path == NULL && url == NULL) {
		aws->source = "the instance's role";
		aws->fetch = aws_fetch_instance;
		return (true);
	}
	if (path != NULL && path[0] != '/')
		return (lookup_fail(lookup, "AWS_CONTAINER_CREDENTIALS_"
					    "RELATIVE_URI must begin with /"));
	if (path == NULL && !is_container_url(url))
		return (lookup_fail(lookup,
		    "AWS_CONTAINER_CREDENTIALS_FULL_URI must use "
		    "https, unless its host is a loopback address or "
		    "the ECS or EKS credentials endpoint"));
	if (!base_read(lookup, "container_endpoint",
		lookup->line.container_endpoint, NULL, &base))
		return (false);
	aws->source = "the container's role";
	aws->fetch = aws_fetch_container;
	aws->container_url =
	    path ? lookup_text(lookup, "%s%s", base, path) : url;
	return (container_token_read(aws));
}

static bool
source_choose(struct aws *aws)
{
	struct lookup *lookup = aws->lookup;
	const struct cloud_line *line = &lookup->line;
	const char *path =
	    lookup_variable(lookup, "AWS_WEB_IDENTITY_TOKEN_FILE");
	struct aws_key key = { line->access_key_id, line->secret_access_key,
		line->session_token };

	aws->source = "the retry_join entry";
	if (key.id == NULL) {
		aws->source = "the environment";
		key.id = lookup_variable(lookup, "AWS_ACCESS_KEY_ID");
		key.secret = lookup_variable(lookup, "AWS_SECRET_ACCESS_KEY");
		key.token = lookup_variable(lookup, "AWS_SESSION_TOKEN");
	}
	if (key_is_whole(aws, key))
		return (aws_key_set(aws, key));
	if (path != NULL) {
		if (web_identity_prepare(aws, path))
			return (true);
		lookup_pass_over(lookup);
	}
	if (profile_key_find(aws, &key))
		return (aws_key_set(aws, key));
	return (role_prepare(aws));
}

void *
aws_prepare(struct lookup *lookup)
{
	struct aws *aws = arena_alloc(&lookup->arena, sizeof(*aws));

	aws->lookup = lookup;
	aws->region = lookup->line.region;
	aws->metadata_url = "http://169.254.169.254";
	if (!base_read(lookup, "endpoint", lookup->line.endpoint,
		"AWS_ENDPOINT_URL_EC2", &aws->ec2_url) ||
	    !base_read(
		lookup, NULL, NULL, "AWS_ENDPOINT_URL_STS", &aws->sts_url) ||
	    !base_read(lookup, NULL, NULL, "ECS_CONTAINER_METADATA_URI_V4",
		&aws->task_url) ||
	    !base_read(lookup, NULL, NULL, "AWS_EC2_METADATA_SERVICE_ENDPOINT",
		&aws->metadata_url))
		return (NULL);
	if (switch_read(lookup, "AWS_EC2_METADATA_DISABLED"))
		aws->metadata_url = NULL;
	aws->is_fips = switch_read(lookup, "AWS_USE_FIPS_ENDPOINT");
	aws->is_dual_stack = switch_read(lookup, "AWS_USE_DUALSTACK_ENDPOINT");
	if (!source_choose(aws))
		return (NULL);
	if (lookup->warning_count > 0)
		lookup_warn(lookup,
		    "cloud auto-join uses the credentials from %s",
		    aws->source);
	return (aws);
}
