/* test_prompt.c - which answers agree. */
#include "unit.h"

#include "prompt.h"

#define LONG_LINE 70000u

static FILE *test_typed(struct mk_str text)
{
    FILE *file = tmpfile();

    assert_non_null(file);
    assert_int_equal(fwrite(text.p, 1, text.n, file), text.n);
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    return file;
}

static bool test_agrees(struct mk_str text)
{
    FILE *file = test_typed(text);
    const bool agrees = coa_prompt_ask(file, "Agree?");

    assert_int_equal(fclose(file), 0);
    return agrees;
}

static void test_only_y_and_yes_agree(void **state)
{
    static const char *const yes[] = {"y\n",   "Y\n",       "yes\n",      "YES\n", "yEs\n",
                                      "y\r\n", "  yes  \n", "\ty\t \r\n", "y",     "yes"};
    static const char *const no[] = {
        "",       "\n",   "\ny\n",    "n\n",     "no\n",
        "ye\n",   "yy\n", "yess\n",   "y es\n",  "y n\n",
        "yes!\n", "ny\n", "yes no\n", "y\rno\n", "you must be joking\n"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(yes); i++)
        assert_true(test_agrees(mk_str_of(yes[i])));
    for (size_t i = 0; i < MK_COUNT(no); i++)
        assert_false(test_agrees(mk_str_of(no[i])));
    assert_false(test_agrees(MK_STR("y\0n\n")));
}

static void test_a_long_line_is_one_answer(void **state)
{
    struct mk_buf text = {0};
    FILE *file;

    (void)state;
    mk_buf_printf(&text, "n%*sy\nno\ny%*sn\n%*syes\n", (int)LONG_LINE, "", (int)LONG_LINE, "",
                  (int)LONG_LINE, "");
    file = test_typed(mk_bytes_str(mk_buf_bytes(&text)));
    for (int i = 0; i < 3; i++)
        assert_false(coa_prompt_ask(file, "Agree?"));
    assert_true(coa_prompt_ask(file, "Agree?"));
    assert_int_equal(fclose(file), 0);
    mk_buf_done(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_y_and_yes_agree),
        cmocka_unit_test(test_a_long_line_is_one_answer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
