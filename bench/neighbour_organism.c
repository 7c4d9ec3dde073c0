/* neighbour_organism.c - a module with a quick rule and three that scan its map, for
 * rows/neighbours.py. */
#include <coalition/main.h>
#include <coalition/organism.h>

#define NUMBER_FIELDS(F, S) F(S, mk_u64, n)
COA_STRUCT(number, "Number", NUMBER_FIELDS)

static int neighbour_put(struct coa_context *c, const void *input)
{
    coa_set(c, 0, &(uint64_t){0}, &((const struct number *)input)->n);
    return 0;
}

static int neighbour_fill(struct coa_context *c, const void *input)
{
    const uint64_t first = coa_count(c, 0);

    for (uint64_t i = first; i < first + ((const struct number *)input)->n; i++)
        coa_set(c, 0, &i, &i);
    return 0;
}

static int neighbour_succeed(struct coa_context *c, const void *input)
{
    struct mk_range_cursor cursor = {0};
    struct number sum = *(const struct number *)input;
    uint64_t key, value;

    while (coa_range_next(c, 0, &(struct mk_range){0}, &cursor, &key, &value))
        sum.n += value;
    return neighbour_put(c, &sum);
}

static int neighbour_fail(struct coa_context *c, const void *input)
{
    (void)neighbour_succeed(c, input);
    __builtin_trap();
}

static int neighbour_loop(struct coa_context *c, const void *input)
{
    (void)neighbour_succeed(c, input);
    for (;;) {
    }
}

int main(int argc, char **argv)
{
    static const struct mk_surface_spec surfaces[] = {{.kind = MK_SURFACE_ORDERED,
                                                       .name = "entries",
                                                       .key = &mk_u64_type,
                                                       .value = &mk_u64_type}};
    static const struct coa_handler commands[] = {
        {.name = "Put", .input = &number_type, .rule = neighbour_put},
        {.name = "Succeed", .input = &number_type, .rule = neighbour_succeed},
        {.name = "Fail", .input = &number_type, .rule = neighbour_fail},
        {.name = "Loop", .input = &number_type, .rule = neighbour_loop},
        {.name = "Fill", .input = &number_type, .rule = neighbour_fill}};
    static const struct coa_organism organism = {
        .type = "neighbour", COA_SURFACES(surfaces), COA_COMMANDS(commands)};
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &organism, NULL) != 0)
        return 1;
    return coa_main(argc, argv, services, NULL);
}
