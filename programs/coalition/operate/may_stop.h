/* may_stop.h - whether a node's committees can go on without it.
 *
 * It starts from the node's own status, and reads none of its organisms' files. So it also works
 * while their program is missing or broken, and runs no code of theirs. */
#ifndef PROGRAMS_MAY_STOP_H
#define PROGRAMS_MAY_STOP_H

#include "program.h"

/** `committee --may-stop NODE`. Without `waits` it asks once. An exit status. */
int may_stop_command(const char *node, bool waits, uint32_t timeout_ms, bool json);
/** Before the node in that directory is stopped: warns of each committee that will stop with it. */
void may_stop_warn(const char *dir, bool restarts);

#endif
