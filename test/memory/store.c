/* store.c - the rules of store.py. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <string.h>

#define KEYS_PER_BATCH (1u << 20)
#define VALUE_MAX 20000u

#define ORDER(F, S) F(S, mk_text, batch)
COA_STRUCT(order, "Order", ORDER)

enum { VALUES, RUNS };
static const struct mk_surface_spec surfaces[] = {
    [VALUES] = {MK_SURFACE_MAP, "values", &mk_u64_type, &mk_text_type},
    [RUNS] = {MK_SURFACE_MAP, "runs", &mk_u64_type, &mk_u64_type},
};

struct batch {
    uint64_t number, count, size;
};

static struct batch store_parse(const struct mk_str *text)
{
    uint64_t v[3] = {0};

    for (size_t i = 0, k = 0; i < text->n && k < MK_COUNT(v); i++) {
        if (text->p[i] == ' ')
            k++;
        else
            v[k] = v[k] * 10 + (uint64_t)(text->p[i] - '0');
    }
    return (struct batch){v[0], v[1], v[2]};
}

static int store_batch(struct coa_context *c, const void *text)
{
    const struct batch b = store_parse(text);
    char value[VALUE_MAX];
    uint64_t runs = 0;

    if (b.size > sizeof value)
        return coa_refuse(c, "size: too large");
    memset(value, 'x', sizeof value);
    for (uint64_t i = 0; i < b.count; i++)
        coa_set(c, VALUES, &(uint64_t){b.number * KEYS_PER_BATCH + (b.number > 0 ? i : 0)},
                &(struct mk_str){value, (size_t)b.size});
    coa_get(c, RUNS, &b.number, &runs);
    coa_set(c, RUNS, &b.number, &(uint64_t){runs + 1});
    return 0;
}

static int store_put(struct coa_context *c, const void *input)
{
    return store_batch(c, &((const struct order *)input)->batch);
}

static int store_later(struct coa_context *c, const void *input)
{
    coa_set_timer(c, ((const struct order *)input)->batch, c->time_ms + 2000);
    return 0;
}

static int store_delete(struct coa_context *c, const void *input)
{
    const struct batch b = store_parse(&((const struct order *)input)->batch);

    for (uint64_t i = 0; i < b.count; i++)
        coa_delete(c, VALUES, &(uint64_t){b.number * KEYS_PER_BATCH + i});
    return 0;
}

static const struct coa_handler commands[] = {
    {"Put", &order_type, .rule = store_put},
    {"Later", &order_type, .rule = store_later},
    {"Delete", &order_type, .rule = store_delete},
};
static const struct coa_observed sources[] = {
    {"orders", {MK_SURFACE_STREAM, "batches", NULL, &mk_text_type}, store_batch},
};
static const struct coa_organism store = {
    .type = "store",
    .about = "Stores batches of values.",
    .timer = store_batch,
    COA_SURFACES(surfaces),
    COA_COMMANDS(commands),
    COA_SOURCES(sources),
};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &store, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
