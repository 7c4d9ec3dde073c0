/* kept.c - the newest heads of each surface, and the members' signatures of them.
 *
 * Both are rings. A certificate needs a quorum's signatures of one head, so a ring must reach back
 * to what the slowest of them has signed. Raft's leader sets few enough marks for a small ring. On
 * Simplex a ring grows instead of losing what no certificate covers, and simplex/pace.c keeps the
 * log within the largest size. */
#include "group/certificates/kept.h"

#include "base/planted.h"
#include "group/core/order.h"

#include <string.h>

bool mk_head_is_newer(const struct mk_head *a, const struct mk_head *b)
{
    if (a->epoch != b->epoch)
        return a->epoch > b->epoch;
    return a->index != b->index ? a->index > b->index : a->time_ms > b->time_ms;
}

struct mk_own_head *mk_kept_own(const struct mk_surface_heads *s, uint64_t number)
{
    MK_ASSERT(number >= s->first_own && number < s->n_own);
    return &s->own[number % s->room];
}

/* The rings are allocated on first use, since most committees never sign the receipts. */
struct mk_kept_signature *mk_kept_ring(struct mk_group *g, unsigned surface, unsigned member)
{
    struct mk_surface_heads *s = &g->heads.surfaces[surface];

    if (s->kept == NULL)
        s->kept = mk_alloc((size_t)g->members.n * s->room * sizeof *s->kept);
    return &s->kept[(size_t)member * s->room];
}

struct mk_kept_signature *mk_kept_find(struct mk_group *g, unsigned surface, unsigned member,
                                       const struct mk_head *h)
{
    struct mk_kept_signature *ring = mk_kept_ring(g, surface, member);

    for (struct mk_kept_signature *k = ring; k < ring + g->heads.surfaces[surface].room; k++)
        if (k->have && k->head.index == h->index && mk_head_eq(&k->head, h))
            return k;
    return NULL;
}

static void kept_double(struct mk_group *g, struct mk_surface_heads *s)
{
    const size_t room = 2 * (size_t)s->room;
    struct mk_own_head *own = mk_alloc(room * sizeof *own);
    struct mk_kept_signature *kept = mk_alloc(g->members.n * room * sizeof *kept);

    for (uint64_t i = s->first_own; i < s->n_own; i++)
        own[i % room] = *mk_kept_own(s, i);
    for (size_t m = 0; s->kept != NULL && m < g->members.n; m++)
        for (uint64_t i = mk_sub_sat(s->kept_n[m], s->room); i < s->kept_n[m]; i++)
            kept[m * room + i % room] = s->kept[m * s->room + i % s->room];
    mk_free(s->own);
    mk_free(s->kept);
    s->own = own;
    s->kept = kept;
    s->room = (unsigned)room;
}

/* `oldest` is about to be overwritten. */
static void kept_make_room(struct mk_group *g, struct mk_surface_heads *s,
                           const struct mk_head *oldest)
{
    if (s->room < MK_KEPT_MAX &&
        (!s->has_certificate || mk_head_is_newer(oldest, &s->certificate.head)) &&
        mk_order_is(g, MK_ORDER_LEADERLESS) && !MK_PLANTED(UNPACED_ORDER))
        kept_double(g, s);
}

void mk_kept_add(struct mk_group *g, unsigned surface, unsigned member,
                 const struct mk_kept_signature *k)
{
    struct mk_surface_heads *s = &g->heads.surfaces[surface];
    const struct mk_kept_signature *oldest;

    if (mk_kept_find(g, surface, member, &k->head) != NULL)
        return;
    oldest = &mk_kept_ring(g, surface, member)[s->kept_n[member] % s->room];
    if (oldest->have)
        kept_make_room(g, s, &oldest->head);
    mk_kept_ring(g, surface, member)[s->kept_n[member]++ % s->room] = *k;
}

void mk_kept_add_own(struct mk_group *g, unsigned surface, const struct mk_own_head *h)
{
    struct mk_surface_heads *s = &g->heads.surfaces[surface];

    if (s->own == NULL)
        s->own = mk_alloc(s->room * sizeof *s->own);
    if (s->n_own - s->first_own == s->room && s->first_own >= s->settled_n)
        kept_make_room(g, s, &mk_kept_own(s, s->first_own)->head);
    if (s->n_own - s->first_own == s->room)
        s->first_own++;
    s->own[s->n_own++ % s->room] = *h;
}

/* With room for the receipts, since a running committee may take the trust. */
static unsigned kept_n_surfaces(const struct mk_group *g)
{
    return g->heads.surfaces != NULL ? mk_state_surfaces(g->st)->n + 1 : 0;
}

void mk_kept_open(struct mk_group *g)
{
    for (unsigned i = 0; i < kept_n_surfaces(g); i++) {
        struct mk_surface_heads *s = &g->heads.surfaces[i];

        s->room = MK_SIGNATURES_KEPT;
        s->kept_n = mk_alloc(g->members.n * sizeof *s->kept_n);
    }
}

void mk_heads_members(struct mk_group *g, unsigned before)
{
    for (unsigned i = 0; i < kept_n_surfaces(g); i++) {
        struct mk_surface_heads *s = &g->heads.surfaces[i];
        const size_t old = (size_t)before * s->room, n = (size_t)g->members.n * s->room;

        s->kept_n = mk_realloc(s->kept_n, g->members.n * sizeof *s->kept_n);
        memset(s->kept_n + before, 0, (g->members.n - before) * sizeof *s->kept_n);
        if (s->kept == NULL)
            continue;
        s->kept = mk_realloc(s->kept, n * sizeof *s->kept);
        memset(s->kept + old, 0, (n - old) * sizeof *s->kept);
    }
}

void mk_heads_slot_free(struct mk_group *g, unsigned member)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++)
        for (unsigned k = 0; k < g->heads.surfaces[i].room; k++)
            mk_kept_ring(g, i, member)[k].have = false;
}

void mk_kept_close(struct mk_group *g)
{
    for (unsigned i = 0; i < kept_n_surfaces(g); i++) {
        mk_free(g->heads.surfaces[i].own);
        mk_free(g->heads.surfaces[i].kept);
        mk_free(g->heads.surfaces[i].kept_n);
    }
}
