/* workload.h - the writes that a benchmark sends, and how they are timed. Our client (kv_load.c)
 * and etcd's (etcd_load.c) differ only in how a write travels, so both are measured alike.
 *
 *   load OUTSTANDING WARM_S MEASURE_S [VALUE_BYTES]
 *       A closed loop over 10,000 keys.
 *   fill OUTSTANDING KEYS VALUE_BYTES
 *       Writes each key once.
 *   pace RATE VALUE_BYTES
 *       An open loop until `stopped`; latency counts from when a write is due.
 *   start
 *       One write.
 *   kill SIGNAL PID
 *       A write every 5 ms; the time from the signal until a write that began after it is answered.
 *
 * Each prints one line of name=value. PIDS in the environment names the servers, for their CPU. */
#ifndef BENCH_WORKLOAD_H
#define BENCH_WORKLOAD_H

#include "measure.h"

#include <stdbool.h>

#define WORKLOAD_SLOTS 4096u /* writes under way, at most */
#define WORKLOAD_KEYS 10000u
#define WORKLOAD_KEY_BYTES 9u
#define WORKLOAD_VALUE_MAX 4096u

struct workload {
    /** Starts a write, or returns false. The client calls workload_answered() when it ends. */
    bool (*write)(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes);
    /** Handles I/O, and waits for it no longer than this. */
    void (*turn)(unsigned ms);
    uint64_t keys, sequence;
    bool stopped;

    /* Private. */
    uint64_t begun_ns[WORKLOAD_SLOTS]; /* 0 while the slot is free */
    uint64_t to_reissue, done, errors, killed_ns, recovered_ns;
    size_t value_bytes;
    struct samples latencies;
};

/** Runs a mode with its arguments. Returns the exit status, 2 for wrong arguments. */
int workload_run(struct workload *w, const char *mode, int n_args, char **args);
/** `error` is NULL if the write succeeded. */
void workload_answered(struct workload *w, unsigned slot, const char *error);

#endif
