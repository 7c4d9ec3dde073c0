/* world.c - see world.h. The table has only the calls that a client without a directory makes. */
#include "browser/world.h"
#include "browser/host.h"

static uint64_t world_now(struct mk_env *e)
{
    return browser_world_of(e)->now_ns;
}

static uint64_t world_wall_ms(struct mk_env *e)
{
    (void)e;
    return browser_host_wall_ms();
}

static void world_entropy(struct mk_env *e, void *out, size_t n)
{
    (void)e;
    browser_host_entropy(out, n);
}

/* A time that is past waits for the next turn, so that a turn always ends. */
static void world_timer_start(struct mk_env *e, struct mk_timer *t, uint64_t at_ns)
{
    mk_heap_put(&browser_world_of(e)->timers, &t->item, mk_max(at_ns, world_now(e) + 1));
}

static void world_timer_stop(struct mk_env *e, struct mk_timer *t)
{
    mk_heap_del(&browser_world_of(e)->timers, &t->item);
}

/* There is no other thread, so slow work runs in the next turn. */
struct world_job {
    struct mk_timer timer;
    struct mk_work *work;
};

static void world_work_cancel(struct mk_env *e, struct mk_work *w)
{
    struct world_job *job = w->impl;

    (void)e;
    mk_timer_stop(&job->timer);
    mk_free(job);
    w->impl = NULL;
}

static void world_job_cb(struct mk_timer *t)
{
    struct mk_work *w = mk_container_of(t, struct world_job, timer)->work;

    world_work_cancel(w->env, w);
    w->run(w);
    w->done(w);
}

static void world_work_start(struct mk_env *e, struct mk_work *w)
{
    struct world_job *job = mk_alloc(sizeof *job);

    *job = (struct world_job){{.cb = world_job_cb}, w};
    w->impl = job;
    mk_timer_start(e, &job->timer, 0);
}

static int world_no_directory(struct mk_env *e, const char *path)
{
    (void)e;
    (void)path;
    return MK_ENOTSUP;
}

static int world_file_open(struct mk_env *e, struct mk_file **ret, const char *path,
                           enum mk_open_mode mode)
{
    (void)ret;
    (void)mode;
    return world_no_directory(e, path);
}

static int world_dir_list(struct mk_env *e, const char *path,
                          void (*cb)(void *arg, const char *name), void *arg)
{
    (void)cb;
    (void)arg;
    return world_no_directory(e, path);
}

/* The store belongs to one handshake. */
static struct mk_id world_folder_id(struct mk_str file)
{
    (void)file;
    return MK_ZERO_ID;
}

void browser_world_init(struct browser_world *w)
{
    static const struct mk_env_ops ops = {
        .now = world_now,
        .wall_ms = world_wall_ms,
        .entropy = world_entropy,
        .timer_start = world_timer_start,
        .timer_stop = world_timer_stop,
        .work_start = world_work_start,
        .work_cancel = world_work_cancel,
        .files = &browser_store_ops,
        .file_open = world_file_open,
        .unlink = world_no_directory,
        .mkdir = world_no_directory,
        .dir_sync = world_no_directory,
        .dir_list = world_dir_list,
        .connect = browser_socket_connect,
        .connect_cancel = browser_socket_cancel,
    };
    static char state[] = "state";

    mk_env_base_init(&w->env, &ops);
    w->env.user_state = state;
    w->env.folder_id = world_folder_id;
    w->stored = json_object();
    mk_list_init(&w->sockets);
}

void browser_world_done(struct browser_world *w)
{
    mk_heap_done(&w->timers);
    json_decref(w->stored);
}

/* A page's clock is coarse, and begins at 0, which the client takes for "long ago". */
void browser_world_enter(struct browser_world *w)
{
    w->now_ns = mk_max(w->now_ns + 1, browser_host_clock_ns() + 3600 * MK_S);
    if (mk_env_is_overdue(&w->env, w->now_ns))
        w->env.resumed_ns = w->now_ns;
    w->env.due_ns = 0;
}

void browser_world_run(struct browser_world *w)
{
    const struct mk_heap_slot *top;

    mk_env_run_tasks(&w->env);
    while ((top = mk_heap_top(&w->timers)) != NULL && top->at <= w->now_ns) {
        struct mk_timer *t = mk_container_of(top->item, struct mk_timer, item);

        mk_timer_stop(t);
        t->cb(t);
        mk_env_run_tasks(&w->env);
    }
}

int32_t browser_world_leave(struct browser_world *w)
{
    const struct mk_heap_slot *top = mk_heap_top(&w->timers);

    if (top == NULL)
        return -1;
    w->env.due_ns = top->at;
    return (int32_t)mk_min(mk_sub_sat(top->at, w->now_ns) / MK_MS + 1, INT32_MAX);
}
