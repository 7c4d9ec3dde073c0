/* retention.c - see retention.h. */
#include "group/upkeep/retention.h"

#include "collections/trim.h"
#include "group/certificates/heads.h"
#include "group/core/hub_int.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/readers/held.h"
#include "group/upkeep/headroom.h"
#include "state/room.h"

#define RETENTION_FLOOR_PART 32U /* of the memory or disk, so that readers keep up */

#define RETENTION_HELD_LEAST (64U << 20) /* for read transactions, however small the data is */
#define RETENTION_HELD_PART 8U           /* of a budget that the data has used up */

/* Proofs and readers need the commits from the last certificate to the next. */
static uint64_t retention_needed_after(const struct mk_group *g, unsigned surface)
{
    const struct mk_surface_heads *heads = &g->heads.surfaces[surface];

    if (heads->interest == 0)
        return UINT64_MAX;
    return heads->has_certificate ? heads->certificate.head.index : 0;
}

static void retention_trim(struct mk_group *g, uint64_t share)
{
    struct mk_surfaces *s = mk_state_surfaces(g->st);

    for (unsigned i = 0; i < s->n; i++)
        mk_surface_trim(&s->v[i], share, retention_needed_after(g, i));
}

/* Read transactions may take twice as much as the data, within the budget. */
static void retention_fit_transactions(struct mk_group *g, uint64_t size)
{
    const uint64_t budget = g->headroom.budget;
    uint64_t allowed = mk_max(2 * size, RETENTION_HELD_LEAST);

    if (budget != 0)
        allowed = mk_min(allowed, mk_max(mk_sub_sat(budget, size), budget / RETENTION_HELD_PART));
    (void)mk_held_fit(g->serve, allowed);
}

/* One collection may always keep what it promises, or a small budget would make observers lose
 * commits on a host that has the memory. */
void mk_retention_fit_budget(struct mk_group *g, uint64_t size)
{
    const struct mk_surfaces *s = mk_state_surfaces(g->st);
    struct mk_buf sizes = {0};
    uint64_t allowed;

    retention_fit_transactions(g, size);
    if (g->headroom.budget == 0)
        return;
    allowed = mk_max(mk_sub_sat(g->headroom.budget, size + mk_held_memory(g->serve)),
                     mk_surfaces_largest_promise(s));
    if (mk_surfaces_history_memory(s) <= allowed)
        return;
    mk_surfaces_list_histories(s, &sizes);
    retention_trim(g, mk_trim_share(&sizes, allowed));
    mk_buf_done(&sizes);
}

/* --- the whole node --------------------------------------------------------------------------- */

struct retention_survey {
    struct mk_buf sizes; /* of the histories that may be trimmed */
    uint64_t held;       /* their sum */
    uint64_t dropped;    /* bytes that are freed once the snapshots are written */
    uint64_t share;
    uint64_t excess; /* that read transactions have not freed yet */
};

/* Groups on private networks have hubs of their own, but the outer one knows them too. */
static void retention_each_group(struct mk_group *g, struct retention_survey *io,
                                 void (*visit)(struct mk_group *, struct retention_survey *))
{
    struct mk_hub *h = g->hub.door.hub != NULL ? g->hub.door.hub : g->hub.joined;

    if (h == NULL) {
        visit(g, io);
        return;
    }
    mk_list_each_of (struct mk_group, other, &h->groups, hub.node)
        visit(other, io);
    mk_list_each_of (struct mk_hub_door, d, &h->doors, node)
        visit(d->g, io);
}

static void retention_end_transactions(struct mk_group *g, struct retention_survey *io)
{
    const uint64_t before = mk_held_memory(g->serve);

    if (mk_held_fit(g->serve, mk_sub_sat(before, io->excess)))
        io->excess = mk_sub_sat(io->excess, before - mk_held_memory(g->serve));
}

static void retention_count(struct mk_group *g, struct retention_survey *io)
{
    const struct mk_surfaces *s = mk_state_surfaces(g->st);

    io->dropped += mk_surfaces_dropped_memory(s);
    if (s->trims) {
        mk_surfaces_list_histories(s, &io->sizes);
        io->held += mk_surfaces_history_memory(s);
    }
}

static void retention_cut_to_share(struct mk_group *g, struct retention_survey *io)
{
    const struct mk_surfaces *s = mk_state_surfaces(g->st);
    const uint64_t before = mk_surfaces_history_memory(s);

    retention_trim(g, io->share);
    if (mk_surfaces_history_memory(s) == before)
        return;
    io->held -= before - mk_surfaces_history_memory(s);
    mk_headroom_measure_soon(g); /* its snapshot may now be much smaller */
    mk_group_wake(g);
}

bool mk_retention_has_news(const struct mk_group *g)
{
    return mk_state_room_refusals(g->st) != g->retention.refusals;
}

/* Was an input refused by a limit that this node's room has a part in? */
static bool retention_hinders_input(struct mk_group *g, uint64_t size)
{
    const struct mk_capacity *own = &g->capacity.planned;
    const bool refused = mk_retention_has_news(g);

    g->retention.refusals = mk_state_room_refusals(g->st);
    return refused && own->bound != MK_BOUND_BUDGET &&
           mk_sub_sat(own->holds, size) / 2 <= mk_sub_sat(mk_state_room(g->st).limit, size);
}

/* How much room an input or the disk lacks is not known, so each attempt halves the histories. */
bool mk_retention_make_room(struct mk_group *g, uint64_t size)
{
    const struct mk_headroom *m = &g->headroom.measured;
    const bool halves = retention_hinders_input(g, size) || g->headroom.lacks_disk;
    const uint64_t excess = mk_headroom_excess(m);
    struct retention_survey all = {.excess = excess};
    uint64_t held, allowed;

    if (excess == 0 && !halves)
        return false;
    retention_each_group(g, &all, retention_end_transactions);
    retention_each_group(g, &all, retention_count);
    held = all.held;
    allowed = mk_min(mk_sub_sat(held + all.dropped, all.excess), halves ? held / 2 : held);
    allowed = mk_max(allowed, mk_min(mk_add_sat(m->memory_used, m->memory_free), m->disk_size) /
                                  RETENTION_FLOOR_PART);
    if (allowed < held) {
        all.share = mk_trim_share(&all.sizes, allowed);
        retention_each_group(g, &all, retention_cut_to_share);
    }
    mk_buf_done(&all.sizes);
    return all.held < held || all.excess < excess;
}
