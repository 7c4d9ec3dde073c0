/* meter.c - see meter.h. */
#include "meter.h"

#include "group/parts/parts.h"
#include "group/group.h"
#include "state/state.h"
#include "table.h"

#include <string.h>

#define METER_SIGNATURES 4096u

/* Declares the library's function, and begins the one that the linker puts in its place. */
#define METER_WRAP(type, name, ...)  \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

struct meter meter;
static bool applying;

void meter_reset(void)
{
    mk_arena_done(&meter.arena);
    meter = (struct meter){0};
}

/* --- steps ------------------------------------------------------------------------------------ */

METER_WRAP(void *, mk_alloc, size_t n)
{
    meter.steps += applying;
    return __real_mk_alloc(n);
}

METER_WRAP(void *, mk_arena_take, struct mk_arena *a, size_t n)
{
    meter.steps += applying;
    return __real_mk_arena_take(a, n);
}

METER_WRAP(struct mk_id, mk_hash, struct mk_bytes x)
{
    meter.steps += applying ? 1 + x.n / 1024 : 0;
    return __real_mk_hash(x);
}

METER_WRAP(int, memcmp, const void *a, const void *b, size_t n)
{
    meter.steps += applying;
    return __real_memcmp(a, b, n);
}

METER_WRAP(void *, coa_table_at, const struct coa_table *t, size_t i)
{
    meter.steps += applying;
    return __real_coa_table_at(t, i);
}

METER_WRAP(void *, coa_table_newer, const void *row)
{
    meter.steps += applying;
    return __real_coa_table_newer(row);
}

METER_WRAP(bool, mk_map_next, const struct mk_surfaces *s, unsigned surface, struct mk_id *cursor,
           struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    meter.steps += applying;
    return __real_mk_map_next(s, surface, cursor, ret_key, ret_value);
}

/* --- entries ---------------------------------------------------------------------------------- */

static void meter_compare(struct mk_state *s)
{
    struct mk_id hash;

    if (meter.watched_index == 0 || mk_state_index(s) != meter.watched_index)
        return;
    hash = mk_state_hash(s);
    if (mk_id_eq(&hash, &meter.watched_hash))
        meter.alike++;
    else
        meter.unlike++;
}

METER_WRAP(void, mk_state_apply, struct mk_state *s, uint64_t index, struct mk_bytes entry,
           struct mk_applied *ret)
{
    meter_compare(s);
    applying = true;
    __real_mk_state_apply(s, index, entry, ret);
    applying = false;
}

METER_WRAP(void, mk_state_skip, struct mk_state *s, uint64_t index)
{
    meter_compare(s);
    __real_mk_state_skip(s, index);
}

/* --- limits ----------------------------------------------------------------------------------- */

static struct mk_machine_ops *meter_own_ops(struct mk_machine *m)
{
    struct mk_machine_ops *ops = mk_arena_copy(&meter.arena, m->ops, sizeof *ops);

    m->ops = ops;
    return ops;
}

static void meter_shorten_histories(struct mk_machine *m)
{
    struct mk_machine_ops *ops = meter_own_ops(m);
    struct mk_surface_spec *specs = mk_surfaces_copy(ops->surfaces, ops->n_surfaces, &meter.arena);

    for (unsigned i = 0; i < ops->n_surfaces; i++)
        specs[i].retain_commits = METER_HISTORY_COMMITS;
    ops->surfaces = specs;
}

METER_WRAP(int, mk_group_open, struct mk_env *e, struct mk_net *net, struct mk_store *store,
           struct mk_group **ret, const struct mk_group_options *o, struct mk_fault *reterr)
{
    struct mk_group_options options = *o;

    for (struct mk_machine *m = o->machine; meter.unrevised && m != NULL; m = m->inner)
        meter_own_ops(m)->revision = 0;
    if (meter.scaled) {
        options.snapshot_entries = METER_SNAPSHOT_ENTRIES;
        meter_shorten_histories(o->machine);
    }
    return __real_mk_group_open(e, net, store, ret, &options, reterr);
}

METER_WRAP(int, mk_store_open, struct mk_env *e, struct mk_store **ret,
           const struct mk_store_options *o, struct mk_fault *reterr)
{
    struct mk_store_options options = *o;

    if (meter.scaled)
        options.segment_bytes = METER_SEGMENT_BYTES;
    return __real_mk_store_open(e, ret, &options, reterr);
}

/* --- signatures ------------------------------------------------------------------------------- */

/* Three members in one process would verify each signature three times, and most of a year would go
 * into that. So the recent ones that are known to be good are remembered. */
static struct mk_id *meter_place_of(struct mk_id *ret, const struct mk_peer *peer,
                                    struct mk_bytes message, const struct mk_signature *signature)
{
    static struct mk_id good[METER_SIGNATURES];
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, peer, sizeof *peer);
    mk_hasher_put(&h, signature, sizeof *signature);
    mk_hasher_put(&h, message.p, message.n);
    *ret = mk_hasher_end(&h);
    return &good[(ret->b[0] | (unsigned)ret->b[1] << 8) % METER_SIGNATURES];
}

METER_WRAP(void, mk_sign, const struct mk_key *k, struct mk_bytes message, struct mk_signature *ret)
{
    struct mk_id digest, *place;

    __real_mk_sign(k, message, ret);
    place = meter_place_of(&digest, &k->peer, message, ret);
    *place = digest;
}

METER_WRAP(int, mk_verify, const struct mk_peer *peer, struct mk_bytes message,
           const struct mk_signature *signature)
{
    struct mk_id digest;
    const struct mk_id *place = meter_place_of(&digest, peer, message, signature);

    return mk_id_eq(place, &digest) ? 0 : __real_mk_verify(peer, message, signature);
}
