/* One loop for several threads (internal/sharing.h).
 *
 * Of the threads that wait, one is the runner. It polls the loop's descriptor without the lock,
 * and runs a turn under it. The others sleep. After each turn the runner tests their conditions,
 * and wakes only those whose wait is over. When its own is, the oldest sleeper takes its place.
 *
 * So a program with one thread runs the loop itself, and a call costs it no thread switch. For the
 * same reason the background thread gives way to any call, and returns only after a quiet moment.
 *
 * A program may ask for a hold: then the loop stands still for longer after each of its calls.
 *
 * Only the runner turns the loop. Another thread's turn could consume the event that was to wake
 * the runner. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include <internal/sharing.h>
#include <mosaik/embed.h>
#include <poll.h>

#define SHARE_QUIET_MS 20u
#define SHARE_CATCH_UP_TURNS 64u /* so that a flood of changes cannot hold a reader */

struct mk_share {
    /* A thread that waits for `lock` holds `gate`, so a busy runner cannot overtake it for ever. */
    pthread_mutex_t gate, lock;
    pthread_mutex_t sleep; /* for the sleepers' `woken` */
    _Atomic(const void *) holder;
    unsigned depth;
    struct mk_uv_env *env; /* NULL: none yet, or it was freed */
    struct share_wait *runner;
    uint64_t poll_until_ns; /* 0: the runner is not polling, or was woken */
    struct mk_list sleepers;
    uint64_t attended_ns; /* when a call last ran the loop */
    uint64_t hold_ns;     /* for how long it then stands still; 0: only for the quiet moment */
    bool may_hold;        /* that call was not a mere read */
    uint64_t term;
    bool testing; /* the runner tests conditions, which may call the program back */
};

struct share_wait {
    struct mk_list node;
    bool (*cond)(void *arg); /* NULL: the wait ends after one turn */
    void *arg;
    uint64_t end_ns;
    uint64_t term; /* of the background thread; 0 for a call */
    pthread_cond_t wake;
    bool woken;
};

/* --- the lock --------------------------------------------------------------------------------- */

static void share_init_locks(struct mk_share *s)
{
    pthread_mutex_init(&s->gate, NULL);
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->sleep, NULL);
    mk_list_init(&s->sleepers);
}

struct mk_share *mk_share_new(void)
{
    struct mk_share *s = mk_alloc(sizeof *s);

    share_init_locks(s);
    return s;
}

void mk_share_free(struct mk_share *s)
{
    if (s->env != NULL)
        s->env->share = NULL;
    pthread_mutex_destroy(&s->gate);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->sleep);
    mk_free(s);
}

static bool share_is_held(const struct mk_share *s)
{
    return atomic_load_explicit(&s->holder, memory_order_relaxed) == mk_env_this_thread();
}

static void share_acquire(struct mk_share *s, unsigned depth)
{
    pthread_mutex_lock(&s->gate);
    pthread_mutex_lock(&s->lock);
    pthread_mutex_unlock(&s->gate);
    atomic_store_explicit(&s->holder, mk_env_this_thread(), memory_order_relaxed);
    s->depth = depth;
}

/* Returns the depth that share_acquire() restores. */
static unsigned share_release(struct mk_share *s)
{
    const unsigned depth = s->depth;

    MK_ASSERT(share_is_held(s));
    atomic_store_explicit(&s->holder, NULL, memory_order_relaxed);
    pthread_mutex_unlock(&s->lock);
    return depth;
}

static uint64_t share_now(const struct mk_share *s)
{
    return mk_clock(&s->env->base);
}

static void share_end_poll_by(struct mk_share *s, uint64_t at_ns)
{
    if (at_ns >= s->poll_until_ns)
        return;
    s->poll_until_ns = 0;
    mk_loop_wake(&s->env->base);
}

/* A call may have queued work or started a timer, of which a polling runner knows nothing. */
static void share_pass_on_work(struct mk_share *s)
{
    if (s->poll_until_ns != 0)
        share_end_poll_by(s, mk_uv_next_work_ns(s->env));
}

void mk_share_enter(struct mk_share *s)
{
    if (share_is_held(s))
        s->depth++;
    else
        share_acquire(s, 1);
}

void mk_share_leave(struct mk_share *s)
{
    MK_ASSERT(share_is_held(s));
    if (--s->depth > 0)
        return;
    share_pass_on_work(s);
    share_release(s);
}

static void share_sleep_ms(struct mk_share *s, uint32_t ms)
{
    const unsigned depth = share_release(s);

    poll(NULL, 0, (int)ms);
    share_acquire(s, depth);
}

void mk_share_yield(struct mk_share *s, uint32_t ms)
{
    MK_ASSERT(!mk_share_in_callback(s));
    share_pass_on_work(s);
    share_sleep_ms(s, ms);
}

bool mk_share_in_callback(const struct mk_share *s)
{
    return s->env != NULL && (s->env->turning || s->testing);
}

bool mk_share_is_idle(struct mk_share *s)
{
    bool idle;

    if (share_is_held(s))
        return s->runner == NULL;
    if (pthread_mutex_trylock(&s->lock) != 0)
        return false;
    idle = s->runner == NULL;
    pthread_mutex_unlock(&s->lock);
    return idle;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void share_wake(struct mk_share *s, struct share_wait *w)
{
    mk_list_del(&w->node);
    pthread_mutex_lock(&s->sleep);
    w->woken = true;
    pthread_cond_signal(&w->wake);
    pthread_mutex_unlock(&s->sleep);
}

/* Until the wait is over, or w has become the runner. */
static void share_sleep(struct mk_share *s, struct share_wait *w)
{
    unsigned depth;

    pthread_cond_init(&w->wake, NULL);
    mk_list_add_tail(&s->sleepers, &w->node);
    share_end_poll_by(s, s->runner->term != 0 ? 0 : w->end_ns);
    share_pass_on_work(s);
    depth = share_release(s);
    pthread_mutex_lock(&s->sleep);
    while (!w->woken)
        pthread_cond_wait(&w->wake, &s->sleep);
    pthread_mutex_unlock(&s->sleep);
    share_acquire(s, depth);
    pthread_cond_destroy(&w->wake);
}

static bool share_wait_is_over(const struct share_wait *w, uint64_t now)
{
    return w->cond == NULL || now >= w->end_ns || w->cond(w->arg);
}

static void share_poll(struct mk_share *s)
{
    struct pollfd events = {.fd = mk_loop_fd(&s->env->base), .events = POLLIN};
    const int loop_ms = mk_loop_timeout(&s->env->base);
    const uint64_t now = share_now(s);
    uint64_t end_ns = s->runner->end_ns, ms;
    unsigned depth;

    mk_list_each_of (struct share_wait, w, &s->sleepers, node)
        end_ns = mk_min(end_ns, w->end_ns);
    ms = end_ns > now ? (end_ns - now) / MK_MS + 1 : 0;
    ms = mk_min(ms, loop_ms < 0 ? INT_MAX : (uint64_t)loop_ms);
    s->poll_until_ns = ms > 0 ? mk_min(now + ms * MK_MS, mk_uv_next_work_ns(s->env)) : 0;
    depth = share_release(s);
    if (ms > 0)
        poll(&events, 1, (int)ms);
    share_acquire(s, depth);
    s->poll_until_ns = 0;
}

static bool share_must_give_way(const struct mk_share *s, const struct share_wait *w)
{
    return w->term != 0 && (w->term != s->term || !mk_list_empty(&s->sleepers));
}

/* After a turn. Returns whether the runner's own wait is over. */
static bool share_end_waits(struct mk_share *s)
{
    const uint64_t now = share_now(s);
    bool is_over;

    if (s->runner->term == 0) {
        s->attended_ns = now;
        s->may_hold = true;
    }
    s->testing = true;
    mk_list_each_of (struct share_wait, w, &s->sleepers, node) {
        if (share_wait_is_over(w, now))
            share_wake(s, w);
    }
    is_over = share_wait_is_over(s->runner, now);
    s->testing = false;
    return is_over;
}

static void share_run(struct mk_share *s)
{
    do {
        share_poll(s);
        if (share_must_give_way(s, s->runner))
            break;
        mk_uv_turn(s->env, 0);
    } while (!share_end_waits(s));
    s->runner = NULL;
    if (!mk_list_empty(&s->sleepers)) {
        s->runner = mk_container_of(s->sleepers.next, struct share_wait, node);
        share_wake(s, s->runner);
    }
}

static void share_wait(struct mk_share *s, struct share_wait *w)
{
    if (!share_is_held(s))
        mk_assert_failed("a shared loop was used without its lock", __FILE__, __LINE__);
    if (s->runner == NULL)
        s->runner = w;
    else
        share_sleep(s, w);
    if (s->runner == w)
        share_run(s);
    MK_ASSERT(s->runner != w);
}

void mk_uv_share_wait(struct mk_share *s, bool (*cond)(void *arg), void *arg, uint64_t end_ns)
{
    share_wait(s, &(struct share_wait){.cond = cond, .arg = arg, .end_ns = end_ns});
}

static bool share_is_attended(const struct mk_share *s)
{
    return s->runner != NULL || share_now(s) < s->attended_ns + SHARE_QUIET_MS * MK_MS ||
           mk_share_is_on_hold(s);
}

void mk_share_catch_up(struct mk_share *s)
{
    struct pollfd events = {.fd = mk_loop_fd(&s->env->base), .events = POLLIN};
    unsigned turns = 0;

    if (share_is_attended(s))
        return;
    do
        mk_uv_share_wait(s, NULL, NULL, 0);
    while (++turns < SHARE_CATCH_UP_TURNS && poll(&events, 1, 0) > 0);
    mk_share_end_hold(s);
}

/* --- holds ------------------------------------------------------------------------------------ */

void mk_share_set_hold(struct mk_share *s, uint32_t ms)
{
    if (s->hold_ns == 0) /* the background thread may have run since the last call */
        s->may_hold = false;
    s->hold_ns = ms * MK_MS;
}

bool mk_share_is_on_hold(const struct mk_share *s)
{
    return s->runner == NULL && s->may_hold && share_now(s) < s->attended_ns + s->hold_ns;
}

void mk_share_end_hold(struct mk_share *s)
{
    s->may_hold = false;
}

/* The next turn must still notice the pause, so it is hidden only from cond. */
bool mk_share_test(struct mk_share *s, bool (*cond)(void *arg), void *arg)
{
    const uint64_t due_ns = s->env->base.due_ns;
    bool holds;

    if (mk_share_is_on_hold(s))
        s->env->base.due_ns = 0;
    holds = cond(arg);
    s->env->base.due_ns = due_ns;
    return holds;
}

/* --- the background thread -------------------------------------------------------------------- */

uint64_t mk_share_next_term(struct mk_share *s)
{
    if (s->runner != NULL && s->runner->term != 0)
        share_end_poll_by(s, 0);
    return ++s->term;
}

void mk_share_serve(struct mk_share *s, uint64_t term)
{
    while (s->term == term) {
        if (share_is_attended(s))
            share_sleep_ms(s, SHARE_QUIET_MS);
        else
            share_wait(s, &(struct share_wait){.end_ns = UINT64_MAX, .term = term});
    }
}

/* --- the loop's life -------------------------------------------------------------------------- */

void mk_share_attach(struct mk_share *s, struct mk_env *e)
{
    s->env = mk_uv_env_of(e);
    s->env->share = s;
}

void mk_uv_share_detach(struct mk_share *s)
{
    mk_share_next_term(s);
    if (s->runner != NULL)
        mk_uv_share_wait(s, NULL, NULL, 0);
    MK_ASSERT(s->runner == NULL);
    s->env->share = NULL;
    s->env = NULL;
}

void mk_share_before_fork(struct mk_share *s)
{
    if (s->env != NULL)
        mk_uv_fork_prepare(s->env);
}

void mk_share_forked(struct mk_share *s)
{
    share_init_locks(s);
    pthread_mutex_lock(&s->lock);
    s->runner = NULL;
    s->poll_until_ns = 0;
    s->may_hold = false;
    s->term++;
}

int mk_share_adopt(struct mk_share *s, struct mk_fault *reterr)
{
    return s->env != NULL ? mk_uv_fork_adopt(s->env, reterr) : 0;
}
