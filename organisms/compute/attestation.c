/* attestation.c - what the committee has verified of a card's TDX, from revision 1 (state.h).
 *
 *     card with tdx_capable --Register--> nonce --a quote of it--> Attest --> verified for a day
 *
 * A nonce serves once, and a proof's life counts from the nonce. So no quote can be replayed, and
 * none is worth keeping for later. All of it is in the map `attestations`. */
#include "compute/state.h"

#include <string.h>

#define ATTESTATION_NONCE_MS COA_HOUR_MS /* after which a renewed card gets another */
/* The time of an idle module is up to a day behind. */
#define ATTESTATION_AHEAD_MS (2 * COA_DAY_MS)

static void attestation_challenge(const struct compute *c, struct mk_apply *a,
                                  struct compute_attestation *io, const struct mk_id *provider)
{
    struct mk_hasher h;

    io->asked_ms = c->progress.time_ms;
    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "compute-challenge|");
    mk_hasher_put(&h, mk_apply_deployment(a), sizeof(struct mk_id));
    mk_hasher_put_u64le(&h, mk_apply_index(a));
    mk_hasher_put_u64le(&h, io->asked_ms);
    mk_hasher_put(&h, provider, sizeof *provider);
    io->nonce = mk_hasher_end(&h);
    mk_apply_set(a, COMPUTE_ATTESTATIONS, provider, io);
}

void compute_attestation_forget(const struct compute *c, struct mk_apply *a,
                                const struct mk_id *provider)
{
    if (c->machine.revision >= 1 && mk_apply_get(a, COMPUTE_ATTESTATIONS, provider) != NULL)
        mk_apply_set(a, COMPUTE_ATTESTATIONS, provider, NULL);
}

void compute_attestation_note_card(const struct compute *c, struct mk_apply *a,
                                   const struct compute_card *card)
{
    const struct compute_attestation *stored;
    struct compute_attestation next = {0};

    if (c->machine.revision == 0 || !card->capabilities.tdx_capable) {
        compute_attestation_forget(c, a, &card->provider_id);
        return;
    }
    stored = mk_apply_get(a, COMPUTE_ATTESTATIONS, &card->provider_id);
    if (stored != NULL)
        next = *stored;
    if (stored == NULL || c->progress.time_ms - stored->asked_ms > ATTESTATION_NONCE_MS)
        attestation_challenge(c, a, &next, &card->provider_id);
}

const struct compute_verified *compute_attestation_of(const struct compute *c, struct mk_apply *a,
                                                      const struct compute_card *card)
{
    const struct compute_attestation *stored =
        c->machine.revision >= 1 && card->capabilities.tdx_capable
            ? mk_apply_get(a, COMPUTE_ATTESTATIONS, &card->provider_id)
            : NULL;

    return compute_verified_at(stored, c->progress.time_ms);
}

static int attestation_verify(const struct compute *c, struct mk_apply *a,
                              struct compute_verified *ret, const struct compute_attest *x,
                              const struct compute_attestation *asked)
{
    uint8_t wanted[64];
    struct mk_fault why;
    struct mk_quote q;

    *ret = (struct compute_verified){.boot = x->boot,
                                     .intel = mk_quote_root_is_intel(c->verifier.root),
                                     .valid_until_ms = asked->asked_ms + COMPUTE_VERIFIED_MS};
    if (coa_verifier_parse(&q, x->quote, /* extended= */ c->machine.revision >= 2, &why) != 0)
        return mk_refuse(a, "quote: %.140s", why.text);
    compute_attest_report_data(wanted, mk_apply_deployment(a), &x->provider, &asked->nonce);
    if (memcmp(q.td.report_data, wanted, sizeof wanted) != 0)
        return mk_refuse(a, "report data: the quote does not answer this key's latest challenge");
    if (ret->valid_until_ms <= c->progress.time_ms)
        return mk_refuse(a, "challenge: it has expired; post the card again");
    if (c->verifier.batches.n == 0)
        return mk_refuse(
            a, "collateral: the module has none; bring it with `coalition compute collateral`");
    if (coa_verifier_judge(&c->verifier, &ret->valid_until_ms, &q, c->progress.time_ms, &why) != 0)
        return mk_refuse(a, "quote: %.140s", why.text);
    if (x->boot.some &&
        memcmp(compute_boot_rtmr2(&x->boot.v, NULL).b, q.td.rtmr[2], sizeof q.td.rtmr[2]) != 0 &&
        !(c->machine.revision >= 2 && compute_boot_has_initrd_first(&x->boot.v, q.td.rtmr[2])))
        return mk_refuse(a, "boot: this command line and initrd do not give the quote's rtmr2");
    mk_measurements_of(&q.td, &ret->measurements);
    ret->evidence = mk_hash(MK_BYTES(x->quote.p, q.len));
    return 0;
}

int compute_attest_apply(struct compute *c, struct mk_apply *a, const struct compute_attest *x)
{
    const struct mk_id provider = compute_provider_id(&x->provider);
    const struct compute_attestation *asked = mk_apply_get(a, COMPUTE_ATTESTATIONS, &provider);
    struct compute_attestation next = {.verified.some = true};

    if (mk_verify_value(&compute_attest_type, x, COMPUTE_ATTEST_TAG, mk_apply_deployment(a),
                        &x->provider) != 0)
        return mk_refuse(a, "signature: not the provider's over this quote and this module");
    if (asked == NULL)
        return mk_refuse(a, "challenge: this key has none; first post a card that offers TDX");
    if (attestation_verify(c, a, &next.verified.v, x, asked) != 0)
        return MK_EREFUSED;
    attestation_challenge(c, a, &next, &provider);
    c->progress.changed = true;
    return 0;
}

/* What was verified under the old terms says nothing under the new ones. */
static void attestation_void_all(const struct compute *c, struct mk_apply *a)
{
    for (size_t i = 0; i < c->accounts.n; i++) {
        const struct mk_id provider = compute_provider_id(&compute_account_at(c, i)->key);

        if (mk_apply_get(a, COMPUTE_ATTESTATIONS, &provider) != NULL)
            attestation_challenge(c, a, &(struct compute_attestation){0}, &provider);
    }
}

int compute_trust_adopt(struct compute *c, const struct compute_trust *trust,
                        struct mk_fault *reterr)
{
    struct coa_verifier next;

    /* Collateral outlasts a change of the statuses, so that older documents stay refused. */
    if (!mk_bytes_eq(trust->root, c->trust.root)) {
        if (coa_verifier_init(&next, trust->root, trust->statuses, reterr) != 0)
            return MK_EMALFORMED;
        coa_verifier_done(&c->verifier);
        c->verifier = next;
    }
    c->verifier.statuses = trust->statuses;
    mk_arena_done(&c->trust_arena);
    mk_datum_copy(&c->trust, &compute_trust_type, trust, &c->trust_arena);
    return 0;
}

int compute_trust_apply(struct compute *c, struct mk_apply *a, const struct compute_trust *trust)
{
    if (!mk_apply_is_operator(a, &trust->signer) ||
        mk_verify_value(&compute_trust_type, trust, COMPUTE_TRUST_TAG, mk_apply_deployment(a),
                        &trust->signer) != 0)
        return mk_refuse(a, "signature: only the module's operator says whom it trusts");
    if (trust->at_ms <= c->trust.at_ms || trust->at_ms > c->progress.time_ms + ATTESTATION_AHEAD_MS)
        return mk_refuse(a, "at_ms: not after the last change, or far ahead of the module's time");
    if (trust->statuses >= 1u << MK_TCB_Revoked)
        return mk_refuse(a, "statuses: a revoked platform is never accepted");
    if (compute_trust_adopt(c, trust, NULL) != 0)
        return mk_refuse(a, "root: not a self-signed certificate with a P-256 key, in PEM or DER");
    attestation_void_all(c, a);
    return 0;
}
