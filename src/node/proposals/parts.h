/* parts.h - what the files of this folder share, and the node's calls to them. */
#ifndef NODE_PROPOSALS_PARTS_H
#define NODE_PROPOSALS_PARTS_H

#include "node/node.h"
#include "node/proposals/wire.h"

#include <internal/json.h>

#define MK_PROPOSALS_EXPECTED_MAX 8u
/* Begins the outcome of one that has failed. Releases before 0.7.0 know that only by these words.
 */
#define MK_PROPOSAL_FAILURE "not done: "

/** One proposal. Without a sponsor it is a stranger's, and only in memory. */
struct mk_proposal_entry {
    struct mk_list node;
    struct mk_id hash;
    struct mk_stored_proposal is;
    struct mk_arena arena;        /* of `is` */
    enum mk_proposal_state state; /* it has ended exactly if `is` has an outcome */
    struct mk_fault note;
    uint64_t offered_ns; /* when it was last offered to this node */
    uint64_t ask_ns;     /* survey.c: when the others may next be asked about it */
    bool others_have_ended;
};

struct mk_proposals {
    struct mk_node *node;
    struct mk_proposals_options o;
    struct mk_list entries; /* oldest first */
    bool changed;

    struct mk_id expected[MK_PROPOSALS_EXPECTED_MAX]; /* hashes that the owner asked for */
    size_t n_expected;                                /* ever; the oldest is overwritten */
    struct mk_service service;
    struct mk_list uploads; /* intake.c */

    struct mk_list deliveries; /* spread.c */
    struct mk_net_watch links;
    struct mk_timer timer;
};

/* --- table.c ---------------------------------------------------------------------------------- */

/** NULL: it is unknown, or has expired. */
struct mk_proposal_entry *mk_proposals_find(struct mk_proposals *p, const struct mk_id *hash);
/** Stores the next version of a proposal (copied); nothing changes if that fails. */
int mk_proposals_put(struct mk_proposals *p, const struct mk_stored_proposal *next,
                     enum mk_proposal_state state, struct mk_fault *reterr);
/** Drops what has expired, and strangers' proposals that are no longer offered. */
void mk_proposals_expire(struct mk_proposals *p);
/** A view's `missing`. The decisions may be in any order. */
uint32_t mk_proposals_missing(const struct mk_proposals *p, const struct mk_proposal_record *r);
/** Lent from e. */
struct mk_proposal_view mk_proposals_view(const struct mk_proposals *p,
                                          const struct mk_proposal_entry *e);
/** Is the peer on the roster of a committee that the proposal names and this node runs? */
bool mk_proposals_is_member(const struct mk_proposals *p, const struct mk_proposal_header *h,
                            const struct mk_peer *peer);
bool mk_proposals_is_insider(const struct mk_proposals *p, const struct mk_proposal_header *h,
                             const struct mk_peer *peer);
/** May that peer read it, and send its content? */
bool mk_proposals_may_access(const struct mk_proposals *p, const struct mk_proposal_header *h,
                             const struct mk_peer *peer);
bool mk_proposals_is_backed(const struct mk_proposals *p, const struct mk_proposal_record *r);
bool mk_proposal_is_cancelled(const struct mk_proposal_record *r);
/** The record's content with that hash, or its update's; NULL: it names none such. */
const struct mk_proposal_content *mk_proposal_find_content(const struct mk_proposal_record *r,
                                                           const struct mk_id *content);
/** Text as one line of valid UTF-8, cut to fit. */
struct mk_fault mk_proposal_line(struct mk_str text);
/** The open proposals, for a node's status; given. p may be NULL. */
json_t *mk_proposals_json(struct mk_proposals *p);

/* --- disk.c ----------------------------------------------------------------------------------- */

/** Calls cb for each stored proposal, and removes the files that belong to none. */
void mk_proposal_disk_load(struct mk_proposals *p,
                           void (*cb)(struct mk_proposals *p, const struct mk_stored_proposal *s,
                                      enum mk_proposal_state state));
[[nodiscard]] int mk_proposal_disk_store(struct mk_env *e, const struct mk_id *hash,
                                         const struct mk_stored_proposal *s);
/** Call it before a proposal is first stored with an outcome. */
[[nodiscard]] int mk_proposal_disk_store_state(struct mk_env *e, const struct mk_id *hash,
                                               enum mk_proposal_state state);
[[nodiscard]] int mk_proposal_disk_store_content(struct mk_env *e, const struct mk_id *hash,
                                                 struct mk_bytes content);
bool mk_proposal_disk_has_content(struct mk_env *e, const struct mk_id *hash,
                                  const struct mk_proposal_content *c);
/** Removes the content that `old` names and `next` does not; if next is NULL, all its files. */
void mk_proposal_disk_remove(struct mk_env *e, const struct mk_id *hash,
                             const struct mk_proposal_record *old,
                             const struct mk_proposal_record *next);

/* --- intake.c --------------------------------------------------------------------------------- */

/** Takes what is new in a verified offer. ret is a View or a Want, lent until the next call. */
int mk_proposals_take(struct mk_proposals *p, struct mk_proposal_answer *ret,
                      const struct mk_proposal_offer *offer, const struct mk_peer *caller,
                      struct mk_fault *reterr);
/** Drops the unfinished uploads: those that have stalled, or all. */
void mk_proposals_drop_uploads(struct mk_proposals *p, bool all);

/* --- serve.c, spread.c ------------------------------------------------------------------------ */

void mk_proposals_serve(struct mk_proposals *p);
void mk_proposals_spread_open(struct mk_proposals *p);
void mk_proposals_spread_close(struct mk_proposals *p);
/** That proposal has changed, so every member is offered it again. */
void mk_proposals_spread(struct mk_proposals *p, const struct mk_id *hash);

/* --- seating.c -------------------------------------------------------------------------------- */

struct mk_hosted;
/** MK_ENOMAJORITY unless this node's owner and a quorum of that committee agree to r. */
[[nodiscard]] int mk_seating_check_consent(struct mk_node *n, const struct mk_hosted *c,
                                           const struct mk_proposal_record *r,
                                           struct mk_fault *reterr);

/* --- survey.c --------------------------------------------------------------------------------- */

/** Has it ended on the other nodes, while this one cannot tell? */
bool mk_proposals_ended_elsewhere(const struct mk_proposals *p, const struct mk_proposal_entry *e);

/* --- recovery.c ------------------------------------------------------------------------------- */

/** Adds `remains` to a member's status, while too few members can sign. */
void mk_recovery_put_status(json_t *io, const struct mk_host *h);

/* --- gather.c --------------------------------------------------------------------------------- */

void mk_signature_pool_open(struct mk_node *n);
void mk_signature_pool_close(struct mk_node *n);
/** The members' signatures over r and its end, lent from room; with `signs`, this member first adds
 * and sends its own. MK_ENOMAJORITY: they are no quorum of c. */
int mk_signature_pool_recovery(struct mk_node *n, struct mk_peer_signatures *ret,
                               struct mk_peer_signature room[MK_ROSTER_MAX],
                               const struct mk_hosted *c, const struct mk_recovery *r,
                               const struct mk_log_end *end, bool signs, struct mk_fault *reterr);
/** Is this member signing another roster for that committee, whose id is lower? */
bool mk_signature_pool_has_rival(const struct mk_node *n, const struct mk_roster *next);

#endif
