/* provider.c - a provider's card and logs (provider.h).
 *
 * It alternates between asking the module for its jobs and sending the one command that is most
 * due. A log starts where the module says that the last one ended, so nothing is billed twice after
 * a crash. */
#include "compute/tenant.h"
#include "trouble.h"

#include <mosaik/clock.h>
#include <mosaik/crypto.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PROVIDER_METER_NS (2 * MK_S)
/* A closed grant's requester can learn why for this long. */
#define PROVIDER_LINGER_NS (60 * MK_S)

static void provider_wake(struct compute_provider *p, uint64_t ms)
{
    mk_timer_start(p->client.loop, &p->timer, mk_now(p->client.loop) + ms * MK_MS);
}

static void provider_fail(struct compute_provider *p, const char *why)
{
    compute_call_cancel(&p->call);
    mk_timer_stop(&p->timer);
    compute_payee_reset(p->payee);
    mk_process_close(&p->check);
    mk_http_close(&p->server);
    if (!p->failed)
        p->options.event(p->options.owner, "failed", NULL, why);
    p->failed = true;
}

static void provider_renew_card(struct compute_provider *p)
{
    const struct compute_report *r = &p->report;
    const struct compute_texts *more = &p->options.card.schemes;
    struct mk_str schemes[COMPUTE_LIST_MAX] = {mk_str_of(p->scheme)};
    size_t n = 1;

    /* Without a sure time it could not tell the runner when a grant ends. */
    if (r->now <= r->refreshed_at || !compute_time_is_sure(&p->client, r) ||
        (p->registered && r->registered && r->now - r->refreshed_at <= r->card_max_age / 2))
        return;
    p->sent = (struct compute_command){compute_command_Register, .u.card = p->options.card};
    if (p->payee != NULL)
        n += compute_payee_schemes(p->payee, schemes + n);
    for (size_t i = 0; i < more->n && n < COMPUTE_LIST_MAX; i++)
        schemes[n++] = more->v[i];
    p->sent.u.card.schemes = (struct compute_texts){schemes, n};
    p->sent.u.card.refreshed_at = r->now;
    compute_call_send(&p->call, &p->client, &p->sent);
}

static void provider_log(struct compute_provider *p, const struct compute_tenant *t, uint64_t now)
{
    const struct compute_job *job = &t->job;
    struct compute_log log = {.grant_id = job->id,
                              .start = job->logged_to,
                              .end = mk_max(job->logged_to, mk_min(now, job->valid_to)),
                              .final = t->state == TENANT_ENDED,
                              .usage = compute_usage_since(&t->meter, &job->used)};

    if (!log.final &&
        log.end - log.start < compute_units(p->options.log_every_ms, p->report.unit_ms))
        return;
    p->sent = (struct compute_command){compute_command_Log, .u.log = log};
    compute_call_send(&p->call, &p->client, &p->sent);
}

static void provider_tend(struct compute_provider *p, const struct compute_job *job)
{
    struct compute_tenant *t = compute_tenant_of(p, &job->id);
    uint64_t now = compute_now(&p->client, &p->report);
    bool over = now >= job->valid_to;
    struct mk_fault unpaid;

    if (t == NULL) {
        t = mk_alloc(sizeof *t);
        *t = (struct compute_tenant){.provider = p, .job = *job};
        mk_list_add_tail(&p->tenants, &t->node);
        compute_tenant_run(t, "usage");
    }
    t->job.logged_to = job->logged_to;
    t->job.used = job->used;
    t->listed_ns = mk_now(p->client.loop);
    if (t->state == TENANT_ABSENT &&
        compute_payee_verdict(p->payee, &job->id, &unpaid) == MK_EREFUSED) {
        t->state = TENANT_ENDED;
        t->why = unpaid;
    }
    if (t->state == TENANT_ABSENT &&
        (over ||
         now >= job->valid_from + compute_units(p->options.patience_ms, p->report.unit_ms))) {
        t->state = TENANT_ENDED;
        mk_fault(&t->why, 0, "the renter did not ask to start the workload in time");
    }
    if (t->state != TENANT_ABSENT && t->state != TENANT_ENDED &&
        t->listed_ns >= t->asked_ns + PROVIDER_METER_NS)
        compute_tenant_run(t, over ? "stop" : "usage");
    if (t->state >= TENANT_RUNNING && p->call.flight == NULL)
        provider_log(p, t, now);
}

static void provider_forget(struct compute_tenant *t)
{
    mk_process_close(&t->runner);
    mk_list_del(&t->node);
    mk_free(t);
}

/* Removes what has ended and has its final log. */
static void provider_sweep(struct compute_provider *p)
{
    mk_list_each_of (struct compute_tenant, t, &p->tenants, node) {
        uint64_t unlisted_ns = mk_now(p->client.loop) - t->listed_ns;

        if (unlisted_ns == 0 || t->busy)
            continue;
        if (!t->removed)
            compute_tenant_run(t, "remove");
        t->removed = true;
        if (!t->busy && unlisted_ns > PROVIDER_LINGER_NS)
            provider_forget(t);
    }
}

static void provider_accepted(struct compute_provider *p)
{
    const struct compute_log *log = &p->sent.u.log;
    struct mk_fault text;

    if (p->sent.tag == compute_command_Log) {
        mk_fault(&text, 0,
                 "%" PRIu64 " core-seconds, %" PRIu64 " MiB-seconds, %" PRIu64 " bytes%s%.200s",
                 log->usage.cpu_core_seconds, log->usage.ram_mib_seconds, log->usage.net_bytes,
                 log->final ? "; " : "",
                 log->final ? compute_tenant_of(p, &log->grant_id)->why.text : "");
        p->options.event(p->options.owner, log->final ? "closed" : "logged", &log->grant_id,
                         text.text);
    } else if (!p->registered || !p->report.registered) { /* somebody may have withdrawn the card */
        p->registered = true;
        p->options.event(p->options.owner, "registered", NULL, p->scheme);
    }
    p->trouble.text[0] = '\0';
    provider_wake(p, 0);
}

static void provider_check_clock(struct compute_provider *p)
{
    struct mk_fault warning;
    const bool off = mk_bond_clock_warning(p->client.bond, &warning);

    if (off && !p->clock_is_off)
        p->options.event(p->options.owner, "trouble", NULL, warning.text);
    p->clock_is_off = off;
}

static void provider_answered(struct compute_call *call, int status,
                              const struct compute_report *report, const struct mk_fault *fault)
{
    struct compute_provider *p = mk_container_of(call, struct compute_provider, call);

    if (report != NULL) {
        p->report = *report;
        p->report.jobs = (struct compute_jobs){0};
        provider_check_clock(p);
        provider_renew_card(p);
        compute_payee_hear(p->payee, report);
        for (size_t i = 0; i < report->jobs.n; i++)
            provider_tend(p, &report->jobs.v[i]);
        if (report->jobs.n < COMPUTE_REPORT_JOBS_MAX)
            provider_sweep(p);
    } else if (status == 0) {
        provider_accepted(p);
    } else if (status == MK_ERETIRED ||
               (status == MK_EREFUSED && !p->registered && p->sent.tag != compute_command_Log)) {
        provider_fail(p, fault->text);
    } else if (coa_trouble_note(&p->trouble, fault->text)) {
        p->options.event(p->options.owner, "trouble", NULL, fault->text);
    }
}

static void provider_step(struct mk_timer *t)
{
    struct compute_provider *p = mk_container_of(t, struct compute_provider, timer);
    const struct compute_query query = {.provider = {true, p->client.key->peer}};

    provider_wake(p, COMPUTE_POLL_MS);
    compute_payee_turn(p->payee, p->requests, p->grants);
    if (p->call.flight == NULL)
        compute_call_query(&p->call, &p->client, &query);
}

/* --- opening ---------------------------------------------------------------------------------- */

static void provider_check_said(struct mk_process *check, struct mk_str text, int status)
{
    (void)status;
    mk_fault(&mk_container_of(check, struct compute_provider, check)->trouble, 0,
             "the runner: %.*s", (int)text.n, text.p);
}

/* No card is posted for a machine that cannot run anything. */
static void provider_checked(struct mk_process *check, int status)
{
    struct compute_provider *p = mk_container_of(check, struct compute_provider, check);

    mk_process_close(check);
    if (status == 0)
        provider_wake(p, 0);
    else
        provider_fail(p, p->trouble.text);
}

static void provider_map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    provider_fail(mk_map_owner(m), fault != NULL ? fault->text : mk_strerror(status));
}

static int provider_check_options(const struct compute_provider_options *o, struct mk_fault *reterr)
{
    struct compute_order whole = o->order;

    if (o->dir[0] != '/' || !compute_is_plain(mk_str_of(o->dir), "/._-"))
        return mk_fault(reterr, MK_EINVALID,
                        "dir: an absolute path of letters, digits and \"._-\" is expected");
    if (!compute_is_plain(mk_str_of(o->address), ".-") || strcmp(o->address, "0.0.0.0") == 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "address: name the host or IPv4 address at which requesters reach this machine");
    if (o->order.from.n >= COMPUTE_LIST_MAX)
        return mk_fault(reterr, MK_EINVALID, "images: at most %u stores", COMPUTE_LIST_MAX - 1);
    if (o->log_every_ms < 1000)
        return mk_fault(reterr, MK_EINVALID, "logs are at least a second apart");
    whole.millicores = o->card.capabilities.max_cpu_millicores;
    whole.ram_mib = o->card.capabilities.max_ram_mib;
    return compute_order_form.check(&whole, reterr);
}

static int provider_listen(struct compute_provider *p, struct mk_fault *reterr)
{
    const struct compute_provider_options *o = &p->options;
    struct mk_str host = o->order.listen.some ? o->order.listen.v : MK_STR("0.0.0.0");
    char address[MK_ADDRESS_MAX];
    int rv;

    p->server = (struct mk_http_server){compute_tenant_letter, .body_max = COMPUTE_ITEM_SIZE};
    snprintf(address, sizeof address, "%.*s:%u", (int)host.n, host.p, o->port);
    rv = mk_http_listen(p->client.loop, &p->server, address, reterr);
    snprintf(p->scheme, sizeof p->scheme, COMPUTE_DIRECT_SCHEME "http://%s:%u/", o->address,
             mk_http_port(&p->server));
    return rv;
}

static int provider_open_rail(struct compute_provider *p, struct mk_fault *reterr)
{
    const struct compute_provider_options *o = &p->options;
    const int rv = compute_payee_open(
        &p->payee, &(struct compute_payee_options){o->rail, p->client, o->event, o->owner}, reterr);

    if (rv == 0)
        compute_payee_add(p->payee, &p->client.key->peer);
    return rv;
}

int compute_provider_open(const struct compute_client *c, struct compute_provider **ret,
                          const struct compute_provider_options *o, struct mk_fault *reterr)
{
    static const struct mk_map_cbs cbs = {.ended = provider_map_ended};
    struct compute_provider *p = mk_alloc(sizeof *p);
    int rv = provider_check_options(o, reterr);

    *p = (struct compute_provider){*c,
                                   *o,
                                   .check = {provider_check_said, provider_checked},
                                   .timer.cb = provider_step,
                                   .call.cb = provider_answered,
                                   .trouble = {"the runner failed its check"}};
    mk_list_init(&p->tenants);
    p->secret = mk_tagged("compute-provider", &MK_BYTES(c->key->secret, sizeof c->key->secret), 1);
    p->reply_secret = compute_secret(&p->secret, "reply", MK_BYTES("", 0));
    mk_x25519(p->options.card.reply.b, p->reply_secret.b, NULL);
    if (rv == 0 && o->rail != NULL)
        rv = provider_open_rail(p, reterr);
    if (rv == 0)
        rv = provider_listen(p, reterr);
    if (rv == 0)
        rv = mk_map_open(c->bond, &p->requests, &compute_surfaces[COMPUTE_REQUESTS], &cbs, p);
    if (rv == 0)
        rv = mk_map_open(c->bond, &p->grants, &compute_surfaces[COMPUTE_GRANTS], &cbs, p);
    if (rv == 0)
        rv = compute_runner_open(p, &p->check, "check", "2>&1", reterr);
    if (rv == 0)
        *ret = p;
    else
        compute_provider_close(p);
    return rv;
}

void compute_provider_close(struct compute_provider *p)
{
    p->failed = true; /* so that stopping reports nothing */
    provider_fail(p, "");
    mk_list_each(at, &p->tenants) provider_forget(mk_container_of(at, struct compute_tenant, node));
    compute_payee_close(p->payee);
    mk_map_close(p->requests);
    mk_map_close(p->grants);
    mk_wipe(p, sizeof *p);
    mk_free(p);
}
