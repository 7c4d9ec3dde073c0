/* simplex_int.h - the state of an instance, and what the files of this folder call in each other.
 *
 *        committed        finalized                     view
 *   ---------|----------------|--------------------------|------------->
 *             blocks to fetch   open views: votes are cast here
 *
 * Sets of peers and of members are bit masks. MK_PLANTED() marks a bug that a test can switch on;
 * read it as false. */
#ifndef SIMPLEX_SIMPLEX_INT_H
#define SIMPLEX_SIMPLEX_INT_H

#include "simplex/simplex.h"

#define MK_SIMPLEX_BIT(peer) (UINT64_C(1) << (peer))

/** A block in memory. */
struct mk_simplex_held {
    struct mk_simplex_held *next;
    struct mk_simplex_ref ref;
    struct mk_simplex_block block;
    bool stored;
    uint8_t payload[];
};

struct mk_simplex_list {
    struct mk_simplex_held *first;
    size_t bytes;
};

/** One kind of vote in one view. */
struct mk_simplex_tally {
    uint64_t voters;
    struct mk_simplex_vote *votes; /* by member: the first verified vote of each of `voters` */

    bool certified;
    struct mk_simplex_cert cert; /* owns its signatures */
    uint64_t cert_unsent;        /* peers */

    enum { MK_SIMPLEX_UNSIGNED, MK_SIMPLEX_SIGNED, MK_SIMPLEX_RELEASED } own_state;
    struct mk_simplex_vote own;
    uint64_t own_sequence; /* of its record */
    uint64_t own_unsent;   /* peers */
};

struct mk_simplex_view {
    uint64_t number;
    bool proposed;
    struct mk_simplex_ref proposal; /* the leader's first block */
    uint64_t proposal_unsent;       /* peers, if this member leads */
    struct mk_simplex_tally tally[MK_SIMPLEX_KINDS];
};

struct mk_simplex {
    struct mk_simplex_config c;
    struct mk_simplex_turn turn; /* the latest */
    uint64_t links;              /* peers */
    uint64_t durable;            /* a sequence number */
    bool admitted, retired, forked;

    uint64_t view;
    struct mk_simplex_ref finalized, committed;
    struct mk_simplex_view **views; /* ascending, with gaps; `view` is among them */
    size_t n_views;

    struct {
        struct mk_simplex_list proposed; /* in views after `committed` */
        struct mk_simplex_list path;     /* finalized descendants of `wanted`, oldest first */
        struct mk_simplex_ref wanted;    /* equals `committed` if no block is missing */
        struct mk_buf goals; /* a stack of finalized blocks' refs, where later paths start */
    } chain;
    struct {
        unsigned member; /* asked last */
        uint64_t asked;  /* members of this round, which their progress or a timeout ends */
        bool answered;
        uint64_t time, view; /* of the last request */
    } fetch;
    struct {
        bool runs;
        uint64_t started, repaired;
        uint64_t links, finalized; /* members, and the view, in the last turn */
        uint64_t returns,
            returned; /* members that have linked since that view; when the last did */
        unsigned silent[MK_SIMPLEX_MEMBERS_MAX]; /* views since each one's last vote or block */
        uint64_t absent;                         /* as in struct mk_simplex_status */
    } timer;
    struct {
        uint64_t due; /* peers that get a message in this turn */
        uint64_t ask; /* those of them that are asked for a repair */
    } send;

    uint64_t convicted;
    uint64_t missed[MK_SIMPLEX_MEMBERS_MAX];
};

/** Returns the record's sequence number. */
static inline uint64_t mk_simplex_store(struct mk_simplex *s, struct mk_simplex_fact fact)
{
    return s->c.ops->store(s->c.arg, &(struct mk_simplex_record){s->c.instance, fact});
}

/* --- rules.c ---------------------------------------------------------------------------------- */

unsigned mk_simplex_leader(const struct mk_simplex *s, uint64_t view);
/** A quorum has said this. No view is freed. */
void mk_simplex_rules_certified(struct mk_simplex *s, const struct mk_simplex_statement *st);
int mk_simplex_rules_proposal(struct mk_simplex *s, unsigned peer,
                              const struct mk_simplex_block *b);
/** Proposes and votes wherever a rule says so. */
void mk_simplex_rules_apply(struct mk_simplex *s);

/* --- vote.c ----------------------------------------------------------------------------------- */

bool mk_simplex_is_voting(const struct mk_simplex *s);
bool mk_simplex_has_voted(const struct mk_simplex_view *v, mk_simplex_kind_d kind);
/** Signs and stores a vote for the view's proposal, or to skip the view. */
void mk_simplex_vote_cast(struct mk_simplex *s, struct mk_simplex_view *v, mk_simplex_kind_d kind);
/** Counts the votes that have become durable, and lets them be sent. */
void mk_simplex_vote_release(struct mk_simplex *s);
[[nodiscard]] int mk_simplex_vote_restore(struct mk_simplex *s, const struct mk_simplex_vote *vote);

/* --- tally.c ---------------------------------------------------------------------------------- */

bool mk_simplex_is_well_formed(const struct mk_simplex_statement *st);
/** Counts a vote whose signature is known to be good. */
void mk_simplex_tally_count(struct mk_simplex *s, struct mk_simplex_view *v, unsigned member,
                            const struct mk_simplex_vote *vote);
int mk_simplex_tally_vote(struct mk_simplex *s, unsigned peer, const struct mk_simplex_vote *vote);
int mk_simplex_tally_cert(struct mk_simplex *s, const struct mk_simplex_cert *c);
[[nodiscard]] int mk_simplex_tally_restore(struct mk_simplex *s, const struct mk_simplex_cert *c);

/* --- timer.c ---------------------------------------------------------------------------------- */

void mk_simplex_timer_enter(struct mk_simplex *s);
/** Starts or stops the timer, and begins a repair when it ends. Returns the next deadline. */
uint64_t mk_simplex_timer_turn(struct mk_simplex *s);
bool mk_simplex_timer_has_ended(const struct mk_simplex *s);
void mk_simplex_timer_note_skip(struct mk_simplex *s); /* this member votes to skip the view */
/** Should a leader without a payload propose an empty block? */
bool mk_simplex_timer_needs_block(const struct mk_simplex *s);

/* --- chain.c ---------------------------------------------------------------------------------- */

/** Among the proposed blocks; lent until the next commit. NULL: it is not here. */
struct mk_simplex_held *mk_simplex_chain_find(const struct mk_simplex *s,
                                              const struct mk_simplex_ref *ref);
bool mk_simplex_chain_has_room(const struct mk_simplex *s, bool for_payload);
/** Copies b into the proposed blocks, unless it is there. */
struct mk_simplex_held *mk_simplex_chain_hold(struct mk_simplex *s,
                                              const struct mk_simplex_block *b);
/** Stores it, once. */
void mk_simplex_chain_store(struct mk_simplex *s, struct mk_simplex_held *h);
bool mk_simplex_chain_lacks_block(const struct mk_simplex *s);
/** Copies b if it is the missing block, and says so. */
bool mk_simplex_chain_offer(struct mk_simplex *s, const struct mk_simplex_block *b);
void mk_simplex_chain_commit(struct mk_simplex *s);
/** Treats `base` as committed. */
void mk_simplex_chain_start(struct mk_simplex *s, const struct mk_simplex_ref *base);
[[nodiscard]] int mk_simplex_chain_restore(struct mk_simplex *s,
                                           const struct mk_simplex_ref *committed);
void mk_simplex_chain_free(struct mk_simplex *s);

/* --- fetch.c ---------------------------------------------------------------------------------- */

/** Returns the next deadline. */
uint64_t mk_simplex_fetch_turn(struct mk_simplex *s);
void mk_simplex_fetch_serve(struct mk_simplex *s, unsigned peer, const struct mk_simplex_fetch *f);
void mk_simplex_fetch_answered(struct mk_simplex *s, unsigned peer,
                               struct mk_simplex_blocks blocks);

/* --- send.c ----------------------------------------------------------------------------------- */

/** Sends the body now, after all certificates and votes that are unsent to that peer. */
void mk_simplex_send(struct mk_simplex *s, unsigned peer, struct mk_simplex_body body);
/** The turn will repeat to these peers what they may have lost. */
void mk_simplex_send_again(struct mk_simplex *s, uint64_t peers);
/** The same, and they are asked to do likewise. */
void mk_simplex_send_repair(struct mk_simplex *s, uint64_t peers);
void mk_simplex_send_turn(struct mk_simplex *s);

/* --- views.c ---------------------------------------------------------------------------------- */

/** Lent until mk_simplex_views_prune(). `find` returns NULL where `make` adds an empty view. */
struct mk_simplex_view *mk_simplex_view_find(const struct mk_simplex *s, uint64_t number);
struct mk_simplex_view *mk_simplex_view_make(struct mk_simplex *s, uint64_t number);
/** NULL: that view has no such certificate here. */
const struct mk_simplex_cert *mk_simplex_view_cert(const struct mk_simplex *s, uint64_t number,
                                                   mk_simplex_kind_d kind);
bool mk_simplex_view_is_old(const struct mk_simplex *s, uint64_t number);
bool mk_simplex_view_is_in_window(const struct mk_simplex *s, uint64_t number);
bool mk_simplex_view_is_open(const struct mk_simplex *s, uint64_t number);
void mk_simplex_views_prune(struct mk_simplex *s);
void mk_simplex_views_free(struct mk_simplex *s);

#endif
