/* test_fleet.c - a fleet and a best-bid over sources that fall silent, lie, or are rotated. */
#include "span/test/bed.h"

#include "best-bid/best_bid.h"
#include "fleet/fleet.h"

#include <string.h>

#define MEMBERS 3u

extern const struct coa_service fleet_service, best_bid_service;

static struct bed bed;
static struct bed_member members[MEMBERS];

/* The content ends with the key of the list of sources. */
static void fleet_start(const struct coa_service *service, const struct mk_surface_spec *stream,
                        const char *content)
{
    char id[MK_ID_HEX], peer[MK_ID_HEX];
    struct mk_buf text = {0};

    mk_buf_printf(&text, "max_age_ms = 1000\n%s = [", content);
    for (unsigned i = 0; i < MEMBERS; i++) {
        members[i] = bed_member(i + 1, (struct mk_evidence_surface){stream, "seq"});
        mk_buf_printf(&text, "{stable_id = '%s', operator = '%s'},",
                      mk_id_hex(&members[i].stable_id, id),
                      mk_peer_hex(&members[i].operator_.peer, peer));
    }
    mk_buf_put(&text, "]", 2);
    bed_start(&bed, service, (const char *)text.p);
    mk_buf_done(&text);
}

static int fleet_observe(unsigned member, const void *item)
{
    struct mk_exhibit e = bed_commit(&bed, &members[member], item);

    e.record = (struct mk_opt_deployment){true, bed_enrolment(&members[member], 0).u.enrol.record};
    return bed_observe(&bed, &e, 1);
}

/* The price that the fleet publishes in answer; 0 for none. */
static uint64_t fleet_tick(unsigned member, uint64_t time_ms, uint64_t price)
{
    struct price_tick t = {
        time_ms, {MK_STR("A"), MK_STR("B")}, {price, 2}, .seq = members[member].index + 1};
    uint64_t before = bed_length(&bed, 0);

    fleet_observe(member, &t);
    return bed_length(&bed, 0) > before
               ? (uint64_t)((const struct price_tick *)bed_item(&bed, 0, 0))->price.mantissa
               : 0;
}

static void a_fleet_leaves_out_the_silent_and_follows_rotation(void **state)
{
    struct mk_surface_spec stream = price_feed_surface("A/B");

    (void)state;
    fleet_start(&fleet_service, &stream, "pairs = [{base = 'A', quote = 'B', scale = 2}]\nsources");
    assert_int_equal(fleet_tick(0, 1000, 300), 0);
    assert_int_equal(fleet_tick(1, 1000, 100), 100);
    assert_int_equal(fleet_tick(2, 2000, 200), 200);
    assert_int_equal(fleet_tick(1, 2001, 110), 110); /* member 0 is silent */
    assert_int_equal(fleet_tick(0, UINT64_MAX, 1), 0);
    assert_int_equal(fleet_tick(1, 2002, 120), 120);
    bed_redeploy(&members[1]);
    assert_int_equal(fleet_tick(1, 2002, 130), 0);
    assert_int_equal(fleet_tick(1, 2003, 140), 140);
    assert_int_equal(fleet_tick(1, 9000, 150), 0);
    bed_close(&bed);
}

static int fleet_book(unsigned member, uint64_t time_ms, uint8_t scale, unsigned bid, unsigned ask)
{
    const struct feed_level levels[] = {{bid, 1}, {ask, 1}};
    struct feed_depth d = {
        time_ms,         MK_STR("kraken"), {MK_STR("A"), MK_STR("B")},      scale, 0,
        {&levels[0], 1}, {&levels[1], 1},  .seq = members[member].index + 1};

    return fleet_observe(member, &d);
}

static void a_best_bid_cites_the_books_that_count(void **state)
{
    struct mk_surface_spec stream = {MK_SURFACE_STREAM, "A/B", .value = &feed_depth_type};
    const struct best_bid *best;

    (void)state;
    fleet_start(&best_bid_service, &stream,
                "base = 'A'\nquote = 'B'\nscale = 2\nsize_scale = 0\nfeeds");
    for (unsigned i = 0; i < MEMBERS; i++)
        bed_done(&bed, fleet_book(i, 1000, 2, 100 + i, 110 + i));
    best = bed_item(&bed, 0, 0);
    assert_true(best->bid.v.price == 102 && best->ask.v.price == 110 && !best->stale);
    assert_true(mk_id_eq(&best->bid.v.evidence.commit, &members[2].commit));
    bed_refused(&bed, fleet_book(0, 1000, 2, 1, 2), "time");
    bed_refused(&bed, fleet_book(0, 1001, 3, 1, 2), "scale");
    bed_refused(&bed, fleet_book(0, 1001, 2, 2, 2), "crossed");
    bed_done(&bed, fleet_book(0, 2001, 2, 90, 120));
    best = bed_item(&bed, 0, 0);
    assert_true(best->bid.v.price == 90 && best->feeds == 1 && best->stale && best->seq == 4);
    bed_close(&bed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fleet_leaves_out_the_silent_and_follows_rotation),
        cmocka_unit_test(a_best_bid_cites_the_books_that_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
