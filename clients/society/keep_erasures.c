/* keep_erasures.c - see keep_erasures.h. */
#include "keep_erasures.h"

#include "board/erasing.h"
#include "internal.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* A report is counted again, since the roster may have changed so that it makes a quorum. */
#define ERASURES_REPEAT_NS (5 * MK_S)
#define ERASURES_FILES_AT_ONCE 8u /* of traces, so that the node goes on serving */
#define ERASURES_MARKER "erased"

/* --- segments --------------------------------------------------------------------------------- */

/* False: this host does not have the segment, or cannot read it. The file store reports that. */
static bool erasures_copy(const struct society_local *l, struct mk_filestore *store,
                          struct mk_buf *out, const struct board_rewrite *job)
{
    struct mk_arena a = {0};
    const struct board_segment *segment =
        society_local_get(&l->board, BOARD_SEGMENTS, &job->segment, &a);
    const struct mk_file_id id = {segment->file.hash, segment->file.size};

    mk_arena_done(&a);
    if (!society_archive_read_segment(store, out, &id))
        return false;
    board_rewrite_apply(job, out);
    return true;
}

static void erasures_added_cb(struct mk_file_add *x, int status)
{
    struct society_node *s = mk_container_of(x, struct society_node, keeper.erasures.add);

    mk_buf_done(&s->keeper.erasures.adding);
    s->keeper.erasures.status = status;
    s->due |= status == 0;
}

static void erasures_write(struct society_erasure_keeper *k, struct mk_filestore *store)
{
    int rv;

    k->add = (struct mk_file_add){erasures_added_cb,
                                  {mk_hash(mk_buf_bytes(&k->adding)), k->adding.n},
                                  {mk_buf_bytes(&k->adding)}};
    rv = mk_filestore_add(store, &k->add);
    if (rv != 0)
        erasures_added_cb(&k->add, rv);
}

/* True: the host has something to report about this job. */
static bool erasures_work_on(struct society_node *s, const struct society_local *l,
                             struct board_rewritten *ret, const struct board_rewrite *job)
{
    struct society_erasure_keeper *k = &s->keeper.erasures;
    struct mk_filestore *store = mk_hosted_filestore(s->o.node, &s->keeper.board);
    const struct board_proposal *own =
        board_proposal_of(board_erasing_of(l->board.machine), job, &s->o.key->peer);
    struct mk_buf copy = {0};
    struct mk_arena a = {0};
    const struct board_segment *segment =
        society_local_get(&l->board, BOARD_SEGMENTS, &job->segment, &a);
    const uint64_t size = segment->file.size;

    mk_arena_done(&a);
    if (own == NULL) {
        if (!erasures_copy(l, store, &copy, job))
            return false;
        *ret = (struct board_rewritten){job->segment, job->job, mk_hash(mk_buf_bytes(&copy))};
        mk_buf_done(&copy);
        return true;
    }
    if (mk_filestore_has(store, &(struct mk_file_id){own->hash, size})) {
        *ret = (struct board_rewritten){job->segment, job->job, own->hash, true};
        return !own->stored || mk_now(l->loop) >= k->repeat_ns;
    }
    if (k->adding.n == 0 && erasures_copy(l, store, &k->adding, job))
        erasures_write(k, store);
    return false;
}

static int erasures_replace_segments(struct society_node *s, const struct society_local *l,
                                     struct mk_fault *reterr)
{
    const struct coa_table *jobs = &board_erasing_of(l->board.machine)->rewrites;
    struct society_erasure_keeper *k = &s->keeper.erasures;
    struct board_command c = {board_command_Rewritten};
    bool reports = false;
    int rv;

    if (jobs->n == 0 || l->board.replaying ||
        mk_hosted_filestore(s->o.node, &s->keeper.board) == NULL ||
        !mk_roster_has(l->board.roster, &s->o.key->peer))
        return 0;
    for (size_t i = 0; !reports && i < jobs->n; i++)
        reports = erasures_work_on(s, l, &c.u.rewritten, coa_table_at(jobs, i));
    if (!reports)
        return k->status == 0 ? 0 : mk_fault(reterr, k->status, "%s", mk_strerror(k->status));
    k->repeat_ns = mk_now(l->loop) + ERASURES_REPEAT_NS;
    rv = society_send(s, SOCIETY_ROLE_BOARD, &board_command_type, &c, reterr);
    s->due |= rv == 0;
    return rv;
}

/* --- the folder `archive` --------------------------------------------------------------------- */

/* The erasure of the task that a line of traces names, or NULL. Parsing each line would be slow. */
static const struct board_erasure *erasures_of_line(const struct society_local *l,
                                                    struct mk_str line, struct mk_arena *a)
{
    static const char key[] = "\"task\":\"";
    const char *at = memmem(line.p, line.n, key, strlen(key));
    struct mk_id task;

    if (at == NULL || (size_t)(line.p + line.n - at) < strlen(key) + 2 * sizeof task ||
        mk_unhex(task.b, sizeof task.b, at + strlen(key), 2 * sizeof task) != 0)
        return NULL;
    return society_local_get(&l->board, BOARD_ERASURES, &task, a);
}

static unsigned erasures_event_of(json_t *row)
{
    static const char *const names[] = {
#define ERASURES_NAME(S, Name, ...) #Name,
        BOARD_EVENT_TABLE(ERASURES_NAME, board_event)
#undef ERASURES_NAME
    };

    for (unsigned i = 0; i < MK_COUNT(names); i++)
        if (web_is(row, "event", names[i]) || web_has(json_object_get(row, "event"), names[i]))
            return 1u << i;
    return UINT8_MAX;
}

/* The board does not say which bytes it erased, so each trace of that kind loses its text. A
 * damaged line of the task is dropped. */
static void erasures_put_line(const struct society_local *l, struct mk_buf *out, struct mk_str line)
{
    struct mk_arena a = {0};
    const struct board_erasure *e = erasures_of_line(l, line, &a);
    json_t *row = e != NULL ? door_parse(mk_str_bytes(line)) : NULL;

    if (e == NULL ||
        (row != NULL && (web_get_number(row, "index") > e->seq ||
                         (e->events & erasures_event_of(row)) == 0 || web_is(row, "text", "")))) {
        mk_buf_put(out, line.p, line.n);
        mk_buf_put_u8(out, '\n');
    } else if (row != NULL) {
        json_object_set_new(row, "text", json_string(BOARD_ERASED));
        web_put(out, json_incref(row));
        mk_buf_put_u8(out, '\n');
    }
    json_decref(row);
    mk_arena_done(&a);
}

void society_erasures_clean_traces(const struct society_local *l, struct mk_buf *io)
{
    struct mk_buf lines = {0};

    if (board_erasing_of(l->board.machine) == NULL)
        return;
    for (struct mk_str rest = mk_buf_str(io); rest.n > 0;)
        erasures_put_line(l, &lines, mk_str_cut(&rest, '\n'));
    mk_buf_done(io);
    *io = lines;
}

static int erasures_clean_traces(const struct society_local *l, const char *path,
                                 struct mk_arena *a, struct mk_fault *reterr)
{
    MK_AUTO_BUF(file);

    MK_TRY(mk_files_read(l->loop, &file, path, 0, SOCIETY_ARCHIVE_FILE_MAX, reterr));
    society_erasures_clean_traces(l, &file);
    return society_archive_write(l, mk_arena_printf(a, "traces%s", strrchr(path, '/')), &file,
                                 reterr);
}

/* The board has each of these tasks, unless all of it was erased. */
static int erasures_remove_tasks(const struct society_local *l, struct mk_fault *reterr)
{
    struct mk_id cursor = MK_ZERO_ID, task;
    struct mk_bytes key, value;
    int rv = 0;

    while (rv == 0 && mk_map_next(l->board.surfaces, BOARD_ERASURES, &cursor, &key, &value) &&
           mk_decode(&task, &mk_id_type, key, NULL, NULL) == 0) {
        struct mk_arena a = {0};
        const char *path =
            mk_arena_printf(&a, "%s/" SOCIETY_ARCHIVE "/tasks/%s.json", l->folder, MK_HEX(&task));

        mk_files_remove(l->loop, path, 0);
        if (door_path_exists(path))
            rv = mk_fault(reterr, MK_EIO, "cannot delete %s", path);
        mk_arena_done(&a);
    }
    return rv;
}

static uint64_t erasures_newest(const struct society_local *l)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    struct board_erasure e;
    uint64_t newest = 0;

    while (mk_map_next(l->board.surfaces, BOARD_ERASURES, &cursor, &key, &value))
        if (mk_decode(&e, &board_erasure_type, value, NULL, NULL) == 0)
            newest = mk_max(newest, e.number);
    return newest;
}

/* The marker only spares later starts the reading. */
static void erasures_load_marker(struct society_erasure_keeper *k, const struct society_local *l,
                                 struct mk_arena *a)
{
    struct mk_buf text = {0};

    /* After a malformed marker the files are cleaned again. */
    if (mk_files_read(l->loop, &text,
                      mk_arena_printf(a, "%s/" SOCIETY_ARCHIVE "/" ERASURES_MARKER, l->folder), 0,
                      COA_FILE_MAX, NULL) == 0)
        (void)mk_str_u64(&k->cleaned, mk_str_trim(mk_buf_str(&text)), UINT64_MAX);
    mk_buf_done(&text);
    k->loaded = true;
}

static int erasures_clean_folder(struct society_node *s, const struct society_local *l,
                                 struct mk_arena *a, struct mk_fault *reterr)
{
    struct society_erasure_keeper *k = &s->keeper.erasures;
    const uint64_t newest = erasures_newest(l);
    struct mk_buf marker = {0};
    const char **paths;
    size_t n = 0;
    int rv = 0;

    if (!k->loaded)
        erasures_load_marker(k, l, a);
    if (k->cleaning == 0 && (newest == 0 || newest == k->cleaned))
        return 0;
    if (k->cleaning == 0) {
        rv = erasures_remove_tasks(l, reterr);
        k->cleaning = rv == 0 ? newest : 0;
        k->next_file = 0;
    }
    paths = society_archive_list(l->folder, "traces", ".jsonl", a);
    if (paths == NULL)
        return mk_fault(reterr, MK_EIO, "%s/" SOCIETY_ARCHIVE "/traces: %s", l->folder,
                        strerror(errno));
    while (paths[n] != NULL)
        n++;
    for (unsigned i = 0; rv == 0 && i < ERASURES_FILES_AT_ONCE && k->next_file < n; i++) {
        rv = erasures_clean_traces(l, paths[k->next_file], a, reterr);
        k->next_file += rv == 0;
    }
    if (rv != 0 || k->next_file < n)
        return rv;
    k->cleaned = k->cleaning;
    k->cleaning = 0;
    mk_buf_printf(&marker, "%" PRIu64 "\n", k->cleaned);
    return society_archive_write(l, ERASURES_MARKER, &marker, reterr);
}

/* --- both ------------------------------------------------------------------------------------- */

int society_keep_erasures(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct society_local l;
    struct mk_fault why;
    int folder, segments;

    if (society_keep_look(s, &l, NULL) != 0 || board_erasing_of(l.board.machine) == NULL)
        return 0;
    folder = erasures_clean_folder(s, &l, &a, &why);
    mk_arena_done(&a);
    segments = erasures_replace_segments(s, &l, folder == 0 ? &why : NULL);
    if (folder == 0 && segments == 0)
        return 0;
    return mk_fault_from(reterr, folder != 0 ? folder : segments, &why,
                         "an erased text is still in this host's archive: %s", why.text);
}

void society_keep_erasures_close(struct society_node *s)
{
    mk_file_add_cancel(&s->keeper.erasures.add);
    mk_buf_done(&s->keeper.erasures.adding);
}
