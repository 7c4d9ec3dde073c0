/* record.h - the stored form of a member's results (recorded.c). */
#ifndef GROUP_RECORD_H
#define GROUP_RECORD_H

#include "group/core/wire.h"

#define FACT_SIGNED "result" /* pc(RecordedResult) */
#define MK_TRAIL_MAX 64u

/** The result after the entry at index, and the code that gave it. A signed one has its tips
 * (rollback.c), which a snapshot must continue. */
#define MK_RECORDED_RESULT_TABLE(F, S) \
    F(S, mk_u64, index)                \
    F(S, mk_id, result)                \
    F(S, mk_bool, with_receipts)       \
    F(S, mk_wire_code, code)           \
    F(S, mk_blob, tips)
MK_STRUCT_DECLARE(mk_recorded_result, MK_RECORDED_RESULT_TABLE)

/** The first eight bytes of an earlier result. They only locate a difference. */
#define MK_RESULT_SAMPLE_TABLE(F, S) \
    F(S, mk_u64, index)              \
    F(S, mk_u64, prefix)
MK_STRUCT_DECLARE(mk_result_sample, MK_RESULT_SAMPLE_TABLE)
MK_SEQ_DECLARE(mk_result_trail, mk_result_sample)

struct mk_state;
/** Does s stand at the entry of r, with another result? */
bool mk_recorded_result_differs(const struct mk_recorded_result *r, struct mk_state *s);

#endif
