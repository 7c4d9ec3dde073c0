/* closing.c - see closing.h. */
#include "state/closing.h"

#include "state/skips.h"
#include "state/state_int.h"

#include <internal/closed.h>

#define CLOSING_TAG "mosaik.closed.v1"

static void closing_close_due(struct mk_state *s)
{
    const uint16_t revision = mk_machine_innermost(s->machine)->revision;

    for (struct mk_surface *x = s->surfaces.v; x < s->surfaces.v + s->surfaces.n; x++) {
        const struct mk_bytes parts[] = {MK_BYTES(CLOSING_TAG, sizeof CLOSING_TAG - 1),
                                         MK_ID_BYTES(&s->entropy), MK_ID_BYTES(&x->id)};

        if (x->closed.is || x->retired || mk_closure_at(x->spec, revision) == MK_OPEN)
            continue;
        MK_ASSERT(s->is_trial || !mk_id_is_zero(&s->entropy));
        x->closed = (struct mk_closed){true, x->index, mk_hash_many(parts, MK_COUNT(parts))};
    }
}

void mk_closing_begin_advance(struct mk_state *s, const struct mk_advance *a)
{
    if (!mk_state_skips_inputs(s)) /* only an author's machine has closed surfaces */
        return;
    s->entropy = mk_hash(MK_ID_BYTES(&a->signature));
    closing_close_due(s);
}

/* Only an entry Revise needs it later. Below that level no snapshot can hold it. */
void mk_closing_end_advance(struct mk_state *s)
{
    if (s->level < MK_PROTOCOL_CLOSED)
        s->entropy = MK_ZERO_ID;
}

void mk_closing_follow_revision(struct mk_state *s)
{
    const uint16_t revision = mk_machine_innermost(s->machine)->revision;

    for (struct mk_surface *x = s->surfaces.v; x < s->surfaces.v + s->surfaces.n; x++) {
        if (!x->closed.is || x->spec->closed == MK_OPEN ||
            mk_closure_at(x->spec, revision) != MK_OPEN)
            continue;
        MK_ASSERT(x->index == x->closed.after);
        x->closed = (struct mk_closed){0};
    }
    if (s->is_trial || !mk_id_is_zero(&s->entropy))
        closing_close_due(s);
}

bool mk_closing_allows(const struct mk_state *s, uint16_t from, uint16_t to)
{
    return s->is_trial || !mk_revisions_close(s->machine->ops, from, to) ||
           (s->level >= MK_PROTOCOL_CLOSED && !mk_id_is_zero(&s->entropy));
}
