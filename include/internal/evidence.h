/* evidence.h - evidence of a map's earlier changes. It is not installed. */
#ifndef INTERNAL_EVIDENCE_H
#define INTERNAL_EVIDENCE_H

#include <mosaik/evidence.h>

/** As mk_evidence_feed_open(), but a keyed surface also begins behind `after`. If the next commit
 * is no longer retained, that surface is followed from its present state on. */
int mk_evidence_feed_resume(struct mk_bond *b, struct mk_evidence_feed **ret,
                            const struct mk_evidence_surface *surface, uint64_t after,
                            const struct mk_id *after_commit,
                            const struct mk_evidence_feed_cbs *cbs, void *owner);

#endif
