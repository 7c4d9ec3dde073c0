/* scheduling.h - processors and thread priorities, on the systems of os.h. Not installed. */
#ifndef INTERNAL_SCHEDULING_H
#define INTERNAL_SCHEDULING_H

/** How many the calling thread may run on; at least 1. */
unsigned mk_os_processors(void);
/** The calling thread gives way to others from now on, if the system allows that. */
void mk_os_lower_priority(void);

#endif
