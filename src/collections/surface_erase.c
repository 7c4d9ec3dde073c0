/* surface_erase.c - erasing the payloads of a surface's commits (surface.h, mosaik/erasure.h). */
#include "collections/surface.h"

#include "base/assert.h"
#include "collections/history.h"

#include <mosaik/erasure.h>

struct mk_id mk_commit_payload_hash(const struct mk_commit *c)
{
    return c->erased != NULL ? *c->erased : mk_hash(c->payload);
}

void mk_surface_commit_erased(struct mk_surface *s, const struct mk_id *payload_hash, size_t size)
{
    MK_ASSERT(!s->retired);
    s->index++;
    s->commit = mk_commit_hash(&s->commit, s->index, &s->schema, payload_hash);
    mk_history_push_erased(s->history, &s->commit, payload_hash, size);
}

void mk_surface_erase_payload(struct mk_surface *s, uint64_t index)
{
    if (index >= mk_surface_oldest(s) && index <= s->index)
        mk_history_erase(s->history, index - mk_surface_oldest(s));
}

static bool surface_erase_is_visible(const struct mk_surface *s, uint64_t index)
{
    return index <= s->index && index + s->history->n_window > s->index &&
           mk_history_at(s->history, index - mk_surface_oldest(s))->erased;
}

bool mk_stream_is_erased(const struct mk_surfaces *s, unsigned surface, uint64_t index)
{
    MK_ASSERT(surface < s->n);
    return surface_erase_is_visible(&s->v[surface], index);
}

void mk_surface_erase_item(struct mk_surface *s, uint64_t index, uint64_t at)
{
    struct mk_erasures *e = &s->erasures;

    if (index == 0 || index > s->index || surface_erase_is_visible(s, index) ||
        mk_erasures_has(e, index))
        return;
    mk_surface_erase_payload(s, index);
    /* Dropping an uncertified erasure from the list would change a head that may be signed. */
    if (mk_erasures_count(e) < MK_ERASURES_MAX || mk_erasures_at(e, 0)->at < s->index) {
        mk_erasures_push(e, index, at);
        return;
    }
    e->unlisted = mk_max(e->unlisted, index);
    e->highest = mk_max(e->highest, index);
}

void mk_surface_erase_past(struct mk_surface *s, uint64_t index)
{
    struct mk_commit c;
    uint64_t last = index;

    MK_ASSERT(index <= s->index);
    if (mk_surface_commit_at(s, index, &c) == 0 && c.payload.n > 0 &&
        c.payload.p[0] == mk_map_op_Insert)
        last--;
    for (uint64_t i = mk_surface_oldest(s); i <= last; i++)
        mk_surface_erase_payload(s, i);
    s->erasures.highest = mk_max(s->erasures.highest, last);
    s->erasures.past = mk_max(s->erasures.past, index);
}

void mk_surface_hash_erased(const struct mk_surface *s, struct mk_hasher *io)
{
    const struct mk_history *h = s->history;

    for (size_t age = h->n_window; age > 0; age--) {
        const struct mk_past *p = mk_history_at(h, h->n - age);

        if (!p->erased)
            continue;
        mk_hasher_put_u64le(io, age);
        mk_hasher_put_u64le(io, p->n_payload);
    }
}

void mk_surface_drop_unaccounted(struct mk_surface *s)
{
    const struct mk_erasures *e = &s->erasures;
    const uint64_t oldest = mk_surface_oldest(s);
    const uint64_t covered = mk_surface_keyed(s->spec->kind) ? e->highest : e->unlisted;
    size_t n = s->history->n - s->history->n_window;

    while (n > 0 && (!mk_history_at(s->history, n - 1)->erased || oldest + n - 1 <= covered ||
                     mk_erasures_has(e, oldest + n - 1)))
        n--;
    mk_history_drop(s->history, n);
    for (uint64_t i = oldest; s->history->hidden && i <= e->highest && i < s->index; i++)
        mk_surface_erase_payload(s, i);
}

void mk_surfaces_snapshot_erasures(const struct mk_surfaces *s, struct mk_buf *out)
{
    mk_put_varint(out, s->erased_at);
    mk_put_varint(out, mk_surfaces_live(s));
    for (unsigned i = 0; i < mk_surfaces_live(s); i++)
        mk_erasures_snapshot(&s->v[i].erasures, out);
}

bool mk_surfaces_restore_erasures(struct mk_surfaces *s, struct mk_bytes bytes)
{
    struct mk_reader in = {bytes.p, bytes.n, false};

    s->erased_at = mk_read_varint(&in);
    if (s->erased_at == 0 || mk_read_varint(&in) != mk_surfaces_live(s))
        return false;
    for (unsigned i = 0; i < mk_surfaces_live(s); i++)
        if (!mk_erasures_restore(&s->v[i].erasures, &in) ||
            s->v[i].erasures.highest > s->v[i].index || s->v[i].erasures.past > s->v[i].index)
            return false;
    return !in.failed && in.n == 0;
}
