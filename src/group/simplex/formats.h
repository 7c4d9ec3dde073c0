/* formats.h - what the driver stores and sends besides the core's records and messages. */
#ifndef GROUP_SIMPLEX_FORMATS_H
#define GROUP_SIMPLEX_FORMATS_H

#include "collections/dossier.h"
#include "simplex/wire.h"
#include "state/entry.h"

#define MK_SX_ANCHOR_TAG 0x7fu     /* no kind of Logged, so the state only hashes the entry */
#define MK_SX_TAIL_MAX (64u << 10) /* bytes of a payload that follow an anchored input */

MK_BLOB_DECLARE(mk_sx_tail)

/* `invalid` is the payload if it broke the rules and so gave no entries. */
#define MK_SX_HEADER_TABLE(F, S) \
    F(S, mk_u64, epoch)          \
    F(S, mk_simplex_ref, block)  \
    F(S, mk_simplex_ref, parent) \
    F(S, mk_simplex_payload, invalid)
MK_STRUCT_DECLARE(mk_sx_header, MK_SX_HEADER_TABLE)

/* A snapshot, its block, and the rest of that block's payload. `log` is the hash of the log before
 * the anchor, and `entry` the hash of the entry at `index`. A first state has a block of zeros. */
#define MK_SX_SNAPSHOT_TABLE(F, S) \
    F(S, mk_u64, index)            \
    F(S, mk_u64, size)             \
    F(S, mk_id, hash)              \
    F(S, mk_simplex_ref, block)    \
    F(S, mk_sx_tail, tail)         \
    F(S, mk_id, log)               \
    F(S, mk_id, entry)
MK_STRUCT_DECLARE(mk_sx_snapshot, MK_SX_SNAPSHOT_TABLE)

/* pc(Logged). A copy in the log after entry `after` makes it unnecessary. */
#define MK_SX_INPUT_TABLE(F, S) \
    F(S, mk_u64, after)         \
    F(S, mk_simplex_payload, bytes)
MK_STRUCT_DECLARE(mk_sx_input, MK_SX_INPUT_TABLE)

/* The highest view that the sender has seen notarized, in answer to AskHighest(round). */
#define MK_SX_HIGHEST_TABLE(F, S) \
    F(S, mk_u64, round)           \
    F(S, mk_u64, epoch)           \
    F(S, mk_u64, view)
MK_STRUCT_DECLARE(mk_sx_highest, MK_SX_HIGHEST_TABLE)

#define MK_SX_POSITION_TABLE(F, S) \
    F(S, mk_u64, epoch)            \
    F(S, mk_u64, view)
MK_STRUCT_DECLARE(mk_sx_position, MK_SX_POSITION_TABLE)

#define MK_SX_SPAN_TABLE(F, S)  \
    F(S, mk_sx_position, after) \
    F(S, mk_sx_position, up_to)
MK_STRUCT_DECLARE(mk_sx_span, MK_SX_SPAN_TABLE)

/* The sender's kept certificates, in answer to AskCerts(span). It may end before that span does. */
#define MK_SX_CERTS_TABLE(F, S) \
    F(S, mk_sx_position, up_to) \
    F(S, mk_statements, certs)
MK_STRUCT_DECLARE(mk_sx_certs, MK_SX_CERTS_TABLE)

/* Stored: how far that member's answers have reached. */
#define MK_SX_COMPARED_TABLE(F, S) \
    F(S, mk_peer, member)          \
    F(S, mk_sx_position, up_to)
MK_STRUCT_DECLARE(mk_sx_compared, MK_SX_COMPARED_TABLE)
MK_SEQ_DECLARE(mk_sx_comparisons, mk_sx_compared)

/* The sender's part in the election of role.c. Zeros: it wants no other term, or names nobody. */
#define MK_SX_ROLE_TABLE(F, S) \
    F(S, mk_u64, wants)        \
    F(S, mk_u64, backs)        \
    F(S, mk_peer, names)
MK_STRUCT_DECLARE(mk_sx_role, MK_SX_ROLE_TABLE)

/* The recovery with that hash has continued the epoch from the block `base`. Zeros: none has. */
#define MK_SX_GENERATION_TABLE(F, S) \
    F(S, mk_u64, epoch)              \
    F(S, mk_id, recovery)            \
    F(S, mk_simplex_ref, base)
MK_STRUCT_DECLARE(mk_sx_generation, MK_SX_GENERATION_TABLE)

/* `earlier` is the last one of an earlier epoch, whose instance may still serve blocks. */
#define MK_SX_GENERATIONS_TABLE(F, S) \
    F(S, mk_sx_generation, earlier)   \
    F(S, mk_sx_generation, last)
MK_STRUCT_DECLARE(mk_sx_generations, MK_SX_GENERATIONS_TABLE)

/* What a member stores. `recovery` is the hash of the last one that it has verified, and `disks`
 * that of its disks. Once all have begun that generation, `vote` finalizes the base in it.
 * `is_restored`: its log is from a backup, and it may not vote yet. */
#define MK_SX_RESTART_TABLE(F, S)        \
    F(S, mk_sx_generations, generations) \
    F(S, mk_id, recovery)                \
    F(S, mk_id, disks)                   \
    F(S, mk_peer, survivor)              \
    F(S, mk_bool, has_begun)             \
    F(S, mk_signature, vote)             \
    F(S, mk_bool, is_restored)
MK_STRUCT_DECLARE(mk_sx_restart, MK_SX_RESTART_TABLE)

/* What it tells the others. The fields after `record` are set only while a recovery is pending. */
#define MK_SX_REPORT_TABLE(F, S) \
    F(S, mk_sx_restart, record)  \
    F(S, mk_bool, has_log)       \
    F(S, mk_u64, epoch)          \
    F(S, mk_simplex_ref, tip)
MK_STRUCT_DECLARE(mk_sx_report, MK_SX_REPORT_TABLE)

/* The id of the roster that the sender's owner asks for, or zeros. It signs once they confirm. */
#define MK_SX_WISH_TABLE(F, S) \
    F(S, mk_id, roster)        \
    F(S, mk_bool, is_signed)   \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_sx_wish, MK_SX_WISH_TABLE)

/* It travels as the bytes of the member message Simplex. Seat is a newcomer's answer to Prepare. */
#define MK_SX_MESSAGE_TABLE(F, S)               \
    F(S, Core, 0, mk_simplex_message, core)     \
    F(S, Input, 1, mk_sx_input, input)          \
    F(S, AskHighest, 2, mk_u64, ask_highest)    \
    F(S, Highest, 3, mk_sx_highest, highest)    \
    F(S, AskSnapshot, 4, mk_unit, ask_snapshot) \
    F(S, Snapshot, 5, mk_sx_snapshot, snapshot) \
    F(S, Prepare, 6, mk_proposal, prepare)      \
    F(S, Seat, 7, mk_signed_claim, seat)        \
    F(S, SyncTime, 8, mk_u64, sync_ns)          \
    F(S, AskCerts, 9, mk_sx_span, ask_certs)    \
    F(S, Certs, 10, mk_sx_certs, certs)         \
    F(S, Report, 12, mk_sx_report, report)      \
    F(S, Wish, 13, mk_sx_wish, wish)            \
    F(S, Role, 20, mk_sx_role, role)            \
    F(S, Stored, 21, mk_u64, stored)            \
    F(S, NoWaiters, 22, mk_bool, no_waiters)
MK_ENUM_DECLARE(mk_sx_message, MK_SX_MESSAGE_TABLE)

#endif
