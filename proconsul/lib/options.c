/* The options of commands that have no flags of their own; see options.h. */
#include "options.h"

static void
client_options_new(void **options)
{
	if (options != NULL)
		*options = xcalloc(1, sizeof(struct client_options));
}

const struct flag *
client_flags(void **options)
{
	static const struct flag flags[] = { CLIENT_FLAGS, FLAGS_END };

	client_options_new(options);
	return (flags);
}

const struct flag *
server_flags(void **options)
{
	static const struct flag flags[] = { CLIENT_FLAGS, SERVER_FLAGS,
		FLAGS_END };

	client_options_new(options);
	return (flags);
}
