/* following.h - what the files of a node's part in a proposed rotation share.
 *
 * Each round starts again from the proposal and from two files in the release's folder, which makes
 * a crash at any point harmless. Errors are in the fault of `p.r`. */
#ifndef ROTATION_FOLLOWING_H
#define ROTATION_FOLLOWING_H

#include "rotation/internal.h"

#include <internal/gather.h>
#include <internal/hosted.h>
#include <mosaik/roster.h>

/* Copies in the release's folder, since a withdrawn proposal loses its content. */
#define FOLLOW_TERMS "agreed.terms"
#define FOLLOW_UPDATE "agreed.update"

#define FOLLOW_PROGRESS_TABLE(F, S)                                            \
    F(S, mk_id, update) /* a hash of what the release was last written from */ \
    F(S, rotation_stage, stage)                                                \
    F(S, coa_opt_continuation, seal)                                           \
    F(S, mk_u64, ready_ms) /* when the window began here; 0: not yet */
MK_STRUCT_DECLARE(rotation_progress, FOLLOW_PROGRESS_TABLE)

/** What the node has learned of one move's old committee. */
#define FOLLOW_LEARNED_TABLE(F, S)                                                        \
    F(S, mk_u64, decided) /* the last epoch in which it saw a quorum agree; 0: none */    \
    F(S, mk_bool, keeps_hosts)                                                            \
    F(S, mk_bool, joins)                                                                  \
    F(S, mk_u64, epoch) /* of the next two; 0: the proposed file has the present hosts */ \
    F(S, mk_text, committee)                                                              \
    F(S, mk_u8, rule)
MK_STRUCT_DECLARE(rotation_learned, FOLLOW_LEARNED_TABLE)
MK_SEQ_DECLARE(rotation_learned_moves, rotation_learned)

/* Apart from the progress, whose stored form is fixed. */
#define FOLLOW_MEMORY_TABLE(F, S)                                                 \
    F(S, rotation_learned_moves, moves)                                           \
    F(S, mk_bool, has_signed) /* a marker of an old deployment */                 \
    F(S, mk_u64, abandoned_ms)                                                    \
    F(S, mk_bool, is_dropped) /* the abandoned release has no deployments left */ \
    F(S, mk_bool, is_closed)  /* and no marker can make it needed again */
MK_STRUCT_DECLARE(rotation_memory, FOLLOW_MEMORY_TABLE)

struct following {
    const struct rotation_follower *f;
    const struct mk_proposal_record *record;
    const struct mk_peer *self;
    struct mk_bytes terms, encoded; /* the second is the update */
    struct rotation_proposed p;
    struct rotation_update update;
    struct rotation_blobs entries; /* of a mandate */
    struct rotation_progress progress;
    bool has_progress;
    bool must_finish; /* it has ended, but too late */
    struct rotation_memory memory;
    struct mk_id stored;              /* the hash of `memory` as it is on the disk */
    struct rotation_learned *learned; /* memory.moves */
    enum rotation_node_phase phase;   /* as last read or saved, like the next */
    enum rotation_undoing undoing;
    struct rotation_predecessor *old; /* for each move */
    enum mk_proposal_state state;     /* that this round has found */
};

static inline const struct mk_reference *follow_old(const struct rotation_move *m)
{
    return &m->change.before->component.reference;
}

static inline const struct mk_reference *follow_new(const struct rotation_move *m)
{
    return &m->change.after->component.reference;
}

/* --- follow.c --------------------------------------------------------------------------------- */

/** Reads the memory. Always end with _close, which returns rv. */
int rotation_follow_open(struct following *x, const struct rotation_follower *f,
                         const struct mk_proposal_record *record, struct mk_fault *reterr);
/** Plans from x->terms and x->encoded, and looks at the old committees. */
int rotation_follow_plan(struct following *x, struct mk_fault *reterr);
int rotation_follow_close(struct following *x, int rv, struct mk_fault *reterr);
/** One round of a node that takes part. Returns as rotation_follow(). */
int rotation_follow_advance(struct following *x);
[[nodiscard]] int rotation_save_progress(struct following *x);
/** Writes only if it has changed. */
[[nodiscard]] int rotation_save_memory(struct following *x);

/* --- predecessors.c --------------------------------------------------------------------------- */

bool rotation_is_member(const struct following *x, struct mk_hosted *ret,
                        const struct mk_reference *of);
/** m's old committee, with the epoch that the proposal names. */
struct mk_proposal_committee rotation_named(const struct following *x,
                                            const struct rotation_move *m);
/** Sets x->old, and adapts the plan to the present hosts. */
int rotation_look_at_predecessors(struct following *x);
enum rotation_move_phase rotation_move_phase(const struct following *x,
                                             const struct rotation_move *m);
/** MK_ECONFLICT if a marker names another successor. */
[[nodiscard]] int rotation_check_rivals(struct following *x);
/** Does the marker of m's old deployment name m's new one? */
bool rotation_has_succeeded(const struct following *x, const struct rotation_move *m);

/* --- consent.c -------------------------------------------------------------------------------- */

/** Has a quorum of each of this node's old committees agreed? Notes the epochs in x->learned. */
bool rotation_is_decided(struct following *x);
bool rotation_takes_part(struct following *x, bool is_decided);

/* --- cutover.c -------------------------------------------------------------------------------- */

/** Starts the window once the successors are ready. MK_ETIMEDOUT until then. */
int rotation_open_window(struct following *x);
/** Signs for the successors the changes of hosts that they lack. MK_ETIMEDOUT while there are any.
 */
int rotation_repeat_host_changes(struct following *x);
/** Signs the marker that is due. Never 0. */
int rotation_retire_old(struct following *x);
/** mk_gather_retirement() for a marker that takes effect after the grace. */
int rotation_sign_with_grace(struct following *x, const struct mk_id *deployment,
                             struct mk_retirement_marker marker);
bool rotation_successor_runs(struct following *x, const struct mk_reference *new);

/* --- logs.c: for a detached rotation ---------------------------------------------------------- */

/** Appends the mandate's entries to the new Chronicle. MK_ETIMEDOUT until it has them. */
[[nodiscard]] int rotation_append_entries(struct following *x);
/** Copies this member's old Chronicle to f->archive. */
int rotation_archive_own(struct following *x);

#endif
