/* test_one_member.c - services whose committee tolerates liars, as whole nodes in the simulated
 * world. One member sends what its program never would, or the log is committed and not sealed. */
#include "unit.h"

#include "almanac/internal.h"
#include "chronicle/member.h"
#include "group/certificates/seals.h"
#include "node/node.h"
#include "price-feed/price_feed.h"
#include "price-oracle/internal.h"
#include "sim_committee.h"
#include "span/driver.h"

#include <mosaik/distrust.h>
#include <mosaik/text.h>

#define MEMBERS 4u
#define CADENCE_MS 250u /* of Almanac's example */
#define CATCH_UP_MS 10000u
#define HEAD "schema_version = 1\nkind = 'organism'\nname = 'test'\nacl = []\n[content]\n"

extern const struct coa_service chronicle_service, correlate_service, oracle_service,
    price_feed_service;

static struct {
    struct world *w;
    struct sim_committee *c, *source;
    struct mk_arena arena;
    uint64_t quotes;
    const struct coa_follower_ops *whole;
    struct coa_follower_ops lossy;
} t;

#define AWAIT(holds)                                                     \
    for (uint64_t until_ = world_time(t.w) + SIM_PATIENCE_MS; !(holds);) \
    assert_true(world_step(t.w) && world_time(t.w) < until_)

static int set_up(void **state)
{
    (void)state;
    memset(&t, 0, sizeof t);
    t.w = world_new(1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_free(t.w);
    sim_committee_free(t.c);
    if (t.source != NULL)
        sim_committee_free(t.source);
    mk_arena_done(&t.arena);
    return 0;
}

static void found(const struct coa_service *service, const char *text)
{
    t.c = sim_committee_open(t.w, &(struct sim_committee_options){service, text, .members = MEMBERS,
                                                                  .after = t.source,
                                                                  .trust = MK_TRUST_MAJORITY});
}

static struct mk_host *host(unsigned i)
{
    return sim_committee_host(t.c, i);
}

/* The n-th member after the leader. */
static unsigned follower(unsigned n)
{
    return (sim_committee_leader(t.c) + n) % MEMBERS;
}

static int say(unsigned i, const struct mk_type *type, const void *command)
{
    return sim_committee_say(t.c, i, mk_encode_in(&t.arena, type, command));
}

static uint64_t length(unsigned surface)
{
    return mk_surface_index(sim_committee_surfaces(t.c), surface);
}

/* Without two members' seals, entries are committed and no more: as one that a leader invents. */
static void withhold_seals(bool withheld)
{
    mk_seals_pause(host(follower(2))->group, withheld);
    mk_seals_pause(host(follower(3))->group, withheld);
}

/* --- sightings -------------------------------------------------------------------------------- */

static void test_a_sighting_waits_for_its_own_entry_of_its_own_history(void **state)
{
    const struct mk_bytes old = MK_BYTES("o", 1), new = MK_BYTES("n", 1);
    struct mk_sighting first = {0}, second = {0};
    struct mk_sealed_copy point;
    struct mk_sealed sealed;
    struct mk_host *h;

    (void)state;
    found(&price_feed_service, NULL);
    h = host(follower(1));
    AWAIT(mk_host_sealed(h, &first, old));
    withhold_seals(true);
    assert_int_equal(sim_committee_say(t.c, follower(1), old), MK_EREFUSED);
    assert_false(mk_host_sealed(h, &second, new));
    world_run(t.w, 3000);
    assert_false(mk_host_sealed(h, &second, new));
    assert_true(mk_host_sealed(h, &first, old));

    point = h->group->seals.sealed;
    sealed = mk_sealed_of(&point);
    mk_seals_installed(h->group, &sealed); /* as when a snapshot replaces its state */
    assert_int_equal(sim_committee_say(t.c, follower(1), old), MK_EREFUSED);
    assert_false(mk_host_sealed(h, &first, old));
    withhold_seals(false);
    AWAIT(mk_host_sealed(h, &first, old) && mk_host_sealed(h, &second, new));
}

/* --- Almanac ---------------------------------------------------------------------------------- */

static void test_one_member_sets_neither_the_pace_nor_the_time_of_ticks(void **state)
{
    const uint64_t ms = 8000, far_ms = UINT64_MAX / 2;
    uint64_t before, began;
    unsigned liar;

    (void)state;
    found(&almanac_service, NULL);
    before = length(ALMANAC_TICKS);
    world_run(t.w, 8ull * CADENCE_MS);
    assert_in_range(length(ALMANAC_TICKS) - before, 7, 9);

    liar = follower(1);
    mk_driver_stop(host(liar));
    before = length(ALMANAC_TICKS);
    for (began = world_time(t.w); world_time(t.w) < began + ms; world_run(t.w, 20)) {
        const uint64_t seq = almanac_rounds_of(host(liar)->machine)->next;
        const struct almanac_observation o =
            almanac_observe(&t.c->keys[liar], &t.c->reference.deployment, seq, far_ms);

        say(liar, &almanac_command_type,
            &(struct almanac_command){almanac_command_Tick, .u.tick = {seq, {&o, 1}}});
    }
    assert_in_range(length(ALMANAC_TICKS) - before, ms / CADENCE_MS,
                    (ms + CATCH_UP_MS) / CADENCE_MS + 2);
    for (uint64_t i = before + 1; i <= length(ALMANAC_TICKS); i++) {
        const struct almanac_tick *tick;
        struct mk_bytes item;

        assert_int_equal(mk_stream_get(sim_committee_surfaces(t.c), ALMANAC_TICKS, i, &item), 0);
        tick = mk_decode_in(&t.arena, &almanac_tick_type, item);
        assert_true(almanac_bracket_of(tick, 0).time_ms <= mk_host_time_ms(host(liar)));
    }
}

static void test_ticks_keep_their_schedule_through_an_election(void **state)
{
    uint64_t before, began;

    (void)state;
    found(&almanac_service, NULL);
    before = length(ALMANAC_TICKS);
    began = world_time(t.w);
    sim_committee_strike(t.c, SIM_KILL_LEADER);
    world_run(t.w, 12000);
    assert_in_range(length(ALMANAC_TICKS) - before + 2, (world_time(t.w) - began) / CADENCE_MS,
                    (world_time(t.w) - began) / CADENCE_MS + 4);
}

/* --- observers -------------------------------------------------------------------------------- */

static void quote(void)
{
    const struct price_quote q = {0, 108000 + ++t.quotes,
                                  mk_host_time_ms(sim_committee_host(t.source, 0))};
    const struct price_command c = {price_command_Quotes, .u.quotes = {&q, 1}};

    assert_int_equal(
        sim_committee_say(t.source, 0, mk_encode_in(&t.arena, &price_command_type, &c)), 0);
}

static void quote_burst(uint64_t until)
{
    struct price_quote v[32];
    const struct price_command c = {price_command_Quotes, .u.quotes = {v, MK_COUNT(v)}};

    while (t.quotes < until) {
        for (size_t i = 0; i < MK_COUNT(v); i++)
            v[i] = (struct price_quote){0, 108000 + ++t.quotes,
                                        mk_host_time_ms(sim_committee_host(t.source, 0))};
        assert_int_equal(
            sim_committee_say(t.source, 0, mk_encode_in(&t.arena, &price_command_type, &c)), 0);
    }
}

static void open_source(void)
{
    t.source =
        sim_committee_open(t.w, &(struct sim_committee_options){&price_feed_service, .members = 1});
}

/* content ends with the key that lists the source. */
static void found_observer(const struct coa_service *service, const char *content)
{
    const char *id = mk_arena_printf(&t.arena, "%s", MK_HEX(&t.source->reference.stable_id));

    found(service, mk_arena_printf(&t.arena,
                                   HEAD "%s = [{ stable_id = '%s', operator = '%s' }]\n"
                                        "[[span.organism]]\nrole = 'feed'\nstable_id = '%s'\n",
                                   content, id, MK_HEX(&t.source->operator_.peer), id));
}

static void test_a_leader_cannot_keep_a_source_from_the_oracle(void **state)
{
    (void)state;
    open_source();
    found_observer(
        &oracle_service,
        "type = 'oracle'\npairs = [{ base = 'EUR', quote = 'USD', scale = 5 }]\nsources");
    mk_driver_stop(host(follower(0)));
    while (t.quotes < 2) {
        quote();
        AWAIT(length(0) == t.quotes);
    }
}

#define CORRELATE "type = 'correlate'\nbase = 'EUR'\nquote = 'USD'\nscale = 5\nquorum = 1\nmembers"

static const struct span *frame(void)
{
    return span_of(host(follower(0))->machine);
}

static void keep_exhibit(struct mk_evidence_feed *f, const struct mk_exhibit *e)
{
    mk_datum_copy(mk_evidence_feed_owner(f), &mk_exhibit_type, e, &t.arena);
}

static int say_to_frame(unsigned i, struct span_command c, const struct mk_exhibit *e)
{
    struct mk_buf command = {0};

    span_command_put(&command, &c, e);
    return sim_committee_say(t.c, i, mk_arena_keep_bytes(&t.arena, &command));
}

/* The frame has taken the first of three commits, and its drivers have stopped. */
static struct mk_exhibit third_commit(void)
{
    static const struct mk_evidence_feed_cbs cbs = {keep_exhibit};
    const struct mk_surface_spec spec = price_feed_surface("EUR/USD");
    const struct mk_evidence_surface surface = {&spec, "seq"};
    struct mk_exhibit last = {.index = 0};
    struct mk_evidence_feed *feed;

    open_source();
    found_observer(&correlate_service, CORRELATE);
    quote();
    AWAIT(frame()->progress.counts.taken == 1);
    for (unsigned i = 0; i < MEMBERS; i++)
        mk_driver_stop(host(i));
    quote();
    quote();
    mk_evidence_feed_open(t.source->bond, &feed, &surface, 0, NULL, &cbs, &last);
    AWAIT(last.index == 3);
    mk_evidence_feed_close(feed);
    return last;
}

/* As if a liar had logged its command before any member proposed a revision. Only a stored log has
 * such an entry, so the machine must do without its baseline here. */
static void test_the_frame_observes_nothing_at_revision_0(void **state)
{
    static struct mk_machine_ops ops[MEMBERS];
    const struct mk_exhibit last = third_commit();
    const struct span_command observe = {span_command_Observe,
                                         .u.observe.pointers = {&last.pointer, 1}};

    (void)state;
    for (unsigned i = 0; i < MEMBERS; i++) {
        ops[i] = *host(i)->machine->ops;
        ops[i].baseline = 0;
        host(i)->machine->ops = &ops[i];
        host(i)->machine->revision = 0;
        host(i)->group->level.propose_ns = host(i)->group->stating.claim_ns = UINT64_MAX;
    }
    assert_int_equal(say_to_frame(0, observe, &last), MK_EREFUSED);
}

static void test_one_member_cannot_pass_over_a_commit(void **state)
{
    struct span_command skip = {span_command_Skip}, observe = {span_command_Observe};
    const struct mk_exhibit last = third_commit();

    (void)state;
    observe.u.observe.pointers = (struct span_pointers){&last.pointer, 1};
    skip.u.skip = (struct span_skip){last.pointer.member, 0, t.source->reference.deployment, 1, 3};

    for (unsigned again = 0; again < 2; again++) {
        assert_int_equal(say_to_frame(0, skip, NULL), 0);
        assert_int_equal(say_to_frame(0, observe, &last), 0);
    }
    skip.u.skip.after = 2; /* this peer has the second commit */
    assert_int_equal(say_to_frame(1, skip, NULL), 0);
    assert_int_equal(say_to_frame(0, observe, &last), 0);
    sim_committee_recover(t.c);
    assert_int_equal(frame()->progress.lost, 0);

    skip.u.skip.after = 1;
    assert_int_equal(say_to_frame(1, skip, NULL), 0);
    sim_committee_compact(t.c);
    sim_committee_wipe(t.c, 2); /* the reports are in snapshots, or the states would differ */
    AWAIT(frame()->seats[0].histories[0].cursors[0].index == 3 ||
          say_to_frame(0, observe, &last) != 0);
    assert_int_equal(frame()->seats[0].histories[0].cursors[0].index, 3);
}

/* As if the source no longer had it. */
static void lose_the_second(struct coa_follower *f, struct mk_burst *b)
{
    if (b->first == 2) {
        b->before = b->v[0].hash;
        b->first++;
        memmove(b->v, b->v + 1, --b->n * sizeof *b->v);
    }
    if (b->n > 0)
        t.whole->burst(f, b);
    else
        mk_burst_free(b);
}

static void test_commits_that_are_gone_are_passed_over(void **state)
{
    (void)state;
    open_source();
    found_observer(&correlate_service, CORRELATE);
    quote();
    AWAIT(frame()->progress.counts.taken == 1);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct coa_follower *f = &mk_container_of(host(i)->driver, struct span_driver, driver)
                                      ->sources[0]
                                      ->feeds[0]
                                      .follower;

        t.whole = f->ops;
        t.lossy = *f->ops;
        t.lossy.burst = lose_the_second;
        f->ops = &t.lossy;
    }
    quote();
    quote();
    AWAIT(frame()->progress.counts.taken == 2);
    assert_int_equal(frame()->progress.lost, 1);
}

/* No key has a card. The burst needs checkpoints. */
static void test_unattested_commits_are_dropped_without_a_pause(void **state)
{
    uint64_t began;

    (void)state;
    open_source();
    found_observer(&correlate_service, CORRELATE);
    quote();
    AWAIT(frame()->progress.counts.taken == 1);
    sim_committee_recover(t.c);
    for (unsigned i = 0; i < MEMBERS; i++) {
        span_of(host(i)->machine)->frame.attested_bps = 1;
        span_of(host(i)->machine)->rules.recent_only[SPAN_VOICE] = false;
    }
    quote();
    began = world_time(t.w);
    AWAIT(frame()->progress.counts.unattested == 1);
    assert_true(world_time(t.w) - began < 1500);

    for (unsigned i = 0; i < MEMBERS; i++)
        span_source_pause(mk_container_of(host(i)->driver, struct span_driver, driver)->sources[0],
                          "a test");
    quote_burst(SPAN_CHECKPOINT_STEP + 100);
    AWAIT(frame()->checkpoints.n > 0);
    AWAIT(frame()->progress.counts.unattested == t.quotes - 1);
    assert_int_equal(frame()->progress.lost, 0);
}

/* --- what drivers sign ------------------------------------------------------------------------ */

static void test_no_checkpoint_is_cosigned_before_it_is_sealed(void **state)
{
    struct chronicle_command c = {.u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}}}};
    const struct chronicle_machine *m;

    (void)state;
    found(&chronicle_service, NULL);
    m = mk_container_of(host(follower(0))->machine, struct chronicle_machine, machine);
    AWAIT(m->published.size == 1 && m->published.n == MEMBERS); /* the leader's own entry */
    withhold_seals(true);
    chronicle_draft_sign(&c.u.append, &t.c->reference.deployment, &t.c->client);
    assert_int_equal(say(follower(0), &chronicle_command_type, &c), 0);
    world_run(t.w, 3000);
    assert_int_equal(m->pending.size, 2);
    assert_int_equal(m->pending.n, 0);
    withhold_seals(false);
    AWAIT(m->published.size == 2);
}

static void observe_price(unsigned i, uint64_t round, int64_t price)
{
    const struct price_oracle_quote q[] = {{0, price}, {1, price}};
    struct price_oracle_observation o = {round, .quotes = {q, price > 0 ? 2 : 0}};

    mk_sign_value(&price_oracle_observation_type, &o, PRICE_ORACLE_OBSERVATION_TAG,
                  &t.c->reference.deployment, &t.c->keys[i]);
    assert_int_equal(
        say(i, &price_oracle_command_type,
            &(struct price_oracle_command){price_oracle_command_Observe, .u.observe = {o}}),
        0);
}

static struct price_oracle_report report(void)
{
    const struct mk_host *h = host(follower(0));
    struct price_oracle_report r;

    assert_true(price_oracle_report_get(
        &r, mk_container_of(h->machine, struct price_oracle_machine, machine), mk_host_surfaces(h),
        0, &t.arena));
    return r;
}

static void test_one_member_sets_no_price_and_an_unsealed_one_gets_no_voucher(void **state)
{
    (void)state;
    found(&price_oracle_service,
          HEAD "type = 'price-oracle'\ncadence = '1s'\nseen_by = 2\n"
               "evm = {deviation_bps = 50, heartbeat = '1h'}\n[[content.pairs]]\nbase = 'A'\n"
               "quote = 'B'\nscale = 2\nmin_sources = 1\nfresh_sources = 2\n"
               "sources = [{file='0'}, {file='1'}]\n");
    for (unsigned i = 0; i < MEMBERS; i++)
        observe_price(i, 1, (int64_t[]){1, 2000, 0, 0}[i]);
    sim_committee_recover(t.c);
    assert_int_equal(length(0), 0);

    withhold_seals(true);
    for (unsigned i = 0; i < MEMBERS; i++)
        observe_price(i, 2, (int64_t[]){1, 2000, 2001, 0}[i]);
    world_run(t.w, 3000);
    assert_int_equal(report().tick.price.mantissa, 2000);
    assert_int_equal(report().vouchers.n, 0);
    withhold_seals(false);
    world_run(t.w, 3000);
    assert_int_equal(report().vouchers.n, MEMBERS);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_a_sighting_waits_for_its_own_entry_of_its_own_history),
        TEST(test_one_member_sets_neither_the_pace_nor_the_time_of_ticks),
        TEST(test_ticks_keep_their_schedule_through_an_election),
        TEST(test_a_leader_cannot_keep_a_source_from_the_oracle),
        TEST(test_the_frame_observes_nothing_at_revision_0),
        TEST(test_one_member_cannot_pass_over_a_commit),
        TEST(test_commits_that_are_gone_are_passed_over),
        TEST(test_unattested_commits_are_dropped_without_a_pause),
        TEST(test_no_checkpoint_is_cosigned_before_it_is_sealed),
        TEST(test_one_member_sets_no_price_and_an_unsealed_one_gets_no_voucher),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
