/* tiers.c - price tiers by reputation (state.h).
 *
 * The market observes the cards of one reputation, as an ACL would read them, so a seller's score
 * is certified evidence and expires with its card. A tier only decides who may sell, and which
 * amounts go into a clearing. A lot's record can therefore still be checked alone. */
#include "market/state.h"

#include <mosaik/records.h>

MK_STRUCT_DEFINE(market_score, "MarketScore", MARKET_SCORE_TABLE)

#define TIERS_UNLIMITED UINT64_MAX

/* --- the content ------------------------------------------------------------------------------ */

static uint64_t tiers_limit(const struct market_tier *t)
{
    return t->max_price.some ? t->max_price.v : TIERS_UNLIMITED;
}

/* The only member with the role `ranks`; NULL: there is none, or several. */
static const struct span_member *tiers_source(const struct market *c)
{
    const struct span_member *found = NULL;

    for (size_t i = 0; i < c->frame.members.n; i++) {
        if (c->frame.members.v[i].role != SPAN_RANKS)
            continue;
        if (found != NULL)
            return NULL;
        found = &c->frame.members.v[i];
    }
    return found;
}

static const char *tiers_rule(const struct market_tier *t, const struct market_tier *lower)
{
    if (t->floor_bps > SOCIETY_BPS)
        return "a floor is a score from 0 to 1, or to 10000 as floor_bps";
    if (t->max_price.some && t->max_price.v > MARKET_AMOUNT_MAX)
        return "max_price is at most 2^40 micro-dollars; leave it out for no limit";
    if (lower == NULL)
        return NULL;
    if (t->floor_bps == lower->floor_bps)
        return "this tier overlaps the one before; give each its own floor";
    if (t->floor_bps < lower->floor_bps)
        return "sort the tiers by floor, from the lowest";
    if (!lower->max_price.some)
        return "the tier before has no max_price; only the last may leave it out";
    if (tiers_limit(t) <= tiers_limit(lower))
        return "max_price must be above that of the tier before";
    return NULL;
}

int market_tiers_check(const struct market *c, struct mk_fault *reterr)
{
    const struct market_tiers *tiers = &c->tiers.v;

    if (!c->tiers.some)
        return 0;
    if (tiers->n == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "tiers: without a tier nobody could sell; list one, or leave the key out");
    for (size_t i = 0; i < tiers->n; i++) {
        const char *rule = tiers_rule(&tiers->v[i], i > 0 ? &tiers->v[i - 1] : NULL);

        if (rule != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "tiers.%zu: %s", i, rule);
    }
    if (c->clearing >= market_clearing_Fund)
        return mk_fault(reterr, MK_EMALFORMED, "tiers: a fund or a pool has no sellers");
    if (tiers_source(c) == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "tiers: they need the scores of one reputation; list exactly one member "
                        "with role = \"ranks\"");
    return 0;
}

/* --- scores ----------------------------------------------------------------------------------- */

/* A reputation removes a card only after it has expired, so insertions are enough. One that the
 * operator enrols later is not the one that the content pins. */
void market_tiers_observe(struct market_machine *m, struct mk_apply *a, const struct span_datum *d)
{
    const struct span_member *source = tiers_source(&m->content);
    const struct mk_score *card = d->value;
    const struct mk_map_op *op;
    const struct mk_peer *key;

    if (card == NULL || source == NULL || !mk_id_eq(&source->stable_id, &d->commit->stable_id))
        return;
    op = mk_decode_in(mk_apply_arena(a), &mk_map_op_type, d->commit->payload);
    key = mk_decode_in(mk_apply_arena(a), &mk_peer_type, op->u.insert.key);
    if (key == NULL)
        return;
    coa_table_put(&m->scores, &(struct market_score){*key, *card});
    coa_table_trim(&m->scores, SOCIETY_KEYS_MAX);
    market_tiers_expire(m, a);
}

/* Cards last equally long, so the oldest expires first. */
uint64_t market_tiers_due(const struct market_machine *m)
{
    const struct market_score *oldest = m->content.tiers.some ? coa_table_oldest(&m->scores) : NULL;

    return oldest != NULL ? oldest->card.valid_until_ms : UINT64_MAX;
}

void market_tiers_expire(struct market_machine *m, const struct mk_apply *a)
{
    while (m->scores.n > 0 && market_tiers_due(m) <= mk_apply_time_ms(a))
        coa_table_remove(&m->scores, coa_table_oldest(&m->scores));
}

static uint16_t tiers_score(const struct market_machine *m, const struct mk_apply *a,
                            const struct mk_peer *seller)
{
    const struct market_score *s = coa_table_find(&m->scores, seller);

    return s != NULL && s->card.valid_until_ms > mk_apply_time_ms(a) ? s->card.score_bps : 0;
}

/* NULL: the score is below all of them. */
static const struct market_tier *tiers_find(const struct market_tiers *tiers, uint16_t score_bps)
{
    for (size_t i = tiers->n; i-- > 0;) {
        if (tiers->v[i].floor_bps <= score_bps)
            return &tiers->v[i];
    }
    return NULL;
}

/* --- selling ---------------------------------------------------------------------------------- */

int market_tiers_admit(const struct market_machine *m, struct mk_apply *a, uint64_t reserve)
{
    const struct market_tier *tier;
    uint16_t score;

    if (!m->content.tiers.some)
        return 0;
    score = tiers_score(m, a, mk_apply_sender(a));
    tier = tiers_find(&m->content.tiers.v, score);
    if (tier == NULL)
        return mk_refuse(a, "tier: a seller needs a score of %u, and this key has %u",
                         m->content.tiers.v.v[0].floor_bps, score);
    if (reserve > tiers_limit(tier))
        return mk_refuse(a,
                         "tier: with a score of %u this key may sell for up to %llu micro-dollars "
                         "a unit, and this lot's reserve is %llu",
                         score, (unsigned long long)tiers_limit(tier), (unsigned long long)reserve);
    return 0;
}

/* A bid is lowered and not refused, since a sealed one that cannot be opened would bar its sender.
 * The reserve was within the poster's tier when it posted, so that much is always allowed. */
struct market_entries market_tiers_lower(const struct market_machine *m, struct mk_apply *a,
                                         const struct market_posted *lot, struct market_entries bid)
{
    const struct market_tier *tier;
    struct market_entry *lowered;
    uint64_t limit;

    if (!m->content.tiers.some || lot->reverse || bid.n == 0)
        return bid;
    tier = tiers_find(&m->content.tiers.v, tiers_score(m, a, &lot->poster));
    limit = mk_max(tier != NULL ? tiers_limit(tier) : 0, lot->reserve);
    if (limit > MARKET_AMOUNT_MAX)
        return bid;
    lowered = mk_arena_copy(mk_apply_arena(a), bid.v, bid.n * sizeof *lowered);
    for (size_t i = 0; i < bid.n; i++) {
        const uint64_t units =
            m->content.clearing == market_clearing_Packages ? lowered[i].item : 1;

        lowered[i].amount = mk_min(lowered[i].amount, limit * units);
    }
    return (struct market_entries){lowered, bid.n};
}
