/* test_files.c - a rotation edits the operator's own file, in whatever style that is written. */
#include "rotation/internal.h"
#include "unit.h"

#include <internal/toml.h>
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

static void rows_are_added_and_removed_in_either_style(void **state)
{
    /* The text, with a row added, and with its first row removed. */
    static const char *const cases[][3] = {
        {"a = 1", "a = 1\n[[t]]\nx = 7\ny = 8\n", NULL},
        {"t = []\n", "t = [{ x = 7, y = 8 }]\n", NULL},
        {"t = [{ x = 1 }] # one\n", "t = [{ x = 1 }, { x = 7, y = 8 }] # one\n", "t = [] # one\n"},
        {"t = [{ x = 1 } # ,\n, { x = 2 },\n]",
         "t = [{ x = 1 } # ,\n, { x = 2 }, { x = 7, y = 8 },\n]", "t = [ { x = 2 },\n]"},
        {"[[t]]\nx = [\n1] # one\n[t.s]\nz = 1\n# u\n[u]\n", NULL, "# u\n[u]\n"},
        {"[[t]]\nx = 1\n[[t]]\nx = 2", NULL, "[[t]]\nx = 2"},
        {"[[t]]\nx = 1\n[u]\ny = 1\n[t.s]\nz = 1\n", NULL, NULL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mk_buf added = {0}, removed = {0};

        mk_buf_put_str(&added, cases[i][0]);
        mk_buf_put_str(&removed, cases[i][0]);
        assert_int_equal(coa_text_add_row(&added, MK_STR("\n[[t]]\nx = 7\ny = 8\n"), NULL), 0);
        if (cases[i][1] != NULL)
            assert_string_equal(mk_buf_text(&added), cases[i][1]);
        assert_int_equal(coa_text_remove_row(&removed, "t", 0, NULL) == 0, cases[i][2] != NULL);
        if (cases[i][2] != NULL)
            assert_string_equal(mk_buf_text(&removed), cases[i][2]);
        mk_buf_done(&added);
        mk_buf_done(&removed);
    }
}

#define OPERATOR "0101010101010101010101010101010101010101010101010101010101010101"
#define HEAD "schema_version = 1\noperator = \"" OPERATOR "\"\n"
#define ATLAS "[atlas]\ninstance = \"a\"\ncommittee = [\"" OPERATOR "@127.0.0.1:1\"]\n"
#define OLD HEAD "instance_name = \"one\"\n" ATLAS
#define NEW HEAD "instance_name = \"two\"\n" ATLAS

/** Opens terms from OLD to `after`, and notes their true outcome and committee if asked to. */
static int open_terms(struct rotation_terms *t, struct mk_proposal_committee *ends,
                      const char *after, bool learn)
{
    const struct rotation_text old = {MK_STR("c.toml"), MK_STR(OLD)},
                               new = {old.name, mk_str_of(after)};
    struct mk_proposal_header h = {.committees = {ends, 1}};
    struct rotation_proposed p = {0};
    struct mk_fault why;
    int rv;

    memset(h.proposer.b, 1, sizeof h.proposer.b);
    t->before = (struct rotation_texts){&old, 1};
    t->after = (struct rotation_texts){&new, 1};
    rv =
        rotation_proposed_open(&p, &h, mk_encode_in(&p.arena, &rotation_terms_type, t), NULL, &why);
    if (learn) {
        t->outcome = rotation_outcome(&p.r);
        *ends = rotation_ending(&p.r).v[0];
    }
    t->before = t->after = (struct rotation_texts){0};
    rotation_proposed_close(&p);
    return rv;
}

static void terms_must_lead_to_what_they_state(void **state)
{
    struct mk_proposal_committee ends = {0}, other = {0};
    struct rotation_terms t = {0};

    (void)state;
    assert_int_equal(open_terms(&t, &ends, NEW, /* learn= */ true), MK_EREFUSED);
    assert_int_equal(open_terms(&t, &ends, NEW, false), 0);
    assert_int_equal(open_terms(&t, &other, NEW, false), MK_EREFUSED);
    assert_int_equal(open_terms(&t, &ends, NEW "stance = \"" OPERATOR "\"\n", false), MK_EREFUSED);
    assert_int_equal(open_terms(&t, &ends,
                                NEW "[[organism]]\nrole = \"r\"\nstable_id = \"" OPERATOR
                                    "\"\nconfig = \"../../node.toml\"\nconfig_optional = true\n",
                                false),
                     MK_EINVALID);
    t.window_ms = ROTATION_WINDOW_MAX_MS + 1;
    assert_int_equal(open_terms(&t, &ends, NEW, false), MK_EMALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_key_is_set_and_all_else_stays),
                                       cmocka_unit_test(rows_are_added_and_removed_in_either_style),
                                       cmocka_unit_test(terms_must_lead_to_what_they_state)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
