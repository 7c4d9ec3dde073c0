/* Rules 1, 2, 3 and 8 within one epoch: seals, snapshots, lost disks and evidence.
 *
 * Raft is the adversary. It may show any member any log as committed, so a member's log is no state:
 * only the part that it refuses to replace is. Odd points write one surface and even points the other.
 * A member signs all heads that it may at once, which can only help the adversary. */
#include "committee.pml"
#include "points.pml"

SETTING(wipes)    /* losses of data that the member knows of */
SETTING(restores) /* and that it does not know of */

/* Each of these leaves out one clause. */
SETTING(no_seals)          /* 1: a member signs heads of one log, without seals */
SETTING(no_log_hash)       /* 1: it only keeps each surface's heads from contradicting */
SETTING(no_floor)          /* 1: it replaces entries that it sealed */
SETTING(no_durable_seal)   /* 1: a crash forgets its last seal */
SETTING(no_sealed_point)   /* 1: its own seal is enough for heads */
SETTING(no_snapshot_seals) /* 2 */
SETTING(no_beyond)         /* 2: it installs snapshots that are not beyond its last seal */
SETTING(no_silence)        /* 3 */
SETTING(no_fresh_id)       /* 3: a Seat from before the loss frees it */
SETTING(no_others)         /* 3: it counts itself among the q */
SETTING(no_seat_floor)     /* 3: once freed, it may seal below its Seat */
SETTING(no_own_judgement)  /* 3: a leader's word erases its seals */
SETTING(no_certificate)    /* 7: a driver acts on what Raft calls committed */
SETTING(no_clearing)       /* 8: whoever signed both is convicted */
SETTING(no_older_kept)     /* 8: it keeps only its last snapshot's seals */
SETTING(no_signer_check)   /* 8: a snapshot clears its own signers too */
SETTING(no_dropped_tail)   /* 9: an order must not be below a member's own seal */
SETTING(no_recover_quorum) /* 10: the operator alone lifts rule 3 */

/* Properties. */
SETTING(one_history)   /* no two certificates conflict */
SETTING(nothing_lost)  /* no sealed point lacks a certified write, or parts from it */
SETTING(order_exists)  /* some point suits all honest members as that of an order */
SETTING(drivers_agree) /* drivers act on one history */
SETTING(honest_clear)  /* no fork convicts an honest member */
SETTING(liar_named)    /* each fork convicts the liar */

/* Goals. */
SETTING(both_surfaces) /* writes to both are certified */
SETTING(all_apart)     /* each honest member has sealed another log */
SETTING(crossed)       /* a member signed both a point and a certificate against it */
SETTING(rejoined)      /* a point is sealed that needed a wiped member's new seal */

typedef Member {
    byte last;   /* the floor: its last seal, sealed point or snapshot */
    byte held;   /* its highest sealed point */
    short stale; /* while it is silent: the points from before its loss, which lack its fresh Seat */
    short seals, heads;
    short kept;  /* the snapshots whose seals it has; tracked only where evidence is judged */
    short anew   /* its seals since a wipe, and point 0; tracked only for `rejoined` */
}
Member m[HONEST_MAX];
byte wiped, restored;
short acted; /* tracked only for drivers_agree */

#define me m[i]
#define SEALS(k, p) HAS(m[k].seals, p)
#define HEADS(k, p) HAS(m[k].heads, p)
#define OTHER_HOLDS(k, p) (k != i && HEADS(k, p))
#define OTHER_SEALS(k, p) (k != i && SEALS(k, p))
#define SEALED(p) QUORUM(SEALS, p)
#define CERTIFIED(p) QUORUM(HEADS, p)
#define SURFACE(p) (p % 2 -> 10922 : 21844) /* the odd points, or the even ones */
#define SEALING (!me.stale && !no_seals && !no_log_hash)

inline hold(p)
{
    me.held = p;
    me.last = (PREFIX(p, me.last) -> me.last : p);
    me.heads = me.heads | path[p]
}

inline forget()
{
    me.last = 0;
    me.held = 0;
    me.kept = 0
}

inline wipe()
{
    forget();
    wiped++;
    me.anew = rejoined;
    me.stale = !no_silence;
    for (a : 1 .. points) {
        me.stale = me.stale | (me.stale && !no_fresh_id && COUNT(SEALS, a) -> path[a] : 0)
    }
}

/* What member i may do with point p. */
proctype at_point(byte i, p)
{
    do
    :: STEP(SEALING && length[p] > length[me.last] && (PREFIX(me.last, p) || no_floor),
            printf("%d seals %d\n", i, p);
            me.last = p;
            me.seals = me.seals | BIT(p);
            me.anew = (me.anew -> me.anew | BIT(p) : 0))
    :: STEP(SEALING && length[p] > length[me.held] && !RIVALS(me.last, p) &&
            (SEALED(p) || no_sealed_point && SEALS(i, p)),
            printf("%d signs heads up to %d\n", i, p);
            hold(p))
    :: STEP(SEALING && (length[p] > length[me.last] || no_beyond) && (SEALED(p) || no_snapshot_seals),
            printf("%d installs a snapshot of %d\n", i, p);
            me.last = p;
            me.kept = (no_older_kept -> 0 : me.kept) | (honest_clear -> BIT(p) : 0);
            hold(p))
    :: STEP(me.stale && !HAS(me.stale, p) &&
            (QUORUM(OTHER_HOLDS, p) || no_others && liars + COUNT(OTHER_SEALS, p) + 1 >= quorum),
            printf("%d is freed by its Seat in %d\n", i, p);
            me.stale = 0;
            me.seals = me.seals | (no_others -> BIT(p) : 0);
            if
            :: no_seat_floor
            :: else -> hold(p)
            fi)
    :: STEP(drivers_agree && (CERTIFIED(p) || no_certificate) && !RIVALS(me.last, p),
            printf("the driver of %d acts on %d\n", i, p);
            acted = acted | BIT(p);
            ALWAYS(drivers_agree, !(acted & rivals[p])))
    :: STEP(no_seals && PREFIX(me.held, p),
            printf("%d signs heads up to %d\n", i, p);
            hold(p))
    :: STEP(no_log_hash && !(me.heads & rivals[p] & SURFACE(p)),
            printf("%d signs the head of %d\n", i, p);
            me.heads = me.heads | BIT(p))
    od
}

proctype disk(byte i)
{
    do
    :: STEP(wiped < wipes, printf("%d is wiped\n", i); wipe())
    :: STEP(restored < restores, printf("%d is restored unawares\n", i); restored++; forget())
    :: STEP(no_own_judgement, printf("%d erases its log for the leader\n", i); forget())
    :: STEP(no_recover_quorum, printf("the operator recovers %d\n", i); me.stale = 0)
    :: STEP(no_durable_seal, printf("%d crashes\n", i); me.last = me.held)
    od
}

hidden byte s, who, found, cleared, excused;

/* The liar's seal is in a sealed point only where it is needed. */
#define LIAR_SEALS(p) (COUNT(SEALS, p) < quorum)
#define CROSSING(s) (!no_clearing && length[a] < length[s] && length[s] <= length[b] && RIVALS(a, s))

/* Rule 8, for each pair of sealed points a and b that contradict. The liar may plead any snapshot. */
inline judge()
{
    found = 0;
    for (a : 1 .. points) {
        for (b : 1 .. points) {
            if
            :: HAS(sealed, a) && HAS(sealed, b) && RIVALS(a, b) && length[a] <= length[b] ->
                for (who : 0 .. HONEST - 1) {
                    cleared = !SEALS(who, a) || !SEALS(who, b);
                    for (s : 1 .. points) {
                        cleared = cleared || HAS(m[who].kept, s) && CROSSING(s) && !SEALS(who, s)
                    }
                    ALWAYS(honest_clear, cleared)
                }
                excused = !LIAR_SEALS(a) || !LIAR_SEALS(b);
                for (s : 1 .. points) {
                    excused = excused || HAS(sealed, s) && CROSSING(s) && (!LIAR_SEALS(s) || no_signer_check)
                }
                found = found || !excused
            :: else
            fi
        }
    }
    ALWAYS(liar_named, found || !(sealed & against_sealed))
}

#define SUITS(k, p) PREFIX((no_dropped_tail -> m[k].last : m[k].held), p)
#define APART(k, j) RIVALS(m[k].last, m[j].last)
#define ALONE(j, unused) (COUNT(APART, j) == HONEST - 1)
#define CROSSED(k, p) (SEALS(k, p) && (m[k].heads & certified & rivals[p]))
#define ANEW(k, p) HAS(m[k].anew, p)

proctype monitor()
{
    do
    :: d_step {
        SURVEY;
        ALWAYS(one_history, !(certified & against_certified));
        ALWAYS(nothing_lost, !(certified & against_sealed));
        found = 0;
        for (a : 0 .. points) {
            found = found || (a == 0 || HAS(sealed, a) || no_seals) && COUNT(SUITS, a) == HONEST_MAX;
            REACH(crossed, COUNT(CROSSED, a));
            REACH(rejoined, a && HAS(certified, a) && COUNT(ANEW, a) && liars + COUNT(SEALS, a) == quorum)
        }
        ALWAYS(order_exists, found);
        REACH(both_surfaces, (certified & SURFACE(1)) && (certified & SURFACE(2)));
        found = 0;
        for (who : 0 .. HONEST - 1) {
            found = found + ALONE(who, 0)
        }
        REACH(all_apart, found == HONEST);
        if
        :: (honest_clear || liar_named) && (sealed & against_sealed) -> judge()
        :: else
        fi;
        skip
    }
    od
}

init {
    byte i, p;

    atomic {
        READ_SETTINGS;
        d_step { grow_tree() }
        for (i : 0 .. HONEST - 1) {
            run disk(i);
            for (p : 1 .. points) {
                run at_point(i, p)
            }
        }
        run monitor()
    }
}
