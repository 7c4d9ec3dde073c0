/* fetching.c - a member's duty to have every bundle that the machine has dropped.
 *
 * A new member, one that lost its disk and one that was away all lack some. The duty walks the
 * bundles in order, and takes a missing or damaged one from the member's own archive or from
 * another member. The state has its root, so neither is trusted. A bundle that nobody has does not
 * hold up the later ones: the walk goes on, fails at its end, and begins again at that bundle. */
#include "chronicle/history.h"
#include "chronicle/member.h"

#include <inttypes.h>
#include <mosaik/ask.h>
#include <mosaik/files.h>
#include <string.h>

#define FETCHING_PACE_NS MK_MS
#define FETCHING_LOOKS 256u /* files that are looked for in one turn of the loop */
#define FETCHING_PIECES 8u  /* queries in flight, of MK_ANSWER_MAX bytes each */

struct fetching_piece {
    struct mk_ask ask;
    struct fetching *owner;
    size_t offset;
};

struct fetching {
    struct chronicle_duty duty;
    const char *archive;
    unsigned archive_flags;
    uint64_t at;               /* the bundle that the walk has reached */
    uint64_t damaged, lacking; /* the one to fetch though it is there; the first one not found */
    bool missed;               /* this walk has met a missing one */
    unsigned member, tried;    /* the roster's place that is asked, and how many were */
    struct fetching_piece pieces[FETCHING_PIECES];
    unsigned waiting;
    size_t end; /* of the bundle, once a short answer has shown it */
    bool refused;
    struct mk_work work; /* owns the fields below while it runs */
    struct mk_env *loop;
    struct mk_buf bundle;
    char path[CHRONICLE_HISTORY_PATH_MAX];
    int status;
    struct mk_fault fault;
};

static bool fetching_due(const struct chronicle_duty *d)
{
    const struct chronicle_log *l = &d->machine->log;

    return mk_container_of(d, struct fetching, duty)->at < l->dropped || l->pager->status != 0;
}

uint64_t chronicle_fetching_missing(const struct chronicle_duty *d)
{
    const struct fetching *f = mk_container_of(d, struct fetching, duty);

    return f->missed ? d->machine->log.dropped - mk_min(f->at, f->lacking) : 0;
}

/* Under load the walk is often a bundle behind, so it looks ahead. */
bool chronicle_fetching_is_done(const struct chronicle_duty *d)
{
    const struct fetching *f = mk_container_of(d, struct fetching, duty);
    const struct chronicle_log *l = &d->machine->log;
    char path[CHRONICLE_HISTORY_PATH_MAX];
    bool done = !f->missed && l->pager->status == 0 && l->dropped <= f->at + FETCHING_LOOKS;

    for (uint64_t number = f->at; done && number < l->dropped; number++)
        done =
            chronicle_history_has(mk_host_loop(d->host), chronicle_history_path(l, number, path));
    return done;
}

/** Ends an attempt. An earlier failure stands until the walk is over. */
static void fetching_rest(struct fetching *f)
{
    const struct chronicle_log *l = &f->duty.machine->log;
    struct mk_fault why = {{0}};
    int rv = 0;

    mk_buf_done(&f->bundle);
    if (f->at < l->dropped) {
        chronicle_duty_go_on(&f->duty);
        return;
    }
    f->missed = f->lacking != CHRONICLE_NOWHERE;
    if (f->missed) {
        f->at = f->lacking;
        f->lacking = CHRONICLE_NOWHERE;
        rv =
            mk_fault(&why, MK_ENOTFOUND,
                     "no member in reach has the entries from %" PRIu64 " on; start the others, or "
                     "copy `history` from a backup into this node's `dir`",
                     chronicle_log_seq(l, f->at * TLOG_WIDTH));
    }
    chronicle_duty_end(&f->duty, rv, &why);
}

static void fetching_write(struct mk_work *w)
{
    struct fetching *f = mk_container_of(w, struct fetching, work);

    f->status = mk_files_write(f->loop, f->path, MK_FILES_OWN, mk_buf_bytes(&f->bundle), &f->fault);
}

static void fetching_written(struct mk_work *w)
{
    struct fetching *f = mk_container_of(w, struct fetching, work);

    if (f->status != 0) {
        mk_buf_done(&f->bundle);
        chronicle_duty_end(&f->duty, f->status, &f->fault);
        return;
    }
    if (f->damaged == f->at)
        f->damaged = CHRONICLE_NOWHERE;
    f->at++;
    fetching_rest(f);
}

/** Writes the bundle if it is the right one. */
static bool fetching_accept(struct fetching *f)
{
    if (!chronicle_log_is_bundle(&f->duty.machine->log, f->at, mk_buf_bytes(&f->bundle)))
        return false;
    mk_work_start(f->loop, &f->work);
    return true;
}

static const char *fetching_tile_path(const struct fetching *f, char out[TLOG_TILE_PATH_MAX])
{
    return tlog_tile_path((struct tlog_tile){TLOG_ENTRIES, f->at, TLOG_WIDTH}, out);
}

/** Asks the present member for the next pieces. False: it cannot be asked. */
static bool fetching_ask(struct fetching *f)
{
    const struct mk_peers *peers = &mk_host_roster(f->duty.host)->peers;
    char path[TLOG_TILE_PATH_MAX];
    struct mk_arena a = {0};

    for (unsigned i = 0; i < FETCHING_PIECES && !f->refused; i++) {
        struct fetching_piece *p = &f->pieces[i];
        const struct chronicle_query q = {mk_str_of(fetching_tile_path(f, path)),
                                          (uint32_t)f->bundle.n};

        p->offset = q.offset;
        mk_buf_grow(&f->bundle, MK_ANSWER_MAX);
        f->refused = mk_host_ask(f->duty.host, &p->ask, &peers->v[f->member % peers->n],
                                 mk_encode_in(&a, &chronicle_query_type, &q)) != 0;
        f->waiting += !f->refused;
    }
    mk_arena_done(&a);
    return f->waiting > 0;
}

/** Begins with the present member, or else with the next that can be asked. */
static void fetching_ask_around(struct fetching *f)
{
    for (; f->tried < mk_host_roster(f->duty.host)->peers.n; f->tried++, f->member++) {
        mk_buf_clear(&f->bundle);
        f->end = SIZE_MAX;
        f->refused = false;
        if (fetching_ask(f))
            return;
    }
    f->lacking = mk_min(f->lacking, f->at);
    f->at++;
    fetching_rest(f);
}

static void fetching_answered(struct mk_ask *x, int status, struct mk_bytes answer)
{
    struct fetching_piece *p = mk_container_of(x, struct fetching_piece, ask);
    struct fetching *f = p->owner;

    f->refused |= status != 0 || answer.n > MK_ANSWER_MAX;
    if (!f->refused && answer.n > 0)
        memcpy(f->bundle.p + p->offset, answer.p, answer.n);
    if (answer.n < MK_ANSWER_MAX)
        f->end = mk_min(f->end, p->offset + answer.n);
    if (--f->waiting > 0)
        return;
    f->bundle.n = mk_min(f->bundle.n, f->end);
    if (!f->refused && (f->end != SIZE_MAX ? fetching_accept(f)
                                           : f->bundle.n < CHRONICLE_FILE_MAX && fetching_ask(f)))
        return;
    f->tried++;
    f->member++;
    fetching_ask_around(f);
}

static bool fetching_from_archive(struct fetching *f)
{
    char tile[TLOG_TILE_PATH_MAX];
    struct mk_arena a = {0};
    int rv = mk_files_read(f->loop, &f->bundle,
                           mk_files_join(&a, f->archive, mk_str_of(fetching_tile_path(f, tile))),
                           f->archive_flags, CHRONICLE_FILE_MAX, NULL);

    mk_arena_done(&a);
    return rv == 0 && fetching_accept(f);
}

static bool fetching_has(struct fetching *f)
{
    const struct chronicle_log *l = &f->duty.machine->log;

    if (!chronicle_history_has(f->loop, chronicle_history_path(l, f->at, f->path)))
        return false;
    if (f->at != f->damaged)
        return true;
    if (chronicle_log_load(l, f->at * TLOG_WIDTH, NULL) == 0) { /* somebody has put it right */
        f->damaged = CHRONICLE_NOWHERE;
        return true;
    }
    l->pager->status = 0;
    return false;
}

static void fetching_attempt(struct chronicle_duty *d)
{
    struct fetching *f = mk_container_of(d, struct fetching, duty);
    const struct chronicle_log *l = &d->machine->log;

    f->loop = mk_host_loop(d->host);
    if (l->pager->status != 0) {
        f->damaged = l->pager->failed;
        if (f->damaged < f->lacking) /* else the next walk comes by it */
            f->at = mk_min(f->at, f->damaged);
        l->pager->status = 0;
    }
    for (unsigned i = 0; i < FETCHING_LOOKS && f->at < l->dropped; i++, f->at++) {
        if (fetching_has(f))
            continue;
        f->missed = true;
        f->tried = 0;
        if (!fetching_from_archive(f))
            fetching_ask_around(f);
        return;
    }
    fetching_rest(f);
}

static void fetching_cancel(struct chronicle_duty *d)
{
    struct fetching *f = mk_container_of(d, struct fetching, duty);

    for (unsigned i = 0; i < FETCHING_PIECES; i++)
        mk_ask_cancel(&f->pieces[i].ask);
    mk_work_cancel(&f->work);
    mk_buf_done(&f->bundle);
}

struct chronicle_duty *chronicle_fetching_new(const char *archive, unsigned flags)
{
    struct fetching *f = mk_alloc(sizeof *f);

    f->duty = (struct chronicle_duty){"fetching", FETCHING_PACE_NS, fetching_due, fetching_attempt,
                                      fetching_cancel};
    f->work = (struct mk_work){fetching_write, fetching_written};
    f->archive = archive;
    f->archive_flags = flags;
    f->damaged = f->lacking = CHRONICLE_NOWHERE;
    for (unsigned i = 0; i < FETCHING_PIECES; i++)
        f->pieces[i] = (struct fetching_piece){{fetching_answered}, f};
    return &f->duty;
}
