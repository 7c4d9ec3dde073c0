/* code_bed.c - see code_bed.h. */
#include "code_bed.h"
#include "organism/provenance.h"
#include "organism/run.h"

#include <internal/assert.h>
#include <mosaik/text.h>

#include <string.h>

MK_STRUCT_DEFINE(bed_note, "BedNote", BED_NOTE_TABLE)
MK_STRUCT_DEFINE(bed_do, "BedDo", BED_DO_TABLE)

static struct mk_arena bed_arena;
static struct mk_buf bed_services;
static const struct mk_machine *bed_spared;
static uint64_t bed_limit = BED_LIMIT;

struct coa_code_module bed_module(char letter)
{
    struct coa_code_module m = {letter == 'A'   ? 0
                                : letter == 'F' ? 2
                                : letter == 'C' ? 3
                                                : 1,
                                {{{(uint8_t)letter}}, 100},
                                .state_limit = letter == 'L' ? BED_SMALL_LIMIT : bed_limit};

    if (letter == 'C')
        m.interpreter = (struct coa_code_opt_file){true, {{{'i'}}, 200}};
    return m;
}

/* --- rules ------------------------------------------------------------------------------------ */

static uint8_t bed_running(struct coa_context *c)
{
    const struct coa_code_module *m = organism_run_of(c)->machine->organism->modules;

    while (m != NULL && m->revision < c->revision)
        m++;
    return m != NULL ? m->file.hash.b[0] : 'C'; /* a native twin */
}

static int bed_take_note(struct coa_context *c, const void *input)
{
    (void)input;
    coa_append(c, BED_NOTES, &(struct bed_note){bed_running(c), c->revision});
    return 0;
}

static int bed_upgrade(struct coa_context *c, const void *input)
{
    const uint8_t one = 1;

    bed_take_note(c, input);
    if (bed_running(c) == 'R')
        coa_append(c, BED_LATER, &one);
    else
        coa_set(c, BED_LATER, &one, &one);
    return bed_running(c) == 'F' && c->revision == 2 &&
                   &organism_run_of(c)->machine->base != bed_spared
               ? coa_fail(c, "a bug")
               : 0;
}

static void bed_step(struct coa_context *c, char verb, uint8_t key, size_t n)
{
    static const uint8_t zeros[8192];
    const struct mk_bytes value = MK_BYTES(zeros, mk_min(n, sizeof zeros));
    const char name = (char)('0' + key);

    if (verb == 's')
        coa_set(c, BED_VALUES, &key, &value);
    else if (verb == 'd')
        coa_delete(c, BED_VALUES, &key);
    else if (verb == 'a')
        coa_append(c, BED_TAPE, &value);
    else
        coa_set_timer(c, (struct mk_str){&name, 1}, verb == 'c' ? COA_NEVER : c->time_ms + n);
}

/* Reads the digits at *at, and passes the character after them. */
static size_t bed_number(struct mk_str script, size_t *at)
{
    size_t n = 0;

    for (; *at < script.n && script.p[*at] >= '0' && script.p[*at] <= '9'; ++*at)
        n = 10 * n + (size_t)(script.p[*at] - '0');
    ++*at;
    return n;
}

static int bed_run_script(struct coa_context *c, const void *input)
{
    const struct mk_str script = ((const struct bed_do *)input)->script;

    for (size_t at = 0; at < script.n;) {
        const char verb = script.p[at++];
        const uint8_t key = (uint8_t)bed_number(script, &at);

        bed_step(c, verb, key, bed_number(script, &at));
    }
    return 0;
}

static int bed_timer(struct coa_context *c, const void *input)
{
    const uint8_t key = (uint8_t)(((const struct mk_str *)input)->p[0] - '0');

    bed_step(c, key == 0 ? 't' : 's', key, 1000);
    return 0;
}

static int bed_observe(struct coa_context *c, const void *input)
{
    bed_step(c, 's', 9, *(const uint16_t *)input);
    return 0;
}

/* --- definitions ------------------------------------------------------------------------------ */

struct coa_organism *bed_definition(const char *chain)
{
    static const struct coa_handler commands[] = {{"Note", .rule = bed_take_note},
                                                  {"Do", &bed_do_type, .rule = bed_run_script}};
    static const struct coa_observed source = {
        "feed", {MK_SURFACE_STREAM, "sizes", .value = &mk_u16_type}, bed_observe, .since = 1};
    const char newest = chain[strlen(chain) - 1];
    struct mk_surface_spec specs[] = {
        {MK_SURFACE_STREAM, "notes", NULL, &bed_note_type, BED_NOTES_KEPT},
        {MK_SURFACE_MAP, "values", &mk_u8_type, &mk_blob_type},
        {MK_SURFACE_STREAM, "tape", NULL, &mk_blob_type, BED_TAPE_KEPT},
        {MK_SURFACE_MAP, "extra", &mk_u8_type, &mk_u8_type, .since = 1}};
    struct coa_organism o = {.type = "bed",
                             .revision = bed_module(newest).revision,
                             .n_specs = newest == 'A' ? BED_LATER : BED_LATER + 1,
                             COA_COMMANDS(commands),
                             .sources = &source,
                             .n_sources = newest == 'S',
                             .start = bed_take_note,
                             .timer = bed_timer,
                             .upgrade = bed_upgrade};

    if (newest == 'R')
        specs[BED_LATER] =
            (struct mk_surface_spec){MK_SURFACE_STREAM, "rival", NULL, &mk_u8_type, .since = 1};
    o.specs = mk_arena_copy(&bed_arena, specs, sizeof specs);
    return mk_arena_copy(&bed_arena, &o, sizeof o);
}

const struct coa_service *bed_service(const char *chain)
{
    struct coa_code_module modules[8];
    const struct coa_service *s = NULL;
    int rv;

    for (size_t i = 0; chain[i] != '\0'; i++)
        modules[i] = bed_module(chain[i]);
    rv = organism_code_define(&s, bed_definition(chain), modules, strlen(chain), NULL);
    MK_ASSERT(rv == 0);
    mk_buf_put(&bed_services, (const void *)&s, sizeof(const struct coa_service *));
    return s;
}

struct mk_machine *bed_machine(const char *chain)
{
    const struct coa_service *s = bed_service(chain);
    struct mk_machine *m = NULL;
    const int rv = s->machine(&m, &(struct coa_start){.service = s}, NULL);

    MK_ASSERT(rv == 0);
    return m;
}

void bed_set_limit(uint64_t bytes)
{
    bed_limit = bytes;
}

void bed_spare(const struct mk_machine *m)
{
    bed_spared = m;
}

void bed_done(void)
{
    const struct coa_service *const *v = (const struct coa_service *const *)bed_services.p;

    for (size_t i = 0; i < bed_services.n / sizeof(const struct coa_service *); i++)
        coa_organism_undefine(v[i]);
    mk_buf_done(&bed_services);
    mk_arena_done(&bed_arena);
    bed_limit = BED_LIMIT;
    bed_spared = NULL;
}

/* --- reading ---------------------------------------------------------------------------------- */

const char *bed_history(const struct mk_machine *m, const struct mk_surfaces *s)
{
    static char chain[8];
    struct mk_arena a = {0};
    struct code_map map = {0};

    (void)organism_code_read(&map, m, s, &a);
    for (size_t i = 0; i < map.n_periods; i++)
        chain[i] = (char)map.periods[i].module.file.hash.b[0];
    chain[map.n_periods] = '\0';
    mk_arena_done(&a);
    return chain;
}

static bool bed_note_at(struct bed_note *ret, const struct mk_surfaces *s, uint64_t index)
{
    struct mk_arena unused = {0};
    struct mk_bytes item;

    return mk_stream_get(s, BED_NOTES + 1, index, &item) == 0 &&
           mk_decode(ret, &bed_note_type, item, &unused, NULL) == 0;
}

const char *bed_notes(const struct mk_surfaces *s)
{
    struct mk_buf text = {0};
    struct bed_note n;
    const char *kept;

    for (uint64_t i = 1; bed_note_at(&n, s, i); i++)
        mk_buf_printf(&text, "%s%c%u", i > 1 ? " " : "", n.module, n.revision);
    kept = mk_arena_printf(&bed_arena, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    return kept;
}

bool bed_notes_match_map(const struct mk_machine *m, const struct mk_surfaces *s)
{
    struct mk_arena a = {0};
    struct code_map map = {0};
    bool match = organism_code_read(&map, m, s, &a);
    struct bed_note n;
    size_t at = 0;

    for (uint64_t i = 1; match && bed_note_at(&n, s, i); i++) {
        while (map.periods[at].ended.some &&
               i > coa_code_boundary_commits(&map.periods[at].ended.v, "notes"))
            at++;
        match = i > coa_code_boundary_commits(&map.periods[at].began, "notes") &&
                n.module == map.periods[at].module.file.hash.b[0];
    }
    mk_arena_done(&a);
    return match;
}
