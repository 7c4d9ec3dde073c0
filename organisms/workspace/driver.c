/* driver.c - a member's part in storing files. It writes those whose bytes are in its state, which
 * are whole artifacts in chunks and segments of mail, and reports each pending file that it has.
 * It also computes the files that replace segments with erased messages. All of that follows from
 * the maps, so a restart at any step only repeats work. */
#include "workspace/state.h"

#include <mosaik/distrust.h>

#include <string.h>

#define RETRY_NS (2 * MK_S)
#define PAUSE_NS_PER_ENTRY 10000u /* between two looks, so that a long list takes little time */

struct workspace_driver {
    struct mk_driver base;
    struct mk_host *host;
    struct mk_timer timer;
    uint64_t look_ns, write_ns, report_ns; /* none happens earlier */

    struct mk_exec exec;
    bool reporting;

    struct mk_file_add add;
    bool writing;
    int error;                  /* of the last write */
    struct workspace_copy copy; /* that is being written */
    struct mk_buf segment;

    uint64_t searched;   /* the version of `mail_archive` in which no segment waits for a rewrite */
    uint64_t propose_ns; /* when it looks again, unless that map changes */
    uint64_t proposed;   /* its version then */
};

static void driver_look_at(struct workspace_driver *d, uint64_t at_ns)
{
    mk_timer_start(mk_host_loop(d->host), &d->timer, mk_max(at_ns, d->look_ns));
}

/* --- writing ---------------------------------------------------------------------------------- */

static bool driver_read_chunks(struct mk_file_source *source, uint8_t *out, uint64_t offset,
                               size_t n)
{
    const struct workspace_driver *d = mk_container_of(source, struct workspace_driver, add.source);
    const uint64_t end = offset + n;
    struct mk_arena arena = {0};
    struct mk_bytes chunk;

    while (offset < end) {
        const struct workspace_place place = {d->copy, (uint32_t)(offset / WORKSPACE_CHUNK)};
        const size_t skip = offset % WORKSPACE_CHUNK;

        if (!mk_host_founded(d->host) ||
            !workspace_chunk(mk_host_surfaces(d->host), &chunk, &place, &arena) || chunk.n <= skip)
            break;
        n = mk_min(chunk.n - skip, end - offset);
        memcpy(out, chunk.p + skip, n);
        out += n;
        offset += n;
    }
    mk_arena_done(&arena);
    return offset == end;
}

/* False: this member lacks the segment's file. The file store fetches it, or reports that. */
static bool driver_rewrite(struct mk_filestore *store, struct mk_buf *out, struct mk_buf *removed,
                           const struct workspace_segment *segment, struct workspace_rewrite job)
{
    const struct mk_file_id id = {segment->file, segment->bytes};
    struct mk_buf file = {0};
    struct mk_id hash;
    bool whole = job.count <= segment->erasing.n;

    while (whole && file.n < id.size)
        whole = mk_filestore_read(store, &file, &id, file.n,
                                  mk_min(id.size - file.n, MK_FILE_PIECE_MAX)) == 0;
    hash = mk_hash(mk_buf_bytes(&file));
    whole = whole && mk_id_eq(&hash, &id.hash) &&
            workspace_segment_rewrite(out, removed, mk_buf_bytes(&file), job.first,
                                      (struct workspace_targets){segment->erasing.v, job.count});
    mk_buf_done(&file);
    return whole;
}

static void driver_written_cb(struct mk_file_add *x, int status)
{
    struct workspace_driver *d = mk_container_of(x, struct workspace_driver, add);

    d->writing = false;
    mk_buf_done(&d->segment);
    if (status == MK_ECANCELED) /* the chunks are gone: a quorum was faster, or it was removed */
        status = 0;
    if (status != 0 && status != d->error)
        mk_host_log(d->host, "cannot store an attachment or old mail as a file: %s",
                    mk_strerror(status));
    d->error = status;
    d->write_ns = status != 0 ? mk_now(mk_host_loop(d->host)) + RETRY_NS : 0;
    driver_look_at(d, 0);
}

static void driver_write(struct workspace_driver *d, struct mk_filestore *store,
                         const struct workspace_copy *copy, const struct workspace_pending *p,
                         struct mk_arena *arena)
{
    const struct mk_surfaces *s = mk_host_surfaces(d->host);
    const struct workspace_segment *segment;

    d->copy = *copy;
    d->add = (struct mk_file_add){
        driver_written_cb, {copy->artifact, p->bytes}, {.read = driver_read_chunks}};
    if (p->source.tag == workspace_source_Mail) {
        segment = workspace_get(s, WORKSPACE_MAIL_ARCHIVE, &p->source.u.mail.first, arena);
        mk_buf_clear(&d->segment);
        if (segment == NULL ||
            !workspace_segment_encode(&d->segment, s, p->source.u.mail.first, segment->last))
            return;
        d->add.source = (struct mk_file_source){mk_buf_bytes(&d->segment)};
    } else if (p->source.tag == workspace_source_Rewrite) {
        segment = workspace_get(s, WORKSPACE_MAIL_ARCHIVE, &p->source.u.rewrite.first, arena);
        mk_buf_clear(&d->segment);
        if (segment == NULL ||
            !driver_rewrite(store, &d->segment, NULL, segment, p->source.u.rewrite))
            return;
        d->add.source = (struct mk_file_source){mk_buf_bytes(&d->segment)};
    }
    d->writing = mk_filestore_add(store, &d->add) == 0;
}

/* --- reporting -------------------------------------------------------------------------------- */

static void driver_reported_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                               const struct mk_fault *fault)
{
    struct workspace_driver *d = mk_container_of(x, struct workspace_driver, exec);

    (void)outcome;
    (void)fault;
    d->reporting = false;
    d->report_ns = status != 0 ? mk_now(mk_host_loop(d->host)) + RETRY_NS : 0;
    driver_look_at(d, 0);
}

/* After the roster has shrunk, the earlier reports may suffice, and another makes them count. */
static bool driver_should_report(const struct workspace_driver *d,
                                 const struct workspace_pending *p)
{
    const struct mk_roster *roster = mk_host_roster(d->host);
    const struct mk_peer *own = mk_host_peer(d->host);

    return mk_roster_has(roster, own) &&
           (!mk_peer_among(own, p->holders.v, p->holders.n) ||
            workspace_count_holders(p, roster) >= mk_trust_quorum(mk_host_trust(d->host), roster));
}

static void driver_report(struct workspace_driver *d, struct workspace_reports reports)
{
    const struct workspace_command c = {workspace_command_Have, .u.have = {reports}};

    d->exec = (struct mk_exec){driver_reported_cb};
    d->reporting = mk_host_execute_value(d->host, &d->exec, &workspace_command_type, &c) == 0;
}

static void driver_propose(struct workspace_driver *d, struct mk_filestore *store, uint64_t first,
                           const struct workspace_segment *segment)
{
    const struct workspace_rewrite job = {first, (uint32_t)segment->erasing.n};
    struct mk_buf file = {0}, removed = {0};

    if (driver_rewrite(store, &file, &removed, segment, job)) {
        const struct workspace_command c = {
            workspace_command_Rewritten,
            .u.rewritten = {job,
                            segment->file,
                            mk_hash(mk_buf_bytes(&file)),
                            (uint32_t)file.n,
                            {(const void *)removed.p, removed.n / sizeof(struct workspace_erase)}}};

        d->exec = (struct mk_exec){driver_reported_cb};
        d->reporting = mk_host_execute_value(d->host, &d->exec, &workspace_command_type, &c) == 0;
    }
    mk_buf_done(&removed);
    mk_buf_done(&file);
}

/* --- looking for work ------------------------------------------------------------------------- */

static bool driver_may_have_rewrites(const struct workspace_driver *d)
{
    return mk_surface_index(mk_host_surfaces(d->host), WORKSPACE_MAIL_ARCHIVE) != d->searched;
}

/* Members go through the map in the same order, so their proposals agree. */
static void driver_look_for_rewrites(struct workspace_driver *d, struct mk_filestore *store,
                                     uint64_t now_ns)
{
    const struct mk_surfaces *s = mk_host_surfaces(d->host);
    const uint64_t version = mk_surface_index(s, WORKSPACE_MAIL_ARCHIVE);
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_arena arena = {0};
    struct mk_bytes key, value;
    bool waiting = false;

    if (d->reporting || now_ns < d->report_ns || (version == d->proposed && now_ns < d->propose_ns))
        return;
    d->proposed = version;
    d->propose_ns = now_ns + RETRY_NS;
    while (!d->reporting && mk_map_next(s, WORKSPACE_MAIL_ARCHIVE, &cursor, &key, &value)) {
        const uint64_t *first = mk_decode_in(&arena, &mk_u64_type, key);
        const struct workspace_segment *x = mk_decode_in(&arena, &workspace_segment_type, value);

        MK_ASSERT(first != NULL && x != NULL);
        waiting |= x->erasing.n > 0;
        if (x->erasing.n > 0 && !x->replacing &&
            mk_roster_has(mk_host_roster(d->host), mk_host_peer(d->host)))
            driver_propose(d, store, *first, x);
    }
    mk_arena_done(&arena);
    if (!waiting)
        d->searched = version;
}

static void driver_look(struct workspace_driver *d, struct mk_filestore *store, uint64_t now_ns)
{
    struct workspace_report reports[WORKSPACE_REPORTS_MAX];
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_arena arena = {0};
    struct mk_bytes key, value;
    bool has_work = false;
    size_t n = 0;

    while (mk_map_next(mk_host_surfaces(d->host), WORKSPACE_PENDING, &cursor, &key, &value)) {
        const struct workspace_copy *copy = mk_decode_in(&arena, &workspace_copy_type, key);
        const struct workspace_pending *p = mk_decode_in(&arena, &workspace_pending_type, value);

        MK_ASSERT(copy != NULL && p != NULL);
        if (mk_filestore_has(store, &(struct mk_file_id){copy->artifact, p->bytes})) {
            if (n < MK_COUNT(reports) && driver_should_report(d, p))
                reports[n++] = (struct workspace_report){*copy, p->serial};
        } else if (p->source.tag != workspace_source_Upload) {
            has_work = true;
            if (!d->writing && now_ns >= d->write_ns)
                driver_write(d, store, copy, p, &arena);
        }
    }
    mk_arena_done(&arena);
    if (n > 0 && !d->reporting && now_ns >= d->report_ns)
        driver_report(d, (struct workspace_reports){reports, n});
    if (has_work || n > 0)
        driver_look_at(d, now_ns + RETRY_NS);
}

static void driver_timer_cb(struct mk_timer *t)
{
    struct workspace_driver *d = mk_container_of(t, struct workspace_driver, timer);
    const uint64_t now_ns = mk_now(mk_host_loop(d->host));
    struct mk_filestore *store = mk_host_filestore(d->host);

    if (store == NULL || !mk_host_founded(d->host))
        return;
    d->look_ns = now_ns + (uint64_t)PAUSE_NS_PER_ENTRY *
                              mk_map_count(mk_host_surfaces(d->host), WORKSPACE_PENDING);
    driver_look(d, store, now_ns);
    if (driver_may_have_rewrites(d)) {
        driver_look_at(d, now_ns + RETRY_NS);
        driver_look_for_rewrites(d, store, now_ns);
    }
}

static void driver_changed(struct mk_driver *base)
{
    struct workspace_driver *d = mk_container_of(base, struct workspace_driver, base);

    if (mk_host_founded(d->host) &&
        (mk_map_count(mk_host_surfaces(d->host), WORKSPACE_PENDING) > 0 ||
         driver_may_have_rewrites(d)))
        driver_look_at(d, 0);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct workspace_driver *d = mk_container_of(base, struct workspace_driver, base);

    (void)reterr;
    d->host = h;
    driver_look_at(d, 0);
    return 0;
}

static void driver_stop(struct mk_driver *base)
{
    struct workspace_driver *d = mk_container_of(base, struct workspace_driver, base);

    mk_timer_stop(&d->timer);
    mk_file_add_cancel(&d->add);
    mk_buf_done(&d->segment);
    mk_free(d);
}

int workspace_driver_open(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {
        .start = driver_start, .changed = driver_changed, .stop = driver_stop};
    struct workspace_driver *d = s->member ? mk_alloc(sizeof *d) : NULL;

    (void)reterr;
    if (d != NULL)
        *d = (struct workspace_driver){{&ops}, .timer.cb = driver_timer_cb};
    *ret = d != NULL ? &d->base : NULL;
    return 0;
}
