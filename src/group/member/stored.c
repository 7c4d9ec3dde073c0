/* stored.c - groups' logs without their groups (mosaik/stored.h). */
#include <mosaik/stored.h>

#include "group/core/core.h"
#include "group/core/written.h"

#include <mosaik/files.h>

#define STORED_TURN_MS 1000u
#define STORED_MARKS "restored/"

static int stored_skip_chunk(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    (void)arg;
    (void)chunk;
    (void)reterr;
    return 0;
}

/** Appends a struct mk_stored_log, unless the group is blank. */
static int stored_check_group(struct mk_store_group *g, struct mk_buf *out, struct mk_arena *a,
                              struct mk_fault *reterr)
{
    struct mk_founding founding;
    struct mk_store_state state;
    struct mk_stored_log log;

    if (mk_store_damage(g)[0] != '\0')
        return mk_fault(reterr, MK_ECORRUPT, "%s", mk_store_damage(g));
    mk_store_state(g, &state);
    if (state.last_index == 0 || !mk_fact_get(g, &founding, FACT_FOUNDING, &mk_founding_type, a))
        return 0;
    log.last = state.last_index;
    if (!mk_fact_get(g, &log.roster, FACT_ROSTER, &mk_roster_type, a))
        log.roster = founding.roster;
    mk_buf_put(out, &log, sizeof log);
    if (state.snapshot_index == 0)
        return 0;
    return mk_snap_each(g, state.snapshot_index, MK_SNAP_MAX, stored_skip_chunk, NULL, reterr);
}

int mk_stored_logs_check(struct mk_env *e, struct mk_stored_logs *ret, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    struct mk_store *store = NULL;
    struct mk_buf logs = {0};
    const struct mk_id *id;
    size_t cursor = 0;
    const struct mk_store_options options = {.read_only = true, .lean = true};
    int rv = mk_store_open(e, &store, &options, reterr);

    while (rv == 0 && (id = mk_store_next(store, &cursor)) != NULL)
        rv = stored_check_group(mk_store_find(store, id), &logs, a, reterr);
    if (rv == 0)
        *ret = (struct mk_stored_logs){mk_arena_copy(a, logs.p, logs.n), logs.n / sizeof *ret->v};
    mk_buf_done(&logs);
    mk_store_close(store, NULL, NULL);
    return rv;
}

static void stored_closed(void *closed)
{
    *(bool *)closed = true;
}

int mk_stored_logs_keep(struct mk_env *e, const struct mk_id *deployments, size_t n,
                        struct mk_fault *reterr)
{
    struct mk_store *store;
    const struct mk_id *id;
    uint64_t lsn = 0;
    size_t cursor = 0;
    bool closed = false;
    int rv = mk_store_open(e, &store, &(struct mk_store_options){.lean = true}, reterr);

    if (rv != 0)
        return rv;
    while (rv == 0 && (id = mk_store_next(store, &cursor)) != NULL)
        if (!mk_id_among(id, deployments, n))
            rv = mk_store_remove(mk_store_find(store, id), &lsn);
    while (rv == 0 && mk_store_durable(store) < lsn) {
        mk_loop_turn(e, STORED_TURN_MS);
        rv = mk_store_status(store);
    }
    mk_store_close(store, stored_closed, &closed);
    while (!closed)
        mk_loop_turn(e, STORED_TURN_MS);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "log: %s", mk_strerror(rv));
}

struct stored_mark {
    char path[sizeof STORED_MARKS + MK_ID_HEX];
};

static struct stored_mark stored_mark_of(const struct mk_id *deployment)
{
    struct stored_mark mark = {STORED_MARKS};

    mk_id_hex(deployment, mark.path + sizeof STORED_MARKS - 1);
    return mark;
}

int mk_stored_mark_restored(struct mk_env *e, const struct mk_id *deployment,
                            struct mk_fault *reterr)
{
    return mk_files_write(e, stored_mark_of(deployment).path, MK_FILES_OWN, MK_BYTES("", 0),
                          reterr);
}

bool mk_stored_is_restored(struct mk_env *e, const struct mk_id *deployment)
{
    return mk_files_exists(e, stored_mark_of(deployment).path, MK_FILES_OWN);
}

void mk_stored_unmark(struct mk_env *e, const struct mk_id *deployment)
{
    mk_files_remove(e, stored_mark_of(deployment).path, MK_FILES_OWN);
}
