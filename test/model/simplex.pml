/* The voting rules of Simplex (docs/spec/simplex.md), with liars, restarts and lost disks.
 *
 * A vote depends only on certificates of its own and earlier views, and those never disappear. So
 * any run can be sorted by view. The model plays one view at a time, and then keeps only its
 * certificates. Every leader proposes two blocks, and a timer may end at any moment.
 *
 * Sorting hides when a disk was lost. So such a member has two lives side by side, with one key and
 * a disk each. The first life ended before the fresh Seat was made: it enters no view that can only
 * be reached through a block with that Seat.
 *
 * Timeouts, repair and fetching are left to the tests of the code. */
#include "committee.pml"

SETTING(views) /* at most 4 */
SETTING(wipes) /* members that lose their disks at once */

/* Each of these leaves out one clause. The numbers are those of the specification's rules. */
SETTING(no_entry)               /* 1: a member votes in a view that it has not entered */
SETTING(no_notarized_parent)    /* 2 */
SETTING(no_skipped_gap)         /* 2: the views after the parent need no skip certificates */
SETTING(no_first_block)         /* 3: a member votes for both blocks */
SETTING(no_stored_block)        /* 3 */
SETTING(no_notarization)        /* 4: it votes to finalize without one */
SETTING(no_stored_notarization) /* 4 */
SETTING(no_unless_skipped)      /* 4 */
SETTING(no_unless_finalized)    /* 5 */
SETTING(no_skip_after_notarize) /* 5: a vote to notarize stops the timer */
SETTING(no_finalization)        /* 6: a notarization commits */
SETTING(no_durable_vote)        /* 7: a vote is sent before it is durable */
SETTING(no_stored_skip)         /* 7: a restart forgets a vote to skip */
SETTING(no_silence)             /* 8: a member votes at once with its new disk */
SETTING(no_fresh_seat)          /* 8: any finalization admits it */
SETTING(no_final_seat)          /* 8: a notarization of its Seat admits it */

/* Properties. */
SETTING(one_chain)    /* of two committed blocks, one is an ancestor of the other */
SETTING(honest_clear) /* no honest key signs conflicting votes */
SETTING(liar_named)   /* a fork leaves two certificates of one view that conflict */
SETTING(block_kept)   /* an honest member has stored each notarized block */
SETTING(fresh_reads)  /* each quorum has a member that stored a finalized block's notarization */
SETTING(view_ends)    /* the honest members can end the view alone, even if all of them restart */

/* Goals. */
SETTING(abandoned) /* a notarized block is left out of the chain */
SETTING(revived)   /* a block of a skipped view is committed */
SETTING(rejoined)  /* a second life votes to finalize */

/* What a member can sign or store in a view; x is one of its two blocks. */
#define NOTARIZE(x) (x)
#define FINALIZE(x) (2 + (x))
#define SKIP 4
#define A_BLOCK 5
#define A_NOTARIZATION 6
#define ANY(set, F) (HAS(set, F(0)) || HAS(set, F(1)))

typedef Member {
    byte wiped;
    byte memory[2], disk[2]; /* of each life */
    byte sent
}
Member m[HONEST_MAX];

/* Views count from 0 here. Block x of view v has the number 2v + x. */
#define BLOCK(x) (2 * view + (x))
#define GENESIS 8
byte view;
byte notarized, committed, seats; /* sets of blocks */
byte skipped;                     /* a set of views */
byte chain[9];                    /* each block with its ancestors */
bit first_life_ended, admitted, forked, conflict;

#define me m[i]
#define SENT(k, vote) HAS(m[k].sent, vote)
#define STORED(k, what) HAS(m[k].disk[0] | m[k].disk[1], what)
#define CERTIFIED(vote) QUORUM(SENT, vote)
#define CONFLICTS(k, unused)                                                                \
    (SENT(k, NOTARIZE(0)) && SENT(k, NOTARIZE(1)) || SENT(k, SKIP) && ANY(m[k].sent, FINALIZE))
#define MAY_SKIP(set)                                                                       \
    ((!ANY(set, FINALIZE) || no_unless_finalized) && !(ANY(set, NOTARIZE) && no_skip_after_notarize))
#define NEVER_SKIPS(k, unused) (!SENT(k, SKIP) && !MAY_SKIP(m[k].disk[0]))
#define REJOINED(k, unused) ANY(m[k].disk[1], FINALIZE)

#define VOTES                                                                               \
    (view < views &&                                                                        \
     (life -> me.wiped && (admitted || no_silence) : !me.wiped || !first_life_ended || no_entry))
#define MINE me.memory[life]

inline cast(vote, stored_with_it)
{
    MINE = MINE | BIT(vote) | stored_with_it;
    me.disk[life] = (no_durable_vote -> 0 : MINE & ~(no_stored_skip << SKIP));
    me.sent = me.sent | BIT(vote)
}

proctype voter(byte i, life, x)
{
    do
    :: STEP(VOTES && (!ANY(MINE, NOTARIZE) || no_first_block),
            printf("%d (life %d) votes to notarize block %d\n", i, life, BLOCK(x));
            cast(NOTARIZE(x), (!no_stored_block << A_BLOCK)))
    :: STEP(VOTES && !HAS(MINE, FINALIZE(x)) && HAS(MINE, NOTARIZE(x)) &&
            (CERTIFIED(NOTARIZE(x)) || no_notarization) && (!HAS(MINE, SKIP) || no_unless_skipped),
            printf("%d (life %d) votes to finalize block %d\n", i, life, BLOCK(x));
            cast(FINALIZE(x), ((CERTIFIED(NOTARIZE(x)) && !no_stored_notarization) << A_NOTARIZATION)))
    :: STEP(x == 0 && VOTES && !HAS(MINE, SKIP) && MAY_SKIP(MINE),
            printf("%d (life %d) votes to skip view %d\n", i, life, view);
            cast(SKIP, 0))
    :: STEP(x == 0 && MINE != me.disk[life], /* any other restart changes nothing */
            printf("%d (life %d) restarts\n", i, life);
            MINE = me.disk[life])
    od
}

/* The views after block p and before this one. */
#define GAP(p) (BIT(view) - (p == GENESIS -> 1 : BIT(p / 2 + 1)))
#define MAY_EXTEND(p)                                                                       \
    ((p == GENESIS || p < BLOCK(0) && (HAS(notarized, p) || no_notarized_parent)) &&        \
     ((GAP(p) & ~skipped) == 0 || no_skipped_gap))
#define PARENT(p) :: MAY_EXTEND(p) -> chain[BLOCK(x)] = chain[p] | BIT(BLOCK(x))
#define HAS_SEAT(x) ((chain[BLOCK(x)] & seats) != 0)
#define COMMITS(x) (CERTIFIED(FINALIZE(x)) || no_finalization)
#define OLD_WAY_OUT(x) (CERTIFIED(NOTARIZE(x)) && !HAS_SEAT(x))
#define IN_SKIPPED_VIEW(v) (HAS(skipped, v) && (committed >> 2 * v & 3))

/* The votes are the same for any permitted parent and payload, so those are chosen last. */
inline keep_block(x)
{
    if
    :: CERTIFIED(NOTARIZE(x)) ->
        if
        PARENT(GENESIS) PARENT(0) PARENT(1) PARENT(2) PARENT(3) PARENT(4) PARENT(5)
        fi;
        if
        :: wipes && !HAS_SEAT(x) -> printf("block %d has the Seat\n", BLOCK(x)); seats = seats | BIT(BLOCK(x))
        :: skip
        fi;
        printf("block %d is notarized; its chain is the set %d\n", BLOCK(x), chain[BLOCK(x)]);
        notarized = notarized | BIT(BLOCK(x));
        admitted = admitted || wipes && (COMMITS(x) || no_final_seat) && (HAS_SEAT(x) || no_fresh_seat);
        forked = forked || COMMITS(x) && (committed & ~chain[BLOCK(x)]);
        committed = (COMMITS(x) -> chain[BLOCK(x)] : committed)
    :: else
    fi
}

proctype world()
{
    byte i;

    do
    :: atomic { /* the blocks are alike, so a single notarized one is block 0 */
        CERTIFIED(NOTARIZE(0)) || CERTIFIED(SKIP) && !CERTIFIED(NOTARIZE(1)) ->
        keep_block(0);
        keep_block(1);
        d_step {
            skipped = skipped | CERTIFIED(SKIP) << view;
            conflict = conflict || CERTIFIED(NOTARIZE(1)) || CERTIFIED(SKIP) && CERTIFIED(FINALIZE(0));
            first_life_ended = first_life_ended || !(CERTIFIED(SKIP) || OLD_WAY_OUT(0) || OLD_WAY_OUT(1));
            for (i : 0 .. HONEST - 1) {
                me.memory[0] = 0; me.memory[1] = 0; me.disk[0] = 0; me.disk[1] = 0; me.sent = 0
            }
            i = 0;
            view++
        }
    }
    :: d_step {
        ALWAYS(one_chain, !forked);
        ALWAYS(honest_clear, !COUNT(CONFLICTS, 0));
        ALWAYS(liar_named, !forked || conflict);
        ALWAYS(block_kept, !CERTIFIED(NOTARIZE(0)) || COUNT(STORED, A_BLOCK));
        ALWAYS(fresh_reads, !CERTIFIED(FINALIZE(0)) || members - COUNT(STORED, A_NOTARIZATION) < quorum);
        ALWAYS(view_ends, COUNT(STORED, A_NOTARIZATION) || HONEST - COUNT(NEVER_SKIPS, 0) >= quorum);
        REACH(abandoned, committed > 3 && HAS(notarized & ~committed, 0));
        REACH(revived, IN_SKIPPED_VIEW(0));
        REACH(rejoined, COUNT(REJOINED, 0))
    }
    od
}

init {
    byte i, life;

    atomic {
        READ_SETTINGS;
        for (i : 0 .. HONEST - 1) {
            me.wiped = i + wipes >= HONEST;
            for (life : 0 .. me.wiped) { /* SORT keeps the wiped members last */
                run voter(i, life, 0);
                run voter(i, life, 1)
            }
        }
        run world()
    }
}
