/* test_correlate.c - the correlator's content, arithmetic and bins. */
#include "span/test/bed.h"

#include "correlate/correlate.h"
#include "offer/offer.h"
#include "price-feed/price_feed.h"

#include <stdio.h>

#define FEEDS 3u
#define PAIR "base = 'EUR'\nquote = 'USD'\nscale = 5\n"
#define HEX "'13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824'"
#define MEMBER "members = [{ stable_id = " HEX ", operator = " HEX
#define I128_MAX ((mk_i128_d)(~(mk_u128_d)0 >> 1))

static struct bed the_bed, *const b = &the_bed;
static struct bed_member feeds[FEEDS], offer;

static int read_content(struct coa_organism_file *ret, const char *keys, struct mk_fault *fault)
{
    struct coa_service_loader l = COA_SERVICE_LOADER(NULL, coa_services);
    char text[1024];
    int n = snprintf(
        text, sizeof text,
        "schema_version = 1\nkind = 'organism'\nname = 'x'\n[content]\ntype = 'correlate'\n%s",
        keys);

    return coa_organism_file_read(ret, "x.toml", MK_BYTES(text, (size_t)n), &l.loader, fault);
}

static void test_defaults_are_folded_like_what_is_stated(void **state)
{
    struct coa_organism_file f;

    (void)state;
    assert_int_equal(read_content(&f, PAIR "enrol = 'curated'\nwindow = '2s'", NULL), 0);
    /* No members, curated, 1 an operator, millis, 2000, quorum 2, 20000, unattested, the pair. */
    unit_assert_hex(f.config.content.p, f.config.content.n,
                    "00010100d00f02a09c0100034555520355534405");
    coa_organism_file_done(&f);
    assert_int_equal(read_content(&f, PAIR "enrol = 'open'\npatience = 7", NULL), 0);
    assert_int_equal(((const struct correlate *)f.content)->frame.patience, 7);
    coa_organism_file_done(&f);
    unit_assert_id(mk_schema_digest(&correlate_joined_type),
                   "70c89a35fc465510bb1e87eb6ca022311cbe85826d3decd51fb3a1ef98c89733");
    unit_assert_id(mk_schema_digest(&correlate_late_type),
                   "5d1beb588b31716779c66738ca60fff7e4244af1d59da5e0f61c205b702fd719");
}

static void test_a_bad_content_is_told_what_to_do(void **state)
{
    static const char *const cases[][2] = {
        {PAIR, "add members, lower quorum"},
        {PAIR "window = 0", "x.toml:9:10: window must be"},
        {PAIR "quorum = 0", "x.toml:9:10: quorum must be"},
        {PAIR "attested = 0.5", "role = \"fabric\""},
        {PAIR "clock = { almanac = " HEX ", cadence_ms = 10 }", "must be \"millis\""},
        {PAIR "quorum = 1\n" MEMBER " }]", "add a [[span.organism]]"},
        {PAIR MEMBER ", role = 'judge' }]", "is a \"voice\""},
        {PAIR MEMBER ", role = 'market' }]", "lists once"},
        {PAIR "lattices = [{ offer = " HEX ", genesis_ms = 0, slot_ms = 500 }]",
         "add each `offer`"},
        {PAIR "lattices = [{ offer = " HEX ", genesis_ms = 0, slot_ms = 1 }]\n" MEMBER
              ", role = 'market' }]",
         "at most 64 slots"},
        {"base = 'EUR'\nquote = 'USD'", "has no scale"},
        {"base = 'EUR'\nquote = 'USD'\nscale = 99", "18"},
        {"base = 'USD'\nquote = 'EUR'\nscale = 5", "base"},
    };
    struct coa_organism_file f;
    struct mk_fault fault;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(read_content(&f, cases[i][0], &fault), MK_EMALFORMED);
        if (strstr(fault.text, cases[i][1]) == NULL)
            fail_msg("wanted %s: %s", cases[i][1], fault.text);
    }
}

/* Basis points do not depend on the unit, so small numbers tell what the largest must give. */
static void test_the_arithmetic_is_exact_up_to_the_largest_price(void **state)
{
    struct correlate_row rows[3];
    struct correlate_joined j;

    (void)state;
    for (uint32_t seed = 0; seed < 5000; seed++) {
        struct mk_id r = mk_hash(MK_BYTES(&seed, sizeof seed));
        int64_t low = 1 + r.b[0] * r.b[1], mid = low + r.b[2] * r.b[3], high = mid + r.b[4];
        mk_i128_d unit = I128_MAX / high >> (seed % 2 * (r.b[5] % 100));

        rows[seed % 3].mantissa = high * unit;
        rows[(seed + 1) % 3].mantissa = low * unit;
        rows[(seed + 2) % 3].mantissa = mid * unit;
        correlate_join(&j, rows, 3);
        assert_true(j.median == mid * unit);
        assert_int_equal(rows[seed % 3].off_bps, (high - mid) * 10000 / mid);
        assert_int_equal(rows[(seed + 1) % 3].off_bps, (low - mid) * 10000 / mid);
        assert_int_equal(j.spread_bps, (high - low) * 10000 / mid);
    }
    rows[0].mantissa = I128_MAX;
    rows[1].mantissa = 1;
    correlate_join(&j, rows, 2);
    assert_true(j.median == 1 && rows[0].off_bps == INT64_MAX && j.spread_bps == UINT64_MAX);
}

static void open_bed_with(struct correlate_lattices lattices)
{
    static struct mk_surface_spec ticks;
    struct span_member listed[FEEDS + 1];
    struct correlate content = {
        {.members = {listed, FEEDS + lattices.n}, .per_operator = 1, .window = 1000, .quorum = 2},
        MK_STR("EUR"),
        MK_STR("USD"),
        2,
        lattices};
    struct mk_machine *m[2];

    ticks = price_feed_surface("EUR/USD");
    for (unsigned i = 0; i < FEEDS; i++) {
        feeds[i] = bed_member(i, (struct mk_evidence_surface){&ticks, "seq"});
        listed[i] = bed_listed(&feeds[i], SPAN_VOICE);
    }
    listed[FEEDS] = bed_listed(&offer, SPAN_MARKET);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(correlate_machine_new(&m[i], &content, NULL), 0);
    bed_open(b, m[0], m[1]);
    for (unsigned i = 0; i < FEEDS; i++)
        bed_done(b, bed_enrol(b, &b->node, &feeds[i], SPAN_VOICE));
}

static void open_bed(void)
{
    open_bed_with((struct correlate_lattices){0});
}

static void tick(unsigned feed, uint64_t ms_since_start, mk_i128_d mantissa, uint8_t scale)
{
    struct price_tick t = {BED_START_MS + ms_since_start,
                           {MK_STR("EUR"), MK_STR("USD")},
                           {mantissa, scale},
                           .seq = feeds[feed].index + 1};

    bed_done(b, bed_say(b, &feeds[feed], &t));
}

/* The surface has exactly n items; decodes the last. */
static void last_of(unsigned surface, uint64_t n, void *ret)
{
    const struct mk_surfaces *s = mk_state_surfaces(b->replicas[1]);
    struct mk_bytes item;

    assert_int_equal(mk_surface_index(s, surface), n);
    assert_int_equal(mk_stream_get(s, surface, n, &item), 0);
    assert_int_equal(mk_decode(ret, correlate_surfaces[surface].value, item, &b->arena, NULL), 0);
}

static void test_a_bin_has_the_last_tick_of_each_feed(void **state)
{
    struct correlate_joined j;

    (void)state;
    open_bed();
    tick(2, 0, 500, 2);
    tick(1, 500, 1, 0);
    tick(2, 999, 9900, 4);
    tick(2, 1000, 700, 2);
    tick(1, 600, 1001, 3); /* these three cannot be stated at scale 2 */
    tick(1, 600, I128_MAX, 1);
    tick(1, 600, 0, 2);
    bed_advance(b, 1999);
    bed_done(b, bed_seal(b));
    tick(0, 10, 103, 2);
    bed_advance(b, 2000);
    bed_done(b, bed_seal(b));
    last_of(CORRELATE_JOINED, 1, &j);
    assert_true(j.seq == 1 && j.bin == BED_START_MS / 1000 && j.median == 100);
    assert_true(j.rows.n == 3 && j.spread_bps == 400 && j.rows.v[2].tick.clock == 2);
    assert_true(j.rows.v[0].off_bps == 300 && j.rows.v[1].off_bps == 0 &&
                j.rows.v[2].off_bps == -100);
    assert_true(mk_id_eq(&j.rows.v[0].tick.commit, &feeds[0].commit));
    bed_advance(b, 3000);
    bed_done(b, bed_seal(b));
    last_of(CORRELATE_JOINED, 2, &j); /* one feed is no quorum */
    assert_true(j.bin == BED_START_MS / 1000 + 1 && j.rows.n == 0 && j.median == 0);
    bed_close(b);
}

static void test_ticks_of_the_past_and_of_tomorrow_are_late(void **state) /* cheat 44 */
{
    static const uint64_t times[] = {999, 8000, 86400000, UINT64_MAX - BED_START_MS};
    struct correlate_late late;

    (void)state;
    open_bed();
    bed_advance(b, 2000);
    tick(0, 1000, 100, 2);
    tick(0, 7999, 100, 2);
    for (unsigned i = 0; i < sizeof times / sizeof times[0]; i++) {
        tick(0, times[i], 100, 2);
        last_of(CORRELATE_LATE, i + 1, &late);
        assert_true(b->counts.late == 1 && late.bin == (BED_START_MS + times[i]) / 1000);
        assert_true(mk_id_eq(&late.evidence.commit, &feeds[0].commit));
    }
    bed_close(b);
}

static void auction(uint64_t slot, uint64_t price)
{
    bed_done(b,
             bed_say(b, &offer, &(struct offer_outcome){slot, .winner = {true, {.price = price}}}));
}

/* The blocks of slots 2 and 3 are due in the bin from 1 s on, those of 4 and 5 in the next. */
static void test_a_slot_is_paired_with_the_median_tick_of_its_bin(void **state)
{
    const struct correlate_paired *row;

    (void)state;
    offer = bed_member(FEEDS, offer_evidence);
    open_bed_with((struct correlate_lattices){
        &(struct correlate_lattice){offer.stable_id, BED_START_MS, 500}, 1});
    bed_done(b, bed_enrol(b, &b->node, &offer, SPAN_MARKET));
    for (unsigned i = 0; i < FEEDS; i++)
        tick(i, 1100, 103 - i, 2);
    auction(2, 77);
    bed_pass(b, 3000);
    assert_int_equal(bed_length(b, CORRELATE_PAIRED), 2);
    row = bed_item(b, CORRELATE_PAIRED, 1);
    assert_true(row->slot == 2 && row->mantissa == 102 && row->price == 77);
    assert_true(row->tick.some && mk_id_eq(&row->tick.v.commit, &feeds[1].commit));
    assert_true(row->outcome.some && mk_id_eq(&row->outcome.v.commit, &offer.commit));
    row = bed_item(b, CORRELATE_PAIRED, 2);
    assert_true(row->slot == 3 && row->tick.some && !row->outcome.some);

    auction(3, 1);
    auction(UINT64_MAX, 1);
    assert_int_equal(bed_length(b, CORRELATE_LATE), 2);
    auction(5, 9);
    bed_pass(b, 1000);
    row = bed_item(b, CORRELATE_PAIRED, 4);
    assert_true(row->slot == 5 && !row->tick.some && row->outcome.some && row->price == 9);
    assert_int_equal(bed_length(b, CORRELATE_JOINED), 1);
    bed_close(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults_are_folded_like_what_is_stated),
        cmocka_unit_test(test_a_bad_content_is_told_what_to_do),
        cmocka_unit_test(test_the_arithmetic_is_exact_up_to_the_largest_price),
        cmocka_unit_test(test_a_bin_has_the_last_tick_of_each_feed),
        cmocka_unit_test(test_ticks_of_the_past_and_of_tomorrow_are_late),
        cmocka_unit_test(test_a_slot_is_paired_with_the_median_tick_of_its_bin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
