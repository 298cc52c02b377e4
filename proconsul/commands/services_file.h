/* Services defined in configuration files, for register and deregister. */
#ifndef PROCONSUL_SERVICES_FILE_H
#define PROCONSUL_SERVICES_FILE_H

#include "common/model/rpc_types.h"
#include "proconsul/lib/command.h"

struct services_file {
	struct service_definition *items;
	size_t count;
};

/* Read the services that the arguments (files, folders) define. All else in
 * them is checked as the agent does it, and ignored. Prints an error and
 * returns false if a file is wrong. */
MUST_CHECK bool services_file_read(struct run *, struct services_file *);
/* Append to run->why, with which the agent has refused the service of this
 * index, where the mistake is in its file. `is_certain` says that the refusal
 * is about the definition, even if no fault of it is found. */
void services_file_blame(struct run *, size_t index, bool is_certain);
/* Print a warning for each setting of a proxy or sidecar that has no effect. */
void services_warn_ignored(struct run *, const struct service_definition *);
/* Print the body for /v1/agent/service/register. */
void services_body(const struct service_definition *, struct buf *);
/* The ID, or the name if there is none. */
struct slice services_id(const struct service_definition *);

#endif
