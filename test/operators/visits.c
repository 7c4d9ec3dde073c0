/* visits.c - the year's WebAssembly module, with the rules of `books` in rules.py. */
#include <coalition/main.h>
#include <coalition/organism.h>

#define REVISION 0
#define UPGRADE_FAILS 0

#define ADD(F, S) F(S, mk_text, name) F(S, mk_u64, amount)
COA_STRUCT(add, "Add", ADD)

enum { AMOUNTS, NAMES };
static const struct mk_surface_spec surfaces[] = {
    [AMOUNTS] = {MK_SURFACE_MAP, "amounts", &mk_text_type, &mk_u64_type},
    [NAMES] = {MK_SURFACE_STREAM, "names", NULL, &mk_text_type},
};

static int visits_add(struct coa_context *c, const void *input)
{
    const struct add *add = input;
    uint64_t total = 0;

    coa_get(c, AMOUNTS, &add->name, &total);
    total += add->amount + c->revision;
    coa_set(c, AMOUNTS, &add->name, &total);
    coa_append(c, NAMES, &add->name);
    if (mk_str_is(add->name, "fail"))
        return coa_fail(c, "a bad name");
    if (mk_str_is(add->name, "crash"))
        __builtin_trap();
    for (volatile bool loops = mk_str_is(add->name, "loop"); loops;)
        continue;
    return coa_answer(c, &total);
}

static int visits_upgrade(struct coa_context *c, const void *input)
{
    (void)input;
    if (!UPGRADE_FAILS)
        return 0;
    coa_set(c, AMOUNTS, &MK_STR("upgrade"), &(uint64_t){1});
    return coa_fail(c, "the amounts do not add up");
}

static const struct coa_handler commands[] = {{"Add", &add_type, &mk_u64_type, visits_add}};
static const struct coa_organism visits = {
    .type = "visits",
    .about = "Adds up amounts by name.",
    .revision = REVISION,
    .upgrade = visits_upgrade,
    COA_SURFACES(surfaces),
    COA_COMMANDS(commands),
};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &visits, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
