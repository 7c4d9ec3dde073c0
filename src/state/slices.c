/* slices.c - see slices.h. */
#include "state/slices.h"

#include "state/revision.h"
#include "state/state_int.h"

#define SLICES_KEPT_BYTES 4096u /* of the buffer for an entry's copy */

static void slices_apply(void *state)
{
    struct mk_state *s = state;

    mk_state_apply(s, s->index + 1, mk_buf_bytes(&s->sliced.entry), &s->sliced.applied);
    if (s->sliced.entry.n > SLICES_KEPT_BYTES)
        mk_buf_done(&s->sliced.entry);
}

static const struct mk_applied *slices_note(struct mk_state *s, struct mk_fiber *suspended)
{
    s->sliced.fiber = suspended;
    s->sliced.is_partial = suspended != NULL;
    return suspended != NULL ? NULL : &s->sliced.applied;
}

const struct mk_applied *mk_state_begin_entry(struct mk_state *s, struct mk_bytes entry,
                                              struct mk_slice *slice)
{
    MK_ASSERT(s->sliced.fiber == NULL);
    if (!mk_state_skips_inputs(s)) { /* it has no runs */
        mk_state_apply(s, s->index + 1, entry, &s->sliced.applied);
        return &s->sliced.applied;
    }
    s->sliced.revision = mk_state_own_machine(s)->revision;
    mk_buf_clear(&s->sliced.entry);
    mk_buf_put(&s->sliced.entry, entry.p, entry.n);
    return slices_note(s, mk_fiber_start(slices_apply, s, slice));
}

const struct mk_applied *mk_state_continue_entry(struct mk_state *s, struct mk_slice *slice)
{
    MK_ASSERT(s->sliced.is_partial && s->sliced.fiber != NULL);
    s->sliced.is_partial = false; /* the entry itself sees the same in every slice */
    return slices_note(s, mk_fiber_resume(s->sliced.fiber, slice));
}

bool mk_state_is_partial(const struct mk_state *s)
{
    return s->sliced.is_partial;
}

uint16_t mk_state_revision_in_force(const struct mk_state *s)
{
    return s->sliced.is_partial ? s->sliced.revision : mk_state_own_machine(s)->revision;
}

bool mk_state_begin_query(struct mk_state *s, void (*call)(void *arg), void *arg,
                          struct mk_slice *slice)
{
    MK_ASSERT(mk_state_is_idle(s));
    s->sliced.fiber = mk_fiber_start(call, arg, slice);
    return s->sliced.fiber == NULL;
}

bool mk_state_continue_query(struct mk_state *s, struct mk_slice *slice)
{
    MK_ASSERT(mk_state_is_queried(s));
    s->sliced.fiber = mk_fiber_resume(s->sliced.fiber, slice);
    return s->sliced.fiber == NULL;
}

bool mk_state_is_queried(const struct mk_state *s)
{
    return s->sliced.fiber != NULL && !s->sliced.is_partial;
}

void mk_state_cancel(struct mk_state *s)
{
    if (s->sliced.fiber != NULL)
        mk_fiber_cancel(s->sliced.fiber);
    s->sliced.fiber = NULL;
}
