/* erasure.c - see mosaik/erasure.h. */
#include "base/protocol.h"
#include "state/state_int.h"

#include <mosaik/erasure.h>

bool mk_can_erase(const struct mk_apply *a)
{
    return a->s->level >= MK_PROTOCOL_ERASURE;
}

static void erasure_begin(struct mk_apply *a)
{
    MK_ASSERT(mk_can_erase(a) && !a->refused);
    a->mutated = true;
    a->s->surfaces.erased_at = a->s->index;
}

static struct mk_surface *erasure_surface(struct mk_apply *a, unsigned surface, bool keyed)
{
    struct mk_surfaces *all = &a->s->surfaces;

    MK_ASSERT(surface < mk_surfaces_live(all));
    MK_ASSERT(mk_surface_keyed(all->v[surface].spec->kind) == keyed);
    erasure_begin(a);
    return &all->v[surface];
}

void mk_stream_erase(struct mk_apply *a, unsigned surface, uint64_t index)
{
    struct mk_surface *s = erasure_surface(a, surface, /* keyed= */ false);

    /* No head has been signed yet for a commit of this very input. */
    mk_surface_erase_item(s, index, s->index - (a->changed >> surface & 1));
}

void mk_map_erase_history(struct mk_apply *a, unsigned surface)
{
    struct mk_surface *s = erasure_surface(a, surface, /* keyed= */ true);

    mk_surface_erase_past(s, s->index);
}

void mk_erase_answers(struct mk_apply *a, struct mk_bytes needle)
{
    struct mk_buf unknown = {0};

    erasure_begin(a);
    mk_outcome_plain(&unknown, MK_EUNKNOWN, "this command's answer was erased");
    if (needle.n > 0)
        mk_sessions_replace(&a->s->sessions, needle, mk_buf_bytes(&unknown));
    mk_buf_done(&unknown);
}
