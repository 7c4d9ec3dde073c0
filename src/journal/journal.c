/* journal.c - see journal.h.
 *
 * Appended blocks wait in a queue of jobs, each for one segment. One job runs at a time, and a
 * segment grows in the list only when its bytes are durable. */
#include "journal/journal.h"

#include "base/assert.h"
#include "env/cipher.h"

#include <stdio.h>
#include <string.h>

#define JOURNAL_SEGMENT_BYTES (64u << 20)
#define JOURNAL_TERMS_BYTES (900u << 10) /* the open segment's terms are in memory */
#define JOURNAL_JOB_BYTES (2u << 20)
#define JOURNAL_PAGE 4096u
#define JOURNAL_GATHER_NS (250 * MK_MS)
#define JOURNAL_RETRY_NS (10 * MK_S)

struct journal_job {
    struct mk_list node;
    struct mk_segment segment; /* as it is afterwards */
    uint64_t after_entry;      /* its records are of later ones */
    struct mk_buf frames;      /* they end at segment.size */
    struct mk_buf index;       /* not empty: it closes the segment */
};

struct mk_journal {
    struct mk_env *env;
    struct mk_journal_path folder;
    struct mk_buf segments;
    struct mk_segment_index open; /* of size 0: there is none */
    struct mk_list jobs;
    size_t backlog;
    uint64_t last_entry; /* of the last block that was appended; 0: unknown */
    struct mk_timer timer;
    int error;
    uint64_t retry_ns;
    uint64_t unreadable;
    /* The worker owns these, and the first job, while is_running. */
    struct mk_work work;
    bool is_running, has_run;
    struct mk_file *file;
    int status;
};

/* --- the list --------------------------------------------------------------------------------- */

const struct mk_segment *mk_journal_segments(const struct mk_journal *j, size_t *ret_n)
{
    *ret_n = j->segments.n / sizeof(struct mk_segment);
    return (const void *)j->segments.p;
}

static void journal_list(struct mk_journal *j, const struct mk_segment *s)
{
    struct mk_segment *v = (void *)j->segments.p;
    const size_t n = j->segments.n / sizeof *s;
    size_t at = n;

    while (at > 0 && mk_block_point_cmp(v[at - 1].start.point, s->start.point) >= 0)
        at--;
    if (at == n || mk_block_point_cmp(v[at].start.point, s->start.point) != 0) {
        (void)mk_buf_grow(&j->segments, sizeof *s);
        v = (void *)j->segments.p;
        memmove(v + at + 1, v + at, (n - at) * sizeof *v);
    }
    v[at] = *s;
}

static struct mk_journal_path journal_path(const struct mk_journal *j, const struct mk_segment *s,
                                           const char *ending)
{
    return mk_segment_path(&j->folder, s->start.point, ending);
}

const struct mk_journal_path *mk_journal_folder_of(const struct mk_journal *j)
{
    return &j->folder;
}

const struct mk_segment_index *mk_journal_open_index(const struct mk_journal *j)
{
    return j->open.segment.size > 0 ? &j->open : NULL;
}

/* --- writing ---------------------------------------------------------------------------------- */

static int journal_make_folder(struct mk_journal *j)
{
    int rv = mk_mkdir(j->env, MK_JOURNAL_FOLDER);

    if (rv == 0)
        rv = mk_mkdir(j->env, j->folder.text);
    if (rv == 0)
        rv = mk_dir_sync(j->env, MK_JOURNAL_FOLDER);
    return rv != 0 ? rv : mk_dir_sync(j->env, "");
}

/* A file of that name has no records: it would end after its start otherwise. */
static int journal_create(struct mk_journal *j, const struct mk_segment *s)
{
    const struct mk_journal_path path = journal_path(j, s, "seg");
    int rv = journal_make_folder(j);

    (void)mk_unlink(j->env, journal_path(j, s, "idx").text);
    (void)mk_unlink(j->env, path.text);
    if (rv == 0)
        rv = mk_file_open(j->env, &j->file, path.text, MK_OPEN_CREATE);
    return rv != 0 ? rv : mk_dir_sync(j->env, j->folder.text);
}

static void journal_close_file(struct mk_journal *j)
{
    if (j->file != NULL)
        mk_file_close(j->file);
    j->file = NULL;
}

static struct journal_job *journal_first_job(const struct mk_journal *j)
{
    return mk_container_of(j->jobs.next, struct journal_job, node);
}

/* History is seldom read, and only what begins at a page can bypass the system's cache. */
static int journal_write(struct mk_file *f, struct mk_bytes b, uint64_t offset)
{
    const size_t head = (size_t)mk_min(b.n, -offset % JOURNAL_PAGE);
    const int rv = head > 0 ? mk_file_write(f, b.p, head, offset) : 0;

    mk_file_bulk(f);
    return rv != 0 || head == b.n ? rv : mk_file_write(f, b.p + head, b.n - head, offset + head);
}

static void journal_run(struct mk_work *w)
{
    struct mk_journal *j = mk_container_of(w, struct mk_journal, work);
    const struct journal_job *job = journal_first_job(j);
    const uint64_t offset = job->segment.size - job->frames.n;
    int rv = offset == 0 ? journal_create(j, &job->segment) : 0;

    if (rv == 0 && job->frames.n > 0)
        rv = journal_write(j->file, mk_buf_bytes(&job->frames), offset);
    if (rv == 0 && job->frames.n > 0)
        rv = mk_file_sync(j->file);
    if (rv != 0 && j->file != NULL)
        (void)mk_file_truncate(j->file, offset); /* the log may need that room */
    /* Without its index a segment is only slower, until the next start rebuilds that. */
    if (rv == 0 && job->index.n > 0)
        (void)mk_file_store_raw(j->env, journal_path(j, &job->segment, "idx").text,
                                mk_buf_bytes(&job->index));
    if (rv != 0 || job->index.n > 0)
        journal_close_file(j);
    j->status = rv;
    j->has_run = true;
}

static void journal_free_job(struct mk_journal *j, struct journal_job *job)
{
    j->backlog -= job->frames.n;
    mk_list_del(&job->node);
    mk_buf_done(&job->frames);
    mk_buf_done(&job->index);
    mk_free(job);
}

static void journal_conclude(struct mk_journal *j)
{
    struct journal_job *job = journal_first_job(j);

    MK_ASSERT(j->has_run);
    j->is_running = j->has_run = false;
    j->error = j->status;
    if (j->status == 0) {
        journal_list(j, &job->segment);
        journal_free_job(j, job);
        return;
    }
    j->retry_ns = mk_now(j->env) + JOURNAL_RETRY_NS;
    mk_list_each_of (struct journal_job, lost, &j->jobs, node)
        journal_free_job(j, lost);
    mk_segment_index_done(&j->open);
}

void mk_journal_hurry(struct mk_journal *j)
{
    if (j->is_running || mk_list_empty(&j->jobs))
        return;
    mk_timer_stop(&j->timer);
    j->is_running = true;
    mk_work_start(j->env, &j->work);
}

static void journal_schedule(struct mk_journal *j)
{
    if (j->backlog >= JOURNAL_JOB_BYTES)
        mk_journal_hurry(j);
    else if (!mk_list_empty(&j->jobs) && !j->timer.armed)
        mk_timer_start(j->env, &j->timer, mk_now(j->env) + JOURNAL_GATHER_NS);
}

static void journal_done_cb(struct mk_work *w)
{
    struct mk_journal *j = mk_container_of(w, struct mk_journal, work);

    journal_conclude(j);
    journal_schedule(j);
}

static void journal_timer_cb(struct mk_timer *t)
{
    mk_journal_hurry(mk_container_of(t, struct mk_journal, timer));
}

void mk_journal_flush(struct mk_journal *j)
{
    mk_work_cancel(&j->work);
    mk_timer_stop(&j->timer);
    while (!mk_list_empty(&j->jobs) && !mk_env_is_dead(j->env)) {
        if (!j->has_run)
            journal_run(&j->work);
        journal_conclude(j);
    }
}

/* The job that further frames of the open segment can join. */
static struct journal_job *journal_open_job(struct mk_journal *j)
{
    struct journal_job *job = mk_container_of(j->jobs.prev, struct journal_job, node);

    if (!mk_list_empty(&j->jobs) && !(j->is_running && job == journal_first_job(j)) &&
        job->index.n == 0)
        return job;
    job = mk_alloc(sizeof *job);
    job->after_entry = j->last_entry;
    mk_list_add_tail(&j->jobs, &job->node);
    return job;
}

void mk_journal_end_segment(struct mk_journal *j)
{
    struct journal_job *job;

    if (j->open.segment.size == 0)
        return;
    job = journal_open_job(j);
    job->segment = j->open.segment;
    mk_segment_index_put(j->env, &job->index, &j->open);
    mk_segment_index_done(&j->open);
    journal_schedule(j);
}

bool mk_journal_segment_is_full(const struct mk_journal *j)
{
    return j->open.segment.size >= JOURNAL_SEGMENT_BYTES || j->open.terms.n >= JOURNAL_TERMS_BYTES;
}

static int journal_check_room(const struct mk_journal *j, size_t bytes, uint64_t reserve)
{
    if (j->error != 0 && mk_now(j->env) < j->retry_ns)
        return j->error;
    if (mk_max(bytes, j->backlog) > mk_min(MK_BLOCK_MAX, mk_journal_memory_limit(j->env)))
        return MK_EFULL;
    return mk_env_headroom(j->env).disk_free < mk_add_sat(reserve, j->backlog + bytes) ? MK_ENOSPACE
                                                                                       : 0;
}

int mk_journal_append(struct mk_journal *j, const struct mk_journal_block *b, uint64_t reserve)
{
    const size_t size = mk_block_size(b);
    struct journal_job *job;
    size_t had;

    j->error = journal_check_room(j, size, reserve);
    if (j->error != 0)
        return j->error;
    if (mk_block_start(&b->head).count != j->open.segment.end.point.count ||
        mk_journal_segment_is_full(j))
        mk_journal_end_segment(j);
    job = journal_open_job(j);
    had = job->frames.n;
    if (had == 0 && b->records.n >= JOURNAL_JOB_BYTES / 16) /* it is busy, so more will follow */
        (void)mk_journal_reserve(&job->frames, JOURNAL_JOB_BYTES + JOURNAL_JOB_BYTES / 4);
    if (!mk_journal_reserve(&job->frames, size)) {
        if (had == 0)
            journal_free_job(j, job);
        return j->error = MK_EFULL;
    }
    mk_journal_put_block(j->env, &job->frames, b);
    mk_segment_index_add(&j->open, b, job->frames.n - had);
    job->segment = j->open.segment;
    j->backlog += job->frames.n - had;
    j->last_entry = b->head.entry;
    journal_schedule(j);
    return 0;
}

size_t mk_journal_backlog(const struct mk_journal *j)
{
    return j->backlog;
}

bool mk_journal_lacks(const struct mk_journal *j, uint64_t entry)
{
    return !mk_list_empty(&j->jobs) && journal_first_job(j)->after_entry < entry;
}

int mk_journal_error(const struct mk_journal *j)
{
    return j->error;
}

/* --- small files ------------------------------------------------------------------------------ */

int mk_journal_store_file(struct mk_journal *j, const char *name, struct mk_bytes content)
{
    struct mk_buf frame = {0};
    int rv = journal_make_folder(j);

    mk_journal_put_frame(j->env, &frame, content);
    if (rv == 0)
        rv =
            mk_file_store_raw(j->env, mk_journal_file(&j->folder, name).text, mk_buf_bytes(&frame));
    mk_buf_done(&frame);
    return rv;
}

static int journal_read_frame(struct mk_env *e, const char *path, struct mk_buf *out,
                              uint64_t offset)
{
    struct mk_file *f;
    uint64_t size;
    int rv = mk_file_open(e, &f, path, MK_OPEN_READ);

    if (rv != 0)
        return rv;
    rv = mk_file_size(f, &size);
    if (rv == 0)
        rv = mk_journal_get_frame(e, f, out, &offset, size);
    mk_file_close(f);
    return rv;
}

int mk_journal_load_file(struct mk_env *e, const struct mk_journal_path *folder, const char *name,
                         struct mk_buf *out)
{
    return journal_read_frame(e, mk_journal_file(folder, name).text, out, 0);
}

int mk_journal_last_block(const struct mk_journal *j, struct mk_buf *out)
{
    size_t n;
    const struct mk_segment *v = mk_journal_segments(j, &n);

    return n > 0 ? journal_read_frame(j->env, journal_path(j, &v[n - 1], "seg").text, out,
                                      v[n - 1].last)
                 : MK_ENOTFOUND;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void journal_note_name(void *arg, const char *name)
{
    struct mk_block_point start;

    if (mk_segment_parse_name(&start, name))
        mk_buf_put(arg, &start, sizeof start);
}

/* What a killed process wrote may be only in the system's cache. */
static int journal_recover(struct mk_journal *j, const struct mk_segment_index *x)
{
    struct mk_buf index = {0};
    struct mk_file *f;
    int rv = mk_file_open(j->env, &f, journal_path(j, &x->segment, "seg").text, MK_OPEN_WRITE);

    if (rv != 0)
        return rv;
    rv = mk_file_sync(f);
    mk_file_close(f);
    mk_segment_index_put(j->env, &index, x);
    /* A segment can be read without its index. */
    if (rv == 0)
        (void)mk_file_store_raw(j->env, journal_path(j, &x->segment, "idx").text,
                                mk_buf_bytes(&index));
    mk_buf_done(&index);
    return rv;
}

/* 0 if it cannot be read. */
static uint64_t journal_file_size(const struct mk_journal *j, const struct mk_journal_path *path)
{
    struct mk_file *f;
    uint64_t size = 0;

    if (mk_file_open(j->env, &f, path->text, MK_OPEN_READ) != 0)
        return 0;
    (void)mk_file_size(f, &size);
    mk_file_close(f);
    return size;
}

uint64_t mk_journal_unreadable(const struct mk_journal *j)
{
    return j->unreadable;
}

static int journal_load_segment(struct mk_journal *j, struct mk_block_point start, bool read_only)
{
    const struct mk_journal_path path = mk_segment_path(&j->folder, start, "seg");
    const uint64_t size = journal_file_size(j, &path);
    struct mk_segment_index x;
    int rv = mk_segment_index_load(j->env, &x, mk_segment_path(&j->folder, start, "idx").text,
                                   &(struct mk_search){.n = 0});
    /* A backup of a running node may have an index that is newer than its segment. */
    const bool is_indexed =
        rv == 0 && mk_block_point_cmp(x.segment.start.point, start) == 0 && size >= x.segment.size;

    if (!is_indexed) {
        mk_segment_index_done(&x);
        rv = mk_segment_scan(j->env, &x, path.text);
        j->unreadable += mk_sub_sat(size, x.segment.size);
    }
    if (rv == 0 && (x.segment.size == 0 || mk_block_point_cmp(x.segment.start.point, start) != 0)) {
        if (!read_only)
            (void)mk_rename(j->env, path.text, mk_segment_path(&j->folder, start, "damaged").text);
    } else if (rv == 0) {
        rv = is_indexed || read_only ? 0 : journal_recover(j, &x);
        journal_list(j, &x.segment);
    }
    mk_segment_index_done(&x);
    return rv;
}

int mk_journal_load(struct mk_env *e, struct mk_journal **ret, const struct mk_journal_path *folder,
                    bool read_only)
{
    struct mk_journal *j = mk_alloc(sizeof *j);
    struct mk_buf starts = {0};
    int rv = mk_dir_list(e, folder->text, journal_note_name, &starts);

    *j = (struct mk_journal){e, *folder, .timer.cb = journal_timer_cb,
                             .work = {journal_run, journal_done_cb}};
    mk_list_init(&j->jobs);
    rv = rv == MK_ENOTFOUND ? 0 : rv;
    for (size_t i = 0; rv == 0 && i < starts.n / sizeof(struct mk_block_point); i++)
        rv = journal_load_segment(j, ((const struct mk_block_point *)(void *)starts.p)[i],
                                  read_only);
    mk_buf_done(&starts);
    if (rv != 0)
        mk_journal_free(j);
    else
        *ret = j;
    return rv;
}

void mk_journal_free(struct mk_journal *j)
{
    if (j == NULL)
        return;
    mk_journal_end_segment(j);
    mk_journal_flush(j);
    mk_list_each_of (struct journal_job, job, &j->jobs, node)
        journal_free_job(j, job);
    journal_close_file(j);
    mk_buf_done(&j->segments);
    mk_free(j);
}

/* --- whole segments --------------------------------------------------------------------------- */

/* The last one moves first, so that what has moved at a crash leaves only one gap. */
int mk_journal_adopt(struct mk_journal *j, struct mk_journal *from)
{
    const struct mk_segment *v;
    size_t n;
    int rv;

    mk_journal_end_segment(from);
    mk_journal_flush(from);
    rv = from->error != 0 ? from->error : journal_make_folder(j);
    for (v = mk_journal_segments(from, &n); rv == 0 && n > 0; n--) {
        const struct mk_segment *s = &v[n - 1];

        (void)mk_unlink(j->env, journal_path(j, s, "idx").text);
        rv = mk_rename(j->env, journal_path(from, s, "seg").text, journal_path(j, s, "seg").text);
        if (rv != 0)
            break;
        (void)mk_rename(j->env, journal_path(from, s, "idx").text, journal_path(j, s, "idx").text);
        journal_list(j, s);
        from->segments.n -= sizeof *s;
    }
    return rv != 0 ? rv : mk_dir_sync(j->env, j->folder.text);
}

int mk_journal_drop(struct mk_journal *j, size_t n)
{
    size_t all, gone = 0;
    const struct mk_segment *v = mk_journal_segments(j, &all);
    int rv = 0;

    MK_ASSERT(n <= all && (n < all || (j->open.segment.size == 0 && mk_list_empty(&j->jobs))));
    for (; gone < n; gone++) {
        (void)mk_unlink(j->env, journal_path(j, &v[gone], "idx").text);
        rv = mk_unlink(j->env, journal_path(j, &v[gone], "seg").text);
        if (rv != 0 && rv != MK_ENOTFOUND)
            break;
        rv = 0;
    }
    if (gone > 0)
        mk_buf_drop_front(&j->segments, gone * sizeof *v);
    return rv != 0 || gone == 0 ? rv : mk_dir_sync(j->env, j->folder.text);
}

void mk_journal_abandon(struct mk_journal *j, uint64_t count)
{
    struct mk_segment *v;
    size_t kept = 0;
    char ending[16];

    mk_journal_end_segment(j);
    mk_journal_flush(j);
    j->last_entry = 0;
    v = (void *)j->segments.p;
    for (size_t i = 0; i < j->segments.n / sizeof *v; i++) {
        if (v[i].end.point.count <= count) {
            v[kept++] = v[i];
            continue;
        }
        (void)snprintf(ending, sizeof ending, "old-%.8s", MK_HEX(&v[i].end.hash));
        (void)mk_unlink(j->env, journal_path(j, &v[i], "idx").text);
        (void)mk_rename(j->env, journal_path(j, &v[i], "seg").text,
                        journal_path(j, &v[i], ending).text);
    }
    j->segments.n = kept * sizeof *v;
    (void)mk_dir_sync(j->env, j->folder.text);
}
