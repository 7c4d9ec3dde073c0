/* inquiry.h - what an inquiry (mosaik/conflict.h) takes from a replay. */
#ifndef NODE_PROOF_INQUIRY_H
#define NODE_PROOF_INQUIRY_H

#include "collections/dossier.h"

/** Lent from arena; its runs may be more and longer than a file's. */
struct mk_dossier mk_replay_dossier(const struct mk_replay *r, struct mk_arena *arena);
/** The member's evidence files, also those set aside, each after its u32le length; lent. */
struct mk_bytes mk_replay_conflicts(const struct mk_replay *r);

#endif
