/* client_settings.c - the editor of other programs' settings. A new key can be added to every valid
 * text, and removing it again restores the settings and keeps every comment. */
#include "targets.h"

#include "setup/edit.h"

#include <string.h>

#define PICK(r, list) (list)[fuzz_below(r, MK_COUNT(list))]

static size_t settings_count_comment_marks(struct mk_bytes text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == '/' || text.p[i] == '#';
    return n;
}

static bool settings_edit(const struct setup_format *format, struct mk_bytes input)
{
    uint64_t line;
    json_t *before = format->parse(mk_bytes_str(input), &line), *after;
    json_t *entry = json_pack("{s:[s]}", "args", "a \"b\" \\ 'c'");
    const bool valid = before != NULL;
    struct mk_buf text = {0};

    mk_buf_put(&text, input.p, input.n);
    if (valid && json_object_get(before, "new") == NULL) {
        FUZZ_CHECK(setup_edit(format, &text, SETUP_PATH("new", "x"), entry));
        FUZZ_CHECK(setup_edit(format, &text, SETUP_PATH("new", "x", "on"), json_true()));
        FUZZ_CHECK(setup_edit(format, &text, SETUP_PATH("new", "x", "on"), json_false()));
        FUZZ_CHECK(setup_edit(format, &text, SETUP_PATH("new", "x"), NULL));
        after = format->parse(mk_buf_str(&text), &line);
        FUZZ_CHECK(json_equal(before, after));
        FUZZ_CHECK(settings_count_comment_marks(input) ==
                   settings_count_comment_marks(mk_buf_bytes(&text)));
        json_decref(after);
    }
    /* These meet whatever the text has there, and may be refused. */
    setup_edit(format, &text, SETUP_PATH("k0", "k1", "k0"), json_true());
    setup_edit(format, &text, SETUP_PATH("k0", "1"), entry);
    setup_edit(format, &text, SETUP_PATH("k1", "0"), NULL);
    setup_edit(format, &text, SETUP_PATH("k0", "k0"), NULL);
    FUZZ_CHECK(valid || mk_bytes_eq(input, mk_buf_bytes(&text)));
    mk_buf_done(&text);
    json_decref(before);
    json_decref(entry);
    return valid;
}

bool fuzz_client_jsonc(const uint8_t *p, size_t n)
{
    return settings_edit(&setup_jsonc, MK_BYTES(p, n));
}

bool fuzz_client_toml(const uint8_t *p, size_t n)
{
    return settings_edit(&setup_toml, MK_BYTES(p, n));
}

static void settings_make_json(struct fuzz_random *r, struct mk_buf *out, unsigned depth)
{
    static const char *const gaps[] = {"", "", " ", "\n\t", "\r\n  ", " // a, \"}\n", "/* ]\n */"};
    static const char *const scalars[] = {"1e3", "null", "\"//\\\"}\"", "\"\\ud83d\""};
    const bool object = depth == 0 || fuzz_below(r, 2) == 0;
    const size_t n = fuzz_below(r, 4);

    mk_buf_printf(out, "%s%c", PICK(r, gaps), object ? '{' : '[');
    for (size_t i = 0; i < n; i++) {
        if (object)
            mk_buf_printf(out, "%s\"k%zu\":", PICK(r, gaps), i);
        if (depth < 2 && fuzz_below(r, 2) == 0)
            settings_make_json(r, out, depth + 1);
        else
            mk_buf_put_str(out, PICK(r, scalars));
        mk_buf_put_str(out, PICK(r, gaps));
        mk_buf_put_str(out, i + 1 < n || fuzz_below(r, 3) == 0 ? "," : "");
    }
    mk_buf_printf(out, "%s%c", PICK(r, gaps), object ? '}' : ']');
}

void fuzz_make_client_jsonc(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_str(out, fuzz_below(r, 4) == 0 ? "\xef\xbb\xbf" : "");
    settings_make_json(r, out, 0);
}

void fuzz_make_client_toml(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const ends[] = {"\n", "\r\n", " # it's [a]\n", "\n\n"};
    static const char *const values[] = {"''",        "'\\'",         "\"\"\"\n[new.x]\n\"\"\"\"",
                                         "\"#\\\"\"", "{ k0 = 1.5 }", "[ # =\n[1],\n]",
                                         "2026-01-01"};

    mk_buf_put_str(out, fuzz_below(r, 4) == 0 ? "\xef\xbb\xbf" : "");
    for (size_t i = fuzz_below(r, 3) + 1; i-- > 0;) {
        mk_buf_printf(out, "[ k0.\"k%zu\" ]%s", i, PICK(r, ends));
        for (size_t k = fuzz_below(r, 3); k-- > 0;) {
            mk_buf_printf(out, "k%zu = %s", k, PICK(r, values));
            mk_buf_put_str(out, PICK(r, ends));
        }
    }
}
