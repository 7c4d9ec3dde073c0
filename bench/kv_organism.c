/* kv_organism.c - the benchmarks' map as an author would write it, for rows/organisms.py. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <stdio.h>

#define PUT_FIELDS(F, S) F(S, mk_blob, key) F(S, mk_blob, value)
COA_STRUCT(kv_put, "Put", PUT_FIELDS)

static const struct mk_surface_spec kv_surfaces[] = {
    {.kind = MK_SURFACE_MAP, .name = "kv", .key = &mk_blob_type, .value = &mk_blob_type}};

static int kv_organism_put(struct coa_context *c, const void *input)
{
    const struct kv_put *put = input;

    coa_set(c, 0, &put->key, &put->value);
    return 0;
}

int main(int argc, char **argv)
{
    static const struct coa_handler commands[] = {
        {.name = "Put", .input = &kv_put_type, .rule = kv_organism_put}};
    static const struct coa_organism organism = {
        .type = "kv", COA_SURFACES(kv_surfaces), COA_COMMANDS(commands)};
    static const struct coa_service *services[2];
    struct mk_fault fault;

    if (coa_organism_define(&services[0], &organism, &fault) != 0) {
        fprintf(stderr, "kv_organism: %s\n", fault.text);
        return 1;
    }
    return coa_main(argc, argv, services, NULL);
}
