/* counter.c - an organism that counts by name, with a timer and a second revision.
 *
 *     counter check organism counter.toml
 *     counter up counter.toml --dir run
 */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <inttypes.h>
#include <stdio.h>

/* clang-format off */
#define CONTENT(F, S) F(S, mk_u64, limit)
#define ADD(F, S)     F(S, mk_text, name) F(S, mk_u64, amount)
#define NAMED(F, S)   F(S, mk_text, name)
#define CHANGE(F, S)  F(S, mk_text, name) F(S, mk_u64, total) F(S, mk_peer, by) F(S, mk_u64, at_ms)
/* clang-format on */
COA_STRUCT(content, "CounterContent", CONTENT)
COA_STRUCT(add, "Add", ADD)
COA_STRUCT(named, "Named", NAMED)
COA_STRUCT(change, "Change", CHANGE)

enum { TOTALS, CHANGES };
static const struct mk_surface_spec surfaces[] = {
    [TOTALS] = {MK_SURFACE_MAP, "totals", &mk_text_type, &mk_u64_type},
    [CHANGES] = {MK_SURFACE_STREAM, "changes", NULL, &change_type},
};

static int counter_add(struct coa_context *c, const void *input)
{
    const struct content *content = c->content;
    const struct add *add = input;
    uint64_t total = 0;

    coa_get(c, TOTALS, &add->name, &total);
    if (add->amount > content->limit - total)
        return coa_refuse(c, "limit: a total is at most %" PRIu64, content->limit);
    total += add->amount;
    coa_set(c, TOTALS, &add->name, &total);
    coa_append(c, CHANGES, &(struct change){add->name, total, *c->sender, c->time_ms});
    coa_set_timer(c, add->name, c->time_ms + COA_DAY_MS);
    return coa_answer(c, &total);
}

static int counter_reset(struct coa_context *c, const void *input)
{
    const struct named *reset = input;

    if (!coa_get(c, TOTALS, &reset->name, NULL))
        return coa_refuse(c, "unknown: no such counter");
    coa_delete(c, TOTALS, &reset->name);
    coa_append(c, CHANGES, &(struct change){reset->name, 0, *c->sender, c->time_ms});
    coa_set_timer(c, reset->name, COA_NEVER);
    return 0;
}

static int counter_total(struct coa_context *c, const void *input)
{
    const struct named *query = input;
    uint64_t total = 0;

    coa_get(c, TOTALS, &query->name, &total);
    return coa_answer(c, &total);
}

static int counter_expire(struct coa_context *c, const void *name)
{
    coa_delete(c, TOTALS, name);
    return 0;
}

static const struct coa_handler commands[] = {
    {"Add", &add_type, &mk_u64_type, counter_add},
    {"Reset", &named_type, NULL, counter_reset, .since = 1},
};
static const struct coa_handler queries[] = {{"Total", &named_type, &mk_u64_type, counter_total}};

static const struct coa_organism counter = {
    .type = "counter",
    .about = "Counts by name.",
    .revision = 1,
    .content = {&content_type, &(const struct content){.limit = 100}},
    COA_SURFACES(surfaces),
    COA_COMMANDS(commands),
    COA_QUERIES(queries),
    .timer = counter_expire,
};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];
    struct mk_fault fault;

    if (coa_organism_define(&services[0], &counter, &fault) == 0)
        return coa_main(argc, argv, services, NULL);
    fprintf(stderr, "%s\n", fault.text);
    return 2;
}
