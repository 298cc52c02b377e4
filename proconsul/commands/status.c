/* `status`: the daemons, the servers, and what is wrong. */
#include "proconsul/lib/command.h"

int
status_run(int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return (say_error("status is not available"));
}
