/* sending.h - sends an import's rows as a series (internal/series.h), and records their outcomes.
 */
#ifndef PROGRAMS_CSV_SENDING_H
#define PROGRAMS_CSV_SENDING_H

#include "agent.h"
#include "progress.h"
#include "rows.h"

struct csv_import {
    const char *path; /* of the rows */
    struct csv_rows rows;
    struct csv_progress progress;
    struct agent *agent;
    struct mk_bond *bond;
    uint32_t timeout_ms;
};

/** A hash of the deployment and its present members. Two committees may run the same deployment. */
struct mk_id csv_committee_of(const struct mk_bond *bond);
/** Goes on from the progress file's record until every row has an outcome, and then returns 0.
 * Otherwise a status, after a complaint that says how far it got. */
int csv_send(struct csv_import *m);

#endif
