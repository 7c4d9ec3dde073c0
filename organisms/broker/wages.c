/* wages.c - who gets what of a coupon's worth (state.h).
 *
 * Weights divide the wages and never the votes: whoever steers a reputation must not be able to
 * choose the answers. With no take and equal weights, this is the rule of revision 0. */
#include "broker/state.h"
#include "span/ranks.h"

#include <string.h>

MK_STRUCT_DEFINE(broker_standing, "BrokerStanding", BROKER_STANDING_TABLE)

static bool wages_are_shared(const struct broker_machine *m)
{
    return m->base.machine.revision > 0 && broker_has_shares(&m->content);
}

static struct broker_standing wages_standing(const struct broker_machine *m, uint8_t worker)
{
    const struct broker_standing first = {worker, SOCIETY_BPS, SOCIETY_BPS};
    const struct broker_standing *found = coa_table_find(&m->standings, &first);

    return found != NULL ? *found : first;
}

uint16_t broker_weight_of(const struct broker_machine *m, uint8_t worker)
{
    const struct broker_standing s = wages_standing(m, worker);

    return (uint16_t)((uint32_t)s.record_bps * s.score_bps / SOCIETY_BPS);
}

void broker_observe_ranks(struct broker_machine *m, const struct span_datum *d)
{
    const struct reputation_ranks *ranks = d->value;

    for (size_t i = 0; wages_are_shared(m) && ranks != NULL && i < ranks->entries.n; i++) {
        const struct reputation_entry *e = &ranks->entries.v[i];
        const size_t worker = broker_seat_of(&m->content, &e->key.v);
        struct broker_standing s = wages_standing(m, (uint8_t)worker);

        s.score_bps = e->score_bps;
        if (e->key.some && worker < m->content.workers.n && e->score_bps <= SOCIETY_BPS)
            coa_table_put(&m->standings, &s);
    }
}

/* The step is rounded up, so that a record reaches 0 and 10000. */
static void wages_remember(struct broker_machine *m, uint8_t worker, bool agreed)
{
    struct broker_standing s = wages_standing(m, worker);
    const uint32_t gap = agreed ? (uint32_t)mk_sub_sat(SOCIETY_BPS, s.record_bps) : s.record_bps;
    const uint32_t step = (gap * m->content.forget_bps + SOCIETY_BPS - 1) / SOCIETY_BPS;

    s.record_bps = (uint16_t)(agreed ? s.record_bps + step : s.record_bps - step);
    coa_table_put(&m->standings, &s);
}

static struct broker_account *wages_account(struct broker_machine *m, uint8_t worker)
{
    return coa_table_ensure(&m->accounts, &(struct broker_account){worker});
}

/* Nobody knows what this coupon cost, so it is worth the mean of those that are still unused. */
static void wages_redeem(struct broker_machine *m, struct broker_numbers earners)
{
    struct broker_totals *t = &m->progress.totals;
    const uint64_t price = t->sold > t->used ? t->prepaid_microusd / (t->sold - t->used) : 0;
    const uint64_t taken =
        wages_are_shared(m) ? (uint64_t)((mk_u128_d)price * m->content.take_bps / SOCIETY_BPS) : 0;
    uint64_t weights = 0, paid = 0;

    for (size_t i = 0; i < earners.n; i++)
        weights += broker_weight_of(m, earners.v[i]);
    for (size_t i = 0; weights > 0 && i < earners.n; i++) {
        const uint64_t wage =
            (uint64_t)((mk_u128_d)(price - taken) * broker_weight_of(m, earners.v[i]) / weights);

        wages_account(m, earners.v[i])->microusd += wage;
        paid += wage;
    }
    t->used++;
    t->prepaid_microusd -= price;
    t->kept_microusd += price - paid;
    m->taken_microusd += taken;
}

void broker_book(struct broker_machine *m, const struct broker_request *q,
                 const struct broker_result *r)
{
    /* A snapshot has the accounts in the order in which they were made. */
    for (uint8_t worker = 0; worker < (uint8_t)m->content.workers.n; worker++)
        wages_account(m, worker);
    if (broker_spends(r))
        wages_redeem(m, r->agree);
    for (uint8_t worker = 0; worker < (uint8_t)m->content.workers.n; worker++) {
        struct broker_account *account = wages_account(m, worker);
        const bool agreed = memchr(r->agree.v, worker, r->agree.n) != NULL;

        if (agreed)
            account->agreed++;
        else if (memchr(r->dissent.v, worker, r->dissent.n) != NULL)
            account->dissent++;
        else if (broker_spends(r) || broker_vote_of(q->votes, worker) == NULL)
            account->missed++;
        if (wages_are_shared(m) && r->outcome.tag == broker_outcome_Agreed)
            wages_remember(m, worker, agreed);
    }
}
