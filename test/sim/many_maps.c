/* many_maps.c - see many_maps.h. */
#include "many_maps.h"

#include "collections/outline.h"
#include "collections/trim.h"
#include "group/upkeep/headroom.h"
#include "state/room.h"

#include <internal/apply.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { WORD_MAP, WORD_FIRST, WORD_COUNT, WORD_SIZE, WORDS };

static struct mk_bytes many_maps_key(const uint64_t *number)
{
    return MK_BYTES(number, sizeof *number);
}

static int many_maps_apply_put(struct mk_apply *a, const uint64_t w[WORDS])
{
    const struct mk_room room = mk_apply_room(a, 0);
    const uint64_t stamp = mk_surface_index(mk_apply_surfaces(a), (unsigned)w[WORD_MAP]);
    uint8_t *value = mk_arena_take(mk_apply_arena(a), w[WORD_SIZE]);
    char rule[MK_RULE_MAX];
    uint64_t added = 0;

    for (uint64_t key = w[WORD_FIRST]; key < w[WORD_FIRST] + w[WORD_COUNT]; key++) {
        struct mk_bytes old;

        added +=
            mk_map_get(mk_apply_surfaces(a), (unsigned)w[WORD_MAP], many_maps_key(&key), &old) == 0
                ? mk_sub_sat(w[WORD_SIZE], old.n)
                : MK_ENTRY_OVERHEAD + sizeof key + w[WORD_SIZE];
    }
    if (added > room.left) {
        mk_apply_room_refusal(a, &room, rule);
        return mk_refuse_for(a, MK_CAUSE_NO_ROOM, "%s", rule);
    }
    memcpy(value, &stamp, sizeof stamp);
    for (uint64_t key = w[WORD_FIRST]; key < w[WORD_FIRST] + w[WORD_COUNT]; key++)
        (void)mk_map_insert(a, (unsigned)w[WORD_MAP], many_maps_key(&key),
                            MK_BYTES(value, w[WORD_SIZE]), NULL);
    return 0;
}

static int many_maps_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_str rest = mk_bytes_str(command);
    const struct mk_str verb = mk_str_cut(&rest, ' ');
    uint64_t w[WORDS] = {0};

    (void)m;
    for (unsigned i = 0; i < WORDS && rest.n > 0; i++)
        assert_int_equal(mk_str_u64(&w[i], mk_str_cut(&rest, ' '), UINT32_MAX), 0);
    if (mk_str_is(verb, "put"))
        return many_maps_apply_put(a, w);
    for (uint64_t key = w[WORD_FIRST]; key < w[WORD_FIRST] + w[WORD_COUNT]; key++)
        (void)mk_map_remove(a, (unsigned)w[WORD_MAP], many_maps_key(&key), NULL);
    return 0;
}

static void many_maps_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *many_maps_machine(void)
{
    static struct mk_surface_spec specs[MANY_MAPS];
    static char names[MANY_MAPS][8];
    static const struct mk_machine_ops ops = {.name = "many-maps",
                                              .version = 1,
                                              .surfaces = specs,
                                              .n_surfaces = MANY_MAPS,
                                              .apply = many_maps_apply,
                                              .free = many_maps_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    for (unsigned i = 0; i < MANY_MAPS; i++) {
        (void)snprintf(names[i], sizeof names[i], "m%u", i);
        specs[i] = (struct mk_surface_spec){
            .kind = MK_SURFACE_MAP, .name = names[i], .key = &mk_blob_type, .value = &mk_blob_type};
    }
    m->ops = &ops;
    return m;
}

const struct mk_surfaces *many_maps_of(struct many_maps *b, unsigned member)
{
    return mk_group_surfaces(cluster_group(b->c, member));
}

/* The simulator has no heap of its own, so a member uses what its surfaces would. */
static void many_maps_measure(struct many_maps *b)
{
    for (unsigned i = 0; i < b->c->n; i++) {
        const struct mk_group *g = cluster_group(b->c, i);
        const uint64_t disk = b->disk != 0 ? b->disk : 9000 * MIB;
        uint64_t used;

        if (g == NULL)
            continue;
        used = MANY_MAPS_BASE + mk_surfaces_data_memory(many_maps_of(b, i));
        b->peak_used[i] = mk_max(b->peak_used[i], used);
        b->peak_size[i] = mk_max(b->peak_size[i], mk_state_room(g->st).size);
        if (b->memory[i] != 0)
            world_headroom(b->c->w, i,
                           (struct mk_headroom){used, mk_sub_sat(b->memory[i], used), disk,
                                                mk_sub_sat(disk, g->snap_take.bytes)});
    }
}

struct many_maps_wait {
    struct many_maps *b;
    bool (*holds)(struct many_maps *b);
};

static bool many_maps_step(void *arg)
{
    const struct many_maps_wait *x = arg;

    many_maps_measure(x->b);
    return x->holds != NULL && x->holds(x->b);
}

bool many_maps_run(struct many_maps *b, bool (*holds)(struct many_maps *b), uint64_t ms)
{
    return world_run_until(b->c->w, many_maps_step, &(struct many_maps_wait){b, holds}, ms);
}

static uint64_t peak_history;

static void many_maps_applied(void *process, uint64_t index)
{
    const struct mk_group *g = ((const struct process *)process)->group;

    (void)index;
    if (g != NULL)
        peak_history = mk_max(peak_history, mk_surfaces_history_memory(mk_group_surfaces(g)));
}

uint64_t many_maps_take_peak_history(void)
{
    const uint64_t peak = peak_history;

    peak_history = 0;
    return peak;
}

void many_maps_start(struct many_maps *ret, struct cluster_options o)
{
    o.machine = many_maps_machine;
    o.applied = many_maps_applied; /* the checkers know only the usual machine */
    *ret = (struct many_maps){cluster_new(&o)};
    assert_true(cluster_until_ready(ret->c, 10000));
}

void many_maps_end(struct many_maps *b)
{
    struct mk_id first;

    (void)many_maps_run(b, NULL, 1000);
    assert_true(cluster_until_equal(b->c, 60000));
    first = mk_surfaces_hash_whole(mk_state_surfaces(cluster_group(b->c, 0)->st));
    for (unsigned i = 1; i < b->c->n; i++) {
        const struct mk_id other =
            mk_surfaces_hash_whole(mk_state_surfaces(cluster_group(b->c, i)->st));

        assert_true(mk_id_eq(&first, &other));
    }
    cluster_free(b->c);
}

static int many_maps_send(struct many_maps *b, const char *command)
{
    int rv;

    many_maps_measure(b);
    assert_true(cluster_until_ready(b->c, 20000));
    rv = cluster_command(b->c, (unsigned)cluster_leader(b->c), command, 20000);
    (void)many_maps_run(b, NULL, 200);
    return rv;
}

int many_maps_put(struct many_maps *b, unsigned map, unsigned first, unsigned count, unsigned size)
{
    char command[64];

    (void)snprintf(command, sizeof command, "put %u %u %u %u", map, first, count, size);
    return many_maps_send(b, command);
}

void many_maps_delete(struct many_maps *b, unsigned map, unsigned first, unsigned count)
{
    char command[64];

    (void)snprintf(command, sizeof command, "delete %u %u %u", map, first, count);
    assert_int_equal(many_maps_send(b, command), 0);
}

void many_maps_set_budget(struct many_maps *b, unsigned member, uint64_t bytes)
{
    mk_headroom_set_budget(cluster_group(b->c, member), bytes);
}
