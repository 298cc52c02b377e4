/* Returns unused memory to the kernel; see trim.h. */
#include <malloc.h>

#include "trim.h"

void
trim_memory(void)
{
	(void)malloc_trim(0);
}
