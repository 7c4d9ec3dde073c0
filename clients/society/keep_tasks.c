/* keep_tasks.c - see keep_tasks.h. */
#include "keep_tasks.h"

#include "board/archiving.h"
#include "internal.h"
#include "adoption.h"

#define TASKS_RETRY_NS MK_S
/* A report is counted again, since the roster may have changed so that it makes a quorum. */
#define TASKS_REPEAT_NS (5 * MK_S)
#define TASKS_REPORTED_MAX 4u      /* segments; the board removes their tasks in one step */
#define TASKS_CHECK_NS (60 * MK_S) /* in which the other hosts normally send their old records */
#define TASKS_CHECKED SOCIETY_ARCHIVE "/checked-tasks"

static struct society_node *keep_tasks_node(struct society_task_keeper *k)
{
    return mk_container_of(k, struct society_node, keeper.segments);
}

static void keep_tasks_changed_cb(void *arg)
{
    struct society_node *s = arg;

    mk_timer_start(s->o.loop, &s->keeper.segments.timer, 0);
    s->due |= s->keeper.segments.adoption.paths != NULL && !s->keeper.segments.adoption.refused;
}

/* --- storing and reporting -------------------------------------------------------------------- */

static struct mk_file_id keep_tasks_file(const struct board_sealed *sealed)
{
    return (struct mk_file_id){sealed->hash, sealed->bytes.n};
}

static void keep_tasks_added_cb(struct mk_file_add *x, int status)
{
    struct society_task_keeper *k = mk_container_of(x, struct society_task_keeper, add);
    struct society_node *s = keep_tasks_node(k);

    mk_buf_done(&k->adding);
    k->status = status;
    if (status != 0)
        k->write_ns = mk_now(s->o.loop) + TASKS_RETRY_NS;
    mk_timer_start(s->o.loop, &k->timer, 0);
}

static void keep_tasks_write(struct society_task_keeper *k, const struct board_archive *x,
                             struct mk_filestore *store)
{
    const struct board_sealed *sealed = coa_table_oldest(&x->sealed);
    int rv;

    for (; sealed != NULL; sealed = coa_table_newer(sealed)) {
        k->add = (struct mk_file_add){keep_tasks_added_cb, keep_tasks_file(sealed)};
        if (!mk_filestore_has(store, &k->add.id))
            break;
    }
    if (sealed == NULL) {
        k->status = 0;
        return;
    }
    mk_buf_put(&k->adding, sealed->bytes.p, sealed->bytes.n);
    k->add.source.bytes = mk_buf_bytes(&k->adding);
    rv = mk_filestore_add(store, &k->add);
    if (rv != 0)
        keep_tasks_added_cb(&k->add, rv);
}

static void keep_tasks_reported_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                   const struct mk_fault *fault)
{
    struct society_task_keeper *k = mk_container_of(x, struct society_task_keeper, report);
    struct society_node *s = keep_tasks_node(k);

    (void)outcome;
    (void)fault;
    k->reporting = false;
    if (status != 0)
        k->report_ns = mk_now(s->o.loop) + TASKS_RETRY_NS;
    if (k->watch != NULL)
        mk_timer_start(s->o.loop, &k->timer, 0);
}

static void keep_tasks_report(struct society_node *s, const struct board_archive *x,
                              const struct mk_filestore *store)
{
    struct society_task_keeper *k = &s->keeper.segments;
    const bool repeats = mk_now(s->o.loop) >= k->repeat_ns;
    struct mk_id keys[TASKS_REPORTED_MAX];
    struct board_command c = {board_command_Stored, .u.stored = {{keys, 0}}};
    size_t *n = &c.u.stored.sealed.n;
    struct mk_arena a = {0};

    for (const struct board_sealed *sealed = coa_table_oldest(&x->sealed);
         sealed != NULL && *n < MK_COUNT(keys); sealed = coa_table_newer(sealed)) {
        const struct mk_file_id file = keep_tasks_file(sealed);

        if (!sealed->stored && mk_filestore_has(store, &file) &&
            (repeats || !board_archive_has_receipt(x, &s->o.key->peer, &sealed->key)))
            keys[(*n)++] = sealed->key;
    }
    if (*n == 0)
        return;
    k->repeat_ns = mk_now(s->o.loop) + TASKS_REPEAT_NS;
    k->report = (struct mk_exec){keep_tasks_reported_cb};
    k->reporting = mk_hosted_submit(s->o.node, &k->report, &s->keeper.board,
                                    mk_encode_in(&a, &board_command_type, &c)) == 0;
    mk_arena_done(&a);
}

static void keep_tasks_timer_cb(struct mk_timer *t)
{
    struct society_task_keeper *k = mk_container_of(t, struct society_task_keeper, timer);
    struct society_node *s = keep_tasks_node(k);
    struct mk_filestore *store = mk_hosted_filestore(s->o.node, &s->keeper.board);
    const uint64_t now_ns = mk_now(s->o.loop);
    const struct board_archive *x;
    struct mk_hosted board;

    if (store == NULL || !mk_hosted_state(s->o.node, &board, &s->keeper.board) ||
        (x = board_archive_of(board.machine)) == NULL)
        return;
    if (k->adding.n == 0 && now_ns >= k->write_ns)
        keep_tasks_write(k, x, store);
    if (!k->reporting && now_ns >= k->report_ns && !board.replaying)
        keep_tasks_report(s, x, store);
}

void society_keep_tasks_open(struct society_node *s)
{
    s->keeper.segments.timer.cb = keep_tasks_timer_cb;
    s->keeper.segments.watch =
        mk_hosted_watch(s->o.node, &s->keeper.board, keep_tasks_changed_cb, s);
}

void society_keep_tasks_close(struct society_node *s)
{
    struct society_task_keeper *k = &s->keeper.segments;

    mk_hosted_unwatch(k->watch);
    k->watch = NULL;
    mk_timer_stop(&k->timer);
    mk_file_add_cancel(&k->add);
    mk_buf_done(&k->adding);
    mk_arena_done(&k->adoption.arena);
}

/* --- the steps that block --------------------------------------------------------------------- */

/* It looks only at the state, since the files of traces can be very large. */
static int keep_tasks_check(struct society_node *s, struct mk_arena *a, struct mk_fault *reterr)
{
    struct society_adoption *adoption = &s->keeper.segments.adoption;
    const char *path = mk_files_join(a, s->o.folder, MK_STR(TASKS_CHECKED));
    struct society_local l;
    size_t lost;

    if (adoption->checked || adoption->ended_ns == 0 ||
        mk_now(s->o.loop) < adoption->ended_ns + TASKS_CHECK_NS ||
        society_keep_look(s, &l, NULL) != 0 || mk_map_count(l.board.surfaces, BOARD_SEALED) > 0)
        return 0;
    adoption->checked = true;
    if (mk_files_exists(s->o.loop, path, 0))
        return 0;
    lost = society_missing_tasks(&l, /* reads_files= */ false, a).n;
    if (lost == 0)
        return 0;
    society_tell(
        s,
        "warning: no host has sent the records of some tasks (at least %zu) that left the "
        "board under an earlier release. `coalition society archive %s --missing` lists them.",
        lost, society_quote(a, s->o.folder));
    return mk_files_write(s->o.loop, path, 0, MK_BYTES("", 0), reterr);
}

int society_keep_tasks(struct society_node *s, struct mk_fault *reterr)
{
    struct society_task_keeper *k = &s->keeper.segments;
    struct mk_arena a = {0};
    struct society_local l;
    int rv = society_keep_look(s, &l, reterr);

    /* A board that was retired before it had an archive never gets one. */
    if (rv != 0 || l.board.replaying || board_archive_of(l.board.machine) == NULL)
        return rv;
    if (!board_archive_of(l.board.machine)->progress.begun)
        return society_has_duties(s)
                   ? society_send(s, SOCIETY_ROLE_BOARD, &board_command_type,
                                  &(struct board_command){board_command_Stored}, reterr)
                   : 0;
    mk_timer_start(s->o.loop, &k->timer, 0); /* for what is due again */
    if (k->status != 0)
        return mk_fault(reterr, k->status, "this host cannot write a segment of tasks: %s",
                        mk_strerror(k->status));
    if (mk_map_count(l.board.surfaces, BOARD_SEGMENTS) > 0)
        rv = society_keep_warn(s, SOCIETY_WARN_SEGMENTS, &a, reterr);
    if (rv == 0)
        rv = keep_tasks_check(s, &a, reterr);
    if (rv == 0)
        rv = society_adopt_old_tasks(s, reterr);
    mk_arena_done(&a);
    return rv;
}
