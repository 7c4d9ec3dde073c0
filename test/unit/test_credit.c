/* Windows that follow the path, their limits, and what waits behind bulk. */
#include "env/flow.h"
#include "net/bulk.h"
#include "net_bed.h"

#define MIB ((size_t)1 << 20)

struct pair {
    struct bed *bed;
    struct bed_peer *a, *b;
    struct mk_dial dial;
};

static struct bed *far_bed(unsigned rtt_ms, uint64_t bytes_per_s)
{
    struct bed *bed = bed_new(BED_VOUCHED);

    world_hash_bytes(bed->w, false);
    world_tcp_window(bed->w, 64 * MIB);
    world_link(bed->w, WORLD_ALL, WORLD_ALL,
               (struct world_link){rtt_ms * 500, rtt_ms * 500, 0, bytes_per_s});
    return bed;
}

static void pair_open(struct pair *p, unsigned rtt_ms, uint64_t bytes_per_s)
{
    p->bed = far_bed(rtt_ms, bytes_per_s);
    p->a = bed_open(p->bed, 0);
    p->b = bed_open(p->bed, 1);
    bed_link(p->a, p->b, &p->dial);
}

/* Its other end is the next of p->b->convs. */
static struct bed_conv *pair_talk(struct pair *p, uint32_t most)
{
    struct bed_conv *c = bed_talk(p->a, mk_net_link(p->a->net, &p->b->key.peer), "sink", "");

    while (p->b->n_convs < p->a->n_convs)
        bed_run(p->bed, 10);
    if (most > 0)
        mk_conv_widen(p->b->convs[p->b->n_convs - 1].c, most);
    return c;
}

/* The first n conversations send all they can; returns the bytes that arrived. */
static size_t pair_flood(struct pair *p, unsigned n, unsigned ms)
{
    static const uint8_t block[16000];
    size_t arrived = 0;

    for (unsigned t = 0; t < ms; t += 5) {
        for (unsigned i = 0; i < n; i++)
            while (mk_conv_send(p->a->convs[i].c, MK_BYTES(block, sizeof block)) == 0)
                continue;
        bed_run(p->bed, 5);
        for (unsigned i = 0; i < n; i++) {
            arrived += p->b->convs[i].got.n;
            mk_buf_clear(&p->b->convs[i].got);
        }
    }
    return arrived;
}

static void test_a_window_fills_the_line_and_shrinks_again(void **state)
{
    struct pair p;
    struct bed_conv *c;

    (void)state;
    pair_open(&p, 160, 20 * MIB);
    c = pair_talk(&p, MK_NET_WINDOW_MAX);
    pair_flood(&p, 1, 2000);
    assert_in_range(pair_flood(&p, 1, 1000), 19 * MIB, 21 * MIB);
    world_link(p.bed->w, 0, 1, (struct world_link){80000, 80000, 0, MIB});
    pair_flood(&p, 1, 30000);
    assert_int_equal(mk_conv_window(p.b->convs[0].c), MK_NET_WINDOW);
    assert_false(c->over);
    bed_free(p.bed);
}

static void test_no_growth_unless_admitted_and_far(void **state)
{
    (void)state;
    for (unsigned near = 0; near < 2; near++) {
        struct pair p;

        pair_open(&p, near ? 1 : 160, 20 * MIB);
        pair_talk(&p, near ? MK_NET_WINDOW_MAX : 0);
        assert_true(pair_flood(&p, 1, 2000) > 2 * MIB);
        assert_int_equal(mk_conv_window(p.b->convs[0].c), MK_NET_WINDOW);
        bed_free(p.bed);
    }
}

static void test_windows_stay_within_their_limits(void **state)
{
    size_t grown = 0, held = 0;
    struct pair p;

    (void)state;
    pair_open(&p, 600, 0);
    for (unsigned i = 0; i < 6; i++)
        pair_talk(&p, MK_NET_WINDOW_MAX);
    pair_flood(&p, 6, 9000);
    for (unsigned i = 0; i < 6; i++) {
        assert_in_range(mk_conv_window(p.b->convs[i].c), MK_NET_WINDOW, MK_NET_WINDOW_MAX);
        grown += mk_conv_window(p.b->convs[i].c) - MK_NET_WINDOW;
        p.b->convs[i].greedy = true;
    }
    assert_int_equal(grown, MK_NET_GROWTH_LINK_MAX);
    assert_int_equal(*mk_env_credit(p.b->env), grown);
    held = pair_flood(&p, 6, 3000);
    assert_in_range(held, grown, grown + 7 * MIB);
    bed_close(p.a);
    bed_run(p.bed, 2000);
    assert_int_equal(*mk_env_credit(p.b->env), 0);
    bed_free(p.bed);
}

static void test_other_links_have_spent_the_budget(void **state)
{
    struct pair p;

    (void)state;
    pair_open(&p, 160, 20 * MIB);
    pair_talk(&p, MK_NET_WINDOW_MAX);
    *mk_env_credit(p.b->env) = MK_NET_GROWTH_MAX - MIB;
    pair_flood(&p, 1, 2500);
    assert_int_equal(mk_conv_window(p.b->convs[0].c), MK_NET_WINDOW + MIB);
    bed_free(p.bed);
}

/* Ten conversations fill the link's queue, on a line of 10 Mbit/s. */
static void test_a_heartbeat_passes_queued_data(void **state)
{
    struct bed_conv *beat;
    struct pair p;

    (void)state;
    pair_open(&p, 80, 1250000);
    for (unsigned i = 0; i < 10; i++)
        pair_talk(&p, MK_NET_WINDOW_MAX);
    beat = pair_talk(&p, 0);
    pair_flood(&p, 10, 3000);
    assert_int_equal(mk_conv_send(beat->c, MK_BYTES((const uint8_t[15000]){0}, 15000)), 0);
    pair_flood(&p, 10, 600);
    assert_int_equal(p.b->convs[10].got.n, 15000);
    bed_free(p.bed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_window_fills_the_line_and_shrinks_again),
        cmocka_unit_test(test_no_growth_unless_admitted_and_far),
        cmocka_unit_test(test_windows_stay_within_their_limits),
        cmocka_unit_test(test_other_links_have_spent_the_budget),
        cmocka_unit_test(test_a_heartbeat_passes_queued_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
