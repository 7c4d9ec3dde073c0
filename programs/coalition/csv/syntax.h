/* syntax.h - reads and writes CSV (RFC 4180), one row at a time (docs/how-to/csv.md).
 *
 * The first row is a header of names, so its first comma, semicolon or tab is the separator. */
#ifndef PROGRAMS_CSV_SYNTAX_H
#define PROGRAMS_CSV_SYNTAX_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#define CSV_COLUMNS_MAX 1024u
#define CSV_ROW_MAX (1u << 20) /* bytes in the cells of one row */

struct csv_cell {
    struct mk_str text; /* valid UTF-8, without the quotes */
    uint64_t line;      /* where it begins, from 1 */
    bool is_quoted;
};

/** Set `fill`, and leave the rest zero. */
struct csv_reader {
    /** The next bytes of the file, lent until the next call; none at its end. The first piece has
     * at least eight bytes, or the whole file. */
    struct mk_bytes (*fill)(struct csv_reader *r);
    struct csv_cell cells[CSV_COLUMNS_MAX]; /* of the last row; lent until the next */
    size_t n;                               /* after a mistake, the cell that has it is the last */

    struct mk_bytes rest;
    struct mk_buf text;
    uint64_t line; /* 0: nothing is read yet */
    int separator; /* 0: not seen yet */
    bool has_ended;
};

/** Reads the next row that has a cell which is not blank. At the end, r->n is 0. MK_EMALFORMED. */
[[nodiscard]] int csv_read(struct csv_reader *r, struct mk_fault *reterr);
void csv_reader_done(struct csv_reader *r);

/** Appends a cell that has no formula for a spreadsheet, is not empty, and is not `null`. */
void csv_put_text(struct mk_buf *out, struct mk_str text);
/** The text that csv_put_text() was given for this cell; lent from it. */
struct mk_str csv_unescape(struct mk_str cell);
/** Is it a number as JSON writes it? */
bool csv_is_number(struct mk_str text);

#endif
