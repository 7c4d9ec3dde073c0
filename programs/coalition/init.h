/* init.h - running as the first process of a container. */
#ifndef PROGRAMS_INIT_H
#define PROGRAMS_INIT_H

/** As process 1 it forks, and returns only in the child. Otherwise it does nothing. */
void init_if_first(void);

#endif
