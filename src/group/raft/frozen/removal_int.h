/* removal_int.h - what the files of removal share.
 *
 *   removal.c          what is stored, the pause, and the order of the work
 *   removal_talk.c     conversations, and what others say in them
 *   removal_agree.c    proposing, confirming, accepting, deciding
 *   removal_ask.c      the owner's requests
 *   removal_log.c      the state at the order's point, from our log or another's
 *   removal_doubt.c    runs before that point which do not finish
 *   removal_restart.c  the change, and a fresh Raft */
#ifndef GROUP_REMOVAL_INT_H
#define GROUP_REMOVAL_INT_H

#include "group/raft/frozen/ballot.h"
#include "group/raft/frozen/removal.h"
#include "group/certificates/seals.h"

#define MK_PARTIES_MAX (2 * MK_MEMBERS_MAX)

/** Another member. Each side speaks in the conversation that it has opened. */
struct mk_party {
    struct mk_removal *r;
    struct mk_peer peer;
    struct mk_outbox out;
    bool told; /* our present stance */
    uint32_t retry_ms;
    uint64_t retry_ns;
    struct mk_conv *in;
    struct mk_buf said;      /* its last message that was a stance */
    uint64_t judged;         /* the epoch in which that was verified; 0: it was not */
    struct mk_stance stance; /* as far as it is true; all zero: none */
    struct mk_arena mem;
    struct mk_id abandoned; /* as it has said last */
};

/** The search for the state at a point. */
struct mk_rebuild {
    enum mk_rebuild_step {
        MK_REBUILD_NONE,
        MK_REBUILD_OWN,      /* our entries are applied */
        MK_REBUILD_DOUBTING, /* they lead there, but a run has not finished */
        MK_REBUILD_LACKING,  /* they do not lead there */
        MK_REBUILD_FETCHING,
        MK_REBUILD_REACHED
    } step;
    struct mk_log_point target;
    unsigned attempts; /* with other members */
    struct mk_peer source;
    uint64_t until_ns;      /* its answer is awaited, or the next attempt */
    uint64_t over_ns;       /* the attempt ends, however well its source answers */
    unsigned overruns;      /* attempts that ended so */
    struct mk_buf snapshot; /* the chunks that have come */
    uint64_t chunk;
    uint64_t doubt_ns, tell_ns;
    bool tells; /* the others: */
    struct mk_id abandoned;
};

struct mk_restart {
    enum mk_restart_step {
        MK_RESTART_NONE,
        MK_RESTART_HALTED,
        MK_RESTART_SIGNED,
        MK_RESTART_WRITING,
        MK_RESTART_STORED /* the member opens again once that is durable */
    } step;
    struct mk_signature vouch;
    bool vouched;
    struct mk_writing *writing;
};

struct mk_removal {
    struct mk_group *g;
    struct mk_task task;
    struct mk_timer timer;
    struct mk_store_wait wait;
    struct mk_removal_record record; /* replaced whole by mk_removal_store() */
    struct mk_arena mem;
    uint64_t lsn;           /* nothing is said before it is durable */
    uint64_t seen;          /* what removal.c last saw of the group */
    struct mk_buf pristine; /* the state before the first entry; empty: not known */
    struct mk_id wish;      /* the owner's, until: */
    uint64_t wish_ns;
    bool holds;           /* paused without a promise, since a quorum of owners asks */
    bool pauses;          /* sealing, for any reason */
    struct mk_buf saying; /* our stance as a message */
    struct mk_stance own;
    struct mk_arena own_mem;
    struct mk_party *parties[MK_PARTIES_MAX];
    unsigned n_parties;
    struct mk_buf entries; /* struct mk_entry: our log, while the member is halted */
    uint64_t first;        /* its first index */
    struct mk_rebuild rebuild;
    struct mk_restart restart;
};

/** Some members' stances, in roster order; lent until the next turn of removal. */
struct mk_stances {
    struct mk_peer peers[MK_ROSTER_MAX];
    const struct mk_stance *v[MK_ROSTER_MAX];
    size_t n;
};

/* --- removal.c ------------------------------------------------------------------------------ */

/** The newest roster whose change is certified. The state's may be one that only a liar proposed.
 */
const struct mk_roster *mk_removal_roster(const struct mk_removal *r);
const struct mk_trust *mk_removal_trust(const struct mk_removal *r);
size_t mk_removal_quorum(const struct mk_removal *r);
/** The ballot, if it is of that roster's epoch; otherwise NULL. */
const struct mk_ballot *mk_removal_current(const struct mk_removal *r,
                                           const struct mk_opt_ballot *b);
/** The order that is decided and not carried out here; NULL: none. */
const struct mk_removal_order *mk_removal_pending(const struct mk_removal *r);
/** What pointed into the record before is gone. */
void mk_removal_store(struct mk_removal *r, const struct mk_removal_record *next);
/** Do both rosters' quorums sign it? */
bool mk_removal_is_change(const struct mk_removal *r, const struct mk_roster *old,
                          const struct mk_roster_change *c);
void mk_removal_refresh(struct mk_removal *r); /* r->own and the pause */

/* --- removal_talk.c ------------------------------------------------------------------------- */

void mk_talk_judge(struct mk_removal *r); /* verifies what came, and takes what proves itself */
/** Opens conversations and tells our stance. Returns when to try again, ns; UINT64_MAX: not. */
uint64_t mk_talk_tell(struct mk_removal *r);
struct mk_party *mk_talk_party(const struct mk_removal *r,
                               const struct mk_peer *peer); /* or NULL */
/** Of those peers of the roster that have one, ours included. */
void mk_talk_stances(const struct mk_removal *r, struct mk_stances *ret,
                     const struct mk_roster *roster);
bool mk_talk_send(struct mk_party *p, const struct mk_removal_message *m);
void mk_talk_close(struct mk_removal *r, bool barred_only);

/* --- removal_agree.c ------------------------------------------------------------------------ */

struct mk_proposed {
    struct mk_ballot ballot; /* without signatures; borrows the stances and what follows */
    struct mk_voter voters[MK_ROSTER_MAX];
};
/** Members that are to leave count only where those that stay are too few. */
bool mk_agree_heeds(const struct mk_removal *r, const struct mk_roster *wish,
                    const struct mk_peer *peer);
/** The members whose owners ask for that roster, and whose word counts for it. */
void mk_agree_willing(const struct mk_removal *r, struct mk_stances *ret,
                      const struct mk_roster *wish);
/** MK_ENOMAJORITY: not yet; MK_EREFUSED: never. Both with the reason. */
int mk_agree_propose(const struct mk_removal *r, struct mk_proposed *ret,
                     const struct mk_roster *wish, struct mk_fault *reterr);
/** Confirms it, unless the rule forbids that. */
void mk_agree_confirm(struct mk_removal *r, const struct mk_ballot *b);
/** Is its point sealed in the present epoch, and the rest well-formed? */
bool mk_agree_is_sound(const struct mk_removal *r, const struct mk_ballot *b);
/** The votes on b that have come, in v. */
struct mk_peer_signatures mk_agree_votes(const struct mk_removal *r,
                                         struct mk_peer_signature v[MK_ROSTER_MAX],
                                         const struct mk_ballot *b, enum mk_vote vote);
/** Another's decision, not verified. */
void mk_agree_offered(struct mk_removal *r, const struct mk_ballot *decision);
void mk_agree_turn(struct mk_removal *r);

/* --- removal_log.c -------------------------------------------------------------------------- */

/** Holds the log's entries: those of consensus, or else those that the store has recovered. */
void mk_rebuild_keep_log(struct mk_removal *r);
void mk_rebuild_begin(struct mk_removal *r, const struct mk_log_point *target);
/** Goes on; with `fetch` also by other members' logs. Returns when to go on again, ns. */
uint64_t mk_rebuild_turn(struct mk_removal *r, bool fetch);
/** Puts the state back to before the first entry. false: this process does not know that state. */
bool mk_rebuild_pristine(struct mk_removal *r);
void mk_rebuild_received(struct mk_party *p, const struct mk_removal_message *m);
void mk_rebuild_close(struct mk_removal *r);

/* --- removal_doubt.c ------------------------------------------------------------------------ */

/** Both return when to go on, ns. */
uint64_t mk_rebuild_doubt_turn(struct mk_removal *r);
uint64_t mk_rebuild_tell(struct mk_removal *r);

/* --- removal_restart.c ---------------------------------------------------------------------- */

uint64_t mk_restart_turn(struct mk_removal *r); /* returns when to go on, ns */
void mk_restart_stop(struct mk_removal *r);     /* another order is decided, or the group closes */

#endif
