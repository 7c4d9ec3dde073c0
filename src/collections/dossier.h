/* dossier.h - signed statements, what connects them, and their judge (spec/trust.md, "Evidence").
 * Pure. */
#ifndef COLLECTIONS_DOSSIER_H
#define COLLECTIONS_DOSSIER_H

#include "collections/seal.h"
#include "simplex/wire.h"

#include <mosaik/conflict.h>
#include <mosaik/evidence.h>

#define MK_DOSSIER_MAGIC "mosaik.conflict.v1\n" /* a file is this text, then pc(Dossier) */
#define MK_DOSSIER_MAX (900u << 10)             /* bytes of a member's file: it fits a message */
#define MK_DOSSIER_STATEMENTS_MAX 80u
#define MK_DOSSIER_CHAIN_MAX 1024u
#define MK_DOSSIER_RUNS_MAX 4u
#define MK_DOSSIER_CROSSINGS_MAX 128u
#define MK_RUN_MAX 10000u /* links */

/** Equal votes of Simplex: a certificate, or a single one. The first three fields give the
 * instance. */
#define MK_SIGNED_VOTES_TABLE(F, S)  \
    F(S, mk_id, deployment)          \
    F(S, mk_u64, epoch)              \
    F(S, mk_id, origin)              \
    F(S, mk_simplex_statement, says) \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_signed_votes, MK_SIGNED_VOTES_TABLE)

/** An instance's id. It shows a judge without the Founding for which roster a vote was cast. */
struct mk_id mk_votes_instance(const struct mk_id *deployment, uint64_t epoch,
                               const struct mk_id *origin);

#define MK_STATEMENT_TABLE(F, S)                      \
    F(S, Certificate, 0, mk_certificate, certificate) \
    F(S, Sealed, 1, mk_sealed, sealed)                \
    F(S, Change, 2, mk_roster_change, change)         \
    F(S, Votes, 3, mk_signed_votes, votes)
MK_ENUM_DECLARE(mk_statement, MK_STATEMENT_TABLE)
MK_SEQ_DECLARE(mk_statements, mk_statement)

/** Commits of a surface, or entries of mk_log_surface() with a digest of ZERO, after `index`.
 * Nobody signs it: it counts where it leads to a hash that is signed. */
MK_SEQ_DECLARE(mk_run_links, mk_chain_link)
#define MK_RUN_TABLE(F, S) \
    F(S, mk_id, surface)   \
    F(S, mk_u64, index)    \
    F(S, mk_id, hash)      \
    F(S, mk_run_links, links)
MK_STRUCT_DECLARE(mk_run, MK_RUN_TABLE)
MK_SEQ_DECLARE(mk_runs, mk_run)

enum mk_crossing_kind {
    MK_CROSSING_SNAPSHOT, /* it installed the snapshot of `to` */
    MK_CROSSING_ORDER,    /* the owners' order put its log back to `to` */
    MK_CROSSING_EARLIER,  /* stands for all up to `to`, which it keeps no longer */
};
/** A member says that it left its own log, whose highest sealed point was `from` (index 0: none).
 */
#define MK_CROSSING_TABLE(F, S) \
    F(S, mk_peer, member)       \
    F(S, mk_u8, kind)           \
    F(S, mk_sealed, from)       \
    F(S, mk_sealed, to)
MK_STRUCT_DECLARE(mk_crossing, MK_CROSSING_TABLE)
MK_SEQ_DECLARE(mk_crossings, mk_crossing)

MK_SEQ_DECLARE(mk_dossier_chain, mk_roster_change)
#define MK_DOSSIER_TABLE(F, S)      \
    F(S, mk_statements, statements) \
    F(S, mk_dossier_chain, chain)   \
    F(S, mk_runs, runs)             \
    F(S, mk_crossings, crossings)
MK_STRUCT_DECLARE(mk_dossier, MK_DOSSIER_TABLE)

void mk_dossier_encode(struct mk_buf *out, const struct mk_dossier *d);
/** Lent from file and arena. MK_EMALFORMED. */
[[nodiscard]] int mk_dossier_decode(struct mk_dossier *ret, struct mk_bytes file,
                                    struct mk_arena *arena, struct mk_fault *reterr);
/** The hash of its statements. */
struct mk_id mk_dossier_id(const struct mk_dossier *d);

const struct mk_id *mk_statement_deployment(const struct mk_statement *s);
/** Of the roster that signs it; of a change, the old one. */
uint64_t mk_statement_epoch(const struct mk_statement *s);

enum mk_relation {
    MK_UNRELATED, /* they agree, or cannot contradict */
    MK_EXCLUDE,   /* whatever lies between */
    MK_GAP,       /* they agree if the history of `high` passes through `low` */
};
/** Two places in the history of one surface, or of the log. */
struct mk_gap {
    struct mk_head low, high;
    bool first_is_high;
};
/** By content alone, without signatures. ret is filled unless they are unrelated. */
enum mk_relation mk_statements_relate(const struct mk_statement *a, const struct mk_statement *b,
                                      struct mk_gap *ret);

/** rosters: those that are believed; later ones follow from the changes in d. trust may be NULL. */
void mk_dossier_judge(const struct mk_dossier *d, struct mk_conflict *ret,
                      const struct mk_roster *rosters, size_t n_rosters,
                      const struct mk_trust *trust);

#endif
