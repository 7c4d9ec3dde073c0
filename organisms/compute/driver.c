/* driver.c - what the leader of Compute does by itself, one command at a time: it commits the
 * Almanac's newest tick, proves the scores that have changed, and clears when a round is due. It
 * keeps nothing that the next leader would need. */
#include "compute/state.h"
#include "compute/shuffled.h"
#include "almanac/almanac.h"
#include "trouble.h"
#include "follower.h"

#include <coalition/bind.h>
#include <internal/duties.h>
#include <mosaik/map.h>
#include <mosaik/proof.h>

#include <inttypes.h>

#define DRIVER_PAUSE_NS (250 * MK_MS) /* between ticks, and between looks at what it waits for */
#define DRIVER_RETRY_NS (2 * MK_S)    /* after a proof or a feed has failed */
#define DRIVER_PROOF_TIMEOUT_MS 10000u
#define DRIVER_LAG_MS 1000u /* a grant begins at machine time, so that must be this recent */
/* A round waits no longer for time or scores: our clock may be wrong, or the reputation down. */
#define DRIVER_PATIENCE_NS (3 * MK_S)
#define DRIVER_DUTY_MS 5000u

enum { DRIVER_DUTY_ROUND, DRIVER_DUTY_TICK, DRIVER_DUTY_SCORE };

struct driver {
    struct mk_driver base;
    const struct compute *state;
    struct mk_host *host;
    struct mk_env *loop;
    struct mk_timer timer;
    struct mk_exec exec;
    bool executing, retired;
    uint32_t sent;   /* the tag of the last command */
    uint64_t due_ns; /* since when a round is due; 0: none is */
    struct mk_fault trouble;
    struct mk_arena arena;

    struct mk_reference reputation_reference, almanac_reference;
    struct mk_bond *reputation, *almanac; /* NULL: not needed */
    struct mk_map *scores;
    struct mk_proving proving;
    size_t turn; /* the account whose score was checked last */
    struct coa_follower ticks;
    uint64_t newest_tick, expected_tick, expected_account;
    struct mk_buf score, tick;  /* encoded commands that wait */
    uint64_t score_ns, tick_ns; /* the next of each is not before then */

    struct mk_id module_id;
    struct mk_reference shuffle_reference; /* without an operator: there is none */
    struct compute_relay *relay;
};
#define DRIVER_OF(p, member) mk_container_of(p, struct driver, member)

const struct mk_metric compute_metrics[] = {
    {"compute_open_requests", NULL, "Requests that wait for a grant.", false},
    {"compute_providers", NULL, "Providers with a fresh card.", false},
    {"compute_rounds_total", NULL, "Clearing rounds.", true},
    {"compute_grants_total", NULL, "Requests that were granted.", true},
    {"compute_expired_total", NULL, "Requests that ended without a grant.", true},
    {0},
};

static void driver_changed(struct mk_driver *base)
{
    struct driver *d = DRIVER_OF(base, base);

    mk_timer_start(d->loop, &d->timer, mk_now(d->loop));
}

static void driver_complain(struct driver *d, const struct mk_fault *fault)
{
    if (fault != NULL && coa_trouble_note(&d->trouble, fault->text))
        mk_host_log(d->host, "%s", fault->text);
}

static void driver_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct driver *d = DRIVER_OF(x, exec);

    (void)outcome;
    d->executing = false;
    d->retired = status == MK_ERETIRED;
    if (status != 0 && d->sent != compute_command_Clear) { /* another leader may have cleared */
        driver_complain(d, fault);
        d->score_ns = mk_now(d->loop) + DRIVER_RETRY_NS;
    }
    driver_changed(&d->base);
}

/* Sends an encoded command and frees it. */
static void driver_send(struct driver *d, uint32_t tag, struct mk_buf *command)
{
    d->sent = tag;
    d->executing = mk_host_execute(d->host, &d->exec, mk_buf_bytes(command)) == 0;
    mk_buf_done(command);
}

/* --- scores ----------------------------------------------------------------------------------- */

static void driver_proven(struct mk_proving *p, int status, struct mk_bytes proof,
                          const struct mk_fault *fault)
{
    struct compute_command command = {compute_command_Score, .u.score = {proof}};
    struct driver *d = DRIVER_OF(p, proving);

    if (status == 0) {
        mk_encode(&d->score, &compute_command_type, &command);
    } else {
        driver_complain(d, fault);
        d->score_ns = mk_now(d->loop) + DRIVER_RETRY_NS;
    }
    driver_changed(&d->base);
}

static void driver_scores_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct driver *d = mk_map_owner(m);

    (void)status;
    driver_complain(d, fault);
    mk_map_close(m);
    d->scores = NULL;
    d->score_ns = mk_now(d->loop) + DRIVER_RETRY_NS;
}

static bool driver_score_outdated(const struct driver *d, const struct compute_account *p)
{
    struct mk_score score = {0};
    struct mk_bytes stored;

    if (p->registration == 0 || !compute_fresh(d->state, p) ||
        mk_map_time_ms(d->scores) < p->proven_ms)
        return false;
    /* A malformed score counts as a missing one. */
    if (mk_map_read(d->scores, MK_ID_BYTES(&p->key), &stored) == 0)
        (void)mk_decode(&score, &mk_score_type, stored, NULL, NULL);
    return p->proven_ms == 0 || score.score_bps != p->score.score_bps ||
           score.valid_until_ms != p->score.valid_until_ms;
}

static bool driver_has_scores(struct driver *d)
{
    static const struct mk_map_cbs cbs = {.ended = driver_scores_ended};

    if (mk_now(d->loop) < d->score_ns)
        return false;
    if (d->scores == NULL && mk_map_open(d->reputation, &d->scores, &mk_scores_spec, &cbs, d) != 0)
        return false;
    return mk_map_synced(d->scores);
}

/* Asks for the next proof that the machine lacks. True when it lacks none. */
static bool driver_sync_scores(struct driver *d)
{
    const struct compute *c = d->state;

    if (d->proving.impl != NULL || d->score.n > 0 || !driver_has_scores(d))
        return false;
    for (size_t i = 0; c->n_open > 0 && i < c->accounts.n; i++) {
        const struct compute_account *p = compute_account_at(c, ++d->turn % c->accounts.n);

        if (driver_score_outdated(d, p)) {
            mk_collection_prove(d->reputation, &d->proving, &mk_scores_spec, MK_ID_BYTES(&p->key),
                                COMPUTE_PROOF_AGE_MS / 2, DRIVER_PROOF_TIMEOUT_MS);
            return false;
        }
    }
    return true;
}

/* --- ticks ------------------------------------------------------------------------------------ */

static void driver_ticked(struct coa_follower *f, const struct mk_exhibit *e)
{
    struct compute_command command = {compute_command_Tick, .u.tick = *e};
    struct driver *d = DRIVER_OF(f, ticks);

    if (e->marker || e->pointer.clock <= d->state->progress.now)
        return;
    d->newest_tick = e->pointer.clock;
    mk_buf_clear(&d->tick);
    mk_encode(&d->tick, &compute_command_type, &command);
    driver_changed(&d->base);
}

static void driver_ticks_ended(struct coa_follower *f, int status, const char *why)
{
    (void)status;
    if (coa_trouble_note(&DRIVER_OF(f, ticks)->trouble, why))
        mk_host_log(f->host, "%s", why);
}

static const struct coa_follower_ops driver_ticks_ops = {
    .evidence = driver_ticked, .ended = driver_ticks_ended, .pause_ns = DRIVER_RETRY_NS};

static void driver_sync_clock(struct driver *d)
{
    if (mk_now(d->loop) < d->tick_ns)
        return;
    coa_follower_start(&d->ticks, d->almanac, &almanac_evidence, 0, NULL);
    if (d->tick.n > 0 && !d->executing) {
        driver_send(d, compute_command_Tick, &d->tick);
        d->tick_ns = mk_now(d->loop) + DRIVER_PAUSE_NS;
    }
}

/* --- rounds ----------------------------------------------------------------------------------- */

static void driver_clear(struct driver *d, bool scored)
{
    const struct compute_progress *p = &d->state->progress;
    struct compute_command command = {compute_command_Clear, .u.clear = {p->round + 1}};
    bool current = scored && mk_host_time_ms(d->host) <= p->time_ms + DRIVER_LAG_MS;
    struct mk_buf bytes = {0};

    if (d->due_ns == 0)
        d->due_ns = mk_now(d->loop);
    if (!current && mk_now(d->loop) < d->due_ns + DRIVER_PATIENCE_NS)
        return;
    d->due_ns = 0;
    mk_encode(&bytes, &compute_command_type, &command);
    driver_send(d, command.tag, &bytes);
}

/* It stays with one account until that is proven. The leader may prove all the others first. */
static void driver_expect_score(struct driver *d)
{
    const struct compute *c = d->state;
    const size_t n = c->n_open > 0 && driver_has_scores(d) ? c->accounts.n : 0;

    for (size_t i = 0; i < n; i++, d->expected_account++) {
        const struct compute_account *p = compute_account_at(c, d->expected_account % n);

        if (driver_score_outdated(d, p)) {
            mk_host_expect(d->host, DRIVER_DUTY_SCORE, d->expected_account + p->proven_ms,
                           DRIVER_PROOF_TIMEOUT_MS + n * DRIVER_PAUSE_NS / MK_MS);
            return;
        }
    }
    mk_host_expect(d->host, DRIVER_DUTY_SCORE, 0, 0);
}

static void driver_check_leader(struct driver *d)
{
    const struct compute_progress *p = &d->state->progress;

    mk_host_expect(d->host, DRIVER_DUTY_ROUND, p->round,
                   compute_round_due(d->state) ? DRIVER_DUTY_MS : 0);
    if (d->almanac != NULL)
        coa_follower_start(&d->ticks, d->almanac, &almanac_evidence, 0, NULL);
    if (d->newest_tick <= p->now)
        mk_buf_clear(&d->tick);
    if (d->expected_tick <= p->now)
        d->expected_tick = d->newest_tick;
    mk_host_expect(d->host, DRIVER_DUTY_TICK, d->expected_tick,
                   d->expected_tick > p->now ? DRIVER_DUTY_MS : 0);
    if (d->reputation != NULL)
        driver_expect_score(d);
    if (d->almanac != NULL || (d->reputation != NULL && d->state->n_open > 0))
        mk_timer_start(d->loop, &d->timer, mk_now(d->loop) + DRIVER_RETRY_NS);
}

static void driver_step(struct mk_timer *t)
{
    struct driver *d = DRIVER_OF(t, timer);
    bool leads = mk_host_leads(d->host) && !d->retired;
    bool due = leads && compute_round_due(d->state), scored;

    if (!due)
        d->due_ns = 0;
    if (!d->retired && mk_host_checks_leader(d->host))
        driver_check_leader(d);
    if (!leads || d->executing)
        return;
    scored = d->reputation == NULL || driver_sync_scores(d);
    if (d->almanac != NULL)
        driver_sync_clock(d);
    if (due && !d->executing)
        driver_clear(d, scored);
    if (d->score.n > 0 && !d->executing)
        driver_send(d, compute_command_Score, &d->score);
    if (due || d->almanac != NULL || (d->reputation != NULL && d->state->n_open > 0))
        mk_timer_start(d->loop, t, mk_now(d->loop) + DRIVER_PAUSE_NS);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static size_t driver_providers(const struct compute *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->accounts.n; i++)
        n += compute_account_at(c, i)->registration != 0 &&
             compute_fresh(c, compute_account_at(c, i));
    return n;
}

static void driver_status(const struct mk_driver *base, struct mk_buf *json)
{
    const struct compute *c = DRIVER_OF(base, base)->state;

    mk_buf_printf(json, "\"open\":%zu,\"providers\":%zu,\"round\":%" PRIu64 ",\"granted\":%" PRIu64,
                  c->n_open, driver_providers(c), c->progress.round, c->progress.granted);
    if (!mk_quote_root_is_intel(c->verifier.root))
        mk_buf_put_str(json, ",\"root\":\"not Intel\"");
    if (c->verifier.batches.n > 0)
        mk_buf_printf(json, ",\"collateral_expires_s\":%" PRIu64,
                      mk_collateral_expires_s(c->verifier.collateral));
}

static void driver_metrics(const struct mk_driver *base, struct mk_metrics *m)
{
    const struct compute *c = DRIVER_OF(base, base)->state;
    const uint64_t values[] = {c->n_open, driver_providers(c), c->progress.round,
                               c->progress.granted, c->progress.expired};

    for (size_t i = 0; i < MK_COUNT(values); i++)
        mk_metric_put(m, &compute_metrics[i], NULL, values[i]);
}

static int driver_start(struct mk_driver *base, struct mk_host *host, struct mk_fault *reterr)
{
    struct driver *d = DRIVER_OF(base, base);
    int rv = 0;

    d->host = host;
    d->loop = mk_host_loop(host);
    d->ticks = (struct coa_follower){&driver_ticks_ops, host};
    if (compute_uses_scores(d->state))
        rv = mk_bond_open(mk_host_network(host), &d->reputation, &d->reputation_reference, reterr);
    if (rv == 0 && d->state->content.clock.tag == coa_clock_Tick)
        rv = mk_bond_open(mk_host_network(host), &d->almanac, &d->almanac_reference, reterr);
    if (rv == 0 && d->shuffle_reference.operator_.some)
        rv = compute_relay_open(&d->relay, host, d->state, &d->module_id, &d->shuffle_reference,
                                reterr);
    return rv;
}

static void driver_stop(struct mk_driver *base)
{
    struct driver *d = DRIVER_OF(base, base);

    mk_timer_stop(&d->timer);
    mk_proving_cancel(&d->proving);
    mk_map_close(d->scores);
    coa_follower_stop(&d->ticks);
    mk_bond_close(d->reputation);
    mk_bond_close(d->almanac);
    compute_relay_close(d->relay);
    mk_buf_done(&d->score);
    mk_buf_done(&d->tick);
    mk_arena_done(&d->arena);
    mk_free(d);
}

/* An organism by its operator alone, because the machine believes only that operator's Deployments.
 * Everything is copied into the arena. */
static bool driver_reference(const struct coa_coalition_file *f, struct mk_reference *ret,
                             size_t organism, struct mk_arena *arena)
{
    struct mk_reference stated;
    struct mk_str *addresses;

    coa_organism_binding(f, organism, &stated, arena);
    addresses = mk_arena_take(arena, (stated.n_addresses + 1) * sizeof *addresses);
    for (size_t i = 0; i < stated.n_addresses; i++)
        addresses[i] = mk_arena_str(arena, stated.addresses[i]);
    *ret =
        (struct mk_reference){.label = mk_arena_str(arena, stated.label),
                              .stable_id = stated.stable_id,
                              .operator_ = stated.operator_.some ? stated.operator_ : f->operator,
                              .addresses = addresses,
                              .n_addresses = stated.n_addresses};
    return ret->operator_.some;
}

bool compute_clock_reference(const struct coa_coalition_file *f, struct mk_reference *ret,
                             struct mk_arena *arena)
{
    for (size_t i = 0; f != NULL && i < f->config.organisms.n; i++)
        if (mk_str_is(f->config.organisms.v[i].role, "almanac"))
            return driver_reference(f, ret, i, arena);
    return false;
}

static bool driver_find_reputation(struct driver *d, const struct coa_coalition_file *f)
{
    const struct mk_id *id = &d->state->content.provider_reputation.v;

    if (f == NULL)
        return false;
    for (size_t i = 0; i < f->config.organisms.n; i++)
        if (mk_id_eq(&f->config.organisms.v[i].stable_id, id))
            return driver_reference(f, &d->reputation_reference, i, &d->arena);
    d->reputation_reference =
        (struct mk_reference){MK_STR("reputation"), *id, .operator_ = f->operator};
    return f->operator.some;
}

/* False: one is listed without an operator. */
static bool driver_find_shuffle(struct driver *d, const struct coa_coalition_file *f)
{
    for (size_t i = 0; f != NULL && i < f->config.organisms.n; i++)
        if (mk_str_is(f->config.organisms.v[i].role, COMPUTE_SHUFFLE_ROLE))
            return driver_reference(f, &d->shuffle_reference, i, &d->arena);
    return true;
}

int compute_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .metrics = driver_metrics,
                                             .stop = driver_stop};
    const char *missing = NULL;
    struct driver *d;

    *ret = NULL;
    if (!s->member)
        return 0;
    d = mk_alloc(sizeof *d);
    *d = (struct driver){{&ops},
                         COMPUTE_OF(s->machine),
                         .timer.cb = driver_step,
                         .exec.cb = driver_executed,
                         .proving.cb = driver_proven,
                         .module_id = s->deployment};
    if (!driver_find_shuffle(d, s->coalition))
        missing = "the [[organism]] \"" COMPUTE_SHUFFLE_ROLE "\"";
    if (compute_uses_scores(d->state) && !driver_find_reputation(d, s->coalition))
        missing = "provider_reputation as an [[organism]]";
    if (d->state->content.clock.tag == coa_clock_Tick &&
        !compute_clock_reference(s->coalition, &d->almanac_reference, &d->arena))
        missing = "the clock's Almanac as an [[organism]] of the role \"almanac\"";
    if (missing != NULL) {
        driver_stop(&d->base);
        return mk_fault(reterr, MK_EINVALID, "[compute]: list %s, with its operator", missing);
    }
    *ret = &d->base;
    return 0;
}
