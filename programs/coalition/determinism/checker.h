/* checker.h - what the parts of `check organism` share.
 *
 * The check has three phases. Seven replicas run the samples and the generated steps; the state
 * hash comes from these alone. One replica then runs the extreme inputs, which are made from those
 * results. Last, each other version of Python runs all of it. */
#ifndef PROGRAMS_CHECKER_H
#define PROGRAMS_CHECKER_H

#include "audit/check.h"
#include "replica.h"

#define CHECKER_REPLICAS 7u
#define CHECKER_PYTHONS_MAX 16u

struct checker {
    const char *file;
    uint64_t count, seed;
    uint32_t timeout_ms; /* 0: the limits of CPU time apply */
    bool verbose;
    const struct organism *organism;
    struct organism_script script; /* its steps grow with each phase */
    struct mk_buf expected;        /* a struct replica_record for each step, from its first run */
    size_t n_generated;            /* the steps of the first phase */
    struct organism_fuel fuel;
};

static inline struct replica_record *checker_expected(const struct checker *c)
{
    return (void *)c->expected.p;
}

/* check_organism.c */
/** Tells a terminal what is running now. */
void checker_progress(const char *what);

/* against.c */
/** Compares the layouts with a handshake or with stored data. Returns an exit status. */
[[nodiscard]] int against_check(const struct coa_organism_file *f, const char *path);
/** Warns if members cannot store the layouts, and so cannot compare them. */
void against_warn_if_too_long(const struct coa_organism_file *f);

/* compare.c */
/** One process that runs some steps. */
struct checker_run {
    unsigned replica;          /* below CHECKER_REPLICAS */
    const char *const *python; /* the words that replace this program's interpreter, or NULL */
    const char *python_name;
    uint64_t cpu_ms_max; /* it stops early after so much; 0: never */
    /* Results. */
    size_t n_done;
    bool began;
    struct mk_fault why; /* if it did not begin */
};
bool compare_restores(unsigned replica);
/** Runs the steps from `first` on. Their first run sets the expected results, and later ones must
 * repeat them. Returns an exit status, and complains unless another Python did not begin. */
int compare_run(struct checker *c, struct checker_run *run, size_t first);
/** Runs other steps, and prints nothing. Returns the first that fails, or n if none does. */
size_t compare_find_failure(const struct checker *c, const struct organism_step *steps, size_t n,
                            bool *ret_slow);

/* shrink.c */
/** Prints samples that repeat the failure of a step. */
void shrink_report(const struct checker *c, size_t step, bool slow);

/* trials.c */
/** Adds the steps with extreme inputs, and runs them. *ret_partial: there were too many, or they
 * took too long, to try all. Returns an exit status. */
int trials_run(struct checker *c, size_t *ret_inputs, bool *ret_partial);

/* pythons.c */
struct checker_pythons {
    const char *chosen[CHECKER_PYTHONS_MAX]; /* by --python */
    unsigned n_chosen;
    json_t *found;         /* NULL for an organism in another language */
    json_t *ran, *not_run; /* versions; objects with `version` and `reason` */
};
/** These return an exit status. */
int pythons_find(struct checker_pythons *p);
int pythons_compare(struct checker_pythons *p, struct checker *c);
void pythons_done(struct checker_pythons *p);

/* defaults.c */
/** Verifies the defaults of the service's calls, and warns of what clients without them send. A
 * status. */
[[nodiscard]] int defaults_check(const struct coa_service *s);

#endif
