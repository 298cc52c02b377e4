/* Connects to a server's HTTPS with the key of the CA; see enroll.h. */
#include <errno.h>
#include <sys/mman.h>

#include "common/base/file.h"
#include "enroll.h"
#include "proconsul/lib/files.h"

/* Returns a path with this content, which lasts until the process ends. */
static const char *
path_of_memory(struct run *run, struct slice content)
{
	int fd = memfd_create("enroll", MFD_CLOEXEC);

	if (fd >= 0 && file_write_open(fd, content))
		return (run_printf(run, "/proc/self/fd/%d", fd));
	errno_put(&run->why, errno);
	return (NULL);
}

/* An address is a whole URL, or a host that has the usual port. */
static const char *
url_of(struct run *run, const char *address)
{
	if (strstr(address, "://") != NULL)
		return (address);
	return (run_printf(run,
	    strchr(address, ':') != NULL ? "https://[%s]:" INIT_HTTPS_PORT
					 : "https://%s:" INIT_HTTPS_PORT,
	    address));
}

bool
server_connect(struct run *run, struct server_access *a)
{
	const struct order order = { HOLDER_CLI, a->datacenter, a->domain,
		.validity = { 1, ISSUE_BACKDATE } };
	struct client_options options = {
		.http_addr = url_of(run, a->address),
		.ca_file = a->ca_file,
		.tls_server_name = run_printf(
		    run, "server.%s.%s", order.datacenter, order.domain),
	};
	struct pem_pair pair;

	if (a->key_file == NULL &&
	    (issue_certificate(&a->authority, &order, &run->arena, &pair,
		 &run->why) != ERR_OK ||
		(a->cert_file = path_of_memory(run, pair.certificate)) ==
		    NULL ||
		(a->key_file = path_of_memory(run, pair.key)) == NULL))
		return (false);
	options.client_cert = a->cert_file;
	options.client_key = a->key_file;
	client_free(run->client);
	return ((run->client = client_new(&options, &run->why)) != NULL);
}
