/* How the reply to a restore tells the user what it has kept. */
#ifndef COMMON_AMENDED_LINE_H
#define COMMON_AMENDED_LINE_H

/* Each such line begins with one of these. */
#define AMENDED_PREFIX	      "Enrollment: "
#define AMENDED_SHARED_PREFIX "Shared services: "

#endif
