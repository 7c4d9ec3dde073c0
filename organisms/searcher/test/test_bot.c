/* test_bot.c - what must not cost a bot money: outages, restarts, takers and providers. */
#include "bed.h"
#include "sim_program.h"

#include "compute/client.h"

#define CASE(name) static void name(__attribute__((unused)) void **state)
#define BOOKS (bed_bot()->machine->last)
#define SIZE (10 * BED_COIN) /* of a quote */
#define BOOKED_SLOTS (BED_CONFIRMATIONS + 4)

/** The sum of all reports. */
static mk_i128_d gained(void)
{
    const struct searcher_bot *b = bed_bot();
    struct searcher_report r;
    mk_i128_d sum = 0;

    for (uint64_t slot = 1; slot <= bed_slot(); slot++)
        if (searcher_report_find(&r, b->machine, mk_host_surfaces(b->base.host), slot))
            sum += r.gain;
    return sum;
}

/* --- fills ------------------------------------------------------------------------------------ */

/** It has sold SIZE at 4004, which is now worth twice that. */
static void loses_half_and_stops(void)
{
    bed.price = 8008;
    bed_run(BOOKED_SLOTS);
    assert_true(gained() == -(mk_i128_d)SIZE / 2 && bed_on_offer() == 0);
}

CASE(a_fill_without_a_price_counts_at_the_next_one)
{
    const struct searcher_quote ask = bed_ask();

    bed.price = 0;
    bed_run(2);
    bed.least = 0; /* the taker is ahead of the cancellation */
    bed_fill(ask, SIZE);
    bed_run(BOOKED_SLOTS);
    assert_true(BOOKS.fill.gave == SIZE);
    bed_restart();
    loses_half_and_stops();
}

CASE(a_fill_during_a_long_outage_counts)
{
    bed_fill(bed_ask(), SIZE);
    bed_kill();
    world_run(bed.w, 1100 * BED_SLOT_MS);
    bed_restart();
    loses_half_and_stops();
}

CASE(each_fill_counts_once_across_restarts)
{
    enum { FILLS = 12 };

    for (unsigned i = 0; i < FILLS; i++) {
        BED_UNTIL(bed_ask().nonce >= bed.least && bed_ask().until > bed_bot()->round.view.time);
        bed_fill(bed_ask(), BED_COIN / 10);
        bed_run(i % BOOKED_SLOTS);
        world_run(bed.w, BED_SLOT_MS / 2 + i); /* it books as a slot begins */
        bed_restart();
        bed_run(2);
    }
    bed_run(BOOKED_SLOTS);
    assert_true(gained() == FILLS * BED_COIN / 10000);
}

CASE(fills_count_beyond_the_limit_too)
{
    const struct searcher_quote ask = bed_ask();

    bed.price = 8008;
    bed_run(1);
    bed_fill(ask, SIZE);
    BED_UNTIL(gained() < 0);
    bed_run(1);
    bed.least = 0;
    bed_fill(bed_ask(), BED_COIN);
    BED_UNTIL(gained() > -(mk_i128_d)SIZE / 2);
}

CASE(it_does_not_quote_while_it_cannot_read_its_fills)
{
    bed_run(BOOKED_SLOTS);
    bed.hides_logs = true;
    BED_UNTIL(bed_on_offer() == 0);
    bed.hides_logs = false;
    BED_UNTIL(bed_on_offer() == SIZE);
}

/* --- quotes ----------------------------------------------------------------------------------- */

CASE(fills_never_raise_the_offer)
{
    static const evm_wei parts[] = {1, 1, 1, 1, BED_COIN, 1, SIZE, SIZE / 2, 1};
    uint64_t filled = 0;

    for (size_t i = 0; i < MK_COUNT(parts); i++) {
        const struct searcher_quote ask = bed_ask();

        if (ask.nonce != filled)
            bed_fill(ask, parts[i] < ask.most ? parts[i] : ask.most);
        filled = ask.nonce;
        bed_run(1);
        assert_true(bed_on_offer() == bed.held[SEARCHER_GIVES_COIN] / 10);
    }
}

CASE(a_gift_does_not_double_the_offer)
{
    bed.held[SEARCHER_GIVES_TOKEN]++;
    bed_run(1);
    assert_true(bed_on_offer() == SIZE);
}

CASE(a_successor_without_a_price_cancels_the_old_quotes)
{
    const struct searcher_quote ask = bed_ask();

    bed.price = 0;
    bed_promote();
    bed_run(1);
    assert_true(bed_bot()->successor != NULL && bed.least > ask.nonce);
    bed.price = 4000;
    BED_UNTIL(bed_on_offer() == SIZE);
}

CASE(an_order_for_other_content_promotes_nobody)
{
    const char *path = "/bot/" SEARCHER_PROMOTION_FILE;
    struct mk_deployment order;
    struct mk_env *disk;

    bed_promote();
    disk = bed_bot()->base.loop;
    assert_int_equal(searcher_record_read(disk, &order, path, &bed.arena, NULL), 0);
    order.content_hash.b[0] ^= 1;
    assert_int_equal(searcher_record_write(disk, &order, &bed.plan.operator_, path, NULL), 0);
    bed_restart();
    BED_UNTIL(strstr(bed_bot()->trouble.text, "is not for the content") != NULL);
    assert_null(bed_bot()->successor);
}

/* --- machines --------------------------------------------------------------------------------- */

static unsigned logins;
static bool hangs;

static void machine(struct sim_process *p, const struct mk_str *view)
{
    logins += view == NULL;
    if (view != NULL && !hangs)
        sim_process_say(p, MK_STR("{}"));
}

static uint64_t module_has(unsigned surface)
{
    return mk_map_count(sim_committee_surfaces(bed.module), surface);
}

/** It earns $40 and asks for an hour. Only then a provider appears. Returns the budget before. */
static evm_wei rent_at(uint64_t dollars)
{
    const struct mk_str region = MK_STR("home");
    struct compute_command c = {compute_command_Register};
    evm_wei budget;

    logins = hangs = 0;
    sim_program(bed.w, "exec", machine);
    bed_fill(bed_ask(), SIZE);
    BED_UNTIL((budget = BOOKS.budget.operating) > 0);
    bed.settings.workload = MK_STR("workload.toml");
    bed.settings.compute_file = MK_STR("compute.toml");
    bed.settings.min_machines = 1;
    bed_restart();
    BED_UNTIL(module_has(COMPUTE_REQUESTS) == 1);
    c.u.card = (struct compute_card){
        .capabilities = {{&region, 1}, false, 8000, 8192},
        .declared_rates = {&(struct compute_rate){region, dollars * 1000000}, 1},
        .reply = MK_UNIVERSE,
        .refreshed_at = searcher_now_ms(bed_bot()) - 10000,
        .schemes = {&region, 1}};
    compute_command_sign(&c, &bed.module->reference.deployment, &bed.module->client);
    assert_int_equal(sim_committee_send(bed.module, &compute_command_type, &c), 0);
    BED_UNTIL(module_has(COMPUTE_GRANTS) == 1);
    bed_run(2);
    return budget;
}

CASE(a_grant_beyond_the_budget_is_not_claimed)
{
    const evm_wei before = rent_at(50);

    assert_true(logins == 0 && BOOKS.budget.operating == before);
}

CASE(a_machine_that_hangs_is_entered_again)
{
    const evm_wei before = rent_at(4);

    assert_true(logins == 1 && BOOKS.budget.operating == before - BED_COIN / 1000);
    hangs = true;
    BED_UNTIL(logins == 2);
    bed_run(10); /* a login may take that long */
    assert_int_equal(logins, 2);
}

/* --- bids ------------------------------------------------------------------------------------- */

static void commit(struct searcher_command c)
{
    struct lattice_proposal p = {0};

    lattice_propose(&bed_bot()->base, &p, &c, NULL, 0);
    BED_UNTIL(!p.sending);
    assert_int_equal(p.status, 0);
}

static void land(uint64_t slot, mk_i128_d gain)
{
    const struct offer_outcome won = {slot, .winner = {true, {MK_UNIVERSE}}};
    const struct lattice_input *outcomes =
        lattice_follow(&bed_bot()->base, &bed.plan.atelier.offer, &offer_evidence, 1);

    commit((struct searcher_command){searcher_command_Observe, .u.observe = {slot}});
    commit((struct searcher_command){searcher_command_Intend,
                                     .u.intend = {slot, MK_UNIVERSE, MK_UNIVERSE, 1}});
    assert_int_equal(sim_committee_send(bed.offer, &offer_outcome_type, &won), 0);
    BED_UNTIL(lattice_input_find(outcomes, slot) != NULL);
    searcher_send_report(bed_bot(), (struct searcher_report){slot, .gain = gain},
                         lattice_input_newest(outcomes), NULL);
}

CASE(a_refund_is_found_after_a_long_outage)
{
    enum { SLOT = 5, LATER = 1500, BATCH = 50 };
    int statuses[BATCH];

    bed_open(searcher_kind_Searcher);
    land(SLOT - 1, 500); /* tally never refunds this one */
    land(SLOT, 1000);
    BED_UNTIL(gained() == 1500);
    bed_kill();
    for (unsigned i = 0; i <= LATER; i++) {
        sim_committee_post(bed.tally, &tally_refund_type, &(struct tally_refund){SLOT + i},
                           &statuses[i % BATCH]);
        if (i % BATCH == 0)
            sim_committee_recover(bed.tally);
    }
    assert_int_equal(mk_surface_index(sim_committee_surfaces(bed.tally), 0), LATER + 1);
    bed_restart();
    bed_run(5);
    assert_true(BOOKS.budget.operating == 970);
}

static int open_desk(void **state)
{
    (void)state;
    bed_open(searcher_kind_MarketMaker);
    BED_UNTIL(bed_on_offer() == SIZE);
    return 0;
}

#define SCENE(name) cmocka_unit_test_setup_teardown(name, open_desk, bed_close)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        SCENE(a_fill_without_a_price_counts_at_the_next_one),
        SCENE(a_fill_during_a_long_outage_counts),
        SCENE(each_fill_counts_once_across_restarts),
        SCENE(fills_count_beyond_the_limit_too),
        SCENE(it_does_not_quote_while_it_cannot_read_its_fills),
        SCENE(fills_never_raise_the_offer),
        SCENE(a_gift_does_not_double_the_offer),
        SCENE(a_successor_without_a_price_cancels_the_old_quotes),
        SCENE(an_order_for_other_content_promotes_nobody),
        SCENE(a_grant_beyond_the_budget_is_not_claimed),
        SCENE(a_machine_that_hangs_is_entered_again),
        cmocka_unit_test_teardown(a_refund_is_found_after_a_long_outage, bed_close),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
