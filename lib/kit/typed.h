/* typed.h - blocking commands and queries whose answers are values too (mosaik/values.h). */
#ifndef ORGANISMS_TYPED_H
#define ORGANISMS_TYPED_H

#include <mosaik/values.h>

/** A command or a query, and where its answer goes. */
struct typed_call {
    const struct mk_type *type;
    const void *value;
    const struct mk_type *answer_type; /* NULL: the answer is ignored */
    void *answer;
    struct mk_arena *arena; /* that the answer is lent from; may be NULL if it has a fixed size */
};

/** mk_execute_wait() until the command is certified, and a linearizable mk_query_wait(). */
int coa_typed_execute(struct mk_bond *b, struct typed_call c, uint32_t timeout_ms,
                      struct mk_fault *reterr);
int coa_typed_query(struct mk_bond *b, struct typed_call c, uint32_t timeout_ms,
                    struct mk_fault *reterr);

#endif
