/* Checks the lines of cloud auto-join; see config_check.h. */
#include "cloud_line.h"
#include "config_check_parts.h"

static size_t
lines_count(const struct slice_list *list)
{
	size_t count = 0;

	for (size_t i = 0; i < list->count; i++)
		count += cloud_line_is(list->items[i]);
	return (count);
}

bool
config_has_cloud(const struct config *config)
{
	return (lines_count(&config->keys.retry_join) > 0 ||
		lines_count(&config->keys.retry_join_wan) > 0);
}

static enum err
line_check(struct check *c, const char *key, struct slice text)
{
	struct arena arena = { 0 };
	struct buf why = { 0 };
	struct cloud_line line;
	enum err err = cloud_line_parse(text, &arena, &line, &why);

	if (err == ERR_UNAVAILABLE)
		buf_printf(c->why, "%s is not supported by proconsul yet: %s",
		    key, buf_text(&why));
	else if (err != ERR_OK)
		buf_printf(c->why, "%s: %s", key, buf_text(&why));
	else if (line.ignored != NULL)
		config_sources_warn(c->sources, "%s: provider %s ignores %s",
		    key, line.provider, line.ignored);
	arena_wipe(&arena);
	buf_deinit(&why);
	return (err == ERR_OK ? ERR_OK : ERR_INVALID);
}

static enum err
list_check(struct check *c, const char *key, const struct slice_list *list)
{
	if (lines_count(list) > CLOUD_LINES_MAX) {
		buf_printf(c->why, "%s: more than the limit of %d providers",
		    key, CLOUD_LINES_MAX);
		return (ERR_INVALID);
	}
	for (size_t i = 0; i < list->count; i++)
		if (cloud_line_is(list->items[i]) &&
		    line_check(c, key, list->items[i]) != ERR_OK)
			return (ERR_INVALID);
	return (ERR_OK);
}

enum err
config_check_cloud(struct check *c)
{
	const struct config_keys *k = &c->config->keys;

	if (list_check(c, "retry_join", &k->retry_join) != ERR_OK)
		return (ERR_INVALID);
	return (list_check(c, "retry_join_wan", &k->retry_join_wan));
}
