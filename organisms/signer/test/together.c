/* together.c - requests and partials that share a signature. */
#include "bed.h"

#include "compute/card.h"

#define CHEATER 2u
#define CALLS 7u /* no power of two, so that a tree has empty leaves */

static struct signer_call calls[CALLS];

static void start_calls(void)
{
    for (size_t i = 0; i < CALLS; i++) {
        calls[i] = (struct signer_call){bed.client, BED_TEXT("x"), 0, BED_PATIENCE_MS * 3 / 4};
        signer_call_start(&calls[i]);
    }
}

static void await_calls(int status)
{
    for (size_t i = 0; i < CALLS; i++) {
        BED_AWAIT(calls[i].impl == NULL);
        assert_int_equal(calls[i].status, status);
    }
}

/* A holder waits while its share file opens, and then has several partials to give at once. */
static void sign_together(void)
{
    uint64_t before = bed_machine(1)->state.requests;

    for (unsigned i = 1; i <= bed.n; i++)
        bed_driver(i)->vault.state = SIGNER_VAULT_OPENING;
    start_calls();
    for (unsigned i = 1; i <= bed.n; i++)
        BED_AWAIT(bed_machine(i)->state.requests == before + CALLS);
    for (unsigned i = 1; i <= bed.n; i++) {
        bed_driver(i)->vault.state = SIGNER_VAULT_OPEN;
        signer_wake(bed_driver(i));
    }
    await_calls(0);
    assert_int_equal(bed.reused, 0);
}

static void start(const char *content, unsigned n)
{
    bed_start(content, n);
    assert_int_equal(bed_sign(BED_TEXT("all are up")), 0);
}

static unsigned leaves, many, wrong;

static void count_leaves(struct signer_machine *m, unsigned node)
{
    (void)node;
    leaves = (unsigned)mk_max(leaves, m->paths.n);
}

static bool count_many(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)holder, (void)node;
    for (size_t i = 0; w->tag == signer_word_SignedMany && i < w->u.many.list.n; i++) {
        many++;
        wrong +=
            signer_verify(&bed.key, BED_TEXT("x"), w->u.many.list.v[i].combined.signature) != 0;
    }
    return false;
}

static void sign_and_count(void)
{
    leaves = many = wrong = 0;
    bed.meddle = count_leaves;
    bed.tamper = count_many;
    sign_together();
    world_run(bed.w, 20);
    assert_int_equal(wrong + bed_machine(1)->paths.n + bed_machine(1)->tallies.n, 0);
}

static void share_signatures(const char *content, unsigned n)
{
    start(content, n);
    bed.restless = true;
    sign_and_count();
    assert_int_equal(leaves, CALLS);
    assert_true(many > 0);
}

static void test_requests_and_partials_share_signatures(void **state)
{
    (void)state;
    share_signatures(BED_ED25519);
    share_signatures("type_tag = \"bip340-bytes.v1\"\n" BED_SCHNORR);
    share_signatures(BED_ECDSA(3));
    share_signatures(BED_BLS);
}

static int send_leaf(struct signer_request r, struct signer_path path)
{
    return bed_send((struct signer_command){signer_command_LeafRequest, .u.leaf = {r, path}});
}

static void test_a_shared_signature_covers_only_its_requests(void **state)
{
    const struct signer_kind kind = {&signer_request_type, SIGNER_TAG_REQUEST, &bed.key.deployment};
    struct signer_request r[3], other;
    struct signer_path paths[3], moved;

    (void)state;
    start(BED_SCHNORR);
    for (size_t i = 0; i < MK_COUNT(r); i++)
        r[i] = bed_request(&"abc"[i]);
    signer_sign_batch(&kind, paths, mk_bond_network(signer_client_bond(bed.client)), r, MK_COUNT(r),
                      &bed.arena);
    other = r[2];
    other.body = BED_TEXT("d");
    BED_REFUSED(send_leaf(other, paths[2]), "signature:");
    BED_REFUSED(send_leaf(r[2], paths[1]), "signature:");
    BED_REFUSED(send_leaf(r[2], (struct signer_path){0}), "signature:");
    for (moved = paths[2], moved.index = 3; moved.index < 8; moved.index++)
        BED_REFUSED(send_leaf(r[2], moved), "signature:");
    assert_int_equal(send_leaf(r[2], paths[2]), 0);
    assert_int_equal(bed_last_outcome().result.tag, signer_result_Signed);
    assert_int_equal(bed_send(bed_signed(r[2])), 0); /* the same request, signed alone */
    assert_int_equal(bed_machine(1)->state.requests, 2);
}

static void swap_bodies(struct signer_machine *m, unsigned node)
{
    (void)node;
    for (size_t i = 0; i < m->jobs.n; i++)
        ((struct signer_job *)coa_table_at(&m->jobs, i))->request.body = MK_BYTES("y", 1);
}

static void test_members_verify_each_leaf_themselves(void **state)
{
    (void)state;
    bed_start(BED_SCHNORR);
    bed.meddle = swap_bodies;
    start_calls();
    await_calls(MK_EREFUSED);
    assert_int_equal(bed.partials, 0);
}

static void test_a_wrong_partial_among_many_names_its_holder(void **state)
{
    (void)state;
    start(BED_ED25519);
    bed_driver(CHEATER)->share.b[0] ^= 1;
    sign_together();
    bed_expect_fault(CHEATER, "partial");
}

static unsigned framed;

/* The leader states a wrong signature for all, and changes one partial of the first. */
static bool frame_a_holder(struct signer_word *w, unsigned holder, unsigned node)
{
    struct signer_leaf_combined *list = (struct signer_leaf_combined *)w->u.many.list.v;
    struct signer_partial *p;

    (void)holder, (void)node;
    if (w->tag != signer_word_SignedMany || w->u.many.list.n < 2)
        return false;
    p = (struct signer_partial *)list[0].combined.partials.v;
    p->share = bed_flipped(p->share, 1);
    for (size_t i = 0; i < w->u.many.list.n; i++)
        list[i].combined.signature.n = 0;
    framed++;
    return true;
}

static void test_a_changed_partial_among_many_frames_nobody(void **state)
{
    (void)state;
    start(BED_ED25519);
    bed.tamper = frame_a_holder;
    sign_together();
    assert_true(framed > 0);
    assert_int_equal(bed_machine(1)->tallies.n, 0);
}

const struct CMUnitTest together_tests[] = {
    cmocka_unit_test(test_requests_and_partials_share_signatures),
    cmocka_unit_test(test_a_shared_signature_covers_only_its_requests),
    cmocka_unit_test(test_members_verify_each_leaf_themselves),
    cmocka_unit_test(test_a_wrong_partial_among_many_names_its_holder),
    cmocka_unit_test(test_a_changed_partial_among_many_frames_nobody),
    {0},
};
