/* Rules 1 to 3 across a roster change that the leader proposes.
 *
 * One point of the tree is the Propose; those beyond it belong to the new epoch. Both rosters have
 * `members` members and all the liars, and `replaced` honest members are in only one of them. To the
 * adversary's advantage, the joiners begin seated and the new roster has signed the change. After a
 * joiner's wipe, the leader may pass its fresh Seat off to the old roster as its first. */
#include "committee.pml"
#include "points.pml"

SETTING(propose)
SETTING(replaced)
SETTING(wipes) /* 0 or 1 */

/* Each of these leaves out one clause. */
SETTING(no_old_quorum)     /* 1: the new roster seals without the old one's signatures on the change */
SETTING(no_sealed_propose) /* 1: a member signs the change of a Propose that is merely in its log */
SETTING(no_epoch_keys)     /* 1: members that left still count */
SETTING(no_seat_deadline)  /* 3: an old member seals a joiner's Seat after it has signed the change */

SETTING(one_history)  /* no two certificates conflict, of whichever epochs */
SETTING(nothing_lost) /* a complete change keeps every certified write */

SETTING(joined) /* goal: a joiner signs a certificate that needs it */

typedef Member {
    byte old, new;
    byte last, held;
    byte silent;
    byte seat;    /* of an old member: it has sealed the wiped joiner's Seat */
    byte vouched; /* it has signed the change */
    short seals, heads
}
Member m[HONEST_MAX];
byte wiped;
short stale; /* the points from before the joiner's wipe */

#define ALL (HONEST + replaced)
#undef STEP
#define STEP(guard, effect) d_step { (guard) -> effect; SORT(ALL) }

#define me m[i]
#define LATER(p) (p != propose && PREFIX(propose, p))
#define SERVES(k, p) (LATER(p) -> m[k].new || no_epoch_keys && m[k].old : m[k].old)
#define SEALS(k, p) HAS(m[k].seals, p)
#define HEADS(k, p) (SERVES(k, p) && HAS(m[k].heads, p))
#define OTHER_HOLDS(k, p) (k != i && HEADS(k, p))
#define VOUCHED(k, unused) m[k].vouched
#define SEATED(k, unused) m[k].seat
#define SEALED(p) QUORUM(SEALS, p)
#define CERTIFIED(p) QUORUM(HEADS, p)
#define CHANGED (QUORUM(VOUCHED, 0) || no_old_quorum)

inline hold(p)
{
    me.held = p;
    me.last = (PREFIX(p, me.last) -> me.last : p);
    me.heads = me.heads | path[p]
}

proctype at_point(byte i, p)
{
    do
    :: STEP(!me.silent && SERVES(i, p) && p != me.last && PREFIX(me.last, p) && (!LATER(p) || CHANGED),
            printf("%d seals %d\n", i, p);
            me.last = p;
            me.seals = me.seals | BIT(p))
    :: STEP(!me.silent && SERVES(i, p) && SEALED(p) && length[p] > length[me.held] &&
            (!RIVALS(me.last, p) || length[p] > length[me.last]),
            printf("%d signs heads up to %d, by its log or by a snapshot\n", i, p);
            hold(p))
    :: STEP(me.silent && LATER(p) && !HAS(stale, p) && QUORUM(OTHER_HOLDS, p),
            printf("the new roster frees %d by its Seat in %d\n", i, p);
            me.silent = 0;
            hold(p))
    od
}

proctype member(byte i)
{
    do
    :: STEP(me.old && !me.vouched && (PREFIX(propose, me.held) || no_sealed_propose && !RIVALS(me.last, propose)),
            printf("%d signs the change\n", i);
            me.vouched = 1)
    :: STEP(me.old && wiped && !RIVALS(me.last, propose) && !me.seat && (!me.vouched || no_seat_deadline),
            printf("%d seals the joiner's Seat\n", i);
            me.seat = 1)
    :: STEP(me.silent && QUORUM(SEATED, 0),
            printf("the old roster frees %d\n", i);
            me.silent = 0;
            me.last = propose)
    :: STEP(!me.old && wiped < wipes,
            printf("%d is wiped\n", i);
            wiped++;
            me.last = 0; me.held = 0; me.silent = 1;
            for (a : 1 .. points) {
                stale = stale | (COUNT(SEALS, a) -> path[a] : 0)
            })
    od
}

#define JOINER_HEADS(k, p) (!m[k].old && HEADS(k, p))

proctype monitor()
{
    do
    :: d_step {
        SURVEY;
        ALWAYS(one_history, !(certified & against_certified));
        ALWAYS(nothing_lost, !(CHANGED && (certified & rivals[propose])));
        REACH(joined, COUNT(JOINER_HEADS, points) && liars + COUNT(HEADS, points) == quorum)
    }
    od
}

init {
    byte i, p;

    atomic {
        READ_SETTINGS;
        d_step { grow_tree() }
        for (i : 0 .. ALL - 1) {
            me.old = i < HONEST;
            me.new = i >= replaced;
            run member(i);
            for (p : 1 .. points) {
                run at_point(i, p)
            }
        }
        run monitor()
    }
}
