/* bed.h - signed commands for the tests of Compute, and the tests that its files contribute. */
#ifndef COMPUTE_TEST_BED_H
#define COMPUTE_TEST_BED_H

#include "unit.h"

#include "compute/client.h"
#include "compute/state.h"

#include <stdlib.h>

extern const struct coa_service compute_service;

/** The module that commands are signed for, and the memory that they are lent from. */
extern struct mk_id bed_module;
extern struct mk_arena bed_arena;

const struct mk_key *bed_key(uint8_t party);
struct mk_bytes bed_encode(const struct mk_type *type, const void *value);
struct compute_command *bed_sign(uint8_t party, struct compute_command command);
struct compute_command *bed_card(uint8_t party, uint64_t cores, uint64_t price, uint64_t now);
/** Of party 0, for one core; each has another nonce. */
struct compute_command *bed_request(uint32_t seconds, uint64_t deadline);
/** Who won a request; 0: nobody. ret may be NULL. */
uint8_t bed_winner(const struct mk_surfaces *s, const struct compute_command *request,
                   struct compute_grant *ret);

void test_clearings_equal_brute_force(void **state);
void test_faults_grant_no_capacity_twice(void **state);
void test_scores_decide_at_clearing(void **state);
void test_a_long_queue_takes_several_rounds(void **state);
void test_a_leader_that_leaves_out_work_is_replaced(void **state);
void test_an_almanac_is_the_clock(void **state);
void test_top_up_leaves_no_gap_and_backs_off(void **state);
void test_top_up_ignores_a_wrong_clock(void **state);
void test_required_needs_cannot_be_left_out(void **state);
void test_under_majority_trust_no_needs_can_be_left_out(void **state);
void test_closing_withdraws_the_request(void **state);
void test_a_dishonest_majority_cannot_swap_the_image(void **state);

#endif
