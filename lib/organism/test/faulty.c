/* faulty.c - a program with two organisms: one whose rule misbehaves on request, and a composite
 * with a driver that observes it. Files in the folder $FAULTS say how a process misbehaves. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define NAMED(F, S) F(S, mk_text, name)
COA_STRUCT(named, "Named", NAMED)

enum { COUNTS, NAMES };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "counts", &mk_text_type, &mk_u64_type, .retain_commits = 8},
    {MK_SURFACE_STREAM, "names", NULL, &mk_text_type}};

static bool fixed; /* this process stands for a build without the bugs */

static bool faulty_is_marked(const char *name, long number)
{
    const char *folder = getenv("FAULTS");
    char path[4096];

    snprintf(path, sizeof path, "%s/%s-%ld", folder != NULL ? folder : ".", name, number);
    return access(path, F_OK) == 0;
}

static uint64_t faulty_add(struct coa_context *c, struct mk_str name, uint64_t more)
{
    uint64_t count = 0;

    coa_get(c, COUNTS, &name, &count);
    count += more;
    coa_set(c, COUNTS, &name, &count);
    return count;
}

/* 1, unless the name asks for something that is not deterministic. */
static uint64_t faulty_amount(struct mk_str name)
{
    static bool flag;

    flag |= mk_str_is(name, "set flag");
    if (mk_str_is(name, "read flag"))
        return flag;
    if (mk_str_is(name, "day"))
        return (uint64_t)time(NULL) / 86400;
    return mk_str_is(name, "process") ? (uint64_t)getpid() : 1;
}

static int faulty_count(struct coa_context *c, const void *input)
{
    const struct mk_str name = ((const struct named *)input)->name;
    const uint64_t count = faulty_add(c, name, faulty_amount(name));

    coa_append(c, NAMES, &name);
    if (mk_str_is(name, "hang"))
        pause();
    if (mk_str_is(name, "crash") && !fixed)
        raise(SIGKILL);
    if ((mk_str_is(name, "bug") && !fixed) || faulty_is_marked("fail", getpid()))
        return coa_fail(c, "division by zero");
    if (faulty_is_marked("halt", getpid()))
        return coa_halt(c, "out of memory");
    return coa_answer(c, &count);
}

static int faulty_get(struct coa_context *c, const void *input)
{
    uint64_t count = 0;

    coa_get(c, COUNTS, &((const struct named *)input)->name, &count);
    return coa_answer(c, &count);
}

static int faulty_note(struct coa_context *c, const void *name)
{
    faulty_add(c, *(const struct mk_str *)name, 1);
    return 0;
}

static int faulty_note_entry(struct coa_context *c, const void *count)
{
    if (mk_str_is(*(const struct mk_str *)c->source_key, "tea"))
        coa_set(c, COUNTS, &MK_STR("entry"), count);
    faulty_add(c, MK_STR("entries"), 1);
    return 0;
}

static int faulty_start(struct coa_context *c, const void *input)
{
    (void)input;
    coa_set_timer(c, MK_STR("timer"), c->time_ms + 1);
    return 0;
}

/* Fails once, and then has the leader count the content's name until that has worked. */
static int faulty_drive(struct coa_io *io, const void *content, const void *settings,
                        struct mk_fault *reterr)
{
    static unsigned starts;
    uint64_t count = 0;
    int rv = starts++ == 0 ? mk_fault(reterr, MK_EIO, "the first start fails") : 0;

    (void)settings;
    while (rv == 0 && coa_io_sleep(io, 100)) {
        rv = coa_io_query(io, &count, 0, content, NULL, reterr);
        if (rv == 0 && count == 0 && coa_io_leads(io))
            rv = coa_io_execute(io, NULL, 0, content, NULL, reterr);
    }
    return rv;
}

static const struct coa_handler commands[] = {{"Count", &named_type, &mk_u64_type, faulty_count}};
static const struct coa_handler queries[] = {{"Get", &named_type, &mk_u64_type, faulty_get}};
static const struct coa_observed sources[] = {
    {"unused", {MK_SURFACE_STREAM, "other", NULL, &mk_text_type}, faulty_note},
    {"the_counter", {MK_SURFACE_STREAM, "names", NULL, &mk_text_type}, faulty_note},
    {"the_counter", {MK_SURFACE_MAP, "counts", &mk_text_type, &mk_u64_type}, faulty_note_entry}};

static const struct coa_organism organisms[] = {
    {.type = "faulty", COA_SURFACES(surfaces), COA_COMMANDS(commands), COA_QUERIES(queries)},
    {.type = "watcher",
     .content = {&named_type},
     COA_SURFACES(surfaces),
     COA_COMMANDS(commands),
     COA_QUERIES(queries),
     COA_SOURCES(sources),
     .start = faulty_start,
     .timer = faulty_note,
     .driver = faulty_drive}};

int main(int argc, char **argv)
{
    static const struct coa_service *services[MK_COUNT(organisms) + 1];

    fixed = faulty_is_marked("fixed", 0);
    for (size_t i = 0; i < MK_COUNT(organisms); i++)
        if (coa_organism_define(&services[i], &organisms[i], NULL) != 0)
            return 2;
    return coa_main(argc, argv, services, NULL);
}
