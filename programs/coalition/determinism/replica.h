/* replica.h - the processes in which `check organism` runs an author's rules.
 *
 * The first process never runs a rule, so it can report one that crashes or hangs. It hands each
 * replica a file of steps, and the replica writes a record before and after each of them. */
#ifndef PROGRAMS_REPLICA_H
#define PROGRAMS_REPLICA_H

#include "organism/script.h"

/** Notes on a step come between its two records. */
enum replica_note { REPLICA_NO_NOTE, REPLICA_OUTPUT, REPLICA_FUEL };

struct replica_record {
    enum replica_note note; /* `text` then has a part of the output, or a rule's name */
    uint64_t fuel;
    uint64_t step, unix_s;
    bool done;
    bool over_time; /* it was ended for the CPU time that it took */
    bool out_of_fuel;
    int status;      /* of organism_step_run() */
    uint64_t cpu_ms; /* of the process so far */
    struct mk_id state, result;
    struct mk_id surfaces; /* the author's alone, which a WebAssembly module has alike */
    struct mk_fault text;  /* the beginning of the result */
};

/** How a replica differs from the others. */
struct replica_kind {
    const char *differs, *advice;
    int64_t clock_shift_s;
    const char *zone;
    bool restores;
};

/* replica.c */
/** An unlinked file of these steps, as a descriptor that a child inherits; -1 with errno. */
[[nodiscard]] int replica_write_steps(const struct organism_step *steps, size_t n);
/** Runs the steps of that file in this process, and writes the records to descriptor 0. `timed`:
 * steps have a limit of CPU time. Returns an exit status. */
int replica_run(const struct organism *o, const void *content, int steps_fd, bool restores,
                bool timed);

/* meter.c */
/** From now on, a step that exceeds a limit ends this process with a record that says so. */
void meter_start(bool timed);
/** `begun` is the record that was written before the step. */
void meter_enter(const struct organism *o, const struct organism_step *step,
                 const struct replica_record *begun);
/** Returns the CPU time of the process, in milliseconds. */
uint64_t meter_leave(void);

/* launch.c */
struct replica_launch {
    const struct replica_kind *kind;
    uint32_t hash_seed;
    const char *const *words; /* the whole command */
    uint32_t timeout_ms;      /* of one step */
    bool quiet;               /* its standard error is kept from the terminal */
    bool (*take)(void *arg, const struct replica_record *r);
    void *arg;
    struct mk_fault last_line; /* of a quiet one's standard error */
};
/** Runs a replica, and passes each record to take() until that returns false. MK_ETIMEDOUT: it fell
 * silent; MK_EIO: it did not start or ended badly. */
int replica_launch(struct replica_launch *l, struct mk_fault *reterr);
/** An empty file without a name, as a descriptor that a child inherits; -1 with errno. */
int launch_temporary_file(void);
/** Appends all of a file, whatever its position. */
void launch_read_file(struct mk_buf *out, int fd);

#endif
