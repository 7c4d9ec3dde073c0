/* wire.h - the messages between a committee and those outside it, each one pc-encoded datum.
 *
 *   "exec"     client -> member: execute and query, answered one by one
 *   "surface"  reader -> member: a surface's snapshot, commits, certificates, proofs */
#ifndef READER_WIRE_H
#define READER_WIRE_H

#include "reader/vouch.h"
#include "state/entry.h"

#include <internal/cause.h>
#include <internal/levels.h>
#include <mosaik/range.h>

#define MK_WIRE_TICKETS_MAX 8u
#define MK_WIRE_CHUNK (256u << 10) /* bytes of a snapshot chunk */

MK_BLOB_DECLARE(mk_wire_ticket) /* up to MK_TICKET_MAX */
MK_SEQ_DECLARE(mk_wire_tickets, mk_wire_ticket)
MK_OPTION_DECLARE(mk_opt_certificate, mk_certificate)

/* ---- "exec" --------------------------------------------------------------------------- */

/* epoch: the newest that the client knows; 0: the first alone. */
#define MK_EXEC_HELLO_TABLE(F, S)  \
    F(S, mk_id, deployment)        \
    F(S, mk_id, stable_id)         \
    F(S, mk_wire_tickets, tickets) \
    F(S, mk_u64, epoch)
MK_STRUCT_DECLARE(mk_exec_hello, MK_EXEC_HELLO_TABLE)

#define MK_EXEC_COMMAND_TABLE(F, S) \
    F(S, mk_u64, id)                \
    F(S, mk_u64, session)           \
    F(S, mk_u64, number)            \
    F(S, mk_bool, certified)        \
    F(S, mk_wire_command, command)
MK_STRUCT_DECLARE(mk_exec_command, MK_EXEC_COMMAND_TABLE)
/* read: enum mk_read; what we do not know is the strictest. */
static inline enum mk_read mk_read_of(uint8_t b)
{
    return b <= MK_READ_LEASE ? (enum mk_read)b : MK_READ_LINEAR;
}
#define MK_EXEC_QUERY_TABLE(F, S) \
    F(S, mk_u64, id)              \
    F(S, mk_u8, read)             \
    F(S, mk_wire_command, query)
MK_STRUCT_DECLARE(mk_exec_query, MK_EXEC_QUERY_TABLE)
/* Instead of Execute, where a minority may lie. Each command is answered under its own id. */
MK_SEQ_DECLARE(mk_exec_ids, mk_u64)
#define MK_EXEC_WRITE_TABLE(F, S) \
    F(S, mk_exec_ids, ids)        \
    F(S, mk_bool, certified)      \
    F(S, mk_signed_write, write)
MK_STRUCT_DECLARE(mk_exec_write, MK_EXEC_WRITE_TABLE)
/* Before a writer chooses an end: is machine time far ahead of this clock? */
#define MK_EXEC_TIME_TABLE(F, S) \
    F(S, mk_u64, id)             \
    F(S, mk_u64, wall_ms)
MK_STRUCT_DECLARE(mk_exec_time, MK_EXEC_TIME_TABLE)
/* Direct is a certified Write that also gets MK_EXEC_STEP_SIGNED. The other
 * members are sent the same as Copy, which gets only that step, or a step 5. */
#define MK_EXEC_REQUEST_TABLE(F, S)            \
    F(S, Execute, 0, mk_exec_command, execute) \
    F(S, Query, 1, mk_exec_query, query)       \
    F(S, Write, 2, mk_exec_write, write)       \
    F(S, Time, 3, mk_exec_time, time)          \
    F(S, Poll, 4, mk_exec_poll, poll)          \
    F(S, Steer, 5, mk_exec_steer, steer)       \
    F(S, Dissent, 6, mk_exec_dissent, dissent) \
    F(S, Await, 7, mk_exec_await, await)       \
    F(S, Direct, 8, mk_exec_write, direct)     \
    F(S, Copy, 9, mk_exec_write, copy)
MK_ENUM_DECLARE(mk_exec_request, MK_EXEC_REQUEST_TABLE)

/* The proof: the certificate of a head at or after the commit, and what lies between: digest and
 * H(payload) of each commit after it up to the head. */
MK_SEQ_DECLARE(mk_chain_links, mk_chain_link)
#define MK_COMMIT_PROOF_TABLE(F, S)   \
    F(S, mk_commit_ref, commit)       \
    F(S, mk_certificate, certificate) \
    F(S, mk_chain_links, between)
MK_STRUCT_DECLARE(mk_commit_proof, MK_COMMIT_PROOF_TABLE)
MK_SEQ_DECLARE(mk_commit_proofs, mk_commit_proof)

/* step 0: not yet, outcome.rule says what it waits for ("no majority: ..."); comes every
 * 100 ms for the oldest that waits, so that silence means that the member is gone. step 1:
 * committed (certified requests get it only as progress); step 2: with proofs. A status of
 * MK_ETIMEDOUT, MK_ENOTLEADER, MK_EFULL or MK_ECANCELED (the member shuts down) in step 1 means:
 * ask again (the same session and number). step 3: the outcome's answer is pc(RosterChange), the
 * next of the chain, before the first step 2 that needs it; id is that of the command. step 4: no
 * answer, id 0: commands of this conversation are passed on to the leader, whose peer id is
 * outcome.answer; asking there saves a round trip. It is only advice. */
/* The first byte of a step 0's answer while the paths between members explain the wait, and
 * otherwise 0. The tag of the wait's cause follows. */
#define MK_EXEC_IN_TIME 1u
#define MK_EXEC_WAITING_LEN (1 + MK_CAUSE_TAG_LEN)
/** The outcome of a step 0. It is lent from why and room. */
struct mk_outcome mk_exec_waiting(const struct mk_fault *why, bool in_time,
                                  uint8_t room[MK_EXEC_WAITING_LEN]);
/** What a step 0 says that it waits for. */
struct mk_fault mk_exec_waiting_fault(const struct mk_outcome *o);
#define MK_EXEC_LARGE (16u << 10) /* bytes of commands that may take long on a slow line */
#define MK_EXEC_STEP_LEADER 4u
/* Of a signed command, in the place of step 1: it has no receipt, and may yet be applied until its
 * end. Every step 1 of a certified one is followed by a step 2, also if the machine refused it. */
#define MK_EXEC_STEP_TURNED_AWAY 5u
/* One proof for the signed commands whose steps 2 follow it, and have none of their own. Either its
 * links are their receipts, or its certificate covers their commits to another surface. */
#define MK_EXEC_STEP_PROOF 6u
/* Answers Time. With the rule below, a step 6 with a recent head came first. MK_ETIMEDOUT: ask
 * again. MK_EREFUSED: this member would turn the writer's commands away. */
#define MK_EXEC_STEP_TIME 7u
#define MK_TIME_PROVEN "proven"
/* In the place of an unsigned command's step 2, and without proofs: those of
 * the last step 2 that had any cover its commits too. */
#define MK_EXEC_STEP_SHARED 8u
/* Before an unsigned command's step 2 whose proofs are too long, and so are left out: one piece of
 * the links from its first commit on a surface to the certificate. A piece begins at the commit at
 * which the last one ended. Its id is 0, so a client that does not know this step ignores it. */
#define MK_EXEC_STEP_PIECE 9u
/* Just before a query of an author's runs. The answer is the query's deadline
 * in ms as a varint, and a byte that is 1 if such a query has been quick here (reader/begun.c). */
#define MK_EXEC_STEP_BEGUN 10u
/* Before a refusal for lack of room. The answer has the peer ids of the members
 * to which this one has no link. */
#define MK_EXEC_STEP_ABSENT 11u
/* Answers a Poll (vouch.h), once or more often. The answer is pc(Vouch). A step 1 ends a Poll with
 * the member's own error. */
#define MK_EXEC_STEP_VOUCH 12u
/* Once on a conversation, with id 0: queries here are an author's, so MK_POLL_DEFER holds them. */
#define MK_EXEC_STEP_DEFERS 13u
/* Before the refusal of a skipped or paused command. The answer is one byte,
 * an enum mk_run_cause, and the id of a member that stopped the rule for that cause. */
#define MK_EXEC_STEP_LIMIT 14u
/* With id 0. The answer is pc(ExecOutcomes). The first proof is of their receipts, and the others
 * of the heads that cover their commits. Each certificate has only this member's signature. */
#define MK_EXEC_STEP_SIGNED 15u
#define MK_EXEC_OUTCOME_TABLE(F, S) \
    F(S, mk_u64, id)                \
    F(S, mk_outcome, outcome)
MK_STRUCT_DECLARE(mk_exec_outcome, MK_EXEC_OUTCOME_TABLE)
MK_SEQ_DECLARE(mk_exec_outcomes, mk_exec_outcome)
/* Flags in a query's `read`, for the member that has begun it. That gives the outcome if it has
 * kept it. Otherwise it runs the query again, or with both flags refuses it. */
#define MK_READ_AGAIN 0x80u
#define MK_READ_NO_RUN 0x40u
#define MK_QUERY_LOST_TEXT                                                                       \
    "failed: the member stopped while it ran this query, so the query is not repeated; see the " \
    "log of member"
#define MK_EXEC_ANSWER_TABLE(F, S) \
    F(S, mk_u64, id)               \
    F(S, mk_u8, step)              \
    F(S, mk_outcome, outcome)      \
    F(S, mk_commit_proofs, proofs)
MK_STRUCT_DECLARE(mk_exec_answer, MK_EXEC_ANSWER_TABLE)

/* ---- "surface" --------------------------------------------------------------------------- */

/* From: where a follower wants to begin. Snapshot is for maps; a stream's begins at its oldest. */
#define MK_FROM_AFTER_TABLE(F, S) \
    F(S, mk_u64, index)           \
    F(S, mk_id, commit)
MK_STRUCT_DECLARE(mk_from_after, MK_FROM_AFTER_TABLE)
/* Lookups or Ranges in a read transaction (vouch.h). A member that does not
 * hold it closes with MK_CLOSE_NOT_FOUND. */
#define MK_FROM_HELD_TABLE(F, S) \
    F(S, mk_id, transaction)     \
    F(S, mk_bool, of_ranges)
MK_STRUCT_DECLARE(mk_from_held, MK_FROM_HELD_TABLE)
#define MK_FROM_TABLE(F, S)              \
    F(S, Snapshot, 0, mk_unit, snapshot) \
    F(S, After, 1, mk_from_after, after) \
    F(S, Oldest, 2, mk_unit, oldest)     \
    F(S, Newest, 3, mk_unit, newest)     \
    F(S, Lookups, 4, mk_unit, lookups)   \
    F(S, Ranges, 5, mk_unit, ranges)     \
    F(S, Held, 6, mk_from_held, held)
MK_ENUM_DECLARE(mk_from, MK_FROM_TABLE)

/* First message of a reader. */
#define MK_SURFACE_HELLO_TABLE(F, S) \
    F(S, mk_id, deployment)          \
    F(S, mk_id, stable_id)           \
    F(S, mk_id, surface)             \
    F(S, mk_u64, epoch)              \
    F(S, mk_from, from)              \
    F(S, mk_wire_tickets, tickets)
MK_STRUCT_DECLARE(mk_surface_hello, MK_SURFACE_HELLO_TABLE)

/* What a reader sends after its first message. */
#define MK_LOOKUP_TABLE(F, S) \
    F(S, mk_u64, id)          \
    F(S, mk_blob, key)
MK_STRUCT_DECLARE(mk_lookup, MK_LOOKUP_TABLE)
/* What it sends instead after From::Ranges, which only an ordered map takes. */
#define MK_RANGE_LOOKUP_TABLE(F, S) \
    F(S, mk_u64, id)                \
    F(S, mk_range, range)
MK_STRUCT_DECLARE(mk_range_lookup, MK_RANGE_LOOKUP_TABLE)
#define MK_RANGE_LOOKUPS_MAX 128u /* that a reader leaves unanswered on one conversation */

/* The member's position, and where what it sends from now on begins. It comes again when the reader
 * fell behind what is retained. index: of the newest certified head; oldest: retained; next: the
 * first commit that will be sent, and before: the commit hash that it continues. follows: next
 * continues at the point that the reader asked for; else a map's snapshot comes (which states its
 * own position), or commits of a stream are lost to this reader. */
#define MK_WELCOME_TABLE(F, S) \
    F(S, mk_u64, index)        \
    F(S, mk_u64, oldest)       \
    F(S, mk_u64, epoch)        \
    F(S, mk_bool, follows)     \
    F(S, mk_u64, next)         \
    F(S, mk_id, before)
MK_STRUCT_DECLARE(mk_welcome, MK_WELCOME_TABLE)

#define MK_SNAP_ITEM_TABLE(F, S) \
    F(S, mk_blob, key)           \
    F(S, mk_blob, value)
MK_STRUCT_DECLARE(mk_snap_item, MK_SNAP_ITEM_TABLE)
MK_SEQ_DECLARE(mk_snap_items, mk_snap_item)

#define MK_RECORD_TABLE(F, S) \
    F(S, mk_bool, marker)     \
    F(S, mk_blob, payload)
MK_STRUCT_DECLARE(mk_record, MK_RECORD_TABLE)
MK_SEQ_DECLARE(mk_record_seq, mk_record)
/* Commits first, first + 1, ... in order. */
#define MK_RECORDS_TABLE(F, S) \
    F(S, mk_u64, first)        \
    F(S, mk_record_seq, records)
MK_STRUCT_DECLARE(mk_records, MK_RECORDS_TABLE)

/* The snapshot of a map at `index`, whose commit hash is `commit`; then the items; then the end. */
#define MK_SNAP_BEGIN_TABLE(F, S) \
    F(S, mk_u64, index)           \
    F(S, mk_id, commit)           \
    F(S, mk_u64, count)
MK_STRUCT_DECLARE(mk_snap_begin, MK_SNAP_BEGIN_TABLE)

/* A key's value (or absence) at a certified head. */
#define MK_FOUND_TABLE(F, S)  \
    F(S, mk_u64, id)          \
    F(S, mk_opt_blob, value)  \
    F(S, mk_map_proof, proof) \
    F(S, mk_certificate, certificate)
MK_STRUCT_DECLARE(mk_found, MK_FOUND_TABLE)

/* The first page of a range, at the head of the last Certificate on this conversation. */
#define MK_FOUND_RANGE_TABLE(F, S) \
    F(S, mk_u64, id)               \
    F(S, mk_range_proof, proof)
MK_STRUCT_DECLARE(mk_found_range, MK_FOUND_RANGE_TABLE)

/* In the place of Found once a retirement is in effect: the marker, which is
 * the certified head's commit and continues `before`. */
#define MK_GONE_TABLE(F, S) \
    F(S, mk_u64, id)        \
    F(S, mk_id, before)     \
    F(S, mk_blob, marker)   \
    F(S, mk_certificate, certificate)
MK_STRUCT_DECLARE(mk_gone, MK_GONE_TABLE)

/* In the place of Records: a stream's erased commit (spec/erasure.md). */
#define MK_ERASED_RECORD_TABLE(F, S) \
    F(S, mk_u64, index)              \
    F(S, mk_id, payload) /* its hash */
MK_STRUCT_DECLARE(mk_erased_record, MK_ERASED_RECORD_TABLE)
/* The erasures that lead from the root `before` to the one in the next certificate. */
MK_SEQ_DECLARE(mk_erased_indices, mk_u64)
#define MK_ERASURE_LIST_TABLE(F, S) \
    F(S, mk_id, before)             \
    F(S, mk_erased_indices, indices)
MK_STRUCT_DECLARE(mk_erasure_list, MK_ERASURE_LIST_TABLE)

/* PastErased: a collection's states below that index hold erased values. */
#define MK_SURFACE_MESSAGE_TABLE(F, S)                     \
    F(S, Welcome, 0, mk_welcome, welcome)                  \
    F(S, SnapBegin, 1, mk_snap_begin, snap_begin)          \
    F(S, SnapItems, 2, mk_snap_items, snap_items)          \
    F(S, SnapEnd, 3, mk_unit, snap_end)                    \
    F(S, Records, 4, mk_records, records)                  \
    F(S, Certificate, 5, mk_certificate, certificate)      \
    F(S, Found, 6, mk_found, found)                        \
    F(S, RosterChange, 7, mk_roster_change, roster_change) \
    F(S, Gone, 8, mk_gone, gone)                           \
    F(S, FoundRange, 9, mk_found_range, found_range)       \
    F(S, Erased, 10, mk_erased_record, erased)             \
    F(S, Erasures, 11, mk_erasure_list, erasures)          \
    F(S, PastErased, 12, mk_u64, past_erased)
MK_ENUM_DECLARE(mk_surface_message, MK_SURFACE_MESSAGE_TABLE)

#endif
