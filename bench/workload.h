/* workload.h - the requests that a benchmark sends, and how they are timed. Our client (kv_load.c),
 * etcd's and JetStream's differ only in how a request travels, so all are measured alike.
 *
 *   load OUTSTANDING WARM_S MEASURE_S [VALUE_BYTES]
 *       A closed loop of writes over all keys, in their order or with KV_SCATTERED in none.
 *   read OUTSTANDING WARM_S MEASURE_S
 *       The same of reads. The keys must have been written.
 *   range OUTSTANDING WARM_S MEASURE_S
 *       The same of the ten keys with one prefix. It also prints the bytes received for each,
 *       and those up to the first answer.
 *   watch WATCHERS WARM_S MEASURE_S
 *       One write at a time, which ends when each watcher of all keys has seen it.
 *   fill OUTSTANDING KEYS VALUE_BYTES
 *       Writes each key once.
 *   pace RATE VALUE_BYTES
 *       An open loop until `stopped`; latency counts from when a write is due.
 *   start
 *       One write.
 *   kill SIGNAL PID
 *       A write every 5 ms; the time from the signal until a write that began after it is answered.
 *
 * Each prints one line of name=value. In the environment, PIDS names the servers, for their CPU;
 * KV_KEYS is the number of keys (10,000); KV_CLIENTS spreads requests and watchers over that many
 * clients, each with connections of its own. */
#ifndef BENCH_WORKLOAD_H
#define BENCH_WORKLOAD_H

#include "measure.h"

#include <stdbool.h>

#define WORKLOAD_SLOTS 4096u /* writes under way, at most */
#define WORKLOAD_CLIENTS_MAX 1024u
#define WORKLOAD_KEY_BYTES 9u
#define WORKLOAD_PREFIX_BYTES 8u
#define WORKLOAD_RANGE_KEYS 10u /* that have one prefix */
#define WORKLOAD_VALUE_MAX 4096u

struct workload {
    /** Starts a write, or returns false. The client calls workload_answered() when it ends. */
    bool (*write)(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes);
    /** The same for a read. NULL: this client has no mode `read`. */
    bool (*read)(unsigned slot, const char *key);
    /** The same for the keys that begin with `prefix`. NULL: no mode `range`. */
    bool (*range)(unsigned slot, const char *prefix);
    /** Starts a watcher, or returns false. The client calls workload_answered() for slot 0 once it
     * is in place, and again for each change that it sees. NULL: no mode `watch`. */
    bool (*watch)(unsigned watcher);
    /** Handles I/O, and waits for it no longer than this. */
    void (*turn)(unsigned ms);
    uint64_t keys, sequence;
    unsigned watchers;
    bool stopped;

    /* Private. */
    uint64_t begun_ns[WORKLOAD_SLOTS]; /* 0 while the slot is free */
    uint64_t to_reissue, done, errors, killed_ns, recovered_ns;
    size_t value_bytes; /* 0 in a loop of reads */
    double first_bytes; /* received up to the first range */
    bool scatters;      /* the writes do not go through the keys in order */
    bool ranges;        /* the reads are of ranges */
    unsigned unseen;    /* watchers that have yet to see the write */
    struct samples latencies;
};

/** A number from 1 to `most` in the environment. A wrong value ends the process. */
unsigned workload_setting(const char *name, unsigned otherwise, unsigned most);
/** KV_KEYS and KV_CLIENTS. */
unsigned workload_keys(void);
unsigned workload_clients(void);

/** Runs a mode with its arguments. Returns the exit status, 2 for wrong arguments. */
int workload_run(struct workload *w, const char *mode, int n_args, char **args);
/** `error` is NULL if the request succeeded. */
void workload_answered(struct workload *w, unsigned slot, const char *error);

#endif
