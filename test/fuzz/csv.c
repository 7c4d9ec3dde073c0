/* csv.c - the program's CSV reader ends on any input, gives the same rows however the file is cut
 * into pieces, and reads back every text that the writer wrote. */
#include "targets.h"

#include "../../programs/coalition/csv/syntax.h"

#include <string.h>

struct csv_fuzzed {
    struct csv_reader reader;
    struct mk_bytes rest;
    size_t piece;
};

static struct mk_bytes csv_fuzzed_fill(struct csv_reader *r)
{
    struct csv_fuzzed *f = mk_container_of(r, struct csv_fuzzed, reader);
    const size_t n = (size_t)mk_min(f->rest.n, f->piece);
    const struct mk_bytes piece = MK_BYTES(f->rest.p, n);

    if (n > 0)
        f->rest = MK_BYTES(f->rest.p + n, f->rest.n - n);
    return piece;
}

/* Appends each cell as the writer would, in a row of its own after a header. */
static int csv_fuzzed_copy(struct mk_buf *out, struct mk_bytes in, size_t piece, bool unescapes)
{
    struct csv_fuzzed *f = mk_alloc(sizeof *f);
    struct csv_reader *r = &f->reader;
    int rv;

    r->fill = csv_fuzzed_fill;
    f->rest = in;
    f->piece = piece;
    mk_buf_put_str(out, "name\n");
    if (unescapes)
        FUZZ_CHECK(csv_read(r, NULL) == 0 && r->n == 1);
    while ((rv = csv_read(r, NULL)) == 0 && r->n > 0) {
        for (const struct csv_cell *c = r->cells; c < r->cells + r->n; c++) {
            const size_t start = out->n;

            FUZZ_CHECK(mk_utf8_valid(c->text.p, c->text.n));
            csv_put_text(out, unescapes ? csv_unescape(c->text) : c->text);
            FUZZ_CHECK(memchr("=+-@\t\r", out->p[start + (out->p[start] == '"')], 6) == NULL);
            mk_buf_put_u8(out, '\n');
        }
    }
    FUZZ_CHECK(rv == 0 || (r->n >= 1 && r->n <= CSV_COLUMNS_MAX));
    csv_reader_done(r);
    mk_free(f);
    return rv;
}

bool fuzz_csv(const uint8_t *p, size_t n)
{
    struct mk_buf whole = {0}, pieces = {0}, again = {0};
    const int rv = csv_fuzzed_copy(&whole, MK_BYTES(p, n), SIZE_MAX, false);

    FUZZ_CHECK(csv_fuzzed_copy(&pieces, MK_BYTES(p, n), 8, false) == rv);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&whole), mk_buf_bytes(&pieces)));
    if (n < CSV_ROW_MAX) {
        FUZZ_CHECK(csv_fuzzed_copy(&again, mk_buf_bytes(&whole), 9, true) == 0);
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&whole), mk_buf_bytes(&again)));
    }
    mk_buf_done(&whole);
    mk_buf_done(&pieces);
    mk_buf_done(&again);
    return rv == 0;
}

void fuzz_make_csv(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const parts[] = {"a", "null", "'", "=", "-1", " ", "\xc3\xa9", "\"\"", ";"};

    mk_buf_put_str(out, "a,b\r\n");
    for (uint64_t cells = fuzz_below(r, 12); cells > 0; cells--) {
        mk_buf_put_u8(out, '"');
        for (uint64_t i = fuzz_below(r, 4); i > 0; i--)
            mk_buf_put_str(out, parts[fuzz_below(r, MK_COUNT(parts))]);
        mk_buf_put_str(out, cells % 2 == 0 ? "\"," : "\"\n");
    }
}
