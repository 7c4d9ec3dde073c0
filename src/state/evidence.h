/* evidence.h - what evidence.c offers to its wrapper alone (mosaik/evidence.h). */
#ifndef STATE_EVIDENCE_H
#define STATE_EVIDENCE_H

#include <mosaik/evidence.h>

/** Forgets the deployment whose newest certificate is the oldest. One that has certified two
 * histories stays, or it would be trusted again. False: all have. */
bool mk_evidence_book_forget_oldest(struct mk_evidence_book *b);

#endif
