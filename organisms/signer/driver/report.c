/* report.c - a member's status and metrics. */
#include "signer/driver/driver.h"
#include "web/text.h"

#include <inttypes.h>

enum {
    REQUESTS,
    SECONDS,
    PARTIALS,
    EPOCH,
    CURRENT,
    NONCES,
    PRESIGNATURES,
    HOLDERS,
    FAULTS,
    REFUSALS,
    AGE
};
const struct mk_metric signer_metrics[] = {
    [REQUESTS] = {"signer_requests_total", "result", "Requests by their outcome.", true},
    [SECONDS] = {"signer_request_seconds", NULL, "From a request's last binding to its outcome."},
    [PARTIALS] = {"signer_partials_total", "verdict",
                  "Partials given, declined, or received forged.", true},
    [EPOCH] = {"signer_epoch", NULL, "The epoch of the present shares; 0: there are none."},
    [CURRENT] = {"signer_share_current", NULL, "1 if this member has a share of that epoch."},
    [NONCES] = {"signer_nonces", NULL, "This member's FROST nonces in stock."},
    [PRESIGNATURES] = {"signer_presignatures", NULL, "ECDSA presignatures in stock."},
    [HOLDERS] = {"signer_holders", "state", "Holders that are ready, absent or faulty."},
    [FAULTS] = {"signer_faults_total", "rule", "Faults that were committed.", true},
    [REFUSALS] = {"signer_guard_refusals_total", NULL, "Duties that a slashing guard refused.",
                  true},
    [AGE] = {"signer_key_age_seconds", NULL, "The time since this deployment got its key."},
    {0},
};

static uint64_t report_epoch(const struct signer_driver *d)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);

    return r != NULL ? r->epoch : 0;
}

static void report_legacy(const struct signer_driver *d, struct mk_buf *json)
{
    const struct signer_kept_record *kept =
        coa_table_find(&d->m->records, &(uint8_t){SIGNER_CURRENT});
    const struct signer_freed *freed = signer_context_of(d->m).freed;
    struct signer_guard guard = d->guard;
    struct mk_arena arena = {0};
    struct mk_bytes legacy;

    if (kept == NULL || d->key->content.key.n == 0 || mk_host_marker(d->host).n == 0)
        return;
    signer_guard_raise(&guard, &d->m->state.guard.highest);
    if (freed != NULL)
        signer_guard_raise(&guard, &freed->far);
    legacy = mk_encode_in(&arena, &signer_legacy_type,
                          &(struct signer_legacy){{kept->deployment, kept->record}, guard.highest});
    if (d->m->paging.pages > 0)
        mk_buf_printf(json, ",\"pages\":%u", d->m->paging.pages);
    if (d->key->type == SIGNER_ETH2 && !d->m->state.guarded)
        mk_buf_put_str(json, ",\"unguarded\":true");
    mk_buf_printf(json, ",\"legacy\":\"%s\"", web_hex(legacy, &arena));
    mk_arena_done(&arena);
}

void signer_report_status(const struct mk_driver *base, struct mk_buf *json)
{
    const struct signer_driver *d = SIGNER_DRIVER_OF(base);

    mk_buf_printf(json,
                  "\"epoch\":%" PRIu64
                  ",\"share_current\":%s,\"ceremony\":%s,\"open\":%zu,\"trouble\":",
                  report_epoch(d), d->holder != 0 ? "true" : "false",
                  d->m->state.attempt.running ? "true" : "false", d->m->jobs.n);
    mk_print_json_str(json, mk_str_of(d->trouble.text));
    if (d->held)
        mk_buf_printf(json, ",\"held_at_epoch\":%" PRIu64, signer_hold_epoch(d));
    else
        report_legacy(d, json);
}

static void report_put(struct mk_metrics *out, unsigned metric, const char *label, uint64_t value)
{
    mk_metric_put(out, &signer_metrics[metric], label != NULL ? &label : NULL, value);
}

void signer_report_metrics(const struct mk_driver *base, struct mk_metrics *out)
{
    const struct signer_driver *d = SIGNER_DRIVER_OF(base);
    const struct signer_speaker *own = coa_table_find(&d->m->speakers, mk_host_peer(d->host));
    struct signer_holders h = signer_holders_of(d->m, mk_host_roster(d->host)->peers);
    const struct signer_state *s = &d->m->state;
    struct mk_arena arena = {0};

    if (d->handed_over || mk_host_bond(d->host) != NULL)
        return;
    report_put(out, REQUESTS, "signed", s->successes);
    report_put(out, REQUESTS, "timed_out", s->timeouts);
    report_put(out, REQUESTS, "failed", s->failures);
    mk_metric_took(out, &signer_metrics[SECONDS], NULL, &d->took);
    report_put(out, PARTIALS, "given", d->given);
    report_put(out, PARTIALS, "declined", d->declined);
    report_put(out, PARTIALS, "forged", d->forged);
    report_put(out, EPOCH, NULL, report_epoch(d));
    report_put(out, CURRENT, NULL, d->holder != 0);
    report_put(out, NONCES, NULL, own != NULL ? own->offered - own->used : 0);
    report_put(out, PRESIGNATURES, NULL, signer_batches_stock(d->m));
    report_put(out, HOLDERS, "ready", threshold_count(h.awake));
    report_put(out, HOLDERS, "absent", threshold_count(h.sound & ~h.awake));
    report_put(out, HOLDERS, "faulty", threshold_count(h.faulty));
    report_put(out, REFUSALS, NULL, d->guard_refusals + d->m->guard_refusals);
    report_put(out, AGE, NULL, s->created_ms > 0 ? (s->time_ms - s->created_ms) / 1000 : 0);
    for (size_t i = 0; i < d->m->tallies.n; i++) {
        const struct signer_tally *t = coa_table_at(&d->m->tallies, i);

        report_put(out, FAULTS, mk_arena_str(&arena, t->rule).p, t->faults);
    }
    mk_arena_done(&arena);
}
