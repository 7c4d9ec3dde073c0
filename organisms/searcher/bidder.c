/* bidder.c - seals and sends bids, and commits an intent for each that `offer` has taken.
 *
 * If the answer is lost, or the bot dies before its intent, the stream `bids` still names the bid
 * after the close, and the intent follows from there. That of a shuffled bid always does. */
#include "offer/bid.h"
#include "searcher/bot.h"

#include <mosaik/refusal.h>

#include <inttypes.h>

#define BIDS_KEPT 256u

static const struct mk_evidence_surface bids_evidence = {&offer_surfaces[OFFER_BIDS], "slot"};

/** The bid that is on its way. */
struct flight {
    struct mk_exec exec;
    struct searcher_intent intent;
    evm_wei pay;
};

struct searcher_bidder {
    struct searcher_bot *bot;
    struct mk_bond *bond;
    struct lattice_input *bids;
    uint64_t slot, version; /* of the last offer, and of the last bid in that slot */
    bool wanted;            /* that offer has not been sent */
    bool standing;          /* the auction may hold a bid */
    evm_wei pay;
    struct offer_bundle bundle; /* without transactions: a withdrawal */
    struct mk_arena arena;
    struct flight flight;
    bool flying;
    struct lattice_proposal intend;
    uint64_t compared; /* the last slot whose `bids` agree with the intents */
};

static void bidder_taken(struct searcher_bidder *d, const struct flight *f)
{
    struct searcher_bot *b = d->bot;

    if (f->pay == 0)
        mk_host_log(b->base.host, "slot %" PRIu64 ": withdrew the bid", f->intent.slot);
    else
        mk_host_log(b->base.host, "slot %" PRIu64 ": bid %s wei, version %" PRIu64, f->intent.slot,
                    SEARCHER_WEI(f->pay), f->intent.version);
    lattice_propose_value(&d->bot->base, &d->intend, &searcher_intent_type, &f->intent);
}

static void bidder_refused(struct searcher_bidder *d, uint64_t slot, const struct mk_fault *why)
{
    const bool twin = mk_fault_is(why, "version");

    if (slot == d->bot->round.slot)
        d->bot->round.end = SEARCHER_REFUSED;
    searcher_trouble(d->bot, "bid: %s%s", why->text,
                     twin ? "; another bot runs with this node's key" : "");
}

static void bidder_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    static const struct mk_fault unreached = {"the lattice's `offer` is not reached"};
    struct searcher_bidder *d = mk_container_of(x, struct searcher_bidder, flight.exec);

    (void)outcome;
    d->flying = false;
    if (status == 0)
        bidder_taken(d, &d->flight);
    else
        bidder_refused(d, d->flight.intent.slot, fault != NULL ? fault : &unreached);
    lattice_wake(&d->bot->base);
}

static void bidder_launch(struct searcher_bidder *d, const struct offer_bid *bid)
{
    struct flight *f = &d->flight;
    struct mk_buf command = {0};
    int rv;

    d->flying = true;
    *f = (struct flight){{bidder_answered}, {bid->slot, .version = bid->version}, d->pay};
    f->intent.bid = offer_bid_id(&d->bot->machine->content.offer.deployment, bid);
    d->standing = bid->sealed.some;
    if (d->standing) {
        f->intent.bundle = mk_hash(bid->sealed.v.bundle);
        d->bot->round.end = SEARCHER_BID;
    }
    offer_bid_put(&command, bid);
    rv = mk_execute(d->bond, &f->exec, mk_buf_bytes(&command), MK_STEP_RELIABLE, d->bot->pool_ms);
    if (rv != 0)
        bidder_answered(&f->exec, rv, NULL, NULL);
    mk_buf_done(&command);
}

static void bidder_send(struct searcher_bidder *d)
{
    struct searcher_bot *b = d->bot;
    const struct offer_bidder me = {b->base.loop,
                                    {.network = mk_host_network(b->base.host)},
                                    b->machine->content.offer.deployment,
                                    &b->offer};
    const struct offer_bundle *bundle = d->bundle.txs.n > 0 ? &d->bundle : NULL;
    struct mk_fault fault = {"loss: limit reached"};
    struct offer_bid bid;

    d->wanted = false;
    if ((bundle != NULL && searcher_loss_reached(b->machine, d->slot)) ||
        offer_bid_make(&bid, &me, d->slot, ++d->version, d->pay, bundle, &d->arena, &fault) != 0) {
        bidder_refused(d, d->slot, &fault);
        searcher_bidder_offer(d, 0, NULL);
        return;
    }
    bidder_launch(d, &bid);
}

void searcher_bidder_offer(struct searcher_bidder *d, evm_wei pay,
                           const struct offer_bundle *bundle)
{
    if (bundle != NULL && !searcher_life_allows(d->bot)) {
        d->bot->round.end = SEARCHER_REFUSED;
        bundle = NULL;
        pay = 0;
    }
    if (d->bot->shuffle != NULL) {
        searcher_shuffle_offer(d->bot->shuffle, pay, bundle);
        return;
    }
    if (d->slot != d->bot->round.slot) {
        d->slot = d->bot->round.slot;
        d->version = 0;
        d->standing = false;
    }
    mk_arena_done(&d->arena);
    d->bundle = (struct offer_bundle){0};
    if (bundle != NULL)
        mk_datum_copy(&d->bundle, &offer_bundle_type, bundle, &d->arena);
    d->pay = pay;
    d->wanted = bundle != NULL || d->standing;
    lattice_wake(&d->bot->base);
}

/** Commits the intent that a slot's `bids` shows and the machine lacks. */
static void bidder_compare(struct searcher_bidder *d, const struct offer_bids *bids)
{
    const struct searcher_bot *b = d->bot;
    const struct searcher_intent *last = &b->machine->last.intent;
    struct mk_bytes observation;

    for (size_t i = 0; bids->slot >= last->slot && i < bids->bids.n; i++) {
        const struct offer_entry *e = &bids->bids.v[i];

        if ((mk_peer_eq(&e->searcher, mk_host_peer(b->base.host)) ||
             searcher_shuffle_owns(b, bids->slot, &e->bid)) &&
            !mk_id_eq(&e->bid, &last->bid) && !b->settings.shadow &&
            lattice_find(mk_host_surfaces(b->base.host), SEARCHER_OBSERVATIONS, bids->slot,
                         &observation) != 0) {
            mk_host_log(b->base.host, "slot %" PRIu64 ": found its bid in `bids`", bids->slot);
            lattice_propose_value(
                &d->bot->base, &d->intend, &searcher_intent_type,
                &(struct searcher_intent){bids->slot, e->bid, e->bundle,
                                          bids->slot == last->slot ? last->version + 1 : 1});
            return;
        }
    }
}

static bool bidder_is_idle(const struct searcher_bidder *d)
{
    return !d->flying && !d->intend.sending;
}

bool searcher_bidder_settled(const struct searcher_bidder *d, uint64_t slot)
{
    return d->compared >= slot && !d->intend.sending;
}

void searcher_bidder_step(struct searcher_bidder *d)
{
    struct searcher_bot *b = d->bot;
    const struct lattice_item *item = NULL;

    searcher_log_refusal(b, &d->intend, "Intend");
    while (bidder_is_idle(d) && (item = lattice_input_next(d->bids, item)) != NULL) {
        if (item->slot <= d->compared)
            continue;
        d->compared = item->slot;
        b->skew_ms = (int64_t)(item->came_ms -
                               lattice_time_ms(&b->base.clock, item->slot, b->offer.close_ms));
        bidder_compare(d, item->value);
    }
    if (d->wanted && d->slot == b->round.slot && bidder_is_idle(d) && searcher_round_observe(b))
        bidder_send(d);
}

int searcher_bidder_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    const struct lattice_source *offer = &b->machine->content.offer;
    struct searcher_bidder *d = b->bidder = mk_arena_take(&b->base.arena, sizeof *d);

    d->bot = b;
    d->bids = lattice_follow(&b->base, offer, &bids_evidence, BIDS_KEPT);
    return lattice_source_bond(mk_host_network(b->base.host), &d->bond, offer, "offer", reterr);
}

void searcher_bidder_close(struct searcher_bidder *d)
{
    if (d->flying)
        mk_exec_abandon(&d->flight.exec);
    mk_bond_close(d->bond);
    mk_arena_done(&d->arena);
}
