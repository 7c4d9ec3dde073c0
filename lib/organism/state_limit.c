/* state_limit.c - see state_limit.h. */
#include "organism/state_limit.h"
#include "organism/code.h"

#include <internal/libc.h>
#include <internal/surfaces.h>
#include <mosaik/text.h>

#include <inttypes.h>

/* Beyond the room, a run may add an eighth of the limit, or this much, before it deletes. */
#define LIMIT_REPLACED_PART 8u
#define LIMIT_REPLACED_MIN (16u << 20)
#define LIMIT_REUSED_MIN 256u        /* bytes of a value */
#define LIMIT_SMALL_BYTES (1u << 20) /* the guard's reserve covers this much */
#define LIMIT_COPIES 3u              /* two for a list that grows by doubling, and one to sort it */

static uint64_t limit_timer_bytes(const struct organism_machine *m)
{
    return m->timers.name_bytes + (uint64_t)m->timers.by_name.n * MK_ENTRY_OVERHEAD;
}

uint64_t organism_state_size(const struct organism_machine *m, const struct mk_surfaces *s)
{
    const struct coa_organism *o = m->organism->author;
    uint64_t size = limit_timer_bytes(m);

    for (unsigned i = 0; i < o->n_specs; i++) {
        const struct mk_surface_usage u = mk_surface_usage(s, m->organism->first_surface + i);

        size += mk_room_size_of(o->specs[i].kind, &u);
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
    return (int64_t)mk_room_size_of(c->specs[stream].kind, &after) -
           (int64_t)mk_room_size_of(c->specs[stream].kind, &before);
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
    size_t n = 0;

    for (const struct organism_change *x = r->changes.first; x != NULL; x = x->next)
        n += x->kind == ORGANISM_SET_TIMER;
    if (n * sizeof *v > LIMIT_SMALL_BYTES && !mk_guard_require(LIMIT_COPIES * n * sizeof *v))
        return 0;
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
                      (int64_t)(MK_ENTRY_OVERHEAD + x->key.n);
    }
    mk_buf_done(&list);
    return growth;
}

static int64_t limit_growth(struct organism_run *r)
{
    const struct coa_organism *o = r->machine->organism->author;
    int64_t growth =
        organism_changes_map_growth(&r->changes, MK_ENTRY_OVERHEAD) + limit_timer_growth(r);

    for (unsigned i = 0; i < o->n_specs; i++)
        if (o->specs[i].kind == MK_SURFACE_STREAM && (r->changes.written >> i & 1) != 0)
            growth += limit_stream_growth(&r->changes, i);
    return growth;
}

/* --- the verdict ------------------------------------------------------------------------------ */

/* The timer that runs was removed already, and may set itself again. */
static uint64_t limit_fired_bytes(const struct organism_run *r)
{
    return r->kind == ORGANISM_TIMER ? MK_ENTRY_OVERHEAD + r->input.n : 0;
}

static uint64_t limit_module_room(const struct organism_machine *m, const struct mk_surfaces *s)
{
    if (m->organism->n_modules == 0)
        return UINT64_MAX;
    return mk_sub_sat(organism_module_in_force(m)->state_limit, organism_state_size(m, s));
}

uint64_t organism_state_room(const struct organism_machine *m, struct mk_apply *a)
{
    return mk_min(mk_apply_room(a, limit_timer_bytes(m)).left,
                  limit_module_room(m, mk_apply_surfaces(a)));
}

/* A full committee must still start, and get the rules that make room. */
static bool limit_committee_counts(const struct organism_run *r, const struct mk_apply *a)
{
    return mk_apply_has_capacities(a) && r->kind != ORGANISM_START && r->kind != ORGANISM_UPGRADE;
}

static uint64_t limit_midway(const struct organism_run *r)
{
    return mk_add_sat(r->room.left,
                      mk_max(r->room.limit / LIMIT_REPLACED_PART, LIMIT_REPLACED_MIN));
}

void organism_state_begin(struct organism_run *r, const struct mk_apply *a)
{
    r->room = mk_apply_room(a, limit_timer_bytes(r->machine) + limit_fired_bytes(r));
    if (limit_committee_counts(r, a))
        r->check_at = limit_midway(r);
}

/* Counting visits every change, so the intervals grow. */
static void limit_judge_midway(struct organism_run *r)
{
    const int64_t growth = limit_growth(r);

    r->check_at = r->added_bytes + r->added_bytes / 4;
    if (mk_guard_expired() != MK_GUARD_FINISHED)
        return; /* the count is incomplete */
    if (growth <= 0 || (uint64_t)growth <= limit_midway(r))
        return;
    mk_guard_keep_reserve(); /* also in a replay, since the quorum may not have run the rest */
    r->need = (uint64_t)growth;
    r->reused = mk_arena_take(&r->arena, ORGANISM_SURFACES_MAX * sizeof *r->reused);
    organism_refuse(r, MK_CAUSE_FULL, "full: the changes do not fit");
}

void organism_state_count(struct organism_run *r, const struct organism_change *change)
{
    if (change->kind == ORGANISM_DELETE)
        return;
    r->added_bytes += MK_ENTRY_OVERHEAD + change->key.n + change->value.n;
    if (r->check_at != 0 && r->added_bytes > r->check_at && r->result == ORGANISM_OK)
        limit_judge_midway(r);
    if (r->reused != NULL && change->value.n >= LIMIT_REUSED_MIN)
        r->reused[change->surface] = change->value;
}

bool organism_state_reuse_value(struct organism_run *r, struct organism_change *io)
{
    struct mk_bytes old;

    if (r->reused == NULL || r->reused[io->surface].n == 0 ||
        (io->kind == ORGANISM_SET && organism_changes_get(&r->changes, io->surface, io->key, &old)))
        return false;
    io->value = r->reused[io->surface];
    return true;
}

/* Values that are replaced need memory too, since retained commits and snapshots hold them. */
void organism_state_require_memory(struct organism_run *r)
{
    ORGANISM_HOLD();
    uint64_t growth, room;
    int64_t balance;

    if (r->result != ORGANISM_OK || r->written_bytes < LIMIT_SMALL_BYTES ||
        mk_guard_has_room(r->added_bytes + r->written_bytes))
        return;
    balance = limit_growth(r);
    growth = balance > 0 ? (uint64_t)balance : 0;
    room = mk_min(limit_module_room(r->machine, r->changes.surfaces),
                  r->check_at != 0 ? r->room.left : UINT64_MAX);
    if (mk_sub_sat(growth, limit_fired_bytes(r)) <= room) /* else it will be refused */
        (void)mk_guard_require(growth +
                               mk_min(mk_sub_sat(r->added_bytes, growth), r->written_bytes));
}

static void limit_refuse_for_committee(struct organism_run *r, const struct mk_apply *a)
{
    char rule[MK_RULE_MAX];

    mk_apply_room_refusal(a, &r->room, rule);
    r->result = ORGANISM_REFUSED;
    r->refused_for = MK_CAUSE_NO_ROOM;
    r->why = mk_arena_printf(&r->arena, "%s", rule);
}

static void limit_judge(struct organism_run *r, const struct mk_apply *a)
{
    const uint64_t fired = limit_fired_bytes(r);
    const uint64_t in_module =
        mk_sub_sat(limit_module_room(r->machine, r->changes.surfaces), fired);
    const uint64_t room =
        mk_min(in_module, limit_committee_counts(r, a) ? r->room.left : UINT64_MAX);
    int64_t growth;

    if (r->added_bytes <= room)
        return; /* without look-ups, so a state that is far from its limit costs next to nothing */
    growth = limit_growth(r) - (int64_t)fired;
    if (growth <= 0 || (uint64_t)growth <= room)
        return;
    r->need = (uint64_t)growth;
    if (r->need <= in_module)
        limit_refuse_for_committee(r, a);
    else
        organism_refuse(r, MK_CAUSE_FULL,
                        "full: the state would exceed its module's limit of %" PRIu64
                        " bytes; delete data, "
                        "or upgrade to a module with a higher limit",
                        organism_module_in_force(r->machine)->state_limit);
}

void organism_state_enforce(struct organism_run *r, const struct mk_apply *a)
{
    if (r->result == ORGANISM_REFUSED && r->need > 0 && limit_committee_counts(r, a))
        limit_refuse_for_committee(r, a);
    if (r->result == ORGANISM_OK)
        limit_judge(r, a);
    /* Protocol 6 refuses only commands, and counts only maps. */
    if (r->result == ORGANISM_OK && r->room.left == 0 && r->kind == ORGANISM_COMMAND &&
        !mk_apply_has_capacities(a) &&
        organism_changes_map_growth(&r->changes, MK_ENTRY_OVERHEAD) > 0)
        limit_refuse_for_committee(r, a);
}
