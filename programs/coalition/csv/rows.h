/* rows.h - turns the rows of a CSV file into a command's bytes, by way of its arguments in JSON. */
#ifndef PROGRAMS_CSV_ROWS_H
#define PROGRAMS_CSV_ROWS_H

#include <internal/calls.h>
#include <mosaik/id.h>

#include <stdio.h>

struct csv_rows {
    FILE *spool;       /* the encoded commands; set by the caller, and borrowed */
    uint64_t n;        /* rows in it */
    struct mk_id hash; /* of the file */
};

/** Checks the whole file, and writes the rows that begin at from_line or later to io->spool. So
 * what is sent was checked, whatever happens to the file. A status, after a complaint. */
[[nodiscard]] int csv_rows_load(struct csv_rows *io, const char *path, const struct coa_call *call,
                                uint64_t from_line);
/** Reads the next row from the spool. False: it cannot be read. */
bool csv_rows_next(struct csv_rows *rows, uint64_t *ret_line, struct mk_buf *ret_command);

#endif
