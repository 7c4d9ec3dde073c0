/* fetch.c - gets the missing files from the other members.
 *
 * A fetch asks one source after the other. The first is this node's own disk, where an operator may
 * have put the file back, or where the deployment lies whose state this one has inherited. A source
 * that sends wrong bytes or stalls counts as lacking the file.
 *
 * The fetches together have only about a window of bytes under way, so that consensus, which shares
 * their links, does not wait behind them. */
#include "group/files/disk.h"
#include "group/files/parts.h"
#include "group/files/wire.h"
#include "group/roster/carry.h"

#define FETCH_MAX 8u
#define FETCH_LARGE_MAX 2u  /* so that a small file need not wait for a large one */
#define FETCH_LOOKS_MAX 64u /* files that are begun in one turn */
#define FETCH_STALL_MS 30000u
#define FETCH_SLOW_NS (60 * MK_S) /* then a source below a message a second makes way */
#define FETCH_RETRY_NS (500 * MK_MS)
#define FETCH_RECHECK_NS (30 * MK_S)        /* after which all are asked again, ... */
#define FETCH_RECHECK_PACE_NS (100 * MK_MS) /* ... for one file at a time */
#define FETCH_ROOM_NS (5 * MK_S)
#define FETCH_ANCESTORS_MAX 4u
#define FETCH_WITHHELD_NS (120 * MK_S)
#define FETCH_BYTE_NS (MK_S / 8192) /* the slowest source that is waited for */
#define FETCH_FORGET_DIVISOR 8u

struct fetch {
    struct mk_list node;
    struct mk_filestore *store;
    struct mk_file_entry *file;
    uint64_t asked;  /* sources, in this round */
    bool unfinished; /* one of them may still have the file */
    unsigned source;
    struct mk_id folder; /* of the local source */
    struct mk_file_writer *writer;
    struct mk_conv *conv;
    bool started; /* the source was asked for the bytes from `first` on */
    uint64_t first, received, credited;
    uint64_t started_ns, progress_ns;
};

static struct fetch *fetch_of(const struct mk_filestore *s, const struct mk_file_entry *f)
{
    mk_list_each_of (struct fetch, x, &s->fetches, node) {
        if (x->file == f)
            return x;
    }
    return NULL;
}

static void fetch_leave_source(struct fetch *x)
{
    if (x->conv != NULL)
        mk_conv_close(x->conv, MK_CLOSE_NONE, "");
    mk_file_writer_cancel(x->writer);
    x->conv = NULL;
    x->writer = NULL;
    x->started = false;
    x->received = 0;
    x->source = MK_FILE_SOURCES;
    mk_filestore_wake(x->store);
}

static void fetch_free(struct fetch *x)
{
    fetch_leave_source(x);
    mk_list_del(&x->node);
    mk_free(x);
}

static void fetch_end(struct fetch *x, enum mk_file_queue queue)
{
    mk_file_move(x->store, x->file, queue);
    fetch_free(x);
}

/* The next source is chosen in the turn. */
static void fetch_source_lacks(struct fetch *x)
{
    if ((x->asked & MK_FILE_BIT(x->source)) != 0) /* else it has announced the file since */
        mk_file_set_lacking(x->store, x->file, x->file->lacking | MK_FILE_BIT(x->source));
    fetch_leave_source(x);
}

static void fetch_source_failed(struct fetch *x)
{
    x->unfinished = true;
    fetch_leave_source(x);
}

void mk_file_fetch_stop(struct mk_filestore *s, const struct mk_file_entry *f)
{
    struct fetch *x = fetch_of(s, f);

    if (x != NULL)
        fetch_free(x);
}

void mk_file_fetch_renew(struct mk_filestore *s, const struct mk_file_entry *f, unsigned source)
{
    struct fetch *x = fetch_of(s, f);

    if (x != NULL)
        x->asked &= source < MK_FILE_SOURCES ? ~MK_FILE_BIT(source) : MK_FILE_BIT(MK_FILE_LOCAL);
}

uint64_t mk_file_fetch_progress(const struct mk_filestore *s, const struct mk_file_entry *f)
{
    const struct fetch *x = fetch_of(s, f);

    return x != NULL && x->received > x->first ? x->received : 0;
}

/* --- sources that withhold files -------------------------------------------------------------- */

/* A liar can stall, claim to be busy, or announce a file anew after each denial. So only the time
 * counts, and only a verified file makes up for it permanently. */
bool mk_file_is_exhausted(const struct mk_filestore *s, unsigned source)
{
    uint64_t allowed_ns = FETCH_WITHHELD_NS;

    if (s->n_lacking[source] == s->counts.missing)
        return true;
    mk_list_each_of (const struct fetch, x, &s->fetches, node)
        allowed_ns += x->source == source ? x->received * FETCH_BYTE_NS : 0;
    return source != MK_FILE_LOCAL && s->peers[source].waited_ns >= allowed_ns;
}

static void fetch_count_waits(struct mk_filestore *s)
{
    const uint64_t now = mk_now(s->env), passed = mk_min(now - s->counted_ns, MK_S);
    const bool counts = s->counts.missing > 0 && mk_state_tolerates_liars(s->g->st);

    s->counted_ns = now;
    for (unsigned i = 0; i < MK_FILE_PEERS_MAX; i++) {
        struct mk_file_peer *p = &s->peers[i];

        if (!counts)
            p->waited_ns = 0;
        else if (s->n_lacking[i] == s->counts.missing)
            p->waited_ns = mk_sub_sat(p->waited_ns, passed / FETCH_FORGET_DIVISOR);
        else if (p->used && now < p->asked_ns + MK_S && !mk_file_is_exhausted(s, i))
            p->waited_ns += passed;
    }
}

static void fetch_credit_source(const struct fetch *x)
{
    if (x->source < MK_FILE_LOCAL && x->file->n_committed > 0) {
        uint64_t *waited_ns = &x->store->peers[x->source].waited_ns;

        *waited_ns = mk_sub_sat(*waited_ns, 2 * MK_S + x->file->id.size * FETCH_BYTE_NS);
    }
}

/* --- one source ------------------------------------------------------------------------------- */

static void fetch_message(struct mk_conv *c, struct mk_bytes m)
{
    struct fetch *x = c->owner;

    if (m.n == 0 || m.n != mk_min(x->file->id.size - x->received, MK_FILE_MESSAGE)) {
        fetch_source_lacks(x);
        return;
    }
    x->received += m.n;
    x->progress_ns = mk_now(x->store->env);
    mk_file_writer_put(x->writer, m);
    mk_filestore_wake(x->store);
}

static void fetch_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct fetch *x = c->owner;

    (void)detail;
    x->conv = NULL;
    if (x->received == x->file->id.size)
        return;
    if (close == MK_CLOSE_NOT_FOUND || close == MK_CLOSE_NO_PROTOCOL || close == MK_CLOSE_REFUSED ||
        close == MK_CLOSE_OTHER_DEPLOYMENT || close == MK_CLOSE_NONE)
        fetch_source_lacks(x);
    else
        fetch_source_failed(x);
}

static void fetch_ask(struct fetch *x)
{
    static const struct mk_conv_cbs cbs = {.message = fetch_message, .closed = fetch_closed};
    const struct mk_file_get get = {x->file->id, x->first, x->file->id.size - x->first};
    struct mk_link *link = mk_file_peer_link(&x->store->peers[x->source]);
    struct mk_bytes room[MK_TICKETS_MAX];
    const struct mk_file_hello hello = mk_filestore_hello(
        x->store, room, (struct mk_file_request){mk_file_request_Get, .u.get = get});

    x->store->peers[x->source].asked_ns = mk_now(x->store->env);
    if (link == NULL || mk_file_conv_open(link, &x->conv, &hello, &cbs, x) != 0)
        fetch_source_failed(x);
}

static void fetch_copy_slice(struct fetch *x)
{
    const size_t n = mk_min(x->file->id.size - x->received, MK_FILE_PIECE_MAX);
    struct mk_buf slice = {0};

    if (mk_file_read_piece(x->store->env, &slice, &x->folder, &x->file->id, x->received, n) == 0) {
        x->received += n;
        mk_file_writer_put(x->writer, mk_buf_bytes(&slice));
    } else {
        fetch_source_lacks(x);
    }
    mk_buf_done(&slice);
}

static void fetch_ready(void *owner, uint64_t offset)
{
    struct fetch *x = owner;
    const bool begins = !x->started;

    x->progress_ns = mk_now(x->store->env);
    mk_filestore_wake(x->store);
    if (begins) {
        x->started = true;
        x->first = x->received = x->credited = offset;
        x->started_ns = x->progress_ns;
    }
    if (x->source == MK_FILE_LOCAL)
        fetch_copy_slice(x);
    else if (begins)
        fetch_ask(x);
    else if (x->conv != NULL)
        mk_conv_consumed(x->conv, offset - x->credited);
    x->credited = offset;
}

static void fetch_done(void *owner, int status)
{
    struct fetch *x = owner;

    x->writer = NULL;
    if (status == 0) {
        fetch_credit_source(x);
        fetch_free(x);
    } else if (status != MK_ECORRUPT) {
        if (x->source < MK_FILE_LOCAL) /* the fault is ours */
            x->store->peers[x->source].waited_ns = 0;
        x->store->room_ns = mk_now(x->store->env) + FETCH_ROOM_NS;
        fetch_end(x, MK_FILES_NO_ROOM);
    } else if (x->file->id.size == 0 || (x->started && x->first == 0)) {
        fetch_source_lacks(x);
    } else { /* the start may have come from a liar, so this source gets another chance */
        x->asked &= ~MK_FILE_BIT(x->source);
        x->store->next_source = x->source;
        fetch_leave_source(x);
    }
}

/* Only predecessors count. Otherwise a writer could read another component's files by naming them.
 */
static bool fetch_find_local(struct fetch *x)
{
    const struct mk_carry_steps steps = mk_group_ancestry(x->store->g);

    for (size_t i = 0; i <= mk_min(steps.n, FETCH_ANCESTORS_MAX); i++) {
        x->folder = i < mk_min(steps.n, FETCH_ANCESTORS_MAX) ? steps.v[steps.n - 1 - i].from
                                                             : x->store->g->deployment;
        if (mk_file_read_piece(x->store->env, &(struct mk_buf){0}, &x->folder, &x->file->id, 0,
                               0) == 0)
            return true;
    }
    return false;
}

static unsigned fetch_choose(struct fetch *x, uint64_t candidates)
{
    struct mk_filestore *s = x->store;
    unsigned source = s->next_source % MK_FILE_SOURCES;

    if ((candidates & MK_FILE_BIT(MK_FILE_LOCAL)) != 0)
        return MK_FILE_LOCAL;
    while ((candidates & MK_FILE_BIT(source)) == 0)
        source = (source + 1) % MK_FILE_SOURCES;
    s->next_source = source + 1;
    return source;
}

/* Begins with the next source, or ends the fetch. */
static void fetch_next_source(struct fetch *x)
{
    static const struct mk_file_writer_cbs cbs = {fetch_ready, fetch_done};
    struct mk_filestore *s = x->store;
    uint64_t candidates;
    int rv;

    if ((x->asked & MK_FILE_BIT(MK_FILE_LOCAL)) == 0 && !fetch_find_local(x)) {
        x->asked |= MK_FILE_BIT(MK_FILE_LOCAL);
        mk_file_set_lacking(s, x->file, x->file->lacking | MK_FILE_BIT(MK_FILE_LOCAL));
    }
    candidates = mk_file_sources(s) & ~x->asked;
    if (candidates == 0) {
        fetch_end(x, x->unfinished ? MK_FILES_RETRY : MK_FILES_NOWHERE);
        return;
    }
    rv = mk_file_writer_open(s, &x->writer, &x->file->id, mk_net_self(s->g->net), &cbs, x);
    if (rv == 0) {
        x->source = fetch_choose(x, candidates);
        x->asked |= MK_FILE_BIT(x->source);
    } else if (rv == MK_EINUSE) {
        mk_filestore_due(s, mk_now(s->env) + FETCH_RECHECK_PACE_NS);
    } else {
        s->room_ns = mk_now(s->env) + FETCH_ROOM_NS;
        fetch_end(x, MK_FILES_NO_ROOM);
    }
}

static void fetch_watch_source(struct fetch *x)
{
    struct mk_filestore *s = x->store;
    const uint64_t now = mk_now(s->env), spent = now - x->started_ns;

    if (x->conv == NULL || x->received == x->file->id.size)
        return;
    s->peers[x->source].asked_ns = now;
    mk_filestore_due(s, now + MK_S);
    if (mk_file_peer_link(&s->peers[x->source]) == NULL ||
        (spent > FETCH_SLOW_NS && x->received - x->first < spent / MK_S * MK_FILE_MESSAGE &&
         (mk_file_sources(s) & ~x->asked) != 0))
        fetch_source_failed(x);
    else if (now > x->progress_ns + mk_link_patience_ns(x->conv->link, FETCH_STALL_MS, 16))
        fetch_source_lacks(x);
}

/* --- all files -------------------------------------------------------------------------------- */

static bool fetch_has_room(const struct mk_filestore *s)
{
    unsigned n = 0;
    uint64_t bytes = 0;

    mk_list_each_of (const struct fetch, x, &s->fetches, node) {
        n++;
        bytes += mk_min(x->file->id.size, MK_NET_WINDOW);
    }
    return n < FETCH_MAX && bytes < (uint64_t)FETCH_LARGE_MAX * MK_NET_WINDOW;
}

/* Wants the first file of a queue again once it is due. False: none is. */
static bool fetch_requeue(struct mk_filestore *s, enum mk_file_queue queue, uint64_t wait_ns,
                          uint64_t not_before_ns)
{
    struct mk_file_entry *f = mk_file_first(s, queue);
    const uint64_t due_ns = f != NULL ? mk_max(f->since_ns + wait_ns, not_before_ns) : UINT64_MAX;

    if (f == NULL || due_ns > mk_now(s->env)) {
        mk_filestore_due(s, due_ns);
        return false;
    }
    f->recheck |= queue == MK_FILES_NOWHERE;
    mk_file_move(s, f, MK_FILES_WANTED);
    return true;
}

static void fetch_requeue_all(struct mk_filestore *s)
{
    while (fetch_requeue(s, MK_FILES_RETRY, FETCH_RETRY_NS, 0))
        continue;
    if (fetch_requeue(s, MK_FILES_NOWHERE, FETCH_RECHECK_NS, s->recheck_ns))
        s->recheck_ns = mk_now(s->env) + FETCH_RECHECK_PACE_NS;
    /* One file probes the disk. Once a write succeeds, room_ns is 0 and all follow. */
    while (fetch_requeue(s, MK_FILES_NO_ROOM, FETCH_ROOM_NS, s->room_ns)) {
        if (s->room_ns != 0)
            s->room_ns = mk_now(s->env) + FETCH_ROOM_NS;
    }
}

static void fetch_begin(struct mk_filestore *s, struct mk_file_entry *f)
{
    struct fetch *x = mk_alloc(sizeof *x);

    MK_ASSERT(f->n_names > 0 && !f->present);
    *x = (struct fetch){
        .store = s, .file = f, .asked = f->recheck ? 0 : f->lacking, .source = MK_FILE_SOURCES};
    f->recheck = false;
    mk_list_add_tail(&s->fetches, &x->node);
    mk_file_move(s, f, MK_FILES_FETCHING);
    fetch_next_source(x);
}

void mk_file_fetches_turn(struct mk_filestore *s)
{
    struct mk_file_entry *f;

    mk_list_each_of (struct fetch, x, &s->fetches, node) {
        fetch_watch_source(x);
        if (x->source == MK_FILE_SOURCES)
            fetch_next_source(x);
    }
    fetch_count_waits(s);
    fetch_requeue_all(s);
    while ((f = mk_file_first(s, MK_FILES_WANTED)) != NULL && fetch_has_room(s)) {
        if (!mk_filestore_spend(s, MK_FILE_TURN_BYTES / FETCH_LOOKS_MAX))
            break;
        fetch_begin(s, f);
    }
}

void mk_file_fetches_close(struct mk_filestore *s)
{
    mk_list_each_of (struct fetch, x, &s->fetches, node)
        fetch_free(x);
}
