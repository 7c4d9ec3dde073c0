/* lies.h - a dishonest member: the real code, with a few functions replaced by the linker.
 *
 * ordering.c lies to the other members, serving.c to clients, values.c about data, and answers.c in
 * queries and read transactions. program.c makes that a program for tests with real processes, and
 * scenario_dishonest.c runs it in the simulator. */
#ifndef DISHONEST_LIES_H
#define DISHONEST_LIES_H

#include "group/group_int.h"

#define LIES(F)                                                                           \
    F(leads)       /* asks for the leading role, and names only itself */                 \
    F(abstains)    /* signs no head, result, seal or roster change */                     \
    F(stays)       /* goes on voting and proposing in an epoch that has ended */          \
    F(raises)      /* logs the next protocol level and revision */                        \
    F(delays)      /* sends its blocks 2 s late */                                        \
    F(censors)     /* proposes and relays no input, and admits no writer */               \
    F(equivocates) /* sends each member another block, and votes for two of them */       \
    F(withholds)   /* sends its blocks to nobody, or to a bare quorum, and serves none */ \
    F(late)        /* sends its votes and blocks just before the timeout */               \
    F(floods)      /* sends forged writes, blocks of later views and requests */          \
    F(overloads)   /* sends more forged writes than the others can verify */              \
    F(slow_disk)   /* reports that a sync takes an hour */                                \
    F(slow_pings)  /* answers pings seconds late */                                       \
    F(mute)        /* accepts the requests of clients and owners, and never answers */    \
    F(redirects)   /* sends waiting clients to its neighbour on the roster */             \
    F(stalls)      /* says that distance and a large transfer explain each wait */        \
    F(alters)      /* sends clients the word "forgery" in the place of "genuine" */       \
    F(omits)       /* leaves entries and commits out, and says that keys are absent */    \
    F(drips)       /* sends a follower its commits at a tenth of their pace */            \
    F(skips)       /* says that it retains nothing of a stream */                         \
    F(replays)     /* repeats an earlier commit, lookup or page */                        \
    F(forges)      /* changes its answer to a query, and signs it */                      \
    F(repeats)     /* signs an earlier answer to a query as the present one */            \
    F(rewinds)     /* begins a read transaction at an earlier moment */                   \
    F(swaps)       /* serves the present version of a map in a read transaction */        \
    F(hides)       /* votes and seals, but sends no signature of a head */                \
    F(reads)       /* always has a fresh read of its own under way */

#define LIE_ENUM(name) LIE_##name,
#define LIE_NAME(name) #name,
enum lie { LIES(LIE_ENUM) N_LIES };
#define LIE(name) (1u << LIE_##name)

/* The program or the scenario defines these two. */
unsigned lies_of(struct mk_env *e); /* the present ones of that process, as bits */
void lies_note(unsigned told);      /* so that a test can see that they were told */

/** Is the lie to be told now? Then it is noted. */
static inline bool lies_tell(struct mk_env *e, unsigned lie)
{
    lies_note(lies_of(e) & lie);
    return (lies_of(e) & lie) != 0;
}

/** Call it often. since_ns is the time of the last call. */
void serving_tick(struct mk_net *net, uint64_t since_ns);
/** The simulator has freed its processes. */
void ordering_reset(void);

/* Declares both of the linker's names, and begins the replacement. */
#define REPLACE(type, name, ...)     \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

#endif
