/* How the reply to a restore tells the user what was kept for enrollment. */
#ifndef COMMON_AMENDED_LINE_H
#define COMMON_AMENDED_LINE_H

/* Each such line begins with this. */
#define AMENDED_PREFIX "Enrollment: "

#endif
