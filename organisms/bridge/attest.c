/* attest.c - answers the module's challenge to a stall with TDX, whose card else wins no request
 * that asks for it (shop.h). The quote is that of a guest without a workload, on one of the
 * stall's hosts of the kind qemu. Without such a host it is that of the bridge's own node.
 *
 * A quote is kept while its nonce stands, and sent again after a refusal, since the module may
 * only lack collateral so far. */
#include "bridge/shop.h"
#include "trouble.h"

#define ATTEST_RETRY_MS 5000u
#define ATTEST_RENEW_MS (6 * COA_HOUR_MS) /* before a proof ends */
/* Between renewals, since a proof cannot outlast the collateral. */
#define ATTEST_PAUSE_MS (10 * COA_MINUTE_MS)

static void attest_complain(struct bridge_attestor *x, const char *why)
{
    const struct bridge_seller *seller = mk_container_of(x, struct bridge_seller, attestor);

    if (coa_trouble_note(&x->trouble, why))
        bridge_event(seller->shop, "stall", NULL, "%.*s+tdx is not verified: %s",
                     BRIDGE_TEXT(seller->stall->region), why);
}

static void attest_answered(struct compute_call *call, int status,
                            const struct compute_report *report, const struct mk_fault *fault)
{
    struct bridge_seller *seller = mk_container_of(call, struct bridge_seller, attestor.call);
    struct bridge_attestor *x = &seller->attestor;

    (void)report;
    x->not_before_ms = bridge_ms(seller->shop) + ATTEST_RETRY_MS;
    if (status != 0) {
        attest_complain(x, fault->text);
        return;
    }
    x->trouble.text[0] = '\0';
    x->renew_ms = bridge_ms(seller->shop) + ATTEST_PAUSE_MS;
    bridge_event(seller->shop, "stall", NULL, "%.*s+tdx is verified",
                 BRIDGE_TEXT(seller->stall->region));
}

static void attest_quoted(struct mk_quoting *q, int status, struct mk_bytes quote,
                          const struct mk_fault *fault)
{
    struct bridge_seller *seller = mk_container_of(q, struct bridge_seller, attestor.quoting);
    struct bridge_attestor *x = &seller->attestor;

    x->busy = false;
    if (status == 0) {
        mk_buf_put(&x->quote, quote.p, quote.n);
        x->not_before_ms = 0;
    } else {
        attest_complain(x, fault->text);
    }
    bridge_wake(seller->shop, 0);
}

static void attest_probed(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_seller *seller = mk_container_of(c, struct bridge_seller, attestor.caller);
    struct bridge_attestor *x = &seller->attestor;

    x->busy = false;
    x->not_before_ms = next == BRIDGE_UP ? 0 : bridge_ms(seller->shop) + COA_MINUTE_MS;
    if (next == BRIDGE_UP)
        mk_buf_put(&x->quote, c->task.probe.p, c->task.probe.n);
    else
        attest_complain(x, next == BRIDGE_LATE ? "its guest did not come up in time"
                                               : c->task.why.text);
    bridge_wake(seller->shop, 0);
}

/* False: the stall has no host of the kind qemu. */
static bool attest_probe(struct bridge_seller *seller)
{
    struct bridge_attestor *x = &seller->attestor;
    struct bridge_fleet *f = &seller->shop->fleet;

    for (size_t i = 0; i < f->n_sites; i++) {
        struct bridge_site *site = &f->sites[x->next_site++ % f->n_sites];

        if (site->backend != &bridge_qemu ||
            !mk_id_eq(&site->stall.provider, &seller->keys.provider))
            continue;
        mk_buf_clear(&x->order);
        mk_encode(&x->order, &compute_probe_order_type,
                  &(struct compute_probe_order){seller->shop->content.module,
                                                seller->keys.operator_.peer, x->nonce});
        x->busy = x->probed = true;
        x->caller.fleet = f;
        x->caller.done = attest_probed;
        bridge_caller_start(
            &x->caller,
            &(struct bridge_task){site, &bridge_probe, .guest_input = mk_buf_bytes(&x->order)},
            f->settings.boot_ms);
        return true;
    }
    return false;
}

static void attest_send(struct bridge_seller *seller)
{
    struct bridge_attestor *x = &seller->attestor;
    struct compute_probe probe = {mk_buf_bytes(&x->quote)};

    /* The module judges a malformed answer as a quote, and refuses it. */
    if (x->probed)
        (void)mk_decode(&probe, &compute_probe_type, mk_buf_bytes(&x->quote), NULL, NULL);
    x->call.cb = attest_answered;
    compute_call_send(&x->call, &seller->client,
                      &(struct compute_command){
                          compute_command_Attest,
                          .u.attest = {.quote = probe.quote, .boot = {x->probed, probe.boot}}});
}

/* After a restart the hosts may have another image than the one that was verified. */
static bool attest_is_due(const struct bridge_seller *seller,
                          const struct compute_attestation *asked)
{
    const struct bridge_shop *s = seller->shop;

    if (seller->attestor.renew_ms == 0 || compute_verified_at(asked, bridge_module_ms(s)) == NULL)
        return true;
    return compute_verified_at(asked, bridge_module_ms(s) + ATTEST_RENEW_MS) == NULL &&
           bridge_ms(s) >= seller->attestor.renew_ms;
}

static void attest_quote(struct bridge_seller *seller)
{
    struct bridge_attestor *x = &seller->attestor;
    struct bridge_shop *s = seller->shop;
    uint8_t data[64];
    int rv;

    compute_attest_report_data(data, &s->content.module, &seller->keys.operator_.peer, &x->nonce);
    x->quoting.cb = attest_quoted;
    rv = mk_host_quote(s->host, &x->quoting, data);
    x->busy = rv == 0;
    if (rv == MK_ENOTSUP)
        attest_complain(x, "this node has no `source` of quotes in its [attest]");
}

void bridge_attest_turn(struct bridge_seller *seller)
{
    struct bridge_attestor *x = &seller->attestor;
    struct bridge_shop *s = seller->shop;
    struct compute_attestation asked;

    if (x->busy || x->call.flight != NULL || bridge_ms(s) < x->not_before_ms ||
        s->attestations == NULL || bridge_stands_back(s) ||
        !compute_map_read(s->attestations, &asked, &compute_attestation_type,
                          &seller->keys.provider) ||
        !attest_is_due(seller, &asked))
        return;
    if (!mk_id_eq(&asked.nonce, &x->nonce))
        mk_buf_clear(&x->quote);
    x->nonce = asked.nonce;
    x->not_before_ms = bridge_ms(s) + ATTEST_RETRY_MS;
    if (x->quote.n > 0)
        attest_send(seller);
    else if (!attest_probe(seller))
        attest_quote(seller);
}

void bridge_attest_done(struct bridge_attestor *x)
{
    compute_call_cancel(&x->call);
    bridge_caller_stop(&x->caller);
    mk_buf_done(&x->order);
    mk_buf_done(&x->quote);
}
