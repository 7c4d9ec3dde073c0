/* What mosaik/loop.h promises about threads and pauses, against a node on another thread. The
 * promises about threads need ThreadSanitizer to be seen broken. */
#include "node_bed.h"

#include <internal/assert.h>
#include <internal/sharing.h>
#include <mosaik/consistency.h>
#include <mosaik/proof.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>

enum { THREADS = 8, ROUNDS = 20, CALL_MS = 1500, PAUSE_MS = CALL_MS + 700 };

static struct bed *host;
static pthread_t host_thread;
static atomic_bool host_stops;

static bool host_must_stop(void *arg)
{
    (void)arg;
    return atomic_load(&host_stops);
}

static void *host_run(void *arg)
{
    mk_loop_run_until(host->loop, host_must_stop, NULL, UINT32_MAX);
    return arg;
}

static void host_start(void)
{
    atomic_store(&host_stops, false);
    MK_ASSERT(pthread_create(&host_thread, NULL, host_run, NULL) == 0);
}

static void host_stop(void)
{
    atomic_store(&host_stops, true);
    mk_loop_wake(host->loop);
    pthread_join(host_thread, NULL);
}

static int host_up(void **state)
{
    bed_up(state);
    host = *state;
    put(host, "=0-0", NULL);
    host_start();
    return 0;
}

static int host_down(void **state)
{
    host_stop();
    return bed_down(state);
}

/* --- a client --------------------------------------------------------------------------------- */

struct client {
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_map *map;
    struct mk_share *share;
};

static const struct mk_surface_spec *const board = &bed_board_surfaces[BOARD_MAP];

static void client_open(struct client *c)
{
    const struct mk_id id = mk_id_of_text(MK_STR("board"));
    const struct mk_str address = mk_str_of(host->address);
    const struct mk_reference r = {
        .label = MK_STR("board"),
        .stable_id = id,
        .has_version0 = true,
        .deployment = id,
        .deployed_content = id,
        .roster = {.deployment = id, .epoch = 1, .peers = {&host->key.peer, 1}},
        .addresses = &address,
        .n_addresses = 1};

    *c = (struct client){0};
    MK_ASSERT(mk_loop_open(&c->loop, NULL, NULL) == 0);
    MK_ASSERT(mk_network_open(c->loop, &c->net, &(struct mk_network_options){0}, NULL) == 0);
    MK_ASSERT(mk_bond_open(c->net, &c->bond, &r, NULL) == 0);
    MK_ASSERT(mk_map_open(c->bond, &c->map, board, NULL, NULL) == 0);
    MK_ASSERT(mk_map_wait(c->map, 0, WAIT_MS, NULL) == 0);
}

static void client_close(struct client *c)
{
    mk_map_close(c->map);
    mk_network_close(c->net);
    mk_loop_turn(c->loop, 0);
    mk_loop_free(c->loop);
}

/* The board refuses it unless the key has the value `from`. */
static int client_swap(struct client *c, char key, char from, char to, uint32_t timeout_ms)
{
    const char command[] = {'=', key, from, to};

    return mk_execute_wait(c->bond, NULL, MK_BYTES(command, sizeof command), MK_STEP_CERTIFIED,
                           timeout_ms, NULL, NULL);
}

static char client_look_up(struct client *c, char key, uint32_t timeout_ms)
{
    struct mk_arena arena = {0};
    struct mk_bytes value;
    char found = '?';

    if (mk_map_lookup_wait(c->bond, board, MK_BYTES(&key, 1), 0, timeout_ms, &value, &arena,
                           NULL) == 0)
        found = (char)value.p[0];
    mk_arena_done(&arena);
    return found;
}

static char client_read(struct client *c, char key)
{
    struct mk_bytes value;

    return (char)(mk_map_read(c->map, MK_BYTES(&key, 1), &value) == 0 ? value.p[0] : '?');
}

/* --- threads ---------------------------------------------------------------------------------- */

struct worker {
    pthread_t thread;
    struct client *client, own;
    char key;
};

static void worker_count(struct worker *w)
{
    for (int i = 0; i < ROUNDS; i++) {
        const char from = (char)(i == 0 ? '-' : 'a' + i - 1), to = (char)('a' + i);

        MK_ASSERT(client_swap(w->client, w->key, from, to, WAIT_MS) == 0);
        MK_ASSERT(client_look_up(w->client, w->key, WAIT_MS) == to);
        MK_ASSERT(mk_map_wait(w->client->map, 0, WAIT_MS, NULL) == 0);
        MK_ASSERT(client_read(w->client, w->key) == to);
    }
}

static void *worker_run_alone(void *arg)
{
    struct worker *w = arg;

    w->client = &w->own;
    client_open(w->client);
    worker_count(w);
    mk_loop_wake(host->loop);
    return NULL;
}

static void workers_run(struct worker w[THREADS], void *(*run)(void *), struct client *c, char key)
{
    for (int i = 0; i < THREADS; i++) {
        w[i] = (struct worker){.client = c, .key = (char)(key + i)};
        assert_int_equal(pthread_create(&w[i].thread, NULL, run, &w[i]), 0);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join(w[i].thread, NULL);
}

static void each_thread_has_a_loop_and_may_hand_it_over(void **state)
{
    struct worker w[THREADS];

    (void)state;
    workers_run(w, worker_run_alone, NULL, 'A');
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(client_look_up(&w[i].own, w[i].key, WAIT_MS), 'a' + ROUNDS - 1);
        client_close(&w[i].own);
    }
}

static void *worker_run_shared(void *arg)
{
    struct worker *w = arg;

    mk_share_enter(w->client->share);
    worker_count(w);
    mk_share_leave(w->client->share);
    return NULL;
}

static void *serve_first_term(void *share)
{
    mk_share_enter(share);
    mk_share_serve(share, 1);
    mk_share_leave(share);
    return NULL;
}

static void threads_share_a_loop_under_its_lock(void **state)
{
    struct worker w[THREADS];
    pthread_t background;
    struct client c;

    (void)state;
    client_open(&c);
    c.share = mk_share_new();
    mk_share_enter(c.share);
    mk_share_attach(c.share, c.loop);
    assert_int_equal(mk_share_next_term(c.share), 1);
    mk_share_leave(c.share);
    assert_int_equal(pthread_create(&background, NULL, serve_first_term, c.share), 0);
    workers_run(w, worker_run_shared, &c, 'a');

    host_stop();
    put(host, "=z-1", NULL);
    host_start();
    mk_share_enter(c.share);
    for (unsigned ms = 0; ms < WAIT_MS && client_read(&c, 'z') != '1'; ms++)
        mk_share_yield(c.share, 1); /* only the background thread runs the loop */
    assert_int_equal(client_read(&c, 'z'), '1');
    client_close(&c);
    mk_share_leave(c.share);
    pthread_join(background, NULL);
    mk_share_free(c.share);
}

struct intruder {
    struct mk_task task;
    struct mk_env *loop;
};

static void *intruder_turn(void *loop)
{
    mk_loop_turn(loop, 0);
    return NULL;
}

static void intruder_cb(struct mk_task *t)
{
    pthread_t thread;

    MK_ASSERT(pthread_create(&thread, NULL, intruder_turn,
                             mk_container_of(t, struct intruder, task)->loop) == 0);
    pthread_join(thread, NULL);
}

static void a_second_thread_in_a_turn_ends_the_process(void **state)
{
    char said[512] = "";
    int ends[2], status;
    pid_t child;

    (void)state;
    assert_int_equal(pipe(ends), 0);
    child = fork();
    if (child == 0) {
        struct intruder i = {.task.cb = intruder_cb};

        dup2(ends[1], STDERR_FILENO);
        (void)signal(SIGABRT, SIG_DFL);
        MK_ASSERT(mk_loop_open(&i.loop, NULL, NULL) == 0);
        mk_later(i.loop, &i.task);
        mk_loop_turn(i.loop, 0);
        _exit(0);
    }
    close(ends[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(read(ends[0], said, sizeof said - 1) > 0);
    close(ends[0]);
    assert_true(WIFSIGNALED(status));
    assert_non_null(strstr(said, "two threads use one loop"));
}

/* --- pauses ----------------------------------------------------------------------------------- */

struct late_call {
    struct mk_task task;
    struct mk_exec exec;
    struct client *client;
    int status;
    bool done;
};

static void late_call_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                               const struct mk_fault *fault)
{
    struct late_call *l = mk_container_of(x, struct late_call, exec);

    (void)outcome;
    (void)fault;
    l->status = status;
    l->done = true;
}

static void late_call_cb(struct mk_task *t)
{
    struct late_call *l = mk_container_of(t, struct late_call, task);

    (void)mk_now(l->client->loop);
    poll(NULL, 0, PAUSE_MS);
    MK_ASSERT(mk_execute(l->client->bond, &l->exec, MK_BYTES("=s-1", 4), MK_STEP_CERTIFIED,
                         CALL_MS) == 0);
}

static bool late_call_is_done(void *arg)
{
    return ((const struct late_call *)arg)->done;
}

/* Each client's first call after the pause is of another kind. The pause is spent in a callback of
 * yet another client. */
static void a_timeout_counts_from_the_call(void **state)
{
    struct client writer, asker, looker, prover, reader, busy;
    struct client *all[] = {&writer, &asker, &looker, &prover, &reader, &busy};
    struct late_call late = {
        .task.cb = late_call_cb, .exec.cb = late_call_answered, .client = &busy};
    struct mk_buf proof = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(all); i++) {
        client_open(all[i]);
        assert_int_equal(client_swap(all[i], '0', '0', '0', WAIT_MS), 0);
    }
    assert_true(mk_map_current(reader.map));
    mk_later(busy.loop, &late.task);
    assert_true(mk_loop_run_until(busy.loop, late_call_is_done, &late, WAIT_MS));
    assert_int_equal(late.status, 0);

    assert_int_equal(client_swap(&writer, 's', '1', '2', CALL_MS), 0);
    assert_int_equal(
        mk_query_wait(asker.bond, NULL, MK_BYTES("", 0), MK_READ_LINEAR, CALL_MS, NULL, NULL), 0);
    assert_int_equal(client_look_up(&looker, 's', CALL_MS), '2');
    assert_int_equal(
        mk_collection_prove_wait(prover.bond, board, MK_BYTES("s", 1), 0, CALL_MS, &proof, NULL),
        0);

    assert_false(mk_map_current(reader.map));
    assert_int_equal(mk_map_wait_current(reader.map, CALL_MS, NULL), 0);
    assert_int_equal(client_read(&reader, 's'), '2');
    mk_buf_done(&proof);
    for (size_t i = 0; i < MK_COUNT(all); i++)
        client_close(all[i]);
}

static bool map_is_not_current(void *map)
{
    return !mk_map_current(map);
}

static void a_copy_is_not_current_while_its_member_is_silent(void **state)
{
    struct mk_fault fault;
    struct client c;

    (void)state;
    client_open(&c);
    assert_int_equal(mk_map_wait_current(c.map, WAIT_MS, NULL), 0);
    host_stop();
    assert_true(mk_loop_run_until(c.loop, map_is_not_current, c.map, WAIT_MS));
    assert_int_equal(mk_map_wait_current(c.map, 10, &fault), MK_ESTALE);
    assert_non_null(strstr(fault.text, "no member has confirmed"));
    assert_int_equal(client_read(&c, '0'), '0');
    host_start();
    assert_int_equal(mk_map_wait_current(c.map, WAIT_MS, NULL), 0);
    client_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_thread_in_a_turn_ends_the_process),
        cmocka_unit_test_setup_teardown(each_thread_has_a_loop_and_may_hand_it_over, host_up,
                                        host_down),
        cmocka_unit_test_setup_teardown(threads_share_a_loop_under_its_lock, host_up, host_down),
        cmocka_unit_test_setup_teardown(a_timeout_counts_from_the_call, host_up, host_down),
        cmocka_unit_test_setup_teardown(a_copy_is_not_current_while_its_member_is_silent, host_up,
                                        host_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
