/*
 * The steps by which report_of() turns facts into a report, and the state that
 * they share. Each step examines one subject, such as the token or the checks,
 * and adds a finding for each problem that it sees. Only the files of this
 * folder include this header.
 */
#ifndef WHY_JUDGE_H
#define WHY_JUDGE_H

#include "common/model/floor.h"
#include "report.h"

#define SAY(j, ...) arena_printf((j)->arena, __VA_ARGS__)

struct judge {
	const struct facts *facts; /* lent */
	struct arena *arena;	   /* lent */
	struct report report;	   /* without its findings */
	struct {
		struct finding *items;
		size_t count;
	} findings[CAUSE_COUNT];
	/* The names that DNS may not read; none if that is not known. */
	struct why_names denied;
	struct floor floor;   /* as dnsd judges it; not for a query */
	bool is_blocked;      /* DNS gives nothing, whatever the instances */
	bool is_unsure;	      /* DNS may give fewer instances than it seems */
	bool is_partial;      /* ACLs may have hidden rows from the caller */
	bool has_blind_alias; /* DNS was not asked for a name in our domains */
	bool has_dead_end;    /* DNS gives a name that leads to no address */
};

/* --- finding.c --- */

/* Add a finding, marked as one that keeps something out of DNS. The pointer is
 * valid until the next finding is added. */
struct finding *finding_add(
    struct judge *, enum cause, struct slice text, struct slice advice);
/* Add a finding about one row. The names of its instance and node are put
 * before the text. */
struct finding *finding_add_row(struct judge *, enum cause,
    const struct check_service_node *, struct slice text, struct slice advice);
/* Add a finding whose cause keeps every instance out of DNS. */
void finding_block(
    struct judge *, enum cause, struct slice text, struct slice advice);
/* Add a sentence about something that could not be found out. */
void finding_add_unknown(struct judge *, struct slice text);
/* Put the findings into the report, in the order of their causes. */
void findings_collect(struct judge *);

/* --- The steps, in their order. --- */

void judge_agent(struct judge *); /* agent.c */
void judge_token(struct judge *); /* token.c */
/* Returns false, after adding the findings, if DNS may not read the row. */
bool judge_token_row(struct judge *, const struct check_service_node *);
/* Returns the advice that puts a marked row back into traffic (rows.c). */
struct slice judge_mark_cure(
    const struct judge *, const struct check_service_node *);
/* Add the finding for a row that a deployment has marked (deployed.c). */
struct finding *judge_deployed_row(
    struct judge *, const struct check_service_node *, struct slice cure);
void judge_rows(struct judge *);     /* rows.c */
void judge_deployed(struct judge *); /* deployed.c */
void judge_not_run(struct judge *);  /* not_run.c */
void judge_timeline(struct judge *); /* timeline.c */
void judge_copies(struct judge *);   /* copies.c */
void judge_unshared(struct judge *); /* sharing.c */
void judge_sync(struct judge *);     /* agent.c */
void judge_troubled(struct judge *); /* troubled.c */
void judge_served(struct judge *);   /* served.c */
void judge_gateway(struct judge *);  /* gateway.c */
void judge_name(struct judge *);     /* name.c */
/* Returns false, after adding a finding, if these facts have no virtual
 * address. */
bool judge_virtual(struct judge *, const struct facts *); /* virtual.c */
/* Say that the service of these facts is a destination outside the catalog, and
 * how it is reached. */
void judge_destination(
    struct judge *, const struct facts *, bool keeps_out); /* virtual.c */
/* Returns false, after adding findings, if the gateway of the facts sends
 * nothing to this service. Its entries must be known. */
bool judge_gateway_route(struct judge *, struct slice service); /* gateway.c */
/* Returns the final verdict. `expected` follows from the catalog, and the real
 * answer of dnsd overrules it. */
struct slice judge_answer(struct judge *, struct slice expected); /* answer.c */
void judge_files(struct judge *);				  /* agent.c */

#endif
