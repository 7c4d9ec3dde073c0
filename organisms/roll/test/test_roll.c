/* test_roll.c - the roll's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "roll/roll.h"

static const struct mk_peer peer = {{7}};
static struct bed_member fabrics[3];
static struct bed b;

static void open_roll(void)
{
    bed_start(&b, &roll_service, "enrol = 'curated'");
    for (unsigned i = 0; i < 3; i++)
        fabrics[i] = bed_join(&b, i + 1, &fabric_surfaces[FABRIC_ATTESTED], SPAN_VOICE);
}

/* Returns the roll's card, or NULL. */
static const struct mk_score *vouch(unsigned fabric, uint16_t score, uint64_t until)
{
    const struct span_attested card = {fabrics[fabric].index + 1, peer, score,
                                       BED_START_MS + until};

    bed_done(&b, bed_say(&b, &fabrics[fabric], &card));
    return bed_entry(&b, FABRIC_SCORES, &peer);
}

static void a_card_is_what_the_quorum_gives(void **state)
{
    const struct mk_score *card;

    (void)state;
    open_roll();
    vouch(0, 10000, 3000);
    card = vouch(1, 5000, 9000);
    assert_true(card->score_bps == 5000 && card->valid_until_ms == BED_START_MS + 3000);
    card = vouch(2, 10000, 2000);
    assert_true(card->score_bps == 10000 && card->valid_until_ms == BED_START_MS + 2000);
    vouch(1, 5000, 9500);
    assert_int_equal(bed_length(&b, FABRIC_ATTESTED), 2);
    bed_advance(&b, 4000);
    assert_null(vouch(1, 5000, 9900));
    assert_int_equal(((const struct span_attested *)bed_item(&b, FABRIC_ATTESTED, 3))->score_bps,
                     0);
    bed_close(&b);
}

static void cheat_40_one_fabric_vouches_in_vain(void **state)
{
    (void)state;
    open_roll();
    assert_null(vouch(0, 10000, 9000));
    assert_null(vouch(0, 10000, 9001));
    bed_done(&b, bed_dismiss(&b, &b.operator_, &fabrics[0]));
    assert_null(vouch(1, 10000, 9000));
    assert_int_equal(bed_length(&b, FABRIC_ATTESTED), 0);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_card_is_what_the_quorum_gives),
        cmocka_unit_test(cheat_40_one_fabric_vouches_in_vain),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
