/* rules.c - the market's four commands (market.h). Each refusal begins with a word that clients can
 * test for. */
#include "market/state.h"

#include <mosaik/standing.h>

#define AHEAD_MAX_MS (30 * COA_DAY_MS) /* of `closes` */

static int rules_check_bench(const struct market_machine *m, const struct span *s,
                             struct mk_apply *a)
{
    const struct market_benched *b = coa_table_find(&m->bench, mk_apply_sender(a));

    if (b == NULL || b->until <= span_now(s))
        return 0;
    return mk_refuse(
        a,
        "benched: this peer left an envelope unopened or an award unpaid, and may return at %llu",
        (unsigned long long)b->until);
}

static int rules_post(struct market_machine *m, struct span *s, struct mk_apply *a,
                      const struct mk_id *id, const struct market_post *p)
{
    const struct market_lot lot = {
        *id,
        {*mk_apply_sender(a), p->reverse, p->units, p->reserve, p->closes, p->about},
        MARKET_BIDDING,
        p->closes};
    const char *rule = market_lot_rule(m->content.clearing, &lot.posted);
    uint64_t now = span_now(s),
             ahead_max = m->cadence_ms > 0 ? AHEAD_MAX_MS / m->cadence_ms : AHEAD_MAX_MS;

    if (coa_table_find(&m->over, id) != NULL)
        return 0; /* a retry */
    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    if (now == 0 && p->closes > ahead_max)
        return mk_refuse(a, "early: this market has no time yet; post the lot again");
    if (p->closes <= now || p->closes - now > ahead_max)
        return mk_refuse(a, "closes: it must lie within 30 days after now, which is %llu",
                         (unsigned long long)now);
    if (rules_check_bench(m, s, a) != 0)
        return MK_EREFUSED;
    if (!span_open(s, MK_ID_BYTES(id), lot.until))
        return mk_refuse(a, "full: %u lots are under way; try again later", SPAN_CASES_MAX);
    coa_table_put(&m->lots, &lot);
    society_publish(a, MARKET_ROUNDS,
                    &(struct market_event){0, *id, {market_step_Posted, .u.posted = lot.posted}});
    return 0;
}

/* --- bidding ---------------------------------------------------------------------------------- */

/* Takes an envelope, or a bid where the market is not sealed. */
static int rules_tender(struct market_machine *m, const struct span *s, struct mk_apply *a,
                        const struct market_lot *lot, struct market_tender tender)
{
    struct coa_range others = market_rows(&m->tenders, &lot->id);

    tender.lot = lot->id;
    tender.peer = *mk_apply_sender(a);
    tender.fresh_bps = SOCIETY_NEUTRAL_BPS;
    if (span_now(s) >= lot->posted.closes)
        return mk_refuse(a, "late: this lot closed at %llu",
                         (unsigned long long)lot->posted.closes);
    if (mk_peer_eq(&tender.peer, &lot->posted.poster))
        return mk_refuse(a, "poster: the poster may not bid on its own lot");
    if (rules_check_bench(m, s, a) != 0)
        return MK_EREFUSED;
    if (others.end - others.first >= MARKET_BIDS_MAX &&
        coa_table_find(&m->tenders, &tender) == NULL)
        return mk_refuse(a, "full: this lot has %u bids", MARKET_BIDS_MAX);
    coa_table_put(&m->tenders, &tender);
    return 0;
}

/* A peer that was benched since it sent the envelope may still open it. */
static int rules_open(struct market_machine *m, const struct span *s, struct mk_apply *a,
                      const struct market_lot *lot, const struct market_offer *bid)
{
    struct market_tender tender = {lot->id, *mk_apply_sender(a),
                                   market_digest(bid, mk_apply_sender(a)), true, bid->entries};
    const struct market_tender *envelope = coa_table_find(&m->tenders, &tender);

    if (span_now(s) < lot->posted.closes)
        return mk_refuse(a, "early: bids are sealed; send an envelope now, and open it at %llu",
                         (unsigned long long)lot->posted.closes);
    if (lot->phase > MARKET_OPENING || (lot->phase == MARKET_OPENING && span_now(s) >= lot->until))
        return mk_refuse(a, "late: the opening of this lot is over");
    if (envelope == NULL)
        return mk_refuse(a, "envelope: this peer sent none for this lot");
    if (!mk_id_eq(&envelope->digest, &tender.digest))
        return mk_refuse(a, "envelope: these entries and this salt are not what it holds");
    tender.fresh_bps = envelope->fresh_bps;
    coa_table_put(&m->tenders, &tender);
    return 0;
}

static int rules_bid(struct market_machine *m, const struct span *s, struct mk_apply *a,
                     const struct market_lot *lot, const struct market_offer *bid)
{
    const char *rule = market_entries_rule(&bid->entries);

    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    if (m->content.sealed)
        return rules_open(m, s, a, lot, bid);
    return rules_tender(m, s, a, lot,
                        (struct market_tender){.opened = true, .entries = bid->entries});
}

/* --- settling --------------------------------------------------------------------------------- */

static void rules_paid(struct market_machine *m, struct mk_apply *a, const struct market_debt *debt,
                       const struct mk_id *evidence)
{
    const struct market_peers *payees = &m->content.payees;
    const struct market_settled settled = {debt->payer, debt->payee, debt->amount, *evidence};
    const struct mk_settlement card = {*evidence,
                                       mk_add_sat(mk_apply_time_ms(a), m->content.valid_ms)};

    society_publish(
        a, MARKET_ROUNDS,
        &(struct market_event){0, debt->lot, {market_step_Settled, .u.settled = settled}});
    if (payees->n == 0 || mk_peer_among(&debt->payee, payees->v, payees->n))
        society_map_set(&m->cards, a, &debt->payer, &card);
    m->progress.settled++;
    coa_table_remove(&m->debts, debt);
}

static int rules_settle(struct market_machine *m, struct span *s, struct mk_apply *a,
                        const struct market_settle *c)
{
    const struct mk_peer *sender = mk_apply_sender(a);
    struct market_debt *owed =
        coa_table_find(&m->debts, &(struct market_debt){c->lot, c->with, *sender});
    struct market_debt *owing =
        coa_table_find(&m->debts, &(struct market_debt){c->lot, *sender, c->with});
    struct coa_range left;

    if (owed != NULL)
        rules_paid(m, a, owed, &c->evidence);
    else if (owing != NULL)
        owing->claimed = true;
    else
        return mk_refuse(a, "with: this lot has no open payment between the sender and that peer");
    left = market_rows(&m->debts, &c->lot);
    if (left.first == left.end)
        span_open(s, MK_ID_BYTES(&c->lot), span_now(s)); /* frees its place now */
    return 0;
}

static int rules_dispatch(struct market_machine *m, struct span *s, struct mk_apply *a,
                          const struct mk_id *id, const struct market_command *c)
{
    const struct market_lot *lot = coa_table_find(&m->lots, id);

    if (lot == NULL && c->tag == market_command_Post)
        return rules_post(m, s, a, id, &c->u.post);
    if (lot == NULL && coa_table_find(&m->over, id) != NULL)
        return mk_refuse(a, "late: this lot is over");
    if (lot == NULL)
        return mk_refuse(a, "lot: this market has none of that id");
    switch ((enum market_command_tag)c->tag) {
    case market_command_Bid:
        return rules_bid(m, s, a, lot, &c->u.bid);
    case market_command_Envelope:
        if (!m->content.sealed)
            return mk_refuse(a, "sealed: this market takes open bids; send the bid itself");
        return rules_tender(m, s, a, lot, (struct market_tender){.digest = c->u.envelope.digest});
    case market_command_Settle:
        return rules_settle(m, s, a, &c->u.settle);
    case market_command_Post:
        break; /* a retry */
    }
    return 0;
}

int market_apply(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                 struct mk_bytes command)
{
    const struct market_command *c = mk_apply_command(a, &market_command_type, command);
    struct mk_id id;

    if (c == NULL)
        return MK_EREFUSED;
    /* All commands but Post begin with the lot's id. */
    id = c->tag == market_command_Post ? society_posted_id("lot|", mk_apply_deployment(a),
                                                           mk_apply_sender(a), c->u.post.nonce)
                                       : c->u.bid.lot;
    if (rules_dispatch(market_machine_of(machine), s, a, &id, c) != 0)
        return MK_EREFUSED;
    mk_answer(a, MK_ID_BYTES(&id));
    return 0;
}
