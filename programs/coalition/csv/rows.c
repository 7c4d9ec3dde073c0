/* rows.c - see rows.h. A cell only becomes a JSON token here; the layout's reader judges it. */
#include "rows.h"

#include "program.h"
#include "syntax.h"

#include <coalition/service.h>
#include <internal/libc.h>
#include <internal/logical.h>
#include <mosaik/text.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define ROWS_DEPTH_MAX 32u
#define ROWS_EXACT_DIGITS 15u /* a JSON number with no more is exact for every reader */

struct rows_column {
    const char *path; /* as the layout spells it; NULL: the column has no name */
    const struct mk_field *fields[ROWS_DEPTH_MAX];
    size_t depth;
    const struct mk_type *type; /* of the last field, without its options */
    bool is_optional;
    bool needs_text; /* so an empty cell is the empty text */
    size_t index;    /* among the cells */
};

struct rows_loading {
    struct csv_reader reader;
    const char *path;
    FILE *file;
    uint8_t piece[1 << 16];
    struct mk_hasher hasher;
    const struct coa_call *call;
    struct rows_column *columns; /* sorted by path, so that the fields of a struct are together */
    size_t n_columns;
    uint64_t padded_line; /* the first with a text that has spaces around it and no quotes */
    struct mk_buf json;
    struct mk_arena arena;
};

static struct mk_bytes rows_fill(struct csv_reader *r)
{
    struct rows_loading *l = mk_container_of(r, struct rows_loading, reader);
    const size_t n =
        feof(l->file) || ferror(l->file) ? 0 : fread(l->piece, 1, sizeof l->piece, l->file);

    mk_hasher_put(&l->hasher, l->piece, n);
    return MK_BYTES(l->piece, n);
}

static int rows_complain_at(const struct rows_loading *l, size_t cell, const char *text)
{
    return complain_because(STATUS_USAGE, MK_CAUSE_BAD_ARGUMENTS,
                            "%s: line %" PRIu64 ", column %zu: %s; nothing was sent", l->path,
                            l->reader.cells[cell].line, cell + 1, text);
}

/* --- the header ------------------------------------------------------------------------------- */

static const struct mk_type *rows_without_options(const struct mk_type *t)
{
    while (t->kind == MK_KIND_OPTION)
        t = t->inner;
    return t;
}

static const struct mk_field *rows_field(const struct mk_type *t, const char *name)
{
    const struct mk_field *similar = NULL;

    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++) {
        if (strcmp(t->fields[i].name, name) == 0)
            return &t->fields[i];
        if (similar == NULL && coa_call_name_matches(t->fields[i].name, name))
            similar = &t->fields[i];
    }
    return similar;
}

static bool rows_resolve(struct rows_loading *l, struct rows_column *io, struct mk_str name)
{
    const char *path = NULL;

    io->type = l->call->arguments;
    for (io->depth = 0; name.p != NULL; io->depth++) {
        const char *word = mk_arena_str(&l->arena, mk_str_cut(&name, '.')).p;
        const struct mk_field *f = rows_field(io->type, word);

        if (f == NULL || io->depth == ROWS_DEPTH_MAX)
            return false;
        io->fields[io->depth] = f;
        io->type = rows_without_options(f->type);
        io->is_optional = io->type != f->type;
        path = path == NULL ? f->name : mk_arena_printf(&l->arena, "%s.%s", path, f->name);
    }
    io->path = path;
    return true;
}

/* An empty cell must not bring an optional struct into being, nor replace a default. */
static bool rows_needs_text(const struct rows_loading *l, const struct rows_column *c)
{
    json_t *defaults = coa_defaults_of(l->call);
    const bool has_default = json_object_get(defaults, c->path) != NULL;

    json_decref(defaults);
    for (size_t i = 0; i < c->depth; i++) {
        if (c->fields[i]->type->kind == MK_KIND_OPTION)
            return false;
    }
    return !has_default && (c->type->kind == MK_KIND_STR || c->type->kind == MK_KIND_BYTES);
}

static bool rows_overlap(const struct rows_column *a, const struct rows_column *b)
{
    for (size_t i = 0; i < a->depth && i < b->depth; i++) {
        if (a->fields[i] != b->fields[i])
            return false;
    }
    return a->path != NULL && b->path != NULL;
}

static int rows_take_column(struct rows_loading *l, size_t i)
{
    const struct mk_str name = mk_str_trim(l->reader.cells[i].text);
    struct rows_column *c = &l->columns[i];
    struct mk_str inner = name;

    c->index = i;
    if (name.n == 0)
        return 0;
    /* `get --csv` puts these before the fields, which a command often takes side by side. */
    if (!rows_resolve(l, c, name) &&
        !((mk_str_skip(&inner, "key.") || mk_str_skip(&inner, "value.")) &&
          rows_resolve(l, c, inner)))
        return rows_complain_at(
            l, i,
            mk_arena_printf(&l->arena,
                            "\"%.*s\" is no argument of %s; the first line must be a header that "
                            "names the arguments",
                            (int)mk_min(name.n, 80), name.p,
                            coa_call_signature(l->call, &l->arena)));
    c->needs_text = rows_needs_text(l, c);
    for (size_t k = 0; k < i; k++) {
        if (rows_overlap(&l->columns[k], c))
            return rows_complain_at(
                l, i, mk_arena_printf(&l->arena, "column %zu gives %s too", k + 1, c->path));
    }
    return 0;
}

static int rows_compare_columns(const void *x, const void *y)
{
    const struct rows_column *a = x, *b = y;

    return strcmp(a->path != NULL ? a->path : "", b->path != NULL ? b->path : "");
}

static int rows_take_header(struct rows_loading *l)
{
    int status = 0;

    l->n_columns = l->reader.n;
    l->columns = mk_arena_take(&l->arena, l->n_columns * sizeof *l->columns);
    for (size_t i = 0; status == 0 && i < l->n_columns; i++)
        status = rows_take_column(l, i);
    mk_sort(l->columns, l->n_columns, sizeof *l->columns, rows_compare_columns);
    return status;
}

/* --- a row ------------------------------------------------------------------------------------ */

static bool rows_is_word(struct mk_str s, const char *word)
{
    return s.n == strlen(word) && strncasecmp(s.p, word, s.n) == 0;
}

static bool rows_has_any(struct mk_str s, const char *characters)
{
    for (const char *c = characters; *c != '\0'; c++) {
        if (memchr(s.p, *c, s.n) != NULL)
            return true;
    }
    return false;
}

static bool rows_is_float(const struct mk_type *t)
{
    return t->kind == MK_KIND_F32 || t->kind == MK_KIND_F64;
}

/* Only one whole value may be pasted among the arguments. */
static bool rows_is_json(struct mk_str s)
{
    json_t *value = json_loadb(s.p, s.n, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    const bool is = value != NULL;

    json_decref(value);
    return is;
}

static bool rows_holds_json(const struct rows_column *c, struct mk_str text)
{
    return c->type->kind > MK_KIND_OPTION && (mk_str_starts(text, "[") || mk_str_starts(text, "{"));
}

static struct mk_str rows_text(const struct rows_loading *l, const struct rows_column *c)
{
    const struct mk_str text = l->reader.cells[c->index].text;

    return c->type != NULL && c->type->kind == MK_KIND_STR ? text : mk_str_trim(text);
}

/* Is a layout's number written so? Then it is a JSON number, unless the reader takes only a string,
 * as for a decimal. */
static bool rows_is_json_number(const struct rows_column *c, struct mk_str text, struct mk_arena *a)
{
    if (c->type->kind > MK_KIND_I128 || text.n > ROWS_EXACT_DIGITS + 1 || !csv_is_number(text) ||
        rows_has_any(text, ".eE"))
        return false;
    return coa_read_json(mk_arena_take(a, c->type->size), c->type, "", text, a, NULL) == 0;
}

static void rows_put_token(struct mk_buf *out, const struct rows_column *c, struct mk_str text,
                           struct mk_arena *a)
{
    const bool is_bool = c->type->kind == MK_KIND_BOOL;

    if (is_bool && (rows_is_word(text, "true") || rows_is_word(text, "false")))
        mk_buf_put_str(out, rows_is_word(text, "true") ? "true" : "false");
    else if (rows_is_float(c->type) && csv_is_number(text)) /* an integer could not be -0 */
        mk_buf_printf(out, "%.*s%s", (int)text.n, text.p, rows_has_any(text, ".eE") ? "" : ".0");
    else if ((c->is_optional && mk_str_is(text, "null")) || rows_is_json_number(c, text, a) ||
             (rows_holds_json(c, text) && rows_is_json(text)))
        mk_buf_put(out, text.p, text.n);
    else
        mk_print_json_str(out, csv_unescape(text));
}

static bool rows_is_given(const struct rows_loading *l, const struct rows_column *c)
{
    return c->path != NULL && (c->needs_text || rows_text(l, c).n > 0);
}

static void rows_put_arguments(struct rows_loading *l, struct mk_arena *a)
{
    const struct rows_column *last = NULL;
    size_t open = 0; /* objects within the outermost */

    mk_buf_clear(&l->json);
    mk_buf_put_u8(&l->json, '{');
    for (const struct rows_column *c = l->columns; c < l->columns + l->n_columns; c++) {
        size_t shared = 0;

        if (!rows_is_given(l, c))
            continue;
        while (shared < open && last->fields[shared] == c->fields[shared])
            shared++;
        for (; open > shared; open--)
            mk_buf_put_u8(&l->json, '}');
        mk_buf_put_str(&l->json, last != NULL ? "," : "");
        for (size_t i = open; i < c->depth; i++) {
            mk_print_json_str(&l->json, mk_str_of(c->fields[i]->name));
            mk_buf_put_str(&l->json, i + 1 < c->depth ? ":{" : ":");
        }
        open = c->depth - 1;
        rows_put_token(&l->json, c, rows_text(l, c), a);
        last = c;
    }
    for (size_t i = 0; i <= open; i++)
        mk_buf_put_u8(&l->json, '}');
}

/* The reader begins with "NAME:LINE:COLUMN: ", a place in JSON that the user has never seen. */
static const char *rows_without_place(const struct mk_fault *f)
{
    const size_t place = strcspn(f->text, " ");

    return place > 0 && f->text[place] == ' ' && f->text[place - 1] == ':' ? f->text + place + 1
                                                                           : f->text;
}

static const char *rows_advice(const struct rows_column *c, struct mk_str text)
{
    if (c->type->kind == MK_KIND_BOOL)
        return "; write true or false";
    if (rows_holds_json(c, text) && !rows_is_json(text))
        return "; the cell is not valid JSON";
    if (c->type->kind == MK_KIND_SEQ && !rows_holds_json(c, text))
        return "; write a list as JSON, such as [1, 2]";
    if (!rows_is_float(c->type) && csv_is_number(text) && rows_has_any(text, "eE"))
        return "; a spreadsheet has put it in scientific notation, which may have lost digits, so "
               "format that column as text and enter it again";
    if (rows_is_float(c->type))
        return "; write it like -1200.5, with a decimal point and no grouping";
    if (c->type->kind <= MK_KIND_I128 && c->type->n_fields == 0 &&
        (!csv_is_number(text) || rows_has_any(text, ".")))
        return "; write a whole number like 1200 or -5, without decimals or grouping";
    return "";
}

/* Reads the cells singly to find the column. A struct in one cell may rely on defaults, which only
 * the whole row gets, so a cell counts only if it is wrong in the same words or is a single value.
 */
static int rows_explain(struct rows_loading *l, const struct mk_fault *whole, struct mk_arena *a)
{
    for (const struct rows_column *c = l->columns; c < l->columns + l->n_columns; c++) {
        const struct mk_str text = rows_text(l, c);
        const struct mk_type *t = c->path != NULL ? c->fields[c->depth - 1]->type : NULL;
        struct mk_fault why = {{0}};

        if (t == NULL || (text.n == 0 && (c->type->kind >= MK_KIND_BOOL || c->is_optional)))
            continue;
        mk_buf_clear(&l->json);
        rows_put_token(&l->json, c, text, a);
        if (coa_read_json(mk_arena_take(a, t->size), t, c->path, mk_buf_str(&l->json), a, &why) ==
            0)
            continue;
        if (text.n > 0 && (l->call->defaults == NULL || !rows_holds_json(c, text)))
            return rows_complain_at(l, c->index,
                                    mk_arena_printf(a, "%s: %s%s", c->path,
                                                    rows_without_place(&why),
                                                    rows_advice(c, text)));
        if (text.n == 0 && l->call->defaults == NULL)
            return rows_complain_at(l, c->index,
                                    mk_arena_printf(a, "%s is empty, and has no default", c->path));
    }
    return complain_because(STATUS_USAGE, MK_CAUSE_BAD_ARGUMENTS,
                            "%s: line %" PRIu64 ": %s; the command is %s; nothing was sent",
                            l->path, l->reader.cells[0].line, rows_without_place(whole),
                            coa_call_signature(l->call, a));
}

/* Where a comma marks decimals, spreadsheets write 1250 as 1.250, and separate cells otherwise. */
static bool rows_may_be_grouped(const struct rows_loading *l, const struct rows_column *c,
                                struct mk_str text)
{
    const bool is_decimal = c->path != NULL && mk_logical_of(c->type) == MK_LOGICAL_DECIMAL;

    if (!is_decimal && (c->path == NULL || !rows_is_float(c->type)))
        return false;
    if (!csv_is_number(text) || rows_has_any(text, "eE"))
        return false;
    (void)mk_str_skip(&text, "-");
    if (text.n < 5 || text.n > 7 || text.p[0] == '0' || text.p[text.n - 4] != '.')
        return false;
    return l->reader.separator != ',' || (is_decimal && mk_logical_places(c->type) < 3);
}

static int rows_check_shape(struct rows_loading *l)
{
    const struct csv_reader *r = &l->reader;

    if (r->n != l->n_columns)
        return rows_complain_at(
            l, (size_t)mk_min(r->n - 1, l->n_columns),
            mk_arena_printf(&l->arena, "the row has %zu cell%s, and the header %zu%s", r->n,
                            r->n == 1 ? "" : "s", l->n_columns,
                            r->n > l->n_columns ? "; quote a cell that holds the separator" : ""));
    for (const struct rows_column *c = l->columns; c < l->columns + l->n_columns; c++) {
        const struct mk_str text = rows_text(l, c);

        if (c->path == NULL && text.n > 0)
            return rows_complain_at(l, c->index, "the header has no name for this column");
        if (memchr(text.p, '\0', text.n) != NULL)
            return rows_complain_at(l, c->index, "JSON arguments cannot hold the character NUL");
        if (rows_may_be_grouped(l, c, text))
            return rows_complain_at(
                l, c->index,
                mk_arena_printf(&l->arena,
                                "the point in %.*s may group thousands; write the number without "
                                "grouping, or add a 0 if it is a decimal point",
                                (int)text.n, text.p));
        if (l->padded_line == 0 && !r->cells[c->index].is_quoted && mk_str_trim(text).n < text.n)
            l->padded_line = r->cells[c->index].line;
    }
    return 0;
}

static int rows_take_row(struct rows_loading *l, struct csv_rows *io)
{
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    struct mk_bytes command;
    int status = rows_check_shape(l);

    if (status != 0)
        return status;
    rows_put_arguments(l, &arena);
    if (coa_call_encode(l->call, &command, mk_buf_str(&l->json), &arena, &fault) == 0) {
        const uint64_t head[] = {l->reader.cells[0].line, command.n};

        (void)fwrite(head, sizeof head, 1, io->spool); /* ferror() tells at the end */
        (void)fwrite(command.p, 1, command.n, io->spool);
        io->n++;
    } else {
        status = rows_explain(l, &fault, &arena);
    }
    mk_arena_done(&arena);
    return status;
}

/* --- the file --------------------------------------------------------------------------------- */

static int rows_read_all(struct rows_loading *l, struct csv_rows *io, uint64_t from_line)
{
    struct mk_fault fault = {{0}};
    int status = 0;

    while (status == 0) {
        const int rv = csv_read(&l->reader, &fault);

        if (ferror(l->file))
            return complain(STATUS_USAGE, "%s: %s", l->path, strerror(errno));
        if (rv != 0)
            return rows_complain_at(l, l->reader.n - 1, fault.text);
        if (l->reader.n == 0)
            break;
        if (l->columns == NULL)
            status = rows_take_header(l);
        else if (l->reader.cells[0].line >= from_line)
            status = rows_take_row(l, io);
    }
    if (status == 0 && l->columns == NULL)
        return complain(STATUS_USAGE, "%s is empty; its first line must name the arguments of %s",
                        l->path, coa_call_signature(l->call, &l->arena));
    if (status == 0 &&
        (fflush(io->spool) != 0 || ferror(io->spool) || fseek(io->spool, 0, SEEK_SET) != 0))
        return complain_because(STATUS_CHECK, MK_CAUSE_STORAGE,
                                "a temporary copy of the rows cannot be written: %s; free some "
                                "space, or name another folder with --progress",
                                strerror(errno));
    if (status == 0 && l->padded_line != 0)
        (void)complain(STATUS_DONE,
                       "warning: %s: spaces around a text are part of it, first in line %" PRIu64,
                       l->path, l->padded_line);
    return status;
}

int csv_rows_load(struct csv_rows *io, const char *path, const struct coa_call *call,
                  uint64_t from_line)
{
    FILE *file = fopen(path, "rb");
    struct rows_loading *l;
    int status;

    if (file == NULL)
        return complain(STATUS_USAGE, "%s: %s", path, strerror(errno));
    l = mk_alloc(sizeof *l);
    l->reader.fill = rows_fill;
    l->path = path;
    l->file = file;
    l->call = call;
    mk_hasher_init(&l->hasher);
    status = rows_read_all(l, io, from_line);
    io->hash = mk_hasher_end(&l->hasher);
    (void)fclose(file);
    csv_reader_done(&l->reader);
    mk_buf_done(&l->json);
    mk_arena_done(&l->arena);
    mk_free(l);
    return status;
}

bool csv_rows_next(struct csv_rows *rows, uint64_t *ret_line, struct mk_buf *ret_command)
{
    uint64_t head[2];

    if (fread(head, sizeof head, 1, rows->spool) != 1 || head[1] > CSV_ROW_MAX)
        return false;
    *ret_line = head[0];
    mk_buf_clear(ret_command);
    return fread(mk_buf_grow(ret_command, (size_t)head[1]), 1, (size_t)head[1], rows->spool) ==
           head[1];
}
