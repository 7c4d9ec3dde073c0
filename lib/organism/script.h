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
};

/** Empty when `organism` and `random`, the seed, are set. It depends on nothing else. */
struct organism_script {
    const struct organism *organism;
    uint64_t random;
    struct mk_buf samples, steps; /* arrays of struct organism_step */
    struct mk_arena arena;
};

/** Reads one sample from each line of a text. MK_EMALFORMED or MK_ELIMIT, with the line. */
int organism_script_read(struct organism_script *s, const char *file, struct mk_str text,
                         struct mk_fault *reterr);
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

/* generate.c */
uint64_t organism_random(uint64_t *state, uint64_t below);
const char *organism_random_sender(uint64_t *state);
/** A random encoding, lent from a. It may break a compiled type's own limits. */
struct mk_bytes organism_generate(uint64_t *state, const struct mk_type *t, struct mk_arena *a);

#endif
