/* meter.c - ends a replica of `check organism` whose step takes too much CPU time or memory.
 *
 * A timer of CPU time samples both, so neither a busy machine nor the false clock changes the
 * outcome. The time limits are below a node's defaults (lib/organism/guard.c), since a member may
 * be slower than the author's machine, and its state larger. */
#include "audit/check.h"
#include "replica.h"

#include <internal/os.h>

#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#define RULE_CPU_S 5u
#define QUERY_CPU_S 2u
#define STEP_MIB 512u     /* by which one step may raise the peak */
#define PROCESS_MIB 2048u /* the same for all steps together */
#define SAMPLE_US 10000

struct meter_usage {
    uint64_t cpu_ms, peak_mib;
};

/* The handler cannot format, so the records are made before the step. */
static struct {
    atomic_bool inside;
    bool timed;
    uint64_t first_mib;
    struct meter_usage most;
    struct replica_record over_time, over_memory;
} meter;

static struct meter_usage meter_read(void)
{
    struct rusage u = {0};

    getrusage(RUSAGE_SELF, &u);
    return (struct meter_usage){(uint64_t)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) * 1000 +
                                    (uint64_t)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1000,
                                mk_os_peak_memory() >> 20};
}

static void meter_sample(int signo)
{
    const struct meter_usage now = meter_read();
    const struct replica_record *r;

    (void)signo;
    if (!meter.inside || (now.peak_mib <= meter.most.peak_mib && now.cpu_ms <= meter.most.cpu_ms))
        return;
    r = now.peak_mib > meter.most.peak_mib ? &meter.over_memory : &meter.over_time;
    _exit(write(STDIN_FILENO, r, sizeof *r) == (ssize_t)sizeof *r ? STATUS_DONE : STATUS_CHECK);
}

void meter_start(bool timed)
{
    const struct sigaction action = {.sa_handler = meter_sample, .sa_flags = SA_RESTART};
    const struct itimerval every = {{0, SAMPLE_US}, {0, SAMPLE_US}};

    meter.timed = timed;
    meter.first_mib = meter_read().peak_mib;
    sigaction(SIGPROF, &action, NULL);
    setitimer(ITIMER_PROF, &every, NULL);
}

static const char *meter_rule_name(const struct organism *o, const struct organism_step *step)
{
    switch (step->kind) {
    case ORGANISM_COMMAND:
    case ORGANISM_QUERY:
        return organism_handler(o, step->kind, step->index)->name;
    case ORGANISM_SOURCE:
        return o->author->sources[step->index].surface.name;
    case ORGANISM_START:
        return "start";
    case ORGANISM_TIMER:
        return "timer";
    case ORGANISM_UPGRADE:
        return "upgrade";
    case ORGANISM_GAP:
        break;
    }
    return "gap";
}

void meter_enter(const struct organism *o, const struct organism_step *step,
                 const struct replica_record *begun)
{
    const unsigned seconds = step->kind == ORGANISM_QUERY ? QUERY_CPU_S : RULE_CPU_S;
    const struct meter_usage now = meter_read();
    const char *name = meter_rule_name(o, step);

    meter.most.cpu_ms = meter.timed ? now.cpu_ms + seconds * COA_SECOND_MS : UINT64_MAX;
    meter.most.peak_mib = mk_min(now.peak_mib + STEP_MIB, meter.first_mib + PROCESS_MIB);
    meter.over_memory = *begun;
    meter.over_memory.done = true;
    meter.over_memory.status = MK_EINVALID;
    meter.over_time = meter.over_memory;
    meter.over_time.over_time = true;
    mk_fault(&meter.over_time.text, 0,
             "the rule %s did not return within %u s of CPU time (--timeout)", name, seconds);
    if (meter.most.peak_mib == now.peak_mib + STEP_MIB)
        mk_fault(&meter.over_memory.text, 0, "the rule %s took over %u MiB of memory", name,
                 STEP_MIB);
    else
        mk_fault(&meter.over_memory.text, 0,
                 "the rules took over %u MiB of memory in all, the last of it in %s", PROCESS_MIB,
                 name);
    meter.inside = true;
}

uint64_t meter_leave(void)
{
    meter_sample(SIGPROF);
    meter.inside = false;
    return meter_read().cpu_ms;
}
