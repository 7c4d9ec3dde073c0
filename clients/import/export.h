/* export.h - a board as the JSON Lines of beads. Pure. */
#ifndef IMPORT_EXPORT_H
#define IMPORT_EXPORT_H

#include "import/snapshot.h"

/** Appends a line for each task, ordered by id. The same board gives the same bytes. */
void import_export(struct mk_buf *out, const struct import_snapshot *board);

#endif
