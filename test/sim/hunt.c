/* hunt.c - see hunt.h. */
#include "hunt.h"

#include "base/planted.h"
#include "cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

uint64_t hunt_env(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name); /* tidy: ok: how many seeds, before any world exists */
    uint64_t v;

    return text != NULL && mk_str_u64(&v, mk_str_of(text), UINT64_MAX) == 0 ? v : otherwise;
}

/* In a child of its own: the violation that is hoped for aborts. Its word is in said. */
static bool child_dies(const struct planted *bug, void (*play)(uint64_t seed), uint64_t seed,
                       bool asserts, char *said, size_t n)
{
    int ends[2], status = 0;
    size_t got = 0;
    ssize_t more;
    pid_t child;

    if (pipe(ends) != 0 || (child = fork()) < 0)
        return false;
    if (child == 0) {
        dup2(ends[1], 2);
        close(ends[0]);
        if (bug->code != 0 && !planted_begin(bug))
            _exit(0);
        if (asserts)
            mk_plant_asserts();
        play(seed);
        _exit(0);
    }
    close(ends[1]);
    while (got < n - 1 && (more = read(ends[0], said + got, n - 1 - got)) > 0)
        got += (size_t)more;
    said[got] = 0;
    close(ends[0]);
    return waitpid(child, &status, 0) == child && WIFSIGNALED(status);
}

/* The line that says what was seen; else the last one. */
static const char *word_of(char *said)
{
    char *at = strstr(said, "violation: "), *end;

    if (at == NULL)
        at = strstr(said, "assertion failed");
    if (at == NULL)
        return "it died";
    end = strchr(at, '\n');
    if (end != NULL)
        *end = 0;
    return at;
}

/* Of children, in seconds: what a hunt costs, however busy the machine is. */
static double cpu_s(void)
{
    struct rusage u;

    getrusage(RUSAGE_CHILDREN, &u);
    return (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
           (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e6;
}

/* Plays a seed again on which a checker has seen the bug, now with the member's own assertions. */
static void tell_if_asserted(const struct planted *bug, void (*play)(uint64_t seed), uint64_t seed)
{
    char said[8192];

    (void)fflush(stdout);
    if (child_dies(bug, play, seed, /* asserts= */ true, said, sizeof said) &&
        strstr(said, "assertion failed") != NULL)
        printf("# %s is caught first by: %s\n", bug->name, word_of(said));
}

bool hunt(const struct planted *bug, unsigned number, uint64_t hint, void (*play)(uint64_t seed))
{
    uint64_t seeds = hunt_env("HUNT_SEEDS", 1000);
    double from = cpu_s();
    char said[8192];

    fflush(stdout);
    for (uint64_t i = 0; i <= seeds; i++) {
        uint64_t seed = i == 0 ? hint : i;

        if (!child_dies(bug, play, seed, /* asserts= */ false, said, sizeof said))
            continue;
        printf("ok %u - %s: caught by seed %llu after %.1f s: %s\n", number, bug->name,
               (unsigned long long)seed, cpu_s() - from, word_of(said));
        tell_if_asserted(bug, play, seed);
        return true;
    }
    printf("not ok %u - %s: %s, and %llu seeds do not notice\n", number, bug->name, bug->what,
           (unsigned long long)seeds);
    return false;
}

bool hunt_once(const struct planted *bug, unsigned number, uint64_t seed,
               void (*play)(uint64_t seed))
{
    char said[8192];
    bool died, caught;

    if (!mk_plant((enum mk_planted)bug->code)) {
        printf("ok %u - %s # SKIP this build has no planted bugs\n", number, bug->name);
        return true;
    }
    mk_plant(MK_PLANTED_NONE);
    fflush(stdout);
    died = child_dies(bug, play, seed, /* asserts= */ false, said, sizeof said);
    caught =
        died && (strstr(said, "violation: ") != NULL || strstr(said, "assertion failed") != NULL);
    printf("%s %u - %s: %s\n", caught ? "ok" : "not ok", number, bug->name,
           died ? word_of(said) : "no checker notices");
    tell_if_asserted(bug, play, seed);
    return caught;
}

/* --- swarms with a table of rules ------------------------------------------------------------- */

static const struct hunt_swarm *hunted; /* for hunt_play() */

static void hunt_play(uint64_t seed)
{
    hunted->run(seed);
}

const struct planted *hunt_find_rule(const struct hunt_swarm *s, const char *name)
{
    for (size_t i = 0; i < s->n_rules; i++)
        if (strcmp(s->rules[i].bug.name, name) == 0)
            return &s->rules[i].bug;
    return NULL;
}

int hunt_rules(const struct hunt_swarm *s)
{
    const struct planted *only = *s->bug;
    unsigned number = 0;
    bool all = true;

    if (!mk_plant(MK_PLANTED_NONE)) {
        printf("1..0 # SKIP this build has no planted bugs\n");
        return 0;
    }
    printf("1..%zu\n", only != NULL ? 1 : s->n_rules);
    hunted = s;
    for (const struct hunt_rule *r = s->rules; r < s->rules + s->n_rules; r++) {
        *s->bug = &r->bug;
        if (only == NULL || only == &r->bug)
            all = hunt(&r->bug, ++number, r->hint, hunt_play) && all;
    }
    return all ? 0 : 1;
}

void hunt_play_seeds(const struct hunt_swarm *s, uint64_t from, uint64_t to)
{
    const uint64_t first = s->run(from);

    s->reset_counts();
    if (s->run(from) != first)
        cluster_violation("two runs of seed %" PRIu64 " differ", from);
    for (uint64_t seed = from + 1; seed <= to; seed++)
        s->run(seed);
}
