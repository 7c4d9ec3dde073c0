/* run.h - one run of a rule, and what it can do, on encoded values. */
#ifndef ORGANISM_RUN_H
#define ORGANISM_RUN_H

#include "organism/machine.h"

#define ORGANISM_WRITTEN_MAX (256u << 20) /* replicated: it must never change */

enum organism_result { ORGANISM_OK, ORGANISM_REFUSED, ORGANISM_FAILED, ORGANISM_HALTED };

struct organism_run {
    struct coa_context context;
    struct organism_machine *machine;
    enum organism_kind kind;
    unsigned index;
    struct mk_bytes input, answer;
    struct organism_changes changes;
    size_t written_bytes, new_timers;
    enum organism_result result;
    const char *why; /* of any result but ORGANISM_OK */
    struct mk_arena arena;
};

static inline struct organism_run *organism_run_of(struct coa_context *c)
{
    return mk_container_of(c, struct organism_run, context);
}

/** The caller frees r->arena afterwards. */
void organism_run_begin(struct organism_run *r, struct organism_machine *m,
                        const struct mk_surfaces *s, enum organism_kind kind);
/** Makes the changes of a run that succeeded. */
void organism_run_commit(const struct organism_run *r, struct mk_apply *a);

/** The surface, if it has that kind and is in force. Otherwise the run fails, and this is NULL. */
const struct mk_surface_spec *organism_run_surface(struct organism_run *r, unsigned surface,
                                                   enum mk_surface_kind kind);
/** The same for the type of the answer. */
const struct mk_type *organism_run_answer_type(struct organism_run *r);
/** These take valid encodings, which are borrowed. */
void organism_run_write(struct organism_run *r, struct organism_change change);
void organism_run_answer(struct organism_run *r, struct mk_bytes answer);

#endif
