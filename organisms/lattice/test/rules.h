/* rules.h - one machine of a lattice on twins (twins.h), with every key in the test's hands. */
#ifndef LATTICE_TEST_RULES_H
#define LATTICE_TEST_RULES_H

#include "bed.h"
#include "lattice/seal.h"
#include "twins.h"

#define SLOT 1234u

struct rules {
    struct lattice_bed *bed; /* not started: it gives the plan, entropy and an arena */
    struct lattice_plan *plan;
    struct twins *twins;
    const struct coa_service *service;
    struct mk_id deployment;
};
/** For cmocka; *state is a struct rules. */
int rules_setup(void **state);
int rules_teardown(void **state);
#define rules_test(f) cmocka_unit_test_setup_teardown(f, rules_setup, rules_teardown)

/** Founds an organism of the plan as that stands now. */
void rules_open(struct rules *r, enum lattice_organism o);
/** Each of these returns the text of the refusal, or "". */
const char *rules_send(struct rules *r, const void *command, const struct mk_exhibit *evidence,
                       size_t n);
/** Sends a command whose variant is a signed record, after signing that. */
const char *rules_sign(struct rules *r, const struct mk_key *by, void *command);
const char *rules_turn_by(struct rules *r, const struct mk_key *by, uint64_t slot, unsigned stage);
/** A majority says it. */
void rules_turn(struct rules *r, uint64_t slot, unsigned stage);
#define assert_taken(call) assert_string_equal(call, "")

/** The following are lent until the test ends. The slot's commit, or NULL. */
const void *rules_item(struct rules *r, unsigned surface, uint64_t slot);
/** A key that follows from the number. */
const struct mk_key *rules_key(struct rules *r, unsigned number);
/** The bytes of a buffer, which is freed. */
struct mk_bytes rules_keep(struct rules *r, struct mk_buf *b);
/** A certified commit of the source, as its index-th. The plan's operator vouches for it. */
struct mk_exhibit rules_commit(struct rules *r, const struct lattice_source *s,
                               const struct mk_evidence_surface *surface, uint64_t index,
                               const void *value);

#endif
