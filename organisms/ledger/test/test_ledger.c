/* test_ledger.c - the ledger's rules. Cheats are numbered as in spec/society.md. */
#include "span/test/bed.h"

#include "ledger/ledger.h"
#include "society/test/lattices.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_lattice_has_its_own_sums),
        cmocka_unit_test(cheat_43_a_slot_is_paid_twice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
