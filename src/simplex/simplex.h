/* simplex.h - one member's part in the Simplex consensus protocol (docs/spec/simplex.md).
 *
 * An instance orders opaque payloads for a fixed roster. It has no clock, disk, network or key:
 * its owner reports events, and then calls mk_simplex_turn(). Effects are calls of mk_simplex_ops.
 *
 *   rules.c    the six rules of the protocol; start here
 *   vote.c     the one function that signs, and the release of durable votes
 *   tally.c    verifies votes and certificates, and finds conflicts
 *   timer.c    when to skip a view, and when to be idle
 *   chain.c    keeps blocks, and commits the finalized ones in order
 *   fetch.c    asks for missing blocks, and serves them
 *   send.c     messages, and their repetition after a loss
 *   views.c    what is kept for each view, and for how long
 *   simplex.c  the entry points
 *
 * A *peer* is a number below MK_SIMPLEX_PEERS_MAX. The first n are the members, in roster order.
 * The owner may give the others to *observers*, which are sent everything and have no vote.
 * Links must authenticate their peer. Times are in nanoseconds of a monotonic clock. */
#ifndef SIMPLEX_SIMPLEX_H
#define SIMPLEX_SIMPLEX_H

#include "simplex/wire.h"

#define MK_SIMPLEX_PEERS_MAX 64u

struct mk_simplex;

/** The effects. Arguments are lent for the call. Any function that takes a mutable instance may
 * cause them. They may call mk_simplex_admit() and the functions that take a const instance. */
struct mk_simplex_ops {
    void (*sign)(void *arg, struct mk_signature *ret, const struct mk_id *digest);
    bool (*verify)(void *arg, unsigned member, const struct mk_id *digest,
                   const struct mk_signature *signature);

    /** Appends a record, and returns its sequence number for mk_simplex_durable(). Records must
     * become durable in order. After a failure, return UINT64_MAX and stop the member. A record may
     * be deleted once its mk_simplex_record_view() is LESS than the view of a durable `base`. */
    uint64_t (*store)(void *arg, const struct mk_simplex_record *r);
    /** Sends to a linked peer. Messages may be lost, repeated or reordered. An idle instance
     * repeats nothing, so after a loss call mk_simplex_link() again once the link has room. */
    void (*send)(void *arg, unsigned peer, const struct mk_simplex_message *m);

    /** This member leads: returns a payload, lent until the next effect. If it is empty, the next
     * turn asks again. `pending` are the payloads of the nearest uncommitted ancestors that are
     * here, newest first; their inputs need not be repeated. */
    struct mk_bytes (*propose)(void *arg, const struct mk_bytes *pending, size_t n_pending);
    /** Back-pressure: may this member vote for that payload now? If not, each turn asks again.
     * An empty payload is always accepted. Others may finalize what this member refuses. */
    bool (*accept)(void *arg, struct mk_bytes payload);
    /** The next block of the finalized chain; its payload may be empty, or anything that a liar
     * chose. A restart commits it again if all records up to this call were durable. */
    void (*commit)(void *arg, const struct mk_simplex_ref *ref, const struct mk_simplex_block *b);

    /** Finds a committed block for a peer; its payload is lent until mk_simplex_receive() returns.
     * false: it is no longer kept. */
    bool (*load)(void *arg, struct mk_simplex_block *ret, const struct mk_simplex_ref *ref);
    /** That member claims to lack a finalized block that is needed here. It may have a snapshot,
     * with which the owner starts the instance anew. This repeats about once in each timeout. */
    void (*missing)(void *arg, unsigned member);

    /** The member has signed both votes, which conflict. Called once for each member. */
    void (*evidence)(void *arg, unsigned member, const struct mk_simplex_vote *a,
                     const struct mk_simplex_vote *b);
};

struct mk_simplex_config {
    /* Every vote names it. It must differ for each deployment, epoch, roster and first state. */
    struct mk_id instance;
    /* Every block's hash names it. Zeros: `instance`. An instance that continues another's blocks
     * has the same chain, and needs a finalization of `base` under its own id. */
    struct mk_id chain;
    unsigned n, quorum; /* n / 2 < quorum <= n <= MK_SIMPLEX_MEMBERS_MAX */
    unsigned self;      /* a peer; n or more for an observer */
    /* The last block whose effect the owner has, as in a snapshot. Zeros at the beginning. One from
     * `commit` must not become durable before the records up to that call: they may hold the only
     * copy of its finalization. One from a peer must be attested by an honest member that durably
     * holds such a finalization, since this member does not vote until it has received one. */
    struct mk_simplex_ref base;
    size_t block_bytes; /* limit of proposed blocks in memory, and of fetched ones; 0: 64 MiB */
    const struct mk_simplex_ops *ops; /* borrowed; all are required */
    void *arg;
};

/* --- starting and ending ---------------------------------------------------------------------- */

/** c is copied; the result is given. It has no links, and follows without a vote. */
struct mk_simplex *mk_simplex_new(const struct mk_simplex_config *c);
void mk_simplex_free(struct mk_simplex *s); /* NULL is fine */

/** Replays a durable record; r is copied. Pass all of them in order, before any event. It calls
 * `commit` for blocks after `base`, and neither stores nor sends. Records of another instance are
 * ignored. MK_ECORRUPT: r is malformed, or an earlier record is missing. */
[[nodiscard]] int mk_simplex_restore(struct mk_simplex *s, const struct mk_simplex_record *r);

/** Lets a member vote and lead, in views after its newest finalization certificate. This is not
 * stored. Call it at each start if the disk has every vote that the member has cast.
 *
 * A member that has lost records must first submit a payload that cannot have existed before the
 * loss. Call this once that payload is committed, or is part of a `base`. */
void mk_simplex_admit(struct mk_simplex *s);

/** For an instance that continues another's blocks: the vote to finalize the last of them, before
 * any finalization. The owner stores it, then sends it, and collects the certificate.
 */
struct mk_simplex_vote mk_simplex_vote_for_base(const struct mk_simplex *s,
                                                const struct mk_simplex_ref *base);

/** The owner needs no block after the committed one. The member no longer votes or runs a timer, so
 * a liar cannot keep the instance busy. It still serves peers that are behind. This is not stored,
 * and may be repeated. */
void mk_simplex_retire(struct mk_simplex *s);

/* --- events; a turn must follow, and one is enough for many ----------------------------------- */

/** m comes from mk_decode(), and is copied. MK_ESTALE: it is of another instance. MK_EMALFORMED:
 * no honest peer sends that; the rest of the message was ignored.
 *
 * A small message can cause a large answer. The owner limits that by the room on the link. */
int mk_simplex_receive(struct mk_simplex *s, unsigned peer, const struct mk_simplex_message *m);
/** A link came up or went down. Each call with `up` makes both ends repeat what they know. */
void mk_simplex_link(struct mk_simplex *s, unsigned peer, bool up);
/** All records up to that sequence number are durable. */
void mk_simplex_durable(struct mk_simplex *s, uint64_t sequence);

struct mk_simplex_turn {
    uint64_t now;
    /* Of a view, before doubling: 1 to 2^56. It should cover six message delays and four syncs.
     * It MUST exceed a round trip: that of a fetch never doubles, and an answer that comes after it
     * does not cause `missing`. */
    uint64_t timeout;
    bool waiting;     /* an input waits to be committed */
    uint64_t blocked; /* linked members that are known not to answer at present, as bits */
    /* A finalization of this view or a later one commits nothing yet. 0: there is no limit. */
    uint64_t hold_from;
};
/** Applies the rules. Returns the time of the next turn if no event comes; UINT64_MAX: none. */
uint64_t mk_simplex_turn(struct mk_simplex *s, const struct mk_simplex_turn *t);

/* --- linearizable reads ----------------------------------------------------------------------- */
/* Ask a quorum of members with status.voting for mk_simplex_highest(), and read once
 * status.committed has reached the highest of their views. */

/** The notarization or finalization of the highest view, lent until the next event or turn.
 * NULL: there is none, which counts as view 0. */
const struct mk_simplex_cert *mk_simplex_highest(const struct mk_simplex *s);

/* --- status ----------------------------------------------------------------------------------- */

struct mk_simplex_status {
    uint64_t view;
    unsigned leader;                 /* of that view */
    struct mk_simplex_ref finalized; /* by the newest certificate */
    struct mk_simplex_ref committed; /* behind `finalized` while blocks are missing */
    bool voting;
    bool idle;          /* no timer runs */
    bool forked;        /* too many members have lied; the instance does nothing any more */
    uint16_t convicted; /* members with conflicting votes, as bits */
    uint16_t absent;    /* members whose last skipped turn did not get its time here, as bits */
    uint64_t missed[MK_SIMPLEX_MEMBERS_MAX]; /* each one's views seen skipped since the start */
    size_t views, block_bytes;               /* in memory */
};
void mk_simplex_status(const struct mk_simplex *s, struct mk_simplex_status *ret);
/** The members, as bits, that have joined none of this member's votes of some kind, in the open
 * views of that range, although such a vote lacks its certificate. */
uint16_t mk_simplex_abstainers(const struct mk_simplex *s, uint64_t first, uint64_t last);

#endif
