/* testing.h - struct coa_test on encoded values, for other languages and `check organism`. */
#ifndef ORGANISM_TESTING_H
#define ORGANISM_TESTING_H

#include "organism/run.h"

#include <internal/solo.h>

struct coa_test {
    const struct organism *organism;
    const struct coa_service *owned; /* or NULL */
    struct organism_machine *machine;
    struct mk_solo *solo;
    struct organism_run reading; /* its arena holds all that is lent */
};

/** Founded, but not started until time first advances. o is borrowed, and content is copied. */
struct coa_test *organism_test_new(const struct organism *o, const void *content);
/** coa_test_open() for a service, which is borrowed. */
int organism_test_open(struct coa_test **ret, const struct coa_service *s, const char *content,
                       uint16_t revision, struct mk_fault *reterr);
/** Runs a command, a query or a source, whose member is `sender`. As coa_test_execute(). */
int organism_test_call(struct coa_test *t, struct mk_bytes *ret_answer, enum organism_kind kind,
                       unsigned index, const struct mk_peer *sender, struct mk_bytes input,
                       struct mk_fault *reterr);
bool organism_test_item(struct coa_test *t, struct mk_bytes *ret, unsigned stream, uint64_t index);

#endif
