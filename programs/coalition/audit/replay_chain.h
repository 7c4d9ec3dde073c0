/* replay_chain.h - follows retirement markers from one replayed log to the next. */
#ifndef PROGRAMS_REPLAY_CHAIN_H
#define PROGRAMS_REPLAY_CHAIN_H

#include "replay_evidence.h"

/** One object for each retired deployment: component, deployment, replacement (a stable id, or
 * null) and next (its deployment, if that log is at hand; else null). Given. */
json_t *chain_follow(const struct replayed *v, size_t n);
void chain_print(const json_t *chain);

#endif
