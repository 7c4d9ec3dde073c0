/* vectors.c - the section aggregates.route of society.json. */
#include "span/test/observers/vectors.h"

#include "intents/intents.h"

static struct mk_member_id route_target(struct judge *j, json_t *v, const char *key)
{
    return *(const struct mk_member_id *)judge_fixed(j, v, key, sizeof(struct mk_member_id));
}

static struct intents_order route_order(struct judge *j, json_t *v)
{
    struct intents_order o = {*judge_id(j, v, "0"), *(struct intents_targets *)judge_datum(
                                                        j, v, "1", &intents_targets_type)};

    for (size_t i = 0; i < vectors_count(j, v, "2", INTENTS_QUOTES_MAX); i++) {
        json_t *q = judge_item(j, v, "2", i);
        const struct intents_offer offer = {o.id, *(const struct mk_peer *)judge_id(j, q, "0"),
                                            route_target(j, q, "1"),
                                            (mk_u128_d)judge_integer(j, q, "2")};

        o.offers[i] = mk_arena_copy(judge_arena(j), &offer, sizeof offer);
    }
    return o;
}

static void route_same(struct judge *j, json_t *v, const char *key, const void *got, size_t n)
{
    if (got != NULL)
        judge_same_bytes(j, v, key, MK_BYTES(got, n));
    else
        judge_same_json(j, v, key, json_null());
}

static void route_section(struct judge *j, json_t *c)
{
    size_t n = vectors_count(j, c, "0", INTENTS_OPEN_MAX),
           n_slots = vectors_count(j, c, "1", SOCIETY_LATTICES_MAX);
    struct intents_order *orders = mk_arena_take(judge_arena(j), (n + 1) * sizeof *orders);
    struct intents_slot slots[SOCIETY_LATTICES_MAX];

    for (size_t i = 0; i < n; i++)
        orders[i] = route_order(j, judge_item(j, c, "0", i));
    for (size_t i = 0; i < n_slots; i++) {
        json_t *v = judge_item(j, c, "1", i);

        slots[i] = (struct intents_slot){{route_target(j, v, "0")},
                                         (unsigned)judge_unsigned(j, v, "1", UINT16_MAX)};
    }
    intents_route(orders, n, slots, n_slots);
    vectors_count(j, c, "2", n);
    for (const struct intents_order *o = orders; o < orders + n; o++) {
        size_t place = 0; /* the file lists results by id */
        json_t *v;

        for (size_t i = 0; i < n; i++)
            place += mk_id_cmp(&orders[i].id, &o->id) < 0;
        v = judge_item(j, c, "2", place);
        judge_same_id(j, v, "0", o->id);
        route_same(j, v, "1", o->slot != NULL ? &o->slot->at.member : NULL,
                   sizeof(struct mk_member_id));
        route_same(j, v, "2", o->offer != NULL ? &o->offer->solver : NULL, sizeof(struct mk_peer));
    }
}
JUDGE_SECTION("aggregates.route", NULL, route_section)
