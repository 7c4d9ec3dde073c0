/* The real loop on a system that is unkind. The linker puts the functions below between the library
 * and the C library (--wrap), for failures that a test cannot bring about without privileges. */
#include "env_fixture.h"
#include "http_bed.h"
#include "store/store_int.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <uv.h>

#define WRAP(name) __typeof__(name) __real_##name, __wrap_##name
WRAP(pthread_create);
WRAP(readdir64);
WRAP(fstatfs64);
WRAP(getaddrinfo);
WRAP(uv_run);

static bool no_threads, bad_directory, on_nfs;
static sem_t name_server;                  /* dead.test waits for it */
static uint64_t run_began_ms, run_wait_ms; /* libuv's time and timeout when it was last entered */

int __wrap_uv_run(uv_loop_t *loop, uv_run_mode mode)
{
    run_began_ms = uv_now(loop);
    run_wait_ms = (uint64_t)uv_backend_timeout(loop);
    return __real_uv_run(loop, mode);
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *arg)
{
    return no_threads ? EAGAIN : __real_pthread_create(t, a, run, arg);
}

struct dirent64 *__wrap_readdir64(DIR *d)
{
    if (!bad_directory)
        return __real_readdir64(d);
    errno = EIO;
    return NULL;
}

int __wrap_fstatfs64(int fd, struct statfs64 *fs)
{
    fs->f_type = NFS_SUPER_MAGIC;
    return on_nfs ? 0 : __real_fstatfs64(fd, fs);
}

/* Any name but dead.test has the addresses 127.0.0.2 and 127.0.0.1. */
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    if (strcmp(host, "dead.test") == 0) {
        sem_wait(&name_server);
        return EAI_AGAIN;
    }
    return __real_getaddrinfo("127.0.0.2", port, hints, ret) ||
           __real_getaddrinfo("127.0.0.1", port, hints, &(*ret)->ai_next);
}

/* --- waking, timers, threads ------------------------------------------------------------------ */

static void *waker(void *loop)
{
    mk_loop_wake(loop);
    return NULL;
}

static void nothing_cb(struct mk_timer *t)
{
    (void)t;
}

static void another_thread_wakes_the_loop(void **state)
{
    struct fixture *f = *state;
    struct mk_timer patience = {.cb = nothing_cb};
    pthread_t thread;

    mk_timer_start(f->a, &patience, mk_now(f->a) + 60 * MK_S);
    assert_int_equal(pthread_create(&thread, NULL, waker, f->a), 0);
    mk_loop_turn(f->a, UINT32_MAX);
    pthread_join(thread, NULL);
    assert_true(patience.armed);
    mk_timer_stop(&patience);
}

/* It checks what libuv is told and not how long the turn takes, which depends on the machine. */
static void a_timer_counts_the_time_between_turns(void **state)
{
    enum { AWAY_MS = 200, LEFT_MS = 10, ROUNDING_MS = 2 };
    struct fixture *f = *state;
    struct mk_timer t = {.cb = nothing_cb};
    uint64_t before_ms;

    mk_loop_turn(f->a, 0);
    before_ms = run_began_ms;
    mk_timer_start(f->a, &t, mk_clock(f->a) + (AWAY_MS + LEFT_MS) * MK_MS);
    poll(NULL, 0, AWAY_MS);
    mk_loop_turn(f->a, UINT32_MAX);
    assert_true(run_began_ms + ROUNDING_MS >= before_ms + AWAY_MS);
    assert_in_range(run_wait_ms, 0, LEFT_MS + ROUNDING_MS);
    while (t.armed)
        mk_loop_turn(f->a, UINT32_MAX);
}

struct job {
    struct mk_work work;
    bool ran, done;
};

static void job_run(struct mk_work *w)
{
    mk_container_of(w, struct job, work)->ran = true;
}

static void job_done(struct mk_work *w)
{
    mk_container_of(w, struct job, work)->done = true;
}

static void work_is_done_without_a_thread(void **state)
{
    struct fixture *f = *state;
    struct job kept = {{job_run, job_done}}, canceled = kept;

    no_threads = true;
    mk_work_start(f->a, &canceled.work);
    mk_work_start(f->a, &kept.work);
    no_threads = false;
    mk_work_cancel(&canceled.work);
    assert_false(kept.done);
    assert_true(fixture_run_until(f, bed_is_set, &kept.done));
    assert_true(kept.ran && !canceled.done);
}

/* --- names ------------------------------------------------------------------------------------ */

static void dial_by_name(struct raw *r, struct mk_env *e, const char *host, const struct raw *to)
{
    char address[64];

    snprintf(address, sizeof address, "%s:%u", host, mk_listener_port(&to->listener));
    raw_dial(r, e, address);
}

static void a_dead_name_holds_up_nothing(void **state)
{
    struct raw server = {0}, live = {0}, dead[100] = {0};
    struct mk_env *e;

    (void)state;
    sem_init(&name_server, 0, 0);
    assert_int_equal(mk_loop_open(&e, NULL, NULL), 0);
    raw_listen(&server, e, "127.0.0.1:0");
    for (unsigned i = 0; i < 100; i++)
        dial_by_name(&dead[i], e, "dead.test", &server);
    no_threads = true; /* for a moment */
    dial_by_name(&live, e, "live.test", &server);
    no_threads = false;
    assert_true(mk_loop_run_until(e, bed_is_set, &live.connected, 60000));
    for (unsigned i = 0; i < 100; i++)
        mk_connect_cancel(&dead[i].connect);
    raw_close(&live);
    raw_close(&server);
    mk_loop_free(e);
    sem_post(&name_server);
}

/* A listener whose backlog is full drops what comes, as a dead route does. */
static void a_silent_address_is_overtaken(void **state)
{
    struct fixture *f = *state;
    struct raw server = {0}, client = {0};
    struct sockaddr_in silent = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    int full = socket(AF_INET, SOCK_STREAM, 0), filler = socket(AF_INET, SOCK_STREAM, 0);

    raw_listen(&server, f->a, "127.0.0.1:0");
    silent.sin_port = htons(mk_listener_port(&server.listener));
    assert_int_equal(bind(full, (struct sockaddr *)&silent, sizeof silent), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(connect(filler, (struct sockaddr *)&silent, sizeof silent), 0);
    assert_int_equal(poll(&(struct pollfd){full, POLLIN}, 1, 60000), 1);
    dial_by_name(&client, f->a, "two.test", &server);
    assert_true(fixture_run_until(f, bed_is_set, &client.connected));
    assert_non_null(strstr(mk_sock_remote(client.sock), "127.0.0.1:"));
    raw_close(&client);
    raw_close(&server);
    close(filler);
    close(full);
}

/* --- directories ------------------------------------------------------------------------------ */

static void count_cb(void *n, const char *name)
{
    (void)name;
    ++*(unsigned *)n;
}

static void an_unreadable_directory_is_not_empty(void **state)
{
    struct fixture *f = *state;
    unsigned n = 0;

    bad_directory = true;
    assert_int_equal(mk_dir_list(f->a, "", count_cb, &n), MK_EIO);
    bad_directory = false;
}

static void on_nfs_a_file_is_locked(void **state)
{
    struct fixture *f = *state;
    struct mk_env *other;

    on_nfs = true;
    assert_int_equal(mk_loop_open(&other, f->dir, NULL), 0);
    assert_int_equal(mk_dir_lock(other), 0);
    assert_int_equal(mk_dir_lock(f->a), MK_EINUSE);
    mk_loop_free(other);
    assert_int_equal(mk_dir_lock(f->a), 0);
    assert_int_equal(mk_unlink(f->a, "lock"), 0);
    on_nfs = false;
}

/* --- inputs ----------------------------------------------------------------------------------- */

struct reader {
    struct mk_input in;
    const char *wanted;
    bool seen;
};

static void reader_line(struct mk_input *in, struct mk_str line, int status)
{
    struct reader *r = mk_container_of(in, struct reader, in);

    r->seen = status == 0 && mk_str_is(line, r->wanted);
}

static void reader_end(struct mk_input *in, int status)
{
    (void)in;
    fail_msg("it ended with %d", status);
}

static void reader_open(struct reader *r, struct fixture *f, struct mk_input_spec spec)
{
    *r = (struct reader){.in = {reader_line, reader_end}};
    assert_int_equal(mk_input_open(f->a, &r->in, &spec, NULL), 0);
}

/* The reader has nothing to read; then a line that is written to fd reaches it. */
static void reader_gets(struct reader *r, struct fixture *f, int fd, const char *line)
{
    mk_input_pause(&r->in, true);
    mk_input_pause(&r->in, false);
    mk_loop_turn(f->a, 0);
    r->wanted = line;
    r->seen = false;
    dprintf(fd, "%s\n", line);
    assert_true(fixture_run_until(f, bed_is_set, &r->seen));
}

static void a_file_is_followed_through_a_link(void **state)
{
    struct fixture *f = *state;
    struct reader r;
    int first, second;

    assert_true(chdir(f->dir) == 0 && mkdir("far", 0700) == 0 && symlink("far/1", "link") == 0);
    first = creat("far/1", 0600);
    second = creat("far/2", 0600);
    reader_open(&r, f, (struct mk_input_spec){.kind = MK_INPUT_FILE, .path = "link"});
    reader_gets(&r, f, first, "later");
    assert_true(unlink("link") == 0 && symlink("far/2", "link") == 0);
    reader_gets(&r, f, second, "turned");
    reader_gets(&r, f, second, "unwatched");
    mk_input_close(&r.in);
    assert_true(close(first) == 0 && close(second) == 0 && chdir("/") == 0);
}

static void a_shared_descriptor_stays_blocking(void **state)
{
    int ends[2][2] = {{-1, posix_openpt(O_RDWR | O_NOCTTY)}}; /* of a terminal, of a pipe */
    struct reader r;

    assert_true(unlockpt(ends[0][1]) == 0 && pipe(ends[1]) == 0);
    ends[0][0] = open(ptsname(ends[0][1]), O_RDWR | O_NOCTTY);
    for (unsigned i = 0; i < 2; i++) {
        reader_open(&r, *state, (struct mk_input_spec){.kind = MK_INPUT_FD, .fd = ends[i][0]});
        reader_gets(&r, *state, ends[i][1], "typed");
        assert_int_equal(fcntl(ends[i][0], F_GETFL) & O_NONBLOCK, 0);
        mk_input_close(&r.in);
        assert_true(close(ends[i][0]) == 0 && close(ends[i][1]) == 0);
    }
}

static void a_file_rewritten_at_equal_length_is_read_again(void **state)
{
    struct fixture *f = *state;
    struct reader r;
    int fd;

    assert_int_equal(chdir(f->dir), 0);
    fd = creat("price", 0600);
    reader_open(&r, f, (struct mk_input_spec){.kind = MK_INPUT_FILE, .path = "price"});
    reader_gets(&r, f, fd, "1.01");
    lseek(fd, 0, SEEK_SET);
    reader_gets(&r, f, fd, "1.02");
    mk_input_close(&r.in);
    assert_true(close(fd) == 0 && chdir("/") == 0);
}

/* --- descriptors ------------------------------------------------------------------------------ */

#define FEW_DESCRIPTORS 96

struct writer {
    struct mk_store *store;
    uint64_t lsn;
    bool closed;
};

/* A write that has to open another slot. */
static void writer_put(struct writer *w)
{
    struct mk_store_group *g = mk_store_group(w->store, &(struct mk_id){{1}});

    w->store->rotate_now = true;
    assert_int_equal(mk_store_put(g, &w->lsn, "k", MK_BYTES("v", 1)), 0);
}

static bool writer_is_durable(void *arg)
{
    const struct writer *w = arg;

    assert_int_equal(mk_store_status(w->store), 0);
    return mk_store_durable(w->store) >= w->lsn && !w->store->preparing;
}

static void writer_closed(void *arg)
{
    ((struct writer *)arg)->closed = true;
}

static void the_log_outlives_a_lack_of_descriptors(void **state)
{
    struct fixture *f = *state;
    struct mk_file *files[FEW_DESCRIPTORS];
    int held[FEW_DESCRIPTORS], n = 0, n_files = 0;
    struct writer w = {0};
    struct rlimit before;

    if (getenv("MK_VALGRIND") != NULL) /* which has a limit of its own */
        skip();
    assert_int_equal(
        mk_store_open(f->a, &w.store, &(struct mk_store_options){.segment_bytes = 16384}, NULL), 0);
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){FEW_DESCRIPTORS, before.rlim_max});
    while ((held[n] = dup(1)) >= 0)
        n++;
    writer_put(&w); /* with the spare descriptors */
    assert_true(fixture_run_until(f, writer_is_durable, &w));
    while (mk_file_open(f->a, &files[n_files], "log/key", MK_OPEN_READ) == 0)
        n_files++;
    writer_put(&w); /* without them it waits */
    assert_false(mk_loop_run_until(f->a, writer_is_durable, &w, 100));
    while (n > 0)
        close(held[--n]);
    while (n_files > 0)
        mk_file_close(files[--n_files]);
    setrlimit(RLIMIT_NOFILE, &before);
    assert_true(fixture_run_until(f, writer_is_durable, &w));
    mk_store_close(w.store, writer_closed, &w);
    assert_true(fixture_run_until(f, bed_is_set, &w.closed));
}

static void the_clock_runs_between_turns(void **state)
{
    struct fixture *f = *state;
    uint64_t before;

    mk_loop_turn(f->a, 0);
    before = mk_now(f->a);
    while (mk_clock(f->a) == before)
        continue;
    assert_true(mk_now(f->a) > before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REAL(another_thread_wakes_the_loop),
        REAL(a_timer_counts_the_time_between_turns),
        REAL(the_clock_runs_between_turns),
        REAL(work_is_done_without_a_thread),
        cmocka_unit_test(a_dead_name_holds_up_nothing),
        REAL(a_silent_address_is_overtaken),
        REAL(an_unreadable_directory_is_not_empty),
        REAL(on_nfs_a_file_is_locked),
        REAL(a_file_is_followed_through_a_link),
        REAL(a_shared_descriptor_stays_blocking),
        REAL(a_file_rewritten_at_equal_length_is_read_again),
        REAL(the_log_outlives_a_lack_of_descriptors),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
