/* offer.c - a node keeps its own card fresh, and a member vouches for the level of attestation that
 * each other member and provider has shown on their link. */
#include "compute/card.h"
#include "signer/driver/driver.h"
#include "credentials/credentials.h"

#include <mosaik/files.h>
#include <mosaik/quoting.h>
#include <string.h>

#define OFFER_REFRESHES_PER_AGE 3u
#define OFFER_TERM_REFRESHES 2u /* an offer stands for so many of the signer's refresh periods */
#define OFFER_LOOK_MS 1000u

struct signer_card signer_card_of(const struct signer_key *k, const struct signer_terms *terms,
                                  const struct mk_peer *peer, uint64_t refreshed_ms)
{
    const uint64_t term_ms =
        k->content.card_max_age_ms + OFFER_TERM_REFRESHES * k->content.refresh_ms;

    return (struct signer_card){
        .peer = *peer,
        .address = terms->address,
        .schemes = {&k->content.scheme, 1},
        .level = terms->level,
        .capacity = terms->capacity,
        .fee_wei = terms->fee_wei,
        .refreshed_ms = refreshed_ms,
        .until_ms = terms->retired ? 0 : refreshed_ms + term_ms,
        .successor = {terms->successor.some, signer_provider_id(&terms->successor.v)}};
}

static void offer_sent(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                       const struct mk_fault *fault)
{
    struct signer_driver *d = mk_container_of(x, struct signer_driver, offer.exec);

    (void)outcome;
    d->offer.due_ms =
        mk_host_time_ms(d->host) +
        (status == 0 ? d->key->content.card_max_age_ms / OFFER_REFRESHES_PER_AGE : SIGNER_RETRY_MS);
    if (status != 0)
        signer_warn(d, "its card: %s", fault != NULL ? fault->text : mk_strerror(status));
}

static void offer_publish(struct mk_quoting *q, int status, struct mk_bytes quote,
                          const struct mk_fault *fault)
{
    struct signer_driver *d = mk_container_of(q, struct signer_driver, offer.quoting);
    struct signer_command c = {signer_command_Card, .u.card = d->offer.card};

    (void)fault; /* a card is valid without a quote */
    c.u.card.quote = (struct signer_opt_quote){status == 0, quote};
    c.u.card.operator = d->offer.operator_.peer;
    mk_sign_value(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &d->key->deployment,
                  &d->offer.operator_);
    status = mk_host_execute_value(d->host, &d->offer.exec, &signer_command_type, &c);
    if (status != 0)
        offer_sent(&d->offer.exec, status, NULL, NULL);
}

void signer_offer_step(struct signer_driver *d)
{
    struct mk_bond_status bond = {.certified_ms = d->m->state.time_ms};
    uint8_t data[64];

    if (!d->settings.card.some || !mk_host_founded(d->host) || !signer_is_due(d, d->offer.due_ms))
        return;
    if (mk_host_bond(d->host) != NULL)
        mk_bond_status(mk_host_bond(d->host), &bond);
    if (bond.certified_ms <= d->offer.card.refreshed_ms)
        return;
    d->offer.due_ms = UINT64_MAX;
    d->offer.card =
        signer_card_of(d->key, &d->settings.card.v, mk_host_peer(d->host), bond.certified_ms);
    signer_card_report_data(data, &d->offer.card);
    if (mk_host_quote(d->host, &d->offer.quoting, data) != 0)
        offer_publish(&d->offer.quoting, MK_ENOTSUP, MK_BYTES(NULL, 0), NULL);
}

int signer_offer_start(struct signer_driver *d, struct mk_fault *reterr)
{
    if (!d->settings.card.some)
        return 0;
    d->offer.exec.cb = offer_sent;
    d->offer.quoting.cb = offer_publish;
    return credentials_key_load(mk_host_loop(d->host), &d->offer.operator_,
                                d->settings.card.v.operator_key.p, reterr);
}

/* --- vouching --------------------------------------------------------------------------------- */

/* What the peer has shown on its link; false without a link, or while its quote is judged. */
static bool offer_assess(struct signer_driver *d, struct signer_judge *ret,
                         const struct mk_peer *peer)
{
    const struct mk_evidence *e = mk_host_evidence(d->host, peer);
    char unlinked[MK_FAULT_MAX];

    mk_network_why_not(mk_host_network(d->host), peer, unlinked);
    *ret = (struct signer_judge){signer_provider_id(peer), signer_level_Software,
                                 d->now_ms + SIGNER_VOUCH_MS};
    if (e != NULL && e->state == MK_EVIDENCE_GOOD) {
        ret->level = (uint8_t)e->level;
        ret->until_ms = e->expires_ms < ret->until_ms ? e->expires_ms : ret->until_ms;
    }
    return unlinked[0] == '\0' && (e == NULL || e->state != MK_EVIDENCE_PENDING);
}

/* The quote goes with the word, for outsiders to judge again. */
static struct signer_word offer_word(struct signer_driver *d, const struct mk_peer *peer,
                                     struct signer_judge judged)
{
    struct signer_attest attest = {judged.level, judged.until_ms, {*peer}};
    struct mk_link_quote link;

    if (!mk_host_link_quote(d->host, &link, peer) || link.quote.n > signer_quote_type.limit)
        return (struct signer_word){signer_word_Judge, .u.judge = judged};
    attest.shown.quote = link.quote;
    memcpy(attest.shown.nonce.b, link.nonce, sizeof link.nonce);
    memcpy(attest.shown.channel.b, link.channel, sizeof link.channel);
    return (struct signer_word){signer_word_Attest, .u.attest = attest};
}

/* One from before revision 1 has no quote. It stays old until its successor is committed, since
 * that may be lost, or wait for the peer's link. */
static bool offer_is_old(const struct signer_driver *d, const struct signer_voucher *given)
{
    return given->until_ms < d->now_ms + SIGNER_VOUCH_MS / 2 ||
           given->until_ms < d->offer.revised_ms + SIGNER_VOUCH_MS;
}

static void offer_vouch_for(struct signer_driver *d, const struct mk_peer *peer)
{
    const struct signer_voucher *given;
    struct signer_judge now;
    bool due;

    if (mk_peer_eq(peer, mk_host_peer(d->host)) || !offer_assess(d, &now, peer))
        return;
    given = coa_table_find(&d->m->vouchers,
                           &(struct signer_voucher){now.provider, *mk_host_peer(d->host)});
    if (given == NULL)
        due = now.level > signer_level_Software ||
              coa_table_find(&d->m->listings, &now.provider) != NULL;
    else
        due = given->level != now.level || d->offer.revised_ms == d->now_ms ||
              (now.until_ms > given->until_ms && offer_is_old(d, given));
    if (due)
        signer_say(d, offer_word(d, peer, now));
}

void signer_offer_vouch(struct signer_driver *d)
{
    struct mk_peers roster = mk_host_roster(d->host)->peers;

    if (!signer_is_due(d, d->vouch_ms))
        return;
    d->vouch_ms = d->now_ms + OFFER_LOOK_MS;
    if (d->offer.revised_ms == 0)
        d->offer.revised_ms = d->now_ms;
    for (size_t i = 0; i < roster.n; i++)
        offer_vouch_for(d, &roster.v[i]);
    for (size_t i = 0; i < d->m->listings.n; i++) {
        const struct signer_listing *l = coa_table_at(&d->m->listings, i);

        if (threshold_number(roster, &l->provider.card.peer) == 0)
            offer_vouch_for(d, &l->provider.card.peer);
    }
}
