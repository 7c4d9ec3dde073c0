/* skip_record.h - the stored form of a member's doubts (doubts.c). */
#ifndef GROUP_SKIPS_RECORD_H
#define GROUP_SKIPS_RECORD_H

#include "group/core/wire.h"

#define FACT_DOUBTS "doubts"       /* pc(StoredDoubts) */
#define FACT_COMPLETED "completed" /* pc(u64) */

/** A struct mk_run_note (state/runs.h). */
#define MK_STORED_RUN_TABLE(F, S) \
    F(S, mk_u64, index)           \
    F(S, mk_u64, skips)           \
    F(S, mk_u32, number)          \
    F(S, mk_u32, attempt)         \
    F(S, mk_id, log)              \
    F(S, mk_bool, abandoned)      \
    F(S, mk_u8, cause)            \
    F(S, mk_u64, limit_ms)        \
    F(S, mk_text, why)
MK_STRUCT_DECLARE(mk_stored_run, MK_STORED_RUN_TABLE)
MK_SEQ_DECLARE(mk_stored_runs, mk_stored_run)

/** The last ballot that the member has signed, whether that may still count, and the code that
 * made the notes. */
#define MK_STORED_DOUBTS_TABLE(F, S) \
    F(S, mk_skip_ballot, ballot)     \
    F(S, mk_bool, open)              \
    F(S, mk_wire_code, code)         \
    F(S, mk_stored_runs, runs)
MK_STRUCT_DECLARE(mk_stored_doubts, MK_STORED_DOUBTS_TABLE)

#endif
