/* fleet.h - the sites of a settings file, and the I/O on them: one task at a time through a caller,
 * and the search for orphans. The driver and the commands both use it. */
#ifndef ORGANISMS_BRIDGE_FLEET_H
#define ORGANISMS_BRIDGE_FLEET_H

#include "bridge/backend.h"
#include "compute/client.h"

#include <mosaik/world.h>

#define BRIDGE_CALL_MS 30000u

struct bridge_fleet {
    struct mk_env *loop;
    struct bridge_settings settings;
    struct mk_id secret;
    struct bridge_site *sites; /* in the file's order */
    size_t n_sites;
    /** A site has closed or opened, or somebody should look at it. May be NULL. */
    void (*warn)(struct bridge_fleet *f, const struct bridge_site *s, const char *text);

    struct mk_work reading;
    struct mk_buf *logins; /* of each site, while they are being read */
    struct mk_arena arena;
};

/** Copies the settings, and reads the secret and all logins from `folder`. MK_EINVALID: one is
 * missing, malformed, or readable by others. Call bridge_fleet_done() after a failure too. */
int bridge_fleet_open(struct bridge_fleet *ret, struct mk_env *loop,
                      const struct bridge_settings *s, const char *folder, struct mk_fault *reterr);
void bridge_fleet_done(struct bridge_fleet *f);
/** Reads the logins again, off the loop. A site whose login has changed is open again. */
void bridge_fleet_reload(struct bridge_fleet *f);
/** Requesters rely on the content, so it must name the stall and kind of each site. MK_EINVALID. */
[[nodiscard]] int bridge_site_check(const struct bridge_site *site, const struct bridge_content *c,
                                    struct mk_fault *reterr);
/** The content's module in a coalition file, which may be NULL. Lent from file and a. MK_EINVALID.
 */
int bridge_module_reference(struct mk_reference *ret, const struct bridge_content *c,
                            const struct coa_coalition_file *file, struct mk_arena *a,
                            struct mk_fault *reterr);
/** Monotonic. */
uint64_t bridge_fleet_ms(const struct bridge_fleet *f);

/* --- caller.c --------------------------------------------------------------------------------- */

/** Zero at first, but for the first two fields. */
struct bridge_caller {
    struct bridge_fleet *fleet;
    /** BRIDGE_UP or later. The results stay in `task` until the next start. */
    void (*done)(struct bridge_caller *c, enum bridge_next next);
    struct bridge_task task;
    bool busy;

    bool calling;
    uint64_t deadline_ms;
    struct mk_timer timer;
    struct mk_http_call http;
    struct mk_process ssh;
    struct mk_buf output;
};
/** Runs a copy of the task for at most limit_ms, in place of any other. */
void bridge_caller_start(struct bridge_caller *c, const struct bridge_task *t, uint64_t limit_ms);
/** Abandons the task and frees its results. */
void bridge_caller_stop(struct bridge_caller *c);

/* --- sweep.c ---------------------------------------------------------------------------------- */

/** Lists a site's machines, then asks the module for the stall's grants, then ends the machines
 * that are not wanted. In that order no new grant's machine can look like an orphan. */
struct bridge_sweep {
    struct bridge_site *site;
    struct compute_client client; /* with the key of the site's stall */
    /** Asked for each machine, the oldest first. job is NULL if its grant is closed or unknown. */
    bool (*wanted)(struct bridge_sweep *s, const struct bridge_machine *m,
                   const struct compute_job *job);
    void (*done)(struct bridge_sweep *s); /* may be NULL */
    bool busy;
    /* Of the last run. */
    bool judged; /* the list was whole, and the module answered */
    unsigned listed, ended;
    struct mk_fault why; /* "": all went well */

    struct bridge_caller caller;
    struct compute_call call;
    struct mk_buf machines;
};
void bridge_sweep_start(struct bridge_sweep *s, struct bridge_fleet *f);
void bridge_sweep_stop(struct bridge_sweep *s);

#endif
