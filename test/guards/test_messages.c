/* test_messages.c - forged commands and messages that services must refuse. */
#include "signers.h"

#include "broker/prompt.h"
#include "chronicle/audit.h"
#include "chronicle/log.h"
#include "signer/wire.h"
#include "state/handover.h"
#include "state/state.h"
#include "threshold/threshold.h"
#include "twins.h"

#include <mosaik/deployment.h>

extern const struct coa_service chronicle_service;

static struct mk_fault fault;

/* The rule of a refusal is left in `fault`. */
static int messages_send(struct twins *t, const struct mk_type *type, const void *command)
{
    const int rv = twins_send(t, &t->members[0], type, command);

    return rv == 0 ? 0 : mk_fault(&fault, rv, "%.*s", (int)t->outcome.rule.n, t->outcome.rule.p);
}

static void test_a_signer_cannot_speak_for_another(void **state)
{
    struct twins *t = twins_open(&signer_service, NULL);
    struct signer_command c = {signer_command_Word, .u.word = {t->members[1].peer, 1}};
    struct signer_signed_word *w = &c.u.word;

    (void)state;
    twins_advance(t, 1000);
    w->word =
        (struct signer_word){signer_word_Attest, .u.attest = {1, UINT64_MAX, {t->members[2].peer}}};
    w->signature = signer_sign_numbered(&t->members[0], SIGNER_TAG_WORD, &t->roster.deployment, 1,
                                        &signer_word_type, &w->word);
    assert_refused(messages_send(t, &signer_command_type, &c), fault, "signature:");
    w->peer = t->members[0].peer;
    assert_int_equal(messages_send(t, &signer_command_type, &c), 0);
    assert_true(twins_close(t));
}

static void test_a_chronicle_records_only_certified_roster_changes(void **state)
{
    struct twins *t = twins_open(&chronicle_service, NULL);
    struct mk_logged entry = {mk_logged_Propose, .u.propose = {signers_next(&t->roster)}};
    struct chronicle_command c = {chronicle_command_Rotate};
    struct mk_buf message = {0};

    (void)state;
    twins_advance(t, 1000);
    entry.u.propose.roster.peers.n = 2;
    mk_proposal_message(&message, &entry.u.propose.roster);
    entry.u.propose.signatures = signers_sign(t->members, 0x3, mk_buf_bytes(&message));
    mk_buf_done(&message);
    twins_apply(t, &entry);

    c.u.rotate = (struct mk_roster_change){entry.u.propose.roster};
    signers_sign_change(&c.u.rotate, t->members, 0x1);
    assert_refused(messages_send(t, &chronicle_command_type, &c), fault, "1 signatures");
    signers_sign_change(&c.u.rotate, t->members, 0x3);
    assert_int_equal(messages_send(t, &chronicle_command_type, &c), 0);
    assert_true(twins_close(t));
}

/* `signed_text` is followed by a well-formed signature line of nobody, and then by `rest`. */
static int messages_check_checkpoint(const char *signed_text, const char *rest)
{
    const char *note =
        mk_arena_printf(&signers_arena, "%s\n\u2014 nobody AAAAAAAA\n%s", signed_text, rest);
    const struct mk_roster roster = signers_roster(3);

    return chronicle_checkpoint_check(mk_str_of(note), &roster, &(struct chronicle_committee){0},
                                      (struct mk_proof_chain){0}, &fault);
}

static void test_a_checkpoint_is_a_note_of_this_log(void **state)
{
    const char *foreign = "other\n1\nAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n";

    (void)state;
    assert_refused(messages_check_checkpoint(foreign, ""), fault, "another log");
    assert_refused(messages_check_checkpoint(foreign, "unsigned\n"), fault, "signature line");
}

/* A dealer could otherwise send a box that its recipient cannot open, and pass the audit. */
static void test_a_box_is_audited_only_with_the_key_that_it_names(void **state)
{
    const uint8_t secret[32] = {1, 1}, used[32] = {2, 2}, other[32] = {3, 3};
    struct threshold_box b = {"test"};

    (void)state;
    mk_x25519(b.kex.b, secret, NULL);
    for (int honest = 0; honest <= 1; honest++) {
        const int expected = honest ? 0 : MK_ESIGNATURE;
        struct mk_buf box = {0}, plain = {0};
        struct mk_b32 shared, named;
        struct mk_id key;

        mk_x25519(shared.b, used, b.kex.b);
        mk_x25519(named.b, honest ? used : other, NULL);
        key = mk_tagged(b.tag, THRESHOLD_PARTS(MK_ID_BYTES(&shared), MK_ID_BYTES(&named),
                                               MK_ID_BYTES(&b.kex), MK_ID_BYTES(&b.context)));
        mk_buf_put(&box, named.b, sizeof named.b);
        mk_seal(&box, key.b, MK_BYTES(NULL, 0), MK_BYTES("share", 5));
        assert_int_equal(threshold_box_open(&b, &plain, secret, mk_buf_bytes(&box)), expected);
        assert_int_equal(threshold_box_audit(&b, &plain, used, mk_buf_bytes(&box)), expected);
        for (size_t n = 0; n < box.n; n++)
            assert_int_equal(threshold_box_open(&b, &plain, secret, MK_BYTES(box.p, n)),
                             MK_ESIGNATURE);
        mk_buf_done(&box);
        mk_buf_done(&plain);
    }
}

/* Seals the text "a" under the ephemeral public key `e`, and has the worker open it. */
static int messages_open_prompt(struct mk_b32 e)
{
    const uint8_t secret[32] = {1, 1};
    const struct mk_id k = {{3}};
    struct mk_buf keys = {0}, body = {0}, text = {0};
    struct broker_channel channel = {0};
    struct mk_b32 worker, shared = {{0}};
    struct broker_prompt prompt;
    struct mk_id key;
    int rv;

    mk_x25519(worker.b, secret, NULL);
    mk_x25519(shared.b, secret, e.b);
    key = mk_tagged("broker-key",
                    THRESHOLD_PARTS(MK_ID_BYTES(&shared), MK_ID_BYTES(&e), MK_ID_BYTES(&worker)));
    mk_seal(&keys, key.b, MK_BYTES(NULL, 0), MK_ID_BYTES(&k));
    key = mk_tagged("broker-body", THRESHOLD_PARTS(MK_ID_BYTES(&k)));
    mk_seal(&body, key.b, MK_BYTES(NULL, 0), MK_BYTES("\1\0a", 3));
    prompt = (struct broker_prompt){
        .e = e, .keys = {(const struct mk_b48 *)keys.p, 1}, .body = mk_buf_bytes(&body)};
    rv = broker_prompt_open(&prompt, &text, &channel, 0, secret);
    mk_buf_done(&keys);
    mk_buf_done(&body);
    mk_buf_done(&text);
    return rv;
}

/* Its shared secret is zero, so anybody could read the answer. */
static void test_a_prompt_under_a_key_of_small_order_is_not_opened(void **state)
{
    (void)state;
    assert_int_equal(messages_open_prompt((struct mk_b32){{9}}), 0);
    assert_int_equal(messages_open_prompt((struct mk_b32){{0}}), MK_ESIGNATURE);
}

static void test_a_handover_needs_the_signatures_of_both_operators(void **state)
{
    struct twins *t = twins_open(&chronicle_service, NULL);
    const struct mk_id stable_id = t->example.start.stable_id;
    struct mk_handover good = {
        mk_handover_statement(&stable_id, &t->stranger.peer),
        {stable_id, t->roster.deployment, .version = 1, .roster = t->roster}};
    struct mk_handover wrong[4];

    (void)state;
    mk_deployment_sign(&good.statement, &t->operator_);
    mk_deployment_sign(&good.successor, &t->stranger);
    wrong[0] = wrong[1] = wrong[2] = wrong[3] = good;
    wrong[0].statement.signature = good.successor.signature;
    wrong[1].successor.signature = good.statement.signature;
    mk_deployment_sign(&wrong[2].successor, &t->members[0]);
    wrong[3].statement = mk_handover_statement(&MK_ZERO_ID, &t->stranger.peer);
    mk_deployment_sign(&wrong[3].statement, &t->operator_);
    assert_int_equal(mk_handover_check(t->plain, &good, &fault), 0);
    for (size_t i = 0; i < MK_COUNT(wrong); i++)
        assert_refused(mk_handover_check(t->plain, &wrong[i], &fault), fault, "both keys");
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_signer_cannot_speak_for_another),
        cmocka_unit_test(test_a_chronicle_records_only_certified_roster_changes),
        cmocka_unit_test(test_a_checkpoint_is_a_note_of_this_log),
        cmocka_unit_test(test_a_box_is_audited_only_with_the_key_that_it_names),
        cmocka_unit_test(test_a_prompt_under_a_key_of_small_order_is_not_opened),
        cmocka_unit_test(test_a_handover_needs_the_signatures_of_both_operators),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
