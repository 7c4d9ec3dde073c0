/* vouch.h - the messages by which several members answer one query (spec/trust.md, "Queries").
 *
 * They travel on "exec" (wire.h). */
#ifndef READER_VOUCH_H
#define READER_VOUCH_H

#include "state/entry.h"

#include <mosaik/read_versions.h>

/* The query that begins a read transaction. In a Poll, a member answers it itself, with
 * pc(ReadVersions), and as with MK_POLL_FOLLOW. The hash of that pc(Outcome) is the transaction's
 * id. */
#define MK_QUERY_READ "mosaik.read.v1"

enum mk_poll_flag {
    MK_POLL_SIGN = 1 << 0,
    MK_POLL_FOLLOW = 1 << 1, /* answer again at later entries, until a Steer ends the poll */
    MK_POLL_DEFER = 1 << 2,  /* an author's query with new arguments waits for MK_STEER_RUN */
    MK_POLL_SLOW = 1 << 3,   /* with FOLLOW: run only where the other members probably do */
    MK_POLL_AGAIN =
        1 << 4, /* the member had begun it on a link that was lost, and may have the answer */
    MK_POLL_RECENT = 1 << 5, /* it has answered already, so its present state is recent enough */
};

/* A linearizable query, which the member answers from its own state. */
#define MK_EXEC_POLL_TABLE(F, S) \
    F(S, mk_u64, id)             \
    F(S, mk_u8, flags)           \
    F(S, mk_wire_command, query)
MK_STRUCT_DECLARE(mk_exec_poll, MK_EXEC_POLL_TABLE)

/* A Poll of MK_QUERY_READ that the member puts off until a surface has passed its version here, any
 * surface has changed after `after_entry` (unless that is 0), or `wait_ms` is over. */
#define MK_EXEC_AWAIT_TABLE(F, S)    \
    F(S, mk_u64, id)                 \
    F(S, mk_u32, wait_ms)            \
    F(S, mk_read_versions, versions) \
    F(S, mk_u64, after_entry)
MK_STRUCT_DECLARE(mk_exec_await, MK_EXEC_AWAIT_TABLE)

enum mk_steer {
    MK_STEER_RUN,
    MK_STEER_CANCEL,
    MK_STEER_KEEP,       /* ends the poll too, and holds the transaction */
    MK_STEER_RELEASE,    /* undoes one KEEP of this peer; the id is not used */
    MK_STEER_KEEP_AGAIN, /* as KEEP, but it does not count if this peer keeps it already */
};
#define MK_EXEC_STEER_TABLE(F, S)         \
    F(S, mk_u64, id)                      \
    F(S, mk_u8, what) /* enum mk_steer */ \
    F(S, mk_opt_id, transaction)
MK_STRUCT_DECLARE(mk_exec_steer, MK_EXEC_STEER_TABLE)

/* One member's answer, from the state after `entry`. needs_quorum: this member cannot tell by
 * itself that the entry is recent, so the answer counts only among those of a quorum. */
MK_OPTION_DECLARE(mk_vouch_signature, mk_signature)
#define MK_VOUCH_TABLE(F, S)            \
    F(S, mk_u64, epoch)                 \
    F(S, mk_u64, entry)                 \
    F(S, mk_u64, time_ms)               \
    F(S, mk_bool, needs_quorum)         \
    F(S, mk_vouch_signature, signature) \
    F(S, mk_blob, outcome) /* pc(Outcome) */
MK_STRUCT_DECLARE(mk_vouch, MK_VOUCH_TABLE)

/* Members have signed different answers to this client's query at one entry. */
#define MK_SIGNED_ANSWER_TABLE(F, S)          \
    F(S, mk_peer, member)                     \
    F(S, mk_id, outcome) /* H(pc(Outcome)) */ \
    F(S, mk_u64, time_ms)                     \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_signed_answer, MK_SIGNED_ANSWER_TABLE)
MK_SEQ_DECLARE(mk_signed_answers, mk_signed_answer)
#define MK_EXEC_DISSENT_TABLE(F, S)         \
    F(S, mk_id, query) /* H of its bytes */ \
    F(S, mk_u64, epoch)                     \
    F(S, mk_u64, entry)                     \
    F(S, mk_signed_answers, answers)
MK_STRUCT_DECLARE(mk_exec_dissent, MK_EXEC_DISSENT_TABLE)

/** What an answer's signature is about, besides its entry. */
struct mk_vouch_subject {
    struct mk_id deployment;
    struct mk_peer caller;
    struct mk_id query, outcome; /* their hashes */
};
/** The head that a member signs for an answer. Its surface is derived from the subject, so it
 * conflicts with no other head, and a quorum's signatures verify as any certificate does. */
struct mk_head mk_vouch_head(const struct mk_vouch_subject *s, uint64_t epoch, uint64_t entry,
                             uint64_t time_ms);

#endif
