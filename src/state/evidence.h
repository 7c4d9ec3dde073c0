/* evidence.h - what evidence.c, evidence_descent.c and the wrapper share (mosaik/evidence.h). */
#ifndef STATE_EVIDENCE_H
#define STATE_EVIDENCE_H

#include <mosaik/evidence.h>

struct mk_reader_memory;

struct mk_evidence_known {
    struct mk_id deployment;
    struct mk_reader_memory *memory;
};

/** NULL: the book lacks that deployment. */
struct mk_reader_memory *mk_evidence_book_find(const struct mk_evidence_book *b,
                                               const struct mk_id *deployment);
/** Adds a deployment that it lacks. memory is taken. */
void mk_evidence_book_put(struct mk_evidence_book *b, const struct mk_id *deployment,
                          struct mk_reader_memory *memory);
void mk_evidence_book_remove(struct mk_evidence_book *b, size_t at);
/** Has that deployment certified two histories? */
bool mk_evidence_has_conflict(const struct mk_reader_memory *m);
/** Forgets the deployment whose newest certificate is the oldest. One that has certified two
 * histories stays, or it would be trusted again. With keeps_majority, so does one with majority
 * trust, or its operator could name other hosts. False: all stay. */
bool mk_evidence_book_forget_oldest(struct mk_evidence_book *b, bool keeps_majority);

/** Verifies e's chain and certificate. `first` counts only if the book lacks its deployment. trust
 * NULL: the machine knows none. Errors as mk_evidence_resolve(). */
int mk_evidence_believe(struct mk_evidence_book *b, const struct mk_roster *first,
                        const struct mk_trust *trust, const struct mk_exhibit *e,
                        struct mk_fault *reterr);

/* evidence_descent.c */
bool mk_evidence_requires_descent(const struct mk_apply *a);
/** mk_evidence_believe() from e's Deployment, which the anchor's operator has signed. */
int mk_evidence_believe_descendant(const struct mk_apply *a, struct mk_evidence_book *b,
                                   const struct mk_evidence_anchor *anchor,
                                   const struct mk_trust *stated, const struct mk_exhibit *e,
                                   struct mk_fault *reterr);

#endif
