/* A stream to a consumer that is far away. */
#include "stream_bed.h"

#define ITEM 16384u
#define LINE (16u << 20) /* bytes a second */

static struct bed_taker *far_taker(struct bed *b, unsigned rtt_ms)
{
    struct bed_taker *t;

    world_hash_bytes(b->w, false);
    world_tcp_window(b->w, LINE);
    world_link(b->w, WORLD_ALL, WORLD_ALL,
               (struct world_link){rtt_ms * 500, rtt_ms * 500, 0, LINE});
    bed_produce(b, 0, (struct mk_producer_options){0});
    t = bed_take(b, 1, 0, (struct mk_consumer_options){0});
    bed_until_subscribed(t);
    return t;
}

static void test_a_stream_fills_the_line(void **state)
{
    struct bed *b = bed_new(1);
    struct bed_taker *t = far_taker(b, 160);
    uint64_t last = 0, warm = 0;

    (void)state;
    for (unsigned ms = 0; ms < 3000; ms += 10) {
        while (last < t->last + 512)
            last = bed_send(b, 0, 1, ITEM);
        if (ms == 2000)
            warm = t->n_items;
        world_run(b->w, 10);
    }
    assert_in_range((t->n_items - warm) * ITEM, LINE / 10 * 9, LINE);
    bed_free(b);
}

static void test_a_subscription_at_two_seconds(void **state)
{
    struct bed *b = bed_new(2);
    struct bed_taker *t = far_taker(b, 2000);

    (void)state;
    bed_until_last(t, bed_send(b, 0, 200, ITEM));
    assert_int_equal(t->n_states, 1);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stream_fills_the_line),
        cmocka_unit_test(test_a_subscription_at_two_seconds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
