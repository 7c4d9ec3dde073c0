/* state_limit.c - see state_limit.h. */
#include "organism/state_limit.h"
#include "organism/code.h"

#include <internal/libc.h>
#include <internal/surfaces.h>

#include <inttypes.h>

/* What each costs besides its bytes. */
#define LIMIT_ENTRY_BYTES 200u /* of a map, or a timer */
#define LIMIT_ITEM_BYTES 64u

static uint64_t limit_size_of(const struct mk_surface_spec *spec, const struct mk_surface_usage *u)
{
    return u->bytes +
           u->count * (mk_surface_is_map(spec->kind) ? LIMIT_ENTRY_BYTES : LIMIT_ITEM_BYTES);
}

uint64_t organism_state_size(const struct organism_machine *m, const struct mk_surfaces *s)
{
    const struct coa_organism *o = m->organism->author;
    uint64_t size = m->timers.name_bytes + (uint64_t)m->timers.by_name.n * LIMIT_ENTRY_BYTES;

    for (unsigned i = 0; i < o->n_specs; i++) {
        const struct mk_surface_usage u = mk_surface_usage(s, m->organism->first_surface + i);

        size += limit_size_of(&o->specs[i], &u);
    }
    return size;
}

/* --- by how much a run changes the size ------------------------------------------------------- */

static const struct organism_change *limit_next_item(const struct organism_change *x,
                                                     unsigned stream)
{
    while (x != NULL && (x->kind != ORGANISM_APPEND || x->surface != stream))
        x = x->next;
    return x;
}

/* New items push the oldest out of the retained ones, but never the last. */
static int64_t limit_stream_growth(const struct organism_changes *c, unsigned stream)
{
    const unsigned surface = c->first_surface + stream;
    const uint64_t last = mk_surface_index(c->surfaces, surface);
    const struct mk_surface_usage before = mk_surface_usage(c->surfaces, surface);
    const struct organism_change *added = limit_next_item(c->first, stream);
    struct mk_surface_usage after = before;
    uint64_t oldest = last - before.count + 1;

    for (const struct organism_change *x = added; x != NULL; x = limit_next_item(x->next, stream)) {
        after.count++;
        after.bytes += x->value.n;
    }
    while (added != NULL && after.count > 1 &&
           (after.count > after.count_max || after.bytes > after.bytes_max)) {
        struct mk_bytes item = added->value;

        if (oldest <= last)
            (void)mk_stream_get(c->surfaces, surface, oldest++, &item);
        else
            added = limit_next_item(added->next, stream);
        after.count--;
        after.bytes -= item.n;
    }
    return (int64_t)limit_size_of(&c->specs[stream], &after) -
           (int64_t)limit_size_of(&c->specs[stream], &before);
}

static int limit_timer_order(const void *x, const void *y)
{
    const struct organism_change *a = x, *b = y;

    return mk_bytes_cmp(a->key, b->key);
}

/* Only the last change of each timer counts. */
static int64_t limit_timer_growth(const struct organism_run *r)
{
    struct mk_buf list = {0};
    struct organism_change *v;
    int64_t growth = 0;
    size_t n;

    for (const struct organism_change *x = r->changes.first; x != NULL; x = x->next)
        if (x->kind == ORGANISM_SET_TIMER)
            mk_buf_put(&list, x, sizeof *x);
    v = (struct organism_change *)(void *)list.p;
    n = list.n / sizeof *v;
    if (n > 1)
        mk_sort(v, n, sizeof *v, limit_timer_order);
    for (size_t i = 0; i < n; i++) {
        const struct organism_change *x = &v[i];

        if (i + 1 == n || !mk_bytes_eq(x->key, v[i + 1].key))
            growth += ((x->at_ms != COA_NEVER) - organism_timers_has(&r->machine->timers, x->key)) *
                      (int64_t)(LIMIT_ENTRY_BYTES + x->key.n);
    }
    mk_buf_done(&list);
    return growth;
}

static int64_t limit_growth(struct organism_run *r)
{
    const struct coa_organism *o = r->machine->organism->author;
    int64_t growth =
        organism_changes_map_growth(&r->changes, LIMIT_ENTRY_BYTES) + limit_timer_growth(r);

    for (unsigned i = 0; i < o->n_specs; i++)
        if (o->specs[i].kind == MK_SURFACE_STREAM && (r->changes.written >> i & 1) != 0)
            growth += limit_stream_growth(&r->changes, i);
    return growth;
}

/* It needs no look-ups, so a state that is far from its limit costs next to nothing. */
static uint64_t limit_growth_at_most(const struct organism_changes *c)
{
    uint64_t growth = 0;

    for (const struct organism_change *x = c->first; x != NULL; x = x->next)
        growth += LIMIT_ENTRY_BYTES + x->key.n + x->value.n;
    return growth;
}

bool organism_state_enforce(struct organism_run *r)
{
    const struct organism_machine *m = r->machine;
    uint64_t limit, size;
    int64_t growth, fired;

    if (m->organism->n_modules == 0 || r->result != ORGANISM_OK || r->changes.first == NULL)
        return false;
    limit = organism_module_in_force(m)->state_limit;
    size = organism_state_size(m, r->changes.surfaces);
    if (size + limit_growth_at_most(&r->changes) <= limit)
        return false;
    growth = limit_growth(r);
    /* The timer that runs was removed already, and may set itself again. */
    fired = r->kind == ORGANISM_TIMER ? (int64_t)(LIMIT_ENTRY_BYTES + r->input.n) : 0;
    if (growth <= fired || size + (uint64_t)growth <= limit)
        return false;
    coa_refuse(&r->context,
               "full: the state would exceed its module's limit of %" PRIu64 " bytes; delete data, "
               "or upgrade to a module with a higher limit",
               limit);
    return true;
}
