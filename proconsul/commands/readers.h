/*
 * `readers`: readers.c asks who reads a name and waits for the watchers, and
 * readers_print.c shows the answer.
 */
#ifndef PROCONSUL_READERS_H
#define PROCONSUL_READERS_H

struct arena;
struct readers_answer;

/* Print the readers, and what the answer does not cover. Callers choose most of
 * the texts, so control characters become blanks. */
void readers_print(struct arena *, const struct readers_answer *);

#endif
