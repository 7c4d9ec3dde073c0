/* routes.c - the targets, keys and event ids of the gateway's plain HTTP routes. */
#include "targets.h"

#include "gateway/data/route.h"

static void routes_select(const struct door_route *r, const char *layout, enum mk_surface_kind kind,
                          struct mk_arena *a)
{
    struct mk_surface_spec spec = {.kind = kind};
    struct door_selection s;

    FUZZ_CHECK(mk_type_of_layout(&spec.key, &spec.value, mk_str_of(layout), a, NULL) == 0);
    if (door_route_select(&s, r, &spec, a, NULL) != 0)
        return;
    door_selection_has(&s, &spec, mk_str_bytes(r->name));
    if (r->key.p != NULL && spec.key != NULL)
        FUZZ_CHECK(mk_decode(mk_arena_take(a, spec.key->size), spec.key, s.key, a, NULL) == 0);
}

bool fuzz_route(const uint8_t *p, size_t n)
{
    static const char *const layouts[] = {"str>u8", "bytes>u8", "id>u8",
                                          "i64>u8", "?str>u8",  "Key{a:str,b:u64}>u8"};
    struct mk_arena a = {0};
    struct door_route r;
    struct mk_fault fault;
    const bool accepted = door_route_parse(&r, mk_bytes_str(MK_BYTES(p, n)), &a, &fault) == 0;

    FUZZ_CHECK(door_route_methods(mk_bytes_str(MK_BYTES(p, n)), &a) != NULL || !accepted);
    if (accepted) {
        FUZZ_CHECK(r.limit >= 1 && r.limit <= DOOR_ROUTE_LIMIT_MAX);
        routes_select(&r, "str", MK_SURFACE_SET, &a);
        for (size_t i = 0; i < MK_COUNT(layouts); i++) {
            routes_select(&r, layouts[i], MK_SURFACE_MAP, &a);
            routes_select(&r, layouts[i], MK_SURFACE_ORDERED, &a);
        }
    }
    mk_arena_done(&a);
    return accepted;
}

void fuzz_make_route(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const routes[] = {
        "maps/m/entry/",        "maps/m/entry?proof&key=",
        "maps/m/watch?prefix=", "maps/m?limit=5&reverse=true&after=00&from=",
        "streams/s?after=",     "calls/",

        "transactions/",        "maps/m?after=00ff-7&transaction="};
    static const char *const keys[] = {"a%2Fb+c", "00ff", "-12", "{\"a\":\"x\",\"b\":\"1\"}"};

    if (fuzz_below(r, MK_COUNT(routes)) == 0) {
        mk_buf_put_str(out, "/v1/role/queries/q?certified&one_member=false&proof=true");
        return;
    }
    mk_buf_printf(out, "/v1/role/%s", routes[fuzz_below(r, MK_COUNT(routes))]);
    mk_buf_put_str(out, keys[fuzz_below(r, MK_COUNT(keys))]);
}

bool fuzz_event_id(const uint8_t *p, size_t n)
{
    struct mk_arena a = {0};
    struct mk_buf again = {0};
    struct door_position at;
    const bool accepted = door_position_parse(&at, mk_bytes_str(MK_BYTES(p, n)), &a);

    if (accepted) {
        FUZZ_CHECK(!at.listed.some || at.listed.v.n <= MK_SORT_KEY_MAX);
        door_position_put(&again, &at);
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)));
    }
    mk_buf_done(&again);
    mk_arena_done(&a);
    return accepted;
}

void fuzz_make_event_id(struct fuzz_random *r, struct mk_buf *out)
{
    door_position_put(out, &(struct door_position){.index = fuzz_below(r, 100000),
                                                   .listed = {true, MK_BYTES("place", 5)}});
}
