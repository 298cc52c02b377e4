/* `connect redirect-traffic`, which is refused by name. */
#include "proconsul/lib/command.h"

static int
redirect_work(struct run *run UNUSED, const void *options UNUSED)
{
	return (say_error("connect redirect-traffic (Consul 1.10) is not "
			  "supported by proconsul: it asks for transparent "
			  "proxies"));
}

const struct command_spec connect_redirect_spec = {
	.usage = "connect redirect-traffic",
	.about = "Is refused, because no proxy is transparent.",
	.work = redirect_work,
};
