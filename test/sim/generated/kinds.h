/* kinds.h - every kind of thing that a member can send, read from the protocol's own tables.
 *
 * A new variant of one of those tables is a new kind here, without any change to this folder. */
#ifndef SIM_GENERATED_KINDS_H
#define SIM_GENERATED_KINDS_H

#include "reader/wire.h"

/* The protocol has no table of these. kinds_find() fails on a step that is missing. */
#define ANSWER_STEP_TABLE(F, S)                \
    F(S, Waiting, 0)                           \
    F(S, Committed, 1)                         \
    F(S, Certified, 2)                         \
    F(S, Change, 3)                            \
    F(S, Leader, MK_EXEC_STEP_LEADER)          \
    F(S, TurnedAway, MK_EXEC_STEP_TURNED_AWAY) \
    F(S, Proof, MK_EXEC_STEP_PROOF)            \
    F(S, Time, MK_EXEC_STEP_TIME)              \
    F(S, Shared, MK_EXEC_STEP_SHARED)          \
    F(S, Piece, MK_EXEC_STEP_PIECE)            \
    F(S, Begun, MK_EXEC_STEP_BEGUN)            \
    F(S, Absent, MK_EXEC_STEP_ABSENT)          \
    F(S, Vouch, MK_EXEC_STEP_VOUCH)            \
    F(S, Defers, MK_EXEC_STEP_DEFERS)          \
    F(S, Limit, MK_EXEC_STEP_LIMIT)            \
    F(S, Signed, MK_EXEC_STEP_SIGNED)
MK_CHOICE_DECLARE(answer_step, ANSWER_STEP_TABLE)

/* The valid requests that a member may make itself. */
#define OWN_REQUEST_TABLE(F, S) \
    F(S, Write, 0)              \
    F(S, Read, 1)               \
    F(S, Check, 2)
MK_CHOICE_DECLARE(own_request, OWN_REQUEST_TABLE)

/* A reader's hello in a read transaction. */
#define HELD_REQUEST_TABLE(F, S) F(S, Hello, 0)
MK_CHOICE_DECLARE(held_request, HELD_REQUEST_TABLE)

/* What a host sends a reader of its journal. */
#define JOURNAL_REPLY_TABLE(F, S) F(S, Page, 0)
MK_CHOICE_DECLARE(journal_reply, JOURNAL_REPLY_TABLE)

enum family {
    FAMILY_MEMBER, /* between members, including the chunks of snapshots */
    FAMILY_DRIVER,
    FAMILY_BODY,
    FAMILY_VOTE,
    FAMILY_CERT,
    FAMILY_INPUT,
    FAMILY_ANSWER, /* to clients */
    FAMILY_SURFACE,
    FAMILY_REQUEST, /* of clients */
    FAMILY_OWN,
    FAMILY_HELD,
    FAMILY_JOURNAL,
    FAMILIES
};

#define KINDS_MAX 256u

struct kind {
    enum family family;
    uint32_t tag;
    size_t variant;             /* its place in the table */
    const struct mk_type *type; /* of what it carries; NULL if the table has only names */
    char name[48];              /* "vote.Skip" */
};

size_t kinds_count(void);
const struct kind *kinds_at(size_t i);
/** Aborts if there is none. */
const struct kind *kinds_find(enum family family, uint32_t tag);
/** NULL: there is none. */
const struct kind *kinds_named(const char *name);

#endif
