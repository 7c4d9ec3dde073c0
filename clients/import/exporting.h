/* exporting.h - the command `agent export`. */
#ifndef IMPORT_EXPORTING_H
#define IMPORT_EXPORTING_H

#include <coalition/tool.h>

int import_run_export(struct coa_tool *t);

#endif
