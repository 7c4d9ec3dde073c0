/* interrupt.h - blocking waits that the embedding program can end (mosaik/embed.h). */
#ifndef NODE_INTERRUPT_H
#define NODE_INTERRUPT_H

#include "node/network.h"

/** Runs the loop until the wait is done or the time is over. True: the program ended it before. */
bool mk_wait_interrupted(struct mk_network *n, struct mk_wait *w, uint32_t timeout_ms);

#endif
