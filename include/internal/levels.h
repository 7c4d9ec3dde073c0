/* levels.h - the protocol level at which each feature begins. It is not installed.
 *
 * src/base/protocol.h explains how links and groups choose a level. tools/check-spec refuses a
 * level that is defined in another file.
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
 *   7  Access: a quorum changes the writers or the operator;
 *      a Propose raises the quorum; an observed commit whose run is skipped becomes a gap;
 *      members state their capacities, and timers and sources wait for room; an evicted session
 *      cannot begin again
 *   8  a collection's older commits are no replicated state, so each member can free them; a writer
 *      can cancel a signed command; a stored refusal has its cause, and links give that of a close;
 *      commits that no outcome names have a receipt of their own; a revision can close a surface
 *   9  a quorum that insists can begin a level and revisions without the other members */
#ifndef INTERNAL_LEVELS_H
#define INTERNAL_LEVELS_H

#define MK_PROTOCOL_OLDEST 8u
#define MK_PROTOCOL_NEWEST 9u
#define MK_PROTOCOL_FIRST 1u
#define MK_PROTOCOL_FLOOR 6u          /* no committee serves below it (group/past/migration.h) */
#define MK_PROTOCOL_SNAPSHOT_LEVEL 2u /* a snapshot states its level */
#define MK_PROTOCOL_CHECK 2u
#define MK_PROTOCOL_SESSIONS 2u
#define MK_PROTOCOL_TRANSACTIONS 3u
#define MK_PROTOCOL_RETIRE 3u
#define MK_PROTOCOL_CATCHING_UP 3u
#define MK_PROTOCOL_REVISIONS 4u
#define MK_PROTOCOL_TRUST 4u
#define MK_PROTOCOL_HANDOVER 4u
#define MK_PROTOCOL_LIVENESS 5u
#define MK_PROTOCOL_SKIPS 6u
#define MK_PROTOCOL_ROOM 6u
#define MK_PROTOCOL_ERASURE 6u
#define MK_PROTOCOL_CARRY 6u
#define MK_PROTOCOL_RAISE 7u
#define MK_PROTOCOL_LOSSES 7u
#define MK_PROTOCOL_CAPACITY 7u
#define MK_PROTOCOL_ACCESS 7u
#define MK_PROTOCOL_STATEMENTS 7u
#define MK_PROTOCOL_EVICTIONS 7u
#define MK_PROTOCOL_TRIMMING 8u
#define MK_PROTOCOL_CANCEL 8u
#define MK_PROTOCOL_CAUSES 8u   /* a stored outcome has the cause of its error */
#define MK_PROTOCOL_SERIES 8u   /* a writer can have its commands applied in order */
#define MK_PROTOCOL_RECEIPTS 8u /* each commit has one, and none has another command's outcome */
#define MK_PROTOCOL_CLOSED 8u   /* a revision can close a surface to readers */
#define MK_PROTOCOL_DESCENT 8u  /* evidence must continue the verified rosters of its source */
#define MK_PROTOCOL_INSISTING 9u

#endif
