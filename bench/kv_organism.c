/* kv_organism.c - the benchmarks' map as an author would write it, for rows/organisms.py. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <stdio.h>

#define PUT_FIELDS(F, S) F(S, mk_blob, key) F(S, mk_blob, value)
COA_STRUCT(kv_put, "Put", PUT_FIELDS)

/* The nonce only makes the arguments differ from those of earlier queries. */
#define GET_FIELDS(F, S) F(S, mk_blob, key) F(S, mk_u64, nonce)
COA_STRUCT(kv_get, "Get", GET_FIELDS)

static const struct mk_surface_spec kv_surfaces[] = {
    {.kind = MK_SURFACE_MAP, .name = "kv", .key = &mk_blob_type, .value = &mk_blob_type}};

static int kv_organism_put(struct coa_context *c, const void *input)
{
    const struct kv_put *put = input;

    coa_set(c, 0, &put->key, &put->value);
    return 0;
}

static int kv_organism_get(struct coa_context *c, const void *input)
{
    const struct kv_get *get = input;
    struct mk_bytes value;

    return coa_get(c, 0, &get->key, &value) ? coa_answer(c, &value) : coa_refuse(c, "no such key");
}

int main(int argc, char **argv)
{
    static const struct coa_handler commands[] = {
        {.name = "Put", .input = &kv_put_type, .rule = kv_organism_put}};
    static const struct coa_handler queries[] = {
        {.name = "Get", .input = &kv_get_type, .answer = &mk_blob_type, .rule = kv_organism_get}};
    static const struct coa_organism organism = {
        .type = "kv", COA_SURFACES(kv_surfaces), COA_COMMANDS(commands), COA_QUERIES(queries)};
    static const struct coa_service *services[2];
    struct mk_fault fault;

    if (coa_organism_define(&services[0], &organism, &fault) != 0) {
        fprintf(stderr, "kv_organism: %s\n", fault.text);
        return 1;
    }
    return coa_main(argc, argv, services, NULL);
}
