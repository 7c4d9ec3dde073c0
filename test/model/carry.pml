/* Rule 11: a retired deployment's state becomes the first state of its successor.
 *
 * The old log has one sealed marker, which gives the TRUE state. A lying leader may show a member
 * another log that ends in a marker, and the liars sign any state. The operator may at any time give
 * a member a file that founds the successor EMPTY. A crash forgets all that is not on disk. */
#include "committee.pml"

SETTING(wipes) /* how often a member loses its disk, or only the successor's part of it */

/* Each of these leaves out one clause. */
SETTING(no_sealed_marker)  /* 11: a member signs before the marker is sealed */
SETTING(no_equal_hash)     /* 11: it starts from its own state once any state is certified */
SETTING(no_joining_quorum) /* 11: a member without a copy takes any member's state */
SETTING(no_reader_quorum)  /* 11: a reader takes any member's word */
SETTING(no_disk_id)        /* 11: a refilled member takes the Raft id that the marker names */
SETTING(no_used_fact)      /* 11: the old log does not record that the id is used */
SETTING(no_signed_fact)    /* 11: a member forgets that it has signed */

SETTING(true_state)     /* no honest member runs the successor from an invented state */
SETTING(true_successor) /* a reader moves only to the true state */
SETTING(one_life)       /* no Raft id begins twice */
SETTING(never_empty)    /* a disk on which a state was signed never founds the successor empty */
SETTING(voted)          /* goals */
SETTING(joined)
SETTING(moved)

#define NONE 0
#define TRUE 1
#define FALSE 2
#define EMPTY 3

typedef Member {
    byte derived;             /* in memory */
    byte runs, signed_here;   /* on the successor's part of the disk */
    byte other_id, id_used;   /* on the old deployment's part */
    byte signs, lives         /* for ever: a set of states, and how often its seat's id began */
}
Member m[HONEST_MAX];
byte wiped;

#define me m[i]
#define SIGNS(k, s) HAS(m[k].signs, s)
#define SOME(s) (liars + COUNT(SIGNS, s) > 0)
#define SEATED ((!me.other_id || no_disk_id) && (!me.id_used || no_used_fact))

proctype with_state(byte i, s)
{
    do
    :: STEP(!me.runs && !me.derived && (s == TRUE || liars),
            printf("%d applies a marker, and derives state %d\n", i, s);
            me.derived = s)
    :: STEP(!me.runs && me.derived == s && (s == TRUE || no_sealed_marker),
            printf("%d signs state %d\n", i, s);
            me.signed_here = 1; me.signs = me.signs | BIT(s))
    :: STEP(!me.runs && me.derived && SEATED && QUORUM(SIGNS, s) && (me.derived == s || no_equal_hash),
            printf("%d starts from state %d, with its old Raft id\n", i, me.derived);
            me.runs = me.derived; me.derived = NONE; me.id_used = 1; me.lives++;
            ALWAYS(true_state, me.runs == TRUE);
            ALWAYS(one_life, me.lives == 1);
            REACH(voted, true))
    :: STEP(!me.runs && (QUORUM(SIGNS, s) || no_joining_quorum && SOME(s)),
            printf("%d joins state %d, with a new Raft id\n", i, s);
            me.runs = s; me.derived = NONE;
            ALWAYS(true_state, s == TRUE);
            REACH(joined, me.other_id))
    :: d_step {
        QUORUM(SIGNS, s) || no_reader_quorum && SOME(s) ->
        ALWAYS(true_successor, s == TRUE);
        REACH(moved, true)
    }
    od
}

proctype faults(byte i)
{
    do
    :: STEP(me.derived, printf("%d crashes\n", i); me.derived = NONE)
    :: STEP(!me.runs && !me.derived && (!me.signed_here || no_signed_fact),
            printf("%d founds the successor empty\n", i);
            me.runs = EMPTY;
            ALWAYS(never_empty, !me.signed_here))
    :: STEP(wiped < wipes,
            printf("%d loses the successor's records\n", i);
            wiped++; me.derived = NONE; me.runs = NONE; me.signed_here = 0)
    :: STEP(wiped < wipes,
            printf("%d loses its disk, and is refilled in the old deployment\n", i);
            wiped++; me.derived = NONE; me.runs = NONE; me.signed_here = 0;
            me.other_id = 1; me.id_used = 0)
    od
}

init {
    byte i;

    atomic {
        READ_SETTINGS;
        for (i : 0 .. HONEST - 1) {
            run with_state(i, TRUE);
            run with_state(i, FALSE);
            run faults(i)
        }
    }
}
