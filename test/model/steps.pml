/* The leader's steps in a roster change, while members fail for good. Nobody lies here.
 *
 * Each configuration is committed before the next. Members of the first roster may be dead before
 * the request, and new ones may die while they are filled. After the Propose, failures in all stay
 * within what both rosters tolerate. The leader knows who is dead, as its probe entry tells it. */
#include "committee.pml"

SETTING(leaving)
SETTING(joining)

/* Each of these leaves out one clause. */
SETTING(no_filling)       /* 3: the Propose does not wait for the new members */
SETTING(no_next_quorum)   /* 3: nor for a quorum of the next roster */
SETTING(no_majority_step) /* 3: a step waits for every voter that stays */

SETTING(finishes) /* when the leader has no step left, the committee serves under one roster */

SETTING(changed) /* goal: the change is complete although a member of both rosters is dead */

typedef Member {
    byte old, new;
    byte dead, filled, voter
}
Member m[HONEST_MAX];
byte proposed, certified;

#undef STEP
#define STEP(guard, effect) d_step { (guard) -> effect; SORT(members + joining) }

#define me m[i]
#define NEXT (members - leaving + joining)
#define DEAD(k, unused) m[k].dead
#define OLD_SIGNS(k, unused) (m[k].old && !m[k].dead)
#define NEW_SIGNS(k, unused) (m[k].new && m[k].filled && !m[k].dead)
#define NEW_HOPED(k, unused) (m[k].new && !(m[k].old && m[k].dead))
#define UNREADY(k, unused) (m[k].new && !m[k].old && (!m[k].filled || m[k].dead))
#define VOTER(k, unused) m[k].voter
#define VOTES(k, unused) (m[k].voter && !m[k].dead)
#define STAYS_DEAD(k, unused) (m[k].new && m[k].voter && m[k].dead)
#define UNSEATED(k, unused) (m[k].new && !m[k].voter)

/* A step that adds so many voters, and so many live ones. */
#define MAY_STEP(voters, live)                                \
    (2 * (COUNT(VOTES, 0) + live) > COUNT(VOTER, 0) + voters && \
     !(no_majority_step && COUNT(STAYS_DEAD, 0)))
#define MAY_FILL(k, unused) (m[k].new && !m[k].filled && !m[k].dead && MAY_STEP(0, 0))
#define MAY_PROMOTE(k, unused) (certified && NEW_SIGNS(k, 0) && !m[k].voter && MAY_STEP(1, 1))
#define MAY_REMOVE(k, unused)                                                      \
    (certified && m[k].voter && !m[k].new && (m[k].dead || !COUNT(UNSEATED, 0)) && \
     MAY_STEP((0 - 1), (m[k].dead - 1)))
#define MAY_CERTIFY (proposed && !certified && COUNT(OLD_SIGNS, 0) >= quorum && 2 * COUNT(NEW_SIGNS, 0) > NEXT)
#define ANY(F) (F(0, 0) || F(1, 0) || F(2, 0) || F(3, 0) || F(4, 0) || F(5, 0)) /* COUNT cannot be nested */
#define IDLE (!MAY_CERTIFY && !ANY(MAY_FILL) && !ANY(MAY_PROMOTE) && !ANY(MAY_REMOVE))
#define WAITS(k, unused) (m[k].new && !m[k].dead && (proposed -> !m[k].voter : !m[k].filled))

proctype member(byte i)
{
    do
    :: STEP(!me.dead && (proposed -> COUNT(DEAD, 0) < members - quorum && 2 * (COUNT(DEAD, 0) + 1) < NEXT
                                   : !me.old || COUNT(OLD_SIGNS, 0) > quorum),
            printf("%d fails for good\n", i);
            me.dead = 1)
    :: STEP(MAY_FILL(i, 0), printf("%d is filled as a learner\n", i); me.filled = 1)
    :: STEP(MAY_PROMOTE(i, 0), printf("%d is promoted\n", i); me.voter = 1)
    :: STEP(MAY_REMOVE(i, 0), printf("%d is removed\n", i); me.voter = 0)
    od
}

proctype leader()
{
    do
    :: STEP(!proposed && (!COUNT(UNREADY, 0) || no_filling) && (2 * COUNT(NEW_HOPED, 0) > NEXT || no_next_quorum),
            printf("the Propose is logged\n");
            proposed = 1)
    :: STEP(MAY_CERTIFY, printf("the change is certified\n"); certified = 1)
    :: d_step {
        if
        :: IDLE ->
            ALWAYS(finishes, proposed == certified && !COUNT(WAITS, 0) && 2 * COUNT(VOTES, 0) > COUNT(VOTER, 0));
            REACH(changed, certified && COUNT(STAYS_DEAD, 0))
        :: else
        fi
    }
    od
}

init {
    byte i;

    atomic {
        READ_SETTINGS;
        for (i : 0 .. members + joining - 1) {
            me.old = i < members;
            me.new = i >= leaving;
            me.filled = me.old;
            me.voter = me.old;
            run member(i)
        }
        run leader()
    }
}
