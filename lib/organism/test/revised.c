/* revised.c - a program whose organisms exist in several versions. The file $REVISED holds the
 * version when it starts: the newest revision, and what the upgrade to that revision does. */
#include <coalition/main.h>
#include <coalition/organism.h>
#include <internal/code.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LEAK_BYTES (300u << 20) /* enough to restart a node whose limit is 400 MiB */

static char version[64];

static uint16_t revised_newest(void)
{
    return (uint16_t)(version[0] - '0');
}

static bool revised_upgrade_is(const char *word)
{
    return strstr(version, word) != NULL;
}

/* --- names: its upgrade fills a second map ---------------------------------------------------- */

#define SET(F, S)    \
    F(S, mk_u64, id) \
    F(S, mk_text, name)
COA_STRUCT(set, "Set", SET)
#define NUMBER(F, S) F(S, mk_u64, n)
COA_STRUCT(number, "Number", NUMBER)

enum { NAMES, NOTES, INITIALS };
static const struct mk_surface_spec names_surfaces[] = {
    {MK_SURFACE_MAP, "names", &mk_u64_type, &mk_text_type},
    {MK_SURFACE_STREAM, "notes", NULL, &mk_u64_type},
    {MK_SURFACE_MAP, "initials", &mk_u64_type, &mk_text_type, .since = 1}};

static int revised_set(struct coa_context *c, const void *input)
{
    const struct set *s = input;

    coa_set(c, NAMES, &s->id, &s->name);
    return coa_answer(c, &(uint64_t){c->revision});
}

static int revised_fill(struct coa_context *c, const void *input)
{
    const uint64_t first = 1000 + coa_count(c, NAMES), n = ((const struct number *)input)->n;

    for (uint64_t id = first; id < first + n; id++)
        coa_set(c, NAMES, &id, &MK_STR("somebody"));
    return 0;
}

static void revised_misbehave(struct coa_context *c)
{
    static const char zeros[65000];
    static void *volatile leaked;
    volatile bool loops = revised_upgrade_is("loop");

    if (revised_upgrade_is("leak") && leaked == NULL)
        leaked = memset(mk_alloc(LEAK_BYTES), 1, LEAK_BYTES);
    while (loops) {
    }
    if (revised_upgrade_is("crash"))
        (void)raise(SIGSEGV);
    for (uint64_t id = 0; revised_upgrade_is("large") && id < 4200; id++)
        coa_set(c, NAMES, &id, &(struct mk_str){zeros, sizeof zeros});
    if (revised_upgrade_is("fail"))
        coa_fail(c, "it has a bug");
}

static int revised_upgrade(struct coa_context *c, const void *input)
{
    struct mk_id cursor = {{0}};
    struct mk_str name;
    uint64_t id;

    (void)input;
    if (c->revision == revised_newest())
        revised_misbehave(c);
    coa_append(c, NOTES, &(uint64_t){c->revision});
    coa_set_timer(c, MK_STR("later"), COA_NEVER - c->revision);
    while (c->revision == 1 && coa_next(c, NAMES, &cursor, &id, &name)) {
        if (name.n == 0 && revised_upgrade_is("strict"))
            return coa_refuse(c, "name %u is empty", (unsigned)id);
        if (name.n == 0)
            coa_delete(c, NAMES, &id);
        else
            coa_set(c, INITIALS, &id, &(struct mk_str){name.p, 1});
        if (mk_str_is(name, "ann"))
            coa_set(c, NAMES, &id, &MK_STR("Ann"));
        if (mk_str_is(name, "bob")) { /* which changes nothing */
            coa_delete(c, NAMES, &id);
            coa_set(c, NAMES, &id, &name);
        }
    }
    return 0;
}

static int revised_nothing(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

/* --- multisig, and two organisms that begin to observe it ------------------------------------- */

#define SUMS(F, S)       \
    F(S, mk_u64, first)  \
    F(S, mk_u64, second) \
    F(S, mk_u64, council)
COA_STRUCT(sums, "Sums", SUMS)

static const struct mk_surface_spec multisig_surfaces[] = {
    {MK_SURFACE_STREAM, "approved", NULL, &mk_u64_type},
    {MK_SURFACE_STREAM, "doubled", NULL, &mk_u64_type}};
static const struct mk_surface_spec sums_surfaces[] = {
    {MK_SURFACE_MAP, "sums", &mk_u8_type, &sums_type}};

static int revised_approve(struct coa_context *c, const void *input)
{
    const uint64_t n = ((const struct number *)input)->n;

    coa_append(c, 0, &n);
    coa_append(c, 1, &(uint64_t){2 * n});
    return 0;
}

static int revised_add(struct coa_context *c, struct sums more)
{
    struct sums s = {0};

    coa_get(c, 0, &(uint8_t){0}, &s);
    s = (struct sums){s.first + more.first, s.second + more.second, s.council + more.council};
    coa_set(c, 0, &(uint8_t){0}, &s);
    return 0;
}

static int revised_first(struct coa_context *c, const void *input)
{
    return revised_add(c, (struct sums){.first = *(const uint64_t *)input});
}

static int revised_second(struct coa_context *c, const void *input)
{
    return revised_add(c, (struct sums){.second = *(const uint64_t *)input});
}

static int revised_council(struct coa_context *c, const void *input)
{
    return revised_add(c, (struct sums){.council = *(const uint64_t *)input});
}

static int revised_sums(struct coa_context *c, const void *input)
{
    struct sums s = {0};

    (void)input;
    coa_get(c, 0, &(uint8_t){0}, &s);
    return coa_answer(c, &s);
}

/* --- the program ------------------------------------------------------------------------------ */

static const struct coa_handler names_commands[] = {{"Set", &set_type, &mk_u64_type, revised_set},
                                                    {"Fill", &number_type, NULL, revised_fill}};
static const struct coa_handler multisig_commands[] = {
    {"Approve", &number_type, NULL, revised_approve}};
/* The framework's Seal has the same bytes as Pair(1, 0). */
#define PAIR(F, S) \
    F(S, mk_u8, a) \
    F(S, mk_u8, b)
COA_STRUCT(pair, "Pair", PAIR)

static int revised_pair(struct coa_context *c, const void *input)
{
    return revised_add(c, (struct sums){.second = ((const struct pair *)input)->a});
}

static const struct coa_handler token_commands[] = {{"Mint", &number_type, NULL, revised_first},
                                                    {"Pair", &pair_type, NULL, revised_pair}};
static const struct coa_handler sums_queries[] = {{"Sums", NULL, &sums_type, revised_sums}};
static const struct coa_observed books_sources[] = {
    {"payer", {MK_SURFACE_STREAM, "approved", NULL, &mk_u64_type}, revised_first},
    {"payer", {MK_SURFACE_STREAM, "doubled", NULL, &mk_u64_type}, revised_second, .since = 1},
    {"council", {MK_SURFACE_STREAM, "approved", NULL, &mk_u64_type}, revised_council, .since = 1}};

enum { ORGANISM_NAMES, ORGANISM_TOKEN, ORGANISM_BOOKS };
static struct coa_organism organisms[] = {
    {.type = "names",
     COA_SURFACES(names_surfaces),
     COA_COMMANDS(names_commands),
     .timer = revised_nothing,
     .upgrade = revised_upgrade},
    {.type = "token",
     COA_SURFACES(sums_surfaces),
     COA_COMMANDS(token_commands),
     COA_QUERIES(sums_queries),
     .sources = &books_sources[2],
     .n_sources = 1},
    {.type = "books",
     COA_SURFACES(sums_surfaces),
     COA_QUERIES(sums_queries),
     COA_SOURCES(books_sources)},
    {.type = "multisig", COA_SURFACES(multisig_surfaces), COA_COMMANDS(multisig_commands)}};

static void revised_read_version(void)
{
    const char *path = getenv("REVISED");
    FILE *file = path != NULL ? fopen(path, "r") : NULL;

    if (file == NULL || fgets(version, sizeof version, file) == NULL)
        exit(2);
    (void)fclose(file);
    mk_process_set_code("C", mk_str_bytes(mk_str_of(version)));
    for (unsigned i = ORGANISM_NAMES; i <= ORGANISM_BOOKS; i++)
        organisms[i].revision = revised_newest();
    if (organisms[ORGANISM_NAMES].revision > 0)
        return;
    organisms[ORGANISM_NAMES].n_specs = INITIALS;
    organisms[ORGANISM_TOKEN].n_sources = 0;
    organisms[ORGANISM_BOOKS].n_sources = 1;
}

int main(int argc, char **argv)
{
    static const struct coa_service *services[MK_COUNT(organisms) + 1];

    revised_read_version();
    for (size_t i = 0; i < MK_COUNT(organisms); i++)
        if (coa_organism_define(&services[i], &organisms[i], NULL) != 0)
            return 2;
    return coa_main(argc, argv, services, NULL);
}
