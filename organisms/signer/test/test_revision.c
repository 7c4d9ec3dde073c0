/* test_revision.c - the provider market at revision 0, and on the step to revision 1. */
#include "twins.h"
#include "unit.h"

#include "compute/card.h"
#include "signer/wire.h"

static int list(struct twins *t, const struct mk_peer *peer, bool names_successor)
{
    struct signer_command c = {
        signer_command_Card, .u.card = {*peer, t->stranger.peer, MK_STR("n9:7000"),
                                        .refreshed_ms = t->now_ms, .successor = {names_successor}}};

    mk_sign_value(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &t->roster.deployment,
                  &t->stranger);
    return twins_send(t, &t->stranger, &signer_command_type, &c);
}

static bool is_listed(struct twins *t, const struct mk_peer *peer)
{
    const struct mk_id id = signer_provider_id(peer);
    struct mk_bytes value;

    return mk_map_get(twins_surfaces(t), SIGNER_PROVIDERS, MK_ID_BYTES(&id), &value) == 0;
}

static int attest(struct twins *t)
{
    struct signer_signed_word w = {
        t->members[0].peer, 1,
        .word = {signer_word_Attest, .u.attest = {1, UINT64_MAX, {t->members[1].peer}}}};

    w.signature = signer_sign_numbered(&t->members[0], SIGNER_TAG_WORD, &t->roster.deployment,
                                       w.number, &signer_word_type, &w.word);
    return twins_send(t, &t->members[0], &signer_command_type,
                      &(struct signer_command){signer_command_Word, .u.word = w});
}

static void test_a_strangers_successor_goes_and_quotes_begin(void **state)
{
    struct twins *t = twins_open_unrevised(&signer_service, NULL);

    (void)state;
    twins_advance(t, 1000);
    assert_int_equal(list(t, &t->members[0].peer, /* names_successor= */ true), 0);
    assert_int_equal(list(t, &t->members[1].peer, /* names_successor= */ false), 0);
    assert_int_equal(attest(t), MK_EREFUSED);
    twins_revise(t);
    assert_false(is_listed(t, &t->members[0].peer));
    assert_true(is_listed(t, &t->members[1].peer));
    assert_int_equal(list(t, &t->members[0].peer, /* names_successor= */ true), MK_EREFUSED);
    assert_int_equal(attest(t), 0);
    assert_int_equal(mk_surface_index(twins_surfaces(t), SIGNER_QUOTES), 1);
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_strangers_successor_goes_and_quotes_begin)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
