/* shown.h - which of a record's fields members can see without an export. Pure. */
#ifndef IMPORT_SHOWN_H
#define IMPORT_SHOWN_H

#include "backlog/backlog.h"

/** The fields that gateway/tools/tasks/source_fields.h shows; given, and possibly empty. Adds one
 * to the number in `io_counts`, which may be NULL, of each field that only the export has in full.
 */
json_t *import_shown_fields(json_t *record, json_t *io_counts);

#endif
