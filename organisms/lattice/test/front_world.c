/* front_world.c - zipnet, unseal and offer with their drivers and clients in the simulated world.
 */
#include "bed.h"

#include "unseal/internal.h"
#include "zipnet/internal.h"

#include <inttypes.h>

#define FRONT (LATTICE_OFFER + 1)
#define SILENT_SLOTS 8u /* until links that broke without a word have timed out */

static const struct unseal_order order = {{(const uint8_t *)"buy ten, quietly", 16}, {true, {{7}}}};
static const struct mk_bytes bundle_tx = {(const uint8_t *)"sell ten, later", 15};

static const struct zipnet_broadcast *broadcast_of(struct lattice_bed *b, uint64_t slot)
{
    const struct zipnet_broadcast *item;

    lattice_bed_run_to(b, slot, 10);
    item = lattice_bed_item(b, LATTICE_ZIPNET, ZIPNET_BROADCASTS, slot);
    assert_non_null(item);
    return item;
}

/** Runs a slot with an order and a bid. True if both came through. */
static bool run_slot(struct lattice_bed *b)
{
    const uint64_t slot = lattice_bed_next_slot(b);
    const struct offer_outcome *outcome;
    const struct unseal_pool *pool;

    if (!b->ordering)
        lattice_bed_order(b, &order);
    lattice_bed_run_to(b, slot, b->plan.unseal.done_ms);
    lattice_bed_bid(b, slot, slot, &(struct offer_bundle){.txs = {&bundle_tx, 1}});
    lattice_bed_run_to(b, slot, 10);
    pool = lattice_bed_item(b, LATTICE_UNSEAL, UNSEAL_POOL, slot);
    outcome = lattice_bed_item(b, LATTICE_OFFER, OFFER_OUTCOMES, slot);
    return pool != NULL && unseal_orders_have(pool->orders, order.tx) && b->order_slot == slot &&
           outcome != NULL && outcome->winner.some && outcome->winner.v.price == slot;
}

static void run_faults(uint64_t seed)
{
    struct lattice_bed *b = lattice_bed_new(seed, FRONT, 0);

    b->secret = order.tx;
    lattice_bed_start(b);
    assert_true(run_slot(b));
    for (unsigned i = 0; i < BED_FAULTS; i++) {
        unsigned lost = 0;

        lattice_bed_order(b, &order);
        world_run(b->w, world_chaos(b->w, 60)); /* so that the fault meets a round under way */
        lattice_bed_strike(b, i);
        run_slot(b);
        lattice_bed_heal(b);
        while (!run_slot(b)) {
            if (++lost > (i == BED_BREAK_LINKS ? SILENT_SLOTS : 1))
                fail_msg("stuck after fault %u: %s", i, zipnet_client_status(b->client)->why.text);
        }
    }
    lattice_bed_free(b);
}

static void slots_go_on_after_faults_and_no_pad_is_used_twice(void **state)
{
    (void)state;
    for (uint64_t seed = getenv("TEST_LONG") != NULL ? 30 : 1; seed > 0; seed--)
        run_faults(seed);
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
    struct zipnet_set *set = society_table_oldest(&mk_container_of(m, struct zipnet, base)->set);

    if (member == 0 && set != NULL && m->slot == b->order_slot && (set->spoken & 2) != 0) {
        set->spoken = 0;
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
               lattice_plan_text(&b->plan, "slot %" PRIu64 ": another set was opened", slot)));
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
        cmocka_unit_test(slots_go_on_after_faults_and_no_pad_is_used_twice),
        cmocka_unit_test(a_forged_snapshot_gets_no_shares),
        cmocka_unit_test(cheat_9_a_server_opens_one_set_and_notes_it_first),
        cmocka_unit_test(cheat_11_a_client_that_is_left_alone_sends_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
