/* conflict.h - evidence that a committee signed two histories, and who did
 * (docs/how-to/auditors.md, "Judge a conflict").
 *
 * An inquiry collects signed statements and whatever connects them, from anybody: it believes only
 * signatures and hashes. It needs no network.
 *
 *     struct mk_inquiry *q = mk_inquiry_new();
 *     mk_inquiry_add(q, one, &fault);
 *     mk_inquiry_add(q, other, &fault);
 *     mk_inquiry_judge(q, &conflict, &reference, &fault);
 *     mk_inquiry_free(q);
 *
 * A member that ran twice, lost its disk or was restored from an older copy looks like a liar. */
#ifndef MOSAIK_CONFLICT_H
#define MOSAIK_CONFLICT_H

#include <mosaik/key.h>
#include <mosaik/trust.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_inquiry;
struct mk_network;
struct mk_reference;
struct mk_replay;

#define MK_CONFLICT_NAMED_MAX 64u
#define MK_CONFLICTS_MAX 8u /* that a member keeps of one component */

/** By rising weight. */
enum mk_finding {
    MK_FINDING_NONE,
    MK_FINDING_UNDECIDED,    /* it takes the commits or entries between two statements */
    MK_FINDING_EQUIVOCATION, /* a member signed two heads of one index, and one has no quorum */
    MK_FINDING_FORK,         /* quorums signed two statements that exclude each other */
};

/** Of a member that signed both sides, by rising weight. */
enum mk_blame {
    MK_BLAME_CLEARED = 1, /* it crossed over by a snapshot that others had sealed */
    MK_BLAME_UNSURE,      /* it says that it did, and the entries that would show it are missing */
    MK_BLAME_GUILTY,      /* nothing in the inquiry excuses it; its own store may */
};

struct mk_conflict {
    enum mk_finding finding;
    char what[200]; /* the weightiest pair of statements, in words */
    struct mk_conflict_signer {
        struct mk_peer peer;
        enum mk_blame blame;
    } signers[MK_CONFLICT_NAMED_MAX];
    size_t n_signers;
    size_t counted, ignored; /* statements with enough good signatures, and the others */
};
/** 0: that peer did not sign both sides. */
enum mk_blame mk_conflict_blame(const struct mk_conflict *c, const struct mk_peer *peer);

/** An empty one. */
struct mk_inquiry *mk_inquiry_new(void);
void mk_inquiry_free(struct mk_inquiry *q); /* NULL is fine */
/** Copies a member's evidence file, a proof (proof.h), or the bytes of one Certificate, Sealed or
 * RosterChange. MK_EMALFORMED: it is none of these. */
int mk_inquiry_add(struct mk_inquiry *q, struct mk_bytes file, struct mk_fault *reterr);
/** Copies what a member's store holds (replay.h): its evidence, its newest statements, the commits
 * and entries that lead to them, and the snapshots that it took from others. */
void mk_inquiry_add_store(struct mk_inquiry *q, const struct mk_replay *r);
/** The deployment of the first statement, and the component that the first proof names (ZERO:
 * there is no proof). false: it holds no statement. */
bool mk_inquiry_subject(const struct mk_inquiry *q, struct mk_id *ret_deployment,
                        struct mk_id *ret_stable_id);
/** Sets every statement against every other. The first roster is the anchor's, or that of a
 * Deployment which the anchor's operator signed and a proof carries. MK_EINVALID: there is none. */
int mk_inquiry_judge(const struct mk_inquiry *q, struct mk_conflict *ret,
                     const struct mk_reference *anchor, struct mk_fault *reterr);

/** Appends the i-th evidence file of the member at address. `by` is the operator's key or a
 * member's, and need not be the network's. Blocks. MK_ENOTFOUND: it has no more; MK_EREFUSED,
 * MK_EUNREACHABLE, MK_ETIMEDOUT. */
int mk_node_conflict_fetch(struct mk_network *n, struct mk_buf *out, struct mk_str address,
                           const struct mk_id *deployment, unsigned i, const struct mk_key *by,
                           uint32_t timeout_ms, struct mk_fault *reterr);
/** That member reports its present evidence no more, and keeps the files. It takes the member's own
 * key, or the operator's where every member is trusted. Errors as above. */
int mk_node_conflicts_set_aside(struct mk_network *n, struct mk_str address,
                                const struct mk_id *deployment, const struct mk_key *by,
                                uint32_t timeout_ms, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CONFLICT_H */
