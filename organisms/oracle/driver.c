/* driver.c - the sources' ticks, with their evidence, into commands (oracle.h).
 *
 * Every member follows every source; the one that leads commits. Of a source's pair the newest tick
 * alone waits, so a slow committee skips ticks and holds no queue. What another member committed
 * meanwhile is not sent again: the map of latest says so.
 *
 * A lying leader could hold one source at an old price. So where a minority may lie, the others
 * send what has waited for a while. */
#include "oracle/oracle.h"
#include "follower.h"
#include "trouble.h"

#include <internal/findings.h>
#include <mosaik/distance.h>
#include <mosaik/distrust.h>

#define PAUSE_NS (2 * MK_S)        /* after a feed has failed */
#define GRACE_MS 2000u             /* that the leader has before the others send */
#define COMMAND_BYTES (192u << 10) /* of evidence in one command; the rest waits for the next */
#define UNLINKED_MS 10000u         /* without a link, after which a source is reported */
#define SILENT_MS 60000u           /* the same without a tick */

struct oracle_driver;

/** A source's pair. */
struct followed {
    struct oracle_driver *d;
    struct oracle_source key;
    struct mk_evidence_surface surface;
    struct mk_surface_spec spec;
    struct mk_bond *bond;
    struct coa_follower follower;
    struct mk_fault trouble; /* the last one that was logged */
    struct mk_buf newest;    /* pc of the exhibit that waits; empty: none */
    uint64_t clock, heard_ms;
    uint64_t clock_before; /* at the last review; 0: nothing waited */
    bool sent, overdue;
};

struct oracle_driver {
    struct mk_driver driver;
    struct mk_host *host;
    struct mk_arena arena; /* content, names */
    struct coa_oracle_content content;
    const struct mk_type *value; /* of the followed streams */
    bool filters; /* it asks the map `latest` what is news; otherwise the machine decides */
    struct mk_bond *bonds[COA_ORACLE_SOURCES_MAX];
    struct followed *v; /* by source, then pair */
    size_t n;
    struct mk_exec exec;
    struct mk_timer review;
    bool reviewing;
    bool committing, stopped;
    uint64_t observed, refused, gaps;
};

/** Does a tick wait, and is that clock newer than what the component knows already? */
static bool driver_is_news(const struct oracle_driver *d, const struct followed *f, uint64_t clock)
{
    const struct mk_surfaces *s = mk_host_surfaces(d->host);
    struct mk_arena arena = {0};
    struct oracle_observed known;
    struct mk_bytes key, v;
    bool news = true;

    if (f->newest.n == 0 || s == NULL)
        return false;
    if (!d->filters)
        return true;
    key = mk_encode_in(&arena, &oracle_source_type, &f->key);
    if (mk_map_get(s, (unsigned)d->content.pairs.n, key, &v) == 0 &&
        mk_decode(&known, &oracle_observed_type, v, &arena, NULL) == 0)
        news = clock > known.evidence.clock;
    mk_arena_done(&arena);
    return news;
}

static bool driver_stands_in(const struct oracle_driver *d)
{
    return mk_host_tolerates_liars(d->host) && !mk_host_leads(d->host);
}

static void driver_commit(struct oracle_driver *d);

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct oracle_driver *d = mk_container_of(x, struct oracle_driver, exec);

    (void)outcome;
    d->committing = false;
    if (status == MK_ECANCELED || d->stopped)
        return;
    if (status == 0) {
        d->observed++;
    } else if (status != MK_ESTALE && !driver_stands_in(d)) {
        d->refused++;
        mk_host_log(d->host, "observations were refused: %s", fault->text);
    }
    for (size_t i = 0; i < d->n; i++)
        if (d->v[i].sent) {
            d->v[i].sent = false;
            mk_buf_clear(&d->v[i].newest); /* no newer one came while it was on its way */
        }
    driver_commit(d);
}

static void driver_commit(struct oracle_driver *d)
{
    struct mk_exhibit exhibits[MK_EVIDENCE_MAX];
    struct mk_evidence_pointer pointers[MK_EVIDENCE_MAX];
    struct oracle_command c = {.tag = oracle_command_Observe};
    struct mk_buf out = {0};
    struct mk_arena arena = {0};
    const bool leads = mk_host_leads(d->host);
    size_t n = 0, bytes = 0;

    if (d->committing || (!leads && !driver_stands_in(d)))
        return;
    /* One stale tick refuses a whole command, and the leader can see to it that there is one. */
    for (size_t i = 0; i < d->n && n < (leads ? MK_EVIDENCE_MAX : 1); i++) {
        struct followed *f = &d->v[i];

        if ((!leads && !f->overdue) || !driver_is_news(d, f, f->clock) ||
            bytes + f->newest.n > COMMAND_BYTES ||
            mk_decode(&exhibits[n], &mk_exhibit_type, mk_buf_bytes(&f->newest), &arena, NULL) != 0)
            continue;
        bytes += f->newest.n;
        pointers[n] = exhibits[n].pointer;
        f->sent = true;
        f->overdue = false;
        n++;
    }
    if (n > 0) {
        c.u.observe.pointers = (struct oracle_pointers){pointers, n};
        mk_evidenced_put(&out, mk_encode_in(&arena, &oracle_command_type, &c), exhibits, n);
        d->exec.cb = driver_answered;
        d->committing = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&out)) == 0;
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
}

static void driver_plan_review(struct oracle_driver *d)
{
    struct mk_env *loop = mk_host_loop(d->host);

    for (size_t i = 0; i < d->n && !d->reviewing && driver_stands_in(d); i++) {
        d->reviewing = driver_is_news(d, &d->v[i], d->v[i].clock);
        if (d->reviewing)
            mk_timer_start(loop, &d->review,
                           mk_now(loop) + mk_host_patience_ms(d->host, GRACE_MS, 3) * MK_MS);
    }
}

static void driver_review(struct mk_timer *t)
{
    struct oracle_driver *d = mk_container_of(t, struct oracle_driver, review);

    for (struct followed *f = d->v; f < d->v + d->n; f++) {
        f->overdue = f->clock_before != 0 && driver_is_news(d, f, f->clock_before);
        f->clock_before = driver_is_news(d, f, f->clock) ? f->clock : 0;
    }
    d->reviewing = false;
    driver_commit(d);
    driver_plan_review(d);
}

/* --- sources --------------------------------------------------------------------------------- */

static void feed_evidence(struct coa_follower *follower, const struct mk_exhibit *e)
{
    struct followed *f = mk_container_of(follower, struct followed, follower);

    f->trouble.text[0] = '\0';
    mk_buf_clear(&f->newest);
    mk_encode(&f->newest, &mk_exhibit_type, e);
    f->clock = e->pointer.clock;
    f->heard_ms = mk_host_time_ms(f->d->host);
    f->sent = false;
    driver_commit(f->d);
    driver_plan_review(f->d);
}

static void feed_gap(struct coa_follower *follower, uint64_t first, uint64_t last)
{
    mk_container_of(follower, struct followed, follower)->d->gaps += last - first + 1;
}

static void feed_ended(struct coa_follower *follower, int status, const char *why)
{
    struct followed *f = mk_container_of(follower, struct followed, follower);

    (void)status;
    if (coa_trouble_note(&f->trouble, why))
        mk_host_log(f->d->host, "the source's %s ended: %s", f->spec.name, why);
}

/* From the oldest retained tick, because the source may have become another deployment. A bond
 * fails when its operator contradicts itself, and that source is not heard again. */
static void feed_start(struct coa_follower *follower)
{
    struct followed *f = mk_container_of(follower, struct followed, follower);
    struct mk_bond_status bond;

    mk_bond_status(f->bond, &bond);
    if (bond.state != MK_BOND_FAILED)
        coa_follower_start(follower, f->bond, &f->surface, 0, NULL);
}

static const struct coa_follower_ops feed_ops = {.evidence = feed_evidence,
                                                 .gap = feed_gap,
                                                 .ended = feed_ended,
                                                 .ready = feed_start,
                                                 .pause_ns = PAUSE_NS};

static int driver_follow(struct oracle_driver *d, size_t at, struct mk_fault *reterr)
{
    const struct coa_oracle_source *s = &d->content.sources.v[at];
    const char *const *names = oracle_names(&d->content.pairs, &d->arena);
    struct mk_reference r = {.label = MK_STR_INIT("source"),
                             .stable_id = s->stable_id,
                             .operator_ = {true, s->operator}};
    int rv = mk_bond_open(mk_host_network(d->host), &d->bonds[at], &r, reterr);

    for (size_t i = 0; i < d->content.pairs.n && rv == 0; i++) {
        struct followed *f = &d->v[d->n++];

        f->d = d;
        f->key = (struct oracle_source){mk_member_id_of(&s->stable_id), (uint16_t)i};
        f->spec = price_feed_surface(names[i]);
        f->spec.value = d->value;
        f->surface = (struct mk_evidence_surface){&f->spec, "seq"};
        f->bond = d->bonds[at];
        f->follower = (struct coa_follower){&feed_ops, d->host};
        feed_start(&f->follower);
    }
    return rv;
}

/* Other owners may run the sources, so these are warnings. */
static void driver_health(const struct mk_driver *driver, struct mk_findings *out)
{
    const struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);
    const struct followed *first = NULL;
    size_t silent = 0;

    for (const struct followed *f = d->v; f < d->v + d->n; f++) {
        struct mk_bond_status s;

        mk_bond_status(f->bond, &s);
        if (mk_findings_idle_ms(out, f->heard_ms) > (s.linked > 0 ? SILENT_MS : UNLINKED_MS) &&
            silent++ == 0)
            first = f;
    }
    if (first != NULL)
        mk_findings_add(
            out, MK_SEVERITY_WARNING, silent == d->n ? "no-prices" : "silent-source",
            "check that the source runs, and that these hosts have its Deployment and address",
            "%sits source %.16s has sent no recent price of %s",
            silent == d->n ? "it gets no prices; " : "",
            MK_HEX(&d->content.sources.v[(size_t)(first - d->v) / d->content.pairs.n].stable_id),
            first->spec.name);
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);
    int rv = 0;

    d->host = h;
    mk_host_report_health(h, driver_health);
    d->review.cb = driver_review;
    d->v = mk_alloc(d->content.sources.n * d->content.pairs.n * sizeof *d->v);
    for (size_t i = 0; i < d->content.sources.n && rv == 0; i++)
        rv = driver_follow(d, i, reterr);
    return rv;
}

static void driver_changed(struct mk_driver *driver)
{
    struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);

    driver_commit(d);
    driver_plan_review(d);
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);
    struct mk_bond_status s;

    mk_buf_printf(json, "\"observed\":%llu,\"refused\":%llu,\"gaps\":%llu,\"sources\":[",
                  (unsigned long long)d->observed, (unsigned long long)d->refused,
                  (unsigned long long)d->gaps);
    for (size_t i = 0; i < d->content.sources.n; i++) {
        mk_bond_status(d->bonds[i], &s);
        mk_buf_printf(json, "%s{\"stable_id\":\"%s\",\"linked\":%u}", i > 0 ? "," : "",
                      MK_HEX(&s.stable_id), s.linked);
    }
    mk_buf_put_str(json, "]");
}

const struct mk_metric oracle_metrics[] = {
    {"oracle_observed_total", NULL, "Commands with observations that this member committed.", true},
    {"oracle_refused_total", NULL, "Those that the machine refused.", true},
    {"oracle_gaps_total", NULL, "Ticks of sources that were gone before they were read.", true},
    {0},
};

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *m)
{
    const struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);

    mk_metric_put(m, &oracle_metrics[0], NULL, d->observed);
    mk_metric_put(m, &oracle_metrics[1], NULL, d->refused);
    mk_metric_put(m, &oracle_metrics[2], NULL, d->gaps);
}

static void driver_stop(struct mk_driver *driver)
{
    struct oracle_driver *d = mk_container_of(driver, struct oracle_driver, driver);

    d->stopped = true;
    mk_timer_stop(&d->review);
    for (size_t i = 0; i < d->n; i++) {
        coa_follower_stop(&d->v[i].follower);
        mk_buf_done(&d->v[i].newest);
    }
    for (size_t i = 0; i < COA_ORACLE_SOURCES_MAX; i++)
        mk_bond_close(d->bonds[i]);
    mk_free(d->v);
    mk_arena_done(&d->arena);
    mk_free(d);
}

static const struct mk_driver_ops driver_ops = {.start = driver_start,
                                                .changed = driver_changed,
                                                .status = driver_status,
                                                .stop = driver_stop,
                                                .metrics = driver_metrics};

int oracle_driver_new(struct mk_driver **ret, struct mk_bytes content, struct mk_fault *reterr)
{
    struct coa_oracle_content c;
    struct mk_arena arena = {0};
    int rv = mk_decode(&c, &coa_oracle_content_type, content, &arena, reterr);

    if (rv == 0)
        rv = coa_oracle_check(&c, reterr);
    if (rv == 0) {
        *ret = oracle_follower_new(c.pairs, c.sources, &price_tick_type);
        mk_container_of(*ret, struct oracle_driver, driver)->filters = true;
    }
    mk_arena_done(&arena);
    return rv;
}

struct mk_driver *oracle_follower_new(struct coa_pairs pairs, struct coa_oracle_sources sources,
                                      const struct mk_type *value)
{
    struct oracle_driver *d = mk_alloc(sizeof *d);

    d->driver.ops = &driver_ops;
    d->value = value;
    mk_datum_copy(&d->content.pairs, &coa_pairs_type, &pairs, &d->arena);
    d->content.sources.v = mk_arena_copy(&d->arena, sources.v, sources.n * sizeof *sources.v);
    d->content.sources.n = sources.n;
    return &d->driver;
}
