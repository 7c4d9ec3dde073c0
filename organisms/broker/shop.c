/* shop.c - selling and buying coupons (commands.h). Every command here may be sent twice. */
#include "broker/commands.h"
#include "broker/state.h"
#include "compute/commands.h"
#include "market/payments.h"
#include "threshold/threshold.h"
#include "typed.h"

#include <mosaik/clock.h>
#include <mosaik/collection.h>
#include <mosaik/files.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define COMMAND_MS 10000u
#define RETRY_NS (200 * MK_MS)
#define SHOP_LOT_MS 30000u
#define SELL_S 60u
#define BUY_S 86400u

#define SOLD_TABLE(F, S) F(S, mk_id, lot)
MK_STRUCT_DECLARE(broker_sold, SOLD_TABLE)
MK_STRUCT_DEFINE(broker_sold, "BrokerSold", SOLD_TABLE)
#define BOUGHT_TABLE(F, S) \
    F(S, mk_id, lot)       \
    F(S, mk_u16, coupons)  \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(broker_bought, BOUGHT_TABLE)
MK_STRUCT_DEFINE(broker_bought, "BrokerBought", BOUGHT_TABLE)

/* The options of `sell` and `buy`. */
struct deal {
    const struct mk_key *key;
    struct market_entry entry;
    uint64_t open_ms;
    struct mk_id lot;
    uint64_t closes;            /* of that lot; UINT64_MAX: none is chosen yet */
    struct compute_payer *rail; /* NULL: without --rail */
    struct evm_address payee;
};

int broker_shop_open(struct broker_shop *ret, struct broker_tool *b, struct mk_network *n,
                     const struct mk_key *key)
{
    int rv;

    *ret = (struct broker_shop){b, key};
    rv = broker_tool_bond(b, &ret->market, n, b->parts.market);
    return rv != 0 ? rv : broker_tool_bond(b, &ret->broker, n, b->parts.broker);
}

/* What a command that ended so must wait for; NULL if it is done or has failed for good. */
static const char *shop_obstacle(int rv, const struct mk_outcome *outcome,
                                 const struct mk_fault *fault)
{
    if (rv == 0)
        return outcome->answer.n == 0 ? "waiting for a worker to mint the coupons" : NULL;
    if (rv == MK_EREFUSED && mk_fault_is(fault, "unpaid"))
        return "waiting for the broker to see the purchase settled";
    if (rv == MK_EREFUSED && mk_fault_is(fault, MARKET_RULE_EARLY))
        return "waiting to open the sealed bid";
    return rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY
               ? "waiting for the committee"
               : NULL;
}

/* Sends a command until it has an answer. Pauses grow, since even refusals stand in the log. */
static int shop_execute(struct broker_tool *b, struct mk_outcome *ret, struct mk_bond *bond,
                        const struct mk_type *type, const void *value)
{
    const uint64_t began = mk_now(b->loop);
    struct mk_buf command = {0};
    uint64_t again = 0;
    const char *why = NULL;
    int rv;

    span_own_put(&command, type, value);
    do {
        if (mk_now(b->loop) >= again) {
            rv = mk_execute_wait(bond, ret, mk_buf_bytes(&command), MK_STEP_RELIABLE, COMMAND_MS,
                                 &b->tool->arena, &b->fault);
            why = shop_obstacle(rv, ret, &b->fault);
            if (why == NULL)
                break;
            again = mk_now(b->loop) + RETRY_NS + (mk_now(b->loop) - began) / 16;
        }
        rv = broker_tool_wait(b, why);
    } while (rv == 0);
    mk_buf_done(&command);
    return rv;
}

/* --- the market ------------------------------------------------------------------------------- */

/* After this, mk_bond_time() of the market is sure. */
static int shop_learn_time(struct broker_shop *s)
{
    struct mk_time now;

    return mk_bond_time_wait(s->market, &now, &market_surfaces[MARKET_ROUNDS], COMMAND_MS,
                             &s->b->fault);
}

int broker_shop_post(struct broker_shop *s, struct mk_id *ret_lot, struct market_entry offer,
                     uint64_t open_ms)
{
    struct broker_tool *b = s->b;
    const struct mk_reference *broker = &b->parts.broker->reference;
    struct market_command c = {
        market_command_Post,
        .u.post = {.units = offer.item, .reserve = offer.amount, .about = broker->deployment}};
    struct mk_outcome outcome;
    int rv;

    if (!mk_peer_eq(&s->key->peer, &broker->operator_.v))
        return mk_fault(&b->fault, MK_EINVALID, "--key: only the broker's operator sells coupons");
    mk_entropy(b->loop, &c.u.post.nonce, sizeof c.u.post.nonce);
    rv = shop_learn_time(s);
    c.u.post.closes = mk_bond_time(s->market).ms + open_ms;
    if (rv == 0)
        rv = shop_execute(b, &outcome, s->market, &market_command_type, &c);
    return rv != 0 ? rv : mk_decode(ret_lot, &mk_id_type, outcome.answer, NULL, &b->fault);
}

/* Waits for that step of the lot, which may be past, and may have left `rounds`. Of Cleared only
 * the awards are sure to be there. */
static int shop_event(struct broker_shop *s, struct market_step *ret, const struct mk_id *lot,
                      enum market_step_tag step)
{
    struct market_event e = {0};
    struct mk_feed *rounds = NULL;
    struct market_listing x;
    int rv;

    if (market_lookup(s->market, &x, lot, COMMAND_MS, &s->b->tool->arena) &&
        (step == market_step_Posted || x.state != market_state_Open)) {
        *ret = step == market_step_Posted
                   ? (struct market_step){step, .u.posted = x.posted}
                   : (struct market_step){step, .u.cleared.awards = x.awards};
        return 0;
    }
    rv = mk_feed_open(s->market, &rounds, &market_surfaces[MARKET_ROUNDS], NULL, NULL, NULL);
    while (rv == 0 && !(e.seq > 0 && e.event.tag == step && mk_id_eq(&e.lot, lot)))
        rv = broker_tool_next(s->b, &e, rounds, &market_event_type, "waiting for the lot to close");
    mk_feed_close(rounds);
    *ret = e.event;
    return rv;
}

/* Opening early would show the bid to the market's committee. */
static int shop_await_closing(struct broker_shop *s, const struct mk_id *lot)
{
    struct market_step step;
    int rv = shop_event(s, &step, lot, market_step_Posted);

    if (rv == 0)
        rv = shop_learn_time(s);
    while (rv == 0 && mk_bond_time(s->market).ms < step.u.posted.closes)
        rv = broker_tool_wait(s->b,
                              "waiting to open the sealed bid; stopping now would bench this key");
    return rv;
}

static int shop_tender(struct broker_shop *s, const struct mk_id *lot, struct market_entry bid,
                       bool sealed)
{
    const struct market_offer offer = {*lot, {&bid, 1}, market_salt(s->key, lot)};
    const struct market_command c = market_offer_command(&offer, &s->key->peer, sealed);
    struct mk_outcome outcome;

    return shop_execute(s->b, &outcome, s->market, &market_command_type, &c);
}

int broker_shop_bid(struct broker_shop *s, const struct mk_id *lots, size_t n,
                    struct market_entry bid)
{
    const struct market *terms = s->b->parts.market->organism->content;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = shop_tender(s, &lots[i], bid, terms->sealed);
    for (size_t i = 0; rv == 0 && terms->sealed && i < n; i++) {
        rv = shop_await_closing(s, &lots[i]);
        if (rv == 0)
            rv = shop_tender(s, &lots[i], bid, false);
    }
    return rv;
}

int broker_shop_award(struct broker_shop *s, struct market_award *ret, const struct mk_id *lot)
{
    struct market_step step;
    int rv = shop_event(s, &step, lot, market_step_Cleared);

    for (size_t i = 0; rv == 0 && i < step.u.cleared.awards.n; i++) {
        *ret = step.u.cleared.awards.v[i];
        if (mk_peer_eq(&ret->peer, &s->key->peer) && ret->quantity <= BROKER_BATCH_MAX)
            return 0;
    }
    return rv != 0 ? rv
                   : mk_fault(&s->b->fault, MK_ENOTFOUND,
                              "this key won nothing in that lot; bid more in the next");
}

/* Takes the lot if it suits the deal, and closes before the one that was taken so far. */
static void shop_consider(const struct broker_shop *s, struct deal *d, const struct mk_id *lot,
                          const struct market_posted *p)
{
    const struct broker_tool *b = s->b;
    const struct mk_reference *broker = &b->parts.broker->reference;
    bool wanted = coa_tool_has(b->tool, "--lot")
                      ? mk_id_eq(lot, &d->lot)
                      : p->closes > mk_bond_time(s->market).ms && p->reserve <= d->entry.amount;

    if (wanted && broker_sells(p, &broker->operator_.v, &broker->deployment) &&
        p->closes < d->closes) {
        d->closes = p->closes;
        d->lot = *lot;
    }
}

static void shop_search_lots(struct broker_shop *s, struct deal *d)
{
    struct mk_collection *lots = NULL;
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    bool listed =
        mk_collection_open(s->market, &lots, &market_all_surfaces[MARKET_LOTS], NULL, NULL) == 0 &&
        mk_collection_wait(lots, 0, COMMAND_MS, &s->b->fault) == 0;

    while (listed && mk_view_next(mk_collection_view(lots), &cursor, &key, &value)) {
        struct mk_arena arena = {0};
        const struct mk_id *lot = mk_decode_in(&arena, &mk_id_type, key);
        const struct market_listing *x = mk_decode_in(&arena, &market_listing_type, value);

        if (lot != NULL && x != NULL &&
            (x->state == market_state_Open || coa_tool_has(s->b->tool, "--lot")))
            shop_consider(s, d, lot, &x->posted);
        mk_arena_done(&arena);
    }
    mk_collection_close(lots);
}

static int shop_search_rounds(struct broker_shop *s, struct deal *d)
{
    struct broker_tool *b = s->b;
    struct market_terms terms = {0};
    struct market_event e = {0};
    struct mk_feed *rounds = NULL;
    const struct typed_call query = {&mk_unit_type, &(struct mk_unit){0}, &market_terms_type,
                                     &terms};
    int rv = coa_typed_query(s->market, query, COMMAND_MS, &b->fault);

    if (rv == 0)
        rv = mk_feed_open(s->market, &rounds, &market_surfaces[MARKET_ROUNDS], NULL, NULL, NULL);
    while (rv == 0 && e.seq < terms.events) {
        rv = broker_tool_next(b, &e, rounds, &market_event_type, "reading the market");
        if (rv == 0 && e.event.tag == market_step_Posted)
            shop_consider(s, d, &e.lot, &e.event.u.posted);
        if (rv == 0 && e.event.tag == market_step_Cleared && mk_id_eq(&e.lot, &d->lot) &&
            !coa_tool_has(b->tool, "--lot"))
            d->closes = UINT64_MAX; /* it was withdrawn */
    }
    mk_feed_close(rounds);
    return rv;
}

/* Chooses d->lot, or checks that the given one sells this broker's coupons. `rounds` also has lots
 * that ended before revision 1, and those that the member who was asked has not listed yet. */
static int shop_choose(struct broker_shop *s, struct deal *d)
{
    int rv = shop_learn_time(s);

    if (rv != 0)
        return rv;
    d->closes = UINT64_MAX;
    shop_search_lots(s, d);
    if (d->closes == UINT64_MAX)
        rv = shop_search_rounds(s, d);
    if (rv == 0 && d->closes == UINT64_MAX)
        rv = mk_fault(&s->b->fault, MK_ENOTFOUND,
                      "no lot of this broker's coupons fits --price or --lot; its operator posts "
                      "one with `coalition broker sell`");
    return rv;
}

/* --- the mint --------------------------------------------------------------------------------- */

int broker_shop_collect(struct broker_shop *s, struct broker_coupon *ret, size_t n,
                        const struct mk_id *lot, const struct mk_id *secret)
{
    struct broker_tool *b = s->b;
    struct mk_scalar blinds[BROKER_BATCH_MAX];
    struct mk_b32 blinded[BROKER_BATCH_MAX];
    struct broker_command c = {broker_command_Issue, .u.issue = {*lot, {blinded, n}}};
    struct mk_outcome outcome;
    struct broker_mint mint;
    int rv;

    for (size_t i = 0; i < n; i++) {
        mk_hkdf_sha256(ret[i].seed.b, sizeof ret[i].seed.b, MK_ID_BYTES(secret), MK_ID_BYTES(lot),
                       THRESHOLD_U16(i));
        threshold_hash(&mk_ristretto255, &blinds[i], "broker-blind",
                       THRESHOLD_PARTS(MK_ID_BYTES(secret), MK_ID_BYTES(lot), THRESHOLD_U16(i)));
        blinded[i] = broker_coupon_blind(&ret[i].seed, &blinds[i]);
    }
    lattice_record_sign((struct lattice_signer){s->key}, "broker",
                        &b->parts.broker->reference.deployment, &broker_issue_type, &c.u.issue);
    rv = shop_execute(b, &outcome, s->broker, &broker_command_type, &c);
    if (rv == 0)
        rv = mk_decode(&mint, &broker_mint_type, outcome.answer, &b->tool->arena, &b->fault);
    /* A key of its own for this buyer would mark the coupons, so the committee's check is not
     * enough. */
    if (rv == 0 && !broker_mint_verify(&b->parts.content->mint, c.u.issue.blinded, &mint))
        rv = mk_fault(&b->fault, MK_ESIGNATURE,
                      "the coupons were not made with the `mint` of the broker's file");
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = broker_coupon_finalize(&ret[i], &ret[i].seed, &blinds[i], &mint.evaluated.v[i]);
    mk_wipe(blinds, sizeof blinds);
    return rv;
}

/* --- the commands ----------------------------------------------------------------------------- */

/* A purchase's secret stays on disk until its coupons are, so that an interruption loses nothing.
 */
static int shop_keep_secret(struct broker_tool *b, struct mk_id *ret, const char *path)
{
    struct mk_buf file = {0};
    int rv = mk_files_read(b->loop, &file, path, MK_FILES_SECRET, sizeof *ret, &b->fault);

    if (rv == 0) {
        rv = mk_decode(ret, &mk_id_type, mk_buf_bytes(&file), NULL, &b->fault);
    } else if (rv == MK_ENOTFOUND) {
        mk_entropy(b->loop, ret, sizeof *ret);
        rv = mk_files_write(b->loop, path, MK_FILES_SECRET | MK_FILES_NEW, MK_ID_BYTES(ret),
                            &b->fault);
    }
    mk_buf_wipe(&file);
    return rv;
}

static int shop_fill_wallet(struct broker_shop *s, const struct mk_id *lot,
                            const struct market_award *award)
{
    struct broker_tool *b = s->b;
    struct broker_coupon coupons[BROKER_BATCH_MAX];
    const char *path = mk_arena_printf(&b->tool->arena, "%s/%s-%.16s.purchase", b->wallet.folder,
                                       MK_HEX(lot), MK_HEX(&award->peer));
    struct mk_id secret;
    int rv;

    rv = shop_keep_secret(b, &secret, path);
    if (rv == 0)
        rv = broker_shop_collect(s, coupons, award->quantity, lot, &secret);
    for (size_t i = 0; rv == 0 && i < award->quantity; i++)
        rv = broker_wallet_put(&b->wallet, &coupons[i], &b->fault);
    if (rv == 0)
        mk_files_remove(b->loop, path, 0);
    mk_wipe(coupons, sizeof coupons);
    mk_wipe(&secret, sizeof secret);
    return rv;
}

static struct market_party shop_party(const struct broker_shop *s, const struct deal *d)
{
    return (struct market_party){s->b->tool,   d->rail,
                                 s->market,    s->b->parts.market->organism->content,
                                 s->key->peer, d->lot};
}

static int shop_rail_result(struct broker_tool *b, const struct deal *d, int rv)
{
    return rv == 0 ? 0 : mk_fault_from(&b->fault, rv, &d->rail->fault, "%s", d->rail->fault.text);
}

static int shop_pay(struct broker_shop *s, const struct deal *d, const struct market_award *award)
{
    const struct market_party party = shop_party(s, d);
    struct compute_transfer paid;

    if (d->rail != NULL)
        return shop_rail_result(s->b, d, market_pay(&party, &paid, NULL, &d->payee));
    coa_tool_note(s->b->tool,
                  "won %u for %" PRIu64
                  " micro-dollars; pay the operator, who then runs `coalition market settle "
                  "FILE market --lot %s --with %s --key KEY`",
                  award->quantity, award->pays, MK_HEX(&d->lot), MK_HEX(&award->peer));
    return 0;
}

static int shop_collect_payments(struct broker_shop *s, const struct deal *d)
{
    const struct market_party party = shop_party(s, d);
    char address[EVM_ADDRESS_TEXT], dollars[EVM_AMOUNT_TEXT];
    uint64_t sum = 0;
    int rv;

    coa_tool_note(party.tool,
                  "buyers pay with --to %s; to go on after an interruption, run `coalition market "
                  "collect FILE market --lot %s --rail FILE --key KEY`",
                  evm_address_text(&d->rail->rail.account.address, address), MK_HEX(&d->lot));
    rv = market_collect(&party, &sum);
    if (rv == 0)
        coa_tool_note(party.tool, "$%s are settled", compute_dollars(sum, dollars));
    return shop_rail_result(s->b, d, rv);
}

static int shop_buy(struct broker_tool *b, void *deal)
{
    struct market_award award = {.pays = 0};
    struct deal *d = deal;
    struct broker_shop s;
    int rv = broker_shop_open(&s, b, b->tool->network, d->key);

    if (rv == 0)
        rv = shop_choose(&s, d);
    if (rv == 0 && coa_tool_has(b->tool, "--price")) {
        coa_tool_note(b->tool,
                      "bidding; to go on after an interruption, replace --price with --lot %s",
                      MK_HEX(&d->lot));
        rv = broker_shop_bid(&s, &d->lot, 1, d->entry);
    }
    if (rv == 0)
        rv = broker_shop_award(&s, &award, &d->lot);
    if (rv == 0 && award.pays > 0)
        rv = shop_pay(&s, d, &award);
    if (rv == 0)
        rv = shop_fill_wallet(&s, &d->lot, &award);
    if (rv == 0)
        coa_tool_say(b->tool, &broker_bought_type,
                     &(struct broker_bought){d->lot, award.quantity, award.pays});
    return rv;
}

/* A broker that does not answer must not keep its operator from posting a lot. */
static int shop_check_spent(struct broker_shop *s)
{
    struct mk_outcome outcome;
    uint64_t spent;

    if (mk_query_wait(
            s->broker, &outcome, mk_str_bytes(mk_str_of(broker_surfaces[BROKER_SPENT].name)),
            mk_bond_quick_read(s->broker), COMMAND_MS, &s->b->tool->arena, &s->b->fault) != 0 ||
        mk_decode(&spent, &mk_u64_type, outcome.answer, NULL, NULL) != 0 ||
        spent < BROKER_SPENT_MAX)
        return 0;
    return mk_fault(&s->b->fault, MK_EREFUSED, "full: %" PRIu64 " of %u coupons are spent; %s",
                    spent, BROKER_SPENT_MAX, BROKER_SPENT_REMEDY);
}

static int shop_sell(struct broker_tool *b, void *deal)
{
    struct deal *d = deal;
    struct broker_shop s;
    int rv = broker_shop_open(&s, b, b->tool->network, d->key);

    if (rv == 0)
        rv = shop_check_spent(&s);
    if (rv == 0)
        rv = broker_shop_post(&s, &d->lot, d->entry, d->open_ms);
    if (rv == 0)
        coa_tool_say(b->tool, &broker_sold_type, &(struct broker_sold){d->lot});
    return rv != 0 || d->rail == NULL ? rv : shop_collect_payments(&s, d);
}

/* It tries the rail first, since a winner who cannot pay is benched. Returns an exit status. */
static int shop_run(struct coa_tool *t, unsigned patience_s,
                    int (*run)(struct broker_tool *b, void *deal), struct deal d)
{
    struct compute_payer rail;
    uint64_t count;
    int rv, status;

    if (!coa_tool_has(t, "--rail"))
        return broker_tool_run(t, patience_s, run, &d);
    d.rail = &rail;
    rv = compute_payer_open(&rail, t->loop, coa_tool_word(t, "--rail", 0), t);
    if (rv == 0)
        rv = compute_payer_count(&rail, &count);
    status = rv == 0 ? broker_tool_run(t, patience_s, run, &d) : coa_tool_fail(t, rv, &rail.fault);
    compute_payer_close(&rail);
    return status;
}

static int shop_read_deal(struct coa_tool *t, struct deal *io)
{
    int status = coa_tool_value(t, "--count", 0, &mk_u16_type, &io->entry.item);

    if (status == 0 && (io->entry.item == 0 || io->entry.item > BROKER_BATCH_MAX))
        status = coa_tool_misuse(t, "--count is 1 to %u", BROKER_BATCH_MAX);
    if (status == 0)
        status = coa_tool_value(t, "--price", 0, &coa_microusd_type, &io->entry.amount);
    return status != 0 ? status : coa_tool_key(t, 0, &io->key);
}

int broker_command_sell(struct coa_tool *t)
{
    struct deal d = {.entry.item = BROKER_BATCH_MAX, .open_ms = SHOP_LOT_MS};
    int status = shop_read_deal(t, &d);

    if (status == 0)
        status = coa_tool_value(t, "--for", 0, &coa_ms_type, &d.open_ms);
    return status != 0 ? status : shop_run(t, SELL_S, shop_sell, d);
}

int broker_command_buy(struct coa_tool *t)
{
    struct deal d = {.entry.item = 1};
    int status = shop_read_deal(t, &d);

    if (status == 0 && !coa_tool_has(t, "--price") && !coa_tool_has(t, "--lot"))
        status = coa_tool_misuse(t, "give --price to bid, or --lot to go on after a bid");
    if (status == 0)
        status = coa_tool_value(t, "--lot", 0, &mk_id_type, &d.lot);
    if (status == 0 && coa_tool_has(t, "--rail") != coa_tool_has(t, "--to"))
        status = coa_tool_misuse(t, "give --rail together with --to, the operator's address");
    if (status == 0 && coa_tool_has(t, "--to"))
        status = compute_tool_payee(t, &d.payee);
    return status != 0 ? status : shop_run(t, BUY_S, shop_buy, d);
}
