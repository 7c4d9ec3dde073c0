/* test_cause.c - the cause of a fault (mosaik/cause.h), and that of an older peer's text. */
#include <internal/cause.h>
#include <internal/growth.h>
#include <internal/outcome.h>
#include <mosaik/values.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define ACL_TEXT "clause 0 PeerList: the peer is not listed"
#define CARRIED_TEXT "retired, replacement with the same state"

static void assert_words(const struct mk_fault *f, const char *expected)
{
    assert_true(mk_str_is(mk_fault_words(f), expected));
}

/* Bindings of earlier releases pass an array of this size. */
static void test_a_fault_keeps_its_layout(void **state)
{
    (void)state;
    assert_int_equal(sizeof(struct mk_fault), 400);
    assert_int_equal(_Alignof(struct mk_fault), 1);
}

static void test_the_code_decides_without_a_cause(void **state)
{
    struct mk_fault f;

    (void)state;
    memset(&f, 'x', sizeof f);
    mk_fault(&f, 0, ACL_TEXT);
    assert_int_equal(mk_cause_of(MK_EREFUSED, &f), MK_CAUSE_REFUSED);
    assert_int_equal(mk_cause_of(MK_ETIMEDOUT, NULL), MK_CAUSE_TIMEOUT);
    assert_int_equal(mk_cause_of(-1000, NULL), MK_CAUSE_OTHER);
    assert_int_equal(mk_effect_of(MK_EREFUSED, NULL), MK_EFFECT_NONE);
    assert_int_equal(mk_effect_of(MK_EUNKNOWN, NULL), MK_EFFECT_UNKNOWN);
    assert_int_equal(mk_effect_of(0, NULL), MK_EFFECT_APPLIED);
    assert_words(&f, "");
}

static void test_words_outlast_prefixes_and_advice(void **state)
{
    struct mk_fault inner, outer;

    (void)state;
    mk_fault_for(&inner, MK_EREFUSED, MK_CAUSE_RULE, ACL_TEXT);
    mk_fault_from(&outer, MK_EREFUSED, &inner, "shop: %s; try later", inner.text);
    mk_fault_from(&outer, MK_EREFUSED, &outer, "call: %s", outer.text);
    assert_string_equal(outer.text, "call: shop: " ACL_TEXT "; try later");
    assert_int_equal(mk_cause_of(MK_EREFUSED, &outer), MK_CAUSE_RULE);
    assert_words(&outer, ACL_TEXT);
    mk_fault_from(&outer, MK_EREFUSED, &inner, "%.8s", inner.text);
    assert_words(&outer, "");
}

static void test_another_text_has_no_cause(void **state)
{
    struct mk_fault f;

    (void)state;
    mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_NO_ROOM, "first");
    (void)snprintf(f.text, sizeof f.text, "other");
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NONE);
    mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_NO_ROOM, "first");
    mk_fault_from(&f, MK_EREFUSED, NULL, "first");
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NONE);
    mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_NO_ROOM, "first");
    mk_fault(&f, MK_EREFUSED, "first");
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NONE);
}

static void test_a_long_text_is_cut_between_characters(void **state)
{
    struct mk_fault f;

    (void)state;
    for (int n = 380; n < 402; n++) {
        mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_RULE, "%*s\xe2\x82\xac", n, "");
        assert_int_equal(mk_fault_cause(&f), MK_CAUSE_RULE);
        assert_words(&f, f.text);
        assert_int_equal(strlen(f.text), n <= 386 ? n + 3 : n < 389 ? n : 389);
    }
}

static void test_a_timeout_that_quotes_a_refusal_may_be_applied(void **state)
{
    struct mk_fault f;

    (void)state;
    mk_fault_for(&f, MK_EFULL, MK_CAUSE_BUSY, "busy");
    assert_int_equal(mk_effect_of(MK_EFULL, &f), MK_EFFECT_NONE);
    mk_fault_from(&f, MK_ETIMEDOUT, &f, "timed out: %s", f.text);
    assert_int_equal(mk_effect_of(MK_ETIMEDOUT, &f), MK_EFFECT_UNKNOWN);
    mk_fault_set_effect(&f, MK_EFFECT_NONE);
    assert_int_equal(mk_effect_of(MK_ETIMEDOUT, &f), MK_EFFECT_NONE);
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_BUSY);
}

static struct mk_fault through_an_outcome(int err, const struct mk_fault *sent)
{
    struct mk_arena arena = {0};
    struct mk_buf pc = {0};
    struct mk_fault got;

    mk_outcome_put_fault(&pc, err, sent);
    assert_int_equal(
        mk_outcome_fault(mk_decode_in(&arena, &mk_outcome_type, mk_buf_bytes(&pc)), &got), err);
    assert_string_equal(got.text, sent->text);
    mk_buf_done(&pc);
    mk_arena_done(&arena);
    return got;
}

static void test_a_stated_cause_outranks_the_text(void **state)
{
    struct mk_fault f;

    (void)state;
    mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_RULE, CARRIED_TEXT);
    f = through_an_outcome(MK_EREFUSED, &f);
    assert_words(&f, CARRIED_TEXT);
    assert_false(mk_fault_is_carried(&f));
    mk_fault_for(&f, MK_EREFUSED, MK_CAUSE_NOT_LISTED, "in other words");
    mk_fault_set_carried(&f);
    f = through_an_outcome(MK_EREFUSED, &f);
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NOT_LISTED);
    assert_true(mk_fault_is_carried(&f));
    mk_fault_received(&f, MK_EREFUSED, MK_OLDER_OUTCOME, MK_STR(ACL_TEXT),
                      MK_BYTES(((const uint8_t[]){UINT8_MAX, 0, 7}), 3));
    assert_int_equal(mk_cause_of(MK_EREFUSED, &f), MK_CAUSE_REFUSED);
}

static void test_only_the_exact_forms_of_an_older_peer_count(void **state)
{
    static const struct {
        const char *text;
        enum mk_cause cause;
    } rows[] = {
        {ACL_TEXT, MK_CAUSE_NOT_LISTED},
        {"clause 12 Jwt: the peer shows no ticket", MK_CAUSE_NO_TICKET},
        {"clause 1 Tdx: the quote is too old", MK_CAUSE_NOT_ADMITTED},
        {"clause 4 of the terms: returns end after 30 days", MK_CAUSE_RULE},
        {"see " ACL_TEXT, MK_CAUSE_RULE},
        {"command: unknown variant at revision 2", MK_CAUSE_UNKNOWN_COMMAND},
        {"command: offset 1, field Command: unknown variant", MK_CAUSE_UNKNOWN_COMMAND},
        {"unknown variant XL of this shirt", MK_CAUSE_RULE},
        {"full: member 00 is short of disk, so writes that add data are refused", MK_CAUSE_NO_ROOM},
        {"full: the hall is", MK_CAUSE_RULE},
        {"no majority voted for it", MK_CAUSE_RULE},
        {CARRIED_TEXT, MK_CAUSE_RULE},
    };
    struct mk_fault f;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        mk_fault_from_older(&f, MK_EREFUSED, MK_OLDER_OUTCOME, mk_str_of(rows[i].text));
        assert_string_equal(mk_cause_name(mk_fault_cause(&f)), mk_cause_name(rows[i].cause));
        assert_words(&f, rows[i].cause == MK_CAUSE_RULE ? rows[i].text : "");
        assert_false(mk_fault_is_carried(&f));
    }
    mk_fault_from_older(&f, MK_EREFUSED, MK_OLDER_OUTCOME, MK_STR(ACL_TEXT "; " CARRIED_TEXT));
    assert_true(mk_fault_is_carried(&f));
}

static void test_a_suffix_is_never_cut(void **state)
{
    static const char suffix[] = "; unknown whether it was committed";
    struct mk_fault f;

    (void)state;
    for (int n = 340; n < (int)MK_FAULT_MAX; n++) {
        mk_fault_for(&f, MK_ETIMEDOUT, MK_CAUSE_NO_TICKET, "%*s\xc3\xa9", n, "");
        mk_fault_add_suffix(&f, suffix);
        mk_fault_set_effect(&f, MK_EFFECT_UNKNOWN);
        assert_string_equal(f.text + strlen(f.text) - strlen(suffix), suffix);
        assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NO_TICKET);
    }
}

static void test_a_peer_cannot_claim_every_cause(void **state)
{
    const struct mk_cause_tag rollback = MK_TAG_OF(ROLLBACK), rule = MK_TAG_OF(RULE);
    struct mk_fault f;

    (void)state;
    mk_fault_received(&f, MK_ESTALE, MK_OLDER_OUTCOME, MK_STR("x"), MK_BYTES(rollback.b, 2));
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_NONE);
    mk_fault_received(&f, MK_EREFUSED, MK_OLDER_RUNTIME, MK_STR("x"), MK_BYTES(rule.b, 2));
    assert_int_equal(mk_cause_of(MK_EREFUSED, &f), MK_CAUSE_REFUSED);
}

static void test_an_older_member_asks_for_signatures(void **state)
{
    struct mk_fault f;

    (void)state;
    mk_fault_from_older(&f, MK_EREFUSED, MK_OLDER_OUTCOME,
                        MK_STR("this committee takes only signed commands: add its `trust` line"));
    assert_int_equal(mk_fault_cause(&f), MK_CAUSE_UNSIGNED);
}

static void test_each_cause_has_its_own_name(void **state)
{
    static const enum mk_cause all[] = {
#define ROW(constant, name, effect, meaning) MK_CAUSE_##constant,
        MK_CAUSE_MAP(ROW)};
    struct mk_fault f = {{0}};

    (void)state;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        assert_int_equal(mk_cause_named(mk_str_of(mk_cause_name(all[i]))), all[i]);
        assert_true(strlen(mk_cause_meaning(all[i])) > 0);
    }
    assert_int_equal(mk_cause_named(MK_STR("of_a_later_release")), MK_CAUSE_OTHER);
    assert_int_equal(MK_CAUSE_LATER_VARIANT, 37); /* logs store the numbers */
    assert_string_equal(mk_effect_name(MK_EFFECT_UNKNOWN), "maybe");
    mk_fault_no_variant(&f, /* is_open= */ true, MK_EMALFORMED);
    assert_true(mk_is_later_variant(&f));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_fault_keeps_its_layout),
        cmocka_unit_test(test_the_code_decides_without_a_cause),
        cmocka_unit_test(test_words_outlast_prefixes_and_advice),
        cmocka_unit_test(test_another_text_has_no_cause),
        cmocka_unit_test(test_a_long_text_is_cut_between_characters),
        cmocka_unit_test(test_a_timeout_that_quotes_a_refusal_may_be_applied),
        cmocka_unit_test(test_a_stated_cause_outranks_the_text),
        cmocka_unit_test(test_only_the_exact_forms_of_an_older_peer_count),
        cmocka_unit_test(test_a_suffix_is_never_cut),
        cmocka_unit_test(test_a_peer_cannot_claim_every_cause),
        cmocka_unit_test(test_an_older_member_asks_for_signatures),
        cmocka_unit_test(test_each_cause_has_its_own_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
