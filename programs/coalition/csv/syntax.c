/* syntax.c - see syntax.h. */
#include "syntax.h"

#define SYNTAX_END (-1)
#define SYNTAX_SAVE_AS "save the file as \"CSV UTF-8\""

static int syntax_peek(struct csv_reader *r)
{
    if (r->rest.n == 0 && !r->has_ended) {
        r->rest = r->fill(r);
        r->has_ended = r->rest.n == 0;
    }
    return r->has_ended ? SYNTAX_END : r->rest.p[0];
}

/* Consumes the byte that syntax_peek() has shown. */
static int syntax_take(struct csv_reader *r)
{
    const int c = r->rest.p[0];

    r->rest = MK_BYTES(r->rest.p + 1, r->rest.n - 1);
    r->line += c == '\n' || (c == '\r' && syntax_peek(r) != '\n');
    return c;
}

static bool syntax_is_separator(int c)
{
    return c == ',' || c == ';' || c == '\t';
}

static bool syntax_ends_cell(const struct csv_reader *r, int c)
{
    return c == SYNTAX_END || c == '\n' || c == '\r' ||
           (r->separator != 0 ? c == r->separator : syntax_is_separator(c));
}

/* A byte order mark, and the line with which Excel is told the separator. */
static int syntax_begin(struct csv_reader *r, struct mk_fault *reterr)
{
    struct mk_str s;

    r->line = 1;
    (void)syntax_peek(r);
    s = mk_bytes_str(r->rest);
    if (mk_str_starts(s, "\xff\xfe") || mk_str_starts(s, "\xfe\xff") ||
        (s.n >= 2 && (s.p[0] == 0 || s.p[1] == 0)))
        return mk_fault(reterr, MK_EMALFORMED, "this is UTF-16 or UTF-32; " SYNTAX_SAVE_AS);
    if (mk_str_starts(s, "PK\x03\x04") || mk_str_starts(s, "\xd0\xcf\x11\xe0"))
        return mk_fault(reterr, MK_EMALFORMED, "this is a workbook or archive; " SYNTAX_SAVE_AS);
    (void)mk_str_skip(&s, "\xef\xbb\xbf");
    if (mk_str_starts(s, "sep=") && s.n > 4 && syntax_is_separator(s.p[4])) {
        r->separator = (unsigned char)s.p[4];
        s = (struct mk_str){s.p + 5, s.n - 5};
    }
    r->rest = mk_str_bytes(s);
    return 0;
}

/* From after the opening quote to the end of the cell. */
static int syntax_read_quoted(struct csv_reader *r, struct mk_fault *reterr)
{
    for (;;) {
        int c;

        if (syntax_peek(r) == SYNTAX_END || r->text.n > CSV_ROW_MAX)
            return mk_fault(reterr, MK_EMALFORMED, "this cell's opening quote is not closed%s",
                            r->has_ended ? "" : " within 1 MiB");
        c = syntax_take(r);
        if (c == '"' && syntax_peek(r) != '"')
            break;
        mk_buf_put_u8(&r->text, (uint8_t)(c == '"' ? syntax_take(r) : c));
    }
    while (syntax_peek(r) == ' ')
        (void)syntax_take(r);
    if (!syntax_ends_cell(r, syntax_peek(r)))
        return mk_fault(reterr, MK_EMALFORMED,
                        "text follows the closing quote; write a quote within a cell as \"\"");
    return 0;
}

/* Appends its text to r->text, and sets all of *io but text.p. */
static int syntax_read_cell(struct csv_reader *r, struct csv_cell *io, struct mk_fault *reterr)
{
    const size_t start = r->text.n;
    int rv = 0;

    *io = (struct csv_cell){.line = r->line};
    while (syntax_peek(r) == ' ' && r->text.n <= CSV_ROW_MAX)
        mk_buf_put_u8(&r->text, (uint8_t)syntax_take(r));
    io->is_quoted = syntax_peek(r) == '"';
    if (io->is_quoted) {
        r->text.n = start;
        (void)syntax_take(r);
        rv = syntax_read_quoted(r, reterr);
    }
    while (rv == 0 && !syntax_ends_cell(r, syntax_peek(r)) && r->text.n <= CSV_ROW_MAX)
        mk_buf_put_u8(&r->text, (uint8_t)syntax_take(r));
    io->text.n = r->text.n - start;
    if (rv == 0 && r->text.n > CSV_ROW_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "the row has over 1 MiB");
    if (rv == 0 && io->text.n > 0 && !mk_utf8_valid(r->text.p + start, io->text.n))
        return mk_fault(reterr, MK_EMALFORMED,
                        "this is not UTF-8, but perhaps Windows-1252; " SYNTAX_SAVE_AS);
    return rv;
}

static int syntax_read_row(struct csv_reader *r, struct mk_fault *reterr)
{
    mk_buf_clear(&r->text);
    for (r->n = 1;; r->n++) {
        const int rv = syntax_read_cell(r, &r->cells[r->n - 1], reterr);
        const int end = rv != 0 || syntax_peek(r) == SYNTAX_END ? SYNTAX_END : syntax_take(r);

        if (!syntax_is_separator(end))
            return rv;
        if (r->n == CSV_COLUMNS_MAX)
            return mk_fault(reterr, MK_EMALFORMED, "the row has over %u cells", CSV_COLUMNS_MAX);
        r->separator = end;
    }
}

/* Points the cells at their texts. False: all are blank. */
static bool syntax_place_cells(struct csv_reader *r)
{
    const char *at = mk_buf_text(&r->text);
    bool has_text = false;

    for (struct csv_cell *c = r->cells; c < r->cells + r->n; c++) {
        c->text.p = at;
        at += c->text.n;
        has_text |= (c->is_quoted ? c->text : mk_str_trim(c->text)).n > 0;
    }
    return has_text;
}

int csv_read(struct csv_reader *r, struct mk_fault *reterr)
{
    int rv = 0;

    if (r->line == 0) {
        r->n = 1;
        r->cells[0].line = 1;
        rv = syntax_begin(r, reterr);
    }
    while (rv == 0 && syntax_peek(r) != SYNTAX_END) {
        rv = syntax_read_row(r, reterr);
        if (rv == 0 && syntax_place_cells(r)) {
            r->separator = r->separator != 0 ? r->separator : ',';
            return 0;
        }
    }
    r->n = rv == 0 ? 0 : r->n;
    return rv;
}

void csv_reader_done(struct csv_reader *r)
{
    mk_buf_done(&r->text);
}

/* --- texts that a spreadsheet would evaluate -------------------------------------------------- */

/* Apostrophes before such a text count too, so that removing one is the exact reverse. Any other
 * text that begins with an apostrophe passes unchanged in both directions. */
static bool syntax_needs_escape(struct mk_str s)
{
    /* The last four are the full-width forms of the first. */
    static const char *const starts[] = {"=",
                                         "+",
                                         "-",
                                         "@",
                                         "\t",
                                         "\r",
                                         "\n",
                                         "\xef\xbc\x9d",
                                         "\xef\xbc\x8b",
                                         "\xef\xbc\x8d",
                                         "\xef\xbc\xa0"};

    while (mk_str_skip(&s, "'"))
        continue;
    if (s.n == 0 || mk_str_is(s, "null"))
        return true;
    while (mk_str_skip(&s, " "))
        continue;
    for (size_t i = 0; i < MK_COUNT(starts); i++) {
        if (mk_str_starts(s, starts[i]))
            return true;
    }
    return false;
}

void csv_put_text(struct mk_buf *out, struct mk_str text)
{
    bool is_quoted = mk_str_trim(text).n != text.n;

    for (size_t i = 0; i < text.n; i++) {
        const char c = text.p[i];

        is_quoted |= c == '"' || c == '\r' || c == '\n' || syntax_is_separator(c);
    }
    mk_buf_put_str(out, is_quoted ? "\"" : "");
    mk_buf_put_str(out, syntax_needs_escape(text) ? "'" : "");
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '"')
            mk_buf_put_u8(out, '"');
        mk_buf_put_u8(out, (uint8_t)text.p[i]);
    }
    mk_buf_put_str(out, is_quoted ? "\"" : "");
}

struct mk_str csv_unescape(struct mk_str cell)
{
    struct mk_str rest = cell;

    return mk_str_skip(&rest, "'") && syntax_needs_escape(rest) ? rest : cell;
}

static bool syntax_skip_digits(struct mk_str *s)
{
    const size_t before = s->n;

    while (s->n > 0 && s->p[0] >= '0' && s->p[0] <= '9')
        *s = (struct mk_str){s->p + 1, s->n - 1};
    return s->n < before;
}

bool csv_is_number(struct mk_str text)
{
    (void)mk_str_skip(&text, "-");
    if (!mk_str_skip(&text, "0") && !syntax_skip_digits(&text))
        return false;
    if (mk_str_skip(&text, ".") && !syntax_skip_digits(&text))
        return false;
    if (mk_str_skip(&text, "e") || mk_str_skip(&text, "E")) {
        if (!mk_str_skip(&text, "+"))
            (void)mk_str_skip(&text, "-");
        return syntax_skip_digits(&text) && text.n == 0;
    }
    return text.n == 0;
}
