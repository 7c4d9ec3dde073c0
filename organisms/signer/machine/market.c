/* market.c - providers who offer to hold shares, the levels that members vouch for, and the
 * election of the next committee. An election is advice: only the operator changes a roster. */
#include "compute/card.h"
#include "signer/machine/machine.h"

#include <internal/libc.h>
#include <internal/member_cap.h>

#include <stdlib.h>
#include <string.h>

#define MARKET_LISTINGS_MAX 1024u
#define MARKET_SUCCESSIONS_MAX 8u
#define MARKET_COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/* --- levels ----------------------------------------------------------------------------------- */

uint8_t signer_attested(const struct signer_machine *m, uint64_t *ret_until_ms,
                        struct mk_peers roster, const struct mk_peer *peer)
{
    size_t n = 0, majority = (roster.n - (threshold_number(roster, peer) != 0)) / 2 + 1;
    const struct signer_voucher *valid[MK_ROSTER_MAX];
    struct signer_voucher key = {signer_provider_id(peer)};

    for (size_t i = 0; i < roster.n; i++) {
        key.judge = roster.v[i];
        valid[n] = coa_table_find(&m->vouchers, &key);
        n += valid[n] != NULL && valid[n]->until_ms > m->state.time_ms;
    }
    for (uint8_t level = signer_level_TdxPlusReproducibleBuild + 1; level-- > 0;) {
        size_t vouching = 0;

        *ret_until_ms = UINT64_MAX;
        for (size_t i = 0; i < n; i++) {
            vouching += valid[i]->level >= level;
            if (valid[i]->level >= level && valid[i]->until_ms < *ret_until_ms)
                *ret_until_ms = valid[i]->until_ms;
        }
        if (vouching >= majority)
            return level;
    }
    *ret_until_ms = 0;
    return signer_level_Software;
}

/* Returns whether the provider's level or its end has changed. */
static bool market_assess(struct signer_machine *m, struct signer_provider *p)
{
    struct signer_provider before = *p;

    p->attested = signer_attested(m, &p->until_ms, signer_roster(m), &p->card.peer);
    return p->attested != before.attested || p->until_ms != before.until_ms;
}

static void market_publish(struct signer_machine *m, const struct signer_listing *l)
{
    mk_apply_set(m->apply, SIGNER_PROVIDERS, &l->id, &l->provider);
}

static void market_publish_judgement(struct signer_machine *m, const struct mk_peer *judge,
                                     const struct signer_judge *w, const struct signer_shown *shown)
{
    struct signer_judgement j = {w->provider,      *judge,
                                 w->level,         w->until_ms,
                                 m->state.time_ms, society_next_seq(m->apply, SIGNER_OUTCOMES)};

    if (shown != NULL)
        j.shown = (struct signer_opt_shown){true, *shown};
    mk_apply_append(m->apply, SIGNER_QUOTES, &j);
}

const char *signer_market_judge(struct signer_machine *m, const struct mk_peer *judge,
                                const struct signer_judge *w, const struct signer_shown *shown)
{
    struct signer_listing *listing = coa_table_find(&m->listings, &w->provider);
    struct mk_id own = signer_provider_id(judge);
    struct mk_peers roster = signer_roster(m);
    bool known = listing != NULL;

    for (size_t i = 0; !known && i < roster.n; i++) {
        struct mk_id member = signer_provider_id(&roster.v[i]);

        known = mk_id_eq(&member, &w->provider);
    }
    if (!known || mk_id_eq(&own, &w->provider) || w->level > signer_level_TdxPlusReproducibleBuild)
        return "provider: a member vouches for another member or a card, at a level from 0 to 4";
    coa_table_put(&m->vouchers,
                  &(struct signer_voucher){w->provider, *judge, w->level, w->until_ms});
    if (m->base.machine.revision > 0)
        market_publish_judgement(m, judge, w, shown);
    if (listing != NULL && market_assess(m, &listing->provider))
        market_publish(m, listing);
    m->unsettled = true;
    return NULL;
}

/* --- cards ------------------------------------------------------------------------------------ */

static bool market_is_fresh(const struct signer_machine *m, const struct signer_card *card)
{
    return m->state.time_ms - card->refreshed_ms <= m->key.content.card_max_age_ms;
}

static bool market_has_share(const struct signer_machine *m, const struct mk_peer *operator_)
{
    const struct mk_cap cap = signer_market_cap(m);
    uint64_t own = 0;

    for (size_t i = 0; i < m->listings.n; i++) {
        const struct signer_listing *l = coa_table_at(&m->listings, i);

        own += mk_peer_eq(&l->provider.card.operator, operator_);
    }
    return mk_cap_has_share(&cap, own, 1);
}

const char signer_rule_card_not_newer[] = "refreshed_ms: the stored card is as new";

/* Only the operator signs a card, so anybody could claim a peer. The peer itself has the last word.
 */
const char *signer_market_card(struct signer_machine *m, const struct signer_card *card)
{
    struct signer_listing listing = {signer_provider_id(&card->peer), {*card}};
    const struct signer_listing *stored = coa_table_find(&m->listings, &listing.id);
    bool by_peer = signer_is_sender(m, &card->peer);
    bool takes_over =
        stored != NULL && !mk_peer_eq(&stored->provider.card.operator, &card->operator);

    if (mk_verify_value(&signer_card_type, card, SIGNER_TAG_CARD, &m->key.deployment,
                        &card->operator) != 0)
        return "signature: the card's operator did not sign it for this deployment";
    if (card->refreshed_ms > m->state.time_ms || !market_is_fresh(m, card))
        return "refreshed_ms: it is after the committee's time, or too long before";
    if (takes_over && !by_peer)
        return "operator: only the peer itself replaces another operator's card";
    if (m->base.machine.revision > 0 && card->successor.some && !by_peer)
        return "successor: only the peer itself names one; connect with its key";
    if (stored != NULL && !takes_over && card->refreshed_ms <= stored->provider.card.refreshed_ms)
        return signer_rule_card_not_newer;
    if (stored == NULL && m->listings.n >= MARKET_LISTINGS_MAX)
        return "full: at most 1,024 providers are listed";
    if (stored == NULL && m->base.machine.revision > 0 && !market_has_share(m, &card->operator))
        return "full: this operator has its share of the providers; let some of its cards lapse";
    if (stored == NULL && !by_peer && signer_distrusts_members(m) &&
        m->listings.n >= mk_cap_member_limit(m->apply, MARKET_LISTINGS_MAX))
        return "full: a member lists no more cards of others; connect with the provider's key";
    market_assess(m, &listing.provider);
    market_publish(m, coa_table_put(&m->listings, &listing));
    return NULL;
}

struct mk_cap signer_market_cap(const struct signer_machine *m)
{
    return (struct mk_cap){"providers", m->listings.n, MARKET_LISTINGS_MAX,
                           .remedy = "a card goes after card_max_age; limit writers with the acl"};
}

static void market_remove(struct signer_machine *m, struct signer_listing *l)
{
    mk_apply_set(m->apply, SIGNER_PROVIDERS, &l->id, NULL);
    if (threshold_number(signer_roster(m), &l->provider.card.peer) == 0)
        coa_table_remove_range(&m->vouchers, coa_table_range(&m->vouchers, &l->id, sizeof l->id));
    coa_table_remove(&m->listings, l);
}

/* Under revision 0 anybody could name a successor for any peer. */
void signer_market_revised(struct signer_machine *m)
{
    for (size_t i = m->listings.n; i-- > 0;) {
        struct signer_listing *l = coa_table_at(&m->listings, i);

        if (l->provider.card.successor.some)
            market_remove(m, l);
    }
}

void signer_market_advance(struct signer_machine *m)
{
    for (size_t i = m->listings.n; i-- > 0;) {
        struct signer_listing *l = coa_table_at(&m->listings, i);

        if (!market_is_fresh(m, &l->provider.card)) {
            market_remove(m, l);
        } else if (market_assess(m, &l->provider)) {
            market_publish(m, l);
        }
    }
    for (size_t i = m->vouchers.n; i-- > 0;) {
        const struct signer_voucher *v = coa_table_at(&m->vouchers, i);

        if (v->until_ms <= m->state.time_ms)
            coa_table_remove(&m->vouchers, v);
    }
}

/* --- elections -------------------------------------------------------------------------------- */

struct candidate {
    const struct signer_listing *listing;
    bool fee_first, succeeds;
    struct mk_id lot;
};

static int market_rank(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    const struct signer_provider *p = &x->listing->provider, *q = &y->listing->provider;
    int level = MARKET_COMPARE(q->attested, p->attested),
        fee = MARKET_COMPARE(p->card.fee_wei, q->card.fee_wei);

    if (x->succeeds != y->succeeds)
        return MARKET_COMPARE(y->succeeds, x->succeeds);
    if (fee != 0 && (x->fee_first || level == 0))
        return fee;
    if (level != 0)
        return level;
    if (p->card.capacity != q->card.capacity)
        return MARKET_COMPARE(q->card.capacity, p->card.capacity);
    return mk_id_cmp(&x->lot, &y->lot);
}

size_t signer_elect(const struct signer_key *k, struct mk_id ret[MK_ROSTER_MAX],
                    const struct signer_listing *eligible, size_t n, uint64_t round,
                    struct mk_ids successors)
{
    struct candidate *ranked = mk_alloc((n + 1) * sizeof *ranked);
    struct mk_peer operators[MK_ROSTER_MAX];
    struct mk_buf number = {0};
    size_t seats = 0;

    mk_buf_put_u64le(&number, round);
    for (size_t i = 0; i < n; i++) {
        ranked[i] =
            (struct candidate){&eligible[i], k->content.election.tag == signer_election_Fee};
        for (size_t s = 0; s < successors.n; s++)
            ranked[i].succeeds |= mk_id_eq(&successors.v[s], &eligible[i].id);
        ranked[i].lot = mk_tagged("signer-seat", THRESHOLD_PARTS(MK_ID_BYTES(&k->deployment),
                                                                 mk_buf_bytes(&number),
                                                                 MK_ID_BYTES(&eligible[i].id)));
    }
    mk_sort(ranked, n, sizeof *ranked, market_rank);
    for (size_t i = 0; i < n && seats < k->content.committee_size; i++) {
        const struct signer_provider *p = &ranked[i].listing->provider;
        unsigned held = 0;

        operators[seats] = p->card.operator;
        for (size_t seat = 0; seat < seats; seat++)
            held += mk_peer_eq(&operators[seat], &operators[seats]);
        if (p->attested >= k->content.level && (held == 0 || held + 1 < k->k))
            ret[seats++] = ranked[i].listing->id;
    }
    mk_buf_done(&number);
    mk_free(ranked);
    return seats;
}

static bool market_is_eligible(const struct signer_machine *m, const struct signer_provider *p)
{
    return p->until_ms > m->state.time_ms &&
           p->card.until_ms >= m->state.time_ms + m->key.content.refresh_ms &&
           p->card.schemes.n > 0 &&
           memchr(p->card.schemes.v, m->key.content.scheme, p->card.schemes.n) != NULL &&
           !signer_is_faulty(m, &p->card.peer);
}

/* Only a member has a seat to pass on. A successor that has retired too passes it further. */
static struct mk_ids market_successors(const struct signer_machine *m,
                                       struct mk_id room[MK_ROSTER_MAX])
{
    const struct mk_peers roster = signer_roster(m);
    size_t n = 0;

    for (size_t i = 0; m->base.machine.revision > 0 && i < roster.n; i++) {
        unsigned steps = 0;

        for (room[n] = signer_provider_id(&roster.v[i]); steps < MARKET_SUCCESSIONS_MAX; steps++) {
            const struct signer_listing *l = coa_table_find(&m->listings, &room[n]);

            if (l == NULL || l->provider.card.until_ms != 0 || !l->provider.card.successor.some)
                break;
            room[n] = l->provider.card.successor.v;
        }
        n += steps > 0;
    }
    return (struct mk_ids){room, n};
}

void signer_market_elect(struct signer_machine *m, uint64_t round)
{
    struct signer_listing *eligible = mk_alloc((m->listings.n + 1) * sizeof *eligible);
    struct mk_id seats[MK_ROSTER_MAX], successors[MK_ROSTER_MAX];
    struct signer_elected elected = {round, {seats, 0}};
    size_t n = 0;

    for (size_t i = 0; i < m->listings.n; i++) {
        eligible[n] = *(struct signer_listing *)coa_table_at(&m->listings, i);
        n += market_is_eligible(m, &eligible[n].provider);
    }
    elected.seats.n =
        signer_elect(&m->key, seats, eligible, n, round, market_successors(m, successors));
    signer_publish_event(m, (struct signer_event){signer_event_Elected, .u.elected = elected});
    mk_apply_answer(m->apply, &signer_elected_type, &elected);
    mk_free(eligible);
}
