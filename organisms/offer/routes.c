/* routes.c - takes each router's route for the present slot, and commits their legs (internal.h).
 *
 * The commit comes as soon as every router has closed the slot, and otherwise when the bids close.
 * So the auction never waits for a router. */
#include "offer/internal.h"

#include <internal/descent.h>
#include <mosaik/handover.h>

#include <inttypes.h>
#include <string.h>

#define TAKEN_TABLE(F, S)            \
    F(S, mk_id, router)              \
    F(S, mk_evidence_pointer, route) \
    F(S, lattice_legs, legs)
MK_STRUCT_DECLARE(offer_taken, TAKEN_TABLE)
MK_STRUCT_DEFINE(offer_taken, "OfferTaken", TAKEN_TABLE)

#define BOOK_TABLE(F, S) \
    F(S, mk_id, router)  \
    F(S, mk_blob, snapshot) /* of a struct mk_evidence_book */
MK_STRUCT_DECLARE(offer_book, BOOK_TABLE)
MK_STRUCT_DEFINE(offer_book, "OfferBook", BOOK_TABLE)

void offer_routes_init(struct offer *m)
{
    society_machine_since(&m->base.state, 1, &mk_u64_type, &m->routed_slot);
    society_machine_table(&m->base.state, &m->routes, &offer_taken_type, sizeof(struct mk_id));
    society_machine_table(&m->base.state, &m->books, &offer_book_type, sizeof(struct mk_id));
}

static bool routes_are_open(const struct offer *m)
{
    return m->content.routers.n > 0 && lattice_is_revised(&m->base) && !m->base.over &&
           m->routed_slot != m->base.slot;
}

bool offer_routes_wanted(const struct offer *m, const struct mk_id *router)
{
    return routes_are_open(m) && coa_table_find(&m->routes, router) == NULL;
}

bool offer_route_is_ours(const struct offer *m, const struct lattice_route *route)
{
    return memcmp(&route->target, &m->content.lattice.v, sizeof route->target) == 0;
}

void offer_routes_publish(struct offer *m, struct mk_apply *a)
{
    struct mk_evidence_pointer routes[OFFER_ROUTERS_MAX];
    struct lattice_leg legs[LATTICE_LEGS_MAX];
    struct offer_routed out = {m->base.slot, {routes, 0}, {legs, 0}};
    const uint64_t due_ms = lattice_time_ms(&m->content.clock, out.slot, 0);
    size_t bytes = 0;

    if (!routes_are_open(m))
        return;
    for (size_t i = 0; i < m->routes.n; i++)
        routes[out.routes.n++] = ((const struct offer_taken *)coa_table_at(&m->routes, i))->route;
    /* The routers take turns, so none can use up the slot's room. */
    for (size_t k = 0; k < LATTICE_LEGS_MAX; k++) {
        for (size_t i = 0; i < m->routes.n && out.legs.n < LATTICE_LEGS_MAX; i++) {
            const struct offer_taken *t = coa_table_at(&m->routes, i);

            if (k >= t->legs.n || t->legs.v[k].fill_deadline < due_ms ||
                bytes + t->legs.v[k].tx.n > LATTICE_LEGS_BYTES_MAX)
                continue;
            bytes += t->legs.v[k].tx.n;
            legs[out.legs.n++] = t->legs.v[k];
        }
    }
    mk_apply_append(a, OFFER_ROUTED, &out);
    m->routed_slot = out.slot;
    coa_table_clear(&m->routes);
}

int offer_resolve(struct offer *m, const struct mk_apply *a, const struct offer_router *router,
                  const struct mk_evidence_surface *surface, const struct mk_exhibit *e,
                  struct mk_resolved *ret, struct mk_fault *reterr)
{
    const struct offer_book *known = coa_table_find(&m->books, &router->stable_id);
    struct mk_evidence_anchor anchor = {.stable_id = router->stable_id,
                                        .operator_.some = true,
                                        .surfaces = surface,
                                        .n_surfaces = 1,
                                        .knows_trust = true};
    struct mk_evidence_book book = {0};
    struct mk_buf snapshot = {0};
    int rv = known != NULL ? mk_evidence_book_restore(&book, known->snapshot, reterr) : 0;

    anchor.operator_.v = router->operator;
    if (m->base.state.machine.revision >= 2)
        mk_handover_follow(&anchor, e);
    if (rv == 0)
        rv = mk_apply_resolve(a, &book, &anchor, e, ret, reterr);
    /* Only the router's operator can fill its book, and could as well begin another deployment. */
    if (rv == MK_ELIMIT) {
        mk_evidence_book_done(&book);
        book = (struct mk_evidence_book){0};
        rv = mk_apply_resolve(a, &book, &anchor, e, ret, reterr);
    }
    if (rv == 0 || rv == MK_ECONFLICT) {
        mk_evidence_book_snapshot(&book, &snapshot);
        coa_table_put(&m->books, &(struct offer_book){router->stable_id, mk_buf_bytes(&snapshot)});
    }
    mk_buf_done(&snapshot);
    mk_evidence_book_done(&book);
    return rv;
}

int offer_routes_take(struct offer *m, struct mk_apply *a, const struct mk_exhibit *e)
{
    const struct offer_router *router = NULL;
    const struct lattice_route *route;
    struct mk_resolved commit = {0};
    struct mk_fault why = {{0}};
    int rv;

    for (size_t i = 0; i < m->content.routers.n; i++) {
        if (mk_id_eq(&m->content.routers.v[i].stable_id, &e->stable_id))
            router = &m->content.routers.v[i];
    }
    if (router == NULL)
        return mk_refuse(a, "route: by none of `routers`");
    rv = lattice_check_slot(&m->base, a, e->pointer.clock);
    if (rv != 0)
        return rv;
    if (!offer_routes_wanted(m, &e->stable_id))
        return mk_refuse(a, "route: slot %" PRIu64 " takes no more of this router", m->base.slot);
    rv = offer_resolve(m, a, router, &lattice_route_evidence, e, &commit, &why);
    mk_apply_cite(a, &e->pointer, /* resolved= */ rv == 0, rv == 0 ? "" : why.text);
    if (rv != 0)
        return mk_refuse(a, "route: it is not resolved: %.120s", why.text);
    route =
        commit.marker ? NULL : mk_decode_in(mk_apply_arena(a), &lattice_route_type, commit.payload);
    if (route == NULL || !offer_route_is_ours(m, route))
        return mk_refuse(a, "route: not to this lattice");
    coa_table_put(&m->routes, &(struct offer_taken){e->stable_id, e->pointer, route->legs});
    if (m->routes.n == m->content.routers.n)
        offer_routes_publish(m, a);
    return 0;
}
