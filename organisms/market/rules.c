/* rules.c - the market's commands (market.h). Each refusal begins with a word that clients can test
 * for. */
#include "market/state.h"

#include <mosaik/standing.h>
#include <mosaik/text.h>

/* By which a poster's clock can be ahead of an idle market's. */
#define LAG_MS (MARKET_IDLE_STEP_MS + COA_MINUTE_MS)

/* A time for a refusal; lent for this command. */
static const char *rules_when(const struct market_machine *m, struct mk_apply *a, uint64_t time)
{
    if (market_revised(m) && m->cadence_ms == 0)
        return mk_date_text(time / COA_SECOND_MS, mk_arena_take(mk_apply_arena(a), MK_DATE_TEXT));
    return mk_arena_printf(mk_apply_arena(a), "%s%llu", market_revised(m) ? "tick " : "",
                           (unsigned long long)time);
}

static int rules_check_bench(const struct market_machine *m, const struct span *s,
                             struct mk_apply *a)
{
    const struct market_benched *b = coa_table_find(&m->bench, mk_apply_sender(a));

    if (b == NULL || b->until <= span_now(s))
        return 0;
    return mk_refuse(
        a, "benched: this peer left an envelope unopened or an award unpaid, and may return at %s",
        rules_when(m, a, b->until));
}

/* --- posting ---------------------------------------------------------------------------------- */

static struct coa_range rules_holdings(const struct market_machine *m, const struct mk_peer *poster)
{
    return coa_table_range(&m->holdings, poster, sizeof *poster);
}

static bool rules_chose_closes(const struct market_machine *m, const struct market_listing *x)
{
    return m->cadence_ms > 0 || (x->for_ms.some && x->for_ms.v == 0);
}

/* A retry of "for an hour" closes later than the first try, by the time between them. */
static bool rules_same_end(const struct market_machine *m, const struct market_listing *first,
                           const struct market_listing *again)
{
    if (rules_chose_closes(m, first) || rules_chose_closes(m, again))
        return again->posted.closes == first->posted.closes;
    if (first->for_ms.some && again->for_ms.some)
        return again->for_ms.v == first->for_ms.v;
    return again->posted.closes >= first->posted.closes &&
           again->posted.closes - first->posted.closes <= again->at - first->at + LAG_MS;
}

/* The terms of a lot that is not listed are unknown, so anything passes for its retry. */
static int rules_retry(const struct market_machine *m, struct mk_apply *a, const struct mk_id *id,
                       const struct market_listing *again)
{
    const struct market_listing *first = market_listing_of(m, a, id);
    const struct market_posted *p = &again->posted;

    if (first == NULL ||
        (p->reverse == first->posted.reverse && p->units == first->posted.units &&
         p->reserve == first->posted.reserve && mk_id_eq(&p->about, &first->posted.about) &&
         rules_same_end(m, first, again)))
        return 0;
    return mk_refuse(a, "nonce: this key has used it for a lot with other terms; choose another");
}

static int rules_check_closes(const struct market_machine *m, struct mk_apply *a,
                              const struct market_listing *x)
{
    uint64_t closes = x->posted.closes, now = x->at, most = MARKET_OPEN_MAX_MS;

    if (m->cadence_ms > 0)
        most /= m->cadence_ms;
    else if (market_revised(m))
        most += LAG_MS;
    if (now == 0 && closes > most)
        return mk_refuse(a, "early: this market has no time yet; post the lot again");
    if (closes <= now || closes - now > most || x->for_ms.v > MARKET_OPEN_MAX_MS)
        return mk_refuse(a, "closes: it must lie within 30 days after now, which is %s",
                         rules_when(m, a, now));
    return 0;
}

static int rules_check_room(const struct market_machine *m, const struct span *s,
                            struct mk_apply *a)
{
    const struct coa_range own = rules_holdings(m, mk_apply_sender(a));
    const struct mk_cap cap = span_cases_cap(s);

    if (market_revised(m))
        return mk_cap_admit(a, &cap, mk_apply_sender(a), own.end - own.first, 1);
    if (cap.used >= cap.allowed)
        return mk_refuse(a, "full: %u lots are under way; try again later", SPAN_CASES_MAX);
    return 0;
}

static int rules_post(struct market_machine *m, struct span *s, struct mk_apply *a,
                      const struct mk_id *id, const struct market_post *p,
                      struct market_opt_ms for_ms)
{
    const struct market_listing x = {
        {*mk_apply_sender(a), p->reverse, p->units, p->reserve, p->closes, p->about},
        span_now(s),
        for_ms};
    const char *rule = market_lot_rule(m->content.clearing, &x.posted);

    if (coa_table_find(&m->lots, id) != NULL || coa_table_find(&m->over, id) != NULL)
        return rules_retry(m, a, id, &x);
    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    if (rules_check_closes(m, a, &x) != 0 || rules_check_bench(m, s, a) != 0 ||
        (!p->reverse && market_tiers_admit(m, a, p->reserve) != 0) ||
        rules_check_room(m, s, a) != 0)
        return MK_EREFUSED;
    span_open_admitted(s, MK_ID_BYTES(id), p->closes);
    coa_table_put(&m->lots, &(struct market_lot){*id, x.posted, MARKET_BIDDING, p->closes});
    coa_table_put(&m->holdings, &(struct market_holding){x.posted.poster, *id});
    society_publish(a, MARKET_ROUNDS,
                    &(struct market_event){0, *id, {market_step_Posted, .u.posted = x.posted}});
    if (market_revised(m))
        mk_apply_set(a, MARKET_LOTS, id, &x);
    return 0;
}

/* --- withdrawing ------------------------------------------------------------------------------ */

static int rules_check_withdrawer(struct mk_apply *a, const struct mk_peer *poster)
{
    if (mk_peer_eq(mk_apply_sender(a), poster) || span_sent_by_operator(a))
        return 0;
    return mk_refuse(a, "sender: use the key of the poster or of this market's operator");
}

/* After the closing a poster could see the opened bids, and withdraw when it dislikes them. */
static bool rules_may_withdraw(const struct span *s, const struct mk_apply *a,
                               const struct market_lot *lot)
{
    return lot->phase < MARKET_SETTLING &&
           (span_now(s) < lot->posted.closes ||
            (span_sent_by_operator(a) && !mk_peer_eq(mk_apply_sender(a), &lot->posted.poster)));
}

static int rules_answer_withdrawn(struct mk_apply *a, uint64_t lots)
{
    mk_apply_answer(a, &mk_u64_type, &lots);
    return 0;
}

static int rules_withdraw(struct market_machine *m, struct span *s, struct mk_apply *a,
                          struct market_lot *lot)
{
    if (rules_check_withdrawer(a, &lot->posted.poster) != 0)
        return MK_EREFUSED;
    if (!rules_may_withdraw(s, a, lot))
        return mk_refuse(a, "late: this lot closed at %s, and ends by itself",
                         rules_when(m, a, lot->posted.closes));
    market_withdraw_lot(m, s, a, lot);
    return rules_answer_withdrawn(a, 1);
}

static int rules_withdraw_all(struct market_machine *m, struct span *s, struct mk_apply *a,
                              const struct mk_peer *poster)
{
    const struct coa_range own = rules_holdings(m, poster);
    uint64_t n = 0;

    if (rules_check_withdrawer(a, poster) != 0)
        return MK_EREFUSED;
    for (size_t i = own.end; i-- > own.first && n < MARKET_WITHDRAWALS_MAX;) {
        const struct market_holding *holding = coa_table_at(&m->holdings, i);
        struct market_lot *lot = coa_table_find(&m->lots, &holding->lot);

        if (rules_may_withdraw(s, a, lot)) {
            market_withdraw_lot(m, s, a, lot);
            n++;
        }
    }
    return rules_answer_withdrawn(a, n);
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
        return mk_refuse(a, "late: this lot closed at %s", rules_when(m, a, lot->posted.closes));
    if (mk_peer_eq(&tender.peer, &lot->posted.poster))
        return mk_refuse(a, "poster: the poster may not bid on its own lot");
    if (rules_check_bench(m, s, a) != 0)
        return MK_EREFUSED;
    if (lot->posted.reverse && market_tiers_admit(m, a, lot->posted.reserve) != 0)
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
        return mk_refuse(a, "early: bids are sealed; send an envelope now, and open it at %s",
                         rules_when(m, a, lot->posted.closes));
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
    /* If any payee counted, a key could earn its card by paying another key of its owner. */
    if (mk_peer_among(&debt->payee, payees->v, payees->n) ||
        (payees->n == 0 && m->base.machine.revision < 2))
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

/* --- dispatch --------------------------------------------------------------------------------- */

static int rules_no_lot(const struct market_machine *m, struct mk_apply *a, const struct mk_id *id,
                        const struct market_command *c)
{
    const struct market_listing *listing = market_listing_of(m, a, id);

    if (listing != NULL && listing->state == market_state_Withdrawn) {
        if (c->tag != market_command_Withdraw)
            return mk_refuse(a, "late: this lot was withdrawn");
        if (rules_check_withdrawer(a, &listing->posted.poster) != 0)
            return MK_EREFUSED;
        return rules_answer_withdrawn(a, 0); /* a retry */
    }
    if (coa_table_find(&m->over, id) != NULL)
        return mk_refuse(a, "late: this lot is over");
    return mk_refuse(a, "lot: this market has none of that id");
}

static int rules_dispatch(struct market_machine *m, struct span *s, struct mk_apply *a,
                          const struct mk_id *id, const struct market_command *c)
{
    struct market_lot *lot = coa_table_find(&m->lots, id);

    if (c->tag == market_command_Post)
        return rules_post(m, s, a, id, &c->u.post, (struct market_opt_ms){0});
    if (c->tag == market_command_PostFor)
        return rules_post(m, s, a, id, &c->u.post_for.post,
                          (struct market_opt_ms){true, c->u.post_for.for_ms});
    if (lot == NULL)
        return rules_no_lot(m, a, id, c);
    if (c->tag == market_command_Bid)
        return rules_bid(m, s, a, lot, &c->u.bid);
    if (c->tag == market_command_Settle)
        return rules_settle(m, s, a, &c->u.settle);
    if (c->tag == market_command_Withdraw)
        return rules_withdraw(m, s, a, lot);
    if (!m->content.sealed)
        return mk_refuse(a, "sealed: this market takes open bids; send the bid itself");
    return rules_tender(m, s, a, lot, (struct market_tender){.digest = c->u.envelope.digest});
}

int market_apply(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                 struct mk_bytes command)
{
    struct market_machine *m = market_machine_of(machine);
    const struct market_command *c = mk_apply_command_until(
        a, &market_command_type,
        market_revised(m) ? market_command_WithdrawAll : market_command_Settle, command);
    struct mk_id id;

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == market_command_WithdrawAll)
        return rules_withdraw_all(m, s, a, &c->u.withdraw_all.poster);
    /* Both posts begin with the nonce, and the other commands with the lot's id. */
    id =
        c->tag == market_command_Post || c->tag == market_command_PostFor
            ? society_posted_id("lot|", mk_apply_deployment(a), mk_apply_sender(a), c->u.post.nonce)
            : c->u.bid.lot;
    if (rules_dispatch(m, s, a, &id, c) != 0)
        return MK_EREFUSED;
    if (c->tag != market_command_Withdraw) /* which has answered with a count */
        mk_answer(a, MK_ID_BYTES(&id));
    return 0;
}
