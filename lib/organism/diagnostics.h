/* diagnostics.h - what an author can learn about runs: their output, their fuel, and why they
 * failed. None of it is replicated, and none of it affects a result. */
#ifndef ORGANISM_DIAGNOSTICS_H
#define ORGANISM_DIAGNOSTICS_H

#include <mosaik/machine.h>

#define ORGANISM_OUTPUT_BYTES 4096u /* of one run */
#define ORGANISM_OUTPUT_LINES 1000u /* of one entry or query */
#define ORGANISM_FAILURES_KEPT 16u

struct organism_run;

/** The most fuel that one run of each rule has used. All zero is an empty table. */
struct organism_fuel {
    struct organism_rule_fuel {
        char rule[MK_NAME_MAX + 1];
        uint64_t most;
    } *v; /* the owner frees it */
    size_t n;
    bool ran_out; /* in any run so far */
};
void organism_fuel_note(struct organism_fuel *io, const char *rule, uint64_t used);

/** Of one machine. All zero is an empty one. */
struct organism_diagnostics {
    struct organism_fuel fuel;
    struct mk_buf failures;
    uint64_t entry;   /* the last that printed */
    uint64_t n_lines; /* that it printed */
};
void organism_diagnostics_done(struct organism_diagnostics *d);

/** A line that a WebAssembly module's rule has printed. All is lent. */
struct organism_line {
    const struct mk_id *deployment; /* NULL for a query */
    uint64_t entry, number;         /* equal on all members, unless one repeats a run */
    const char *text;               /* "RULE: TEXT", escaped for a terminal */
};
/** From now on this process shows the output of rules, which it otherwise discards. */
void organism_show_output(void (*show)(const struct organism_line *line));
void organism_run_print(struct organism_run *r, struct mk_bytes text);

/* In these two, a is NULL for a query. */
void organism_diagnostics_ran(const struct organism_run *r, const struct mk_apply *a,
                              const char *rule);
void organism_diagnostics_failed(const struct organism_run *r, const struct mk_apply *a,
                                 const char *reason);
/** mk_query_hooks.failures */
void organism_diagnostics_put_failures(const struct mk_machine *m, struct mk_buf *json);

#endif
