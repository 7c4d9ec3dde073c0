/* searcher.c - the searcher's workload (slots.h): slots are observed, bid for, reported and
 * refunded. */
#include "slots.h"

#include "searcher/machine.h"

#define GAIN 1000 /* wei of a bid that lands */

#define SEARCHER_SEND(r, evidence, n, Variant, ...) \
    slots_send(r, run_member(r),                    \
               &(struct searcher_command){searcher_command_##Variant, {__VA_ARGS__}}, evidence, n)

static const struct searcher_machine *searcher_books(struct run *r)
{
    return lattice_machine_of(run_machine(r));
}

/* The sources keep their ids, and the plan's operator vouches for them. */
static void searcher_edit(struct mk_buf *text)
{
    struct coa_example example;
    const struct searcher_content *c;

    assert_int_equal(coa_example_open(&example, &searcher_service, NULL, NULL), 0);
    c = example.start.content;
    for (unsigned i = 0; i < 3; i++)
        run_edit(text, MK_HEX(&c->offer.operator), MK_HEX(&slots_plan()->operator_.peer));
    coa_example_done(&example);
}

static struct searcher_intent searcher_bid(struct run *r)
{
    const struct searcher_intent intent = {slots_next(r), run_fresh_id(r), run_fresh_id(r), 1};

    run_must(r, SEARCHER_SEND(r, NULL, 0, Observe, .observe = {intent.slot}));
    run_must(r, SEARCHER_SEND(r, NULL, 0, Intend, .intend = intent));
    return intent;
}

static void searcher_report(struct run *r, uint64_t slot, struct mk_id winner)
{
    const struct mk_exhibit e =
        slots_commit(r, &searcher_books(r)->content.offer, &offer_evidence,
                     &(struct offer_outcome){slot, .winner = {true, {winner}}});

    run_must(r, SEARCHER_SEND(r, &e, 1, Report,
                              .report = {slot, .gain = GAIN, .outcome = {true, e.pointer}}));
}

static void searcher_refund(struct run *r, uint64_t slot)
{
    const struct mk_exhibit e = slots_commit(r, &searcher_books(r)->content.tally, &tally_evidence,
                                             &(struct tally_refund){slot});

    run_must(r, SEARCHER_SEND(r, &e, 1, Report, .report = {slot, .refund = {true, e.pointer}}));
}

/* Every other bid wins. */
static void searcher_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const struct searcher_intent intent = searcher_bid(r);
        const mk_i128_d before = searcher_books(r)->last.gain;
        const bool wins = i % 2 == 0;

        searcher_report(r, intent.slot, wins ? intent.bid : run_fresh_id(r));
        if (wins)
            searcher_refund(r, intent.slot);
        run_expect(r, searcher_books(r)->last.gain == before + (wins ? GAIN : 0),
                   "a gain was not booked");
    }
    run_must(r, SEARCHER_SEND(r, NULL, 0, Spend, .spend = {false, GAIN / 2, run_fresh_id(r)}));
}

/* Only the bot writes its books, so a stranger gets nothing in. */
static void searcher_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < 600; i++)
        slots_send(
            r, key,
            &(struct searcher_command){searcher_command_Observe, .u.observe = {slots_wrong(r)}},
            NULL, 0);
}

static int searcher_add_bid(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    searcher_bid(r);
    return 0;
}

static const struct fill fills[] = {
    {"open_bids", searcher_add_bid, .slow = true},
    {"outcomes", .slow = true},
    {0},
};

const struct workload searcher_workload = {SLOTS_WORKLOAD(searcher, fills), .alone = true};
