/* page.h - a question to a journal, and its answer (spec/journal.md, "The protocol").
 *
 * A search is planned on the loop, from the lists of segments, and then read on any thread. */
#ifndef JOURNAL_PAGE_H
#define JOURNAL_PAGE_H

#include "journal/check.h"
#include "journal/journal.h"

#define MK_JOURNAL_PROTO "journal"
#define MK_LINEAGE_MAX (4u << 20)
#define MK_JOURNAL_PAGE_MAX (MK_BLOCK_MAX + 2 * MK_LINEAGE_MAX)
#define MK_JOURNAL_WAIT_MAX_MS 10000u
#define MK_JOURNAL_HOLD_MS 2000u /* that a host waits for its own newest records */

#define MK_JOURNAL_QUESTION_TABLE(F, S)                                  \
    F(S, mk_id, deployment) /* the present one */                        \
    F(S, mk_id, lineage)    /* the hash of the one that the asker has */ \
    F(S, mk_journal_place, after)                                        \
    F(S, mk_bool, inclusive) /* a block that ends there counts too */    \
    F(S, mk_opt_id, surface) /* only blocks that change it, */           \
    F(S, mk_opt_blob, key)   /* or this key of it */                     \
    F(S, mk_u32, wait_ms)
MK_STRUCT_DECLARE(mk_journal_question, MK_JOURNAL_QUESTION_TABLE)

#define MK_JOURNAL_DROP_REQUEST_TABLE(F, S)                                    \
    F(S, mk_u64, before_ms)       /* the segments that end before this time */ \
    F(S, mk_signature, signature) /* by the node's own key */
MK_STRUCT_DECLARE(mk_journal_drop_request, MK_JOURNAL_DROP_REQUEST_TABLE)

#define MK_JOURNAL_DROP_ONE_TABLE(F, S) \
    F(S, mk_name, organism)             \
    F(S, mk_journal_drop_request, request)
MK_STRUCT_DECLARE(mk_journal_drop_one, MK_JOURNAL_DROP_ONE_TABLE)

#define MK_JOURNAL_OPENING_TABLE(F, S)           \
    F(S, Read, 0, mk_journal_question, read)     \
    F(S, Drop, 1, mk_journal_drop_request, drop) \
    F(S, DropOne, 2, mk_journal_drop_one, drop_one)
MK_ENUM_DECLARE(mk_journal_opening, MK_JOURNAL_OPENING_TABLE)

/* All of it is the host's word. The blocks follow it, each with its length. */
MK_BLOB_DECLARE(mk_lineage_bytes)
#define MK_JOURNAL_ANSWER_TABLE(F, S)                               \
    F(S, mk_lineage_bytes, lineage) /* empty: the asker has it */   \
    F(S, mk_u64, missing)           /* before the first block */    \
    F(S, mk_u64, resumes_ms)                                        \
    F(S, mk_journal_place, next)  /* up to which it has searched */ \
    F(S, mk_block_point, present) /* of the member's state */
MK_STRUCT_DECLARE(mk_journal_answer, MK_JOURNAL_ANSWER_TABLE)

/** The journals of a line of deployments, oldest first. */
struct mk_journals {
    struct mk_id *deployments;
    struct mk_journal **v;
    size_t n;
};

/** A stretch that no segment covers. */
struct mk_journal_gap {
    struct mk_cursor from, to; /* from is all zero at the very beginning */
    uint64_t missing;
};
/** Appends each struct mk_journal_gap before the last segment, in order. */
void mk_journals_gaps(struct mk_journals all, struct mk_buf *out);

struct mk_page_plan;
/** NULL: the question's deployment is none of these. Given: mk_page_plan_free(). */
struct mk_page_plan *mk_page_plan_new(struct mk_env *e, struct mk_journals all,
                                      const struct mk_journal_question *q);
void mk_page_plan_free(struct mk_page_plan *p); /* NULL is fine */
/** Is there nothing after the question's place? */
bool mk_page_plan_is_empty(const struct mk_page_plan *p);
/** Blocks. Appends the answer, whose `lineage` and `present` are taken from `known`. */
void mk_page_plan_read(struct mk_page_plan *p, struct mk_buf *out,
                       const struct mk_journal_answer *known);
/** Afterwards: a file that could not be read; or NULL. */
const char *mk_page_plan_damage(const struct mk_page_plan *p);

#endif
