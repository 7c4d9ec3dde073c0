/* omitted.h - what an export leaves out, and where to get it. */
#ifndef IMPORT_OMITTED_H
#define IMPORT_OMITTED_H

#include "import/snapshot.h"

#include <coalition/tool.h>

/** {archived_tasks, archived_tasks_exact, expired_texts, attachments, other}; given. */
json_t *import_omitted(const struct import_snapshot *board);
/** Explains that object on standard error. */
void import_omitted_explain(struct coa_tool *t, const json_t *omitted);

#endif
