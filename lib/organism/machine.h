/* machine.h - the state machine that runs an author's rules. */
#ifndef ORGANISM_MACHINE_H
#define ORGANISM_MACHINE_H

#include "organism/changes.h"
#include "organism/definition.h"
#include "organism/diagnostics.h"
#include "organism/failures.h"
#include "organism/penalties.h"
#include "organism/reads.h"
#include "organism/timers.h"
#include "organism/waits.h"

struct mk_attempt;
struct organism_run;

/** Sees each run that could be skipped begin, and end before its changes are made. */
struct organism_watch {
    void (*begins)(struct organism_watch *w, const char *name, struct mk_attempt *io_limits);
    void (*ended)(struct organism_watch *w, struct organism_run *r);
};

struct organism_machine {
    struct mk_machine base;
    const struct organism *organism;
    const void *content;
    struct mk_bytes encoded; /* the author's fields of the content */
    struct mk_arena arena;
    struct mk_buf scratch; /* for encoding */
    /* Replicated. */
    uint64_t time_ms;
    bool started;
    size_t in_force; /* which of organism->modules; another member may number them differently */
    struct organism_timers timers;
    struct organism_waits waits;
    struct organism_failures failures;
    struct organism_penalties penalties;
    /* Of this process alone. */
    const struct mk_peer *query_sender; /* of the query that runs; NULL: unknown */
    bool query_is_risky;                /* it may have ended another member's process */
    bool halted;           /* the rest of the entry must not run without the skipped input */
    bool in_test;          /* it accepts ORGANISM_TAG_TEST_SOURCE and _GAP */
    uint64_t n_errors;     /* rules that failed or halted, including queries */
    struct mk_fault error; /* the last of them */
    bool error_in_timer;
    struct organism_diagnostics diagnostics;

    bool starting;                 /* `start` and a new committee's upgrades are running */
    uint16_t failed_revision;      /* whose upgrade was abandoned last; 0: none, or it is logged */
    struct mk_fault upgrade_error; /* why */
    struct organism_reads reads;   /* of the upgrade that runs */
    struct organism_watch *watch;  /* of `check upgrade`; else NULL */
};

static inline struct organism_machine *organism_machine_of(const struct mk_machine *m)
{
    return mk_container_of(m, struct organism_machine, base);
}

/** Only if it has modules. */
const struct coa_code_module *organism_module_in_force(const struct organism_machine *m);
/** Runs `upgrade` for each revision after `from` up to the present one, as a single run. False: it
 * has failed or is skipped, and has changed nothing. */
bool organism_machine_upgrade(struct organism_machine *m, struct mk_apply *a, uint16_t from);

struct mk_machine_ops organism_machine_ops(const struct coa_organism *author);
/** o is borrowed, and content is copied. */
struct organism_machine *organism_machine_new(const struct organism *o, const void *content);
/** Runs a source's rule on an item, or on a key followed by its value. MK_ELIMIT: it is lost,
 * since its run is skipped, or found no room before protocol 7; MK_EREFUSED, also if it waits. */
int organism_machine_observe(struct organism_machine *m, struct mk_apply *a, unsigned source,
                             const struct mk_id *member, struct mk_bytes input,
                             struct mk_fault *reterr);
/** The same for the rule `gap`, on the input of ORGANISM_GAP. */
int organism_machine_miss(struct organism_machine *m, struct mk_apply *a, unsigned source,
                          const struct mk_id *member, struct mk_bytes input,
                          struct mk_fault *reterr);
struct mk_bytes organism_gap_input(uint64_t first, uint64_t last, struct mk_arena *arena);

/* describe.c */
void organism_describe(const struct mk_machine *m, uint16_t revision, struct mk_buf *out);

#endif
