/* shuffle.c - sends a slot's trade through zipnet, in the next slot's round.
 *
 *     if offer has `unseal`:  last offer -> this slot's outcome -> a sealed bid for the next
 * auction otherwise:              last offer -> Intend -> one transaction, as an order
 *
 * zipnet lists its clients, so this one has a network handle and a key of its own, which last as
 * long as the process.
 *
 * A bid's id follows from the account's secret and the slot. So even a restarted bot finds it in
 * offer's `bids`, and books it as any other bid (bidder.c). An order is in no such list, so its
 * intent comes first. */
#include "lattice/seal.h"
#include "offer/bid.h"
#include "searcher/bot.h"
#include "unseal/wallet.h"

#include <inttypes.h>
#include <string.h>

#define OUTCOMES_KEPT 2u

struct searcher_shuffle {
    struct searcher_bot *bot;
    struct mk_network *network;
    struct mk_bond *bond;
    struct zipnet_client *client;
    struct searcher_intent intent; /* of the transaction that waits; slot 0: none does */
    struct mk_buf tx;
    bool proposed;
    struct lattice_input *outcomes; /* NULL: the auction takes no shuffled bids */
    struct offer_bundle bundle;     /* that waits, in place of tx */
    evm_wei pay, letter_pay;
    struct mk_arena arena;
    struct lattice_proposal intend;
    struct unseal_letter letter;
    uint64_t letter_slot; /* of its intent; 0: no letter is on its way */
};

static void shuffle_drop_letter(struct searcher_shuffle *s)
{
    if (s->letter_slot != 0)
        zipnet_client_cancel(s->client, &s->letter.letter);
    unseal_letter_done(&s->letter);
    s->letter = (struct unseal_letter){0};
    s->letter_slot = 0;
}

static void shuffle_sent(struct zipnet_letter *letter, int status, uint64_t slot)
{
    struct searcher_shuffle *s = mk_container_of(letter, struct searcher_shuffle, letter.letter);

    if (status == 0 && s->outcomes != NULL)
        mk_host_log(s->bot->base.host, "slot %" PRIu64 ": bid %s wei through the shuffle",
                    s->letter_slot + 1, SEARCHER_WEI(s->letter_pay));
    else if (status == 0)
        mk_host_log(s->bot->base.host, "slot %" PRIu64 ": shuffled into slot %" PRIu64,
                    s->letter_slot, slot);
    else
        searcher_trouble(s->bot, "shuffle: the round lost the order (%s)",
                         zipnet_client_status(s->client)->why.text);
}

static int shuffle_seal(struct searcher_shuffle *s, struct unseal_letter *ret, struct mk_bytes tx,
                        struct mk_fault *reterr)
{
    struct searcher_bot *b = s->bot;

    return unseal_letter_init(ret, b->base.loop, &b->machine->content.unseal.deployment, &b->unseal,
                              &(struct unseal_order){tx}, reterr);
}

static void shuffle_send(struct searcher_shuffle *s, struct mk_bytes tx)
{
    struct mk_fault fault;

    shuffle_drop_letter(s);
    if (shuffle_seal(s, &s->letter, tx, &fault) != 0)
        return; /* searcher_shuffle_check() has passed it */
    s->letter.letter.done = shuffle_sent;
    s->letter.letter.attempts_max = 1; /* its report looks at one block */
    if (zipnet_client_send(s->client, &s->letter.letter) == 0)
        s->letter_slot = s->intent.slot;
    else
        searcher_trouble(s->bot, "shuffle: %s", zipnet_client_status(s->client)->why.text);
}

/* --- as a bid --------------------------------------------------------------------------------- */

static struct mk_b16 shuffle_nonce(const struct searcher_bot *b, uint64_t slot)
{
    struct mk_buf number = {0};
    struct mk_b16 nonce;
    struct mk_id hash;

    mk_buf_put_u64le(&number, slot);
    hash = mk_hash_many((const struct mk_bytes[]){mk_str_bytes(MK_STR("searcher.shuffled.v1")),
                                                  MK_BYTES(b->account.key, sizeof b->account.key),
                                                  MK_ID_BYTES(&b->machine->base.deployment),
                                                  mk_buf_bytes(&number)},
                        4);
    memcpy(nonce.b, hash.b, sizeof nonce.b);
    mk_buf_done(&number);
    return nonce;
}

bool searcher_shuffle_owns(const struct searcher_bot *b, uint64_t slot, const struct mk_id *bid)
{
    struct mk_b16 nonce;
    struct mk_id id;

    if (!b->offer.unseal.some)
        return false;
    nonce = shuffle_nonce(b, slot);
    id = offer_shuffled_id(&b->machine->content.offer.deployment, slot, &nonce);
    return mk_id_eq(&id, bid);
}

/* The orders that it followed are in an earlier block by then. */
static struct offer_bundle shuffle_next_bundle(const struct offer_bundle *bundle)
{
    return (struct offer_bundle){bundle->payee, bundle->txs};
}

static int shuffle_check_bid(const struct searcher_bot *b, const struct offer_bundle *bundle,
                             struct mk_fault *reterr)
{
    const struct offer_bundle next = shuffle_next_bundle(bundle);
    const size_t size = mk_encoded_len(&offer_bundle_type, &next) + LATTICE_PAD_MORE;
    const size_t room = offer_shuffled_room(&b->offer, b->unseal.payload);

    if (size <= room)
        return 0;
    return mk_fault(reterr, MK_ELIMIT,
                    "shuffle: the bundle has %zu bytes, and this lattice's messages leave %zu",
                    size, room);
}

static bool shuffle_names(const struct offer_bundle *bundle, const struct searcher_pool *pool)
{
    for (size_t i = 0; i < bundle->txs.n; i++) {
        if (memmem(bundle->txs.v[i].p, bundle->txs.v[i].n, pool->address, sizeof pool->address) !=
            NULL)
            return true;
    }
    return false;
}

/* A bundle that wins and then fails leaves its block without any. That would happen after the bot's
 * own win, which uses the same nonce, and probably after another's trade in the same pools. */
static bool shuffle_is_overtaken(const struct searcher_shuffle *s, const struct offer_outcome *o)
{
    const struct searcher_bot *b = s->bot;

    if (!o->winner.some)
        return false;
    for (size_t i = 0; i < b->settings.pools.n; i++) {
        if (shuffle_names(&s->bundle, &b->watched[i].pool) &&
            shuffle_names(&o->winner.v.bundle, &b->watched[i].pool))
            return true;
    }
    return searcher_shuffle_owns(b, o->slot, &o->winner.v.bid);
}

static void shuffle_send_bid(struct searcher_shuffle *s)
{
    struct searcher_bot *b = s->bot;
    const uint64_t slot = s->intent.slot + 1;
    const struct mk_b16 nonce = shuffle_nonce(b, slot);
    const struct offer_bidder me = {
        b->base.loop, .deployment = b->machine->content.offer.deployment, .content = &b->offer};
    struct mk_fault fault = {"loss: limit reached"};
    struct mk_bytes order;

    if (searcher_loss_reached(b->machine, slot) ||
        offer_shuffled_make(&order, &me, b->unseal.payload, slot, &nonce, s->pay, &s->bundle,
                            &s->arena, &fault) != 0) {
        searcher_trouble(b, "bid: %s", fault.text);
        return;
    }
    s->letter_pay = s->pay;
    shuffle_send(s, order);
}

static void shuffle_step_bid(struct searcher_shuffle *s)
{
    const struct lattice_item *outcome = lattice_input_find(s->outcomes, s->intent.slot);

    if (outcome == NULL)
        return;
    if (!shuffle_is_overtaken(s, outcome->value))
        shuffle_send_bid(s);
    s->intent.slot = 0;
}

/* --- the bot's calls -------------------------------------------------------------------------- */

int searcher_shuffle_check(struct searcher_shuffle *s, const struct offer_bundle *bundle,
                           struct mk_fault *reterr)
{
    struct unseal_letter letter = {0};
    struct mk_fault why;
    int rv;

    if (bundle->txs.n == 0)
        return 0;
    if (s->outcomes != NULL)
        return shuffle_check_bid(s->bot, bundle, reterr);
    if (bundle->txs.n > 1)
        return mk_fault(reterr, MK_ELIMIT,
                        "shuffle: orders land one by one, so a bundle must be one transaction "
                        "unless the lattice takes shuffled bids");
    rv = shuffle_seal(s, &letter, bundle->txs.v[0], &why);
    unseal_letter_done(&letter);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_ELIMIT, &why, "shuffle: %.340s", why.text);
}

void searcher_shuffle_offer(struct searcher_shuffle *s, evm_wei pay,
                            const struct offer_bundle *bundle)
{
    struct searcher_round *r = &s->bot->round;
    struct evm_word hash;

    s->intent = (struct searcher_intent){0};
    s->proposed = false;
    if (bundle == NULL)
        return;
    r->end = SEARCHER_BID;
    if (s->outcomes != NULL) {
        const struct offer_bundle next = shuffle_next_bundle(bundle);

        mk_arena_done(&s->arena);
        mk_datum_copy(&s->bundle, &offer_bundle_type, &next, &s->arena);
        s->intent.slot = r->slot;
        s->pay = pay;
        return;
    }
    hash = evm_tx_hash(bundle->txs.v[0]);
    s->intent = (struct searcher_intent){r->slot, .version = SEARCHER_SHUFFLED};
    memcpy(s->intent.bid.b, hash.b, sizeof hash.b);
    s->intent.bundle = s->intent.bid;
    mk_buf_clear(&s->tx);
    mk_buf_put(&s->tx, bundle->txs.v[0].p, bundle->txs.v[0].n);
}

void searcher_shuffle_step(struct searcher_shuffle *s)
{
    struct searcher_bot *b = s->bot;
    const uint64_t open = offer_open_slot(&b->offer, searcher_now_ms(b));

    searcher_log_refusal(b, &s->intend, "Intend");
    if (s->letter_slot != 0 && open > s->letter_slot + 1)
        shuffle_drop_letter(s);
    if (s->intent.slot == 0 || open != s->intent.slot + 1 || s->intend.sending)
        return;
    if (s->outcomes != NULL) {
        shuffle_step_bid(s);
        return;
    }
    if (!s->proposed) {
        s->proposed = true;
        lattice_propose_value(&b->base, &s->intend, &searcher_intent_type, &s->intent);
        return;
    }
    if (b->machine->last.intent.slot == s->intent.slot)
        shuffle_send(s, mk_buf_bytes(&s->tx));
    s->intent.slot = 0;
}

int searcher_shuffle_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_shuffle *s = b->shuffle = mk_arena_take(&b->base.arena, sizeof *s);
    const struct mk_network_options o = {.hints = b->zipnet_contacts.v,
                                         .n_hints = b->zipnet_contacts.n};
    int rv = mk_network_open(b->base.loop, &s->network, &o, reterr);

    s->bot = b;
    if (b->offer.unseal.some)
        s->outcomes =
            lattice_follow(&b->base, &b->machine->content.offer, &offer_evidence, OUTCOMES_KEPT);
    if (rv == 0)
        rv = lattice_source_bond(s->network, &s->bond, &b->zipnet_source, "zipnet", reterr);
    if (rv == 0)
        rv = zipnet_client_open(
            &s->client, &(struct zipnet_client_options){b->base.loop, s->bond, &b->zipnet}, reterr);
    return rv;
}

void searcher_shuffle_close(struct searcher_shuffle *s)
{
    shuffle_drop_letter(s);
    zipnet_client_close(s->client);
    mk_bond_close(s->bond);
    if (s->network != NULL)
        mk_network_close(s->network);
    mk_buf_done(&s->tx);
    mk_arena_done(&s->arena);
}
