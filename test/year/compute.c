/* compute.c - Compute's workload: a provider registers, is granted requests, and logs their use. */
#include "workload.h"

#include "compute/compute.h"

#define RENT_SEC 60u
#define MILLICORES 1000u
#define UNFIT_MILLICORES (1u << 30) /* no card has so many */

static int compute_register_at(struct run *r, const struct mk_key *provider, uint64_t at_ms)
{
    const struct compute_rate rate = {MK_STR("metal"), 20000, 2000};
    struct compute_command c = {
        compute_command_Register,
        .u.card = {.capabilities = {.max_cpu_millicores = 1u << 20, .max_ram_mib = 1u << 20},
                   .declared_rates = {&rate, 1},
                   .refreshed_at = at_ms}};

    compute_card_sign(&c.u.card, run_deployment(r), provider);
    return run_send(r, provider, &c);
}

static int compute_register(struct run *r, const struct mk_key *provider)
{
    return compute_register_at(r, provider, run_machine_ms(r));
}

static int compute_ask(struct run *r, const struct mk_key *buyer, uint64_t millicores,
                       uint32_t duration_sec, uint64_t deadline)
{
    const struct compute_workload w = {.min_cpu_millicores = millicores, .min_ram_mib = 1};
    struct compute_command c = {
        compute_command_Submit,
        .u.submit = {{.nonce = run_serial(r), .duration_sec = duration_sec, .deadline = deadline},
                     {mk_encode_in(&r->scratch, &compute_workload_type, &w)}}};
    struct compute_submit *s = &c.u.submit;

    s->request.pin =
        (struct mk_opt_id){true, compute_content_hash(s->evidence.content, &s->evidence.acl_fp)};
    compute_request_sign(&s->request, run_deployment(r), buyer);
    return run_send(r, buyer, &c);
}

static int compute_ask_in_vain(struct run *r, const struct mk_key *buyer)
{
    return compute_ask(r, buyer, UNFIT_MILLICORES, RENT_SEC, run_now_ms(r) + 6 * COA_DAY_MS);
}

static void compute_close(struct run *r, const struct mk_key *provider, const struct mk_id *id)
{
    const struct compute_grant *g = run_get(r, COMPUTE_GRANTS, id);
    struct compute_command c = {.tag = compute_command_Log};

    if (!run_expect(r, g != NULL, "a request was not granted"))
        return;
    c.u.log = (struct compute_log){*id, g->provider, g->valid_from, g->valid_to, true, {RENT_SEC}};
    mk_sign_value(&compute_log_type, &c.u.log, COMPUTE_LOG_TAG, run_deployment(r), provider);
    run_must(r, run_send(r, provider, &c));
}

static void compute_use(struct run *r, unsigned n)
{
    const struct coa_compute_content *content = r->c->example.start.content;
    const struct mk_key *provider = run_stranger(r);
    struct mk_id *ids = mk_arena_take(&r->scratch, n * sizeof *ids);
    const uint64_t cleared = run_commits(r, COMPUTE_CLEARINGS);

    run_must(r, compute_register(r, provider));
    for (unsigned i = 0; i < n; i++) {
        run_must(
            r, compute_ask(r, run_writer(r, i), MILLICORES, RENT_SEC, run_now_ms(r) + COA_HOUR_MS));
        ids[i] = *(const struct mk_id *)run_answer(r, &mk_id_type);
    }
    run_await(r, COMPUTE_CLEARINGS, cleared + n, "a request was not granted");
    run_pass(r, 2 * content->card_max_age); /* the grants end, and the card is no longer fresh */
    for (unsigned i = 0; i < n; i++)
        compute_close(r, provider, &ids[i]);
}

static void compute_daily(struct run *r)
{
    run_must(r, compute_ask_in_vain(r, run_writer(r, 0)));
}

static void compute_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < 8; i++) {
        compute_ask(r, key, UNFIT_MILLICORES, RENT_SEC, run_wrong_ms(r));
        compute_register_at(r, key, run_wrong_ms(r));
    }
    compute_register(r, run_writer(r, 0)); /* so that rounds have a seller to ask */
    run_flood(r, compute_ask_in_vain);
    run_pass(r,
             2 * ((const struct coa_compute_content *)r->c->example.start.content)->card_max_age);
}

/* --- to the caps ------------------------------------------------------------------------------ */

static int compute_add_provider(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    return compute_register(r, run_stranger(r));
}

static int compute_add_grant(struct run *r, const struct mk_key *buyer)
{
    compute_register(r, run_writer(r, 0)); /* refused until machine time has moved */
    return compute_ask(r, buyer, 1, COA_DAY_MS / COA_SECOND_MS, run_now_ms(r) + COA_HOUR_MS);
}

static const struct fill fills[] = {
    {"providers", compute_add_provider},
    {"open_requests", compute_ask_in_vain, .slow = true, .reserve = true},
    {"live_requests", compute_add_grant, .slow = true},
    {"kept_requests", .slow = true},
    {0},
};

const struct workload compute_workload = {"compute", compute_use, compute_careless, fills,
                                          .daily = compute_daily};
