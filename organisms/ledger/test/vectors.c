/* vectors.c - the section aggregates.ledger of society.json, played on the ledger's machine. */
#include "span/test/observers/lattices.h"
#include "span/test/observers/vectors.h"

#include "ledger/ledger.h"

#define ROWS_MAX 64u

static const struct mk_member_id *ledger_lattice(struct judge *j, json_t *row)
{
    return (const struct mk_member_id *)judge_fixed(j, row, "0", sizeof(struct mk_member_id));
}

static void ledger_observe(struct judge *j, struct bed *b, struct bed_member *tally, json_t *row)
{
    struct tally_payment v[ROWS_MAX];
    const struct tally_refund refund = {judge_unsigned(j, row, "1", UINT64_MAX),
                                        .payments = {v, vectors_count(j, row, "2", ROWS_MAX)}};

    for (size_t i = 0; i < refund.payments.n; i++) {
        const struct ledger_share *s =
            judge_datum(j, judge_item(j, row, "2", i), NULL, &ledger_share_type);

        v[i] = (struct tally_payment){s->account, s->amount};
    }
    bed_done(b, bed_say(b, tally, &refund));
}

static void ledger_close(void *b)
{
    bed_close(b);
}

static void ledger_play(struct judge *j, struct bed *b, json_t *c)
{
    struct mk_member_id lattices[ROWS_MAX + 1] = {{{1}}};
    struct bed_member tallies[SOCIETY_LATTICES_MAX];
    size_t n_refunds = vectors_count(j, c, "0", ROWS_MAX);
    unsigned n = 0, of[ROWS_MAX] = {0};

    for (size_t i = 0; i < n_refunds; i++) {
        lattices[n] = *ledger_lattice(j, judge_item(j, c, "0", i));
        while (memcmp(&lattices[of[i]], &lattices[n], sizeof lattices[n]) != 0)
            of[i]++;
        n += of[i] == n;
    }
    if (n > SOCIETY_LATTICES_MAX)
        judge_stop(j, c, "0", "a ledger has fewer lattices");
    lattices_start(b, &ledger_service, "", &tally_evidence, lattices, tallies, n > 0 ? n : 1);
    judge_defer(j, ledger_close, b);
    for (size_t i = 0; i < n_refunds; i++)
        ledger_observe(j, b, &tallies[of[i]], judge_item(j, c, "0", i));
}

static void ledger_same_shared(struct judge *j, struct bed *b, json_t *row)
{
    const struct society_at at = {*ledger_lattice(j, row), judge_unsigned(j, row, "1", UINT64_MAX)};
    const struct ledger_shared *got = bed_entry(b, LEDGER_SHARED, &at);

    if (got == NULL)
        judge_stop(j, row, "1", "the ledger lacks this slot");
    vectors_count(j, row, "2", got->shares.n);
    for (size_t i = 0; i < got->shares.n; i++) {
        const struct ledger_share *s = &got->shares.v[i];

        judge_same_bytes(j, judge_item(j, row, "2", i), "0",
                         MK_BYTES(&s->account, sizeof s->account));
        judge_same_integer(j, judge_item(j, row, "2", i), "1", (mk_i128_d)s->amount);
    }
}

static void ledger_same_balance(struct judge *j, struct bed *b, json_t *row)
{
    struct ledger_account key = {*ledger_lattice(j, row)};
    const struct ledger_balance *got;

    memcpy(&key.account, judge_fixed(j, row, "1", sizeof key.account), sizeof key.account);
    got = bed_entry(b, LEDGER_BALANCES, &key);
    judge_same_integer(j, row, "2", got != NULL ? (mk_i128_d)got->amount : -1);
}

static void ledger_section(struct judge *j, json_t *c)
{
    static struct bed b;
    size_t shared, balances;

    ledger_play(j, &b, c);
    shared = mk_map_count(mk_state_surfaces(b.replicas[0]), LEDGER_SHARED);
    balances = mk_map_count(mk_state_surfaces(b.replicas[0]), LEDGER_BALANCES);
    vectors_count(j, c, "1", shared);
    vectors_count(j, c, "2", balances);
    for (size_t i = 0; i < shared; i++)
        ledger_same_shared(j, &b, judge_item(j, c, "1", i));
    for (size_t i = 0; i < balances; i++)
        ledger_same_balance(j, &b, judge_item(j, c, "2", i));
}
JUDGE_SECTION("aggregates.ledger", NULL, ledger_section)
