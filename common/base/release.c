/* The only file that is compiled anew for each release; see release.h. */
#include "release.h"

const char *
release_text(void)
{
	return (PROCONSUL_RELEASE);
}

const char *
release_date(void)
{
	return (PROCONSUL_RELEASED);
}
