/* test_shards.c - the rules of shards. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "shards/shards.h"

static const struct mk_id blob = {{7}};
static struct bed_member layers[3];
static struct bed b;

static void open_shards(void)
{
    bed_start(&b, &shards_service, "enrol = 'curated'");
    for (unsigned i = 0; i < 3; i++)
        layers[i] = bed_join(&b, i + 1, &voice_surfaces[VOICE_SHARDS], SPAN_VOICE);
}

/* Returns the blob's entry, or NULL. */
static const struct shards_held *hold(unsigned layer, uint64_t bytes, uint64_t until)
{
    const struct voice_available item = {layers[layer].index + 1, blob, bytes,
                                         BED_START_MS + until};

    bed_done(&b, bed_say(&b, &layers[layer], &item));
    return bed_entry(&b, SHARDS_AVAILABLE, &blob);
}

static void a_blob_is_listed_while_a_quorum_holds_it(void **state)
{
    const struct shards_held *held;

    (void)state;
    open_shards();
    hold(0, 100, 900000);
    bed_advance(&b, 200000); /* layers need not speak within one window */
    assert_int_equal(hold(1, 100, 300000)->until_ms, BED_START_MS + 300000);
    held = hold(2, 100, 500000);
    assert_true(held->until_ms == BED_START_MS + 500000 && held->of.n == 3 && held->bytes == 100);
    assert_int_equal(hold(0, 100, 0)->until_ms, BED_START_MS + 300000);
    assert_null(hold(1, 100, 0));
    bed_close(&b);
}

static void cheat_45_one_layer_neither_lists_nor_resizes_a_blob(void **state)
{
    (void)state;
    open_shards();
    assert_null(hold(0, 1, 9000));
    assert_null(hold(0, 1, 9000));
    assert_null(hold(1, 100, 9000));
    assert_non_null(hold(2, 100, 9000));
    assert_int_equal(hold(0, 1, 9000)->bytes, 100);
    bed_close(&b);
}

static void a_withdrawal_counts_whatever_size_it_states(void **state)
{
    (void)state;
    open_shards();
    hold(0, 100, 3000);
    hold(1, 100, 9000);
    hold(2, 100, 9000);
    assert_int_equal(hold(2, 0, 0)->until_ms, BED_START_MS + 3000);
    assert_null(hold(1, 7, 0));
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_blob_is_listed_while_a_quorum_holds_it),
        cmocka_unit_test(cheat_45_one_layer_neither_lists_nor_resizes_a_blob),
        cmocka_unit_test(a_withdrawal_counts_whatever_size_it_states),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
