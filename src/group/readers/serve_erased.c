/* serve_erased.c - serving a surface that has erased commits (spec/erasure.md).
 *
 * A reader of a stream gets the hash of an erased item, and the erasures that the head certifies.
 * Where that is impossible, the retained history begins after the erased commit: for a collection,
 * and for an erasure that no commit has followed. */
#include "group/readers/serve_int.h"

static const struct mk_head *erased_head(const struct mk_serve_reader *r)
{
    return &r->served->certificate.head;
}

/* How many of the stream's erasures the head certifies; false: r cannot be shown any. */
static bool erased_count_certified(const struct mk_serve_reader *r, const struct mk_surface *s,
                                   size_t *ret)
{
    return s->erasures.highest > 0 && !mk_surface_keyed(s->spec->kind) &&
           mk_erasures_find(&s->erasures, ret, &erased_head(r)->state);
}

uint64_t mk_serve_oldest(const struct mk_serve_reader *r, const struct mk_surface *s)
{
    const struct mk_erasures *e = &s->erasures;
    uint64_t passed = e->unlisted;
    size_t n;

    if (!erased_count_certified(r, s, &n))
        return mk_max(mk_surface_oldest(s), e->highest + 1);
    for (; n < mk_erasures_count(e); n++)
        if (mk_erasures_at(e, n)->at >= s->index)
            passed = mk_max(passed, mk_erasures_at(e, n)->index);
    return mk_max(mk_surface_oldest(s), passed + 1);
}

bool mk_serve_awaits_erasure(const struct mk_serve_reader *r, const struct mk_surface *s)
{
    size_t n;

    if (!erased_count_certified(r, s, &n))
        return false;
    for (; n < mk_erasures_count(&s->erasures); n++) {
        const uint64_t index = mk_erasures_at(&s->erasures, n)->index;

        if (index >= r->next && index <= erased_head(r)->index)
            return true;
    }
    return false;
}

bool mk_serve_erasure_news(const struct mk_serve_reader *r, const struct mk_surface *s,
                           struct mk_surface_message *ret, struct mk_arena *arena)
{
    const struct mk_erasures *e = &s->erasures;
    size_t from = 0, to;
    uint64_t *indices;

    if (e->past > r->sent_past && e->past <= erased_head(r)->index) {
        *ret = (struct mk_surface_message){mk_surface_message_PastErased, .u.past_erased = e->past};
        return true;
    }
    if (mk_id_eq(&r->sent_erasures, &erased_head(r)->state) || !erased_count_certified(r, s, &to))
        return false;
    if (!mk_erasures_find(e, &from, &r->sent_erasures) || from > to)
        from = 0;
    indices = mk_arena_take(arena, (to - from + 1) * sizeof *indices);
    for (size_t i = from; i < to; i++)
        indices[i - from] = mk_erasures_at(e, i)->index;
    *ret = (struct mk_surface_message){
        mk_surface_message_Erasures,
        .u.erasures = {mk_erasures_root(e, from), {indices, to - from}}};
    return true;
}

void mk_serve_erasure_sent(struct mk_serve_reader *r, const struct mk_surface_message *m)
{
    if (m->tag == mk_surface_message_PastErased)
        r->sent_past = m->u.past_erased;
    else
        r->sent_erasures = erased_head(r)->state;
}
