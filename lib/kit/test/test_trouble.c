/* test_trouble.c - which troubles count as new. */
#include "unit.h"

#include "trouble.h"

static void test_only_a_change_is_new(void **state)
{
    struct mk_fault last = {{0}};

    (void)state;
    assert_true(coa_trouble_note(&last, "no link"));
    assert_false(coa_trouble_note(&last, "no link"));
    assert_false(coa_trouble_note(&last, last.text));
    assert_true(coa_trouble_note(&last, "refused"));
    assert_string_equal(last.text, "refused");
    assert_true(coa_trouble_note(&last, "no link"));
}

static void test_a_text_that_is_cut_or_cleaned_is_new_once(void **state)
{
    char why[2 * MK_FAULT_MAX] = {0};
    struct mk_fault last = {{0}};

    (void)state;
    memset(why, 'x', sizeof why - 1);
    why[1] = '\n';
    assert_true(coa_trouble_note(&last, why));
    assert_false(coa_trouble_note(&last, why));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_change_is_new),
        cmocka_unit_test(test_a_text_that_is_cut_or_cleaned_is_new_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
