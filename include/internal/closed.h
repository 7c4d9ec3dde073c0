/* closed.h - when a surface is closed to readers (docs/spec/closed.md). It is not installed. */
#ifndef INTERNAL_CLOSED_H
#define INTERNAL_CLOSED_H

#include <mosaik/machine.h>

/** The first revision at which a surface that has the mark exists and is closed. */
static inline uint16_t mk_closing_revision(const struct mk_surface_spec *s)
{
    return s->closed_since > s->since ? s->closed_since : s->since;
}

/** Its enum mk_closure at that revision. */
static inline uint8_t mk_closure_at(const struct mk_surface_spec *s, uint16_t revision)
{
    return mk_closing_revision(s) <= revision ? s->closed : (uint8_t)MK_OPEN;
}

/** Does a revision after `from`, up to `to`, close one of the machine's surfaces? */
static inline bool mk_revisions_close(const struct mk_machine_ops *ops, uint16_t from, uint16_t to)
{
    for (unsigned i = 0; i < ops->n_surfaces; i++) {
        if (mk_closure_at(&ops->surfaces[i], from) != mk_closure_at(&ops->surfaces[i], to))
            return true;
    }
    return false;
}

#endif
