/* entry.h - log entries: a Raft command entry is a frame byte and one pc-encoded mk_logged. */
#ifndef STATE_ENTRY_H
#define STATE_ENTRY_H

#include "collections/seal.h"

#include <internal/access.h>
#include <mosaik/evidence.h>
#include <mosaik/handover.h>
#include <mosaik/machine.h>
#include <mosaik/outcome.h>
#include <mosaik/records.h>
#include <mosaik/trust.h>

#define MK_WIRE_BATCH_MAX 4096u /* commits in one outcome, items in one message */

MK_BLOB_DECLARE(mk_wire_command) /* up to MK_COMMAND_MAX */
MK_OPTION_DECLARE(mk_opt_founding, mk_founding)

#define MK_ENTRY_MARK 1u /* bit of the frame byte: a point to sign */

#define MK_EXECUTE_TABLE(F, S) \
    F(S, mk_peer, sender)      \
    F(S, mk_u64, session)      \
    F(S, mk_u64, number)       \
    F(S, mk_wire_command, command)
MK_STRUCT_DECLARE(mk_execute, MK_EXECUTE_TABLE)

/* A roster peer has this Raft id from now on; before, it had `before` (0: none). */
#define MK_SEAT_TABLE(F, S) \
    F(S, mk_peer, peer)     \
    F(S, mk_u64, before)    \
    F(S, mk_u64, raft_id)
MK_STRUCT_DECLARE(mk_seat, MK_SEAT_TABLE)

/* The same where a minority may lie, signed by that peer over mk_seat_message(). */
#define MK_SIGNED_SEAT_TABLE(F, S) \
    F(S, mk_seat, seat)            \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_signed_seat, MK_SIGNED_SEAT_TABLE)

/* The next roster, over "mosaik.roster.propose.v1" || pc(Roster): by the founding's default
 * operator, or by a majority of the present roster. */
#define MK_PROPOSAL_TABLE(F, S) \
    F(S, mk_roster, roster)     \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_proposal, MK_PROPOSAL_TABLE)

/* The group works at this protocol from here on (base/protocol.h). */
#define MK_LEVEL_TABLE(F, S) F(S, mk_u16, protocol)
MK_STRUCT_DECLARE(mk_level, MK_LEVEL_TABLE)
/* From protocol 2 on: every member takes the hash of its state here. */
#define MK_CHECK_TABLE(F, S) F(S, mk_u64, nonce)
MK_STRUCT_DECLARE(mk_check, MK_CHECK_TABLE)
/* From protocol 3 on: the end of the deployment. Signed as a proposal is, over
 * mk_retire_message(). */
#define MK_RETIRE_TABLE(F, S)          \
    F(S, mk_retirement_marker, marker) \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_retire, MK_RETIRE_TABLE)
/* From protocol 4 on: the machine of this name applies this revision from here on. */
#define MK_REVISE_TABLE(F, S) \
    F(S, mk_text, machine)    \
    F(S, mk_u16, revision)
MK_STRUCT_DECLARE(mk_revise, MK_REVISE_TABLE)
MK_SEQ_DECLARE(mk_revises, mk_revise)

/* A command that is not applied once machine time has reached end_ms. */
#define MK_WRITE_COMMAND_TABLE(F, S) \
    F(S, mk_u64, session)            \
    F(S, mk_u64, number)             \
    F(S, mk_u64, end_ms)             \
    F(S, mk_wire_command, command)
MK_STRUCT_DECLARE(mk_write_command, MK_WRITE_COMMAND_TABLE)
#define MK_WRITE_COMMANDS_MAX 64u
MK_SEQ_DECLARE(mk_write_commands, mk_write_command)
/* Commands under one signature of their writer (writes.h). Those of a barrier do not reach the
 * machine: each is the id of a surface, and is answered with that surface's last commit. */
#define MK_SIGNED_WRITE_TABLE(F, S)   \
    F(S, mk_write_commands, commands) \
    F(S, mk_bool, barrier)            \
    F(S, mk_peer, sender)             \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_signed_write, MK_SIGNED_WRITE_TABLE)
/* What became of one of them: the hashes of the command and of pc(Outcome). */
#define MK_RECEIPT_TABLE(F, S) \
    F(S, mk_peer, sender)      \
    F(S, mk_bool, barrier)     \
    F(S, mk_u64, session)      \
    F(S, mk_u64, number)       \
    F(S, mk_u64, end_ms)       \
    F(S, mk_id, command)       \
    F(S, mk_id, outcome)
MK_STRUCT_DECLARE(mk_receipt, MK_RECEIPT_TABLE)

/* One member admits a writer until then (admissions.h). */
#define MK_ADMIT_SHARE_TABLE(F, S) \
    F(S, mk_peer, member)          \
    F(S, mk_u64, until_ms)         \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_admit_share, MK_ADMIT_SHARE_TABLE)
MK_SEQ_DECLARE(mk_admit_shares, mk_admit_share) /* sorted by member, distinct */
#define MK_ADMIT_TABLE(F, S) \
    F(S, mk_peer, writer)    \
    F(S, mk_admit_shares, shares)
MK_STRUCT_DECLARE(mk_admit, MK_ADMIT_TABLE)

/* What a member of a deployment's last roster signs once it has derived the successor's first
 * state (carry.h). With a quorum of signatures it founds the successor, and moves readers. */
MK_SEQ_DECLARE(mk_carry_earlier, mk_id)
#define MK_CARRY_TABLE(F, S)                                                         \
    F(S, mk_id, from)                                                                \
    F(S, mk_id, last_roster)         /* its roster id at the marker */               \
    F(S, mk_carry_earlier, earlier)  /* its own latest predecessors, oldest first */ \
    F(S, mk_bool, other_attestation) /* see mk_acl_keeps_attestation() */            \
    F(S, mk_id, content_hash)        /* this and the rest are the successor's */     \
    F(S, mk_founding, founding)                                                      \
    F(S, mk_trust, trust)                                                            \
    F(S, mk_id, state)
MK_STRUCT_DECLARE(mk_carry, MK_CARRY_TABLE)
#define MK_CARRIED_TABLE(F, S) \
    F(S, mk_carry, carry)      \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_carried, MK_CARRIED_TABLE)

/* From protocol 6 on: one run of a rule (internal/apply.h). `skips` counts those before it, and
 * `rule` is a name that is padded with zeros. */
#define MK_RUN_PLACE_TABLE(F, S) \
    F(S, mk_u64, epoch)          \
    F(S, mk_u64, skips)          \
    F(S, mk_u64, index)          \
    F(S, mk_u32, number)         \
    F(S, mk_id, log)             \
    F(S, mk_b32, rule)           \
    F(S, mk_opt_peer, sender)    \
    F(S, mk_u64, time_ms)
MK_STRUCT_DECLARE(mk_run_place, MK_RUN_PLACE_TABLE)
/* A member's vote to skip that run, or its withdrawal (skips.h). */
#define MK_SKIP_BALLOT_TABLE(F, S) \
    F(S, mk_peer, member)          \
    F(S, mk_u64, raft_id)          \
    F(S, mk_run_place, place)      \
    F(S, mk_u32, attempt)          \
    F(S, mk_bool, withdrawn)       \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_skip_ballot, MK_SKIP_BALLOT_TABLE)

/* From protocol 7 on: signed by a quorum, over mk_access_message(). */
#define MK_SIGNED_ACCESS_TABLE(F, S) \
    F(S, mk_access_change, change)   \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_signed_access, MK_SIGNED_ACCESS_TABLE)

/* The rest is only for an untrusted log (statements.h). `machine` is the hash of a name. */
#define MK_KNOWN_REVISION_TABLE(F, S) \
    F(S, mk_id, machine)              \
    F(S, mk_u16, revision)
MK_STRUCT_DECLARE(mk_known_revision, MK_KNOWN_REVISION_TABLE)
MK_SEQ_DECLARE(mk_known_revisions, mk_known_revision)
#define MK_KNOWS_TABLE(F, S) \
    F(S, mk_u16, protocol)   \
    F(S, mk_known_revisions, revisions)
MK_STRUCT_DECLARE(mk_knows, MK_KNOWS_TABLE)
#define MK_CLAIM_TABLE(F, S)        \
    F(S, Knows, 0, mk_knows, knows) \
    F(S, Seat, 1, mk_u64, seat)     \
    F(S, Check, 2, mk_u64, nonce)   \
    F(S, Settled, 3, mk_unit, settled)
MK_ENUM_DECLARE(mk_claim, MK_CLAIM_TABLE)
#define MK_SIGNED_CLAIM_TABLE(F, S) \
    F(S, mk_peer, member)           \
    F(S, mk_u64, applied)           \
    F(S, mk_claim, claim)           \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_signed_claim, MK_SIGNED_CLAIM_TABLE)
MK_SEQ_DECLARE(mk_new_seats, mk_signed_claim)
/* A proposal, with the Seat of each peer that it adds. */
#define MK_RECONFIGURE_TABLE(F, S) \
    F(S, mk_proposal, proposal)    \
    F(S, mk_new_seats, seats)
MK_STRUCT_DECLARE(mk_reconfigure, MK_RECONFIGURE_TABLE)

#define MK_LOGGED_TABLE(F, S)                         \
    F(S, Genesis, 0, mk_founding, genesis)            \
    F(S, Advance, 1, mk_advance, advance)             \
    F(S, Execute, 2, mk_execute, execute)             \
    F(S, Seat, 3, mk_seat, seat)                      \
    F(S, Propose, 4, mk_proposal, propose)            \
    F(S, Changed, 5, mk_roster_change, changed)       \
    F(S, Level, 6, mk_level, level)                   \
    F(S, Check, 7, mk_check, check)                   \
    F(S, Retire, 8, mk_retire, retire)                \
    F(S, Revise, 9, mk_revise, revise)                \
    F(S, SignedSeat, 10, mk_signed_seat, signed_seat) \
    F(S, Write, 11, mk_signed_write, write)           \
    F(S, Admit, 12, mk_admit, admit)                  \
    F(S, Handover, 13, mk_handover, handover)         \
    F(S, Carried, 14, mk_carried, carried)            \
    F(S, Ballot, 15, mk_skip_ballot, ballot)          \
    F(S, Settled, 16, mk_sealed, settled)             \
    F(S, Access, 17, mk_signed_access, access)        \
    F(S, Statement, 18, mk_signed_claim, statement)   \
    F(S, Reconfigure, 19, mk_reconfigure, reconfigure)
MK_ENUM_DECLARE(mk_logged, MK_LOGGED_TABLE)

#endif
