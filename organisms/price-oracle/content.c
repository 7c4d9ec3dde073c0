/* content.c - defaults, rules and ids of a price oracle's content. */
#include "price-oracle/internal.h"

#include "sources/form.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define CADENCE_MIN_MS 100u
#define WEIGHT_MAX 1000000u
#define K_MAX 100u
#define DEFAULT_CEX_AGE_MS 5000
#define DEFAULT_POOL_AGE_MS 36000
#define DEFAULT_AGE_MS 10000

static struct coa_tree *content_item(struct coa_tree *table, const char *key, size_t i)
{
    char path[48];

    snprintf(path, sizeof path, "%s.%zu", key, i);
    return coa_tree_at(table, path);
}

static void content_shorten_policy(struct coa_tree *pair)
{
    struct coa_tree *filter;

    if (coa_tree_at(pair, "policy") == NULL)
        coa_tree_put(pair, "policy.weighted-median.k", PRICE_ORACLE_DEFAULT_K);
    coa_tree_variant(coa_tree_at(pair, "policy"));
    filter = coa_tree_at(pair, "policy.weighted-median");
    if (filter == NULL)
        filter = coa_tree_at(pair, "policy.vwap");
    if (filter != NULL) {
        coa_tree_put(filter, "k", PRICE_ORACLE_DEFAULT_K);
        sources_default(filter, "floor", "bps", PRICE_ORACLE_DEFAULT_FLOOR_BPS);
    }
}

static int content_shorten_pair(struct coa_tree *pair, struct mk_fault *reterr)
{
    bool has_weights = coa_tree_at(pair, "weights") != NULL;
    struct coa_tree *s;
    size_t n = 0;

    for (; (s = content_item(pair, "sources", n)) != NULL; n++) {
        if (sources_from_shorten(s, reterr) != 0)
            return MK_EMALFORMED;
        sources_default(s, "max_age", "ms",
                        coa_tree_at(s, "from.cex") != NULL   ? DEFAULT_CEX_AGE_MS
                        : coa_tree_at(s, "from.amm") != NULL ? DEFAULT_POOL_AGE_MS
                                                             : DEFAULT_AGE_MS);
        if (!has_weights) {
            coa_tree_put(s, "weight", 1);
            coa_tree_append(s, "weight", pair, "weights");
        }
    }
    if (n > PRICE_ORACLE_PAIR_SOURCES_MAX)
        return coa_tree_fail(pair, reterr, "a pair has at most %u sources",
                             PRICE_ORACLE_PAIR_SOURCES_MAX);
    coa_tree_put(pair, "every", 1);
    coa_tree_put(pair, "min_sources", n > 1 ? 2 : 1);
    coa_tree_put(pair, "fresh_sources", (int64_t)n);
    content_shorten_policy(pair);
    return 0;
}

int price_oracle_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *pair;

    for (size_t i = 0; (pair = content_item(table, "pairs", i)) != NULL; i++)
        if (content_shorten_pair(pair, reterr) != 0)
            return MK_EMALFORMED;
    return 0;
}

/* --- rules --- */

const char *price_oracle_policy_rule(const struct price_oracle_pair *pair)
{
    const struct price_oracle_filter *f =
        &pair->policy.u.weighted_median; /* Vwap's has the same type */

    if (f->k == 0 || f->k > K_MAX)
        return "k is 1 to 100";
    if (f->floor_bps == 0 || f->floor_bps > PRICE_ORACLE_BPS)
        return "floor_bps is 1 to 10000";
    for (size_t i = 0; i < pair->weights.n; i++)
        if (pair->weights.v[i] == 0 || pair->weights.v[i] > WEIGHT_MAX)
            return "a weight is 1 to 1000000";
    return NULL;
}

static const char *content_source_rule(const struct price_oracle_pair *pair, size_t at)
{
    const struct price_oracle_source *s = &pair->sources.v[at];
    struct mk_id id = price_oracle_source_id(s);

    for (size_t i = 0; i < at; i++) {
        struct mk_id other = price_oracle_source_id(&pair->sources.v[i]);

        if (mk_id_eq(&id, &other))
            return "this source appears twice; give it a `weight` instead";
    }
    return s->max_age_ms == 0 ? "max_age_ms must be above 0" : sources_from_rule(&s->from);
}

static const char *content_pair_rule(const struct price_oracle_content *c,
                                     const struct price_oracle_pair *p, struct mk_fault *text)
{
    struct coa_pair plain = {p->base, p->quote, p->scale};

    if (mk_bytes_cmp(MK_BYTES(p->base.p, p->base.n), MK_BYTES(p->quote.p, p->quote.n)) > 0)
        return "base must be the bytewise lesser symbol; swap them, and set `inverse = true` on "
               "markets of the other orientation";
    if (coa_price_feed_check(&(struct coa_price_feed_content){{&plain, 1}}, text) != 0)
        return strchr(text->text, ' ') + 1; /* without its path */
    for (const struct price_oracle_pair *other = c->pairs.v; other < p; other++)
        if (mk_str_eq(other->base, p->base) && mk_str_eq(other->quote, p->quote))
            return "this pair appears twice";
    if (p->every == 0)
        return "every is at least 1";
    if (p->min_sources == 0 || p->min_sources > p->sources.n || p->fresh_sources == 0 ||
        p->fresh_sources > p->sources.n)
        return "min_sources and fresh_sources are between 1 and the number of sources";
    return p->weights.n != p->sources.n ? "there must be one weight for each source"
                                        : price_oracle_policy_rule(p);
}

int price_oracle_check(const void *content, struct mk_fault *reterr)
{
    const struct price_oracle_content *c = content;
    size_t n_sources = 0;

    if (c->cadence_ms < CADENCE_MIN_MS || c->cadence_ms > COA_CADENCE_MS_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "cadence_ms: the cadence is 100 ms to 1 h");
    if (c->seen_by > MK_ROSTER_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "seen_by: a committee has at most %u members",
                        MK_ROSTER_MAX);
    for (size_t i = 0; i < c->pairs.n; i++) {
        struct mk_fault text;
        const char *rule = content_pair_rule(c, &c->pairs.v[i], &text);

        if (rule != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "pairs.%zu: %s", i, rule);
        for (size_t k = 0; k < c->pairs.v[i].sources.n; k++, n_sources++)
            if ((rule = content_source_rule(&c->pairs.v[i], k)) != NULL)
                return mk_fault(reterr, MK_EMALFORMED, "pairs.%zu.sources.%zu: %s", i, k, rule);
    }
    if (n_sources > PRICE_ORACLE_SOURCES_MAX)
        return mk_fault(reterr, MK_EMALFORMED,
                        "pairs: there are %zu sources; at most %u are allowed", n_sources,
                        PRICE_ORACLE_SOURCES_MAX);
    return 0;
}

/* Is the symbol these two currencies, with at most a separator between them? */
static bool content_symbol_is(struct mk_str symbol, struct mk_str first, struct mk_str second)
{
    size_t n = first.n + second.n;

    return (symbol.n == n || (symbol.n == n + 1 && ispunct((unsigned char)symbol.p[first.n]))) &&
           strncasecmp(symbol.p, first.p, first.n) == 0 &&
           strncasecmp(symbol.p + symbol.n - second.n, second.p, second.n) == 0;
}

static const char *content_symbol_advice(const struct price_oracle_pair *p,
                                         const struct price_oracle_source *s)
{
    if (s->from.tag != sources_from_Cex)
        return NULL;
    if (content_symbol_is(s->from.u.cex.symbol, p->base, p->quote))
        return s->inverse ? "has the pair's orientation, so `inverse` looks wrong" : NULL;
    if (content_symbol_is(s->from.u.cex.symbol, p->quote, p->base))
        return s->inverse ? NULL : "has the other orientation and needs `inverse = true`";
    return "names other currencies, whose price may differ";
}

const char *price_oracle_warning(const void *content)
{
    static _Thread_local struct mk_fault warning;
    const struct price_oracle_content *c = content;

    for (const struct price_oracle_pair *p = c->pairs.v; p < c->pairs.v + c->pairs.n; p++) {
        for (const struct price_oracle_source *s = p->sources.v; s < p->sources.v + p->sources.n;
             s++) {
            const char *advice = content_symbol_advice(p, s);

            if (advice == NULL)
                continue;
            mk_fault(&warning, 0, "%.*s/%.*s: the market %.*s %s", (int)p->base.n, p->base.p,
                     (int)p->quote.n, p->quote.p, (int)s->from.u.cex.symbol.n,
                     s->from.u.cex.symbol.p, advice);
            return warning.text;
        }
    }
    return NULL;
}

/* --- what follows from a content --- */

unsigned price_oracle_surfaces(const void *content, struct mk_surface_spec *ret, struct mk_arena *a)
{
    const struct price_oracle_content *c = content;
    unsigned n = 0;

    for (; n < c->pairs.n; n++) {
        struct coa_pair pair = {c->pairs.v[n].base, c->pairs.v[n].quote};

        price_feed_surfaces(&(struct coa_pairs){&pair, 1}, &ret[n], a);
    }
    if (c->evm.some)
        ret[n++] = price_oracle_reports_spec;
    return n;
}

struct price_oracle_catalog price_oracle_catalog_of(const struct price_oracle_content *c,
                                                    struct mk_arena *a)
{
    struct price_oracle_catalog all = {0};

    all.v = mk_arena_take(a, c->pairs.n * PRICE_ORACLE_PAIR_SOURCES_MAX * sizeof *all.v);
    for (const struct price_oracle_pair *p = c->pairs.v; p < c->pairs.v + c->pairs.n; p++)
        for (size_t i = 0; i < p->sources.n; i++)
            all.v[all.n++] = (struct price_oracle_entry){p, &p->sources.v[i]};
    return all;
}

struct sources_source price_oracle_source_of(const struct price_oracle_entry *e,
                                             struct sources_reader *r)
{
    return (struct sources_source){r, &e->source->from, e->source->max_age_ms, e->pair->scale,
                                   e->source->inverse};
}

struct mk_id price_oracle_source_id(const struct price_oracle_source *s)
{
    return mk_hash_value("", NULL, &price_oracle_source_type, s);
}

struct mk_id price_oracle_catalog_digest(const struct price_oracle_content *c)
{
    struct mk_buf b = {0};
    struct mk_id digest;

    mk_put_varint(&b, c->pairs.n);
    for (const struct price_oracle_pair *p = c->pairs.v; p < c->pairs.v + c->pairs.n; p++) {
        mk_encode(&b, &price_pair_type, &(struct price_pair){p->base, p->quote});
        mk_encode(&b, &price_oracle_sources_type, &p->sources);
    }
    digest = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return digest;
}
