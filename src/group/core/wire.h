/* wire.h - the messages between members, and from operators. Clients' are in reader/wire.h.
 *
 *   "group"    member <-> member: hello, founding, raft, signatures, snapshots, forwarded commands
 *   "snapshot" member -> member: the deployment's 32 bytes, then mk_snap_want;
 *              each is answered with a mk_snap_chunk
 *   "roster"   a peer that knows a newer roster -> one that knows an older one: the changes between
 *   "removal"  member -> member, where a minority may lie: the deployment's 32 bytes, then ballot.h
 *   "room"     a member that has left for lack of room -> another: one question, one bool
 *   "beat"     process <-> process: signs of life for the quiet groups that they share
 *   "operate"  operator -> member: one request, one outcome
 *
 * A message is one enum value, pc-encoded; the enum's tag is the message type.
 * Raft messages and snapshot bytes travel as blobs inside. */
#ifndef GROUP_WIRE_H
#define GROUP_WIRE_H

#include "collections/seal.h"
#include "reader/wire.h"
#include "store/store.h"

#include <mosaik/removal.h>

#define MK_WIRE_RAFT_MAX (900u << 10) /* bytes of one raft message */

MK_BLOB_DECLARE(mk_wire_raft)  /* up to MK_WIRE_RAFT_MAX */
MK_BLOB_DECLARE(mk_wire_chunk) /* up to MK_WIRE_CHUNK */

/* ---- "group" ------------------------------------------------------------------------ */

/* First message of the conversation, from the lesser peer; the other answers with its own. level:
 * the protocol that its group works at, as far as it knows. */
#define MK_MEMBER_HELLO_TABLE(F, S) \
    F(S, mk_id, deployment)         \
    F(S, mk_id, machine)            \
    F(S, mk_text, machine_name)     \
    F(S, mk_u64, machine_version)   \
    F(S, mk_u16, level)             \
    F(S, mk_u64, raft_id)           \
    F(S, mk_bool, founded)          \
    F(S, mk_u64, epoch)             \
    F(S, mk_u64, highest_signed)    \
    F(S, mk_wire_tickets, tickets)
MK_STRUCT_DECLARE(mk_member_hello, MK_MEMBER_HELLO_TABLE)

#define MK_HEAD_SIGNATURE_TABLE(F, S) \
    F(S, mk_head, head)               \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_head_signature, MK_HEAD_SIGNATURE_TABLE)
MK_SEQ_DECLARE(mk_head_signatures, mk_head_signature)

#define MK_SNAP_OFFER_TABLE(F, S) \
    F(S, mk_u64, index)           \
    F(S, mk_u64, term)            \
    F(S, mk_u64, bytes)           \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(mk_snap_offer, MK_SNAP_OFFER_TABLE)
/* Where a minority may lie, a chunk at this offset comes before the table: pc(Sealed). */
#define MK_SNAP_SEALS_AT UINT64_MAX
#define MK_SNAP_CHUNK_TABLE(F, S) \
    F(S, mk_u64, index)           \
    F(S, mk_u64, offset)          \
    F(S, mk_wire_chunk, bytes)
MK_STRUCT_DECLARE(mk_snap_chunk, MK_SNAP_CHUNK_TABLE)
#define MK_SNAP_WANT_TABLE(F, S) \
    F(S, mk_u64, index)          \
    F(S, mk_u64, offset)
MK_STRUCT_DECLARE(mk_snap_want, MK_SNAP_WANT_TABLE)

/* A command (query 0) or a query (its enum mk_read) that a follower passes on to the leader, and
 * the answer. */
#define MK_FORWARD_TABLE(F, S) \
    F(S, mk_u64, id)           \
    F(S, mk_u8, query)         \
    F(S, mk_execute, execute)
MK_STRUCT_DECLARE(mk_forward, MK_FORWARD_TABLE)

/* Our signature under the change that led to an epoch. */
#define MK_CHANGE_SIGNATURE_TABLE(F, S) \
    F(S, mk_u64, epoch)                 \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_change_signature, MK_CHANGE_SIGNATURE_TABLE)

/* Our own log is applied, and what it says of seats and rosters is durable, up to index. */
#define MK_APPLIED_TABLE(F, S) F(S, mk_u64, index)
MK_STRUCT_DECLARE(mk_applied_to, MK_APPLIED_TABLE)

#define MK_FORWARDED_TABLE(F, S) \
    F(S, mk_u64, id)             \
    F(S, mk_outcome, outcome)
MK_STRUCT_DECLARE(mk_forwarded, MK_FORWARDED_TABLE)

/* The sender's round trip to a majority (UINT32_MAX: it reaches none), and for how long the lead is
 * to stay where it is. One that asks is answered with the receiver's. */
#define MK_PLACEMENT_TABLE(F, S) \
    F(S, mk_bool, asks)          \
    F(S, mk_u32, majority_ms)    \
    F(S, mk_u32, hold_ms)
MK_STRUCT_DECLARE(mk_placement, MK_PLACEMENT_TABLE)

/* Signed commands for the leader. It answers only that it is none: the sender takes the outcomes
 * from its own log. */
#define MK_FORWARD_WRITE_TABLE(F, S) \
    F(S, mk_u64, id)                 \
    F(S, mk_signed_write, write)
MK_STRUCT_DECLARE(mk_forward_write, MK_FORWARD_WRITE_TABLE)
/* May this peer write, by these tickets? The answer has a share, or one of zeros and the reason. */
#define MK_ADMIT_JUDGE_TABLE(F, S) \
    F(S, mk_u64, id)               \
    F(S, mk_peer, writer)          \
    F(S, mk_wire_tickets, tickets)
MK_STRUCT_DECLARE(mk_admit_judge, MK_ADMIT_JUDGE_TABLE)
#define MK_ADMIT_JUDGED_TABLE(F, S) \
    F(S, mk_u64, id)                \
    F(S, mk_admit_share, share)     \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(mk_admit_judged, MK_ADMIT_JUDGED_TABLE)

/* In place of the hello, from a member with majority trust. */
#define MK_TRUST_HELLO_TABLE(F, S) \
    F(S, mk_member_hello, hello)   \
    F(S, mk_trust, trust)
MK_STRUCT_DECLARE(mk_trust_hello, MK_TRUST_HELLO_TABLE)

#define MK_WIRE_SEALS_MAX 64u
MK_SEQ_DECLARE(mk_log_seals, mk_log_seal)

/* AskHeld: is a sealed point of this epoch, at this index or later, on your disk? Held: it is. */
#define MK_POSITION_TABLE(F, S) \
    F(S, mk_u64, epoch)         \
    F(S, mk_u64, index)
MK_STRUCT_DECLARE(mk_position, MK_POSITION_TABLE)

/* dossier: the bytes of an evidence file. One that asks is answered with the receiver's newest
 * statements. */
#define MK_TESTIMONY_TABLE(F, S) \
    F(S, mk_bool, asks)          \
    F(S, mk_wire_raft, dossier)
MK_STRUCT_DECLARE(mk_testimony, MK_TESTIMONY_TABLE)

/* The sender's usual sync time, its highest sealed index and the size of its snapshot. One that
 * asks is answered with the receiver's. Beside it, Overdue has the pc(Logged) of a write that the
 * leader has not logged, and Complaint says that this leader keeps a write out of the log. */
#define MK_DISK_REPORT_TABLE(F, S) \
    F(S, mk_bool, asks)            \
    F(S, mk_u64, sync_ns)          \
    F(S, mk_u64, sealed)           \
    F(S, mk_u64, snapshot_bytes)
MK_STRUCT_DECLARE(mk_disk_report, MK_DISK_REPORT_TABLE)

/* The sender's result after the marked entry at index (results.c). `log` tells
 * whether both have the same entries. AGREED: a quorum has that result. DIFFERS: it answers a
 * report of another one. */
enum mk_result_kind { MK_RESULT_OWN, MK_RESULT_AGREED, MK_RESULT_DIFFERS };
#define MK_RESULT_REPORT_TABLE(F, S) \
    F(S, mk_u64, index)              \
    F(S, mk_id, log)                 \
    F(S, mk_id, result)              \
    F(S, mk_u8, kind)
MK_STRUCT_DECLARE(mk_result_report, MK_RESULT_REPORT_TABLE)
/* Likewise, after the hello: the program that the sender runs (code.h). */
#define MK_WIRE_CODE_TABLE(F, S) \
    F(S, mk_text, hash)          \
    F(S, mk_text, runtime)
MK_STRUCT_DECLARE(mk_wire_code, MK_WIRE_CODE_TABLE)

/* Likewise: a question about a run that the sender has abandoned, or the reply (stances.c). WAITS:
 * it has abandoned the run too, or has yet to run it. UNKNOWN: it has yet to replay it. ANSWERED:
 * it has completed the run, and may have shown the result. */
enum mk_stance_kind {
    MK_STANCE_ASKS,
    MK_STANCE_WAITS,
    MK_STANCE_UNKNOWN,
    MK_STANCE_COMPLETED,
    MK_STANCE_ANSWERED,
    MK_STANCE_REWOUND,        /* send your newest results and seals again */
    MK_STANCE_WANTS_SNAPSHOT, /* of `index` or later; answered with a SnapOffer */
};
#define MK_RUN_STANCE_TABLE(F, S) \
    F(S, mk_u64, skips)           \
    F(S, mk_u64, index)           \
    F(S, mk_u32, number)          \
    F(S, mk_u8, kind)
MK_STRUCT_DECLARE(mk_run_stance, MK_RUN_STANCE_TABLE)

/* The sender has abandoned that command, in entry `index`, for an enum
 * mk_run_cause (requests/limits.h). */
#define MK_STOPPED_TABLE(F, S) \
    F(S, mk_u64, index)        \
    F(S, mk_peer, sender)      \
    F(S, mk_u64, session)      \
    F(S, mk_u64, number)       \
    F(S, mk_u8, cause)
MK_STRUCT_DECLARE(mk_stopped, MK_STOPPED_TABLE)

/* The certified change that moved the committee to Simplex, and the roster before it. */
#define MK_SWITCHED_TABLE(F, S) \
    F(S, mk_roster, before)     \
    F(S, mk_roster_change, change)
MK_STRUCT_DECLARE(mk_switched, MK_SWITCHED_TABLE)

/* Revisions: the newest that the sender knows. AskSeat: sign your Raft id, which is this one.
 * SignWait: the sender came with an empty disk and signs nothing yet, or (false) does now.
 * SeatIsFree: as far as the sender knows, the receiver may take its reserved seat.
 * Wake: an author's rule is about to run, so the receiver should log readings (core/present.c).
 * OlderHosts: ignored; a build of protocol 8 sends it before it takes its reserved seat.
 * Insists: on Raft, the sender would begin what it knows without the others (admin/insist.h).
 * InForce: which WebAssembly module is (admin/code_in_force.h).
 * Consent: the first revision for which the sender takes commands (core/consent.h). */
#define MK_MEMBER_MESSAGE_TABLE(F, S)                     \
    F(S, Hello, 0, mk_member_hello, hello)                \
    F(S, Founding, 1, mk_founding, founding)              \
    F(S, Raft, 2, mk_wire_raft, raft)                     \
    F(S, Signatures, 3, mk_head_signatures, signatures)   \
    F(S, SnapOffer, 4, mk_snap_offer, snap_offer)         \
    F(S, SnapChunk, 6, mk_snap_chunk, snap_chunk)         \
    F(S, Forward, 7, mk_forward, forward)                 \
    F(S, Forwarded, 8, mk_forwarded, forwarded)           \
    F(S, Advance, 9, mk_advance, advance)                 \
    F(S, Applied, 10, mk_applied_to, applied)             \
    F(S, Vouch, 11, mk_change_signature, vouch)           \
    F(S, Propose, 12, mk_proposal, propose)               \
    F(S, Transfer, 13, mk_opt_peer, transfer)             \
    F(S, Changed, 14, mk_roster_change, changed)          \
    F(S, Check, 15, mk_check, check)                      \
    F(S, Retire, 16, mk_retire, retire)                   \
    F(S, Revisions, 17, mk_revises, revisions)            \
    F(S, Placement, 18, mk_placement, placement)          \
    F(S, TrustHello, 19, mk_trust_hello, trust_hello)     \
    F(S, Seals, 20, mk_log_seals, seals)                  \
    F(S, Sealed, 21, mk_sealed, sealed)                   \
    F(S, AskSeat, 22, mk_u64, ask_seat)                   \
    F(S, SeatSignature, 23, mk_signature, seat_signature) \
    F(S, AskHeld, 24, mk_position, ask_held)              \
    F(S, Held, 25, mk_position, held)                     \
    F(S, Write, 26, mk_forward_write, write)              \
    F(S, Judge, 27, mk_admit_judge, judge)                \
    F(S, Judged, 28, mk_admit_judged, judged)             \
    F(S, Admit, 29, mk_admit, admit)                      \
    F(S, Testimony, 30, mk_testimony, testimony)          \
    F(S, Handover, 31, mk_handover, handover)             \
    F(S, SignWait, 32, mk_bool, sign_wait)                \
    F(S, DiskReport, 33, mk_disk_report, disk_report)     \
    F(S, Overdue, 34, mk_wire_raft, overdue)              \
    F(S, Complaint, 35, mk_peer, complaint)               \
    F(S, Result, 36, mk_result_report, result)            \
    F(S, Code, 37, mk_wire_code, code)                    \
    F(S, SeatIsFree, 38, mk_bool, seat_is_free)           \
    F(S, Carried, 39, mk_carried, carried)                \
    F(S, Querying, 40, mk_bool, querying)                 \
    F(S, Ballot, 41, mk_skip_ballot, ballot)              \
    F(S, Stance, 42, mk_run_stance, stance)               \
    F(S, InForce, 43, mk_blob, in_force)                  \
    F(S, Access, 44, mk_signed_access, access)            \
    F(S, Simplex, 45, mk_wire_raft, simplex)              \
    F(S, Switched, 46, mk_switched, switched)             \
    F(S, Consent, 47, mk_u32, consent)                    \
    F(S, OlderHosts, 52, mk_u32, older_hosts)             \
    F(S, Wake, 53, mk_unit, wake)                         \
    F(S, Stopped, 54, mk_stopped, stopped)                \
    F(S, Insists, 55, mk_bool, insists)
MK_ENUM_DECLARE(mk_member_message, MK_MEMBER_MESSAGE_TABLE)

/* ---- "roster": the chain of rosters, one change a message (lineage.c) ---------------------------
 */

/* What the sender knows: the epoch and the id (mk_roster_id()) of the newest roster. First message,
 * and the answer to each change. */
#define MK_ROSTER_KNOWN_TABLE(F, S) \
    F(S, mk_id, deployment)         \
    F(S, mk_u64, epoch)             \
    F(S, mk_id, roster)
MK_STRUCT_DECLARE(mk_roster_known, MK_ROSTER_KNOWN_TABLE)
#define MK_ROSTER_MESSAGE_TABLE(F, S)      \
    F(S, Known, 0, mk_roster_known, known) \
    F(S, Change, 1, mk_roster_change, change)
MK_ENUM_DECLARE(mk_roster_message, MK_ROSTER_MESSAGE_TABLE)

/* ---- "room": can the asker catch up without passing that size? (comeback.h) -------------------
 */

#define MK_ROOM_QUESTION_TABLE(F, S) \
    F(S, mk_id, deployment)          \
    F(S, mk_u64, applied)            \
    F(S, mk_u64, holds)
MK_STRUCT_DECLARE(mk_room_question, MK_ROOM_QUESTION_TABLE)

/* ---- "beat": between processes that share groups ----------------------------------------------
 */

/* First message, from the lesser peer; the other answers with its own. A peer that serves it knows
 * the messages that quiet groups need, and may be asked to be quiet. */
#define MK_BEAT_HELLO_TABLE(F, S) F(S, mk_u64, version)
MK_STRUCT_DECLARE(mk_beat_hello, MK_BEAT_HELLO_TABLE)
/* The process lives; it holds so many groups quiet with the other one. */
#define MK_BEAT_TABLE(F, S) F(S, mk_u64, groups)
MK_STRUCT_DECLARE(mk_beat, MK_BEAT_TABLE)
/* Somebody at the sender waits for certificates of that deployment's surfaces, or nobody does any
 * more: its leader marks each batch, or now and then. */
#define MK_BEAT_INTEREST_TABLE(F, S) \
    F(S, mk_id, deployment)          \
    F(S, mk_bool, waits)
MK_STRUCT_DECLARE(mk_beat_interest, MK_BEAT_INTEREST_TABLE)
#define MK_BEAT_MESSAGE_TABLE(F, S)      \
    F(S, Hello, 0, mk_beat_hello, hello) \
    F(S, Beat, 1, mk_beat, beat)         \
    F(S, Interest, 2, mk_beat_interest, interest)
MK_ENUM_DECLARE(mk_beat_message, MK_BEAT_MESSAGE_TABLE)

/* ---- "operate": one question, one mk_outcome ------------------------------------------------ */

#define MK_OPERATE_PROPOSE_TABLE(F, S) \
    F(S, mk_id, deployment)            \
    F(S, mk_proposal, proposal)
MK_STRUCT_DECLARE(mk_operate_propose, MK_OPERATE_PROPOSE_TABLE)
/* to: none: a suitable one. */
#define MK_OPERATE_TRANSFER_TABLE(F, S) \
    F(S, mk_id, deployment)             \
    F(S, mk_opt_peer, to)
MK_STRUCT_DECLARE(mk_operate_transfer, MK_OPERATE_TRANSFER_TABLE)
/* For a file of the member's evidence, or to set all aside. `by` signs mk_conflicts_request(): a
 * link with a member's key would be taken for a copy of that member. */
#define MK_OPERATE_EVIDENCE_TABLE(F, S) \
    F(S, mk_id, deployment)             \
    F(S, mk_u32, number)                \
    F(S, mk_peer_signature, by)
MK_STRUCT_DECLARE(mk_operate_evidence, MK_OPERATE_EVIDENCE_TABLE)
#define MK_OPERATE_CHECK_TABLE(F, S) \
    F(S, mk_id, deployment)          \
    F(S, mk_u64, nonce)
MK_STRUCT_DECLARE(mk_operate_check, MK_OPERATE_CHECK_TABLE)
/* Answered 0 while it is on its way, MK_EEXISTS once that marker is committed. */
#define MK_OPERATE_RETIRE_TABLE(F, S) \
    F(S, mk_id, deployment)           \
    F(S, mk_retire, retire)
MK_STRUCT_DECLARE(mk_operate_retire, MK_OPERATE_RETIRE_TABLE)
#define MK_OPERATE_RECOVER_TABLE(F, S) \
    F(S, mk_recovery, recovery)        \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_operate_recover, MK_OPERATE_RECOVER_TABLE)
/* Signed with the member's own key. The outcome's answer is a pc(RemovalProgress). */
#define MK_OPERATE_REMOVE_TABLE(F, S) \
    F(S, mk_removal_request, request) \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_operate_remove, MK_OPERATE_REMOVE_TABLE)
#define MK_OPERATE_TABLE(F, S)                                                                 \
    F(S, Propose, 0, mk_operate_propose, propose)                                              \
    F(S, Transfer, 1, mk_operate_transfer, transfer)                                           \
    F(S, Check, 2, mk_operate_check, check)                                                    \
    F(S, Retire, 3, mk_operate_retire, retire)                                                 \
    F(S, Recover, 4, mk_id, recover) /* the deployment */                                      \
    F(S, RecoverBy, 5, mk_operate_recover, recover_by)                                         \
    F(S, Evidence, 6, mk_operate_evidence, evidence)                                           \
    F(S, SetAside, 7, mk_operate_evidence, set_aside)                                          \
    F(S, Remove, 8, mk_operate_remove, remove)                                                 \
    F(S, Handover, 9, mk_handover, handover) /* answered as Retire is */                       \
    F(S, Access, 10, mk_id, access)          /* the deployment; answered with an AccessView */ \
    F(S, Failures, 11, mk_operate_evidence, failures)
MK_ENUM_DECLARE(mk_operate, MK_OPERATE_TABLE)

#endif /* GROUP_WIRE_H */
