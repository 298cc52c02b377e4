/*
 * Decides whether the files of the configuration are accepted. They are if each
 * daemon could start with them, as far as that is known beforehand.
 */
#ifndef PROCONSUL_ACCEPTANCE_H
#define PROCONSUL_ACCEPTANCE_H

#include "accepted.h"

/* Read the files and those of TLS, and save them in the record. If they are
 * refused, this returns NULL and changes only `refusal`. */
MUST_CHECK struct config *acceptance_try(struct accepted *);

#endif
