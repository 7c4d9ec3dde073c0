/* test_page_proof.c - what the offline verifier of a range's page accepts. Proofs of real
 * committees are verified in python/tests/test_ranges.py. */
#include "unit.h"

#include "proof_bed.h"

#include <mosaik/archive.h>

static struct proof_bed bed;

static int page_check_bytes(struct mk_bytes bytes, const struct mk_page_rules *rules)
{
    struct mk_arena arena = {0};
    struct mk_proven_page proven;
    const int rv = mk_page_proof_check(&proven, bytes, &bed.by_roster, rules, &arena, NULL);

    assert_true(rv != 0 || proof_bed_page_is_true(&proven));
    mk_arena_done(&arena);
    return rv;
}

static int page_check(const struct mk_page_proof *p, const struct mk_page_rules *rules)
{
    struct mk_buf bytes = {0};
    int rv;

    mk_page_proof_encode(&bytes, p);
    rv = page_check_bytes(mk_buf_bytes(&bytes), rules);
    mk_buf_done(&bytes);
    return rv;
}

static struct mk_range page_from_3_to_9(uint32_t limit)
{
    return (struct mk_range){MK_BYTES("\003", 1), {true, MK_BYTES("\011", 1)}, .limit = limit};
}

static void a_page_needs_its_committee_and_all_its_entries(void **state)
{
    const struct mk_range range = page_from_3_to_9(0);
    const struct mk_page_proof honest = proof_bed_prove_page(&bed, &range, PROOF_EPOCHS);
    struct mk_page_proof p = honest;

    (void)state;
    assert_int_equal(page_check(&p, NULL), 0);
    p.page.entries.n--;
    assert_int_equal(page_check(&p, NULL), MK_ESIGNATURE);
    p = honest;
    p.certificate.signatures.n = 1;
    assert_int_equal(page_check(&p, NULL), MK_ESIGNATURE);
    p = honest;
    p.layout = MK_STR("u8>i8");
    assert_int_equal(page_check(&p, NULL), MK_ESIGNATURE);
    assert_int_equal(page_check(&honest, &(struct mk_page_rules){.surface = &proof_squares}),
                     MK_EREFUSED);
    assert_int_equal(page_check(&honest, &(struct mk_page_rules){.max_age_ms = 1000,
                                                                 .now_ms = PROOF_TIME_MS + 2000}),
                     MK_ESTALE);
}

static int page_check_as(struct mk_range proven, struct mk_range wanted)
{
    const struct mk_page_proof p = proof_bed_prove_page(&bed, &proven, 1);

    return page_check(&p, &(struct mk_page_rules){.range = &wanted});
}

static void the_proof_of_another_range_is_refused(void **state)
{
    const struct mk_range whole = page_from_3_to_9(0);
    struct mk_range others[] = {whole, whole, whole, whole, page_from_3_to_9(2)};

    (void)state;
    others[0].from = MK_BYTES("\004", 1);
    others[1].to.v = MK_BYTES("\010", 1);
    others[2].to.some = false;
    others[3].reverse = true;
    for (size_t i = 0; i < MK_COUNT(others); i++) {
        assert_int_equal(page_check_as(others[i], others[i]), 0);
        assert_int_equal(page_check_as(others[i], whole), MK_EREFUSED);
        assert_int_equal(page_check_as(whole, others[i]), MK_EREFUSED);
    }
    assert_int_equal(page_check_as(page_from_3_to_9(2), page_from_3_to_9(3)), MK_EREFUSED);
    assert_int_equal(page_check_as(page_from_3_to_9(6), whole), 0);
}

static void no_cut_is_accepted_and_no_changed_byte_proves_a_lie(void **state)
{
    const struct mk_range range = page_from_3_to_9(4);
    const struct mk_page_proof p = proof_bed_prove_page(&bed, &range, 1);
    struct mk_buf b = {0};

    (void)state;
    mk_page_proof_encode(&b, &p);
    for (size_t i = 0; i < b.n; i++) {
        assert_int_not_equal(page_check_bytes(MK_BYTES(b.p, i), NULL), 0);
        b.p[i] ^= 1;
        page_check_bytes(mk_buf_bytes(&b), NULL);
        b.p[i] ^= 1;
    }
    mk_buf_done(&b);
}

static void a_saved_answer_shows_only_entries_of_its_page(void **state)
{
    const struct mk_range range = page_from_3_to_9(0);
    const struct mk_page_proof p = proof_bed_prove_page(&bed, &range, 1);
    struct mk_answer_proof answer = {
        mk_answer_proof_Range,
        .u.range = {.certificate = p.certificate, .range = range, .page = p.page, .count = 6}};
    struct mk_surface_spec ordered = proof_squares;
    unsigned members;

    (void)state;
    ordered.kind = MK_SURFACE_ORDERED;
    assert_int_equal(mk_answer_check(&members, &answer, &bed.by_roster, &ordered, NULL), 0);
    answer.u.range.first = UINT32_MAX;
    assert_int_equal(mk_answer_check(&members, &answer, &bed.by_roster, &ordered, NULL),
                     MK_ESIGNATURE);
    answer.u.range.first = 0;
    answer.u.range.count = 5;
    answer.u.range.page.entries.n = 5;
    assert_int_equal(mk_answer_check(&members, &answer, &bed.by_roster, &ordered, NULL),
                     MK_ESIGNATURE);
    answer.u.range.certificate = proof_bed_prove(&bed, 0, 1).certificate;
    assert_int_equal(mk_answer_check(&members, &answer, &bed.by_roster, &proof_squares, NULL),
                     MK_EREFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_needs_its_committee_and_all_its_entries),
        cmocka_unit_test(the_proof_of_another_range_is_refused),
        cmocka_unit_test(no_cut_is_accepted_and_no_changed_byte_proves_a_lie),
        cmocka_unit_test(a_saved_answer_shows_only_entries_of_its_page),
    };
    int failed;

    proof_bed_open(&bed);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    proof_bed_close(&bed);
    return failed;
}
