/* machine.c - ticks of sources in, medians out (oracle.h).
 *
 * Whether a tick was committed by its source is decided before this machine sees the command
 * (mosaik/evidence.h). Here: is it of a pair of ours, with our scale, and newer than what that
 * source said last? Then it is its source's latest, and the pair is due for a tick of its own. */
#include "oracle/oracle.h"

#include <mosaik/values.h>
#include <string.h>

MK_STRUCT_DEFINE(oracle_source, "Source", ORACLE_SOURCE_TABLE)
MK_STRUCT_DEFINE(oracle_observed, "Observed", ORACLE_OBSERVED_TABLE)
MK_SEQ_DEFINE(oracle_pointers, mk_evidence_pointer, MK_EVIDENCE_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(oracle_observe, "Observe", ORACLE_OBSERVE_TABLE)
MK_ENUM_DEFINE(oracle_command, "OracleCommand", ORACLE_COMMAND_TABLE)

#define ORACLE_AHEAD_MS 10000u /* machine time lags an honest clock by less */

const struct mk_surface_spec oracle_latest_spec = {.kind = MK_SURFACE_MAP,
                                                   .name = "latest",
                                                   .key = &oracle_source_type,
                                                   .value = &oracle_observed_type};

struct oracle {
    struct mk_machine machine;
    struct mk_machine_ops ops; /* surfaces differ from oracle to oracle */
    struct mk_arena arena;
    struct coa_oracle_content content;
    uint64_t max_age_ms;               /* of a fleet; an oracle has UINT64_MAX */
    struct mk_evidence_surface *cited; /* the sources' surfaces: one a pair */
};

/** The number of the surface `latest`, which follows the pairs' streams. */
static unsigned oracle_map(const struct oracle *o)
{
    return (unsigned)o->content.pairs.n;
}

/* --- observing ------------------------------------------------------------------------------- */

/** What a source said last of a pair, or NULL. */
static const struct oracle_observed *oracle_latest(const struct oracle *o, struct mk_apply *a,
                                                   struct mk_member_id member, size_t pair)
{
    return mk_apply_get(a, oracle_map(o), &(struct oracle_source){member, (uint16_t)pair});
}

/** The tick that a pointer resolved to, and its pair. */
static int oracle_read_tick(const struct oracle *o, struct mk_apply *a, const struct mk_resolved *r,
                            struct price_tick *ret, size_t *ret_pair)
{
    if (r->marker || mk_decode(ret, &price_tick_type, r->payload, NULL, NULL) != 0)
        return mk_refuse(a, "evidence: not a tick");
    for (size_t i = 0; i < o->content.pairs.n; i++) {
        const struct coa_pair *p = &o->content.pairs.v[i];

        if (!mk_str_eq(p->base, ret->pair.base) || !mk_str_eq(p->quote, ret->pair.quote))
            continue;
        if (ret->price.scale != p->scale || ret->price.mantissa <= 0)
            return mk_refuse(a, "price: of scale %u, this oracle's is %u", ret->price.scale,
                             p->scale);
        *ret_pair = i;
        return 0;
    }
    return mk_refuse(a, "pair: none of this oracle's");
}

struct observation {
    struct oracle_source key;
    struct oracle_observed value;
};

static int oracle_observe(const struct oracle *o, struct mk_apply *a, const struct mk_resolved *r,
                          struct observation *ret)
{
    const struct oracle_observed *before;
    struct price_tick t;
    size_t pair = 0;

    if (oracle_read_tick(o, a, r, &t, &pair) != 0)
        return MK_EREFUSED;
    before = oracle_latest(o, a, r->pointer.member, pair);
    if (before != NULL && r->pointer.clock <= before->evidence.clock) {
        mk_refuse(a, "clock: %llu is not above the source's last, %llu",
                  (unsigned long long)r->pointer.clock, (unsigned long long)before->evidence.clock);
        return MK_ESTALE;
    }
    *ret = (struct observation){{r->pointer.member, (uint16_t)pair},
                                {r->pointer, t.price.mantissa, t.timestamp_ms}};
    return 0;
}

/* --- publishing ------------------------------------------------------------------------------ */

/** Of a pair: what its sources say, in ascending order of price. */
struct said {
    mk_i128_d prices[COA_ORACLE_SOURCES_MAX];
    uint64_t times[COA_ORACLE_SOURCES_MAX];
    struct mk_id sources[COA_ORACLE_SOURCES_MAX]; /* in the content's order */
    size_t n;
};

static void oracle_gather(const struct oracle *o, struct mk_apply *a, size_t pair, uint64_t at_ms,
                          struct said *s)
{
    for (size_t i = 0; i < o->content.sources.n; i++) {
        const struct coa_oracle_source *source = &o->content.sources.v[i];
        const struct oracle_observed *v =
            oracle_latest(o, a, mk_member_id_of(&source->stable_id), pair);
        size_t at, t;

        if (v == NULL ||
            mk_max(v->timestamp_ms, at_ms) - mk_min(v->timestamp_ms, at_ms) > o->max_age_ms)
            continue;
        for (at = s->n; at > 0 && s->prices[at - 1] > v->mantissa; at--)
            s->prices[at] = s->prices[at - 1];
        s->prices[at] = v->mantissa;
        for (t = s->n; t > 0 && s->times[t - 1] > v->timestamp_ms; t--)
            s->times[t] = s->times[t - 1];
        s->times[t] = v->timestamp_ms;
        s->sources[s->n++] = source->stable_id;
    }
}

/** False: no quorum of sources spoke within max_age_ms of that time. */
static bool oracle_publish(const struct oracle *o, struct mk_apply *a, size_t pair, uint64_t at_ms)
{
    const struct coa_pair *p = &o->content.pairs.v[pair];
    struct said s = {.n = 0};
    struct mk_id digest;

    oracle_gather(o, a, pair, at_ms, &s);
    if (s.n >= o->content.quorum) {
        size_t median = (s.n - 1) / 2;
        struct price_tick t = {.timestamp_ms = s.times[median],
                               .pair = {p->base, p->quote},
                               .price = {s.prices[median], p->scale},
                               .confidence = {(s.prices[s.n - 1] - s.prices[0] + 1) / 2, p->scale},
                               .source_count = (uint8_t)s.n,
                               .stale = s.n < 2,
                               .seq = mk_surface_index(mk_apply_surfaces(a), (unsigned)pair) + 1};

        digest = mk_hash(MK_BYTES(s.sources, s.n * sizeof *s.sources));
        memcpy(t.source_set_digest.b, digest.b, sizeof digest.b);
        mk_apply_append(a, (unsigned)pair, &t);
    }
    return s.n >= o->content.quorum;
}

static int oracle_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct oracle *o = mk_container_of(m, struct oracle, machine);
    struct observation v[MK_EVIDENCE_MAX];
    bool due[COA_PAIRS_MAX] = {false};
    size_t n;
    const struct mk_resolved *r = mk_apply_evidence(a, &n);

    if (mk_apply_command(a, &oracle_command_type, command) == NULL)
        return MK_EREFUSED;
    for (size_t i = 0; i < n; i++) {
        int rv = oracle_observe(o, a, &r[i], &v[i]);

        for (size_t k = 0; rv == 0 && k < i; k++)
            if (v[k].key.pair == v[i].key.pair &&
                memcmp(v[k].key.member.b, v[i].key.member.b, sizeof v[i].key.member.b) == 0)
                rv = mk_refuse(a, "evidence: a source's pair stands twice");
        if (rv != 0)
            return rv;
        due[v[i].key.pair] = true;
    }
    for (size_t i = 0; i < n; i++)
        mk_apply_set(a, oracle_map(o), &v[i].key, &v[i].value);
    for (size_t i = 0; i < o->content.pairs.n; i++)
        if (due[i])
            oracle_publish(o, a, i, 0);
    return 0;
}

bool oracle_corrects_clock(const struct mk_apply *a, const struct mk_resolved *next,
                           uint64_t last_ms, uint64_t last_seq)
{
    return next->pointer.clock > last_seq && last_ms > mk_apply_time_ms(a) + ORACLE_AHEAD_MS;
}

/* A fleet orders a source's ticks by time, since `seq` restarts when the source is rotated. It
 * skips a tick that it cannot use, so that one source cannot spoil a command for the others. */
static bool oracle_fleet_observe(const struct oracle *o, struct mk_apply *a,
                                 const struct mk_resolved *r, struct observation *ret)
{
    struct price_tick t;
    size_t pair = (size_t)(r->spec - o->ops.surfaces);
    const struct oracle_observed *before = oracle_latest(o, a, r->pointer.member, pair);

    if (r->marker || mk_decode(&t, &price_tick_type, r->payload, NULL, NULL) != 0 ||
        t.price.scale != o->content.pairs.v[pair].scale || t.price.mantissa <= 0)
        return false;
    if (before != NULL && t.timestamp_ms <= before->timestamp_ms &&
        (o->machine.revision == 0 ||
         !oracle_corrects_clock(a, r, before->timestamp_ms, before->evidence.clock)))
        return false;
    *ret = (struct observation){{r->pointer.member, (uint16_t)pair},
                                {r->pointer, t.price.mantissa, t.timestamp_ms}};
    mk_apply_set(a, oracle_map(o), &ret->key, &ret->value);
    return true;
}

static int oracle_fleet_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct oracle *o = mk_container_of(m, struct oracle, machine);
    struct observation v[MK_EVIDENCE_MAX];
    bool published[COA_PAIRS_MAX] = {false};
    size_t n, kept = 0;
    const struct mk_resolved *r = mk_apply_evidence(a, &n);

    (void)command; /* it only lists the evidence */
    for (size_t i = 0; i < n; i++)
        kept += oracle_fleet_observe(o, a, &r[i], &v[kept]);
    if (kept == 0)
        return mk_refuse(a, "evidence: no newer tick of this fleet's scale");
    for (size_t i = 0; i < kept; i++)
        if (!published[v[i].key.pair])
            published[v[i].key.pair] = oracle_publish(o, a, v[i].key.pair, v[i].value.timestamp_ms);
    return 0;
}

static int oracle_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                        struct mk_buf *answer, struct mk_fault *reterr)
{
    return price_feed_query_last(m, oracle_map(mk_container_of(m, struct oracle, machine)), s,
                                 query, answer, reterr);
}

static void oracle_free(struct mk_machine *m)
{
    struct oracle *o = mk_container_of(m, struct oracle, machine);

    mk_arena_done(&o->arena);
    mk_free(o);
}

static const struct mk_machine_ops base_ops = {.name = "oracle",
                                               .version = 1,
                                               .apply = oracle_apply,
                                               .query = oracle_query,
                                               .free = oracle_free};

/* --- evidence -------------------------------------------------------------------------------- */

int oracle_anchor(struct mk_evidence_anchor *ret, struct coa_oracle_sources sources,
                  const struct mk_id *stable_id, const struct mk_evidence_surface *cited,
                  size_t n_cited)
{
    for (size_t i = 0; i < sources.n; i++) {
        if (!mk_id_eq(&sources.v[i].stable_id, stable_id))
            continue;
        *ret = (struct mk_evidence_anchor){
            .stable_id = *stable_id, .surfaces = cited, .n_surfaces = n_cited};
        ret->operator_ = (struct mk_opt_peer){true, sources.v[i].operator};
        return 0;
    }
    return MK_ENOTFOUND;
}

static int oracle_find_anchor(const struct mk_machine *inner, const struct mk_apply *a,
                              const struct mk_id *stable_id, struct mk_evidence_anchor *ret)
{
    const struct oracle *o = mk_container_of(inner, struct oracle, machine);

    (void)a;
    return oracle_anchor(ret, o->content.sources, stable_id, o->cited, o->content.pairs.n);
}

int oracle_cites(const struct mk_machine *inner, struct mk_bytes command,
                 struct mk_evidence_pointer ret[MK_EVIDENCE_MAX], size_t *ret_n)
{
    struct mk_arena arena = {0};
    struct oracle_command c;
    int rv = mk_decode(&c, &oracle_command_type, command, &arena, NULL);

    (void)inner;
    *ret_n = rv == 0 ? c.u.observe.pointers.n : 0;
    for (size_t i = 0; i < *ret_n; i++)
        ret[i] = c.u.observe.pointers.v[i];
    mk_arena_done(&arena);
    return rv;
}

const char *const *oracle_names(const struct coa_pairs *pairs, struct mk_arena *arena)
{
    struct mk_surface_spec *specs = mk_arena_take(arena, (pairs->n + 1) * sizeof *specs);
    const char **v = mk_arena_take(arena, (pairs->n + 1) * sizeof *v);

    price_feed_surfaces(pairs, specs, arena);
    for (size_t i = 0; i < pairs->n; i++)
        v[i] = specs[i].name;
    return v;
}

static int oracle_open(struct mk_machine **ret, struct mk_bytes content,
                       const struct mk_machine_ops *ops, uint64_t max_age_ms,
                       struct mk_fault *reterr)
{
    static const struct mk_evidence_hooks hooks = {oracle_find_anchor, oracle_cites};
    struct oracle *o = mk_alloc(sizeof *o);
    struct mk_bytes own = mk_arena_bytes(&o->arena, content);
    struct mk_surface_spec *surfaces;
    int rv = mk_decode(&o->content, &coa_oracle_content_type, own, &o->arena, reterr);

    if (rv == 0)
        rv = coa_oracle_check(&o->content, reterr);
    if (rv == 0 && o->content.pairs.n >= MK_SURFACES_MAX)
        rv = mk_fault(reterr, MK_ELIMIT, "an oracle has at most %u pairs", MK_SURFACES_MAX - 1);
    if (rv != 0) {
        oracle_free(&o->machine);
        return rv;
    }
    surfaces = mk_arena_take(&o->arena, (o->content.pairs.n + 1) * sizeof *surfaces);
    o->cited = mk_arena_take(&o->arena, o->content.pairs.n * sizeof *o->cited);
    price_feed_surfaces(&o->content.pairs, surfaces, &o->arena);
    for (size_t i = 0; i < o->content.pairs.n; i++)
        o->cited[i] = (struct mk_evidence_surface){&surfaces[i], "seq"};
    surfaces[o->content.pairs.n] = oracle_latest_spec;
    o->max_age_ms = max_age_ms;
    o->ops = *ops;
    o->ops.surfaces = surfaces;
    o->ops.n_surfaces = (unsigned)o->content.pairs.n + 1;
    o->machine.ops = &o->ops;
    *ret = mk_evidenced_machine_new(&o->machine, &hooks);
    return 0;
}

int oracle_machine_new(struct mk_machine **ret, struct mk_bytes content, struct mk_fault *reterr)
{
    return oracle_open(ret, content, &base_ops, UINT64_MAX, reterr);
}

int oracle_fleet_machine_new(struct mk_machine **ret, struct mk_bytes content, uint32_t max_age_ms,
                             struct mk_fault *reterr)
{
    struct mk_machine_ops ops = base_ops;

    ops.name = "fleet";
    ops.apply = oracle_fleet_apply;
    ops.revision = 1;
    ops.baseline = 1;
    return oracle_open(ret, content, &ops, max_age_ms, reterr);
}
