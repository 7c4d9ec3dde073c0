/* Rule 12: the committee's decision to skip one run of an author's rule (include/internal/apply.h).
 *
 * log.pml shows that there is one sealed log, so one tally stands for all. The leader logs whatever
 * was signed, in any order and as often as it likes, and may show a member entries that are never
 * sealed. A liar reports both results and votes whenever that suits it.
 *
 * There is no clock. A run of a borderline input may end either way, which covers members of any
 * speed. Only the last attempt is assumed to have enough budget, and enough time for the votes.
 *
 * It has one run and one roster. Several undecided runs, snapshots, and the steps before a roster
 * change are left to the simulator (test/sim/skips). */
#include "committee.pml"

SETTING(attempts)    /* at most 3 */
SETTING(wipes)       /* members that lose their disk, or are replaced by newcomers */
SETTING(early)       /* the default trust: a cheap run is answered before its result is agreed */
SETTING(unreachable) /* the others stop waiting for a member that may have answered */
SETTING(forgets)     /* a member restarts before it has stored that it completed a cheap run */

/* Each of these leaves out one clause. */
SETTING(no_vote_quorum)        /* 12: as many votes decide as it takes to forge */
SETTING(no_all_but_one)        /* 12: a skip needs every member's vote */
SETTING(no_vote_signature)     /* 12: the leader can invent a vote */
SETTING(no_doubt)              /* 12: a member signs the failure that it assumes for now */
SETTING(no_durable_doubt)      /* 12: a restart forgets an abandoned run */
SETTING(no_durable_completion) /* 12: a result is reported before the disk says that it completed */
SETTING(no_record)             /* 12: nor does it say so before the result is signed */
SETTING(no_withdrawal)         /* 12 */
SETTING(no_larger_budget)      /* 12 */
SETTING(no_attempt_number)     /* 12: a withdrawn vote counts again if it is logged again */
SETTING(no_sealed_withdrawal)  /* 12 */
SETTING(no_sealed_decision)    /* 12 */
SETTING(no_rewind)             /* 12: a member that completed a skipped input keeps its result */
SETTING(no_earlier_seat)       /* 12: a member may vote on an entry that is older than its disk */
SETTING(no_dropped_vote)       /* 12: the vote of a lost disk stays in the tally */
SETTING(no_catching_up)        /* 12: a member reports results before it has replayed up to its seat */
SETTING(no_late_answer)        /* 12: an expensive run is answered at once too */
SETTING(no_veto)               /* 12: a member that may have answered does not prevent the skip */

/* Properties. */
SETTING(result_stays)      /* no input is skipped whose result was signed or acknowledged */
SETTING(certificate_stays) /* nor one whose result has a quorum of signatures */
SETTING(skips_agree)       /* a member acts on a skip only if the sealed log decides it */
SETTING(good_runs)         /* an input that only one honest member abandons is not skipped */
SETTING(goes_on)           /* without the liars' help, all honest members come to sign the same */

/* Goals. */
SETTING(skipped_late) /* an input is skipped after a withdrawal */
SETTING(retried)      /* a result is certified by a member that had voted to skip it */
SETTING(overruled)    /* a member that completed the input signs the skip */

#define GOOD 0
#define BORDERLINE 1
#define ENDLESS 2

#define NOT_RUN 0
#define COMPLETED 1
#define ABANDONED 2
#define SKIPPED 3

/* A member's statements are numbered: attempt a has the vote 2a + 1 and the withdrawal 2a + 2. */
#define VOTE(a) (2 * (a) + 1)
#define WITHDRAWAL(a) (2 * (a) + 2)

typedef Member {
    byte state;                                   /* in memory */
    byte attempt, abandoned, completed, answered; /* on its disk */
    byte slow, blank, newcomer;                   /* blank: its new disk has no seat yet */
    byte came_late;                               /* its seat follows the decision in the log */
    byte statements, reported, heads;             /* what it has sent; heads is a set of states */
    byte holds_back;                              /* it has told the others that it awaits agreement */
    byte logged                                   /* its last statement in the sealed log */
}
Member m[HONEST_MAX];

byte input, decided, acknowledged, wiped;
byte calm; /* from now on nothing fails, and the liars are silent */

#define me m[i]
#define HELP (calm -> 0 : liars)
#define NEEDED (no_vote_quorum -> TO_FORGE : (no_all_but_one -> members : quorum))
#define LAST (me.attempt + 1 == attempts)

#define STANDS(k, unused) (m[k].logged % 2)
#define EVER_VOTED(k, unused) (m[k].statements != 0)
#define REPORTED(k, unused) m[k].reported
#define SIGNED(k, s) HAS(m[k].heads, s)
#define SETTLED(k, s) (m[k].state == s && SIGNED(k, s))
#define AGAINST(k, unused) (m[k].state == COMPLETED || m[k].completed || m[k].newcomer)
#define SLOW(k, unused) m[k].slow
#define HOLDS_BACK(k, unused) m[k].holds_back
#define RETRIED(k, unused) (m[k].attempt && SIGNED(k, COMPLETED))
#define WITHDREW(k, unused) (m[k].logged > 1)
#define OVERRULED(k, unused) (m[k].completed && SIGNED(k, SKIPPED))

#define RUNS (me.state == NOT_RUN && !me.abandoned)
#define SPEAKS (!me.blank && (!me.came_late || no_catching_up))
#define MAY_COMPLETE (input != ENDLESS)
#define MAY_ABANDON                                                                        \
    (!me.completed && (input == ENDLESS || (!LAST || no_larger_budget) &&                  \
                       (input == BORDERLINE || me.slow || !COUNT(SLOW, 0))))
#define MAY_VOTE                                                                           \
    (me.state == ABANDONED && !me.blank && (!me.newcomer || no_earlier_seat) &&            \
     (!early || no_veto || COUNT(HOLDS_BACK, 0) + unreachable >= HONEST))
#define HAS_VOTED HAS(me.statements, VOTE(me.attempt))
#define HAS_WITHDRAWN                                                                      \
    (no_sealed_withdrawal -> HAS(me.statements, WITHDRAWAL(me.attempt)) : me.logged >= WITHDRAWAL(me.attempt))

inline count_votes()
{
    decided = decided || COUNT(STANDS, 0) >= NEEDED
}

proctype member(byte i)
{
    do
    :: STEP(RUNS && MAY_COMPLETE,
            printf("%d completes attempt %d, with much of its budget\n", i, me.attempt);
            me.state = COMPLETED; me.completed = !no_durable_completion; me.holds_back = early && !me.answered;
            acknowledged = acknowledged || no_late_answer)
    :: STEP(RUNS && MAY_COMPLETE && early && !me.holds_back && SPEAKS,
            printf("%d completes it cheaply, and answers\n", i);
            me.state = COMPLETED; me.completed = me.completed || !forgets; me.answered = !forgets; acknowledged = 1)
    :: STEP(RUNS && MAY_ABANDON,
            printf("%d abandons attempt %d\n", i, me.attempt);
            me.state = ABANDONED; me.abandoned = !no_durable_doubt; me.slow = input == GOOD; me.holds_back = early)
    :: STEP(me.state == NOT_RUN && me.abandoned,
            printf("%d finds that it has abandoned the run\n", i);
            me.state = ABANDONED)
    :: STEP(MAY_VOTE && !HAS_VOTED,
            printf("%d signs the vote of attempt %d\n", i, me.attempt);
            me.statements = me.statements | BIT(VOTE(me.attempt)))
    :: STEP(me.state == ABANDONED && !LAST && !no_withdrawal && !HAS(me.statements, WITHDRAWAL(me.attempt)) &&
            (HELP || COUNT(AGAINST, 0)),
            printf("%d signs the withdrawal of attempt %d\n", i, me.attempt);
            me.statements = me.statements | BIT(WITHDRAWAL(me.attempt)))
    :: STEP(me.state == ABANDONED && !LAST && !decided && (HAS_WITHDRAWN || me.newcomer && !no_earlier_seat),
            printf("%d rewinds for another attempt\n", i);
            me.state = NOT_RUN; me.abandoned = 0; me.attempt++)
    :: STEP(me.state != SKIPPED && (me.state != COMPLETED || !no_rewind) &&
            (decided || no_sealed_decision && HELP + COUNT(EVER_VOTED, 0) >= NEEDED),
            printf("%d replays with the skip\n", i);
            me.state = SKIPPED)
    :: STEP(me.state == COMPLETED && SPEAKS && !me.reported,
            printf("%d reports the result\n", i);
            me.reported = 1)
    :: STEP(me.state == COMPLETED && SPEAKS && !SIGNED(i, COMPLETED) && HELP + COUNT(REPORTED, 0) >= quorum,
            printf("%d signs the result, and answers\n", i);
            me.completed = me.completed || !no_record; me.heads = me.heads | BIT(COMPLETED); acknowledged = 1)
    :: STEP((me.state == SKIPPED || me.state == ABANDONED && no_doubt) && !SIGNED(i, SKIPPED),
            printf("%d signs the failure\n", i);
            me.heads = me.heads | BIT(SKIPPED))
    :: STEP(!calm && me.state != NOT_RUN,
            printf("%d restarts\n", i);
            me.state = NOT_RUN)
    :: STEP(!calm && wiped < wipes && !me.newcomer,
            printf("%d loses its disk\n", i);
            wiped++; me.blank = 1; me.newcomer = 1;
            me.state = NOT_RUN; me.attempt = 0; me.abandoned = 0; me.completed = 0; me.answered = 0)
    :: STEP(me.blank,
            printf("the new seat of %d is sealed\n", i);
            me.blank = 0; me.came_late = decided; me.logged = (no_dropped_vote -> me.logged : 0))
    od
}

proctype statement(byte i, n)
{
    do
    :: STEP(!decided && (HAS(me.statements, n) || no_vote_signature && HELP) &&
            (n > me.logged || no_attempt_number && HELP && n != me.logged) &&
            (!me.newcomer || me.blank || no_earlier_seat),
            printf("statement %d of %d is sealed\n", n, i);
            me.logged = n; count_votes())
    od
}

proctype world()
{
    do
    :: d_step {
        !decided && HELP && HELP + COUNT(STANDS, 0) >= NEEDED ->
        printf("the liars' votes are sealed\n");
        decided = 1
    }
    :: d_step { goes_on && !calm -> printf("from now on nothing fails\n"); calm = 1 }
    :: d_step {
        !calm ->
        ALWAYS(result_stays, !decided || !acknowledged);
        ALWAYS(certificate_stays, !decided || liars + COUNT(SIGNED, COMPLETED) < quorum);
        ALWAYS(skips_agree, decided || !COUNT(SIGNED, SKIPPED));
        ALWAYS(good_runs, !decided || input != GOOD);
        REACH(skipped_late, decided && COUNT(WITHDREW, 0));
        REACH(retried, COUNT(RETRIED, 0) && COUNT(SIGNED, COMPLETED) >= quorum);
        REACH(overruled, COUNT(OVERRULED, 0))
    }
    :: timeout -> /* every step that is left after the calm has been taken */
        ALWAYS(goes_on, COUNT(SETTLED, (decided -> SKIPPED : COMPLETED)) == HONEST);
        break
    od
}

init {
    byte i, n;

    atomic {
        READ_SETTINGS;
        if /* a borderline input allows every step that the others allow */
        :: input = BORDERLINE
        :: good_runs -> input = GOOD
        :: goes_on -> input = ENDLESS
        fi;
        for (i : 0 .. HONEST - 1) {
            run member(i);
            for (n : 1 .. VOTE(attempts - 1)) {
                run statement(i, n)
            }
        }
        run world()
    }
}
