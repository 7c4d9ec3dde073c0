/* offline.c - see offline.h. */
#include "organism/offline.h"

#include <coalition/file.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define OFFLINE_UNLIMITED_FACTOR 10u
#define OFFLINE_COMPLETED_FACTOR 100u /* as mk_run_enter() gives it */
#define OFFLINE_UNFINISHED "the rule %.48s in entry %" PRIu64 " did not finish here: %.160s; %s"

/** A run, and how it ended if it did not finish. */
struct offline_run {
    struct mk_id key;
    uint64_t entry;
    char rule[64];
    bool completed, running;
    struct mk_guard_outcome outcome;
    char why[MK_FAULT_MAX]; /* empty if it ended its process */
};

static struct {
    bool is_on, probe_all, is_probe;
    bool is_probed; /* a probe has passed all runs up to the next that is in `failures` */
    struct coa_rule_limits limits;
    struct offline_run own, *current; /* a probe shares its current run with its parent */
    struct mk_buf failures; /* of offline_run; kept, since other members' logs have them too */
    struct mk_fault first;
    int messages_fd;
} offline = {.current = &offline.own, .messages_fd = STDERR_FILENO};

/* --- messages --------------------------------------------------------------------------------- */

static bool offline_is_limit(enum mk_guard_cause cause)
{
    return cause == MK_GUARD_TIME || cause == MK_GUARD_MEMORY;
}

static const char *offline_advice(const struct offline_run *x)
{
    if (offline_is_limit(x->outcome.cause))
        return "if it is only slow or large, raise COALITION_RULES_TIME_MS or "
               "COALITION_RULES_MEMORY_MIB, and try again";
    return x->completed ? "use the program that the member ran"
                        : "correct the rule, or try again once the committee has skipped the input";
}

/* These two run in a signal handler or on the watchdog's thread, so they do not allocate. */
static void offline_say_overdue(void)
{
    char line[MK_FAULT_MAX];

    (void)snprintf(line, sizeof line,
                   "the rule %s in entry %" PRIu64 " is still running, and gets more time than on "
                   "a member; if it does not end, use the program that the member ran\n",
                   offline.current->rule, offline.current->entry);
    (void)!write(offline.messages_fd, line, strlen(line));
}

static void offline_dies(struct mk_guard_outcome why)
{
    char line[2 * MK_FAULT_MAX];

    offline.current->outcome = why;
    (void)snprintf(
        line, sizeof line, OFFLINE_UNFINISHED "\n", offline.current->rule, offline.current->entry,
        offline_is_limit(why.cause) ? "it exceeded its limits" : "it crashed or ended its process",
        offline_advice(offline.current));
    if (!offline.is_probe)
        (void)!write(offline.messages_fd, line, strlen(line));
    _exit(EXIT_FAILURE);
}

/* --- failures --------------------------------------------------------------------------------- */

/* Two logs may have different entries at one index, and two members different limits. */
static struct mk_id offline_key(const struct organism_call *c, const struct mk_id *deployment,
                                const struct mk_attempt *attempt)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, deployment->b, sizeof deployment->b);
    mk_hasher_put(&h, &attempt->id, sizeof attempt->id);
    mk_hasher_put_u64le(&h, attempt->factor);
    mk_hasher_put_u64le(&h, offline.limits.time_ms);
    mk_hasher_put_u64le(&h, offline.limits.memory_mib);
    mk_hasher_put_u64le(&h, c->run->context.revision);
    mk_hasher_put(&h, c->name, strlen(c->name) + 1);
    mk_hasher_put(&h, c->run->input.p, c->run->input.n);
    return mk_hasher_end(&h);
}

static const struct offline_run *offline_find_failure(const struct mk_id *key)
{
    const struct offline_run *v = (const struct offline_run *)(const void *)offline.failures.p;

    for (size_t i = 0; i < offline.failures.n / sizeof *v; i++)
        if (mk_id_eq(&v[i].key, key))
            return &v[i];
    return NULL;
}

/* --- the probe -------------------------------------------------------------------------------- */

/* The parent runs the rules again, and what they print must not appear twice. */
static void offline_become_probe(struct offline_run *shared)
{
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC); /* tidy: ok, there is no loop */

    offline.is_probe = true;
    offline.current = shared;
    offline.messages_fd = dup(STDERR_FILENO);
    if (nowhere >= 0) {
        dup2(nowhere, STDOUT_FILENO);
        dup2(nowhere, STDERR_FILENO);
        close(nowhere);
    }
    mk_os_forbid_core_files();
    if (mk_guard_is_ready() ? mk_guard_continue_in_child(offline_dies, NULL) != 0
                            : organism_guard_open_trial(offline_dies, NULL) != 0)
        _exit(EXIT_FAILURE);
}

/* It returns in both processes. If there can be no probe, the runs still have their limits. */
static void offline_probe(void)
{
    struct offline_run *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pid_t child;

    if (shared == MAP_FAILED)
        return;
    (void)fflush(NULL);
    child = mk_os_fork_tied(SIGKILL);
    if (child == 0) {
        offline_become_probe(shared);
        return;
    }
    if (child > 0) {
        (void)mk_os_wait(child);
        mk_os_untie(child);
    }
    offline.is_probed = shared->entry != 0;
    if (shared->running)
        mk_buf_put(&offline.failures, shared, sizeof *shared);
    munmap(shared, sizeof *shared);
}

/* --- runs ------------------------------------------------------------------------------------- */

/* A run that has passed in the probe must not fail here because this process is a little slower. */
static void offline_call(const struct organism_call *c, uint32_t factor)
{
    struct offline_run *x = offline.current;
    struct mk_fault why;

    if (!mk_guard_is_ready() && organism_guard_open_trial(offline_dies, &why) != 0) {
        coa_halt(&c->run->context, why.text);
        return;
    }
    x->running = true;
    x->outcome = organism_guard_run(c, offline.is_probed ? OFFLINE_COMPLETED_FACTOR : factor);
    if (x->outcome.cause == MK_GUARD_FINISHED) {
        x->running = false;
        return;
    }
    (void)snprintf(x->why, sizeof x->why, "%s", c->run->why);
    if (offline.is_probe)
        _exit(EXIT_FAILURE);
    mk_buf_put(&offline.failures, x, sizeof *x);
    offline.is_probed = false;
}

static void offline_repeat_failure(struct organism_run *r, const struct offline_run *failure)
{
    organism_guard_halt(r, failure->outcome);
    if (failure->why[0] != '\0')
        r->why = mk_arena_printf(&r->arena, "%s", failure->why);
    offline.current->outcome = failure->outcome;
}

void organism_offline_run(const struct organism_call *c, const struct mk_id *deployment,
                          const struct mk_attempt *attempt)
{
    struct offline_run x = {offline_key(c, deployment, attempt), attempt->id.index,
                            .completed = attempt->factor == OFFLINE_COMPLETED_FACTOR};
    const struct offline_run *failure;

    (void)snprintf(x.rule, sizeof x.rule, "%s", c->name);
    if (!offline.is_probe && !offline.is_probed && (offline.probe_all || !x.completed) &&
        offline_find_failure(&x.key) == NULL)
        offline_probe();
    *offline.current = x;
    failure = offline_find_failure(&x.key);
    if (failure != NULL) {
        offline_repeat_failure(c->run, failure);
        offline.is_probed = false;
    } else {
        offline_call(c, attempt->factor != 0 ? attempt->factor : OFFLINE_UNLIMITED_FACTOR);
    }
    if (c->run->result == ORGANISM_HALTED && offline.first.text[0] == '\0')
        mk_fault(&offline.first, 0, OFFLINE_UNFINISHED, x.rule, x.entry, c->run->why,
                 offline_advice(offline.current));
}

void organism_offline_begin(const struct coa_rule_limits *limits, bool probe_all)
{
    organism_guard_set_limits(limits);
    mk_guard_ignore_leaks();
    mk_guard_on_overdue(offline_say_overdue);
    offline.limits = *limits;
    offline.probe_all = probe_all;
    offline.is_on = true;
    offline.is_probed = false;
    offline.first.text[0] = '\0';
}

bool organism_offline_end(struct mk_fault *ret)
{
    if (offline.is_probe)
        _exit(EXIT_SUCCESS);
    mk_guard_on_overdue(NULL);
    offline.is_on = false;
    *ret = offline.first;
    return offline.first.text[0] != '\0';
}

bool organism_offline_is_on(void)
{
    return offline.is_on;
}
