/* protocol.h - which protocols this build speaks, and how builds of different age live together.
 *
 *   links      each side names its oldest and newest protocol in the HELLO; the link speaks the
 *              newest that both know. Ranges that do not meet are refused, with both ranges.
 *   groups     a group works at one protocol, its level, which its log says (MK_LOGGED Level): 1
 *              from the founding on. The leader raises it, an entry a step, once every peer of the
 *              roster has named a newest protocol that is high enough; it never goes back. What
 *              is replicated (entries, snapshots) is of the level, not of the build that runs.
 *   snapshots  are of the level's form; a build reads those of all levels that it knows.
 *
 * So a committee is rolled from one build to the next member by member: as long as one is of the
 * old build the group stays at its level, and upgrading the last one lets it advance. A build reads
 * at least one protocol back: MK_PROTOCOL_OLDEST is below MK_PROTOCOL_NEWEST. A member that knows
 * less than its group's level is refused, and stops by itself, saying both numbers.
 *
 *   1  the first
 *   2  Check: a state hash that all members take at one entry; sessions that were used while
 *      machine time stood still age from when it goes on, and the peer with most sessions loses
 *      them
 *   3  the machine of collections takes transactions and leases, and keeps a version for each key;
 *      Retire: the marker on every surface; sessions outlast a rest that ends in several steps
 *   4  Revise: a machine gains rules and surfaces (state/revision.h); links tell of progress;
 *      credit grows, and snapshots have a conversation of their own; Handover
 *   5  the rules that keep a committee with a healthy quorum serving (spec/committees.md)
 *   6  results are compared before they are signed; unlisted members; reserved seats;
 *      Ballot: a quorum skips an input whose rule does not finish; erased commits
 *   7  a Propose raises the quorum; an observed commit whose run is skipped becomes a gap. A group
 *      enters this level only for such a change, or if its author's machine observes. So all others
 *      can still admit a member of release 0.5.0, or go back to it */
#ifndef BASE_PROTOCOL_H
#define BASE_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#define MK_PROTOCOL_OLDEST 1u
#define MK_PROTOCOL_NEWEST 7u
#define MK_PROTOCOL_CHECK 2u
#define MK_PROTOCOL_SESSIONS 2u
#define MK_PROTOCOL_TRANSACTIONS 3u
#define MK_PROTOCOL_RETIRE 3u
#define MK_PROTOCOL_CATCHING_UP 3u
#define MK_PROTOCOL_REVISIONS 4u
#define MK_PROTOCOL_PROGRESS 4u
#define MK_PROTOCOL_TRUST 4u
#define MK_PROTOCOL_HANDOVER 4u
#define MK_PROTOCOL_BULK 4u
#define MK_PROTOCOL_RELAY 4u /* and call backs */
#define MK_PROTOCOL_LIVENESS 5u
#define MK_PROTOCOL_RESULTS 6u
#define MK_PROTOCOL_SKIPS 6u
#define MK_PROTOCOL_ROOM 6u
#define MK_PROTOCOL_ERASURE 6u
#define MK_PROTOCOL_RAISE 7u
#define MK_PROTOCOL_LOSSES 7u

struct mk_protocols {
    uint16_t oldest, newest;
};
/** Of this build. In a file of its own, so that a test links a program of another age. */
extern const struct mk_protocols mk_protocols;

/** The highest level that every group of such members enters by itself. */
static inline uint16_t mk_protocols_automatic(struct mk_protocols p)
{
    return p.newest == MK_PROTOCOL_RAISE ? MK_PROTOCOL_RAISE - 1 : p.newest;
}

static inline bool mk_protocols_meet(struct mk_protocols a, struct mk_protocols b)
{
    return a.oldest <= b.newest && b.oldest <= a.newest;
}

#endif
