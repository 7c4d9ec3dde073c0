/* typed.h - the calls of machine.h and network.h for values instead of their encodings. */
#ifndef ORGANISMS_TYPED_H
#define ORGANISMS_TYPED_H

#include <mosaik/machine.h>
#include <mosaik/network.h>

/** Writes to specs[surface]: a stream's item if key is NULL, else a map's entry, which a value of
 * NULL removes. Returns as mk_map_insert(). */
int coa_typed_write(struct mk_apply *a, const struct mk_surface_spec *specs, unsigned surface,
                    const void *key, const void *value);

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
