/* feeds.c - the contents of price feeds and oracles, in files (coalition/service.h).
 *
 * Programs read organism files of these two without bringing services, so the library knows their
 * forms and surfaces itself; the code that runs them is in organisms/. */
#include "coalition/feeds.h"

#include <internal/assert.h>

#include <stdlib.h>
#include <string.h>

/* By surface name, "base/quote". */
static int feeds_order(const void *x, const void *y)
{
    struct coa_tree *pairs[] = {(struct coa_tree *)(uintptr_t)x, (struct coa_tree *)(uintptr_t)y};
    struct mk_buf names[2] = {{0}, {0}};
    int order;

    for (unsigned i = 0; i < 2; i++) {
        const struct coa_tree *base = coa_tree_at(pairs[i], "base"),
                              *quote = coa_tree_at(pairs[i], "quote");
        struct mk_str b = base != NULL ? coa_tree_text(base) : (struct mk_str){0};
        struct mk_str q = quote != NULL ? coa_tree_text(quote) : (struct mk_str){0};

        mk_buf_put(&names[i], b.p, b.n);
        mk_buf_put_u8(&names[i], '/');
        mk_buf_put(&names[i], q.p, q.n);
    }
    order = mk_bytes_cmp(mk_buf_bytes(&names[0]), mk_buf_bytes(&names[1]));
    mk_buf_done(&names[0]);
    mk_buf_done(&names[1]);
    return order;
}

int coa_pairs_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *pairs = coa_tree_at(table, "pairs");

    (void)reterr;
    if (pairs != NULL)
        coa_tree_sort(pairs, feeds_order);
    return 0;
}

int coa_price_feed_rule(const void *value, struct mk_fault *reterr)
{
    const struct coa_price_feed_content *c = value;

    if (c->pairs.n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "pairs: a price feed has 1 to %u pairs",
                        COA_PAIRS_MAX);
    return coa_price_feed_check(c, reterr);
}

int coa_oracle_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *sources = coa_tree_at(table, "sources");

    if (sources != NULL)
        coa_tree_put(table, "quorum", (int64_t)coa_tree_count(sources) / 2 + 1);
    return coa_pairs_shorten(table, reterr);
}

int coa_oracle_rule(const void *value, struct mk_fault *reterr)
{
    return coa_oracle_check(value, reterr);
}

/* --- surfaces ------------------------------------------------------------------------------ */

static unsigned feeds_pairs(const struct coa_pairs *pairs, struct mk_surface_spec *ret,
                            struct mk_arena *a)
{
    const struct mk_type *tick = NULL;

    MK_MUST(mk_type_of_layout(NULL, &tick, mk_str_of(COA_PRICE_TICK_LAYOUT), a, NULL));
    for (size_t i = 0; i < pairs->n; i++) {
        struct mk_buf name = {0};

        coa_pair_name(&name, pairs->v[i].base, pairs->v[i].quote, NULL);
        ret[i] = (struct mk_surface_spec){
            .kind = MK_SURFACE_STREAM, .name = mk_arena_str(a, mk_buf_str(&name)).p, .value = tick};
        mk_buf_done(&name);
    }
    return (unsigned)pairs->n;
}

static unsigned feeds_price_feed_surfaces(const void *content, struct mk_surface_spec *ret,
                                          struct mk_arena *a)
{
    const struct coa_price_feed_content *c = content;

    return feeds_pairs(&c->pairs, ret, a);
}

static unsigned feeds_oracle_surfaces(const void *content, struct mk_surface_spec *ret,
                                      struct mk_arena *a)
{
    const struct coa_oracle_content *c = content;
    unsigned n = feeds_pairs(&c->pairs, ret, a);

    ret[n] = (struct mk_surface_spec){.kind = MK_SURFACE_MAP, .name = "latest"};
    MK_MUST(mk_type_of_layout(&ret[n].key, &ret[n].value, mk_str_of(COA_ORACLE_LATEST_LAYOUT), a,
                              NULL));
    return n + 1;
}

static const struct coa_service price_feed = {
    .type = "price-feed", .content = COA_PRICE_FEED_FORM, .surfaces = feeds_price_feed_surfaces};
static const struct coa_service oracle = {
    .type = "oracle", .content = COA_ORACLE_FORM, .surfaces = feeds_oracle_surfaces};
/* Collections have an empty content, so reading their files takes no service either. */
static const struct coa_service collections = {.type = "collections",
                                               .content = {.type = &mk_unit_type}};

const struct coa_service *const coa_feeds[] = {&price_feed, &oracle, &collections, NULL};
