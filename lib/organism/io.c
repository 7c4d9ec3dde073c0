/* io.c - runs the author's driver on a thread, and carries its calls to the node's loop.
 *
 * A socket pair connects the two. A byte from the thread wakes the loop, and each side shuts its
 * end down when it is finished. The thread is not one of the loop's workers, because it never ends.
 */
#include "organism/driver.h"
#include "organism/reports.h"

#include <internal/duties.h>
#include <internal/os.h>
#include <internal/queries.h>
#include <mosaik/embed.h>

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RESTART_FIRST_MS 1000u
#define RESTART_MAX_MS 60000u
#define RECOVERED_LEAST_MS 3000u
#define STOP_PATIENCE_MS 2000

enum { LOOP_END, THREAD_END };
enum request_kind { REQUEST_COMMAND, REQUEST_QUERY, REQUEST_LOG };

struct request {
    struct mk_list node;
    struct mk_exec exec;
    struct mk_ask ask;
    struct coa_io *io;
    enum request_kind kind;
    struct mk_bytes bytes;
    struct mk_buf *answer;
    struct mk_fault *fault;
    uint64_t delay_ms; /* REQUEST_LOG: until the next run */
    int status;
    bool done;
};

struct coa_io {
    /* Constant. */
    const struct organism *organism;
    const void *content, *settings;
    struct mk_arena arena;
    int fds[2];
    /* The loop's. */
    struct organism_machine *machine;
    struct mk_host *host; /* NULL until the thread runs */
    struct mk_fd_watch watch;
    pthread_t thread;
    struct mk_list asking; /* queries that the member has */
    uint64_t run_ns;       /* when the last run began, or the next one will */
    uint64_t recovered_ns; /* the failure stands until then */
    struct mk_fault failure;
    /* Shared. */
    atomic_bool leads;
    atomic_bool needs_leader;  /* the driver has asked who leads */
    _Atomic uint16_t revision; /* in force */
    pthread_mutex_t lock;
    pthread_cond_t answered;
    struct mk_list queue;
    bool closed;
};

/* False if nothing, not even the end, can be read within ms. */
static bool io_wait_readable(int fd, int ms)
{
    struct pollfd p = {fd, POLLIN, 0};
    int n;

    do
        n = poll(&p, 1, ms);
    while (n < 0 && errno == EINTR);
    return n > 0;
}

/* --- on the driver's threads ------------------------------------------------------------------ */

bool coa_io_sleep(struct coa_io *io, uint64_t ms)
{
    do {
        const uint64_t step = mk_min(ms, INT_MAX);

        if (io_wait_readable(io->fds[THREAD_END], (int)step))
            return false;
        ms -= step;
    } while (ms > 0);
    return true;
}

static void io_expect_leader(const struct coa_io *io, struct mk_host *h)
{
    if (io->needs_leader)
        mk_host_expect(h, MK_DUTY_ANY_COMMAND, 0, MK_DUTY_SILENCE_MS);
}

bool coa_io_leads(struct coa_io *io)
{
    if (!atomic_exchange(&io->needs_leader, true))
        (void)send(io->fds[THREAD_END], "", 1, MSG_NOSIGNAL);
    return io->leads;
}

const struct organism *organism_io_organism(const struct coa_io *io)
{
    return io->organism;
}

static int io_request(struct coa_io *io, struct request *r)
{
    r->io = io;
    pthread_mutex_lock(&io->lock);
    if (!io->closed) {
        mk_list_add_tail(&io->queue, &r->node);
        (void)send(io->fds[THREAD_END], "", 1,
                   MSG_DONTWAIT); /* if it is full, the loop wakes too */
    }
    while (!r->done && !io->closed)
        pthread_cond_wait(&io->answered, &io->lock);
    pthread_mutex_unlock(&io->lock);
    return r->done ? r->status : mk_fault(r->fault, MK_ECLOSED, "the node is stopping");
}

/* Under any ACL, so that a trial shows the author what real hosts would refuse. */
static int io_check_declared(const struct organism *o, unsigned command, struct mk_fault *reterr)
{
    const struct coa_handler *h = organism_handler(o, ORGANISM_COMMAND, command);

    if (o->author->reports == NULL || organism_report_since(o->author, h) != ORGANISM_NO_REPORT)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "the driver sends %s; add that to its reports", h->name);
}

int organism_io_call(struct coa_io *io, struct mk_buf *ret_answer, enum organism_kind kind,
                     unsigned index, struct mk_bytes input, struct mk_fault *reterr)
{
    struct mk_buf call = {0};
    int rv = organism_put_call(io->organism, &call, kind, index, io->revision, input, reterr);
    struct request r = {.kind = kind == ORGANISM_QUERY ? REQUEST_QUERY : REQUEST_COMMAND,
                        .bytes = mk_buf_bytes(&call),
                        .answer = ret_answer,
                        .fault = reterr};

    if (rv == 0 && kind == ORGANISM_COMMAND)
        rv = io_check_declared(io->organism, index, reterr);
    if (rv == 0 && call.n > MK_COMMAND_MAX)
        rv = mk_fault(reterr, MK_EREFUSED, "command: it has over %u bytes", MK_COMMAND_MAX);
    if (rv == 0)
        rv = io_request(io, &r);
    mk_buf_done(&call);
    return rv;
}

static int io_call_typed(struct coa_io *io, void *ret_answer, enum organism_kind kind,
                         unsigned index, const void *input, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    struct mk_arena scratch = {0};
    struct mk_buf answer = {0};
    struct mk_bytes encoded;
    int rv = organism_encode_input(io->organism, &encoded, kind, index, input, &scratch, reterr);

    if (rv == 0)
        rv = organism_io_call(io, &answer, kind, index, encoded, reterr);
    if (rv == 0)
        rv = organism_decode_answer(organism_handler(io->organism, kind, index), ret_answer,
                                    mk_buf_bytes(&answer), a != NULL ? a : &scratch, reterr);
    mk_buf_done(&answer);
    mk_arena_done(&scratch);
    return rv;
}

int coa_io_execute(struct coa_io *io, void *ret_answer, unsigned command, const void *input,
                   struct mk_arena *a, struct mk_fault *reterr)
{
    return io_call_typed(io, ret_answer, ORGANISM_COMMAND, command, input, a, reterr);
}

int coa_io_query(struct coa_io *io, void *ret_answer, unsigned query, const void *input,
                 struct mk_arena *a, struct mk_fault *reterr)
{
    return io_call_typed(io, ret_answer, ORGANISM_QUERY, query, input, a, reterr);
}

static void *io_thread(void *arg)
{
    struct coa_io *io = arg;

    for (uint64_t delay_ms = RESTART_FIRST_MS;; delay_ms = mk_min(2 * delay_ms, RESTART_MAX_MS)) {
        struct mk_fault why = {{0}};
        const int rv = io->organism->author->driver(io, io->content, io->settings, &why);
        struct request log = {.kind = REQUEST_LOG, .delay_ms = delay_ms};

        if (rv == 0)
            break;
        log.bytes = mk_str_bytes(mk_str_of(why.text[0] != '\0' ? why.text : mk_strerror(rv)));
        if (io_request(io, &log) != 0 || !coa_io_sleep(io, delay_ms))
            break;
    }
    shutdown(io->fds[THREAD_END], SHUT_WR);
    return NULL;
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void io_finish(struct request *r, int status)
{
    struct coa_io *io = r->io;

    pthread_mutex_lock(&io->lock);
    r->status = status;
    r->done = true;
    pthread_cond_broadcast(&io->answered);
    pthread_mutex_unlock(&io->lock);
}

static void io_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct request *r = mk_container_of(x, struct request, exec);

    if (status == 0)
        mk_buf_put(r->answer, outcome->answer.p, outcome->answer.n);
    else
        mk_fault_from(r->fault, status, fault, "%s",
                      fault != NULL ? fault->text : mk_strerror(status));
    io_finish(r, status);
}

static void io_answered(struct mk_ask *x, int status, struct mk_bytes answer)
{
    struct request *r = mk_container_of(x, struct request, ask);

    if (status == 0)
        mk_buf_put(r->answer, answer.p, answer.n);
    else
        mk_fault(r->fault, status, "%.*s", (int)answer.n, (const char *)answer.p);
    mk_list_del(&r->node);
    io_finish(r, status);
}

/* The next run may fail at the same point, so it counts as a recovery only well after that. */
static void io_note_failure(struct coa_io *io, const struct request *r)
{
    const uint64_t now_ns = mk_now(mk_host_loop(io->host));
    const uint64_t lasted_ms = mk_sub_sat(now_ns, io->run_ns) / MK_MS;

    mk_fault(&io->failure, 0, "%.*s", (int)r->bytes.n, (const char *)r->bytes.p);
    mk_host_log(io->host, "the driver failed and will be started again: %s", io->failure.text);
    io->run_ns = now_ns + r->delay_ms * MK_MS;
    io->recovered_ns =
        io->run_ns + mk_min(RECOVERED_LEAST_MS + 2 * lasted_ms, RESTART_MAX_MS) * MK_MS;
}

const char *organism_io_failure(const struct coa_io *io)
{
    return io->host != NULL && mk_now(mk_host_loop(io->host)) < io->recovered_ns ? io->failure.text
                                                                                 : NULL;
}

static void io_serve(struct coa_io *io, struct request *r)
{
    int rv;

    switch (r->kind) {
    case REQUEST_COMMAND:
        r->exec.cb = io_executed;
        rv = mk_host_execute(io->host, &r->exec, r->bytes);
        if (rv != 0)
            io_executed(&r->exec, rv, NULL, NULL);
        break;
    case REQUEST_QUERY:
        r->ask.cb = io_answered;
        mk_list_add_tail(&io->asking, &r->node);
        rv = mk_host_query(io->host, &r->ask, r->bytes);
        if (rv != 0)
            io_answered(&r->ask, rv, mk_str_bytes(MK_STR("the member has stopped")));
        break;
    case REQUEST_LOG:
        io_note_failure(io, r);
        io_finish(r, 0);
        break;
    }
}

/* Reads the bytes that woke the loop. True: the thread has ended. */
static bool io_drain(const struct coa_io *io)
{
    char bytes[256];

    return read(io->fds[LOOP_END], bytes, sizeof bytes) == 0;
}

/* Serves only what is queued now, so that a busy driver cannot hold the loop. */
static void io_ready(struct mk_fd_watch *w)
{
    struct coa_io *io = mk_container_of(w, struct coa_io, watch);
    struct mk_list taken, *node;

    if (io_drain(io))
        mk_fd_watch_stop(w);
    io_expect_leader(io, io->host);
    mk_list_init(&taken);
    pthread_mutex_lock(&io->lock);
    while ((node = mk_list_pop(&io->queue)) != NULL)
        mk_list_add_tail(&taken, node);
    pthread_mutex_unlock(&io->lock);
    while ((node = mk_list_pop(&taken)) != NULL)
        io_serve(io, mk_container_of(node, struct request, node));
}

void organism_io_changed(struct coa_io *io, struct mk_host *h)
{
    int rv;

    io->leads = mk_host_leads(h);
    io_expect_leader(io, h);
    io->revision = io->machine->base.revision;
    if (io->host != NULL || !io->machine->started)
        return;
    rv = pthread_create(&io->thread, NULL, io_thread, io); /* tidy: ok, see the top of the file */
    if (rv != 0) {
        mk_host_log(h, "the driver's thread cannot start: %s", strerror(rv));
        return;
    }
    io->host = h;
    io->run_ns = mk_now(mk_host_loop(h));
    mk_fd_watch_start(mk_host_loop(h), &io->watch, io->fds[LOOP_END], true, false);
}

static const void *io_copy(struct coa_io *io, const struct mk_type *t, const void *value)
{
    return t != NULL ? mk_decode_in(&io->arena, t, mk_encode_in(&io->arena, t, value)) : NULL;
}

int organism_io_open(struct coa_io **ret, struct organism_machine *m, const void *settings,
                     struct mk_fault *reterr)
{
    struct coa_io *io;
    int fds[2];

    if (mk_os_socketpair(fds) != 0)
        return mk_fault(reterr, MK_EIO, "the driver cannot start: %s", strerror(errno));
    io = mk_alloc(sizeof *io);
    memcpy(io->fds, fds, sizeof fds);
    io->organism = m->organism;
    io->machine = m;
    io->content = io_copy(io, m->organism->author->content.type, m->content);
    io->settings = io_copy(io, m->organism->author->settings.type, settings);
    io->watch.ready = io_ready;
    pthread_mutex_init(&io->lock, NULL);
    pthread_cond_init(&io->answered, NULL);
    mk_list_init(&io->queue);
    mk_list_init(&io->asking);
    *ret = io;
    return 0;
}

static bool io_join(struct coa_io *io)
{
    while (io_wait_readable(io->fds[LOOP_END], STOP_PATIENCE_MS))
        if (io_drain(io))
            return pthread_join(io->thread, NULL) == 0;
    pthread_detach(io->thread);
    return false;
}

void organism_io_close(struct coa_io *io)
{
    mk_fd_watch_stop(&io->watch);
    mk_list_each_of (struct request, r, &io->asking, node)
        mk_ask_cancel(&r->ask);
    io->leads = false;
    shutdown(io->fds[LOOP_END], SHUT_WR);
    pthread_mutex_lock(&io->lock);
    io->closed = true;
    pthread_cond_broadcast(&io->answered);
    pthread_mutex_unlock(&io->lock);
    if (io->host != NULL && !io_join(io))
        return; /* it is stuck in I/O, and keeps `io` until the process ends */
    close(io->fds[LOOP_END]);
    close(io->fds[THREAD_END]);
    pthread_cond_destroy(&io->answered);
    pthread_mutex_destroy(&io->lock);
    mk_arena_done(&io->arena);
    mk_free(io);
}
