/* publish.h - what the machines of societies share: state in tables, and typed publishing. */
#ifndef ORGANISMS_SOCIETY_MACHINE_H
#define ORGANISMS_SOCIETY_MACHINE_H

#include "table.h"
#include "voice/voice.h"

#include <mosaik/values.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SOCIETY_KEYS_MAX 65536u /* that a published map keeps */
#define SOCIETY_TABLES_MAX 16u

/** The first field of a machine from mk_alloc() whose state is tables and one fixed-size datum. */
struct society_machine {
    struct mk_machine machine;
    const struct mk_type *scalars_type; /* NULL: it has tables alone */
    void *scalars;
    struct mk_arena arena; /* goes with the machine; for copies of its content */
    struct coa_table *tables[SOCIETY_TABLES_MAX];
    unsigned n_tables;
    struct {
        uint16_t revision; /* 0: it has no such part */
        struct coa_table *tables[SOCIETY_TABLES_MAX];
        unsigned n_tables;
        const struct mk_type *scalars_type;
        void *scalars;
    } later; /* society_machine_since() */
};
/** Counts through `tables`, and on through `later.tables`. */
struct coa_table *society_machine_table_at(const struct society_machine *s, unsigned i);
/** Makes *t, which lives inside the machine, an empty table that is part of its state. */
void society_machine_table(struct society_machine *m, struct coa_table *t,
                           const struct mk_type *type, size_t key_size);
/** The tables that are made after this call, and a second fixed-size datum (type may be NULL), came
 * with that revision. They are in no snapshot before it. */
void society_machine_since(struct society_machine *m, uint16_t revision, const struct mk_type *type,
                           void *scalars);
/** For its struct mk_machine_ops. */
void society_machine_snapshot(const struct mk_machine *m, struct mk_buf *out);
int society_machine_restore(struct mk_machine *m, struct mk_bytes snapshot,
                            struct mk_fault *reterr);
void society_machine_free(struct mk_machine *m);

/** The index that the surface's next commit will have, for a value's `seq`. */
uint64_t society_next_seq(const struct mk_apply *a, unsigned surface);
/** Appends an item to a stream, after setting its first field, `seq`, to that. */
void society_publish(struct mk_apply *a, unsigned surface, void *item);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_MACHINE_H */
