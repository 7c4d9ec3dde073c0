/* front_world.c - the cheats that the drivers and clients of zipnet and unseal must catch. */
#include "bed.h"

#include "unseal/internal.h"
#include "zipnet/internal.h"

#include <mosaik/text.h>

#include <inttypes.h>

static const struct unseal_order order = {{(const uint8_t *)"buy ten, quietly", 16}, {true, {{7}}}};

static const struct zipnet_broadcast *broadcast_of(struct lattice_bed *b, uint64_t slot)
{
    const struct zipnet_broadcast *item;

    lattice_bed_run_to(b, slot, 10);
    item = lattice_bed_item(b, LATTICE_ZIPNET, ZIPNET_BROADCASTS, slot);
    assert_non_null(item);
    return item;
}

/* Each member gets a snapshot that lists a ciphertext of an earlier slot too. */
static void forge_list(struct lattice_bed *b, unsigned member, struct lattice_machine *m)
{
    const struct lattice_label earlier = {m->deployment, LATTICE_ORDER, m->slot - 1};
    struct mk_buf bytes = {0};

    (void)member;
    if (m->rules->command != &unseal_command_type || m->over || m->restored)
        return;
    lattice_seal_with(&bytes, &b->plan.unseal.key.public, &earlier, order.tx,
                      &(struct mk_scalar){{3}}, &(struct mk_scalar){{5}});
    lattice_opening_add(&mk_container_of(m, struct unseal, base)->opening, &earlier,
                        mk_buf_bytes(&bytes));
    mk_buf_clear(&bytes);
    m->ops.snapshot(&m->state.machine, &bytes);
    assert_int_equal(m->ops.restore(&m->state.machine, mk_buf_bytes(&bytes), NULL), 0);
    mk_buf_done(&bytes);
}

static void a_forged_snapshot_gets_no_shares(void **state)
{
    struct lattice_bed *b = lattice_bed_new(4, LATTICE_UNSEAL + 1, 0);
    const struct unseal_pool *pool;
    uint64_t slot;

    (void)state;
    lattice_bed_start(b);
    slot = lattice_bed_next_slot(b);
    b->applied = forge_list;
    lattice_bed_order(b, &order);
    assert_int_equal(broadcast_of(b, slot)->items.n, 1);
    pool = lattice_bed_item(b, LATTICE_UNSEAL, UNSEAL_POOL, slot);
    assert_int_equal(pool->cause.tag, lattice_cause_Late);
    lattice_bed_free(b);
}

/* Member 0 replays its log, but finds another set there than the one that it answered. */
static void forge_set(struct lattice_bed *b, unsigned member, struct lattice_machine *m)
{
    struct zipnet_set *set = coa_table_oldest(&mk_container_of(m, struct zipnet, base)->set);

    if (member == 0 && set != NULL && m->slot == b->order_slot && (set->answered & 2) != 0) {
        set->answered = 0;
        set->aggregate.b[0] ^= 1;
    }
}

static void cheat_9_a_server_opens_one_set_and_notes_it_first(void **state)
{
    struct lattice_bed *b = lattice_bed_new(2, 1, 20000);
    uint64_t slot;

    (void)state;
    lattice_bed_start(b);
    slot = b->order_slot = lattice_bed_next_slot(b);
    world_disk_fail(b->w, 2, "notes", MK_EIO, UINT16_MAX);
    world_run(b->w, 500);
    assert_non_null(strstr((char *)b->log.p, "the disk did not take the note"));
    assert_null(lattice_bed_item(b, LATTICE_ZIPNET, ZIPNET_BROADCASTS, slot));

    world_crash(b->w, 0);
    b->applied = forge_set;
    world_restart(b->w, 0);
    assert_int_equal(broadcast_of(b, slot)->cause.tag, lattice_cause_Late);
    assert_non_null(
        strstr((char *)b->log.p,
               mk_arena_printf(&b->plan.arena, "slot %" PRIu64 ": another set was opened", slot)));
    lattice_bed_free(b);
}

static void cheat_11_a_client_that_is_left_alone_sends_nothing(void **state)
{
    struct lattice_bed *b = lattice_bed_new(3, 1, 500);
    const struct zipnet_client_status *client;
    uint64_t slot, envelopes;

    (void)state;
    lattice_bed_start(b);
    client = zipnet_client_status(b->client);
    slot = lattice_bed_next_slot(b);
    world_kill(b->w, BED_COVER);
    assert_int_equal(lattice_bit_count(broadcast_of(b, slot)->present), 3);
    world_kill(b->w, BED_COVER + 1);
    world_kill(b->w, BED_COVER + 2);
    assert_int_equal(broadcast_of(b, ++slot)->cause.tag, lattice_cause_NoInput);

    slot += ZIPNET_JOIN_SLOTS;
    assert_int_equal(broadcast_of(b, slot)->cause.tag, lattice_cause_TooFew);
    envelopes = client->envelopes;
    lattice_bed_order(b, &order);
    broadcast_of(b, slot + 2);
    assert_int_equal(client->envelopes, envelopes);
    assert_string_equal(client->why.text, "round: 1 client, 3 are needed");
    lattice_bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_forged_snapshot_gets_no_shares),
        cmocka_unit_test(cheat_9_a_server_opens_one_set_and_notes_it_first),
        cmocka_unit_test(cheat_11_a_client_that_is_left_alone_sends_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
