/* Finds and checks the address of this machine; see enroll.h. */
#include <unistd.h>

#include "common/config/config_interfaces.h"
#include "common/config/config_template.h"
#include "enroll.h"

bool
bind_is_local(struct ip ip)
{
	struct sockaddr_storage address;
	socklen_t size = ip_to_socket(ip, 0, &address);
	bool is_bound;
	int fd;

	if (size == 0 || ip_is_any(ip) ||
	    (fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0)) < 0)
		return (false);
	is_bound = bind(fd, (struct sockaddr *)&address, size) == 0;
	close(fd);
	return (is_bound);
}

const char *
bind_check(struct run *run, const char *given)
{
	struct ip ip = ip_unmap(ip_parse(slice_of_text(given)));

	if (bind_is_local(ip))
		return (arena_text(&run->arena, ip_text(ip, &run->arena)));
	say_error("-bind must be one IP address of this machine");
	return (NULL);
}

static const struct interface_list *
interfaces_of(struct run *run)
{
	struct interface_list *all = arena_alloc(&run->arena, sizeof(*all));

	interfaces_read(all);
	return (all);
}

/* Unlike the agent, this never takes a loopback address, which no second
 * machine could reach. */
const char *
bind_detect(struct run *run)
{
	const struct interface_list *all = interfaces_of(run);
	const char *only = NULL, *choices = "";
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct interface *one = &all->items[i];

		if (!(one->flags & IFF_UP) || !address_is_forwardable(&one->ip))
			continue;
		choices = run_printf(run, "%s\n    -bind=%s (%s)", choices,
		    one->ip.text, one->name);
		if (interface_is_private(one)) {
			only = one->ip.text;
			count++;
		}
	}
	if (count == 1)
		return (only);
	say_error("This machine has %s. Say with -bind where the other "
		  "machines reach it.%s",
	    count == 0 ? "no private address" : "several private addresses",
	    choices);
	return (NULL);
}

/* A cloud or DHCP may give an interface another IPv4 address at the next boot.
 * The template takes the first one, so it ignores any that are added later. */
const char *
bind_lasting(struct run *run, const char *address)
{
	const struct interface_list *all = interfaces_of(run);

	for (size_t i = 0; i < all->count; i++) {
		const struct interface *one = &all->items[i];
		struct buf result = { 0 };
		const char *template;
		enum err err;

		if (strcmp(one->ip.text, address) != 0 ||
		    (one->flags & IFF_LOOPBACK) || !is_host_name(one->name))
			continue;
		template = run_printf(run,
		    "{{ GetAllInterfaces | include \"name\" \"^%s$\" | include "
		    "\"type\" \"ipv4\" | attr \"address\" }}",
		    one->name);
		err = config_template_expand(
		    slice_of_text(template), &result, &run->why);
		buf_reset(&run->why);
		if (strcmp(run_keep(run, &result), address) == 0 &&
		    err == ERR_OK)
			return (template);
	}
	return (address);
}
