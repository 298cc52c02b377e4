/* The release of this program, from the first line of conf/debian/changelog. */
#ifndef COMMON_RELEASE_H
#define COMMON_RELEASE_H

const char *release_text(void); /* "1.8.7+7" */

#endif
