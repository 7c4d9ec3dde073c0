/* trial.h - plays a plan in a child process, and shrinks one that fails. */
#ifndef SIM_GENERATED_TRIAL_H
#define SIM_GENERATED_TRIAL_H

#include "base/planted.h"
#include "run.h"

enum trial_output { TRIAL_SILENT, TRIAL_ERRORS, TRIAL_VERBOSE };

struct outcome trial_play(const struct plan *p, enum mk_planted bug, enum trial_output output);
/** Takes from the plan whatever it does not need to fail in the same way. */
void trial_shrink(struct plan *io, struct outcome *io_outcome, enum mk_planted bug);

#endif
