/* Loads SQLite. See sqlite_library.h. */
#define SQLITE_NAMES_PLAIN
#include "sqlite_library.h"

#include "common/base/library.h"

struct sqlite_library sqlite_library; /* global, like linked functions */

bool
sqlite_library_load(struct buf *why)
{
	static const struct library_function functions[] = {
#define X(name) LIBRARY_FUNCTION(name, struct sqlite_library, name)
		SQLITE_FUNCTIONS(X)
#undef X
	};
	struct sqlite_library *l = &sqlite_library;

	if (!l->is_loaded)
		l->is_loaded = library_load("libsqlite3.so.0", functions,
				   COUNT_OF(functions), l, why) == ERR_OK;
	return (l->is_loaded);
}
