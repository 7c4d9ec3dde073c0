/* Rules 2, 7 and 10: the ways by which a false state could reach an honest member.
 *
 * All members are at one Check of one log. Each has the lawful state or an invented one. It seals the
 * hash of what it has, and signs heads over what it has once that hash is sealed. */
#include "committee.pml"

/* Each of these leaves out one clause. */
SETTING(no_snapshot_seals) /* 2 */
SETTING(no_state_hash)     /* 2: seals cover only the log */
SETTING(no_versions)       /* 2: the state hash lacks the keys' versions */
SETTING(no_founding_check) /* 2: a Founding need not fit the file */
SETTING(no_second_driver)  /* 7: the machine takes one driver's word */
SETTING(no_distinct)       /* 7: it counts words and not members */
SETTING(no_seat_signature) /* 7: the leader seats any id for a peer */
SETTING(no_roster_quorum)  /* 10: the operator's signature changes the roster */

SETTING(nothing_forged) /* no invented state is certified */
SETTING(installed)      /* goal: a member that installed a snapshot signs a certificate */

#define LAWFUL 0
#define ROWS 1     /* invented values, or an invented time */
#define VERSIONS 2 /* the lawful values under other versions */
#define FOUNDING 3 /* another operator */
#define OBSERVED 4 /* a false observation */
#define SEAT 5
#define ROSTER 6   /* one that no honest owner has signed */

typedef Member {
    byte state, begun, by_snapshot;
    byte seals, heads /* sets of hashes, and of states */
}
Member m[HONEST_MAX];

#define me m[i]
#define HASH(s) (no_state_hash && s <= VERSIONS || no_versions && s == VERSIONS -> LAWFUL : s)
#define SEALS(k, s) HAS(m[k].seals, HASH(s))
#define HEADS(k, s) HAS(m[k].heads, s)
#define INSTALLED(k, s) (HEADS(k, s) && m[k].by_snapshot)

/* Whether the liars and the operator can write a log that an honest member applies to state s. */
#define BY_LOG(s)                                                                                       \
    (s == LAWFUL || s == FOUNDING && no_founding_check || s == SEAT && no_seat_signature ||             \
     s == OBSERVED && liars * (no_distinct -> members : 1) >= (no_second_driver -> 1 : TO_FORGE) ||     \
     s == ROSTER && (liars >= quorum || no_roster_quorum))

proctype with_state(byte i, s)
{
    do
    :: STEP(!me.begun && BY_LOG(s),
            printf("%d applies a log, and seals state %d\n", i, s);
            me.begun = 1; me.state = s; me.seals = me.seals | BIT(HASH(s)))
    :: STEP(!me.begun && (QUORUM(SEALS, s) || no_snapshot_seals),
            printf("%d installs state %d\n", i, s);
            me.begun = 1; me.state = s; me.by_snapshot = 1)
    :: STEP(me.begun && me.state == s && (me.by_snapshot || QUORUM(SEALS, s)),
            printf("%d signs heads over state %d\n", i, s);
            me.heads = me.heads | BIT(s))
    :: STEP(me.begun && !me.seals && me.state == s,
            printf("%d seals state %d at the next Check\n", i, s);
            me.seals = BIT(HASH(s)))
    :: STEP(me.begun && me.state != s && QUORUM(SEALS, s),
            printf("%d installs state %d at the next Check\n", i, s);
            me.state = s; me.by_snapshot = 1)
    :: d_step {
        QUORUM(HEADS, s) ->
        ALWAYS(nothing_forged, s == LAWFUL);
        REACH(installed, COUNT(INSTALLED, s))
    }
    od
}

init {
    byte i, s;

    atomic {
        READ_SETTINGS;
        for (i : 0 .. HONEST - 1) {
            for (s : LAWFUL .. ROSTER) {
                run with_state(i, s)
            }
        }
    }
}
