/* Rules 4 to 6: signed commands, admission and certified answers.
 *
 * Every certificate has an honest signer, and log.pml shows that there is one history. So one replica
 * stands for all. The leader feeds it any entry, in any order, as often as it likes. Honest clocks
 * agree. */
#include "committee.pml"

SETTING(horizon)  /* the last time */
SETTING(life)     /* ten minutes, in steps of time */
SETTING(commands) /* that the writer signs, for this deployment or another */
SETTING(gated)    /* 0: the ACL is open; 1: it is not, and there is one command */
SETTING(reads)    /* whether a reader asks for a fresh value */

/* Each of these leaves out one clause. */
SETTING(no_signature)       /* 4: the old Execute is applied */
SETTING(no_deployment)      /* 4: the signature does not cover it */
SETTING(no_session)         /* 4: nor session and number */
SETTING(no_command)         /* 4 */
SETTING(no_end)             /* 4 */
SETTING(no_end_bound)       /* 4: an end may lie any time ahead */
SETTING(no_session_keeping) /* 4: a session may be evicted before its end */
SETTING(no_admission)       /* 5 */
SETTING(no_second_judge)    /* 5: one member's signature admits */
SETTING(no_present_judges)  /* 5: a member that left counts */
SETTING(no_ticket_bound)    /* 5: an admission may outlast the ticket */
SETTING(no_renewal)         /* 5: and ten minutes */
SETTING(no_receipt)         /* 6: the client believes the member */
SETTING(no_receipt_session) /* 6: a receipt lacks session and number */
SETTING(no_receipt_command) /* 6 */
SETTING(no_receipt_outcome) /* 6 */
SETTING(no_read_index)      /* 6: a fresh read takes any certified proof */

/* Properties. */
SETTING(authentic)    /* what is applied was signed for this deployment */
SETTING(at_most_once) /* and is applied no more often than it was signed */
SETTING(sessions_end) /* no session is kept for over ten minutes of machine time */
SETTING(admitted)     /* nothing is applied after the ticket's end, or ten minutes after a revocation */
SETTING(timely)       /* machine time never passes the honest clocks */
SETTING(answered)     /* the answer that a client accepts is that of its command */
SETTING(fresh)        /* a fresh read shows all that was applied before it began */

/* Goals. */
SETTING(acknowledged) /* the client accepts a refusal, after another command's success */
SETTING(renewed)      /* a command is applied at a time that one admission cannot reach */
SETTING(read_done)

/* A command is one of two texts in one of two sessions, each with number 1. */
#define COMMANDS 4
#define SESSION(c) ((c) / 2)
#define TEXT(c) ((c) % 2)
#define NEVER 9

byte wall, machine_time, version;
byte signed_end[COMMANDS], elsewhere, made; /* the writer's signatures, and those for another deployment */
byte session_end[2];                        /* 0: no such session */
byte outcome[COMMANDS];                     /* the receipts: 1 done, 2 refused */
byte ticket_end, revoked = NEVER, admitted_until;
byte judged[HONEST_MAX];                    /* the latest `until` that each honest member has signed */
byte reading, read_began, read_named;

hidden byte d, valid;

#define JUDGED(k, until) (judged[k] >= until)
#define AGREES(c, d, skip_session, skip_text) \
    ((skip_session || SESSION(c) == SESSION(d)) && (skip_text || TEXT(c) == TEXT(d)))

inline apply(c, ends)
{
    valid = no_signature;
    for (d : 0 .. COMMANDS - 1) {
        valid = valid || signed_end[d] && AGREES(c, d, no_session, no_command) &&
                         (no_end || signed_end[d] == ends) && (no_deployment || !HAS(elsewhere, d))
    }
    if
    :: valid && machine_time < ends && (ends <= machine_time + life || no_end_bound) && !session_end[SESSION(c)] &&
       (!gated || no_admission || machine_time < admitted_until) ->
        printf("command %d with end %d is applied at %d\n", c, ends, machine_time);
        ALWAYS(authentic, signed_end[c] && !HAS(elsewhere, c));
        ALWAYS(at_most_once, !outcome[c]);
        ALWAYS(sessions_end, ends <= machine_time + life);
        ALWAYS(admitted, !gated || machine_time < ticket_end && machine_time < revoked + life);
        REACH(renewed, gated && machine_time >= life);
        session_end[SESSION(c)] = ends;
        outcome[c] = (version -> 2 : 1);
        version = (version < 2 -> version + 1 : version)
    :: else
    fi
}

/* A member tells the client that command c had this outcome, and shows any receipt. */
inline answer(c, told)
{
    valid = no_receipt;
    for (d : 0 .. COMMANDS - 1) {
        valid = valid || outcome[d] && AGREES(c, d, no_receipt_session, no_receipt_command) &&
                         (no_receipt_outcome || outcome[d] == told)
    }
    ALWAYS(answered, !valid || outcome[c] == told);
    REACH(acknowledged, valid && told == 2)
}

proctype command(byte c, ends)
{
    do
    :: d_step {
        made < commands && !signed_end[c] -> /* the writer's clock may be anything */
        printf("the writer signs command %d with end %d\n", c, ends);
        made++;
        signed_end[c] = ends
    }
    :: d_step {
        signed_end[c] == ends && !outcome[c] && !session_end[SESSION(c)] && !version ->
        printf("command %d was signed for another deployment\n", c);
        elsewhere = elsewhere | BIT(c)
    }
    :: d_step { apply(c, ends); skip }
    :: d_step { signed_end[c] == ends -> answer(c, 1); answer(c, 2) }
    od
}

proctype judge(byte i, until)
{
    do
    :: d_step {
        until > judged[i] && wall < revoked && wall < ticket_end && (until <= ticket_end || no_ticket_bound) &&
        (until <= wall + life || no_renewal) ->
        printf("%d admits the writer until %d\n", i, until);
        judged[i] = until;
        c_code { if (!by_name) members_sort(now.judged, members - liars, 1); }
    }
    :: d_step {
        until > admitted_until &&
        liars + no_present_judges + COUNT(JUDGED, until) >= (no_second_judge -> 1 : TO_FORGE) ->
        printf("an Admit until %d is applied\n", until);
        admitted_until = until
    }
    od
}

proctype world()
{
    do
    :: d_step { wall < horizon -> wall++ }
    :: d_step { /* the lower median of the members' signed readings */
        machine_time < horizon && liars + (machine_time < wall -> HONEST : 0) >= members - (members - 1) / 2 ->
        machine_time++;
        printf("machine time is %d\n", machine_time);
        ALWAYS(timely, machine_time <= wall)
    }
    :: d_step { session_end[0] <= machine_time || no_session_keeping -> session_end[0] = 0 }
    :: d_step { session_end[1] <= machine_time || no_session_keeping -> session_end[1] = 0 }
    :: d_step { gated && revoked == NEVER -> printf("the ticket is revoked at %d\n", wall); revoked = wall }
    :: d_step { reads && !reading -> printf("a read begins\n"); reading = 1; read_began = version }
    :: d_step { reading == 1 -> printf("its no-op is applied\n"); reading = 2; read_named = version }
    :: d_step { /* the member shows the oldest proof that the reader takes */
        reading == 2 ->
        ALWAYS(fresh, (no_read_index -> 0 : read_named) >= read_began);
        REACH(read_done, read_began)
    }
    od
}

init {
    byte i, t;

    atomic {
        READ_SETTINGS;
        select (t : 0 .. gated * (horizon + 1)); /* 0: a stranger */
        ticket_end = t;
        for (t : 1 .. horizon + 1) {
            for (i : 0 .. (gated -> 0 : COMMANDS - 1)) {
                run command(i, t)
            }
            for (i : 0 .. gated * HONEST - 1) {
                run judge(i, t)
            }
        }
        run world()
    }
}
