/* log_end.h - where a log ends under Simplex. It is not installed. */
#ifndef INTERNAL_LOG_END_H
#define INTERNAL_LOG_END_H

#include <mosaik/records.h>

#define MK_LOG_END_TABLE(F, S)     \
    F(S, mk_u64, last) /* entry */ \
    F(S, mk_u64, view)             \
    F(S, mk_id, block)
MK_STRUCT_DECLARE(mk_log_end, MK_LOG_END_TABLE)

static inline bool mk_log_end_eq(const struct mk_log_end *a, const struct mk_log_end *b)
{
    return a->last == b->last && a->view == b->view && mk_id_eq(&a->block, &b->block);
}

#endif
