/* shuffle.c - sends a slot's trade through zipnet, as an order of the next slot, in place of a bid.
 *
 *     the last offer before the close -> Intend -> one envelope in the next round
 *
 * zipnet lists its clients, so this one has a network handle and a key of its own, which last as
 * long as the process. The intent comes first: the machine then holds the trade to the limit on
 * losses, and a restarted bot reports it. */
#include "offer/bid.h"
#include "searcher/bot.h"
#include "unseal/wallet.h"

#include <inttypes.h>
#include <string.h>

struct searcher_shuffle {
    struct searcher_bot *bot;
    struct mk_network *network;
    struct mk_bond *bond;
    struct zipnet_client *client;
    struct searcher_intent intent; /* of the transaction that waits; slot 0: none does */
    struct mk_buf tx;
    bool proposed;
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

    if (status == 0)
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

static void shuffle_send(struct searcher_shuffle *s)
{
    struct mk_fault fault;

    shuffle_drop_letter(s);
    if (shuffle_seal(s, &s->letter, mk_buf_bytes(&s->tx), &fault) != 0)
        return; /* searcher_shuffle_check() has passed it */
    s->letter.letter.done = shuffle_sent;
    s->letter.letter.attempts_max = 1; /* its report looks at one block */
    if (zipnet_client_send(s->client, &s->letter.letter) == 0)
        s->letter_slot = s->intent.slot;
    else
        searcher_trouble(s->bot, "shuffle: %s", zipnet_client_status(s->client)->why.text);
}

int searcher_shuffle_check(struct searcher_shuffle *s, const struct offer_bundle *bundle,
                           struct mk_fault *reterr)
{
    struct unseal_letter letter = {0};
    struct mk_fault why;
    int rv;

    if (bundle->txs.n == 0)
        return 0;
    if (bundle->txs.n > 1)
        return mk_fault(reterr, MK_ELIMIT,
                        "shuffle: orders land one by one, so a bundle must be one transaction");
    rv = shuffle_seal(s, &letter, bundle->txs.v[0], &why);
    unseal_letter_done(&letter);
    return rv == 0 ? 0 : mk_fault(reterr, MK_ELIMIT, "shuffle: %.340s", why.text);
}

void searcher_shuffle_offer(struct searcher_shuffle *s, const struct offer_bundle *bundle)
{
    struct searcher_round *r = &s->bot->round;
    struct evm_word hash;

    s->intent = (struct searcher_intent){0};
    s->proposed = false;
    if (bundle == NULL)
        return;
    hash = evm_tx_hash(bundle->txs.v[0]);
    s->intent = (struct searcher_intent){r->slot, .version = SEARCHER_SHUFFLED};
    memcpy(s->intent.bid.b, hash.b, sizeof hash.b);
    s->intent.bundle = s->intent.bid;
    mk_buf_clear(&s->tx);
    mk_buf_put(&s->tx, bundle->txs.v[0].p, bundle->txs.v[0].n);
    r->end = SEARCHER_BID;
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
    if (!s->proposed) {
        s->proposed = true;
        lattice_propose_value(&b->base, &s->intend, &searcher_intent_type, &s->intent);
        return;
    }
    if (b->machine->last.intent.slot == s->intent.slot)
        shuffle_send(s);
    s->intent.slot = 0;
}

int searcher_shuffle_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_shuffle *s = b->shuffle = mk_arena_take(&b->base.arena, sizeof *s);
    const struct mk_network_options o = {.hints = b->zipnet_contacts.v,
                                         .n_hints = b->zipnet_contacts.n};
    int rv = mk_network_open(b->base.loop, &s->network, &o, reterr);

    s->bot = b;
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
}
