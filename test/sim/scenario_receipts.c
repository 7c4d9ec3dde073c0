/* The proofs of commands' outcomes (mosaik/receipt.h), from a committee and forged. */
#include "vouching_bed.h"

#include "collections/surface.h"
#include "node/client/history.h"
#include "node/network.h"
#include "state/writes.h"

#include <internal/retry.h>
#include <mosaik/receipt.h>

#define BATCH 6u

static void open_committee(uint64_t seed)
{
    bed_open((struct cluster_options){.seed = seed, .n = 4, .trust = MK_TRUST_MAJORITY});
}

static int execute(struct mk_bytes *ret, struct mk_retry *io, const char *command, uint32_t ms)
{
    struct mk_buf proof = {0};
    const int rv = mk_execute_once_proven_wait(bed_bond(0), NULL, io, &proof, TEXT(command), ms,
                                               &bed.arena, &bed.fault);

    *ret = mk_arena_keep_bytes(&bed.arena, &proof);
    return rv;
}

static struct mk_proven_receipt verified(struct mk_bytes proof)
{
    struct mk_proven_receipt proven;

    assert_succeeds(
        mk_receipt_proof_check(&proven, proof, &bed.reference, NULL, &bed.arena, &bed.fault));
    return proven;
}

static int check(const struct mk_receipt_proof *p, const struct mk_receipt_rules *rules)
{
    struct mk_proven_receipt proven;
    struct mk_buf bytes = {0};

    mk_receipt_proof_encode(&bytes, p);
    return mk_receipt_proof_check(&proven, mk_arena_keep_bytes(&bed.arena, &bytes), &bed.reference,
                                  rules, &bed.arena, &bed.fault);
}

static struct pending {
    struct mk_exec x;
    struct mk_buf proof;
    int status;
    bool is_done;
} batch[BATCH];

static void batch_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                     const struct mk_fault *fault)
{
    struct pending *p = mk_container_of(x, struct pending, x);

    (void)outcome, (void)fault;
    assert_false(p->is_done);
    p->status = status;
    p->is_done = true;
}

/* They go under one signature, so one certificate covers them. Returns the proof of one that has
 * receipts before and after it. */
static struct mk_receipt_proof prove_batch(void)
{
    struct mk_receipt_proof middle = {0};
    uint64_t sum = 0;

    for (unsigned i = 0; i < BATCH; i++) {
        batch[i] = (struct pending){.x.cb = batch_cb};
        assert_succeeds(
            mk_execute_proven(bed_bond(0), &batch[i].x, &batch[i].proof, TEXT("add 1"), BED_MS));
    }
    for (unsigned i = 0; i < BATCH; i++) {
        struct mk_bytes bytes;

        while (!batch[i].is_done)
            world_run(bed.w, 10);
        assert_int_equal(batch[i].status, 0);
        bytes = mk_arena_keep_bytes(&bed.arena, &batch[i].proof);
        sum += bed_number(verified(bytes).answer);
        if (i == BATCH / 2)
            assert_succeeds(mk_receipt_proof_decode(&middle, bytes, &bed.arena, &bed.fault));
    }
    assert_int_equal(sum, BATCH * (BATCH + 1) / 2);
    assert_true(middle.later.n > 0);
    return middle;
}

/* The members certify the proof as it is now, which honest ones would not. */
static void certify(struct mk_receipt_proof *io)
{
    const struct mk_id schema = mk_receipt_schema();
    const struct mk_id hash = mk_receipt_hash(&(struct mk_receipt){
        io->sender, io->barrier, io->session, io->number, io->end_ms, mk_hash(io->command),
        mk_hash(mk_encode_in(&bed.arena, &mk_outcome_type, &io->outcome))});
    struct mk_certificate *c = &io->certificate;
    struct mk_peer_signature *v = mk_arena_take(&bed.arena, bed.c->n * sizeof *v);

    io->later.n = 0;
    c->head.commit = mk_commit_hash(&io->before, c->head.index, &schema, &hash);
    for (unsigned i = 0; i < bed.c->n; i++) {
        v[i].peer = bed.c->peers[i];
        mk_head_sign(&bed.c->keys[i], &c->head, &v[i].signature);
    }
    c->signatures.v = v;
    c->signatures.n = bed.c->n;
}

static void test_an_acceptance_and_a_refusal_are_proven(void **state)
{
    struct mk_proven_receipt r;
    struct mk_bytes proof;

    (void)state;
    open_committee(1);
    bed_keep_writing();
    assert_succeeds(execute(&proof, NULL, "add 1", BED_MS));
    r = verified(proof);
    assert_true(r.status == 0 && mk_bytes_eq(r.command, TEXT("add 1")) &&
                bed_number(r.answer) == 1);
    assert_true(mk_peer_eq(&r.sender, &bed.clients[0].key.peer) && r.signers >= 3 &&
                r.members == 4);
    assert_int_equal(execute(&proof, NULL, "refuse never", BED_MS), MK_EREFUSED);
    r = verified(proof);
    assert_int_equal(r.status, MK_EREFUSED);
    assert_non_null(strstr(r.refusal.text, "never"));
}

static void test_a_proof_holds_only_as_it_was_certified(void **state)
{
    struct mk_receipt_proof good, p;
    struct mk_head *head = &p.certificate.head;
    struct mk_id *later;
    uint8_t *const fields[] = {p.stable_id.b,
                               p.before.b,
                               p.sender.b,
                               (uint8_t *)&p.barrier,
                               (uint8_t *)&p.session,
                               (uint8_t *)&p.number,
                               (uint8_t *)&p.end_ms,
                               (uint8_t *)&p.outcome.status,
                               head->deployment.b,
                               head->surface.b,
                               head->commit.b,
                               head->state.b,
                               (uint8_t *)&head->epoch,
                               (uint8_t *)&head->index,
                               (uint8_t *)&head->time_ms};

    (void)state;
    open_committee(2);
    good = prove_batch();
    for (size_t i = 0; i < MK_COUNT(fields); i++) {
        p = good;
        *fields[i] ^= 1;
        if (check(&p, NULL) == 0)
            fail_msg("the change of field %zu is not noticed", i);
    }
    later = mk_arena_copy(&bed.arena, good.later.v, good.later.n * sizeof *later);
    later->b[0] ^= 1;
    for (size_t i = 0; i < 7; i++) {
        p = good;
        p.command = i == 0 ? TEXT("add 2") : p.command;
        p.outcome.answer = i == 1 ? TEXT("77") : p.outcome.answer;
        p.outcome.rule = i == 2 ? MK_STR("no") : p.outcome.rule;
        p.outcome.commits = i == 3 ? (struct mk_commit_refs){&(struct mk_commit_ref){.index = 1}, 1}
                                   : p.outcome.commits;
        p.later.v = i == 4 ? later : p.later.v;
        p.later.n -= i == 5;
        p.certificate.signatures.n = i == 6 ? 2 : p.certificate.signatures.n;
        assert_int_equal(check(&p, NULL), MK_ESIGNATURE);
    }
}

static void test_what_is_certified_must_be_a_commands_receipt_under_majority_trust(void **state)
{
    struct mk_receipt_proof good, p;

    (void)state;
    open_committee(3);
    good = prove_batch();
    certify(&good);
    assert_succeeds(check(&good, NULL));
    p = good;
    p.barrier = true;
    certify(&p);
    assert_int_equal(check(&p, NULL), MK_EREFUSED);
    p = good;
    p.certificate.head.surface = mk_surface_id(&bed_map, &p.stable_id);
    certify(&p);
    assert_int_equal(check(&p, NULL), MK_ESIGNATURE);
    p = good;
    p.certificate.head.index = 0;
    certify(&p);
    assert_int_equal(check(&p, NULL), MK_ESIGNATURE);
    bed.reference.trust.since = good.certificate.head.epoch + 1;
    assert_int_equal(check(&good, NULL), MK_EREFUSED);
    bed.reference.trust = (struct mk_trust){0};
    assert_int_equal(check(&good, NULL), MK_EREFUSED);
}

static void test_a_verifier_can_demand_the_command_the_sender_and_an_age(void **state)
{
    const struct mk_bytes sent = TEXT("add 1"), other = TEXT("add 2");
    struct mk_receipt_proof p;
    uint64_t then;

    (void)state;
    open_committee(4);
    p = prove_batch();
    then = p.certificate.head.time_ms;
    assert_succeeds(check(&p, &(struct mk_receipt_rules){&sent, &p.sender, 1000, then + 500}));
    assert_int_equal(check(&p, &(struct mk_receipt_rules){.command = &other}), MK_EREFUSED);
    assert_int_equal(check(&p, &(struct mk_receipt_rules){.sender = &bed.c->peers[0]}),
                     MK_EREFUSED);
    assert_int_equal(
        check(&p, &(struct mk_receipt_rules){.max_age_ms = 1000, .now_ms = then + 60000}),
        MK_ESTALE);
}

static void test_retries_give_the_receipt_of_one_application(void **state)
{
    unsigned retries = 0;

    (void)state;
    open_committee(5);
    for (uint32_t n = 1; n <= 20; n++) {
        struct mk_retry attempt = {0};
        struct mk_bytes proof;

        if (execute(&proof, &attempt, "add 1", n) != 0) {
            assert_true(attempt.is_open && proof.n == 0);
            world_run(bed.w, UINT64_C(100) * (n % 2));
            assert_succeeds(execute(&proof, &attempt, "add 1", BED_MS));
            retries++;
        }
        assert_int_equal(bed_number(verified(proof).answer), n);
    }
    assert_true(retries > 1);
}

static void test_proofs_go_on_through_a_roster_change(void **state)
{
    unsigned later = 0;

    (void)state;
    bed_open((struct cluster_options){.seed = 6, .n = 4, .spares = 1, .trust = MK_TRUST_MAJORITY});
    assert_true(cluster_until_certified(bed.c, BED_MS));
    assert_int_equal(cluster_propose(bed.c, 0x1d), 0);
    for (unsigned n = 1; later < 3; n++) {
        struct mk_bytes proof;

        assert_true(n < 1000);
        assert_succeeds(execute(&proof, NULL, "add 1", BED_MS));
        assert_int_equal(bed_number(verified(proof).answer), n);
        later += verified(proof).epoch == 2;
    }
}

static void silent_message_cb(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the callback's signature */
static unsigned silent_accept_cb(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                 char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = silent_message_cb};

    (void)s, (void)first, (void)detail;
    c->cbs = &cbs;
    return 0;
}

static void test_an_outcome_waits_for_the_ancestry_and_survives_the_bond(void **state)
{
    for (unsigned closes = 0; closes < 2; closes++) {
        static struct mk_service silent[4];
        struct pending *p = batch;
        struct mk_query_result r;

        open_committee(8);
        for (unsigned i = 0; i < MK_COUNT(silent); i++) {
            silent[i] = (struct mk_service){MK_HISTORY_PROTO, silent_accept_cb};
            assert_succeeds(mk_net_serve(cluster_group(bed.c, i)->net, &silent[i]));
        }
        *p = (struct pending){.x.cb = batch_cb};
        assert_succeeds(mk_execute_proven(bed_bond(0), &p->x, &p->proof, TEXT("add 1"), BED_MS));
        world_run(bed.w, 1000);
        assert_succeeds(bed_ask(&r, "count 1", MK_QUERY_BY_TRUST, /* with_proof= */ false));
        assert_true(bed_number(r.answer) == 1 && !p->is_done);
        if (closes) {
            mk_bond_close(bed.clients[0].bond);
            bed.clients[0].bond = NULL;
        }
        world_run(bed.w, 5000);
        assert_true(p->is_done && p->status == 0);
        assert_int_equal(bed_number(verified(mk_arena_keep_bytes(&bed.arena, &p->proof)).answer),
                         1);
        assert_succeeds(bed_ask(&r, "count 1", MK_QUERY_BY_TRUST, /* with_proof= */ false));
        assert_int_equal(bed_number(r.answer), 1);
        for (unsigned i = 0; i < MK_COUNT(silent); i++)
            mk_net_unserve(&silent[i]);
        (void)bed_close(state);
    }
}

/* A writer that lies repeats its last number from the default trust with other bytes. */
static int repeat_otherwise(struct mk_bytes *ret, const char *first, int status)
{
    static const char other[] = "set a 1000";
    struct mk_retry attempt = {0};
    struct mk_id sender;

    bed_open((struct cluster_options){.seed = 8, .n = 4});
    assert_int_equal(mk_execute_once_wait(bed_bond(0), NULL, &attempt, TEXT(first),
                                          MK_STEP_CERTIFIED, BED_MS, &bed.arena, &bed.fault),
                     status);
    assert_int_equal(cluster_propose_taking(bed.c, 0xf, MK_TRUST_MAJORITY), 0);
    world_run(bed.w, BED_MS);
    mk_network_close(bed.clients[0].network);
    bed.clients[0] = (struct bed_client){0}; /* so that the next command has another session */
    assert_succeeds(mk_execute_wait(bed_bond(0), NULL, TEXT("set b 1"), MK_STEP_CERTIFIED, BED_MS,
                                    &bed.arena, &bed.fault));
    sender = mk_hash(MK_BYTES(bed.clients[0].key.peer.b, sizeof(struct mk_peer)));
    attempt.digest = mk_derive(&sender, MK_STR(other));
    attempt.is_open = attempt.has_left = true;
    return execute(ret, &attempt, other, BED_MS);
}

static void test_an_outcome_from_the_default_trust_proves_no_command(void **state)
{
    struct mk_proven_receipt proven;
    struct mk_bytes proof;

    assert_succeeds(repeat_otherwise(&proof, "set a 2", 0));
    assert_int_equal(
        mk_receipt_proof_check(&proven, proof, &bed.reference, NULL, &bed.arena, &bed.fault),
        MK_EREFUSED);
    assert_succeeds(execute(&proof, NULL, "set a 3", BED_MS));
    assert_int_equal(verified(proof).status, 0);
    bed_close(state);
    assert_int_equal(repeat_otherwise(&proof, "set a 1", 0), MK_EUNKNOWN); /* it changes nothing */
    assert_int_equal(proof.n, 0);
}

static void test_the_default_trust_sends_nothing(void **state)
{
    struct mk_query_result r;
    struct mk_bytes proof;

    (void)state;
    bed_open((struct cluster_options){.seed = 7, .n = 3});
    assert_int_equal(execute(&proof, NULL, "set a 2", BED_MS), MK_ENOTSUP);
    assert_int_equal(mk_effect_of(MK_ENOTSUP, &bed.fault), MK_EFFECT_NONE);
    assert_int_equal(
        mk_execute_proven(bed_bond(0), &batch[0].x, &batch[0].proof, TEXT("set a 2"), BED_MS),
        MK_ENOTSUP);
    world_run(bed.w, 1000);
    assert_succeeds(bed_ask(&r, "get a", MK_QUERY_BY_TRUST, /* with_proof= */ false));
    assert_true(mk_bytes_eq(r.answer, TEXT("1")));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_an_acceptance_and_a_refusal_are_proven),
        BED_TEST(test_a_proof_holds_only_as_it_was_certified),
        BED_TEST(test_what_is_certified_must_be_a_commands_receipt_under_majority_trust),
        BED_TEST(test_a_verifier_can_demand_the_command_the_sender_and_an_age),
        BED_TEST(test_retries_give_the_receipt_of_one_application),
        BED_TEST(test_proofs_go_on_through_a_roster_change),
        BED_TEST(test_an_outcome_waits_for_the_ancestry_and_survives_the_bond),
        BED_TEST(test_an_outcome_from_the_default_trust_proves_no_command),
        BED_TEST(test_the_default_trust_sends_nothing),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
