/* test_ledger.c - the ledger's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "ledger/ledger.h"
#include "span/test/observers/lattices.h"

#include <stdio.h>

static const struct mk_member_id lattices[2] = {{{0xa1}}, {{0xa2}}};
static struct bed_member tallies[2];
static struct bed b;

/* Pays one account twice in a slot, and returns its balance on that lattice. */
static mk_u128_d pay(unsigned lattice, uint64_t slot, mk_u128_d amount)
{
    const struct tally_payment payments[] = {{{{7}}, amount}, {{{5}}, 1}, {{{7}}, amount}};
    const struct tally_refund refund = {slot, .payments = {payments, 3}};
    const struct ledger_account account = {lattices[lattice], {{7}}};

    bed_done(&b, bed_say(&b, &tallies[lattice], &refund));
    return ((const struct ledger_balance *)bed_entry(&b, LEDGER_BALANCES, &account))->amount;
}

static void each_lattice_has_its_own_sums(void **state)
{
    const struct ledger_shared *row;

    (void)state;
    lattices_start(&b, &ledger_service, "", &tally_evidence, lattices, tallies, 2);
    assert_int_equal(pay(0, 9, 10), 20);
    assert_int_equal(pay(1, 9, 1), 2);
    assert_int_equal(pay(0, 8, 5), 30);
    row = bed_entry(&b, LEDGER_SHARED, &(struct society_at){lattices[0], 9});
    assert_true(row->shares.n == 2 && row->shares.v[1].amount == 20 && row->of.clock == 9);
    assert_true(pay(1, 10, ~(mk_u128_d)0) == ~(mk_u128_d)0);
    bed_close(&b);
}

static void cheat_43_a_slot_is_paid_twice(void **state)
{
    (void)state;
    lattices_start(&b, &ledger_service, "", &tally_evidence, lattices, tallies, 2);
    pay(0, 9, 10);
    assert_int_equal(pay(0, 9, 1000), 20);
    assert_int_equal(b.counts.late, 1);
    assert_int_equal(bed_length(&b, LEDGER_SHARED), 1);
    bed_close(&b);
}

/* --- credits ---------------------------------------------------------------------------------- */

static const struct lattice_origin origin = {{{0x1d}}, {{7}}, {{0xa1}}, 9, 2};
static struct bed_member credits[2];

static void open_unrevised(void)
{
    struct evm_address signers[3];
    char keys[256];

    for (uint8_t i = 0; i < 3; i++)
        assert_int_equal(mk_evm_address(signers[i].b, (const uint8_t[32]){i + 1}), 0);
    snprintf(keys, sizeof keys, "threshold = 2\nsigners = ['%s', '%s', '%s']", MK_HEX(&signers[0]),
             MK_HEX(&signers[1]), MK_HEX(&signers[2]));
    lattices_start_unrevised(&b, &ledger_service, keys, &tally_evidence, lattices, tallies, 2,
                             NULL);
    for (unsigned i = 0; i < 2; i++)
        credits[i] = bed_member(i + 1, tally_credits_evidence);
}

static void open_with_signers(void)
{
    open_unrevised();
    bed_revise(&b);
}

/* A leg of the intent lands on that lattice. Returns what signers sign. */
static struct evm_word credit(unsigned lattice, uint64_t slot, mk_u128_d amount)
{
    const struct tally_credit leg = {{{(uint8_t)lattice}}, amount, origin};
    const struct tally_release release = {slot, lattice + 1, .credits = {&leg, 1}};

    bed_done(&b, bed_say(&b, &credits[lattice], &release));
    return tally_release_digest(&release);
}

static int attest(uint8_t key, struct evm_word digest)
{
    struct ledger_command c = {ledger_command_Attest, .u.attest = {{lattices[1], 50}}};

    mk_evm_sign(c.u.attest.signature.b, (const uint8_t[32]){key}, digest.b);
    return bed_send(&b, &b.node, &ledger_command_type, &c);
}

static void a_credit_is_booked_once_under_its_origin(void **state)
{
    struct tally_payment escrow = {{{0xe5}}, 100, {tally_why_Order}};
    const struct ledger_balance *balance;
    const struct ledger_shared *row;

    (void)state;
    open_with_signers();
    memset(&escrow.why.u.order.tx, UINT8_MAX, sizeof escrow.why.u.order.tx);
    bed_done(&b, bed_say(&b, &tallies[1], &(struct tally_refund){50, .payments = {&escrow, 1}}));
    credit(1, 50, 100);
    credit(1, 50, 100);
    assert_int_equal(b.counts.late, 1);
    row = bed_entry(&b, LEDGER_SHARED, &(struct society_at){lattices[1], 50});
    assert_int_equal(row->shares.n, 0);
    balance = bed_entry(&b, LEDGER_BALANCES, &(struct ledger_account){lattices[1], origin.user});
    assert_int_equal(balance->amount, 100);

    /* The origin's own refund of that slot comes later, and still counts once. */
    assert_int_equal(pay(0, 9, 10), 20);
    assert_int_equal(pay(0, 9, 10), 20);
    row = bed_entry(&b, LEDGER_SHARED, &(struct society_at){lattices[0], 9});
    assert_true(row->shares.n == 2 && row->shares.v[1].amount == 120);
    bed_close(&b);
}

static void the_row_says_that_one_leg_of_two_has_landed(void **state)
{
    const struct ledger_intent *row;

    (void)state;
    open_with_signers();
    credit(1, 50, 100);
    row = bed_entry(&b, LEDGER_INTENTS, &origin.intent);
    assert_true(!row->complete && row->landed.n == 1 && row->landed.v[0].at.slot == 50);
    credit(0, 12, 0);
    row = bed_entry(&b, LEDGER_INTENTS, &origin.intent);
    assert_true(row->complete && row->landed.n == 2);
    bed_close(&b);
}

static void an_attestation_needs_a_threshold_of_distinct_signers(void **state)
{
    const struct ledger_attestation *x;
    const struct ledger_intent *row;
    struct evm_word digest = {{1}};

    (void)state;
    open_with_signers();
    bed_refused(&b, attest(1, digest), "at: no credits");
    digest = credit(1, 50, 100);
    bed_refused(&b, attest(4, digest), "by no signer");
    bed_refused(&b, attest(1, credit(0, 12, 5)), "by no signer");
    bed_done(&b, attest(1, digest));
    bed_refused(&b, attest(1, digest), "has signed");
    assert_int_equal(bed_length(&b, LEDGER_ATTESTATIONS), 0);
    bed_done(&b, attest(3, digest));
    bed_refused(&b, attest(2, digest), "at: no credits");
    x = bed_item(&b, LEDGER_ATTESTATIONS, 1);
    assert_true(x->signatures.n == 2 && x->release.slot == 50 && x->member.b[0] == 0xa2);
    row = bed_entry(&b, LEDGER_INTENTS, &origin.intent);
    assert_true(row->landed.v[0].attestation == 1 && row->landed.v[1].attestation == 0);
    assert_int_equal(bed_cap(&b, "unsigned_credits").used, 1);
    bed_close(&b);
}

static void credits_wait_for_revision_1(void **state)
{
    struct evm_word digest;

    (void)state;
    open_unrevised();
    digest = credit(1, 50, 100);
    bed_refused(&b, attest(1, digest), "need revision 1");
    bed_revise(&b);
    assert_non_null(bed_entry(&b, LEDGER_SHARED, &(struct society_at){lattices[0], 9}));
    bed_done(&b, attest(1, digest));
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_lattice_has_its_own_sums),
        cmocka_unit_test(cheat_43_a_slot_is_paid_twice),
        cmocka_unit_test(a_credit_is_booked_once_under_its_origin),
        cmocka_unit_test(the_row_says_that_one_leg_of_two_has_landed),
        cmocka_unit_test(an_attestation_needs_a_threshold_of_distinct_signers),
        cmocka_unit_test(credits_wait_for_revision_1),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
