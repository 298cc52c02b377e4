/* The tables of the parents' messages; see messages.h. */
#include "messages.h"
#include "common/config/config_secrets.h"
#include "common/log/log.h"

#define X(name, TABLE) \
	const struct fields_row name##_rows[] = FIELDS_ROWS(name, TABLE);
PARENT_MESSAGES(X)
#undef X

bool
agent_settings_read(struct slice bytes, struct agent_settings *settings,
    struct parsed_files *parsed)
{
	return (fields_read(agent_settings_rows, bytes, settings) &&
		settings->log_level >= 0 &&
		settings->log_level <= LOG_LEVEL_NONE &&
		fields_read(parsed_files_rows, settings->parsed_files, parsed));
}

enum err
parsed_files_narrow(const struct parsed_files *parsed, enum daemon_id id,
    struct buf *out, struct buf *why)
{
	struct slice list = parsed->patches, patches;

	for (enum daemon_id at = 0; fields_list_next(&list, &patches); at++)
		if (at == id &&
		    config_secrets_narrow(parsed->trees, patches, out))
			return (ERR_OK);
	return (FAIL(why, ERR_CORRUPT, RESULT_IS_DAMAGED));
}
