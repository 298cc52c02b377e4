/*
 * Returns the free pages of the heap to the kernel.
 *
 * Why      an agent has eight small processes, most of which sleep, and free()
 *          keeps most of what their start or a burst of work has used
 * Threads  any; other threads are only slowed down a little
 */
#ifndef COMMON_TRIM_H
#define COMMON_TRIM_H

/* Memory is trimmed TRIM_AFTER_S seconds after the start, and then every
 * TRIM_EVERY_S seconds if the event loop made fewer than TRIM_TURNS_MAX
 * turns. */
#define TRIM_AFTER_S   3
#define TRIM_EVERY_S   60
#define TRIM_TURNS_MAX 2000

void trim_memory(void);

#endif
