/* runaway.c - an organism whose rules loop, block, crash, exit or exhaust memory on request, and a
 * composite that observes it. runaway.py and the Rust example `runaway` define the first one too.
 *
 * With RUNAWAY_UPGRADE in the environment it has a second revision, whose upgrade does what that
 * says. `start` does what RUNAWAY_START says, and the input "$NAME" what the variable NAME says. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define MIB (1u << 20)
#define LEAK_BYTES (300u << 20)
#define FILL_ENTRIES 24000u
#define STUTTERS 20u
#define NAP_MS 700
#define GROW_MAX_MIB 1400u /* even if nothing ends the rule */

#define HOW(F, S) F(S, mk_text, how)
COA_STRUCT(how, "How", HOW)

enum { COUNTS, NAMES };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "counts", &mk_text_type, &mk_u64_type},
    {MK_SURFACE_STREAM, "names", NULL, &mk_text_type}};

static volatile bool forever = true;
static void *volatile kept;

/* NOLINTNEXTLINE(misc-no-recursion): that is its purpose */
static unsigned runaway_recurse(const volatile char *above)
{
    volatile char frame[256] = {above[0]};

    return forever ? runaway_recurse(frame) + (unsigned)frame[0] : 0;
}

static void runaway_block_signals(void)
{
    sigset_t all;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
}

/* Creates the folder GATES/HOW, and waits until it holds the file `open`. */
static void runaway_wait(const char *gates, struct mk_str how)
{
    struct mk_buf path = {0};

    mk_buf_printf(&path, "%s/%.*s", gates, (int)how.n, how.p);
    mkdir(mk_buf_text(&path), 0700);
    mk_buf_put_str(&path, "/open");
    while (access(mk_buf_text(&path), F_OK) != 0)
        poll(NULL, 0, 10);
    mk_buf_done(&path);
}

/* It takes at least 1 ms for 16 entries. */
static void runaway_scan(struct coa_context *c)
{
    struct mk_id cursor = {{0}};

    for (unsigned i = 0; coa_next(c, COUNTS, &cursor, NULL, NULL); i++)
        if (i % 16 == 0)
            poll(NULL, 0, 1);
}

static void runaway_fill(struct coa_context *c)
{
    for (uint64_t i = 0; i < FILL_ENTRIES; i++) {
        char name[2 * sizeof i + 1];

        coa_set(c, COUNTS, &(struct mk_str){mk_hex(name, &i, sizeof i), 2 * sizeof i}, &i);
    }
}

/* It needs about 40 ms of CPU time, and stops its process after each 2 ms. */
static void runaway_stutter(void)
{
    for (unsigned i = 0; i < STUTTERS; i++) {
        for (const clock_t began = clock(); clock() - began < CLOCKS_PER_SEC / 500;)
            continue;
        (void)raise(SIGSTOP);
    }
}

static struct mk_str runaway_expand(struct mk_str how)
{
    char name[64];
    const char *value;

    if (!mk_str_skip(&how, "$"))
        return how;
    (void)snprintf(name, sizeof name, "%.*s", (int)how.n, how.p);
    value = getenv(name);
    return mk_str_of(value != NULL ? value : "");
}

static void runaway_misbehave(struct coa_context *c, struct mk_str how)
{
    const char *gates = getenv("RUNAWAY_GATES");

    how = runaway_expand(how);
    if (gates != NULL && mk_str_skip(&how, "wait, then "))
        runaway_wait(gates, how);
    if (mk_str_is(how, "fill"))
        runaway_fill(c);
    if (mk_str_is(how, "scan"))
        runaway_scan(c);
    if (mk_str_is(how, "stutter"))
        runaway_stutter();
    if (mk_str_is(how, "nap"))
        poll(NULL, 0, NAP_MS);
    if (mk_str_is(how, "crash"))
        (void)raise(SIGSEGV);
    if (mk_str_is(how, "exit"))
        exit(0);
    if (mk_str_is(how, "kill"))
        (void)raise(SIGKILL);
    if (mk_str_is(how, "stack"))
        runaway_recurse("");
    if (mk_str_is(how, "deaf"))
        runaway_block_signals();
    for (unsigned i = 0; mk_str_is(how, "grow") && i < GROW_MAX_MIB; i++)
        kept = memset(mk_alloc(MIB), 1, MIB);
    if (mk_str_is(how, "leak"))
        kept = memset(mk_alloc(LEAK_BYTES), 1, LEAK_BYTES);
    while (forever && mk_str_is(how, "block"))
        pause();
    while (forever && mk_str_is(how, "read"))
        coa_count(c, COUNTS);
    if (mk_str_is(how, "loop") || mk_str_is(how, "deaf") || mk_str_is(how, "leak"))
        while (forever)
            continue;
}

static uint64_t runaway_add(struct coa_context *c, struct mk_str how)
{
    uint64_t count = 0;

    coa_get(c, COUNTS, &how, &count);
    count++;
    coa_set(c, COUNTS, &how, &count);
    runaway_misbehave(c, how);
    return count;
}

/* Does the folder RUNAWAY_UNLUCKY have a file with this process's id as its name? */
static bool runaway_is_unlucky(void)
{
    const char *folder = getenv("RUNAWAY_UNLUCKY");
    char path[4096];

    return folder != NULL && snprintf(path, sizeof path, "%s/%d", folder, (int)getpid()) > 0 &&
           access(path, F_OK) == 0;
}

static int runaway_act(struct coa_context *c, const void *input)
{
    if (mk_str_is(((const struct how *)input)->how, "unlucky") && runaway_is_unlucky())
        return coa_halt(c, "this host is unlucky");
    return coa_answer(c, &(uint64_t){runaway_add(c, ((const struct how *)input)->how)});
}

static int runaway_later(struct coa_context *c, const void *input)
{
    coa_set_timer(c, ((const struct how *)input)->how, c->time_ms + 1);
    return 0;
}

static int runaway_emit(struct coa_context *c, const void *input)
{
    coa_append(c, NAMES, &((const struct how *)input)->how);
    return 0;
}

static int runaway_get(struct coa_context *c, const void *input)
{
    uint64_t count = 0;

    coa_get(c, COUNTS, &((const struct how *)input)->how, &count);
    return coa_answer(c, &count);
}

static int runaway_ask(struct coa_context *c, const void *input)
{
    runaway_misbehave(c, ((const struct how *)input)->how);
    return runaway_get(c, input);
}

/* For a timer's name, and for an observed item. */
static int runaway_note(struct coa_context *c, const void *how)
{
    runaway_add(c, *(const struct mk_str *)how);
    return 0;
}

static int runaway_start(struct coa_context *c, const void *input)
{
    (void)input;
    runaway_misbehave(c, MK_STR("$RUNAWAY_START"));
    return 0;
}

static int runaway_upgrade(struct coa_context *c, const void *input)
{
    const char *how = getenv("RUNAWAY_UPGRADE");

    (void)input;
    runaway_add(c, mk_str_of(how != NULL ? how : ""));
    return 0;
}

static const struct coa_handler commands[] = {{"Act", &how_type, &mk_u64_type, runaway_act},
                                              {"Later", &how_type, NULL, runaway_later},
                                              {"Emit", &how_type, NULL, runaway_emit}};
/* A node treats a query differently once it has gone wrong, so each case needs its own. */
static const struct coa_handler queries[] = {{"Get", &how_type, &mk_u64_type, runaway_get},
                                             {"Ask1", &how_type, &mk_u64_type, runaway_ask},
                                             {"Ask2", &how_type, &mk_u64_type, runaway_ask},
                                             {"Ask3", &how_type, &mk_u64_type, runaway_ask},
                                             {"Ask4", &how_type, &mk_u64_type, runaway_ask}};
static const struct coa_observed sources[] = {
    {"runaway", {MK_SURFACE_STREAM, "names", NULL, &mk_text_type}, runaway_note}};

static struct coa_organism organisms[] = {{.type = "runaway",
                                           COA_SURFACES(surfaces),
                                           COA_COMMANDS(commands),
                                           COA_QUERIES(queries),
                                           .start = runaway_start,
                                           .timer = runaway_note,
                                           .upgrade = runaway_upgrade},
                                          {.type = "observer",
                                           COA_SURFACES(surfaces),
                                           COA_COMMANDS(commands),
                                           COA_QUERIES(queries),
                                           COA_SOURCES(sources)}};

int main(int argc, char **argv)
{
    static const struct coa_service *services[MK_COUNT(organisms) + 1];
    const char *hold = getenv("RUNAWAY_HOLD"); /* no node starts while that file exists */

    while (hold != NULL && argc > 3 && strcmp(argv[3], "--unsupervised") == 0 &&
           access(hold, F_OK) == 0)
        poll(NULL, 0, 10);
    organisms[0].revision = getenv("RUNAWAY_UPGRADE") != NULL;
    for (size_t i = 0; i < MK_COUNT(organisms); i++)
        if (coa_organism_define(&services[i], &organisms[i], NULL) != 0)
            return 2;
    return coa_main(argc, argv, services, NULL);
}
