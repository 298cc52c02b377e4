/* Reads a profile from the files that Amazon's programs share; see aws.h. */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "aws.h"

/* Remove the white space and then the quotes around a text, in place. */
static char *
bare(char *text)
{
	char *end = text + strlen(text);

	while (isspace((unsigned char)*text))
		text++;
	while (end > text && isspace((unsigned char)end[-1]))
		end--;
	if (end - text >= 2 && strchr("\"'", *text) && end[-1] == *text) {
		text++;
		end--;
	}
	*end = '\0';
	return (text);
}

/* A comment begins with # or ; at the start of a line or after a blank. */
static char *
uncommented(char *line)
{
	for (char *at = line; (at = strpbrk(at, "#;")) != NULL; at++)
		if (at == line || isblank((unsigned char)at[-1])) {
			*at = '\0';
			break;
		}
	return (bare(line));
}

/* The head is [NAME], or [profile NAME] as in the file `config`. */
static bool
is_head_of(char *line, const char *name)
{
	line[strcspn(line, "]")] = '\0';
	line = bare(line + 1);
	if (strncmp(line, "profile", 7) == 0 && isblank((unsigned char)line[7]))
		line = bare(line + 7);
	return (strcmp(line, name) == 0);
}

static void
setting_take(struct aws_profile *profile, const char *name, const char *value)
{
	if (value[0] == '\0')
		return;
	if (strcasecmp(name, "aws_access_key_id") == 0)
		profile->key.id = value;
	else if (strcasecmp(name, "aws_secret_access_key") == 0)
		profile->key.secret = value;
	else if (strcasecmp(name, "aws_session_token") == 0)
		profile->key.token = value;
	else if (strcasecmp(name, "role_arn") == 0)
		profile->has_role = true;
	else if (strncasecmp(name, "sso_", 4) == 0 ||
		 strcasecmp(name, "login_session") == 0 ||
		 strcasecmp(name, "credential_process") == 0)
		profile->lacking = name;
}

const char *
aws_profile_read(
    struct lookup *lookup, struct slice file, struct aws_profile *profile)
{
	char *rest = arena_text(&lookup->arena, file), *line;
	bool has_head = false, is_wanted = false;

	if (strlen(rest) != file.size)
		return ("the file is not plain text; save it as UTF-8");
	while ((line = strsep(&rest, "\r\n")) != NULL) {
		line = uncommented(line);
		if (line[0] == '[') {
			has_head = true;
			is_wanted = is_head_of(line, profile->name);
			profile->is_found |= is_wanted;
		} else if (!has_head && strcasestr(line, "aws_") != NULL) {
			return (
			    "a setting appears before the first profile "
			    "header; add a line such as [default] above it");
		} else if (is_wanted) {
			char *name = strsep(&line, "=:");

			if (line != NULL)
				setting_take(profile, bare(name), bare(line));
			else if (name[0] != '\0')
				return ("a line of the profile is not of the "
					"form NAME = VALUE");
		}
	}
	return (NULL);
}
