/* test_toml_out.c - names and paths with any characters read back as they were. */
#include "unit.h"

#include "toml_out.h"

#include <mosaik/text.h>

static const char *const odd[] = {"say \"hi\"",       "it's",   "C:\\new\\",      "a\nb = 1\r\n",
                                  "tab\t\x01\x7f %s", "\"\"\"", "Zürich 東京 🙂", ""};

#define ROW_TABLE(F, S) \
    F(S, mk_text, text) \
    F(S, mk_text, path)
MK_STRUCT_DECLARE(toml_row, ROW_TABLE)
MK_STRUCT_DEFINE(toml_row, "TomlRow", ROW_TABLE)

static struct toml_row read_back(struct mk_arena *a, const char *text)
{
    struct mk_buf file = {0};
    struct toml_row row;

    coa_toml_text(&file, "text", mk_str_of(text));
    coa_toml_put(&file, "path = \"%u/%s/%zu\"\n", 1u, text, (size_t)2);
    assert_int_equal(
        coa_read(&row, &(struct coa_form){&toml_row_type}, "file", mk_buf_str(&file), a, NULL), 0);
    mk_buf_done(&file);
    return row;
}

static void test_texts_read_back(void **state)
{
    struct mk_arena a = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(odd); i++) {
        const struct toml_row row = read_back(&a, odd[i]);

        assert_true(mk_str_is(row.text, odd[i]));
        assert_true(mk_str_is(row.path, mk_arena_printf(&a, "1/%s/2", odd[i])));
    }
    assert_true(mk_str_is(read_back(&a, "cut \xc3").text, "cut \xef\xbf\xbd"));
    mk_arena_done(&a);
}

static void test_a_coalition_file_keeps_its_names(void **state)
{
    const struct mk_str name = MK_STR("a\"b\\ü");
    const struct mk_id id = {{1}};
    struct coa_coalition_file back;
    struct mk_buf file = {0};

    (void)state;
    coa_toml_head(&file, NULL, name, NULL);
    coa_toml_organism(&file, "organism", name, &id, &id, NULL);
    assert_int_equal(coa_coalition_file_parse(&back, "file", mk_buf_bytes(&file), NULL, NULL), 0);
    assert_true(mk_str_eq(back.config.instance_name, name));
    assert_true(mk_str_eq(back.config.organisms.v[0].role, name));
    coa_coalition_file_done(&back);
    mk_buf_done(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_texts_read_back),
        cmocka_unit_test(test_a_coalition_file_keeps_its_names),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
