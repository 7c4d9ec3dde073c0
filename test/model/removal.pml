/* Rule 9, and how it meets rule 3: the end of an epoch without a leader.
 *
 * log.pml shows that the sealed points of an epoch lie on one log, so here they are numbers: 0 is the
 * start, 1 a write or a Seat, and 2 a Propose. The adversary may show any of them to any member as
 * sealed. Orders 0 to 2 end the epoch at that point; order 2 completes the Propose, and order 3 names
 * point 1 with another roster. Owners confirm any order, in any round, that their member lets them. */
#include "committee.pml"

SETTING(rounds) /* that the adversary plays; the honest owners get one more */
SETTING(orders) /* that it plays */
SETTING(wipes)

/* Each of these leaves out one clause. */
SETTING(no_seals_on_disk) /* 1: a crash forgets the highest sealed point */
SETTING(no_ended_epoch)   /* 2: after a decision, a member believes sealed points of the old epoch */
SETTING(no_silence)       /* 3 */
SETTING(no_statements)    /* 3: q others have sealed the Seat, but need not hold it as sealed */
SETTING(no_pause)         /* 9 */
SETTING(no_durable_round) /* 9: a crash forgets the round, and with it the pause */
SETTING(no_point_check)   /* 9 */
SETTING(no_completion)    /* 9: an order may pass over a sealed Propose */
SETTING(no_rounds)        /* 9: a member signs the change when its owner confirms, once an epoch */
SETTING(no_accept)        /* 9: q confirms decide */
SETTING(no_lock)          /* 9 */
SETTING(no_unlock)        /* 9: a lock never yields to the confirms of a later round */
SETTING(no_rising)        /* 9: a member accepts in a round that it has left */
SETTING(no_override)      /* 9: a member that signed another change ignores the decision */

/* Properties. */
SETTING(one_change)   /* at most one roster change has q signatures */
SETTING(nothing_lost) /* it ends the epoch at or after every certified write */
SETTING(goes_on)      /* any q honest members can finish alone */

/* Goals. */
SETTING(write_kept)   /* an order ends the epoch after a certified write */
SETTING(second_round) /* the first round left a lock, and a later one decided another order */
SETTING(rejoined)     /* a member that confirmed, and was wiped, signs heads again */

#define PROPOSE 2
#define ROUNDS_MAX 5
#define POINT(o) (o == 3 -> 1 : o)

typedef Member {
    byte held;       /* its highest sealed point */
    byte round;      /* above 0, it is paused */
    byte lock_round, lock;
    byte seat;       /* while it is silent: the first point that can hold its fresh Seat */
    byte vouched;    /* whether it remembers signing a change */
    byte heads;      /* it has signed heads up to this point */
    byte confirms[ROUNDS_MAX], accepts[ROUNDS_MAX], changes /* sets of orders */
}
Member m[HONEST_MAX];
byte wiped;

hidden byte k, r, x, best, justified, complete, absent;

#define me m[i]
#define CONFIRMS(k, o) HAS(m[k].confirms[r], o)
#define ACCEPTS(k, o) HAS(m[k].accepts[r], o)
#define CHANGES(k, o) HAS(m[k].changes, o)
#define HEADS(k, p) (m[k].heads >= p)
#define OTHER_HOLDS(k, p) (k != i && HEADS(k, p))
#define OTHER_SEALS(k, p) (k != i && k < HONEST && !m[k].round && !m[k].seat)
#define UNPAUSED (!me.seat && (!me.round || no_pause))
#define NOT_BELOW(o) (POINT(o) >= me.held || no_point_check || no_completion && POINT(o) == PROPOSE - 1)

inline hold(p)
{
    me.held = p;
    me.heads = (p > me.heads -> p : me.heads)
}

/* The three steps of a removal. Each does nothing where the rule forbids it. */
inline confirm(o, now_round)
{
    justified = !me.lock_round && NOT_BELOW(o);
    for (r : 1 .. now_round - 1) {
        justified = justified || r >= me.lock_round && QUORUM(CONFIRMS, o) &&
                                 !(no_unlock && me.lock_round && me.lock != o)
    }
    r = now_round;
    if
    :: !me.seat && r > me.round && justified ->
        printf("%d confirms order %d in round %d\n", i, o, r);
        me.round = r;
        me.confirms[r] = me.confirms[r] | BIT(o)
    :: else
    fi
}

inline take_confirms(o, now_round)
{
    r = now_round;
    if
    :: !me.seat && (r >= me.round || no_rising) && QUORUM(CONFIRMS, o) ->
        printf("%d accepts order %d in round %d\n", i, o, r);
        me.round = (r > me.round -> r : me.round);
        me.lock_round = (no_lock -> 0 : r);
        me.lock = (no_lock -> 0 : o);
        me.accepts[r] = me.accepts[r] | BIT(o)
    :: else
    fi
}

inline decide(o, now_round)
{
    r = now_round;
    if
    :: !me.seat && (QUORUM(ACCEPTS, o) || no_accept && QUORUM(CONFIRMS, o)) && !(no_override && me.vouched) ->
        printf("%d signs the change of order %d\n", i, o);
        me.changes = me.changes | BIT(o);
        me.vouched = no_override;
        me.round = (no_ended_epoch -> 0 : me.round)
    :: else
    fi
}

proctype with_order(byte i, o, n)
{
    do
    :: STEP(!no_rounds && n > me.round, confirm(o, n))
    :: STEP(!no_rounds && !HAS(me.accepts[n], o), take_confirms(o, n))
    :: STEP(!no_rounds && !CHANGES(i, o), decide(o, n))
    :: STEP(no_rounds && !me.seat && !me.vouched && NOT_BELOW(o),
            printf("%d signs the change of order %d\n", i, o);
            me.round = 1; me.vouched = 1; me.changes = me.changes | BIT(o))
    od
}

proctype at_point(byte i, p)
{
    do
    :: STEP(UNPAUSED && p > me.held, printf("%d signs heads up to %d\n", i, p); hold(p))
    :: STEP(UNPAUSED && p == PROPOSE && me.held == p && !me.vouched,
            printf("%d signs the change of the Propose\n", i);
            me.vouched = no_rounds || no_override;
            me.changes = me.changes | BIT(PROPOSE))
    :: STEP(me.seat && p >= me.seat && (QUORUM(OTHER_HOLDS, p) || no_statements && QUORUM(OTHER_SEALS, p)),
            printf("%d is freed by its Seat in %d\n", i, p);
            me.seat = 0;
            hold(p))
    od
}

/* A fresh Seat lies beyond every point that an honest member has held or named. */
inline wipe()
{
    wiped++;
    best = 0;
    for (k : 0 .. HONEST - 1) {
        best = (m[k].heads > best -> m[k].heads : best);
        for (r : 1 .. rounds) {
            for (x : 0 .. 3) {
                best = ((CONFIRMS(k, x) || CHANGES(k, x)) && POINT(x) > best -> POINT(x) : best)
            }
        }
    }
    me.held = 0; me.round = 0; me.lock_round = 0; me.lock = 0; me.vouched = 0;
    me.seat = (no_silence -> 0 : best + 1)
}

proctype disk(byte i)
{
    do
    :: STEP(wiped < wipes, printf("%d is wiped\n", i); wipe())
    :: STEP(no_seals_on_disk, printf("%d crashes\n", i); me.held = 0)
    :: STEP(no_durable_round, printf("%d crashes\n", i); me.round = 0)
    od
}

hidden byte i, order;
c_code { static char before[1024]; }

#define PRESENT(k) (k < HONEST && k != absent && !m[k].seat)
#define TAKES_PART(k, unused) PRESENT(k)
#define FINISHED(k, o) (PRESENT(k) && CHANGES(k, o))
#define COULD_SIGN(k, o) (PRESENT(k) && (CHANGES(k, o) || !m[k].vouched && POINT(o) >= m[k].held))
#define EACH_PRESENT(step)          \
    for (i : 0 .. HONEST - 1) {     \
        if                          \
        :: PRESENT(i) -> step       \
        :: else                     \
        fi                          \
    }

/* The present members' owners run the command once more while the liars are silent. It proposes the
 * order of the highest lock, or else the highest sealed point. Afterwards the state is put back. */
inline finish()
{
    c_code { memcpy(before, now.m, sizeof now.m); };
    order = 0;
    best = 0;
    EACH_PRESENT(order = (me.held > order -> me.held : order));
    EACH_PRESENT(order = (me.lock_round > best -> me.lock : order);
                 best = (me.lock_round > best -> me.lock_round : best));
    printf("The owners try order %d:\n", order);
    EACH_PRESENT(confirm(order, rounds + 1));
    mute = liars;
    EACH_PRESENT(take_confirms(order, rounds + 1));
    EACH_PRESENT(decide(order, rounds + 1));
    mute = 0;
    ALWAYS(goes_on, COUNT(FINISHED, order) >= quorum);
    c_code { memcpy(now.m, before, sizeof now.m); }
}

#define OUTVOTED(k, o) (m[k].accepts[1] && !HAS(m[k].accepts[1], o))
#define BACK(k, unused) (m[k].confirms[1] && !m[k].round && m[k].held)

proctype monitor()
{
    do
    :: d_step {
        complete = 0;
        for (x : 0 .. 3) {
            if
            :: QUORUM(CHANGES, x) ->
                complete++;
                ALWAYS(nothing_lost, !QUORUM(HEADS, POINT(x) + 1));
                REACH(write_kept, x == 1 && QUORUM(HEADS, 1));
                REACH(second_round, COUNT(OUTVOTED, x))
            :: else
            fi
        }
        ALWAYS(one_change, complete <= 1);
        REACH(rejoined, COUNT(BACK, 0));
        for (absent : 0 .. HONEST) {
            if
            :: !goes_on || COUNT(TAKES_PART, 0) != quorum
            :: else ->
                if
                :: no_rounds ->
                    best = 0;
                    for (x : 0 .. 3) {
                        best = best || COUNT(COULD_SIGN, x) >= quorum || QUORUM(CHANGES, x)
                    }
                    ALWAYS(goes_on, best)
                :: else -> finish()
                fi
            fi
        }
        skip
    }
    od
}

init {
    byte j, o, n;

    atomic {
        READ_SETTINGS;
        for (j : 0 .. HONEST - 1) {
            run disk(j);
            run at_point(j, 1);
            run at_point(j, PROPOSE);
            for (o : 0 .. orders - 1) {
                for (n : 1 .. rounds) {
                    run with_order(j, o, n)
                }
            }
        }
        run monitor()
    }
}
