/* planted.h - bugs that tests plant to see whether their checkers see them.
 *
 *     if (rv == 0 || MK_PLANTED(STALE_READ))
 *
 * In a release build MK_PLANTED() is the constant false and costs nothing; elsewhere it
 * compares one variable, which only tests set (mk_plant()). docs/development/simulation.md says how
 * soon each is caught. Never plant one where its absence is not a complete cure. */
#ifndef BASE_PLANTED_H
#define BASE_PLANTED_H

#include <internal/assert.h>
#include <stdbool.h>

enum mk_planted {
    MK_PLANTED_NONE,
    MK_PLANTED_DOUBLE_VOTE,        /* a vote is forgotten with the process */
    MK_PLANTED_WRONG_QUORUM,       /* a vote that was refused counts */
    MK_PLANTED_EARLY_ACK,          /* entries are acknowledged before they are durable */
    MK_PLANTED_LOST_TRUNCATION,    /* entries that replace others are not written */
    MK_PLANTED_STALE_READ,         /* a leader does not ask whether it still is one */
    MK_PLANTED_REORDERED_APPLY,    /* member 0 applies two entries the other way round, at times */
    MK_PLANTED_LOST_SESSIONS,      /* a snapshot forgets what was answered */
    MK_PLANTED_TIME_BACK,          /* machine time is what the last member said */
    MK_PLANTED_FORGED_HEAD,        /* members sign a state that they do not have, at times */
    MK_PLANTED_SIGNED_TWICE,       /* member 0 signs two heads for one index, at times */
    MK_PLANTED_UNBOUNDED_QUEUE,    /* commands on their way have no limit */
    MK_PLANTED_LONG_LEASE,         /* a lease lasts longer than the promises that it rests on */
    MK_PLANTED_TRANSFERRED_LEASE,  /* a leader keeps its lease when it hands over */
    MK_PLANTED_BROKEN_PROMISE,     /* a vote is given although it was promised away */
    MK_PLANTED_QUIET_BEHIND,       /* a group falls quiet in any term, whoever holds what */
    MK_PLANTED_UNCHECKED_CHUNK,    /* a snapshot's chunk is not compared with its checksum */
    MK_PLANTED_UNSEALED_HEADS,     /* heads and roster changes are signed without a sealed point */
    MK_PLANTED_FORGOTTEN_SEAL,     /* after a restart, entries below the last seal are replaced */
    MK_PLANTED_UNSEALED_SNAPSHOT,  /* a snapshot is installed on the leader's word */
    MK_PLANTED_ENDED_SNAPSHOT,     /* any sealed snapshot of the epoch that ended is installed */
    MK_PLANTED_UNHASHED_VERSIONS,  /* the sealed state hash lacks keys' versions and histories */
    MK_PLANTED_OTHER_FOUNDING,     /* a snapshot or a log may bring another Founding */
    MK_PLANTED_UNSIGNED_SEAT,      /* a Seat needs no signature of its peer */
    MK_PLANTED_EAGER_REJOIN,       /* a member that lost its data signs at once */
    MK_PLANTED_LEADER_ERASES,      /* a leader's word stops a member, or erases its log */
    MK_PLANTED_LOW_ORDER,          /* a removal may end the log below a member's sealed point */
    MK_PLANTED_FORGOTTEN_ROUND,    /* a restart forgets a confirmation, and the pause */
    MK_PLANTED_MIXED_GENERATIONS,  /* after a removal, Raft is spoken with those who missed it */
    MK_PLANTED_UNSIGNED_WRITE,     /* a command counts without its writer's signature */
    MK_PLANTED_ENDLESS_WRITE,      /* a signed command counts after its end */
    MK_PLANTED_EARLY_EVICTION,     /* a session is forgotten before its latest end */
    MK_PLANTED_UNADMITTED_WRITE,   /* a writer needs no admission in the log */
    MK_PLANTED_UNPROVEN_ANSWER,    /* a client believes an answer without its receipt */
    MK_PLANTED_UNCHECKED_REPLAY,   /* a replay is not compared with the recorded results */
    MK_PLANTED_UNSYNCED_RESULT,    /* a result is signed before its record is durable */
    MK_PLANTED_UNCOMPARED_RESULTS, /* a result is signed before a quorum has reported it */
    MK_PLANTED_FEW_VOTES,          /* one vote fewer than a quorum skips an input */
    MK_PLANTED_UNSIGNED_BALLOT,    /* a ballot counts without its member's signature */
    MK_PLANTED_REPLAYED_BALLOT,    /* a withdrawn vote counts if it is logged again */
    MK_PLANTED_UNDOUBTED_RESULT,   /* a member in doubt reports and answers as usual */
    MK_PLANTED_FORGOTTEN_VOTE,     /* a restart forgets abandoned runs, and the vote */
    MK_PLANTED_FORGOTTEN_RUN,      /* a member votes to skip a run that it has completed */
    MK_PLANTED_UNSEALED_BALLOT,    /* a decision or a withdrawal is final before it is sealed */
    MK_PLANTED_EARLY_ANSWER,       /* an expensive run is answered before its result is agreed */
    MK_PLANTED_IGNORED_ANSWER,     /* a member that may have answered does not prevent a skip */
    MK_PLANTED_UNSETTLED_CHANGE,   /* a roster change may follow an undecided run */
    MK_PLANTED_EARLY_REFUSAL,      /* a write is called refused while it may still be applied */

    MK_PLANTED_SIMPLEX_EARLY_VOTE,     /* a vote is sent before it is durable */
    MK_PLANTED_SIMPLEX_FORGOTTEN_SKIP, /* a restart forgets a vote to skip */
    MK_PLANTED_SIMPLEX_UNCHECKED_GAP,  /* a block may pass over views that were not skipped */
    MK_PLANTED_SIMPLEX_EARLY_REJOIN,   /* a member that lost its disk votes at once */
    MK_PLANTED_SIMPLEX_OTHER_EPOCH,    /* a vote does not name its instance */

    MK_PLANTED_UNPACED_ORDER,   /* blocks are ordered however far the certificates lag */
    MK_PLANTED_CUT_UNDER_FETCH, /* the log is cut although a member is catching up on it */

    MK_PLANTED_ONE_VOTE,      /* one member's answer to a query counts as certified */
    MK_PLANTED_EASY_FALLBACK, /* one member's claim makes a client give up certifying a query */
    MK_PLANTED_ANY_VERSION,   /* a look-up in a read transaction takes any certified version */
};

#ifdef MK_PLANTED_BUGS
extern enum mk_planted mk_planted_now;
extern bool mk_planted_asserts;
#define MK_PLANTED(bug) (mk_planted_now == MK_PLANTED_##bug)
#define MK_PLANTED_RUNS_FREE (mk_planted_now != MK_PLANTED_NONE && !mk_planted_asserts)
#else
#define MK_PLANTED_RUNS_FREE false
#define MK_PLANTED(bug) false
#endif

/** MK_ASSERT() of a rule that a planted bug may break. Such a bug passes it, so that a test can
 * show the harm that follows, unless mk_plant_asserts() was called. */
#define MK_ASSERT_RULE(cond) \
    ((cond) || MK_PLANTED_RUNS_FREE ? (void)0 : mk_assert_failed(#cond, __FILE__, __LINE__))

#define MK_IMPLIES(a, b) (!(a) || (b))

void mk_plant_asserts(void);
/** Plants it in this process. false: this build has none of them. */
bool mk_plant(enum mk_planted bug);

#endif
