/* scan.c - a pass over the archive's segments, with only a few of them in memory (archived.h). */
#include "gateway/tools/tasks/archived.h"

#define RECENT_BYTES (256u << 20) /* a pass over the recent tasks also ends there */
#define SEGMENTS_A_STEP 4u        /* so that other calls need not wait */
#define SEGMENTS_AHEAD 3u

/* One step of a pass. */
struct scanning {
    const struct door_board *view;
    struct door_scan *scan;
    const struct door_scanner *how;
    struct board_key_changes key_changes;
    uint32_t segments;
};

bool door_scanned_decode(struct board_archived *ret, const struct door_scanned *x,
                         struct mk_arena *a)
{
    if (board_archived_decode(ret, x->bytes, a, NULL) != 0)
        return false;
    board_archived_update(ret, x->segment, x->key_changes, NULL);
    return true;
}

/* How many of a segment's tasks may matter. */
static size_t scan_wanted(const struct scanning *x, const struct board_segment *s, uint32_t number)
{
    return board_segment_wanted(s, number, x->key_changes, x->how->stages, x->how->author);
}

/* A program may ask for fewer, or more. */
static size_t scan_recent(const struct scanning *x)
{
    const json_int_t asked = json_integer_value(door_extra(x->view->call, "recent_tasks"));

    return asked > 0 ? (size_t)asked : DOOR_RECENT_TASKS;
}

static bool scan_has_room(const struct scanning *x, size_t more_tasks)
{
    return x->how->all || x->scan->low > 0 ||
           (x->scan->tasks + more_tasks < scan_recent(x) && x->scan->bytes < RECENT_BYTES);
}

static void scan_fetch_ahead(const struct scanning *x, size_t tasks)
{
    for (uint32_t i = x->scan->end - 1, n = 0;
         i > x->scan->low && n < SEGMENTS_AHEAD && scan_has_room(x, tasks); n++) {
        struct board_segment s;

        if (door_archived_segment(x->view, &s, --i) != 0 || s.file.size > 2 * (1u << 20))
            return;
        if (scan_wanted(x, &s, i) > 0)
            door_fetch_segment(x->view, &(struct mk_bytes){0}, &s, i, x->segments);
        tasks += scan_wanted(x, &s, i);
    }
}

/* False: the visitor has ended the pass. */
static bool scan_visit(const struct scanning *x, const struct board_segment *s,
                       struct mk_bytes content)
{
    struct mk_bytes records[BOARD_SEGMENT_TASKS];
    const unsigned all = board_segment_split(records, content);
    unsigned n = x->scan->skipped > 0 ? mk_min(all, x->scan->skipped) : all;

    while (n-- > 0) {
        if (!board_segment_is_superseded(s, n) &&
            !x->how->visit(x->how->arg,
                           &(struct door_scanned){x->scan->end - 1, n, records[n], x->key_changes}))
            return false;
    }
    return true;
}

/* Handles the next segment, and counts it in *io_read if that was work. */
static int scan_next(const struct scanning *x, unsigned *io_read)
{
    struct door_scan *scan = x->scan;
    struct board_segment s;
    struct mk_bytes content;
    size_t wanted;
    int rv = door_archived_segment(x->view, &s, scan->end - 1);

    if (rv != 0)
        return rv;
    wanted = scan_wanted(x, &s, scan->end - 1);
    if (wanted > 0 && scan_has_room(x, 0)) {
        rv = door_fetch_segment(x->view, &content, &s, scan->end - 1, x->segments);
        if (x->how->reads_on && x->view->call->result == NULL)
            scan_fetch_ahead(x, wanted);
        if (rv == MK_ESTALE || x->view->call->result != NULL)
            return MK_ESTALE;
        scan->ended = rv == 0 && !scan_visit(x, &s, content);
        scan->unavailable += rv != 0 ? wanted : 0;
        scan->tasks += wanted;
        scan->bytes += s.file.size;
        ++*io_read;
    } else {
        scan->left_out += wanted;
    }
    door_release_segment(x->view, &s);
    scan->end--;
    scan->skipped = 0;
    return 0;
}

static void scan_show_progress(const struct scanning *x)
{
    struct door_call *c = x->view->call;
    const struct door_scan *scan = x->scan;
    const uint64_t done = scan->top - scan->end;
    const uint64_t left =
        x->how->all
            ? scan->end - scan->low
            : mk_min(scan->end, mk_sub_sat(scan_recent(x), scan->tasks) / BOARD_SEGMENT_TASKS);

    door_archived_progress(c);
    if (c->request != NULL && done > 0) {
        c->request->progress = scan->bytes;
        c->request->total = scan->bytes + left * (scan->bytes / done);
    }
}

int door_scan_archive(const struct door_board *v, struct door_scan *io,
                      const struct door_scanner *how)
{
    struct scanning x = {v, io, how};
    struct board_archive_tally all;
    unsigned read = 0;
    int rv = io->ended ? 0 : door_archived_tally(v, &all, NULL);

    if (rv != 0 || io->ended || all.segments == 0)
        return rv;
    rv = door_archived_key_changes(v, &x.key_changes);
    if (door_board_need(v, BOARD_SEGMENTS) == NULL || rv != 0)
        return MK_ESTALE;
    x.segments = all.segments;
    if (!io->begun)
        *io = (struct door_scan){true, .top = all.segments, .end = all.segments};
    while (rv == 0 && !io->ended) {
        /* What was archived during the pass is no longer on the board, where the caller looks next.
         */
        if (io->end == io->low && !io->bounded && all.segments > io->top) {
            io->low = io->top;
            io->top = io->end = all.segments;
        }
        if (io->end == io->low)
            io->ended = true;
        else if (read == SEGMENTS_A_STEP && door_before(v->call, v->call->elapsed_ms + 1))
            rv = MK_ESTALE;
        else
            rv = scan_next(&x, &read);
    }
    if (read > 0)
        scan_show_progress(&x);
    return rv;
}
