/* login.c - see login.h. */
#include "bridge/login.h"
#include "bridge/backend.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <string.h>

#define LOGIN_KEY_MAX 64u
#define LOGIN_COLUMNS_MAX 16u
#define LOGIN_NOT_ASCII '\x7f' /* replaces such a character; a JSON string may hold it */
#define LOGIN_VALUE_MARKS "!#$%&()*+,-./:;<=>?@[]^_`{|}~"

/* The file that the manual shows. */
#define LOGIN_TOML_TABLE(F, S)       \
    F(S, mk_text, access_key_id)     \
    F(S, mk_text, secret_access_key) \
    F(S, mk_text, session_token)     \
    F(S, mk_text, tenant)            \
    F(S, mk_text, client_id)         \
    F(S, mk_text, client_secret)
MK_STRUCT_DECLARE(bridge_login_toml, LOGIN_TOML_TABLE)
MK_STRUCT_DEFINE(bridge_login_toml, "CloudLogin", LOGIN_TOML_TABLE)

struct login_reader {
    const struct bridge_login_form *form;
    struct bridge_login *login;
    const char *wrong;
    bool exact; /* a parser has found where each value ends, so a password may be any text */
};

/* The part that a key stands for, or BRIDGE_LOGIN_PARTS. */
static unsigned login_part(const struct bridge_login_form *form, struct mk_str key)
{
    char letters[LOGIN_KEY_MAX];
    struct mk_str name = {letters, 0};
    unsigned part = 0;

    for (size_t i = 0; i < key.n && name.n < sizeof letters; i++)
        if (compute_is_plain((struct mk_str){key.p + i, 1}, ""))
            letters[name.n++] = (char)tolower(key.p[i]);
    (void)(mk_str_skip(&name, "export") || mk_str_skip(&name, "set") || mk_str_skip(&name, "env"));
    mk_str_skip(&name, form->prefix);
    while (part < BRIDGE_LOGIN_PARTS && !bridge_listed(form->keys[part], name))
        part++;
    return part;
}

static void login_take(struct login_reader *r, struct mk_str key, struct mk_str value)
{
    const unsigned part = login_part(r->form, key);
    struct mk_buf *kept = r->login->parts + part;

    if (part == BRIDGE_LOGIN_PARTS || value.n == 0)
        return;
    if (r->exact && part == BRIDGE_PASSWORD ? memchr(value.p, LOGIN_NOT_ASCII, value.n) != NULL
                                            : !compute_is_plain(value, LOGIN_VALUE_MARKS))
        r->wrong = "a value has a space, a stray quote or a character that is not ASCII";
    else if (kept->n > 0 && !mk_str_eq(mk_buf_str(kept), value))
        r->wrong = "it has several logins; keep one";
    else
        bridge_keep(kept, value);
}

static bool login_is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* Without its quotes, and without a comment behind it. */
static struct mk_str login_value(struct mk_str text)
{
    const char *end;

    text = mk_str_trim(text);
    if (text.n > 0 && login_is_quote(text.p[0])) {
        end = memchr(text.p + 1, text.p[0], text.n - 1);
        return end != NULL ? (struct mk_str){text.p + 1, (size_t)(end - text.p) - 1} : text;
    }
    for (size_t i = 1; i < text.n; i++)
        if ((text.p[i] == '#' || text.p[i] == ';') && isblank((unsigned char)text.p[i - 1]))
            return mk_str_trim((struct mk_str){text.p, i});
    return text;
}

/* --- the formats ------------------------------------------------------------------------------ */

/* False: the file is something else. */
static bool login_read_toml(struct login_reader *r, struct mk_str file)
{
    const struct mk_type *type = &bridge_login_toml_type;
    struct bridge_login_toml toml;
    struct mk_arena arena = {0};

    r->exact = coa_read(&toml, &(struct coa_form){type}, "", file, &arena, NULL) == 0;
    for (const struct mk_field *f = type->fields; r->exact && f < type->fields + type->n_fields;
         f++)
        login_take(r, mk_str_of(f->name),
                   *(const struct mk_str *)((const char *)&toml + f->offset));
    mk_arena_done(&arena);
    return r->exact;
}

static void login_walk(struct login_reader *r, json_t *j)
{
    const char *key;
    json_t *value;
    size_t i;

    json_array_foreach(j, i, value)
    {
        login_walk(r, value);
    }
    json_object_foreach(j, key, value)
    {
        if (json_is_string(value))
            login_take(r, mk_str_of(key), mk_str_trim(mk_str_of(json_string_value(value))));
        login_walk(r, value);
    }
}

/* From the first line that begins with a brace to the last brace, since `az` prints warnings around
 * it. Empty if no line does. */
static struct mk_str login_find_json(struct mk_str text)
{
    for (struct mk_str rest = text; rest.n > 0;) {
        struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        mk_str_skip(&line, "[");
        if (mk_str_starts(line, "{")) {
            const size_t n = (size_t)(text.p + text.n - line.p);
            const char *last = mk_find_last(line.p, '}', n);

            return (struct mk_str){line.p, last != NULL ? (size_t)(last - line.p) + 1 : n};
        }
    }
    return MK_STR("");
}

static void login_read_json(struct login_reader *r, struct mk_str text)
{
    json_t *root = json_loadb(text.p, text.n, JSON_REJECT_DUPLICATES, NULL);

    if (root == NULL)
        r->wrong = "its JSON is cut off or malformed";
    r->exact = true;
    login_walk(r, root);
    json_decref(root);
}

static size_t login_split(struct mk_str ret[LOGIN_COLUMNS_MAX], struct mk_str line, char separator)
{
    size_t n = 0;

    for (bool quoted = false; line.n > 0 && n < LOGIN_COLUMNS_MAX; n++) {
        size_t end = 0;

        for (; end < line.n && (quoted || line.p[end] != separator); end++)
            quoted ^= line.p[end] == '"';
        ret[n] = login_value((struct mk_str){line.p, end});
        end += end < line.n;
        line = (struct mk_str){line.p + end, line.n - end};
    }
    return n;
}

/* False: the line is no header. */
static bool login_read_csv(struct login_reader *r, struct mk_str header, struct mk_str rows)
{
    struct mk_str keys[LOGIN_COLUMNS_MAX], values[LOGIN_COLUMNS_MAX];

    for (const char *separator = ",;\t|"; *separator != '\0'; separator++) {
        const size_t n = login_split(keys, header, *separator);
        bool named[BRIDGE_LOGIN_PARTS + 1] = {0};

        for (size_t i = 0; i < n; i++)
            named[login_part(r->form, keys[i])] = true;
        if (!named[BRIDGE_IDENTITY] || !named[BRIDGE_PASSWORD])
            continue;
        while (rows.n > 0) {
            const size_t filled = login_split(values, mk_str_cut(&rows, '\n'), *separator);

            for (size_t i = 0; filled > 1 && i < mk_min(n, filled); i++)
                if (!mk_str_eq(keys[i], values[i]))
                    login_take(r, keys[i], values[i]);
        }
        return true;
    }
    return false;
}

/* Is the line "[name]" or "[profile name]"? */
static bool login_section(struct mk_str *ret_name, struct mk_str line)
{
    if (!mk_str_skip(&line, "["))
        return false;
    line = mk_str_trim(mk_str_cut(&line, ']'));
    mk_str_skip(&line, "profile ");
    *ret_name = login_value(line);
    return true;
}

static bool login_has_section(struct mk_str text, struct mk_str wanted)
{
    struct mk_str name;

    while (text.n > 0)
        if (login_section(&name, mk_str_trim(mk_str_cut(&text, '\n'))) && mk_str_eq(name, wanted))
            return true;
    return false;
}

/* Without the wanted section all are read, which succeeds if they hold one login. */
static void login_read_lines(struct login_reader *r, struct mk_str text, struct mk_str wanted)
{
    const bool all = !login_has_section(text, wanted);
    struct mk_str section = MK_STR("");

    while (text.n > 0) {
        struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n')), key;

        if (mk_str_starts(line, "#") || mk_str_starts(line, ";") || login_section(&section, line))
            continue;
        if (login_read_csv(r, line, text))
            return;
        key = mk_str_cut(&line, '=');
        if (all || mk_str_eq(section, wanted))
            login_take(r, key, login_value(line));
    }
}

/* --- the whole -------------------------------------------------------------------------------- */

/* PowerShell's `>` writes UTF-16. Credentials are ASCII, so other characters need not survive. */
static void login_decode(struct mk_buf *out, struct mk_str file)
{
    const bool big = mk_str_starts(file, "\xfe\xff"), wide = big || mk_str_starts(file, "\xff\xfe");
    const struct mk_bytes text =
        wide ? MK_BYTES(file.p + 2, file.n - 2) : mk_without_bom(mk_str_bytes(file));

    mk_buf_reserve(out, text.n + 1); /* so that growing leaves no copy behind */
    for (size_t i = 0; i + wide < text.n; i += 1u + wide) {
        const uint8_t c = wide && text.p[i + !big] != 0 ? UINT8_MAX : text.p[i + big];

        mk_buf_put_u8(out, c == '\r' ? '\n' : isascii(c) && c != 0 ? c : LOGIN_NOT_ASCII);
    }
}

const char *bridge_login_read(struct bridge_login *ret, const struct bridge_login_form *form,
                              struct mk_str file, struct mk_str profile)
{
    struct login_reader r = {form, ret};
    struct mk_buf decoded = {0};
    struct mk_str text, json;

    *ret = (struct bridge_login){0};
    login_decode(&decoded, file);
    text = mk_str_trim(mk_buf_str(&decoded));
    json = login_find_json(text);
    if (profile.n > 0 && !login_has_section(text, profile))
        r.wrong = "it has no such `profile`";
    else if (json.n > 0)
        login_read_json(&r, json);
    else if (!login_read_toml(&r, file))
        login_read_lines(&r, text, profile.n > 0 ? profile : MK_STR("default"));
    mk_buf_wipe(&decoded);
    if (r.wrong == NULL && ret->parts[BRIDGE_IDENTITY].n == 0)
        return "it has no id";
    if (r.wrong == NULL && ret->parts[BRIDGE_PASSWORD].n == 0)
        return "it has no secret";
    return r.wrong;
}

void bridge_login_wipe(struct bridge_login *l)
{
    for (size_t i = 0; i < BRIDGE_LOGIN_PARTS; i++)
        mk_buf_wipe(&l->parts[i]);
}
