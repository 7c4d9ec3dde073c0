/* explain.c - `oracle explain`: a certified tick, and the sources behind its digest. */
#include "price-oracle/internal.h"

#include "sources/form.h"

#include <inttypes.h>
#include <mosaik/clock.h>
#include <mosaik/evidence.h>
#include <string.h>

struct explanation {
    struct coa_tool *tool;
    struct mk_bond *bond;
    struct mk_surface_spec stream;
    const struct price_oracle_pair *pair;
    size_t pair_number, first_source;
    struct price_tick tick;
    struct mk_certificate certificate;
    uint32_t counted, quoted; /* a bit for each source; quoted is 0 where it is not known */
    int64_t age_ms;
    char price[64], confidence[64];
};

static int explain_find_pair(struct explanation *x, const char *name)
{
    const struct coa_organism_file *file = x->tool->organism;
    const struct price_oracle_content *c;

    if (file == NULL || file->service != &price_oracle_service || file->content == NULL)
        return coa_tool_misuse(x->tool, "ORGANISM must be the file of a price-oracle");
    c = file->content;
    x->stream = price_feed_surface(name);
    for (size_t i = 0; i < c->pairs.n; i++) {
        x->pair = &c->pairs.v[i];
        x->pair_number = i;
        if (mk_str_is(file->surfaces.v[i].name, name))
            return 0;
        x->first_source += x->pair->sources.n;
    }
    return coa_tool_error(x->tool, MK_EINVALID,
                          "this oracle has no pair %s; `coalition organism` lists them", name);
}

/* A tick too far behind the head for one exhibit is verified by following the stream. */
static int explain_scan(struct explanation *x, uint64_t seq, struct mk_fault *reterr)
{
    struct mk_feed *feed = NULL;
    int rv = mk_feed_open(x->bond, &feed, &x->stream, NULL, NULL, NULL);

    for (x->tick.seq = 0; rv == 0 && x->tick.seq < seq;)
        rv = price_feed_next_wait(feed, &x->tick, coa_tool_left_ms(x->tool), &x->tool->arena,
                                  reterr);
    mk_feed_close(feed);
    if (rv == 0 && x->tick.seq != seq)
        return mk_fault(reterr, MK_ENOTFOUND, "the oldest retained tick is %" PRIu64, x->tick.seq);
    return rv;
}

static int explain_fetch(struct explanation *x, uint64_t seq, struct mk_fault *reterr)
{
    struct mk_evidence_surface surface = {&x->stream, "seq"};
    struct coa_tool *t = x->tool;
    struct mk_exhibit exhibit;
    struct mk_outcome newest;
    uint64_t proven;
    int rv = mk_query_wait(x->bond, &newest, MK_BYTES(x->stream.name, strlen(x->stream.name)),
                           MK_READ_LINEAR, coa_tool_left_ms(t), &t->arena, reterr);

    if (rv == MK_ENOTFOUND)
        return mk_fault(reterr, rv,
                        "no tick of %s yet; if none comes, a member's log says which sources fail "
                        "(under `coalition up`: DIR/MEMBER/log)",
                        x->stream.name);
    if (rv != 0 || (rv = mk_decode(&x->tick, &price_tick_type, newest.answer, NULL, reterr)) != 0)
        return rv;
    if (seq > x->tick.seq)
        return mk_fault(reterr, MK_ENOTFOUND, "the newest tick is %" PRIu64, x->tick.seq);
    proven = seq > 0 && x->tick.seq - seq < MK_EVIDENCE_LINKS_MAX / 2 ? seq : x->tick.seq;
    rv = mk_evidence_page_wait(x->bond, &surface, proven, proven, coa_tool_left_ms(t), &exhibit,
                               &t->arena);
    if (rv != 0)
        return mk_fault(reterr, rv, "no proof of tick %" PRIu64 ": %s", proven, mk_strerror(rv));
    x->certificate = exhibit.certificate;
    if (seq > 0 && seq != proven)
        return explain_scan(x, seq, reterr);
    return mk_decode(&x->tick, &price_tick_type, exhibit.payload, NULL, reterr);
}

/* A tick names only the sources that counted, so the rest is one member's word. */
static void explain_ask_quoted(struct explanation *x)
{
    struct coa_tool *t = x->tool;
    const char *query =
        mk_arena_printf(&t->arena, PRICE_ORACLE_QUOTED "%zu %" PRIu64, x->pair_number, x->tick.seq);
    struct mk_outcome outcome;

    /* The explanation also does without this answer. */
    if (mk_query_wait(x->bond, &outcome, MK_BYTES(query, strlen(query)), MK_READ_LINEAR,
                      coa_tool_left_ms(t), &t->arena, NULL) == 0)
        (void)mk_decode(&x->quoted, &mk_u32_type, outcome.answer, NULL, NULL);
}

static const char *explain_verdict(const struct explanation *x, size_t i)
{
    if (x->counted >> i & 1)
        return "counted";
    return x->quoted == 0 ? "left out" : x->quoted >> i & 1 ? "outlier" : "no quote";
}

static const char *explain_source_name(const struct explanation *x, size_t i)
{
    struct mk_buf name = {0};

    sources_from_describe(&name, &x->pair->sources.v[i].from);
    return mk_arena_keep(&x->tool->arena, &name).p;
}

static void explain_print_text(const struct explanation *x)
{
    const struct mk_certificate *c = &x->certificate;

    coa_tool_print(x->tool, "%s %s +/- %s, seq %" PRIu64 ", %" PRId64 " ms old%s", x->stream.name,
                   x->price, x->confidence, x->tick.seq, x->age_ms, x->tick.stale ? ", stale" : "");
    for (size_t i = 0; i < x->pair->sources.n; i++)
        coa_tool_print(x->tool, "  source %zu  %-8s  weight %" PRIu32 "  %s", x->first_source + i,
                       explain_verdict(x, i), x->pair->weights.v[i], explain_source_name(x, i));
    coa_tool_print(x->tool,
                   "certified at index %" PRIu64 " by %zu of the members of epoch %" PRIu64,
                   c->head.index, c->signatures.n, c->head.epoch);
}

static void explain_print_json(const struct explanation *x)
{
    json_t *sources = json_array();

    for (size_t i = 0; i < x->pair->sources.n; i++) {
        struct mk_id id = price_oracle_source_id(&x->pair->sources.v[i]);

        json_array_append_new(sources,
                              json_pack("{si ss ss si sb ss}", "source", (int)(x->first_source + i),
                                        "id", MK_HEX(&id), "name", explain_source_name(x, i),
                                        "weight", (int)x->pair->weights.v[i], "counted",
                                        x->counted >> i & 1, "verdict", explain_verdict(x, i)));
    }
    web_print(x->tool,
              json_pack("{ss ss ss sI sI sI sb so so}", "pair", x->stream.name, "price", x->price,
                        "confidence", x->confidence, "seq", (json_int_t)x->tick.seq, "timestamp_ms",
                        (json_int_t)x->tick.timestamp_ms, "age_ms", (json_int_t)x->age_ms, "stale",
                        x->tick.stale, "sources", sources, "certificate",
                        web_json_of(&mk_certificate_type, &x->certificate)));
}

/* A bond cancels its reads when it learns of a newer Deployment and moves there. */
static int explain_fetch_settled(struct explanation *x, uint64_t seq, struct mk_fault *reterr)
{
    int rv = explain_fetch(x, seq, reterr);

    if (rv != MK_ECANCELED)
        return rv;
    rv = mk_bond_wait(x->bond, coa_tool_left_ms(x->tool), reterr);
    return rv != 0 ? rv : explain_fetch(x, seq, reterr);
}

int price_oracle_explain(struct coa_tool *t)
{
    struct explanation x = {.tool = t};
    struct mk_fault fault = {""};
    uint64_t seq = 0;
    int status;

    if ((status = coa_tool_value(t, "--seq", 0, &mk_u64_type, &seq)) != 0 ||
        (status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &x.bond)) != 0 ||
        (status = explain_find_pair(&x, coa_tool_word(t, "PAIR", 0))) != 0 ||
        (status = coa_tool_fail(t, explain_fetch_settled(&x, seq, &fault), &fault)) != 0)
        return status;
    x.counted = price_oracle_tick_sources(x.pair, &x.tick);
    if (x.counted == 0 || x.tick.price.scale != x.pair->scale ||
        x.tick.confidence.scale != x.pair->scale)
        return coa_tool_error(t, MK_ENOTFOUND,
                              "the tick does not fit this file's sources; if the oracle was "
                              "rotated, use its new file");
    if (x.tick.source_count < x.pair->sources.n)
        explain_ask_quoted(&x);
    x.age_ms = (int64_t)(mk_bond_time(x.bond).ms - x.tick.timestamp_ms);
    price_decimal_format(&x.tick.price, x.price);
    price_decimal_format(&x.tick.confidence, x.confidence);
    if (t->json)
        explain_print_json(&x);
    else
        explain_print_text(&x);
    return 0;
}
