/* sealed.c - the workloads of zipnet, unseal and offer (slots.h). A use is a slot. */
#include "slots.h"

#include "lattice/machine.h"
#include "offer/bid.h"
#include "zipnet/internal.h"
#include "zipnet/round.h"

#define FLOOD 600u /* commands of a careless key */

static struct mk_env *sealed_entropy(struct run *r)
{
    return world_node(r->w, r->c->members);
}

/* --- zipnet ----------------------------------------------------------------------------------- */

#define CLIENTS 3u

static void zipnet_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_ZIPNET);
}

static struct zipnet_keyring zipnet_keyring_of(const struct mk_key *client)
{
    struct zipnet_keyring k = {{0}};

    memcpy(k.secret, client->peer.b, sizeof k.secret);
    return k;
}

static int zipnet_join_at(struct run *r, const struct mk_key *client, uint64_t slot)
{
    struct zipnet_command c = {zipnet_command_Join, .u.join = {slot}};

    mk_x25519(c.u.join.dh.b, zipnet_keyring_of(client).secret, NULL);
    return slots_sign(r, client, &c);
}

/* It joins in the round that the machine has last opened. */
static int zipnet_join(struct run *r, const struct mk_key *client)
{
    return zipnet_join_at(r, client,
                          zipnet_round_of(sim_committee_surfaces(r->c), &r->scratch).slot);
}

static void zipnet_open(struct run *r)
{
    slots_next(r);
    slots_turn(r, 0);
}

/* The plan's servers are not on this roster, so members answer for them once that is possible. */
static int zipnet_answer(struct run *r, unsigned i, uint64_t slot, struct mk_id aggregate,
                         struct mk_bytes sum)
{
    struct zipnet_command named = {zipnet_command_Partial, .u.partial = {slot, aggregate, sum}};
    struct zipnet_command moved = {zipnet_command_Moved,
                                   .u.moved = {slot, aggregate, (uint8_t)(i + 1), sum}};

    if (run_machine(r)->revision < ZIPNET_MOVES_SEATS)
        return slots_sign(r, &slots_plan()->members[i], &named);
    return slots_sign(r, &r->c->keys[i % r->c->members], &moved);
}

/* The first client has a message. Whoever else has joined stays silent. */
static void zipnet_round(struct run *r, struct zipnet_keyring *clients,
                         struct zipnet_keyring *servers, const struct mk_b32 *keys)
{
    const struct lattice_plan *p = slots_plan();
    const struct zipnet_round round = zipnet_round_of(sim_committee_surfaces(r->c), &r->scratch);
    const struct zipnet_frame f = zipnet_frame_of(&p->zipnet, run_deployment(r), &round);
    const struct mk_bytes message = run_filler(r, p->zipnet.payload);
    const size_t n = zipnet_sum_len(&p->zipnet), n_present = (round.clients.n + 7) / 8;
    uint8_t *sum = mk_arena_take(&r->scratch, n), *present = mk_arena_take(&r->scratch, n_present);
    struct zipnet_command c = {zipnet_command_Aggregate,
                               .u.aggregate = {f.slot, f.round, {present, n_present}, {sum, n}}};
    struct mk_buf part = {0};
    struct mk_id aggregate;

    for (unsigned i = 0; i < CLIENTS; i++) {
        const size_t at = zipnet_key_index(round.clients, &keys[i]);

        if (!run_expect(r, at < round.clients.n, "a client is not in the round"))
            break;
        present[at / 8] |= (uint8_t)(1u << at % 8);
        zipnet_envelope_put(&part, &f, &clients[i], i == 0 ? message.p : NULL);
        zipnet_xor(sum, mk_buf_bytes(&part));
        mk_buf_clear(&part);
    }
    run_must(r, slots_sign(r, &p->aggregator, &c));
    aggregate = lattice_record_id("zipnet", &f.deployment, &zipnet_aggregate_type, &c.u.aggregate);
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS && run_is_well(r); i++) {
        zipnet_partial_put(&part, &f, &servers[i], round.clients, MK_BYTES(present, n_present));
        run_must(r, zipnet_answer(r, i, f.slot, aggregate, mk_buf_bytes(&part)));
        mk_buf_clear(&part);
    }
    mk_buf_done(&part);
    run_expect(r, zipnet_broadcast_has(slots_item(r, ZIPNET_BROADCASTS), message),
               "a message was not broadcast");
}

/* The clients never leave, so their places must run out by themselves. */
static void zipnet_use(struct run *r, unsigned n)
{
    struct zipnet_keyring clients[CLIENTS], servers[LATTICE_PLAN_MEMBERS] = {{{0}}};
    struct mk_b32 keys[CLIENTS];

    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        memcpy(servers[i].secret, slots_plan()->seats[LATTICE_ZIPNET][i].secret,
               sizeof servers[i].secret);
    zipnet_open(r);
    for (unsigned i = 0; i < CLIENTS; i++) {
        clients[i] = zipnet_keyring_of(run_writer(r, i));
        mk_x25519(keys[i].b, clients[i].secret, NULL);
        run_must(r, zipnet_join(r, run_writer(r, i)));
    }
    for (unsigned i = 0; i < n && run_is_well(r); i++) {
        zipnet_open(r);
        zipnet_round(r, clients, servers, keys);
    }
    for (unsigned i = 0; i < CLIENTS; i++)
        zipnet_keyring_done(&clients[i]);
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        zipnet_keyring_done(&servers[i]);
}

static void zipnet_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < FLOOD; i++) {
        if (i % 100 == 0)
            zipnet_open(r);
        zipnet_join(r, key);
        zipnet_join_at(r, key, slots_wrong(r));
    }
}

static int zipnet_add_client(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    return zipnet_join(r, run_stranger(r));
}

/* It leaves again, and is only remembered. */
static int zipnet_add_past_client(struct run *r, const struct mk_key *writer)
{
    const struct mk_key *client = run_stranger(r);
    struct zipnet_command c = {.tag = zipnet_command_Leave};

    (void)writer;
    run_must(r, zipnet_join(r, client));
    mk_x25519(c.u.leave.dh.b, zipnet_keyring_of(client).secret, NULL);
    return slots_sign(r, client, &c);
}

static const struct fill zipnet_fills[] = {
    {"clients", zipnet_add_client, "max_clients = 16", "max_clients = 512"},
    {"past_clients", zipnet_add_past_client, .slow = true},
    {0},
};

const struct workload zipnet_workload = {SLOTS_WORKLOAD(zipnet, zipnet_fills)};

/* --- opening ---------------------------------------------------------------------------------- */

/* Two of the three seats open the ciphertexts; which two changes by the day. */
static void sealed_open(struct run *r, struct lattice_label label, const struct mk_bytes *sealed,
                        size_t n)
{
    const enum lattice_organism o = label.kind == LATTICE_ORDER ? LATTICE_UNSEAL : LATTICE_OFFER;
    struct mk_b32 *heads = mk_arena_take(&r->scratch, n * sizeof *heads);

    for (size_t i = 0; i < n; i++)
        memcpy(&heads[i], sealed[i].p, sizeof *heads);
    for (unsigned i = 0; i < 2; i++) {
        const unsigned seat = (r->day + i) % LATTICE_PLAN_MEMBERS;
        struct lattice_shares s;
        struct mk_scalar nonce;

        lattice_scalar_draw(sealed_entropy(r), &nonce);
        assert_int_equal(lattice_shares_make(&s, &slots_plan()->seats[o][seat], &label,
                                             (struct lattice_points){heads, n}, &nonce,
                                             &r->scratch),
                         0);
        run_must(r, slots_send(r, &r->c->keys[seat],
                               o == LATTICE_UNSEAL
                                   ? (const void *)&(struct unseal_command){unseal_command_Shares,
                                                                            .u.shares = s}
                                   : &(struct offer_command){offer_command_Shares, .u.shares = s},
                               NULL, 0));
    }
}

/* --- unseal ----------------------------------------------------------------------------------- */

static void unseal_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_UNSEAL);
}

static struct mk_bytes unseal_order(struct run *r, uint64_t slot)
{
    const struct unseal_content *c = &slots_plan()->unseal;
    struct mk_buf padded = {0}, sealed = {0};
    struct mk_bytes kept;

    lattice_pad(&padded, c->payload - LATTICE_SEAL_MORE, &unseal_order_type,
                &(struct unseal_order){run_filler(r, 100)});
    assert_int_equal(lattice_seal(sealed_entropy(r), &sealed, &c->key.public,
                                  &(struct lattice_label){*run_deployment(r), LATTICE_ORDER, slot},
                                  mk_buf_bytes(&padded)),
                     0);
    kept = mk_arena_bytes(&r->scratch, mk_buf_bytes(&sealed));
    mk_buf_done(&padded);
    mk_buf_done(&sealed);
    return kept;
}

static void unseal_take(struct run *r, uint64_t slot, struct mk_bytes order)
{
    const struct mk_exhibit e =
        slots_commit(r, &slots_plan()->unseal.zipnet, &zipnet_evidence,
                     &(struct zipnet_broadcast){slot, .items = {&order, 1}});

    run_must(r, slots_send(r, run_member(r),
                           &(struct unseal_command){unseal_command_Take, .u.take = {e.pointer}}, &e,
                           1));
}

static void unseal_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const uint64_t slot = slots_next(r);
        const struct mk_bytes order = unseal_order(r, slot);

        unseal_take(r, slot, order);
        sealed_open(r, (struct lattice_label){*run_deployment(r), LATTICE_ORDER, slot}, &order, 1);
        run_expect(r, ((const struct unseal_pool *)slots_item(r, UNSEAL_POOL))->orders.n == 1,
                   "an order was not opened");
    }
    slots_next(r); /* one for which no broadcast comes */
    slots_turn(r, 0);
    slots_item(r, UNSEAL_POOL);
}

/* Its orders are sealed for the slots of its own clock. Only one in ten is right, and is left
 * unopened. */
static void unseal_careless(struct run *r)
{
    for (unsigned i = 0; i < FLOOD / 3; i++) {
        const uint64_t slot = slots_next(r);

        unseal_take(r, slot, unseal_order(r, i % 10 == 0 ? slot : slots_wrong(r)));
    }
}

const struct workload unseal_workload = {SLOTS_WORKLOAD(unseal, NULL)};

/* --- offer ------------------------------------------------------------------------------------ */

static void offer_edit(struct mk_buf *text)
{
    slots_file(text, LATTICE_OFFER);
}

static int offer_bid_at(struct run *r, struct offer_sealed *ret, const struct mk_key *searcher,
                        uint64_t slot)
{
    const struct offer_bidder by = {
        sealed_entropy(r), {searcher}, *run_deployment(r), &slots_plan()->offer};
    struct offer_command c = {.tag = offer_command_Bid};

    assert_int_equal(offer_bid_make(&c.u.bid, &by, slot, run_serial(r), 1000,
                                    &(struct offer_bundle){0}, &r->scratch, NULL),
                     0);
    *ret = c.u.bid.sealed.v;
    return run_send(r, searcher, &c);
}

static uint64_t offer_open(struct run *r)
{
    const uint64_t slot = slots_next(r);

    slots_turn(r, 0);
    return slot;
}

/* Opening is the dearest thing in a year, so three auctions in four get no bid. */
static void offer_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct lattice_label label = {*run_deployment(r), LATTICE_PRICE, offer_open(r)};
        const bool bids = i % 4 == 0;
        const struct offer_outcome *outcome;
        struct offer_sealed bid;

        if (bids)
            run_must(r, offer_bid_at(r, &bid, run_writer(r, i), label.slot));
        slots_turn(r, 1);
        if (bids) {
            sealed_open(r, label, &bid.price, 1);
            label.kind = LATTICE_BUNDLE;
            sealed_open(r, label, &bid.bundle, 1);
        }
        outcome = slots_item(r, OFFER_OUTCOMES);
        run_expect(r, outcome->winner.some == bids, "the only bid did not win");
    }
}

static void offer_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);
    const uint64_t slot = offer_open(r);
    struct offer_sealed bid;

    for (unsigned i = 0; i < FLOOD / 3; i++)
        offer_bid_at(r, &bid, key, i % 2 == 0 ? slot : slots_wrong(r));
    run_must(r, offer_bid_at(r, &bid, run_writer(r, 0), slot));
}

static int offer_add_bid(struct run *r, const struct mk_key *writer)
{
    const struct lattice_machine *m = lattice_machine_of(run_machine(r));
    struct offer_sealed bid;

    (void)writer;
    return offer_bid_at(r, &bid, run_stranger(r), m->over ? offer_open(r) : m->slot);
}

static const struct fill offer_fills[] = {
    {"bids_of_slot", offer_add_bid, "max_bids = 16", "max_bids = 256"},
    {0},
};

const struct workload offer_workload = {SLOTS_WORKLOAD(offer, offer_fills)};
