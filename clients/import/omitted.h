/* omitted.h - what an export leaves out. */
#ifndef IMPORT_OMITTED_H
#define IMPORT_OMITTED_H

#include "import/snapshot.h"

#include <coalition/tool.h>

/** All zero is empty. */
struct import_omissions {
    json_t *files; /* the set of attachments that were named */
    size_t texts;  /* that have expired */
};
void import_omissions_add(struct import_omissions *io, const struct import_task *t);
/** The key `omitted` of the export's summary; given. It frees the members of o. */
json_t *import_omitted(struct import_omissions *o, const struct import_snapshot *board);
/** Says the same on standard error. */
void import_omitted_explain(struct coa_tool *t, const json_t *omitted, bool from_copy);

#endif
