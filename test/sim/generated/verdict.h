/* verdict.h - checks what the honest members would tell `doctor`. */
#ifndef SIM_GENERATED_VERDICT_H
#define SIM_GENERATED_VERDICT_H

/** Prints each member's position and verdict in a verbose run. */
void verdict_note(void);
/** No write has completed for a long time, and it takes a liar to cause that. */
void verdict_check_stall(void);

#endif
