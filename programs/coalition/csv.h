/* csv.h - `coalition call --csv` and `coalition get --csv` (docs/how-to/csv.md). */
#ifndef PROGRAMS_CSV_H
#define PROGRAMS_CSV_H

#include "agent.h"

#include <internal/calls.h>

struct csv_options {
    const char *path;     /* NULL: no --csv */
    const char *progress; /* NULL: beside it */
    uint64_t from_line;
};

/** Sends the call once for each row. The agent was opened with words->v[0] and reach, and may be
 * opened again, with a key. A status, after a complaint. */
int csv_import(struct agent *a, const struct words *words, const struct reach *reach,
               const char *role, const struct coa_call *call, const struct csv_options *options);

void csv_export_header(const struct mk_surface_spec *map);
/** Ends the program if the entry does not fit the map's layout. */
void csv_export_entry(const struct mk_surface_spec *map, struct mk_bytes key,
                      struct mk_bytes value);

#endif
