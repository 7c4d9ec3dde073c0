/* reader.c - detects a file's format, and finds the line of an error.
 *
 * JSON is read as a sequence of values. That covers JSON Lines, one list, and a list for each page.
 */
#include "backlog/formats.h"

#include <stdio.h>
#include <string.h>

#define NAME_SHOWN 200u /* bytes; a fault must have room for the line and the reason */
/* A value takes up to 250 bytes of memory, however short it is in the file. */
#define VALUES_FREE 500000u
#define VALUE_BYTES_MIN 6u /* on average, beyond those */

size_t backlog_line(struct mk_str text, size_t offset)
{
    size_t line = 1;

    for (size_t i = 0; i < offset && i < text.n; i++)
        line += text.p[i] == '\n';
    return line;
}

void backlog_fail_at(struct backlog_reader *r, size_t line, const char *what)
{
    const size_t cut = mk_sub_sat(strlen(r->name), NAME_SHOWN);

    if (r->error == 0)
        r->error = mk_fault(r->fault, MK_EMALFORMED, "%s%s:%zu: %s", cut > 0 ? "..." : "",
                            r->name + cut, r->lines_before + line, what);
}

/* Counts the objects that begin before `wanted`. */
static bool reader_rank(size_t *io, json_t *value, const json_t *wanted)
{
    const char *key;
    json_t *member;

    if (value == wanted)
        return true;
    *io += json_is_object(value);
    json_object_foreach(value, key, member)
    {
        if (reader_rank(io, member, wanted))
            return true;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (reader_rank(io, json_array_get(value, i), wanted))
            return true;
    }
    return false;
}

/* jansson keeps no positions, but it keeps the order: the nth object is at the nth brace. */
static size_t reader_record_offset(const struct backlog_reader *r)
{
    bool quoted = false;
    size_t rank = 0;

    if (!json_is_object(r->at) || !reader_rank(&rank, r->root, r->at))
        return r->offset;
    for (size_t i = r->offset; i < r->text.n; i++) {
        if (r->text.p[i] == '\\')
            i++;
        else if (r->text.p[i] == '"')
            quoted = !quoted;
        else if (r->text.p[i] == '{' && !quoted && rank-- == 0)
            return i;
    }
    return r->offset;
}

void backlog_expected(struct backlog_reader *r, const char *field, const char *expected)
{
    const size_t line = web_get_number(r->lines, field);
    char what[MK_FAULT_MAX];

    snprintf(what, sizeof what, "%s must be %s", field, expected);
    if (r->error == 0)
        backlog_fail_at(r, line > 0 ? line : backlog_line(r->text, reader_record_offset(r)), what);
}

static void reader_value(struct backlog_reader *r, json_t *value)
{
    r->at = value;
    if (!json_is_object(value))
        backlog_expected(r, "each record", "a JSON object");
    else if (backlog_is_taskmaster(value))
        backlog_read_taskmaster(r, value);
    else if (!web_has(value, "status") && !web_has(value, "description") &&
             (web_has(value, "number") || web_has(value, "body") || web_has(value, "state") ||
              web_has(value, "url")))
        backlog_read_github(r, value);
    else
        backlog_read_beads(r, value);
}

static void reader_syntax_error(struct backlog_reader *r, struct mk_str rest, const json_error_t *e)
{
    const struct mk_str first = mk_str_cut(&rest, '\n');
    /* The parser notices a line that was cut short only on the next one. */
    const bool one_line = mk_str_starts(first, "{") && (rest.n == 0 || mk_str_starts(rest, "{"));
    char what[MK_FAULT_MAX];

    if (json_error_code(e) == json_error_out_of_memory || e->text[0] == '\0')
        snprintf(what, sizeof what, BACKLOG_NO_MEMORY);
    else if (mk_str_starts(first, "<<<<<<<"))
        snprintf(what, sizeof what, "resolve this merge conflict first");
    else if (r->backlog->format == NULL && first.p[0] != '{' && first.p[0] != '[')
        snprintf(what, sizeof what,
                 "expected the JSON of beads, Task Master or `gh issue list "
                 "--json`, or a Backlog.md task that begins with ---");
    else
        snprintf(what, sizeof what, "invalid JSON: %s", e->text);
    backlog_fail_at(
        r, backlog_line(r->text, r->offset) + (one_line || e->line < 1 ? 0 : (size_t)e->line - 1),
        what);
}

/* Refuses a text that would need far more memory than it has bytes, before it is parsed. */
static void reader_count_values(struct backlog_reader *r)
{
    struct backlog *b = r->backlog;
    bool quoted = false;

    for (size_t i = 0; i < r->text.n; i++) {
        const char c = r->text.p[i];

        if (c == '\\') {
            i++;
        } else if (c == '"' || c == '\n') {
            quoted = !quoted && c == '"';
        } else if (!quoted && (c == ',' || c == '[' || c == '{') &&
                   ++b->json_values > VALUES_FREE + (b->json_bytes + i) / VALUE_BYTES_MIN) {
            backlog_fail_at(r, backlog_line(r->text, i),
                            "there are too many tiny JSON values for a backlog; remove the field "
                            "that has them");
            return;
        }
    }
    b->json_bytes += r->text.n;
}

static void reader_json(struct backlog_reader *r)
{
    struct mk_str rest = mk_str_trim(r->text);

    reader_count_values(r);
    while (r->error == 0 && rest.n > 0) {
        json_error_t e;

        r->offset = (size_t)(rest.p - r->text.p);
        r->root = json_loadb(rest.p, rest.n,
                             JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &e);
        if (r->root == NULL) {
            reader_syntax_error(r, rest, &e);
            return;
        }
        if (json_is_object(r->root))
            reader_value(r, r->root);
        for (size_t i = 0; r->error == 0 && i < json_array_size(r->root); i++)
            reader_value(r, json_array_get(r->root, i));
        json_decref(r->root);
        /* Files that were joined may each have had a byte order mark. */
        rest = mk_str_trim((struct mk_str){rest.p + e.position, rest.n - (size_t)e.position});
        rest = web_trim(mk_str_bytes(rest));
    }
}

int backlog_read_part(struct backlog *b, const char *name, struct mk_bytes part, const char *status,
                      size_t *io_lines, struct mk_fault *reterr)
{
    struct backlog_reader r = {b, name, .lines = json_object(), .fault = reterr,
                               .lines_before = *io_lines};
    struct mk_buf text = {0};
    const bool decoded = backlog_decode(&text, part);

    r.text = (struct mk_str){mk_buf_text(&text), text.n};
    if (mk_str_starts(r.text, "SQLite format"))
        backlog_fail_at(&r, 1, "this is a database; import the output of `bd export`");
    else if (!decoded)
        backlog_fail_at(&r, backlog_line(r.text, text.n),
                        "the text is neither UTF-8 nor UTF-16; save the file as UTF-8");
    else if (mk_str_starts(mk_str_trim(r.text), "---"))
        backlog_read_markdown(&r, status);
    else
        reader_json(&r);
    *io_lines += backlog_line(r.text, r.text.n) - 1;
    json_decref(r.lines);
    mk_buf_done(&text);
    return r.error;
}

int backlog_read(struct backlog *b, const char *name, struct mk_bytes file, const char *status,
                 struct mk_fault *reterr)
{
    return backlog_read_part(b, name, file, status, &(size_t){0}, reterr);
}
