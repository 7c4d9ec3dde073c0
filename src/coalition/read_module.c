/* read_module.c - the parameters of the five modules, with the values that left-out ones
 * take (docs/reference/files.md); both are folded alike. */
#include "coalition/read_module.h"

#include "base/assert.h"
#include "coalition/unpinned.h"

#include <internal/checked.h>

#include <string.h>

#define AT(member) offsetof(struct module_input, member)
#define COMMON                                                                              \
    {"instance", coa_read_name, AT(instance), true}, {"acl", coa_read_acl, AT(acl), false}, \
        {"stance", coa_read_opt_id, AT(stance), false}, NOTES_FIELDS(struct module_input),  \
        PUBLIC_FIELD(struct module_input)

static int module_read_continues(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    static const struct field fields[] = {
        {"module", coa_read_id, offsetof(struct coa_continuation, module), true},
        {"size", coa_read_u64, offsetof(struct coa_continuation, size), true, 1, INT64_MAX},
        {"root", coa_read_b32, offsetof(struct coa_continuation, root), true},
        {"digest", coa_read_id, offsetof(struct coa_continuation, digest), true},
    };
    struct coa_opt_continuation *c = ret;

    (void)f;
    c->some = true;
    return coa_read_table(r, n, "continues", FIELDS(fields), &c->v);
}

/* "millis", or { almanac, cadence_ms }. */
static int module_read_clock(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    static const struct field fields[] = {
        {"almanac", coa_read_id, offsetof(struct coa_clock_tick, almanac), true},
        {"cadence_ms", coa_read_u32, offsetof(struct coa_clock_tick, cadence_ms), true,
         COA_CADENCE_MS_MIN, COA_CADENCE_MS_MAX},
    };
    struct coa_clock *clock = ret;

    (void)f;
    if (n->kind == TOML_TEXT && mk_str_is(n->text, "millis"))
        return 0;
    if (n->kind != TOML_TABLE)
        return coa_reader_fail(r, n->at,
                               "clock must be \"millis\" or { almanac = \"<id>\", "
                               "cadence_ms = <number> }");
    clock->tag = coa_clock_Tick;
    return coa_read_table(r, n, "clock", FIELDS(fields), &clock->u.tick);
}

static int module_read_clearing(struct reader *r, const struct coa_tree *n, const struct field *f,
                                void *ret)
{
    static const char *const names[] = {"lowest-rate", "first-fit", "reputation-weighted"};
    int rv = coa_read_expect(r, n, TOML_TEXT);

    (void)f;
    if (rv != 0)
        return rv;
    for (uint32_t i = 0; i < 3; i++) {
        if (mk_str_is(n->text, names[i])) {
            ((struct coa_clearing *)ret)->tag = i;
            return 0;
        }
    }
    return coa_reader_fail(r, n->at,
                           "clearing is \"%s\"; it must be \"lowest-rate\", \"first-fit\" or "
                           "\"reputation-weighted\"",
                           n->text.p);
}

static const struct field source_fields[] = {
    {"scheme", coa_read_name, offsetof(struct coa_source, scheme), true},
    {"provider", coa_read_member_id, offsetof(struct coa_source, provider), true},
    {"params", coa_read_hex, offsetof(struct coa_source, params), true, 0, COA_SOURCE_PARAMS_MAX},
};
static const struct rows source_rows = {"[[randomness.sources]]", sizeof(struct coa_source),
                                        FIELDS(source_fields)};

static const struct field atlas_fields[] = {COMMON};
static const struct field almanac_fields[] = {
    COMMON,
    {"cadence_ms", coa_read_u32, AT(almanac.cadence_ms), false, COA_CADENCE_MS_MIN,
     COA_CADENCE_MS_MAX},
    {"first_seq", coa_read_u64, AT(almanac.first_seq), false, 0, INT64_MAX},
};
static const struct field chronicle_fields[] = {
    COMMON,
    {"schema", coa_read_u16, AT(chronicle.schema), false, 1, UINT16_MAX},
    {"anchor", coa_read_name, AT(chronicle.anchor), false},
    {"anchor_every", coa_read_u32, AT(chronicle.anchor_every), false, 1, UINT32_MAX},
    {"continues", module_read_continues, AT(chronicle.continues), false},
};
static const struct field module_compute_fields[] = {
    COMMON,
    {"clock", module_read_clock, AT(compute.clock), false},
    {"provider_reputation", coa_read_opt_id, AT(compute.provider_reputation), false},
    {"reputation_floor", coa_read_bps, AT(compute.reputation_floor_bps), false},
    {"card_max_age", coa_read_u64, AT(compute.card_max_age), false, 0, INT64_MAX},
    {"clearing", module_read_clearing, AT(compute.clearing), false},
};
static const struct field randomness_fields[] = {
    COMMON,
    {"sources", coa_read_rows, AT(randomness.sources), .max = COA_SOURCES_MAX,
     .rows = &source_rows},
    {"period_ms", coa_read_u32, AT(randomness.period_ms), false, 1, UINT32_MAX},
    {"first_round", coa_read_u64, AT(randomness.first_round), false, 0, INT64_MAX},
};

static const struct {
    const char *what;
    const struct field *fields;
    size_t n_fields;
} tables[COA_MODULE_KINDS] = {
    [COA_ATLAS] = {"[atlas]", FIELDS(atlas_fields)},
    [COA_ALMANAC] = {"[almanac]", FIELDS(almanac_fields)},
    [COA_CHRONICLE] = {"[chronicle]", FIELDS(chronicle_fields)},
    [COA_COMPUTE] = {"[compute]", FIELDS(module_compute_fields)},
    [COA_RANDOMNESS] = {"[randomness]", FIELDS(randomness_fields)},
};

int coa_read_module(struct reader *r, const struct coa_tree *n, enum coa_module_kind kind,
                    struct module_input *ret)
{
    *ret = (struct module_input){
        .shipped = true,
        .at = n->at,
        .almanac = {.cadence_ms = 1000, .first_seq = 1},
        .chronicle = {.schema = 1, .anchor = MK_STR_INIT("none"), .anchor_every = 64},
        .compute = {.card_max_age = 120},
        .randomness = {.period_ms = 3000, .first_round = 1},
    };
    r->own = COA_OWN_ALLOWED;
    return coa_read_table(r, n, tables[kind].what, tables[kind].fields, tables[kind].n_fields, ret);
}

/* A lone vrf provider can withhold a round that it does not like. */
static void module_warn_lone_vrf(struct reader *r, const struct module_input *in)
{
    for (size_t i = 0; i < in->randomness.sources.n; i++) {
        if (!mk_str_is(in->randomness.sources.v[i].scheme, "vrf"))
            return;
    }
    if (in->randomness.sources.n == 1)
        coa_reader_warn(r, in->at,
                        "[randomness] has only one vrf source; its provider can withhold a round");
}

/* The params of threshold-bls begin with a scheme, a key, the genesis and the period in seconds. */
static void module_warn_period(struct reader *r, const struct module_input *in, size_t i)
{
    const struct coa_source *s = &in->randomness.sources.v[i];
    struct mk_reader params = {s->params.p, s->params.n, !mk_str_is(s->scheme, "threshold-bls")};
    uint64_t period_s;

    mk_read_stated(&params, mk_read_varint(&params));
    mk_read_stated(&params, mk_read_varint(&params));
    mk_read_varint(&params);
    period_s = mk_read_varint(&params);
    if (!params.failed && mk_mul_sat(period_s, 1000) != in->randomness.period_ms)
        coa_reader_warn(r, in->at,
                        "[randomness] source %zu has a period of %llu s, but period_ms is %u", i,
                        (unsigned long long)period_s, in->randomness.period_ms);
}

int coa_module_encode(struct reader *r, const struct module_input *in, enum coa_module_kind kind,
                      struct coa_atlas_members members, struct coa_module_config *ret)
{
    struct coa_atlas_content atlas = {members, in->stance};
    struct coa_almanac_content almanac = in->almanac;
    struct coa_chronicle_content chronicle = in->chronicle;
    struct coa_compute_content compute = in->compute;
    struct coa_randomness_content randomness = in->randomness;
    const void *contents[COA_MODULE_KINDS] = {&atlas, &almanac, &chronicle, &compute, &randomness};
    struct mk_bytes bytes;
    struct mk_fault rule;

    almanac.stance = chronicle.stance = compute.stance = randomness.stance = in->stance;
    if (kind == COA_RANDOMNESS)
        module_warn_lone_vrf(r, in);
    for (size_t i = 0; i < in->randomness.sources.n; i++) {
        module_warn_period(r, in, i);
        coa_warn_unpinned_source(r, in->at, &in->randomness.sources.v[i]);
    }
    bytes = mk_encode_in(r->arena, coa_module_content_type(kind), contents[kind]);
    if (coa_module_content_check(kind, bytes, &rule) != 0)
        return coa_reader_fail(r, in->at, "%s: %s", tables[kind].what, rule.text);
    *ret = (struct coa_module_config){in->instance, bytes, in->acl};
    return 0;
}
