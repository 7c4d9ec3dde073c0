/* workload.c - the requests that a benchmark sends, and how they are timed. */
#include "workload.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEYS 10000u
#define NS_PER_S UINT64_C(1000000000)
#define KILL_STEP_NS (NS_PER_S / 200)
#define KILL_WARM_NS NS_PER_S
#define PATIENCE_NS (30 * NS_PER_S)

/* Jumps about, so that no cache holds the next key of an ordered map. */
static uint64_t workload_scatter(uint64_t sequence)
{
    return (sequence * UINT64_C(0x9e3779b97f4a7c15)) >> 32;
}

static bool workload_read(struct workload *w, unsigned slot, const char *key)
{
    const uint64_t scattered = workload_scatter(w->sequence);
    char prefix[16];

    if (!w->ranges)
        return w->read(slot, key);
    snprintf(prefix, sizeof prefix, "k%07u",
             (unsigned)(scattered % (w->keys / WORKLOAD_RANGE_KEYS)));
    return w->range(slot, prefix);
}

static void workload_issue(struct workload *w, unsigned slot, uint64_t due_ns)
{
    uint8_t value[WORKLOAD_VALUE_MAX];
    uint64_t stamp = measure_ns(); /* a write must change its key, also after an earlier run */
    char key[16];

    snprintf(key, sizeof key, "k%08u",
             (unsigned)((w->scatters ? workload_scatter(w->sequence) : w->sequence) % w->keys));
    memset(value, 'v', w->value_bytes);
    memcpy(value, &stamp, sizeof stamp);
    w->sequence++;
    w->begun_ns[slot] = due_ns;
    w->unseen = w->watchers;
    if (w->value_bytes == 0 ? !workload_read(w, slot, key)
                            : !w->write(slot, key, value, w->value_bytes))
        workload_answered(w, slot, "the client did not take the request");
}

void workload_answered(struct workload *w, unsigned slot, const char *error)
{
    uint64_t now = measure_ns(), begun = w->begun_ns[slot];

    if (error == NULL && w->unseen > 0) {
        w->unseen--;
        return;
    }
    w->begun_ns[slot] = 0;
    if (w->stopped)
        return;
    if (error != NULL) {
        if (w->errors++ == 0)
            fprintf(stderr, "first error: %s\n", error);
        return;
    }
    if (w->ranges && w->first_bytes == 0)
        w->first_bytes = measure_received_bytes();
    w->done++;
    samples_add(&w->latencies, (double)(now - begun) / 1e3);
    if (w->killed_ns != 0 && begun > w->killed_ns && w->recovered_ns == 0)
        w->recovered_ns = now;
    if (w->to_reissue > 0) {
        w->to_reissue--;
        workload_issue(w, slot, now);
    }
}

static void workload_start_closed(struct workload *w, unsigned outstanding, uint64_t total)
{
    w->to_reissue = total > outstanding ? total - outstanding : 0;
    for (unsigned i = 0; i < outstanding && i < total; i++)
        workload_issue(w, i, measure_ns());
}

/** Starts the writes that are due, whether or not the earlier ones were answered. */
static void workload_turn_open(struct workload *w, uint64_t *due_ns, uint64_t step_ns)
{
    for (unsigned slot = 0; *due_ns <= measure_ns(); *due_ns += step_ns) {
        while (slot < WORKLOAD_SLOTS && w->begun_ns[slot] != 0)
            slot++;
        if (slot < WORKLOAD_SLOTS)
            workload_issue(w, slot, *due_ns);
        else
            w->errors++;
    }
    w->turn(1);
}

/** Returns the seconds that it really took. */
static double workload_turn_for(struct workload *w, double seconds)
{
    double begun = measure_seconds();

    while (measure_seconds() - begun < seconds)
        w->turn(10);
    return measure_seconds() - begun;
}

static bool workload_report(struct workload *w)
{
    double sum = 0;

    for (size_t i = 0; i < w->latencies.n; i++)
        sum += w->latencies.values[i];
    printf("mean_us=%.0f ", w->latencies.n > 0 ? sum / (double)w->latencies.n : 0);
    printf("done=%llu err=%llu p50_us=%.0f p99_us=%.0f max_us=%.0f\n", (unsigned long long)w->done,
           (unsigned long long)w->errors, samples_percentile(&w->latencies, 0.5),
           samples_percentile(&w->latencies, 0.99), samples_percentile(&w->latencies, 1));
    return w->errors == 0;
}

static bool workload_load(struct workload *w, unsigned outstanding, double warm, double seconds)
{
    double cpu, received;

    workload_start_closed(w, outstanding, UINT64_MAX);
    workload_turn_for(w, warm);
    w->done = w->latencies.n = 0;
    cpu = measure_servers_cpu_us();
    received = w->ranges ? measure_received_bytes() : 0;
    seconds = workload_turn_for(w, seconds);
    cpu = measure_servers_cpu_us() - cpu;
    if (w->done == 0)
        return false;
    if (w->ranges)
        printf("first_bytes=%.0f bytes_per_op=%.0f ", w->first_bytes,
               (measure_received_bytes() - received) / (double)w->done);
    printf("rate=%.0f srv_cpu_us_per_op=%.2f srv_cores=%.2f ", (double)w->done / seconds,
           cpu / (double)w->done, cpu / 1e6 / seconds);
    return workload_report(w);
}

static bool workload_watch(struct workload *w, unsigned watchers, double warm, double seconds)
{
    const uint64_t until_ns = measure_ns() + PATIENCE_NS;

    w->watchers = w->unseen = watchers;
    for (unsigned i = 0; i < watchers; i++)
        if (!w->watch(i))
            workload_answered(w, 0, "the client did not take the watcher");
    while (w->unseen > 0 && w->errors == 0 && measure_ns() < until_ns)
        w->turn(10);
    return w->unseen == 0 && workload_load(w, 1, warm, seconds);
}

static bool workload_fill(struct workload *w, unsigned outstanding, uint64_t keys)
{
    w->keys = keys;
    workload_start_closed(w, outstanding, keys);
    while (w->done < keys && w->errors == 0)
        w->turn(10);
    return workload_report(w);
}

static bool workload_pace(struct workload *w, unsigned rate)
{
    for (uint64_t due = measure_ns(); !w->stopped;)
        workload_turn_open(w, &due, NS_PER_S / rate);
    return workload_report(w);
}

static bool workload_kill(struct workload *w, int signo, pid_t pid)
{
    uint64_t due = measure_ns(), warm = due + KILL_WARM_NS;

    while (due < warm)
        workload_turn_open(w, &due, KILL_STEP_NS);
    w->killed_ns = measure_ns();
    if (kill(pid, signo) != 0)
        measure_fail("kill");
    while (w->recovered_ns == 0 && due < warm + PATIENCE_NS)
        workload_turn_open(w, &due, KILL_STEP_NS);
    if (w->recovered_ns != 0)
        printf("failover_ms=%.1f\n", (double)(w->recovered_ns - w->killed_ns) / 1e6);
    return w->recovered_ns != 0;
}

/** Ends the process unless the argument is a number within the bounds. */
static unsigned workload_number(const char *text, unsigned least, unsigned most)
{
    char *end;
    unsigned long n = strtoul(text, &end, 10);

    if (*end != '\0' || n < least || n > most) {
        fprintf(stderr, "%s: expected a number from %u to %u\n", text, least, most);
        exit(2);
    }
    return (unsigned)n;
}

unsigned workload_setting(const char *name, unsigned otherwise, unsigned most)
{
    const char *text = getenv(name);

    return text != NULL ? workload_number(text, 1, most) : otherwise;
}

unsigned workload_keys(void)
{
    return workload_setting("KV_KEYS", KEYS, INT32_MAX);
}

unsigned workload_clients(void)
{
    return workload_setting("KV_CLIENTS", 1, WORKLOAD_CLIENTS_MAX);
}

static void workload_set_value_bytes(struct workload *w, const char *text)
{
    w->value_bytes = workload_number(text, sizeof w->sequence, WORKLOAD_VALUE_MAX);
}

int workload_run(struct workload *w, const char *mode, int n_args, char **args)
{
    bool ok;

    w->value_bytes = 128;
    w->ranges = strcmp(mode, "range") == 0 && w->range != NULL && w->keys >= WORKLOAD_RANGE_KEYS;
    if (strcmp(mode, "load") == 0 && n_args >= 3) {
        w->scatters = getenv("KV_SCATTERED") != NULL;
        if (n_args > 3)
            workload_set_value_bytes(w, args[3]);
        ok = workload_load(w, workload_number(args[0], 1, WORKLOAD_SLOTS), strtod(args[1], NULL),
                           strtod(args[2], NULL));
    } else if (n_args == 3 && ((strcmp(mode, "read") == 0 && w->read != NULL) || w->ranges)) {
        w->value_bytes = 0;
        ok = workload_load(w, workload_number(args[0], 1, WORKLOAD_SLOTS), strtod(args[1], NULL),
                           strtod(args[2], NULL));
    } else if (strcmp(mode, "watch") == 0 && n_args == 3 && w->watch != NULL) {
        ok = workload_watch(w, workload_number(args[0], 1, WORKLOAD_SLOTS - 1),
                            strtod(args[1], NULL), strtod(args[2], NULL));
    } else if (strcmp(mode, "fill") == 0 && n_args == 3) {
        workload_set_value_bytes(w, args[2]);
        ok = workload_fill(w, workload_number(args[0], 1, WORKLOAD_SLOTS),
                           workload_number(args[1], 1, INT32_MAX));
    } else if (strcmp(mode, "pace") == 0 && n_args == 2) {
        workload_set_value_bytes(w, args[1]);
        ok = workload_pace(w, workload_number(args[0], 1, NS_PER_S));
    } else if (strcmp(mode, "start") == 0) {
        ok = workload_fill(w, 1, 1);
    } else if (strcmp(mode, "kill") == 0 && n_args == 2) {
        ok = workload_kill(w, (int)workload_number(args[0], 1, NSIG),
                           (pid_t)workload_number(args[1], 2, INT32_MAX));
    } else {
        fprintf(stderr, "%s: unknown mode or wrong arguments; see bench/workload.h\n", mode);
        return 2;
    }
    w->stopped = true;
    samples_done(&w->latencies);
    fflush(stdout);
    return ok ? 0 : 1;
}
