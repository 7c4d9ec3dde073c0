/* tenant.c - one grant at its provider: checks the letter, starts the workload, issues receipts.
 *
 * The committee is not trusted here. Nothing starts unless the requester signed both request and
 * letter, the grant matches them, and this machine really has the room. */
#include "compute/tenant.h"

#include <mosaik/clock.h>

#include <string.h>

struct compute_tenant *compute_tenant_of(struct compute_provider *p, const struct mk_id *grant)
{
    mk_list_each_of (struct compute_tenant, t, &p->tenants, node) {
        if (mk_id_eq(&t->job.id, grant))
            return t;
    }
    return NULL;
}

/* --- the runner ------------------------------------------------------------------------------- */

int compute_runner_open(struct compute_provider *p, struct mk_process *process, const char *verb,
                        const char *argument, struct mk_fault *reterr)
{
    struct mk_buf command = {0};
    int rv;

    mk_buf_printf(&command, "%s --dir %s %s %s%c", p->options.runner, p->options.dir, verb,
                  argument, 0);
    rv = mk_process_open(p->client.loop, process, (const char *)command.p, '\n', 0, reterr);
    mk_buf_done(&command);
    return rv;
}

static void tenant_heard(struct mk_process *process, struct mk_str line, int status)
{
    static const char *const states[] = {"", "absent", "starting", "running", "ended"};
    struct compute_tenant *t = mk_container_of(process, struct compute_tenant, runner);
    const struct compute_provider_options *o = &t->provider->options;
    enum compute_tenancy before = t->state;
    struct mk_arena arena = {0};
    struct compute_status s;

    if (status == 0 && t->state != TENANT_ENDED &&
        coa_read_json(&s, &compute_status_type, "runner", line, &arena, NULL) == 0) {
        for (unsigned i = TENANT_ABSENT; i <= TENANT_ENDED; i++)
            if (mk_str_is(s.state, states[i]))
                t->state = i;
        t->port = s.port;
        t->meter = s.meter;
        mk_fault(&t->why, 0, "%s", mk_arena_str(&arena, s.why).p);
    }
    mk_arena_done(&arena);
    if (t->state == TENANT_ABSENT && before > TENANT_ABSENT) {
        t->state = TENANT_ENDED;
        mk_fault(&t->why, 0, "the runner refused or removed the workload");
    }
    if (t->state == TENANT_RUNNING && before != TENANT_RUNNING)
        o->event(o->owner, "started", &t->job.id, "the workload runs");
}

static void tenant_runner_ended(struct mk_process *process, int status)
{
    (void)status; /* its line says more, and without one it is asked again */
    mk_container_of(process, struct compute_tenant, runner)->busy = false;
    mk_process_close(process);
}

void compute_tenant_run(struct compute_tenant *t, const char *verb)
{
    if (t->busy)
        return;
    t->runner = (struct mk_process){tenant_heard, tenant_runner_ended};
    t->asked_ns = mk_now(t->provider->client.loop);
    t->busy = compute_runner_open(t->provider, &t->runner, verb,
                                  strcmp(verb, "start") == 0 ? "-" : MK_HEX(&t->job.id), NULL) == 0;
}

/* --- letters ---------------------------------------------------------------------------------- */

/* By this host's clock, which the runner and its ssh server read. */
static uint64_t tenant_unix_ms(const struct compute_provider *p, uint64_t time)
{
    if (p->report.unit_ms == 1)
        return time + (uint64_t)mk_bond_time(p->client.bond).ahead_ms;
    return mk_wall_ms(p->client.loop) +
           (time - p->report.now) * p->report.unit_ms; /* may wrap back */
}

static bool tenant_fits(struct compute_provider *p, const struct compute_workload *w)
{
    const struct compute_capabilities *c = &p->options.card.capabilities;
    mk_u128_d millicores = w->min_cpu_millicores, ram_mib = w->min_ram_mib;

    mk_list_each_of (const struct compute_tenant, t, &p->tenants, node) {
        if (t->state != TENANT_ABSENT && t->state != TENANT_ENDED) {
            millicores += t->job.millicores;
            ram_mib += t->job.ram_mib;
        }
    }
    return millicores <= c->max_cpu_millicores && ram_mib <= c->max_ram_mib;
}

/* Adds the grant's keys to the order, and hands it to the runner. */
static void tenant_order(struct compute_tenant *t, struct compute_order *o)
{
    struct mk_buf json = {0};

    compute_order_key(o, &t->provider->secret);
    mk_print_json(&json, &compute_order_type, o);
    compute_tenant_run(t, "start");
    if (t->busy && mk_process_write(&t->runner, mk_buf_str(&json)) == 0)
        t->state = TENANT_STARTING;
    mk_wipe(&o->host, sizeof o->host);
    mk_buf_wipe(&json);
}

static int tenant_start(struct compute_tenant *t, const struct compute_letter *l,
                        const struct compute_grant *g, struct mk_fault *reterr)
{
    struct compute_provider *p = t->provider;
    struct compute_order o = p->options.order;
    struct mk_str stores[COMPUTE_LIST_MAX];
    struct compute_workload w;

    if (mk_decode(&w, &compute_workload_type, l->content, NULL, NULL) != 0 ||
        !compute_suits(&p->options.card.capabilities, &w))
        return mk_fault(reterr, MK_EREFUSED, "content: this provider does not offer that");
    if (compute_payee_verdict(p->payee, &l->grant, reterr) != 0)
        return MK_EFULL; /* an unpaid one ends at the next report, with the reason */
    if (!tenant_fits(p, &w))
        return mk_fault(reterr, MK_EFULL, "the provider has no room yet");
    for (size_t i = 0; i < o.from.n; i++)
        stores[i] = o.from.v[i];
    if (l->from.some)
        stores[o.from.n++] = l->from.v;
    o.from.v = stores;
    o.grant = l->grant;
    o.image = w.image;
    o.size = l->size;
    o.millicores = t->job.millicores = w.min_cpu_millicores;
    o.ram_mib = t->job.ram_mib = w.min_ram_mib;
    o.until = tenant_unix_ms(p, g->valid_to) / 1000;
    if (compute_order_form.check(&o, &t->why) == 0)
        tenant_order(t, &o);
    else
        t->state = TENANT_ENDED;
    return 0;
}

static int tenant_receipt(struct compute_tenant *t, struct mk_buf *out,
                          const struct compute_letter *l, const struct compute_grant *g)
{
    struct compute_provider *p = t->provider;
    uint16_t number = t->number + (memcmp(&t->login, &l->ssh, sizeof l->ssh) != 0);
    struct compute_login login = {l->grant,
                                  l->ssh,
                                  number,
                                  tenant_unix_ms(p, g->valid_from),
                                  tenant_unix_ms(p, g->valid_to),
                                  p->options.dir,
                                  "enter"};
    struct mk_id module_id = compute_module_id(&p->client);
    struct compute_issuer issuer = {&p->secret, &module_id, p->client.key,
                                    mk_str_of(p->options.address), t->port};

    t->number = number;
    t->login = l->ssh;
    return compute_receipt_issue(out, &issuer, &login, &l->reply);
}

static int tenant_check(struct compute_provider *p, struct compute_grant *ret,
                        const struct compute_letter *l, struct mk_fault *reterr)
{
    struct compute_request request;
    struct mk_member_id self = compute_party_id(&p->client.key->peer);
    struct mk_id module_id = compute_module_id(&p->client);

    if (p->report.unit_ms == 0 ||
        !compute_map_read(p->grants, ret, &compute_grant_type, &l->grant) ||
        !compute_map_read(p->requests, &request, &compute_request_type, &l->grant))
        return mk_fault(reterr, MK_EFULL, "the provider has not seen the grant yet");
    if (memcmp(&ret->provider, &self, sizeof self) != 0)
        return mk_fault(reterr, MK_EREFUSED, "letter: the grant is another provider's");
    if (ret->valid_to <= compute_now(&p->client, &p->report))
        return mk_fault(reterr, MK_EREFUSED, "letter: the grant is over");
    return compute_letter_check(l, ret, &request, &module_id, p->report.unit_ms, reterr);
}

/* 0 and a receipt, MK_EFULL to try again, or MK_EREFUSED. */
static int tenant_answer(struct compute_provider *p, struct mk_buf *out,
                         const struct compute_letter *l, struct mk_fault *reterr)
{
    struct compute_tenant *t = compute_tenant_of(p, &l->grant);
    struct compute_grant grant = {0};
    int rv = tenant_check(p, &grant, l, reterr);

    if (rv == 0 && t != NULL && t->state == TENANT_ABSENT && !t->busy)
        rv = tenant_start(t, l, &grant, reterr);
    if (rv != 0)
        return rv;
    if (t == NULL || t->state < TENANT_RUNNING)
        return mk_fault(reterr, MK_EFULL, "the machine is starting");
    if (t->state == TENANT_ENDED)
        return mk_fault_from(reterr, MK_EREFUSED, &t->why, "%s", t->why.text);
    if (tenant_receipt(t, out, l, &grant) != 0)
        return mk_fault(reterr, MK_EREFUSED, "reply: no receipt can be sealed to this key");
    return 0;
}

void compute_tenant_letter(struct mk_http_server *s, struct mk_http_asked *a,
                           const struct mk_http_message *m)
{
    struct compute_provider *p = mk_container_of(s, struct compute_provider, server);
    struct mk_fault fault = {"letter: not sealed to this provider"};
    struct compute_letter letter;
    struct mk_arena arena = {0};
    struct mk_buf body = {0};
    int rv = compute_letter_open(&letter, m->body, p->reply_secret.b, &arena);

    if (rv == 0)
        rv = tenant_answer(p, &body, &letter, &fault);
    if (rv != 0)
        mk_buf_put_str(&body, fault.text);
    mk_http_answer(a,
                   &(struct mk_http_message){.status = rv == 0          ? 200
                                                       : rv == MK_EFULL ? 202
                                                                        : 403,
                                             .body = mk_buf_bytes(&body)},
                   false);
    mk_buf_done(&body);
    mk_arena_done(&arena);
}
