/* report.h - what `agent import` says about a plan. */
#ifndef IMPORT_REPORT_H
#define IMPORT_REPORT_H

#include "import/plan.h"

/** "1 task", "2 tasks"; and "2 tasks, 1 note and 1 link from beads". Lent from the tool's arena. */
const char *import_counted(struct coa_tool *t, size_t n, const char *noun);
const char *import_summary(struct coa_tool *t, const struct import_plan *p);
void import_report(struct coa_tool *t, const struct import_plan *p, bool dry_run);
/** After backlog_load() has failed: the other mistakes, and the files that it skipped. */
void import_report_failed_load(struct coa_tool *t, const struct backlog *b);
/** Lists the damaged records from that one on, on standard error. */
void import_report_damage(struct coa_tool *t, const struct backlog *b, size_t first);
/** For --strict: if the backlog has damaged records, it names them and returns an exit status. */
int import_refuse_damage(struct coa_tool *t, const struct backlog *b);

#endif
