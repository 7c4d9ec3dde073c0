/* route.c - the types of intents, and who gets which slot (intents.h). */
#include "intents/internal.h"

#include "kit/numbers.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

MK_STRUCT_DEFINE(intents, "Intents", INTENTS_TABLE)
MK_STRUCT_DEFINE(intents_output, "Output", INTENTS_OUTPUT_TABLE)
MK_SEQ_DEFINE(intents_outputs, intents_output, INTENTS_OUTPUTS_MAX, 0)
MK_SEQ_DEFINE(intents_targets, mk_member_id, SOCIETY_LATTICES_MAX, 0)
MK_STRUCT_DEFINE(intents_intent, "Intent", INTENTS_INTENT_TABLE)
MK_STRUCT_DEFINE(intents_leg, "IntentLeg", INTENTS_LEG_TABLE)
MK_SEQ_DEFINE(intents_legs, intents_leg, INTENTS_LEGS_MAX, 0)
MK_OPTION_DEFINE(intents_limit, price_decimal)
MK_STRUCT_DEFINE(intents_terms, "IntentTerms", INTENTS_TERMS_TABLE)
MK_STRUCT_DEFINE(intents_signed, "SignedIntent", INTENTS_SIGNED_TABLE)
MK_SEQ_DEFINE(intents_slots, society_at, INTENTS_LEGS_MAX, 0)
MK_STRUCT_DEFINE(intents_entry, "RoutedIntent", INTENTS_ENTRY_TABLE)
MK_SEQ_DEFINE(intents_entries, intents_entry, INTENTS_ROOM_MAX, 0)
MK_STRUCT_DEFINE(intents_routed, "Routed", INTENTS_ROUTED_TABLE)
MK_STRUCT_DEFINE(intents_quote, "Quote", INTENTS_QUOTE_TABLE)
MK_ENUM_DEFINE(intents_command, "IntentsCommand", INTENTS_COMMAND_TABLE)
MK_STRUCT_DEFINE(intents_ref, "IntentRef", INTENTS_REF_TABLE)
MK_ENUM_DEFINE(intents_query, "IntentsQuery", INTENTS_QUERY_TABLE)
MK_STRUCT_DEFINE(intents_open, "OpenIntent", INTENTS_OPEN_TABLE)
MK_SEQ_DEFINE(intents_page, intents_open, INTENTS_PAGE_MAX, 0)
MK_STRUCT_DEFINE(intents_offer, "IntentOffer", INTENTS_OFFER_TABLE)

#define FIRST_SURFACES {MK_SURFACE_MAP, "routed", &society_at_type, &intents_routed_type}
const struct mk_surface_spec intents_surfaces[INTENTS_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec intents_all_surfaces[INTENTS_ALL_SURFACES] = {
    FIRST_SURFACES,
    LATTICE_ROUTES_SURFACE,
};

struct mk_id intents_id(const struct mk_id *deployment, const struct intents_intent *intent)
{
    struct mk_buf b = {0};
    struct mk_id id;

    mk_buf_put_str(&b, "intent|");
    mk_buf_put_u8(&b, COA_SCHEMA_VERSION);
    mk_buf_put(&b, deployment, sizeof *deployment);
    mk_encode(&b, &intents_intent_type, intent);
    id = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return id;
}

static int route_by_id(const void *x, const void *y)
{
    return mk_id_cmp(&((const struct intents_order *)x)->id,
                     &((const struct intents_order *)y)->id);
}

static int route_by_turn(const void *x, const void *y)
{
    return mk_id_cmp(&((const struct intents_order *)x)->turn,
                     &((const struct intents_order *)y)->turn);
}

static bool route_beats(const struct intents_offer *x, const struct intents_offer *y,
                        const struct mk_id *draw)
{
    struct mk_id tie_x, tie_y;

    if (y == NULL || x->amount != y->amount)
        return y == NULL || x->amount > y->amount;
    if (mk_peer_eq(&x->solver, &y->solver))
        return memcmp(&x->target, &y->target, sizeof x->target) < 0;
    tie_x = society_tie(draw, x->solver.b);
    tie_y = society_tie(draw, y->solver.b);
    return mk_id_cmp(&tie_x, &tie_y) < 0;
}

struct intents_slot *intents_slot_with_room(struct intents_slot *slots, size_t n,
                                            const struct mk_member_id *target)
{
    for (size_t i = 0; i < n; i++)
        if (slots[i].room > 0 && memcmp(&slots[i].at.member, target, sizeof *target) == 0)
            return &slots[i];
    return NULL;
}

static void route_one(struct intents_order *o, struct intents_slot *slots, size_t n_slots,
                      const struct mk_id *draw)
{
    struct intents_slot *chosen = NULL;

    o->offer = NULL;
    for (size_t i = 0; i < o->targets.n; i++) {
        const struct mk_member_id *target = &o->targets.v[i];
        struct intents_slot *slot = intents_slot_with_room(slots, n_slots, target);

        if (chosen == NULL)
            chosen = slot;
        for (size_t k = 0; slot != NULL && k < INTENTS_QUOTES_MAX && o->offers[k] != NULL; k++) {
            if (memcmp(&o->offers[k]->target, target, sizeof *target) == 0 &&
                route_beats(o->offers[k], o->offer, draw)) {
                o->offer = o->offers[k];
                chosen = slot;
            }
        }
    }
    if (chosen != NULL)
        chosen->room--;
    o->slot = chosen;
}

void intents_route(struct intents_order *orders, size_t n, struct intents_slot *slots,
                   size_t n_slots)
{
    struct mk_hasher h;
    struct mk_id draw;

    mk_sort(orders, n, sizeof *orders, route_by_id);
    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "draw|");
    for (size_t i = 0; i < n; i++)
        mk_hasher_put(&h, &orders[i].id, sizeof orders[i].id);
    draw = mk_hasher_end(&h);
    for (size_t i = 0; i < n; i++)
        orders[i].turn = society_tie(&draw, orders[i].id.b);
    mk_sort(orders, n, sizeof *orders, route_by_turn);
    for (size_t i = 0; i < n; i++)
        route_one(&orders[i], slots, n_slots, &draw);
}
