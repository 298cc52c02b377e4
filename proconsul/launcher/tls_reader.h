/*
 * Reads and checks the files of TLS for the daemons; see
 * common/daemon/certificates.h.
 *
 * A child process parses the files, so that this one never loads libssl. That
 * happens only when they have changed.
 */
#ifndef PROCONSUL_TLS_READER_H
#define PROCONSUL_TLS_READER_H

#include "common/daemon/configuration.h"
#include "common/tls/tls_files.h"

/* Check the keys and files of TLS as the daemons will. */
MUST_CHECK enum err tls_reader_check(
    const struct config_keys *, struct buf *why);
/* Answer a request with the paths of TLS files. These must be the ones that the
 * configuration of `argv` gives to this daemon, or has given to it earlier. */
MUST_CHECK enum err tls_reader_answer(enum daemon_id, struct slice request,
    int argc, char **argv, struct buf *copy, struct buf *why);

#endif
