/* verdict.h - checks what the honest members would tell `doctor`. */
#ifndef SIM_GENERATED_VERDICT_H
#define SIM_GENERATED_VERDICT_H

/** Prints each member's position and verdict in a verbose run. */
void verdict_note(void);
/** A liar adds its own word to any honest member's, so none may accuse another. */
void verdict_check_accusations(void);
/** Does to each honest member what `doctor` does before it asks. */
void verdict_probe(void);
/** No write has completed for a long time, and it takes the liars to cause that. */
void verdict_check_stall(void);

#endif
