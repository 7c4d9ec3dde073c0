/* script.h - the inputs of `check organism`: the author's samples, and values made from layouts. */
#ifndef ORGANISM_SCRIPT_H
#define ORGANISM_SCRIPT_H

#include "organism/testing.h"

#define ORGANISM_SAMPLES_MAX 1000u

/** ORGANISM_START begins a new committee, and ORGANISM_TIMER lets time pass. */
struct organism_step {
    enum organism_kind kind;
    unsigned index;
    const char *sender;         /* for coa_test_peer() */
    struct mk_bytes key, value; /* key: only of a map source */
    uint64_t ms;
    bool rewinds; /* it runs on the state that was last saved */
    bool saves;   /* the state after it is saved */
};
#define ORGANISM_STEP_START ((struct organism_step){ORGANISM_START, .ms = COA_TEST_START_MS})

/* A list of steps is an array in a buffer. */
static inline void organism_steps_add(struct mk_buf *list, struct organism_step step)
{
    mk_buf_put(list, &step, sizeof step);
}

static inline size_t organism_steps_count(const struct mk_buf *list)
{
    return list->n / sizeof(struct organism_step);
}

static inline struct organism_step *organism_steps(const struct mk_buf *list)
{
    return (void *)list->p;
}

/** Empty when `organism` and `random`, the seed, are set. It depends on nothing else. */
struct organism_script {
    const struct organism *organism;
    uint64_t random;
    unsigned first_revision; /* at which each committee starts */
    struct mk_buf lines;     /* the steps of the author's file */
    struct mk_buf samples;   /* the same without its upgrades */
    struct mk_buf steps;
    bool names_revisions; /* the file begins at revision 0, and not at the newest */
    unsigned revision;    /* the last that it names */
    struct mk_arena arena;
};

/** Makes the steps: the samples in order, then `count` generated inputs with samples among them.
 * Returns their number. They are lent from s. */
size_t organism_script_make(struct organism_script *s, const struct organism_step **ret,
                            uint64_t count);
void organism_script_done(struct organism_script *s);

/** Appends a description, such as `command {"Add":{"amount":1}} from alice`. */
void organism_step_print(struct mk_buf *out, const struct organism *o,
                         const struct organism_step *step);
/** Returns as coa_test_execute(), and appends the answer as JSON or the error's text. */
int organism_step_run(struct coa_test *t, struct mk_buf *out, const struct organism_step *step);

/* samples.c */
/** Reads one sample from each line of a text. MK_EMALFORMED or MK_ELIMIT, with the line. */
[[nodiscard]] int organism_script_read(struct organism_script *s, const char *file,
                                       struct mk_str text, struct mk_fault *reterr);
/** Appends the line from which organism_script_read() makes this step, without a line break. */
void organism_sample_print(struct mk_buf *out, const struct organism *o,
                           const struct organism_step *step);
/** A struct for a step's whole input, lent from a. NULL: it has no input. */
const struct mk_type *organism_step_type(const struct organism *o, const struct organism_step *step,
                                         struct mk_arena *a);
/** Its input as a value of that type, lent from a. NULL: it does not decode. */
void *organism_step_input(const struct mk_type *t, const struct organism_step *step,
                          struct mk_arena *a);
/** Gives it another valid input of that type, which is encoded into a. */
void organism_step_set_input(struct organism_step *step, const struct mk_type *t, const void *input,
                             struct mk_arena *a);

/* repeats.c: JSON in which "ab"*3+"c" stands for "abababc", and [0]*3 for [0,0,0] */
/** Appends plain JSON. It does not validate. False: a count is missing, or it grows too long. */
bool organism_repeats_expand(struct mk_buf *out, struct mk_str text);
/** Appends the output of mk_print_json() with its long repetitions shortened. */
void organism_repeats_shorten(struct mk_buf *out, struct mk_str json);

/* generate.c */
uint64_t organism_random(uint64_t *state, uint64_t below);
const char *organism_random_sender(uint64_t *state);
/** How many of the fields or variants of t exist at a revision. */
size_t organism_fields_at(const struct mk_type *t, unsigned revision);
/** A random encoding without what later revisions add, lent from a. It may break a compiled type's
 * own limits. */
struct mk_bytes organism_generate(uint64_t *state, const struct mk_type *t, unsigned revision,
                                  struct mk_arena *a);

#endif
