/* test_json.c - a text that is not UTF-8 is repaired, and never costs the object that holds it. */
#include "unit.h"

#include "web/http.h"

#define REPAIRED "\xef\xbf\xbd"

static void assert_written(json_t *taken, const char *expected)
{
    struct mk_buf text = {0};

    web_put(&text, taken);
    assert_string_equal(mk_buf_text(&text), expected);
    mk_buf_done(&text);
}

static void test_bad_bytes_are_repaired(void **state)
{
    (void)state;
    assert_written(json_string("cut \xc3"), "\"cut " REPAIRED "\"");
    assert_written(mk_json_pack("[o, o, o]", mk_json_text(MK_STR("\xff")),
                                mk_json_text((struct mk_str){0}), mk_json_hex("\xff", 1)),
                   "[\"" REPAIRED "\",null,\"ff\"]");
    assert_written(json_sprintf("%s/%d", "\xff\"", 7), "\"" REPAIRED "\\\"/7\"");
    assert_written(json_pack("{s:s+, s:[s%, i], s:s*}", "a", "\xff", "\n", "b", "\xc3\xbc",
                             (size_t)1, 2, "absent", NULL),
                   "{\"a\":\"" REPAIRED "\\n\",\"b\":[\"" REPAIRED "\",2]}");
}

static void test_an_event_is_one_line_of_data(void **state)
{
    struct mk_buf text = {0};

    (void)state;
    web_put_event(&text, (struct web_event){7, "grant"}, json_string("a\n\nb"));
    web_put_event(&text, (struct web_event){.no_space = true}, json_object());
    assert_string_equal(mk_buf_text(&text),
                        "id: 7\nevent: grant\ndata: \"a\\n\\nb\"\n\ndata:{}\n\n");
    mk_buf_done(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bad_bytes_are_repaired),
        cmocka_unit_test(test_an_event_is_one_line_of_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
