/* Starts the parent that a command has named; see parent.h. */
#include "parent.h"
#include "common/base/wiring.h"
#include "common/log/log.h"

int
parent_main(const struct invocation *invocation)
{
	switch (invocation->parent) {
	case PARENT_launcher:
		return (launcher_main(invocation));
	case PARENT_reader:
		return (reader_main(invocation));
	case PARENT_keeper:
		return (keeper_main(invocation));
	default:
		fatal(PARENT_PROGRAM
		    " is from an older release than the `proconsul` command "
		    "that started it: install both from the same release");
	}
}
