/* Founding a release's committee with a quorum (spec/committees.md, "Reserved seats").
 *
 * A member whose disk is older than the release is *undecided*: it may take its reserved seat in the
 * one Founding that everybody can compute. Any other member draws a random Raft id, and only members
 * with random ids can found in the ordinary way. Members start in any order, or never.
 *
 * What a member has said may reach its addressee at any later time, even after it has lost its
 * disk. Liars say both yes and no. Member 0 is the ordinary founder, so members are not
 * sorted. */
#include "committee.pml"

SETTING(wipes)     /* how many disks are lost */
SETTING(young)     /* at most so many disks are newer than the release, or have an older program */
SETTING(misjudged) /* a replaced disk passes for an old one */

/* Each of these leaves out one clause. */
SETTING(no_old_disk)  /* 3: a replaced disk may take the reserved seat */
SETTING(no_hidden_id) /* 3: an undecided member names a Raft id to the ordinary founder */
SETTING(no_witnesses) /* 3: a member takes its seat without asking the others */
SETTING(no_memory)    /* 3: members agree although they have met the holder of that seat */
SETTING(no_patience)  /* 3: one refusal makes a member give its seat up */

/* Properties. */
SETTING(one_founding) /* no two foundings have had a majority */
SETTING(one_holder)   /* no two disks have held a seat whose first holder has met all the others */
SETTING(one_disk)     /* no two disks have held one seat */
SETTING(completes)    /* when all have started and none can act, they share a founding that has a quorum */

/* Goals. */
SETTING(late_seat) /* the last member starts after a quorum has founded, and takes its seat */
SETTING(fell_back) /* too few disks are old, and all found in the ordinary way */

#define OFF 0
#define UNDECIDED 1
#define BLANK 2    /* with a random id */
#define RESERVED 3 /* holds its reserved seat */
#define ORDINARY 4 /* holds a seat of an ordinary founding */
#define JOINED 5   /* as after a lost disk */

typedef Member {
    byte is;
    bit old;     /* its disk is older than the release */
    byte listed; /* the ordinary founding that lists this disk */
    byte met;    /* members that it has seen in their reserved seats */
    byte yes, no; /* members to whom it has ever said so */
    bit held, known /* a disk of it has held the reserved seat; all others have met that disk */
}
Member m[HONEST_MAX];
byte lost, drawn, progressed, late;

#define SAID_YES(k, i) (k != i && HAS(m[k].yes, i))
#define SAID_NO(k, i) (k != i && HAS(m[k].no, i))
#define IS(k, x) (m[k].is == x)
#define IN_ORDINARY(k, f) (m[k].is == ORDINARY && m[k].listed == f)
#define NAMES_ID(k, x) (IS(k, BLANK) || no_hidden_id && IS(k, UNDECIDED))
#define FORGET(k, i) m[k].yes = m[k].yes & ~BIT(i); m[k].no = m[k].no & ~BIT(i)
#define HAS_MET(k, i) (k != i && HAS(m[k].met, i))

#define AGREES(k, i) (IS(k, UNDECIDED) || IS(k, RESERVED) && (no_memory || !HAS(m[k].met, i)))
#define MAY_SAY(k, i) (k != i && k < HONEST && !IS(k, OFF) && !(AGREES(k, i) -> HAS(m[k].yes, i) : HAS(m[k].no, i)))
#define MAY_TAKE(i, helpers) (IS(i, UNDECIDED) && (no_witnesses || 1 + helpers + COUNT(SAID_YES, i) >= quorum))
#define MAY_YIELD(i, helpers) (IS(i, UNDECIDED) && helpers + COUNT(SAID_NO, i) > (no_patience -> 0 : members - quorum))
#define MAY_FOUND (drawn < 3 && COUNT(NAMES_ID, 0) == HONEST)
#define MAY_ACCEPT(i) (NAMES_ID(i, 0) && m[i].listed && COUNT(IN_ORDINARY, m[i].listed))
#define MAY_JOIN(i) (IS(i, BLANK) && !MAY_ACCEPT(i) && COUNT(IS, RESERVED) + COUNT(IS, ORDINARY))

/* Without the liars' help. */
#define ANY(F) (F(0, 0) || F(1, 0) || F(2, 0) || F(3, 0) || F(4, 0))
#define MAY_ACT(k, x) (k < HONEST && (IS(k, OFF) || MAY_TAKE(k, 0) || MAY_YIELD(k, 0) || MAY_ACCEPT(k) || MAY_JOIN(k)))
#define MAY_HEAR(k, x) (k < HONEST && IS(k, UNDECIDED) && COUNT(MAY_SAY, k))

/* Founding 0 is the reserved one. */
inline count_progress(founding, holders)
{
    if
    :: holders + liars > members / 2 -> progressed = progressed | BIT(founding)
    :: else
    fi;
    ALWAYS(one_founding, (progressed & (progressed - 1)) == 0)
}

proctype member(byte i)
{
    do
    :: d_step { IS(i, OFF) ->
        printf("%d accepts the release\n", i);
        m[i].is = (m[i].old -> UNDECIDED : BLANK);
        late = (COUNT(IS, RESERVED) >= quorum -> i + 1 : late)
    }
    :: d_step { MAY_TAKE(i, liars) ->
        printf("%d takes its reserved seat\n", i);
        ALWAYS(one_disk, !m[i].held);
        ALWAYS(one_holder, !m[i].known);
        m[i].is = RESERVED;
        m[i].held = 1;
        count_progress(0, COUNT(IS, RESERVED));
        REACH(late_seat, late == i + 1)
    }
    :: d_step { MAY_YIELD(i, liars) -> printf("%d draws a random id\n", i); m[i].is = BLANK }
    :: d_step { i == 0 && MAY_FOUND ->
        printf("0 founds with everybody\n");
        drawn++;
        m[0].listed = drawn; m[1].listed = drawn; m[2].listed = drawn; m[3].listed = drawn; m[4].listed = drawn;
        m[0].is = ORDINARY
    }
    :: d_step { MAY_ACCEPT(i) ->
        printf("%d stores the ordinary founding\n", i);
        m[i].is = ORDINARY;
        count_progress(m[i].listed, COUNT(IN_ORDINARY, m[i].listed));
        REACH(fell_back, COUNT(IS, ORDINARY) == members && m[0].old)
    }
    :: d_step { MAY_JOIN(i) -> printf("%d joins as after a lost disk\n", i); m[i].is = JOINED }
    :: d_step { lost < wipes && !IS(i, OFF) ->
        printf("%d loses its disk\n", i);
        lost++;
        m[i].known = m[i].known || m[i].held && COUNT(HAS_MET, i) == HONEST - 1;
        m[i].is = OFF;
        m[i].old = no_old_disk || misjudged;
        m[i].listed = 0;
        m[i].met = 0;
        /* An answer belongs to one conversation, so none reaches the next disk. */
        FORGET(0, i); FORGET(1, i); FORGET(2, i); FORGET(3, i); FORGET(4, i)
    }
    od
}

proctype link(byte k; byte i)
{
    do
    :: d_step { IS(i, UNDECIDED) && MAY_SAY(k, i) ->
        if
        :: AGREES(k, i) -> printf("%d says yes to %d\n", k, i); m[k].yes = m[k].yes | BIT(i)
        :: else -> printf("%d says no to %d\n", k, i); m[k].no = m[k].no | BIT(i)
        fi
    }
    :: d_step { misjudged && IS(k, RESERVED) && IS(i, RESERVED) && !HAS(m[k].met, i) ->
        printf("%d meets %d\n", k, i);
        m[k].met = m[k].met | BIT(i)
    }
    od
}

proctype watch()
{
    do
    :: d_step { completes && !ANY(MAY_ACT) && !ANY(MAY_HEAR) && !MAY_FOUND ->
        ALWAYS(completes, COUNT(IS, RESERVED) >= quorum && COUNT(IS, RESERVED) + COUNT(IS, JOINED) == HONEST ||
                            COUNT(IS, ORDINARY) == HONEST)
    }
    od
}

init {
    byte i, k, newer;

    atomic {
        READ_SETTINGS;
        for (i : 0 .. HONEST - 1) {
            if
            :: m[i].old = 1
            :: newer < young -> newer++
            fi;
            run member(i);
            for (k : 0 .. HONEST - 1) {
                if
                :: k != i -> run link(k, i)
                :: else
                fi
            }
        }
        newer = 0;
        run watch()
    }
}
