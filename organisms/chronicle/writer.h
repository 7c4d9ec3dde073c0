/* writer.h - a driver appends to its coalition's Chronicle without waiting for it.
 *
 * One entry is under way at a time. What becomes of one that fails is the owner's choice. */
#ifndef CHRONICLE_WRITER_H
#define CHRONICLE_WRITER_H

#include "chronicle/chronicle.h"

#include <mosaik/driver.h>

/** Which Chronicle; it outlasts the coalition file. */
struct chronicle_target {
    struct mk_id coalition, module;
    struct mk_reference reference;
};
/** Lent from a. False: f is NULL, or ships no Chronicle. */
bool chronicle_target_of(struct chronicle_target *ret, const struct coa_coalition_file *f,
                         struct mk_arena *a);
/** Lent from a alone. */
struct chronicle_target chronicle_target_copy(const struct chronicle_target *t, struct mk_arena *a);

/** All zero is a closed one. */
struct chronicle_writer {
    /** 0: the entry is certified, or its author has used that nonce before. Otherwise why says what
     * failed, and the entry may still have been appended. */
    void (*done)(struct chronicle_writer *w, int status, const char *why);
    bool busy;
    /* private */
    struct mk_bond *bond;
    struct mk_id coalition, module;
    struct mk_exec exec;
    struct mk_arena arena;
    struct chronicle_draft draft;
    const struct mk_key *key;
    bool fresh;
};
int chronicle_writer_open(struct chronicle_writer *w, struct mk_host *h,
                          const struct chronicle_target *t, struct mk_fault *reterr);
/** Appends an Other(tag), unless it is busy; the payload is copied. key must outlast the call of
 * `done`, which may come at once; NULL: the node's key signs. */
void chronicle_writer_append(struct chronicle_writer *w, const char *tag, struct mk_bytes payload,
                             uint64_t nonce, const struct mk_key *key);
/** `done` is not called any more. */
void chronicle_writer_close(struct chronicle_writer *w);

#endif /* CHRONICLE_WRITER_H */
