/* blocks.c - the workloads of atelier, relay and tally (slots.h). A use is a slot. Strangers cannot
 * write here, so the careless one is a member, or the chain falls silent. */
#include "slots.h"

#include "lattice/backlog.h"
#include "tally/internal.h"

#define EARNED 1000u /* wei of a block */
#define FLOOD 600u   /* commands of a careless key */

/* The members that make a day's majority. */
static const struct mk_key *blocks_voter(struct run *r, unsigned i)
{
    return &r->c->keys[(r->day + i) % r->c->members];
}

/* --- atelier ---------------------------------------------------------------------------------- */

static void atelier_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_ATELIER);
}

static void atelier_take(struct run *r, struct mk_exhibit e)
{
    run_must(r, slots_send(r, run_member(r),
                           &(struct atelier_command){atelier_command_Take, .u.take = {e.pointer}},
                           &e, 1));
}

static uint64_t atelier_list_order(struct run *r, const struct evm_account *wallet)
{
    const struct atelier_content *c = &slots_plan()->atelier;
    const uint64_t slot = slots_next(r);
    const struct evm_tx tx = {
        .type = EVM_TX_DYNAMIC_FEE, .chain_id = 1, .nonce = slot, .gas = 21000, .max_fee = 7};
    const struct unseal_order order = {evm_tx_signed(&tx, wallet, &r->scratch)};

    atelier_take(r, slots_commit(r, &c->unseal, &unseal_evidence,
                                 &(struct unseal_pool){slot, .orders = {&order, 1}}));
    atelier_take(r, slots_commit(r, &c->offer, &offer_evidence, &(struct offer_outcome){slot}));
    return slot;
}

static int atelier_build(struct run *r, const struct mk_key *member, uint64_t slot, uint64_t number)
{
    struct atelier_command c = {atelier_command_Built,
                                .u.built = {slot, .number = number, .kept = MK_BYTES("\1", 1)}};

    return slots_sign(r, member, &c);
}

static void atelier_use(struct run *r, unsigned n)
{
    const struct evm_account wallet = slots_account(run_serial(r));

    for (unsigned i = 0; i < n; i++) {
        const uint64_t slot = atelier_list_order(r, &wallet);
        const struct atelier_candidate *c;

        for (unsigned k = 0; k < 2; k++)
            run_must(r, atelier_build(r, blocks_voter(r, k), slot, slot));
        c = slots_item(r, ATELIER_CANDIDATES);
        run_expect(r, c->orders.n == 1, "an order is not in the block");
    }
    atelier_list_order(r, &wallet); /* one that is not built in time */
    slots_turn(r, 1);
    slots_item(r, ATELIER_CANDIDATES);
}

/* A member builds one block after another, also for the slots of a wrong clock. */
static void atelier_careless(struct run *r)
{
    const struct evm_account wallet = slots_account(run_serial(r));
    const uint64_t slot = atelier_list_order(r, &wallet);

    for (unsigned i = 0; i < FLOOD; i++)
        atelier_build(r, &r->c->keys[0], i % 2 == 0 ? slot : slots_wrong(r), i);
}

const struct workload atelier_workload = {SLOTS_WORKLOAD(atelier, NULL)};

/* --- relay ------------------------------------------------------------------------------------ */

static void relay_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_RELAY);
}

static struct mk_exhibit blocks_candidate(struct run *r)
{
    return slots_commit(r, &slots_plan()->relay.atelier, &atelier_evidence,
                        &(struct atelier_candidate){slots_next(r), .earned = EARNED});
}

static struct mk_evidence_pointer relay_take(struct run *r)
{
    const struct mk_exhibit e = blocks_candidate(r);

    run_must(r,
             slots_send(r, run_member(r),
                        &(struct relay_command){relay_command_Take, .u.take = {e.pointer}}, &e, 1));
    return e.pointer;
}

static int relay_ack(struct run *r, const struct evm_account *by, uint64_t slot,
                     const struct mk_id *commit)
{
    struct relay_command c = {relay_command_Ack, .u.ack = {slot, {{(uint8_t)r->day, 1}}}};
    const struct evm_word digest = relay_ack_digest(1, &c.u.ack, commit);

    mk_evm_sign(c.u.ack.signature.b, by->key, digest.b);
    return slots_send(r, run_member(r), &c, NULL, 0);
}

static void relay_use(struct run *r, unsigned n)
{
    const struct evm_account proposer = slots_account(SLOTS_PROPOSER);

    for (unsigned i = 0; i < n; i++) {
        const struct mk_evidence_pointer candidate = relay_take(r);

        run_must(r, relay_ack(r, &proposer, candidate.clock, &candidate.commit));
        slots_item(r, RELAY_ACCEPTED);
    }
    relay_take(r); /* one that the proposer does not take */
}

/* The proposer's clock is wrong, for longer than the backlog lasts. */
static void relay_careless(struct run *r)
{
    const struct evm_account proposer = slots_account(SLOTS_PROPOSER);

    for (unsigned i = 0; i < LATTICE_BACKLOG_MAX + 8; i++) {
        const struct mk_evidence_pointer candidate = relay_take(r);

        relay_ack(r, &proposer, slots_wrong(r), &candidate.commit);
    }
}

static int relay_add_slot(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    relay_take(r);
    return 0;
}

static const struct fill relay_fills[] = {{"unfinished_slots", relay_add_slot}, {0}};

const struct workload relay_workload = {SLOTS_WORKLOAD(relay, relay_fills)};

/* --- tally ------------------------------------------------------------------------------------ */

static void tally_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_TALLY);
}

static uint64_t tally_take(struct run *r)
{
    const struct mk_exhibit candidate = blocks_candidate(r);
    const struct mk_exhibit e[] = {
        candidate, slots_commit(r, &slots_plan()->tally.relay, &relay_evidence,
                                &(struct relay_accepted){candidate.pointer.clock, candidate.pointer,
                                                         .payee = {{(uint8_t)r->day, 1}}})};

    run_must(r, slots_send(r, run_member(r),
                           &(struct tally_command){tally_command_Take,
                                                   .u.take = {e[0].pointer, e[1].pointer}},
                           e, MK_COUNT(e)));
    return candidate.pointer.clock;
}

static int tally_see(struct run *r, const struct mk_key *member, uint64_t slot, evm_wei earned)
{
    struct tally_command c = {tally_command_Seen, .u.seen = {slot, 0, evm_word_of(slot), earned}};

    return slots_sign(r, member, &c);
}

static void tally_use(struct run *r, unsigned n)
{
    const struct lattice_plan *p = slots_plan();

    for (unsigned i = 0; i < n; i++) {
        struct tally_command c = {tally_command_Attest, .u.attest = {tally_take(r)}};
        struct evm_word digest;

        for (unsigned k = 0; k < 2; k++)
            run_must(r, tally_see(r, blocks_voter(r, k), c.u.attest.slot, EARNED));
        digest = tally_refund_digest(&p->tally, slots_item(r, TALLY_REFUNDS));
        for (unsigned k = 0; k < p->tally.threshold; k++) {
            mk_evm_sign(c.u.attest.signature.b,
                        p->seats[LATTICE_TALLY][(r->day + k) % LATTICE_PLAN_MEMBERS].secret,
                        digest.b);
            run_must(r, slots_send(r, blocks_voter(r, k), &c, NULL, 0));
        }
        slots_item(r, TALLY_ATTESTATIONS);
    }
    run_must(r, tally_see(r, blocks_voter(r, 0), tally_take(r), EARNED)); /* only one sees it */
}

/* For longer than the backlog lasts, one member sees blocks that the others do not. */
static void tally_careless(struct run *r)
{
    for (unsigned i = 0; i < LATTICE_BACKLOG_MAX + 8; i++) {
        tally_see(r, &r->c->keys[0], tally_take(r), EARNED + i);
        tally_see(r, &r->c->keys[0], slots_wrong(r), EARNED);
    }
}

static int tally_add_slot(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    tally_take(r);
    return 0;
}

static const struct fill tally_fills[] = {{"unfinished_slots", tally_add_slot}, {0}};

const struct workload tally_workload = {SLOTS_WORKLOAD(tally, tally_fills)};
