/* history.c - the files of history.h, and a member's duty to write them. */
#include "chronicle/history.h"
#include "chronicle/member.h"

#include <inttypes.h>
#include <mosaik/files.h>
#include <mosaik/roster.h>
#include <stdio.h>

#define HISTORY_FOLDER_FILES 1000u
#define HISTORY_PACE_NS (20 * MK_MS)
/* Once the files have caught up. Each report is a command that every member verifies. */
#define HISTORY_REST_NS (250 * MK_MS)
#define HISTORY_BATCH_BYTES (2u << 20)
#define HISTORY_BATCH_BUNDLES 256u

const char *chronicle_history_path(const struct chronicle_log *l, uint64_t number,
                                   char out[CHRONICLE_HISTORY_PATH_MAX])
{
    snprintf(out, CHRONICLE_HISTORY_PATH_MAX, "history/%s/%" PRIu64 "/%" PRIu64 "-%.16s",
             MK_HEX(&l->module), number / HISTORY_FOLDER_FILES, number,
             MK_HEX(chronicle_log_bundle_root(l, number)));
    return out;
}

bool chronicle_history_has(struct mk_env *loop, const char *path)
{
    struct mk_buf nothing = {0};
    int rv = mk_files_read(loop, &nothing, path, MK_FILES_OWN, 0, NULL);

    mk_buf_done(&nothing);
    return rv == MK_ELIMIT;
}

static int history_read(struct chronicle_pager *p, struct mk_buf *out, uint64_t number,
                        struct mk_fault *reterr)
{
    struct chronicle_history *h = mk_container_of(p, struct chronicle_history, pager);
    char path[CHRONICLE_HISTORY_PATH_MAX];

    return mk_files_read(h->loop, out, chronicle_history_path(h->log, number, path), MK_FILES_OWN,
                         CHRONICLE_FILE_MAX, reterr);
}

void chronicle_history_open(struct chronicle_history *h, struct chronicle_log *l,
                            struct mk_env *loop)
{
    *h = (struct chronicle_history){{history_read}, l, loop};
    l->pager = &h->pager;
}

void chronicle_history_close(struct chronicle_history *h, struct chronicle_log *l)
{
    chronicle_pager_done(&h->pager);
    l->pager = NULL;
}

int chronicle_history_check(struct mk_machine *machine, struct mk_env *loop,
                            struct mk_fault *reterr)
{
    struct chronicle_history h;
    struct chronicle_log *l;
    int rv = 0;

    while (machine->inner != NULL)
        machine = machine->inner;
    l = &mk_container_of(machine, struct chronicle_machine, machine)->log;
    chronicle_history_open(&h, l, loop);
    for (uint64_t number = 0; number < l->dropped && rv == 0; number++)
        rv = chronicle_log_load(l, number * TLOG_WIDTH, reterr);
    chronicle_history_close(&h, l);
    return rv;
}

/* --- storing ---------------------------------------------------------------------------------- */

struct history_storing {
    struct chronicle_duty duty;
    struct mk_exec exec;
    bool retired;
    uint64_t stored;     /* the files reach from the machine's oldest bundle to here */
    uint64_t planned;    /* and with the batch to here */
    struct mk_work work; /* owns the fields below while it runs */
    struct mk_env *loop;
    struct mk_buf batch;
    int status;
    struct mk_fault fault;
};

bool chronicle_storing_is_true(const struct chronicle_duty *d)
{
    const struct history_storing *s = mk_container_of(d, struct history_storing, duty);

    return mk_max(s->stored, d->machine->log.dropped) >=
           chronicle_window_stored_by(d->machine, mk_host_peer(d->host));
}

static bool history_store_due(const struct chronicle_duty *d)
{
    const struct history_storing *s = mk_container_of(d, struct history_storing, duty);
    const struct chronicle_machine *m = d->machine;
    const struct mk_peer *self = mk_host_peer(d->host);

    if (m->machine.revision == 0 || s->retired || !mk_roster_has(mk_host_roster(d->host), self))
        return false;
    return !chronicle_storing_is_true(d) ||
           chronicle_window_stored_by(m, self) < m->log.size / TLOG_WIDTH;
}

static void history_reported(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    struct history_storing *s = mk_container_of(x, struct history_storing, exec);

    (void)outcome;
    s->retired = status == MK_ERETIRED;
    if (status != MK_ECANCELED)
        chronicle_duty_end(&s->duty, s->retired ? 0 : status, fault);
}

static void history_store_run(struct mk_work *w)
{
    struct history_storing *s = mk_container_of(w, struct history_storing, work);

    s->status = chronicle_batch_write(&s->batch, s->loop, MK_FILES_OWN, &s->fault);
}

static int history_report(struct history_storing *s)
{
    struct mk_host *h = s->duty.host;
    struct chronicle_command c = {chronicle_command_Stored,
                                  .u.stored = {*mk_host_peer(h), s->stored}};
    struct mk_arena a = {0};

    mk_host_sign(h, CHRONICLE_STORED_TAG,
                 chronicle_stored_record(&s->duty.machine->log, s->stored, &a),
                 &c.u.stored.signature);
    mk_arena_done(&a);
    return mk_host_execute_value(h, &s->exec, &chronicle_command_type, &c);
}

static void history_store_done(struct mk_work *w)
{
    struct history_storing *s = mk_container_of(w, struct history_storing, work);
    struct chronicle_duty *d = &s->duty;
    int rv = s->status;

    if (rv == 0)
        s->stored = s->planned;
    if (rv == 0 && s->stored > chronicle_window_stored_by(d->machine, mk_host_peer(d->host))) {
        rv = history_report(s);
        if (rv == 0)
            return;
        mk_fault(&s->fault, rv, "%s", mk_strerror(rv));
    }
    s->retired = rv == MK_ERETIRED;
    chronicle_duty_end(d, s->retired ? 0 : rv, &s->fault);
}

/* A file that is there is written again unless it was reported: after a failed sync it may be
 * readable but not durable. */
static void history_store(struct chronicle_duty *d)
{
    struct history_storing *s = mk_container_of(d, struct history_storing, duty);
    const struct chronicle_log *l = &d->machine->log;
    uint64_t reported = chronicle_window_stored_by(d->machine, mk_host_peer(d->host)), end;
    char path[CHRONICLE_HISTORY_PATH_MAX];

    s->loop = mk_host_loop(d->host);
    s->planned = mk_max(s->stored, l->dropped);
    end = mk_min(l->size / TLOG_WIDTH, s->planned + HISTORY_BATCH_BUNDLES);
    for (; s->planned < end && s->batch.n < HISTORY_BATCH_BYTES; s->planned++) {
        const struct tlog_tile tile = {TLOG_ENTRIES, s->planned, TLOG_WIDTH};

        chronicle_history_path(l, s->planned, path);
        if (s->planned >= reported || !chronicle_history_has(s->loop, path))
            chronicle_batch_add(&s->batch, NULL, path, chronicle_log_tile(l, tile));
    }
    d->pace_ns = s->planned < l->size / TLOG_WIDTH ? HISTORY_PACE_NS : HISTORY_REST_NS;
    mk_work_start(s->loop, &s->work);
}

static void history_store_cancel(struct chronicle_duty *d)
{
    struct history_storing *s = mk_container_of(d, struct history_storing, duty);

    mk_work_cancel(&s->work);
    mk_buf_done(&s->batch);
}

struct chronicle_duty *chronicle_storing_new(void)
{
    struct history_storing *s = mk_alloc(sizeof *s);

    s->duty = (struct chronicle_duty){"storing", HISTORY_PACE_NS, history_store_due, history_store,
                                      history_store_cancel};
    s->work = (struct mk_work){history_store_run, history_store_done};
    s->exec.cb = history_reported;
    return &s->duty;
}
