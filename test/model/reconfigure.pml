/* A roster change beside undecided runs (docs/spec/simplex.md, "Roster changes").
 *
 * simplex.pml shows that there is one log, and skip.pml that ballots survive restarts and lost disks.
 * Here a change is in the log already, after runs that members may complete or abandon. Anybody can
 * have anything logged that was ever signed. Each skip changes the state, so the next run is
 * undecided again, whatever it did before. Only a member's second attempt has enough budget. */
#include "committee.pml"

SETTING(runs) /* at most 3 */

/* Each of these leaves out one clause. */
SETTING(no_pause)          /* 9: new runs begin while the change waits */
SETTING(no_open_ballots)   /* 9: ballots are refused while it waits */
SETTING(no_certainty)      /* 9: a member in doubt states Settled */
SETTING(no_settled_quorum) /* 9: one statement ends the epoch */
SETTING(no_voiding)        /* 9: statements still count after a skip */
SETTING(no_skip_count)     /* 9: one that was signed before a skip can be logged after it */
SETTING(no_retry)          /* 9: after the end, a member in doubt still waits for its withdrawal */
SETTING(no_own_result)     /* 9: a member in doubt signs the change */

/* Properties. */
SETTING(one_change) /* honest members sign only the last heads that the log gives */
SETTING(goes_on)    /* without the liars' help, all honest members come to sign the change */

/* Goals. */
SETTING(skipped_first) /* the change is signed after a skip */
SETTING(outvoted)      /* it is signed by a member whose vote to skip stood at the end */

#define NOT_RUN 0
#define COMPLETED 1
#define ABANDONED 2

#define VOTE 1
#define WITHDRAWAL 2

typedef Member {
    byte state, retried;
    byte ballot, logged; /* the last one that it has signed for this run, and the last in the log */
    byte stated, heads;  /* its Settled statements and its changes, as sets of numbers of skips */
    byte counted         /* the log has its statement */
}
Member m[HONEST_MAX];

byte skips;
bit endless, ended;
bit calm; /* from now on the liars are silent */

#define me m[i]
#define HELP (calm -> 0 : liars)
#define BALLOTS_COUNT (!ended && !no_open_ballots)
#define STANDS(k, unused) (m[k].logged == VOTE)
#define AGAINST(k, unused) (m[k].state == COMPLETED)
#define COUNTED(k, unused) m[k].counted
#define SIGNED(k, unused) HAS(m[k].heads, skips)
#define SIGNED_OTHER(k, unused) ((m[k].heads & ~BIT(skips)) != 0)
#define OUTVOTED(k, unused) (SIGNED(k, 0) && STANDS(k, 0))

proctype member(byte i)
{
    do
    :: STEP(me.state == NOT_RUN && !endless,
            printf("%d completes the run\n", i);
            me.state = COMPLETED)
    :: STEP(me.state == NOT_RUN && skips < runs && !me.retried,
            printf("%d abandons it, and signs a vote\n", i);
            me.state = ABANDONED; me.ballot = VOTE)
    :: STEP(me.state == ABANDONED && me.ballot == VOTE && COUNT(AGAINST, 0),
            printf("%d signs a withdrawal\n", i);
            me.ballot = WITHDRAWAL)
    :: STEP(me.logged < me.ballot && BALLOTS_COUNT,
            printf("a ballot of %d is logged\n", i);
            me.logged++)
    :: STEP(me.state == ABANDONED && (me.logged == WITHDRAWAL || ended && !no_retry),
            printf("%d rewinds for another attempt\n", i);
            me.state = NOT_RUN; me.retried = 1)
    :: STEP(!ended && !HAS(me.stated, skips) && (me.state == COMPLETED || me.state == ABANDONED && no_certainty),
            printf("%d states Settled after %d skips\n", i, skips);
            me.stated = me.stated | BIT(skips))
    :: STEP(!ended && !me.counted && (HAS(me.stated, skips) || me.stated && no_skip_count),
            printf("a statement of %d is logged\n", i);
            me.counted = 1)
    :: STEP(ended && !me.heads && (me.state == COMPLETED || me.state == ABANDONED && no_own_result),
            printf("%d signs the change\n", i);
            me.heads = BIT(skips + (me.state == ABANDONED)))
    od
}

inline next_run(statements_stay)
{
    for (i : 0 .. HONEST - 1) {
        me.state = NOT_RUN; me.retried = 0; me.ballot = 0; me.logged = 0;
        me.counted = me.counted && statements_stay
    }
    i = 0;
    if
    :: endless = 0
    :: endless = skips < runs
    fi
}

proctype world()
{
    byte i;

    atomic { next_run(0); for (i : 0 .. HONEST - 1) { run member(i) } i = 0 }
    do
    :: atomic {
        BALLOTS_COUNT && HELP + COUNT(STANDS, 0) >= quorum ->
        printf("the run is skipped\n");
        skips++;
        next_run(no_voiding)
    }
    :: atomic { no_pause && !ended && HELP -> printf("another run begins\n"); next_run(1) }
    :: d_step {
        !ended && HELP + COUNT(COUNTED, 0) >= (no_settled_quorum -> 1 : quorum) ->
        printf("the epoch ends\n");
        ended = 1
    }
    :: d_step { goes_on && !calm -> printf("from now on the liars are silent\n"); calm = 1 }
    :: d_step {
        !calm ->
        ALWAYS(one_change, !COUNT(SIGNED_OTHER, 0));
        REACH(skipped_first, skips && COUNT(SIGNED, 0) >= quorum);
        REACH(outvoted, COUNT(OUTVOTED, 0))
    }
    :: timeout -> /* every step that is left after the calm has been taken */
        ALWAYS(goes_on, COUNT(SIGNED, 0) == HONEST);
        break
    od
}

init {
    atomic { READ_SETTINGS; run world() }
}
