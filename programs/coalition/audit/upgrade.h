/* upgrade.h - what the files of `coalition check upgrade` share.
 *
 * The author's rules run in a child process, under the node's limits, so that a crash can be
 * reported.
 *
 *   check_upgrade.c   the parent: options, watching the child, the report
 *   upgrade_trial.c   the child: finds the logs, replays them, and runs the upgrades
 *   upgrade_changes.c what one upgrade changes */
#ifndef PROGRAMS_UPGRADE_H
#define PROGRAMS_UPGRADE_H

#include "node_keys.h"
#include "organism/guard.h"
#include "program.h"

#include <stdatomic.h>

/** Where the child is. Both processes map it, and only the child writes it. */
struct upgrade_progress {
    _Atomic uint64_t rules;    /* that were replayed */
    _Atomic uint32_t revision; /* that is being tried; 0: the log is being replayed */
    uint64_t entry;            /* the last of the log */
    char member[256], component[128], rule[64];
    struct coa_rule_limits limits;
    struct mk_guard_outcome death; /* if a rule has ended the child */
};

struct upgrade_trial {
    const char *path, *component; /* as given; component may be NULL */
    uint64_t examples;
    uint32_t timeout_ms; /* 0: the node's */
    bool is_edit;        /* only a failure of a native organism's rules counts */
    /* Of a node's backup: */
    const char *unpacked; /* the folder with its files; NULL: it is none */
    json_t *manifest;
    struct store_key store;
    struct upgrade_progress *progress;
};

/** Writes a line of JSON to `results` for each upgrade that ends. Returns a status, after a
 * complaint; a failed upgrade is a result, and no error. */
int upgrade_trial_run(const struct upgrade_trial *t, FILE *results);

/** Adds `surfaces`, `timers` and `grown` to a result, from a run that is not committed yet. */
void upgrade_changes_put(json_t *result, struct organism_run *r, uint64_t examples);

/** Warns once for each deployment if its program knows a revision that is not in force. */
void upgrade_warn_pending(const struct mk_component_options *replayed);

#endif
