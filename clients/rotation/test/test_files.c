/* test_files.c - a rotation edits the operator's own file, in whatever style that is written. */
#include "rotation/internal.h"
#include "unit.h"

#include <mosaik/text.h>

static void a_key_is_set_and_all_else_stays(void **state)
{
    static const char *const cases[][3] = {
        {"a", "a = 1 # one\n", "a = 7 # one\n"},
        {"a", "a = 'x'", "a = 7"},
        {"a", "a = 12", "a = 7"},
        {"a", "a = ['x']", "a = 7"},
        {"a",
         "\xef\xbb\xbf"
         "a = \"]#\"\r\nb = 2\r\n",
         "\xef\xbb\xbf"
         "a = 7\r\nb = 2\r\n"},
        {"a", "a = [\n 'x', # ]\n]\nb = 2\n", "a = 7\nb = 2\n"},
        {"a", "a = '''\nx'''\n", "a = 7\n"},
        {"a", "# b = 0\nb = 2\n[t]\nc = 3\n", "# b = 0\na = 7\nb = 2\n[t]\nc = 3\n"},
        {"t.a", "[t]\r\n\t'b' = 2\r\n", "[t]\r\n\ta = 7\r\n\t'b' = 2\r\n"},
        {"t.a", "t.b = 2\n", "t.a = 7\nt.b = 2\n"},
        {"t.a", "t = { b = 2 }\n", "t = { a = 7, b = 2 }\n"},
        {"t.a", "t = { b = 'ünï', a = 1}\n", "t = { b = 'ünï', a = 7}\n"},
        {"t.1.a", "[[t]]\na = 1\n[[t]]\na = 2\n", "[[t]]\na = 1\n[[t]]\na = 7\n"},
        {"t", "[t]\na = 1\n", NULL},
        {"t.a", "b = 2\n", NULL},
        {"a", "a = ", NULL},
    };
    struct mk_arena arena = {0};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *before = cases[i][1], *after = cases[i][2];
        struct mk_buf text = {0};

        mk_buf_put_str(&text, before);
        assert_int_equal(coa_text_set(&text, cases[i][0], "7", NULL) == 0, after != NULL);
        assert_string_equal(mk_arena_keep(&arena, &text).p, after != NULL ? after : before);
    }
    mk_arena_done(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_key_is_set_and_all_else_stays)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
