/* test_records.c - signed records that are verified without a running member. */
#include "signers.h"

#include "collections/hosts.h"
#include "collections/surface.h"
#include "compute/shuffled.h"
#include "node/proof/ancestry.h"
#include "node/proof/tombstone.h"
#include "proof_bed.h"
#include "verifier/verifier.h"

#include <internal/ancestry.h>
#include <mosaik/conflict.h>
#include <mosaik/ticket.h>

static struct mk_fault fault;

static bool is_followed(const struct mk_tombstone *t)
{
    return mk_tombstones_follow((struct mk_tombstones){t, 1}, &t->first, &(struct mk_trust){0}) ==
           t;
}

static void test_a_tombstone_has_certified_changes_and_a_certified_marker(void **state)
{
    struct mk_last_head last = {0};
    struct mk_tombstone t = {signers_roster(3), .heads = {&last, 1}};
    struct mk_roster_change change = {signers_next(&t.first)};
    const struct mk_id digest = mk_marker_digest();
    const struct mk_id marker =
        mk_hash(mk_encode_in(&signers_arena, &mk_retirement_marker_type, &t.marker));
    const struct mk_head head = {t.first.deployment, 2, .index = 1,
                                 .commit = mk_commit_hash(&last.before, 1, &digest, &marker)};

    (void)state;
    t.changes = (struct mk_carry_changes){&change, 1};
    last.certificate = signers_certify(&head);
    signers_sign_change(&change, signers_keys, 0x1);
    assert_false(is_followed(&t));
    signers_sign_change(&change, signers_keys, 0x3);
    assert_true(is_followed(&t));
    last.certificate.signatures.n = 1;
    assert_false(is_followed(&t));
    last.certificate.signatures.n = 2;
    t.marker.replacement.some = true;
    assert_false(is_followed(&t));
}

static void test_a_tombstone_leads_only_to_a_roster_whose_majority_stayed(void **state)
{
    struct mk_roster_change change = {0};
    struct mk_tombstone t = {signers_roster(3), {&change, 1}};
    const struct mk_roster successor = {{{10}}, 1, .peers = t.first.peers};

    (void)state;
    t.marker.replacement.some = t.marker.replacement.v.deployment.some = true;
    t.marker.replacement.v.deployment.v = successor.deployment;
    change.roster = signers_next(&t.first);
    change.roster.peers.v = signers_peers + 1;
    assert_true(mk_tombstone_leads_to(&t, &successor));
    change.roster.peers.v = signers_peers + 2;
    assert_false(mk_tombstone_leads_to(&t, &successor));
}

static void test_each_step_of_an_ancestry_has_a_certificate(void **state)
{
    const struct mk_roster roster = signers_roster(3);
    const struct mk_carry_step step = {{{1}}};
    struct mk_ancestors a = {{true, roster}, {&step, 1}};
    const struct mk_bytes pc = mk_encode_in(&signers_arena, &mk_ancestors_type, &a);

    (void)state;
    assert_refused(mk_ancestry_read(&a, pc, &roster, &(struct mk_trust){0}, &signers_arena, &fault),
                   fault, "no certificate");
}

static void test_half_of_the_known_hosts_confirm_a_roster(void **state)
{
    const struct mk_roster roster = signers_roster(3);
    const struct mk_reader_hosts hosts =
        mk_reader_hosts_of((struct mk_peers){signers_peers + 1, 4});
    struct mk_roster_change change = {signers_next(&roster)};

    (void)state;
    for (int enough = 0; enough <= 1; enough++) {
        struct mk_reader_memory *m = mk_reader_memory_new(&roster);

        mk_reader_require_hosts(m, &hosts);
        signers_sign_change(&change, signers_keys, enough ? 0x6 : 0x3);
        assert_int_equal(mk_reader_learn(m, &change, NULL), 0);
        assert_int_equal(mk_reader_is_confirmed(m), enough);
        mk_reader_memory_free(m);
    }
}

static void test_only_a_certified_proof_is_anchored(void **state)
{
    const struct mk_reference anchor = {.has_version0 = true, .roster = signers_roster(3)};
    struct mk_proof p = {.certificate =
                             signers_certify(&(struct mk_head){anchor.roster.deployment, 1})};

    (void)state;
    assert_true(mk_proof_is_anchored(&p, &anchor));
    p.certificate.signatures.n = 1;
    assert_false(mk_proof_is_anchored(&p, &anchor));
}

static void test_carried_state_names_the_deployment_that_signed_it(void **state)
{
    const struct mk_roster last = signers_roster(3);
    const struct mk_carried c = {{.from = {{10}}, .last_roster = mk_roster_id(&last)}};

    (void)state;
    assert_refused(mk_carried_follows(&c, &last, &(struct mk_trust){0}, &fault), fault,
                   "not of the newest roster");
}

static void test_a_shuffled_request_has_its_requesters_signature(void **state)
{
    struct compute_submit_limits s = {.submit.request.requester_key = signers_peers[1]}, read;
    const struct mk_id module = {{1}};

    (void)state;
    for (unsigned by = 0; by <= 1; by++) {
        struct mk_buf message = {0};

        mk_sign_value(&compute_submit_limits_type, &s, COMPUTE_LIMITS_TAG, &module,
                      &signers_keys[by]);
        compute_shuffled_put(&message, &s, &module);
        assert_int_equal(
            compute_shuffled_read(&read, mk_buf_bytes(&message), &module, &signers_arena), by == 1);
        mk_buf_done(&message);
    }
}

static void test_a_listed_writer_is_not_a_host(void **state)
{
    const struct mk_acl_clause listed = {mk_acl_clause_Listed,
                                         .u.listed.peers = {signers_peers, 1}};
    const struct mk_acl_composition acl = {{&listed, 1}};
    struct mk_verdict v;

    (void)state;
    mk_gate_judge(&(struct mk_gate){&acl}, &v, &(struct mk_bearer){signers_peers[0]},
                  MK_SCOPE_COMMITTEE, 0);
    assert_false(v.admitted);
    assert_non_null(strstr(v.reason, "not a host"));
}

static struct mk_bytes file_of(const struct mk_proof *p)
{
    struct mk_buf file = {0};

    mk_proof_encode(&file, p);
    return mk_arena_keep_bytes(&signers_arena, &file);
}

static int inquire(const struct mk_proof *p, const struct mk_reference *anchor)
{
    struct mk_inquiry *q = mk_inquiry_new();
    struct mk_conflict conflict;
    int rv;

    assert_int_equal(mk_inquiry_add(q, file_of(p), NULL), 0);
    rv = mk_inquiry_judge(q, &conflict, anchor, &fault);
    mk_inquiry_free(q);
    return rv;
}

static void test_an_inquiry_takes_its_roster_only_from_the_operator(void **state)
{
    struct proof_bed b;
    struct mk_proof p;

    (void)state;
    proof_bed_open(&b);
    p = proof_bed_prove(&b, 1, 1);
    p.record = (struct mk_opt_deployment){true, b.record};
    assert_int_equal(inquire(&p, &b.by_operator), 0);
    mk_deployment_sign(&p.record.v, &b.members[0]);
    assert_refused(inquire(&p, &b.by_operator), fault, "names no committee");
    p.record.v.operator = b.operator_.peer;
    assert_refused(inquire(&p, &b.by_operator), fault, "names no committee");
    proof_bed_close(&b);
}

static void test_an_answers_entry_is_in_the_certified_map(void **state)
{
    struct mk_answer_proof answer = {mk_answer_proof_Entries};
    struct mk_page_entry entry;
    struct proof_bed b;
    struct mk_proof p;
    unsigned members;

    (void)state;
    proof_bed_open(&b);
    p = proof_bed_prove(&b, 1, 1);
    entry = (struct mk_page_entry){p.key, p.stored, p.path};
    answer.u.entries = (struct mk_answer_entries){p.stable_id, .certificate = p.certificate,
                                                  .entries = {&entry, 1}};
    assert_int_equal(mk_answer_check(&members, &answer, &b.by_roster, &proof_squares, NULL), 0);
    entry.value.v = MK_BYTES("x", 1);
    assert_int_equal(mk_answer_check(&members, &answer, &b.by_roster, &proof_squares, NULL),
                     MK_ESIGNATURE);
    proof_bed_close(&b);
}

static int verify(const struct mk_deployment *d, struct mk_bytes proof)
{
    const struct coa_trust_anchor anchor = {MK_STR("b"), d->stable_id,
                                            .founding = {true, {d->content_hash, d->roster}}};
    const struct verifier_trust trust = {MK_STR("a"), .anchors = {&anchor, 1}};
    const struct mk_id fingerprint = verifier_trust_fingerprint(&trust);
    struct mk_buf file = {0};
    json_t *verdict;
    int rv = 0;

    verifier_trust_write(&file, &trust);
    verdict = verifier_check(proof, mk_buf_bytes(&file), mk_str_of(MK_HEX(&fingerprint)));
    if (!json_is_true(json_object_get(verdict, "valid")))
        rv = mk_fault(&fault, MK_EREFUSED, "%s", web_get_str(verdict, "reason").p);
    json_decref(verdict);
    mk_buf_done(&file);
    return rv;
}

static struct mk_bytes file_of_page(const struct mk_page_proof *p)
{
    struct mk_buf file = {0};

    mk_page_proof_encode(&file, p);
    return mk_arena_keep_bytes(&signers_arena, &file);
}

static void test_the_verifier_needs_a_quorum_for_a_look_up_and_a_page(void **state)
{
    struct mk_page_proof page;
    struct proof_bed b;
    struct mk_proof p;

    (void)state;
    proof_bed_open(&b);
    p = proof_bed_prove(&b, 1, 1);
    page = proof_bed_prove_page(&b, &(struct mk_range){.limit = 3}, 1);
    assert_int_equal(verify(&b.record, file_of(&p)), 0);
    assert_int_equal(verify(&b.record, file_of_page(&page)), 0);
    p.certificate.signatures.n = page.certificate.signatures.n = 1;
    assert_refused(verify(&b.record, file_of(&p)), fault, "1 signatures");
    assert_refused(verify(&b.record, file_of_page(&page)), fault, "1 signatures");
    proof_bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_tombstone_has_certified_changes_and_a_certified_marker),
        cmocka_unit_test(test_a_tombstone_leads_only_to_a_roster_whose_majority_stayed),
        cmocka_unit_test(test_each_step_of_an_ancestry_has_a_certificate),
        cmocka_unit_test(test_half_of_the_known_hosts_confirm_a_roster),
        cmocka_unit_test(test_only_a_certified_proof_is_anchored),
        cmocka_unit_test(test_carried_state_names_the_deployment_that_signed_it),
        cmocka_unit_test(test_a_shuffled_request_has_its_requesters_signature),
        cmocka_unit_test(test_a_listed_writer_is_not_a_host),
        cmocka_unit_test(test_an_inquiry_takes_its_roster_only_from_the_operator),
        cmocka_unit_test(test_an_answers_entry_is_in_the_certified_map),
        cmocka_unit_test(test_the_verifier_needs_a_quorum_for_a_look_up_and_a_page),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
