/* driver.c - brings the values of the sources that this node's settings name, on a member or on a
 * replica. The leader also skips a round whose source stays silent. */
#include "randomness/internal.h"
#include "credentials/credentials.h"
#include "web/retry.h"

#include <internal/cleanup.h>
#include <internal/duties.h>
#include <internal/findings.h>
#include <inttypes.h>
#include <mosaik/distance.h>
#include <mosaik/files.h>

#define DRIVER_HTTP_BODY_MAX 4096u
#define DRIVER_HTTP_TIMEOUT_MS 5000u
#define DRIVER_EXAMPLE_KEYS 2u
#define DRIVER_GRACE_DIVISOR 4u /* a follower leaves the leader this part of a period */
#define DRIVER_SKIP_TRIPS \
    6u /* in which a far supplier learns of a round and has its value committed */
#define DRIVER_SILENT_MS 10000u /* after this and so many periods for each source, it warns */
#define DRIVER_SILENT_PERIODS 3u

struct supply {
    bool active;
    const char *key_path;
    struct mk_key vrf;
    struct mk_str *urls;
    size_t n_urls, turn;
    struct randomness_mirror *mirror;
};

struct driver {
    struct mk_driver base;
    struct randomness_supplier supplier;
    struct supply supplies[COA_SOURCES_MAX];
    bool predictable; /* a source has an example's key */
    bool waiting;     /* for HTTP or for a quote, of this round: */
    uint64_t round;
    uint64_t values, valued_ms; /* the rounds that were not skipped, and when the last one came */
    struct web_call call;
    struct mk_quoting quoting;
    struct mk_id entropy; /* this process's; it gives one attested value a round */
    struct mk_b32 quoted;
    struct mk_arena arena;
};
#define DRIVER_OF(d) mk_container_of(d, struct driver, base)

enum { DRIVER_ROUND, DRIVER_SKIPPED, DRIVER_ACCEPTED, DRIVER_FAILURES };
const struct mk_metric randomness_metrics[] = {
    {"randomness_round", NULL, "The open round.", false},
    {"randomness_skipped_total", NULL, "Rounds that the module skipped.", true},
    {"randomness_accepted_total", NULL, "Values and skips of this node that were accepted.", true},
    {"randomness_failures_total", NULL, "Failures to get or to commit a value.", true},
    {0},
};

static void driver_commit(struct driver *d, struct randomness_commit commit)
{
    randomness_supplier_send(
        &d->supplier,
        &(struct randomness_command){randomness_command_CommitBeacon, .u.commit = commit});
}

/* --- threshold-bls ---------------------------------------------------------------------------- */

/* It is verified here too, so that a relay that lies is passed over like one that is down. */
static int driver_relay(struct driver *d, const struct mk_http_message *answer, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    const struct randomness_sources *sources = &d->supplier.sources;
    const struct randomness_drand *drand = &randomness_source_of(sources, d->round)->drand;
    const struct randomness_round *rounds;
    struct randomness_bls_proof proof;
    struct mk_b32 value;
    size_t n;
    int rv;

    if (answer->status != 200)
        return mk_fault(reterr, MK_ENOTFOUND, "the drand relay answered HTTP %u", answer->status);
    if (randomness_rounds_parse(&rounds, &n, answer->body, a, reterr) != 0)
        return MK_EMALFORMED;
    proof = rounds[0].proof;
    if (!drand->chained)
        proof.previous.n = 0;
    rv = randomness_drand_verify(drand, &value, randomness_chain_round(sources, d->round), &proof,
                                 reterr);
    if (rv == 0)
        randomness_supplier_send_bls(&d->supplier, d->round, &proof);
    return rv;
}

static void driver_fetched(struct web_call *call, int status, const struct mk_http_message *answer,
                           const struct mk_fault *fault)
{
    struct driver *d = mk_container_of(call, struct driver, call);
    struct mk_arena arena = {0};
    struct mk_fault refusal;

    d->waiting = false;
    if (status != 0 || driver_relay(d, answer, &arena, &refusal) != 0) {
        d->supplies[d->round % d->supplier.sources.n].turn++;
        randomness_supplier_fail(&d->supplier, status != 0 ? fault->text : refusal.text);
    }
    mk_arena_done(&arena);
}

static void driver_fetch(struct driver *d, const struct supply *supply)
{
    struct mk_str base = supply->urls[supply->turn % supply->n_urls];
    struct mk_buf url = {0};
    struct mk_fault fault;
    int rv;

    mk_buf_put(&url, base.p, base.n - (base.n > 0 && base.p[base.n - 1] == '/'));
    mk_buf_printf(&url, "/public/%" PRIu64, randomness_chain_round(&d->supplier.sources, d->round));
    d->waiting = true;
    d->call.once = supply->n_urls > 1;
    rv = web_send(mk_host_loop(d->supplier.host), &d->call, mk_buf_text(&url), NULL, NULL,
                  DRIVER_HTTP_BODY_MAX, DRIVER_HTTP_TIMEOUT_MS, &fault);
    if (rv != 0)
        driver_fetched(&d->call, rv, NULL, &fault);
    mk_buf_done(&url);
}

/* --- tdx-attested ----------------------------------------------------------------------------- */

static void driver_quoted(struct mk_quoting *q, int status, struct mk_bytes quote,
                          const struct mk_fault *fault)
{
    struct driver *d = mk_container_of(q, struct driver, quoting);

    d->waiting = false;
    if (status == 0)
        driver_commit(d, (struct randomness_commit){d->round, d->quoted, quote});
    else
        randomness_supplier_fail(&d->supplier, fault->text);
}

static void driver_quote(struct driver *d)
{
    uint8_t data[64];

    mk_hmac_sha256(d->quoted.b, MK_ID_BYTES(&d->entropy), MK_BYTES(&d->round, sizeof d->round));
    randomness_report_data(data, &d->supplier.sources.module, &d->supplier.at, &d->quoted);
    d->waiting = mk_host_quote(d->supplier.host, &d->quoting, data) == 0;
    if (!d->waiting)
        randomness_supplier_fail(
            &d->supplier, "this node makes no quotes; its file needs [attest] with a `source`");
}

/* --- the open round --------------------------------------------------------------------------- */

static void driver_supply(struct driver *d, const struct supply *supply)
{
    const struct randomness_supplier *s = &d->supplier;
    uint8_t proof[RANDOMNESS_VRF_PROOF_LEN];
    struct randomness_commit commit;

    d->round = s->at.round;
    switch (randomness_source_of(&s->sources, d->round)->scheme) {
    case RANDOMNESS_BLS:
        driver_fetch(d, supply);
        break;
    case RANDOMNESS_VRF:
        randomness_vrf_commit(&commit, proof, &supply->vrf, &s->sources.module, &s->at);
        driver_commit(d, commit);
        break;
    case RANDOMNESS_TDX:
        driver_quote(d);
        break;
    case RANDOMNESS_EXTERNAL:
        if (randomness_mirror_get(supply->mirror, &commit, d->round))
            driver_commit(d, commit);
        break;
    }
}

static uint64_t driver_patience_ms(const struct randomness_supplier *s)
{
    return mk_max((uint64_t)RANDOMNESS_SKIP_PERIODS * s->sources.period_ms,
                  s->sources.period_ms +
                      (uint64_t)mk_host_patience_ms(s->host, 0, DRIVER_SKIP_TRIPS));
}

static bool driver_may_skip(const struct randomness_supplier *s)
{
    return s->at.skip_at_ms != 0 && s->at.time_ms >= s->at.skip_at_ms;
}

/* Machine time leaps after an outage, so the leader also counts the periods that it has led. */
static bool driver_should_skip(const struct randomness_supplier *s)
{
    return mk_host_leads(s->host) && driver_may_skip(s) &&
           mk_host_time_ms(s->host) >= s->opened_ms + driver_patience_ms(s);
}

static void driver_wanted(struct randomness_supplier *s, uint64_t late_ms)
{
    struct driver *d = mk_container_of(s, struct driver, supplier);
    const struct supply *supply = &d->supplies[s->at.round % s->sources.n];
    bool follows = s->bond == NULL && !mk_host_leads(s->host);

    if (driver_should_skip(s)) {
        mk_host_log(s->host, "skipping round %" PRIu64 ": source %zu gave no value", s->at.round,
                    (size_t)(supply - d->supplies));
        randomness_supplier_send(s, &(struct randomness_command){randomness_command_Skipped,
                                                                 .u.skipped = {s->at.round}});
    } else if (supply->active && !d->waiting &&
               (!follows || late_ms >= s->sources.period_ms / DRIVER_GRACE_DIVISOR)) {
        driver_supply(d, supply);
    }
}

static void driver_changed(struct mk_driver *base)
{
    struct driver *d = DRIVER_OF(base);
    struct randomness_supplier *s = &d->supplier;

    if (!mk_host_leads(s->host))
        s->opened_ms = mk_host_time_ms(s->host);
    randomness_supplier_poll(s);
    if (d->values != s->at.round - s->at.skipped)
        d->valued_ms = mk_host_time_ms(s->host);
    d->values = s->at.round - s->at.skipped;
    mk_host_expect(s->host, 0, s->at.round,
                   driver_may_skip(s) ? driver_patience_ms(s) + s->sources.period_ms : 0);
}

/* --- start and end ---------------------------------------------------------------------------- */

/* Takes the provider's key, if source i is its VRF. */
static bool driver_take_key(struct driver *d, size_t i, struct mk_key *provider)
{
    const struct randomness_source *source = &d->supplier.sources.v[i];
    struct supply *supply = &d->supplies[i];

    randomness_vrf_key(&supply->vrf, provider);
    mk_key_done(provider);
    supply->active =
        source->scheme == RANDOMNESS_VRF &&
        mk_bytes_eq(MK_ID_BYTES(&supply->vrf.peer), MK_ID_BYTES(&source->params.vrf_key));
    return supply->active;
}

static int driver_load_key(struct driver *d, struct mk_host *h, size_t i, struct mk_fault *reterr)
{
    const char *path = d->supplies[i].key_path;
    struct mk_key provider;
    int rv = credentials_key_load(mk_host_loop(h), &provider, path, reterr);

    if (rv == 0 && !driver_take_key(d, i, &provider))
        rv = mk_fault(reterr, MK_EINVALID, "%s: source %zu was made of another key", path, i);
    return rv;
}

/* The examples run without a secret file, on the keys whose seeds are the numbers 1 and 2. */
static void driver_example_key(struct mk_key *ret, uint8_t n)
{
    mk_key_from_seed(ret, (const uint8_t[32]){[31] = n});
}

int randomness_refuse_example_keys(const void *content, struct mk_fault *reterr)
{
    const struct coa_randomness_content *c = content;

    for (uint8_t n = 1; n <= DRIVER_EXAMPLE_KEYS; n++) {
        MK_AUTO(mk_key_done) struct mk_key provider = {};
        MK_AUTO(mk_key_done) struct mk_key vrf = {};

        driver_example_key(&provider, n);
        randomness_vrf_key(&vrf, &provider);
        for (size_t i = 0; i < c->sources.n; i++) {
            if (mk_str_is(c->sources.v[i].scheme, "vrf") &&
                mk_bytes_eq(c->sources.v[i].params, MK_ID_BYTES(&vrf.peer)))
                return mk_fault(reterr, MK_EINVALID,
                                "anybody could predict source %zu, which has an example's key; "
                                "make your own with `coalition randomness source`",
                                i);
        }
    }
    return 0;
}

static void driver_try_example_keys(struct driver *d, size_t i)
{
    for (uint8_t n = 1; n <= DRIVER_EXAMPLE_KEYS && !d->supplies[i].active; n++) {
        struct mk_key provider;

        driver_example_key(&provider, n);
        d->predictable |= driver_take_key(d, i, &provider);
    }
}

/* A provider outside the committee may bring the values, so this is a warning. */
static void driver_health(const struct mk_driver *base, struct mk_findings *f)
{
    const struct driver *d = DRIVER_OF(base);
    const struct randomness_sources *s = &d->supplier.sources;
    const uint64_t idle_ms = mk_findings_idle_ms(f, d->valued_ms);

    if (idle_ms > DRIVER_SILENT_MS + (uint64_t)DRIVER_SILENT_PERIODS * s->n * s->period_ms)
        mk_findings_add(f, MK_SEVERITY_WARNING, "no-values",
                        "check the sources, and that a running node names each in `supply`",
                        "no source has given a value for %llu s", idle_ms / COA_SECOND_MS);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct driver *d = DRIVER_OF(base);
    int rv = 0;

    mk_entropy(mk_host_loop(h), &d->entropy, sizeof d->entropy);
    d->supplier.bond = mk_host_bond(h);
    mk_host_report_health(h, driver_health);
    randomness_supplier_start(&d->supplier, h);
    for (size_t i = 0; rv == 0 && i < d->supplier.sources.n; i++) {
        if (d->supplies[i].key_path != NULL)
            rv = driver_load_key(d, h, i, reterr);
        else if (d->supplies[i].mirror != NULL)
            rv = randomness_mirror_start(d->supplies[i].mirror, h, reterr);
        else
            driver_try_example_keys(d, i);
    }
    return rv;
}

static void driver_status(const struct mk_driver *base, struct mk_buf *json)
{
    const struct randomness_supplier *s = &DRIVER_OF(base)->supplier;

    mk_buf_printf(json,
                  "\"round\":%" PRIu64 ",\"skipped\":%" PRIu64 ",\"predictable\":%s,\"trouble\":",
                  s->at.round, s->at.skipped, DRIVER_OF(base)->predictable ? "true" : "false");
    mk_print_json_str(json, mk_str_of(s->trouble.text));
}

static void driver_metrics(const struct mk_driver *base, struct mk_metrics *m)
{
    const struct randomness_supplier *s = &DRIVER_OF(base)->supplier;

    mk_metric_put(m, &randomness_metrics[DRIVER_ROUND], NULL, s->at.round);
    mk_metric_put(m, &randomness_metrics[DRIVER_SKIPPED], NULL, s->at.skipped);
    mk_metric_put(m, &randomness_metrics[DRIVER_ACCEPTED], NULL, s->accepted);
    mk_metric_put(m, &randomness_metrics[DRIVER_FAILURES], NULL, s->failures);
}

static void driver_stop(struct mk_driver *base)
{
    struct driver *d = DRIVER_OF(base);

    web_cancel(&d->call);
    for (size_t i = 0; i < COA_SOURCES_MAX; i++)
        randomness_mirror_free(d->supplies[i].mirror);
    randomness_supplier_stop(&d->supplier);
    mk_arena_done(&d->arena);
    mk_wipe(d, sizeof *d);
    mk_free(d);
}

static int driver_configure(struct driver *d, const struct randomness_supply *given,
                            const char *folder, struct mk_fault *reterr)
{
    const struct randomness_source *source;
    struct supply *supply;

    if (given->source >= d->supplier.sources.n || d->supplies[given->source].active)
        return mk_fault(reterr, MK_EINVALID, "supply: name each source once, from 0 to %zu",
                        d->supplier.sources.n - 1);
    source = &d->supplier.sources.v[given->source];
    if (given->key.some != (source->scheme == RANDOMNESS_VRF) ||
        (given->urls.n > 0) != (source->scheme == RANDOMNESS_BLS) ||
        given->stable_id.some != (source->scheme == RANDOMNESS_EXTERNAL))
        return mk_fault(reterr, MK_EINVALID,
                        "supply: source %u: vrf takes `key`, threshold-bls `urls`, external "
                        "`stable_id`, and tdx-attested nothing",
                        given->source);
    supply = &d->supplies[given->source];
    supply->active = true;
    supply->urls = mk_arena_take(&d->arena, (given->urls.n + 1) * sizeof *supply->urls);
    for (; supply->n_urls < given->urls.n; supply->n_urls++)
        supply->urls[supply->n_urls] = mk_arena_str(&d->arena, given->urls.v[supply->n_urls]);
    if (given->key.some)
        supply->key_path = mk_files_join(&d->arena, folder, given->key.v);
    if (given->stable_id.some)
        supply->mirror = randomness_mirror_new(&source->params.external, given);
    return 0;
}

int randomness_driver_new(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .metrics = driver_metrics,
                                             .stop = driver_stop};
    const struct coa_randomness_content *content = s->content;
    const struct randomness_settings *settings = s->settings;
    struct driver *d;
    int rv;

    if (content->sources.n == 0 || (!s->member && settings->supply.n == 0))
        return 0;
    d = mk_alloc(sizeof *d);
    d->base.ops = &ops;
    d->call.done = driver_fetched;
    d->quoting.cb = driver_quoted;
    d->supplier.wanted = driver_wanted;
    d->supplier.machine = s->machine;
    rv = randomness_sources_init(&d->supplier.sources, s, reterr);
    for (size_t i = 0; rv == 0 && i < settings->supply.n; i++)
        rv = driver_configure(d, &settings->supply.v[i], s->folder, reterr);
    if (rv == 0)
        *ret = &d->base;
    else
        driver_stop(&d->base);
    return rv;
}
