/* tolerance.h - what a roster, or a change to one, tolerates (docs/explanation/trust.md). Every
 * command and page takes these numbers and texts from here. It is not installed. All is pure. */
#ifndef INTERNAL_TOLERANCE_H
#define INTERNAL_TOLERANCE_H

#include <mosaik/trust.h>

struct mk_tolerance {
    enum mk_trust_rule rule;
    size_t members, quorum;
    size_t spare;    /* so many may be down */
    size_t to_forge; /* so many dishonest members get false data certified */
    size_t to_fork;  /* so many get two histories certified */
    size_t to_stop;  /* so many stop Simplex, by silence or by a fork; one can stop Raft */
};

/** Of a roster of that size under that rule. All numbers are 0 for an empty one. */
struct mk_tolerance mk_tolerance_of(enum mk_trust_rule rule, size_t members);
/** Would it take more members to fork if two thirds had to sign? */
bool mk_tolerance_gains_by_raise(const struct mk_tolerance *t);
/** Would a quorum of two thirds make up for something that the change loses? */
bool mk_tolerance_wants_raise(const struct mk_tolerance *now, const struct mk_tolerance *next);

enum mk_tolerance_form {
    MK_TOLERANCE_SENTENCES, /* two lines of prose */
    MK_TOLERANCE_BRIEF,     /* one clause, which scripts match: "3 of 4 sign, it takes ..." */
    MK_TOLERANCE_WARNINGS,  /* a line for each thing that the change makes worse; may be empty */
    MK_TOLERANCE_LIARS,     /* one clause: how many may lie, and how many may be down */
};
/** Appends the description of t. Sentences and warnings end with a line break.
 * `before` is the roster that t replaces; only the warnings need it. */
void mk_tolerance_describe(struct mk_buf *out, enum mk_tolerance_form form,
                           const struct mk_tolerance *t, const struct mk_tolerance *before);

#endif
