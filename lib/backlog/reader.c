/* reader.c - detects a file's format, and parses JSON.
 *
 * JSON is read as a sequence of values. That covers JSON Lines, one list, and a list for each page.
 */
#include "backlog/formats.h"

#include <stdio.h>
#include <string.h>

#define NOT_UNICODE "the text is neither UTF-8 nor UTF-16; save the file as UTF-8"
#define SKIPPED_MAX 100000u /* since each takes memory, however short its line is */
#define EMPTIED_MAX 100u    /* records of one JSON value, which is parsed again after each */
/* A value takes up to 250 bytes of memory, however short it is in the file. */
#define VALUES_FREE 500000u
#define VALUE_BYTES_MIN 6u /* on average, beyond those */

bool backlog_begin_record(struct backlog_reader *r, const json_t *value)
{
    if (!json_is_object(value)) {
        backlog_expected(r, BACKLOG_UNUSABLE, "each record", "a JSON object");
        backlog_end_record(r, "");
        return false;
    }
    r->at = value;
    return r->emptied == 0 || json_object_size(value) > 0;
}

static void reader_value(struct backlog_reader *r, json_t *value)
{
    if (!backlog_begin_record(r, value))
        return;
    if (backlog_is_taskmaster(value))
        backlog_read_taskmaster(r, value);
    else if (!web_has(value, "status") && !web_has(value, "description") &&
             (web_has(value, "number") || web_has(value, "body") || web_has(value, "state") ||
              web_has(value, "url")))
        backlog_read_github(r, value);
    else
        backlog_read_beads(r, value);
}

static void reader_explain(char out[MK_FAULT_MAX], const struct backlog_reader *r,
                           struct mk_str text, const json_error_t *e)
{
    if (memchr(text.p, BACKLOG_BAD_BYTE, text.n) != NULL)
        snprintf(out, MK_FAULT_MAX, NOT_UNICODE);
    else if (r->backlog->format == NULL && text.p[0] != '{' && text.p[0] != '[')
        snprintf(out, MK_FAULT_MAX,
                 "expected the JSON of beads, Task Master or `gh issue list "
                 "--json`, or a Backlog.md task that begins with ---");
    else
        snprintf(out, MK_FAULT_MAX, "invalid JSON: %s", e->text);
}

/* A line that ends within a character or an escape gives other errors than a premature end. */
static bool reader_is_unfinished(struct mk_str line, const json_error_t *e)
{
    line = mk_str_trim(line);
    return mk_str_starts(line, "{") &&
           (json_error_code(e) == json_error_premature_end_of_input || line.p[line.n - 1] != '}');
}

/* Skips the record that does not parse: a line is removed from *io_rest, and a record within a
 * larger value is emptied in `text`, which is r->text. Fails if the record's bounds are unclear. */
static void reader_recover(struct backlog_reader *r, uint8_t *text, struct mk_str *io_rest,
                           bool has_lines, const json_error_t *e)
{
    struct mk_str after = *io_rest;
    const struct mk_str first = mk_str_cut(&after, '\n');
    const bool is_line = has_lines && !backlog_begins_document(first);
    const struct mk_str record =
        is_line ? first : backlog_record_around(*io_rest, mk_sub_sat((size_t)e->position, 1));
    /* The parser notices a line that was cut short only on the next one. */
    const size_t line =
        backlog_line_at(r, r->offset) + (is_line || e->line < 1 ? 0 : (size_t)e->line - 1);
    char what[MK_FAULT_MAX];

    reader_explain(what, r, record.n > 0 ? record : *io_rest, e);
    if (json_error_code(e) == json_error_out_of_memory || e->text[0] == '\0')
        backlog_fail_at(r, line, BACKLOG_NO_MEMORY);
    else if (mk_str_starts(first, "<<<<<<<"))
        backlog_fail_at(r, line, "resolve this merge conflict first");
    else if (record.n == 0 || r->emptied == EMPTIED_MAX)
        backlog_fail_at(r, line, what);
    else if (r->backlog->n_skipped > SKIPPED_MAX)
        backlog_fail_at(r, line, "too many lines are not JSON; check that this is the right file");
    if (r->error != 0)
        return;
    r->backlog->is_cut_off = is_line && mk_str_trim(after).n == 0 && reader_is_unfinished(first, e);
    backlog_flaw_at(r, BACKLOG_UNUSABLE, line, what);
    backlog_end_record(r, "");
    if (is_line) {
        *io_rest = web_trim(mk_str_bytes(mk_str_trim(after)));
        return;
    }
    r->emptied++;
    for (size_t i = 1; i + 1 < record.n; i++)
        text[(size_t)(record.p - r->text.p) + i] = record.p[i] == '\n' ? '\n' : ' ';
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

static void reader_json(struct backlog_reader *r, uint8_t *text)
{
    const bool has_lines = backlog_has_record_lines(r->text) ||
                           (r->lines_before > 0 && !mk_str_starts(r->text, "{\n"));
    struct mk_str rest = mk_str_trim(r->text);

    r->backlog->is_cut_off = false; /* only the last part counts */
    reader_count_values(r);
    while (r->error == 0 && rest.n > 0) {
        json_error_t e;

        r->offset = (size_t)(rest.p - r->text.p);
        r->root = json_loadb(rest.p, rest.n,
                             JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &e);
        if (r->root == NULL) {
            reader_recover(r, text, &rest, has_lines, &e);
            continue;
        }
        if (json_is_object(r->root))
            reader_value(r, r->root);
        for (size_t i = 0; r->error == 0 && i < json_array_size(r->root); i++)
            reader_value(r, json_array_get(r->root, i));
        json_decref(r->root);
        json_object_clear(r->lines);
        r->at = NULL;
        r->emptied = 0;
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
    else if (!mk_str_starts(mk_str_trim(r.text), "---"))
        reader_json(&r, text.p);
    else if (decoded)
        backlog_read_markdown(&r, status);
    else
        backlog_fail_at(&r, backlog_line(r.text, strcspn(r.text.p, (char[]){BACKLOG_BAD_BYTE, 0})),
                        NOT_UNICODE);
    *io_lines += backlog_line(r.text, r.text.n) - 1;
    json_decref(r.lines);
    mk_buf_done(&text);
    return r.error;
}

int backlog_read(struct backlog *b, const char *name, struct mk_bytes file, const char *status,
                 struct mk_fault *reterr)
{
    const int rv = backlog_read_part(b, name, file, status, &(size_t){0}, reterr);

    return rv != 0 ? rv : backlog_check_readable(b, reterr);
}
