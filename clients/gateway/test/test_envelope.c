/* test_envelope.c - who can decrypt a private message or file, and what it is bound to. */
#include "unit.h"

#include "gateway/data/envelope.h"

#include <internal/box.h>

static struct mk_key alice, bob, eve;
static struct mk_arena arena;
static const struct mk_id society = {{1}}, salt = {{2}};

static struct workspace_letter test_message(const char *text)
{
    const struct door_envelope e = {society, alice.peer, bob.peer, 7,
                                    mk_str_bytes(mk_str_of(text))};
    struct workspace_letter m = {alice.peer, {true, bob.peer}, 7};

    assert_true(door_envelope_encrypt(&m.act.body, &e, &alice, &salt, &arena));
    return m;
}

static bool test_reads(const struct mk_key *key, struct workspace_letter m)
{
    struct door_envelope e;

    if (!door_envelope_decrypt(&e, &m, &society, key, &arena))
        return false;
    assert_true(mk_str_is(mk_bytes_str(e.text), "yes"));
    return true;
}

static void test_a_copied_body_is_unreadable(void **state)
{
    const struct workspace_letter m = test_message("yes");
    struct door_envelope e;

    (void)state;
    assert_true(test_reads(&alice, m) && test_reads(&bob, m));
    assert_false(test_reads(&eve, m));
    assert_false(
        test_reads(&eve, (struct workspace_letter){alice.peer, {true, eve.peer}, 7, m.act}));
    assert_false(test_reads(&bob, (struct workspace_letter){eve.peer, m.to, 7, m.act}));
    assert_false(
        test_reads(&alice, (struct workspace_letter){bob.peer, {true, alice.peer}, 7, m.act}));
    assert_false(test_reads(&bob, (struct workspace_letter){alice.peer, m.to, 8, m.act}));
    assert_false(door_envelope_decrypt(&e, &m, &salt, &bob, &arena));
}

static void test_a_damaged_body_is_unreadable(void **state)
{
    struct workspace_letter m = test_message("yes");
    const struct mk_bytes whole = m.act.body;

    (void)state;
    for (size_t i = 0; i < whole.n; i++) {
        uint8_t *changed = mk_arena_copy(&arena, whole.p, whole.n);

        changed[i] = changed[i] == 'A' ? 'Q' : 'A';
        m.act.body = MK_BYTES(changed, whole.n);
        assert_false(test_reads(&bob, m));
        m.act.body = MK_BYTES(whole.p, i);
        assert_false(test_reads(&bob, m));
    }
}

static void test_only_a_retry_repeats_a_nonce(void **state)
{
    const struct mk_bytes yes = test_message("yes").act.body, no = test_message("no").act.body;

    (void)state;
    assert_true(mk_bytes_eq(yes, test_message("yes").act.body));
    assert_memory_not_equal(yes.p, no.p, sizeof DOOR_ENVELOPE_NOTICE + MK_PEER_BOX_NONCE);
    assert_int_equal(yes.n, no.n);
}

static void test_weak_keys_are_refused(void **state)
{
    struct mk_bytes body;

    (void)state;
    for (uint8_t y = 0; y < 2; y++)
        assert_false(door_envelope_encrypt(&body, &(struct door_envelope){.to = {{y}}}, &alice,
                                           &salt, &arena));
}

static void test_a_file_has_one_key_and_name(void **state)
{
    struct mk_buf file = {0}, empty = {0}, plain = {0};
    struct door_file_key k, other;

    (void)state;
    mk_buf_put_str(&file, "content");
    k = door_file_encrypt(&file, MK_STR("a.txt"), &alice, &salt);
    other = door_file_encrypt(&empty, k.name, &alice, &salt);
    assert_true(door_file_decrypt(&plain, &other, mk_buf_bytes(&empty)));
    assert_false(door_file_key_fits(&other, mk_buf_bytes(&file)));
    assert_false(door_file_decrypt(
        &plain, &(struct door_file_key){k.artifact, k.key, MK_STR("a.sh")}, mk_buf_bytes(&file)));
    for (size_t i = 0; i < file.n; i++) {
        assert_false(door_file_decrypt(&plain, &k, MK_BYTES(file.p, i)));
        file.p[i] ^= 1;
        assert_false(door_file_decrypt(&plain, &k, mk_buf_bytes(&file)));
        file.p[i] ^= 1;
    }
    assert_true(door_file_decrypt(&plain, &k, mk_buf_bytes(&file)));
    assert_string_equal(mk_buf_text(&plain), "content");
    mk_buf_done(&file);
    mk_buf_done(&empty);
    mk_buf_done(&plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_copied_body_is_unreadable),
        cmocka_unit_test(test_a_damaged_body_is_unreadable),
        cmocka_unit_test(test_only_a_retry_repeats_a_nonce),
        cmocka_unit_test(test_weak_keys_are_refused),
        cmocka_unit_test(test_a_file_has_one_key_and_name),
    };
    int failed;

    mk_key_from_seed(&alice, (const uint8_t[32]){1});
    mk_key_from_seed(&bob, (const uint8_t[32]){2});
    mk_key_from_seed(&eve, (const uint8_t[32]){3});
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    mk_arena_done(&arena);
    return failed;
}
