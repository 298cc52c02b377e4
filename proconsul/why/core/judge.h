/* The state of one report_of(), which the files of this folder share. */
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

/* Add a finding that keeps something out. The pointer lasts until the next. */
struct finding *finding_add(
    struct judge *, enum cause, struct slice text, struct slice advice);
/* The same about a row, whose name is put before the text. */
struct finding *finding_add_row(struct judge *, enum cause,
    const struct check_service_node *, struct slice text, struct slice advice);
/* The same for a cause that keeps all out. */
void finding_block(
    struct judge *, enum cause, struct slice text, struct slice advice);
void finding_add_unknown(struct judge *, struct slice text);
/* Put the findings into the report. */
void findings_collect(struct judge *);

/* --- The steps, in their order. --- */

void judge_agent(struct judge *); /* agent.c */
void judge_token(struct judge *); /* token.c */
/* Returns false, after adding the findings, if DNS may not read the row. */
bool judge_token_row(struct judge *, const struct check_service_node *);
void judge_rows(struct judge *);     /* rows.c */
void judge_sync(struct judge *);     /* agent.c */
void judge_troubled(struct judge *); /* troubled.c */
void judge_name(struct judge *);     /* name.c */
/* Returns the verdict, given the one that the catalog suggests. */
struct slice judge_answer(struct judge *, struct slice expected); /* answer.c */
void judge_files(struct judge *);				  /* agent.c */

#endif
