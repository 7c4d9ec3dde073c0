/* succession.h - how one module follows another: the state machine's side of code.h. */
#ifndef ORGANISM_SUCCESSION_H
#define ORGANISM_SUCCESSION_H

#include "organism/code.h"
#include "organism/machine.h"

/** Applies ORGANISM_TAG_APPROVE; `in` is what follows the tag. */
int organism_succession_approve(struct organism_machine *m, struct mk_apply *a,
                                struct mk_reader in);
/** Records the first module, just before `start` runs. */
void organism_succession_start(struct organism_machine *m, struct mk_apply *a);
/** Machine time has moved: begins the module that a quorum approves, if there is one. */
void organism_succession_step(struct organism_machine *m, struct mk_apply *a);

#endif
