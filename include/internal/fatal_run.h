/* fatal_run.h - tells members why their process has restarted. It is not installed. */
#ifndef INTERNAL_FATAL_RUN_H
#define INTERNAL_FATAL_RUN_H

/** A rule ended the previous process. Call it before any member opens. Members then keep the pauses
 * between their attempts, or two such rules would restart the node in turns without end. */
void mk_note_fatal_run(void);

#endif
