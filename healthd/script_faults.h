/*
 * Reports scripts that fail, with their user and their last line, as the
 * condition script-fails. Under Consul they had the agent's user, so missing
 * rights are the likely cause. A watch counts if its last run has failed, and a
 * check only if it was also denied access (core/denial.h).
 *
 * Tests  tests/system/catalog/script_rights_test.py
 */
#ifndef HEALTHD_SCRIPT_FAULTS_H
#define HEALTHD_SCRIPT_FAULTS_H

#include "health_types.h"

/* A cause has so much of the name of a check or handler. */
#define SCRIPT_NAME_MAX 96

struct healthd;

/* Append the line that tells of a denial, and the last line, as far as the run
 * has them, in the form of the log's fields. */
void script_faults_put_lines(const struct probe_result *, struct buf *);
/* Note the result of any check, before the core takes it. */
void script_faults_note(struct healthd *, const struct probe_result *);
/* Bring the condition up to date with the checks and these failures of watches.
 */
void script_faults_review(const struct healthd *, struct slice_list of_watches);

#endif
