/* evidence.h - evidence for runs of commits of any length. It is not installed. */
#ifndef INTERNAL_EVIDENCE_H
#define INTERNAL_EVIDENCE_H

#include <mosaik/evidence.h>

/** The hash of commit `index`, which continues `before`. */
struct mk_id mk_chain_link_hash(const struct mk_id *before, uint64_t index,
                                const struct mk_chain_link *link);
/** The part of mk_evidence_resolve() that verifies e's record, chain and certificate, with the same
 * errors. The caller compares the head with what it expects. */
[[nodiscard]] int mk_evidence_verify_head(struct mk_evidence_book *b,
                                          const struct mk_evidence_anchor *anchor,
                                          const struct mk_exhibit *e, struct mk_fault *reterr);

struct mk_burst_commit {
    struct mk_id hash;
    struct mk_chain_link link;
    struct mk_bytes payload;
    bool marker;
    bool omitted; /* the burst was too large to keep this payload; read it again later */
    bool erased;  /* it has no payload, and never will */
};

/** Consecutive verified commits, of which the last is the certified head. */
struct mk_burst {
    uint64_t first; /* the index of v[0] */
    struct mk_id before;
    struct mk_burst_commit *v;
    size_t n, bytes; /* bytes: of memory */
    /** What all exhibits of these commits share: member, surface, record, chain and certificate. */
    struct mk_exhibit shared;
    struct mk_arena arena;
};
void mk_burst_free(struct mk_burst *b); /* NULL is fine */

/** As mk_evidence_feed_open(), but no retained commit is left out, and a keyed surface also begins
 * behind `after`. `burst` takes the place of cbs->evidence, and is given each burst. The
 * bond may move to a successor that keeps the state, which the owner must prove (carry.h). */
int mk_evidence_feed_bursts(struct mk_bond *b, struct mk_evidence_feed **ret,
                            const struct mk_evidence_surface *surface, uint64_t after,
                            const struct mk_id *after_commit,
                            const struct mk_evidence_feed_cbs *cbs,
                            void (*burst)(struct mk_evidence_feed *g, struct mk_burst *burst),
                            void *owner);

/** As `after` of mk_evidence_feed_open(): only later commits, or else the retirement marker. A
 * freed deployment still gives that. */
#define MK_EVIDENCE_NEWEST UINT64_MAX

#endif
