/*
 * Gives answers the members and words of today's Consul (consul_version).
 *
 * Tests  tests/compat/newer.py
 */
#ifndef HTTPD_TODAY_H
#define HTTPD_TODAY_H

#include "common/config/today.h"
#include "respond.h"

/* Print the empty members of today's Consul; call it before workers start. */
void today_show_blanks(const struct config *);
/* Reword the text of an error, and complete that of a refusal. */
void today_reword(const struct config *, struct response *);

#endif
