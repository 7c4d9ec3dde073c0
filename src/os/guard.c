/* guard.c - the watchdog thread and the signal handlers (internal/guard.h).
 *
 * The two threads agree through one word, which holds the number of the call and its flags. The
 * watchdog sets a flag only by compare-and-swap, so it never marks a later call. It sends the
 * signal under a lock that an expired call takes before it returns, so the signal never interrupts
 * what the thread does afterwards.
 *
 * The parts of a call that pauses are mostly too short to be sampled. So the caller measures them,
 * and the watchdog sees each as a new call that has already used something. */
#include "os/guard_parts.h"

#include <internal/checked.h>
#include <internal/assert.h>
#include <internal/os.h>

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define GUARD_RUNNING UINT64_C(1)
#define GUARD_EXPENSIVE UINT64_C(2)
#define GUARD_EXPIRED UINT64_C(4)
#define GUARD_SHORT UINT64_C(8) /* it expired because the process has too little memory left */
#define GUARD_NEXT_CALL UINT64_C(16)

#define GUARD_SECOND_TICKS (1000u / GUARD_TICK_MS)
#define GUARD_LATE_MS 100u       /* of a tick's delay, no more than this counts */
#define GUARD_OWN_SHARE 5u       /* see forgives_load */
#define GUARD_GRACE_MS 2000u     /* for an expired call to end */
#define GUARD_STEP_MS 60000u     /* the same for one that `returns` */
#define GUARD_RETURN_MS 25u      /* for it to return by itself, before a jump */
#define GUARD_REMIND_MS 100u     /* between signals to an interpreter */
#define GUARD_SLACK (256u << 20) /* the least by which it may exceed its memory meanwhile */
#define GUARD_SMALL (4u << 20)   /* a sample does not blame such growth for a shortage */
#define GUARD_STACK_BYTES (256u << 10)
#define GUARD_FRAME_MAX (1u << 20) /* how far past the end of the stack an overflow may reach */

static const int guard_crashes[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP};

struct guard_usage {
    uint64_t ns, cpu_ns, bytes;
};

static struct {
    /* Constant once it has started. */
    bool started, handles_crashes;
    pthread_t caller;
    void (*restarting)(struct mk_guard_outcome why);
    void (*died)(struct mk_guard_outcome why);
    uint64_t host_bytes, stack_bytes;
    struct sigaction crash_actions[MK_COUNT(guard_crashes)], stop_actions[2];
    /* The caller's, and its signal handlers'. */
    sigjmp_buf exit;
    uintptr_t frame;
    volatile sig_atomic_t inside, holds, jump_due;
    struct guard_usage resumed; /* the readings after the last pause; before the first, only ns */
    /* Shared. */
    _Atomic uint64_t state, ns, bytes;
    _Atomic uint64_t used_ns, used_cpu_ns, used_bytes; /* before the last pause */
    _Atomic uint32_t factor;
    _Atomic enum mk_guard_cause cause;
    atomic_bool may_jump, forgives_load, returns, keeps_reserve, asleep, stopping, ignores_leaks;
    void (*_Atomic overdue)(void), (*_Atomic expired)(void);
    pthread_mutex_t lock;
    pthread_cond_t wake;
} guard = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER};

#define GUARD_GET(field) atomic_load_explicit(&guard.field, memory_order_relaxed)
#define GUARD_SET(field, value) atomic_store_explicit(&guard.field, value, memory_order_relaxed)

static void guard_restart(struct mk_guard_outcome why)
{
    static const char failure[] = "coalition: a rule did not finish, and the node cannot restart "
                                  "itself; start it again\n";

    (void)signal(MK_GUARD_SIGNAL, SIG_DFL);
    guard.restarting(why);
    if (!guard.stopping) {
        mk_guard_restart();
        (void)!write(STDERR_FILENO, failure, sizeof failure - 1);
    }
    _exit(EXIT_FAILURE);
}

/* --- the watchdog ----------------------------------------------------------------------------- */

struct guard_watch {
    uint64_t call, ns, resident; /* the call that it sees, for how long, and the memory before it */
    uint64_t tick_ns, cpu_ns;    /* the last tick; the thread's CPU time before it */
    uint64_t own_ns;             /* of ns, what the call has computed or slept */
    bool is_overdue;
    unsigned idle_ticks;
    /* After an expired call. */
    uint64_t resident_before, leaked;
    unsigned settle_ticks;
    bool unsettled;
};

uint64_t mk_guard_tick(int fd, unsigned ms)
{
    const uint64_t before = mk_os_clock_ns();

    (void)poll(&(struct pollfd){fd, POLLIN, 0}, 1, (int)ms);
    return mk_min(mk_os_clock_ns() - before, (ms + GUARD_LATE_MS) * GUARD_NS_PER_MS);
}

static uint64_t guard_scale(uint64_t limit, uint32_t factor)
{
    return factor == 0 ? UINT64_MAX : mk_mul_sat(limit, factor);
}

static uint64_t guard_growth(const struct guard_watch *w)
{
    return mk_sub_sat(mk_guard_resident(getpid()), w->resident);
}

/* A larger factor must not hand the decision to the kernel, which may kill another process. */
static uint64_t guard_memory_limit(const struct guard_watch *w, uint32_t factor)
{
    const uint64_t bytes = GUARD_GET(bytes), room = mk_sub_sat(guard.host_bytes, w->resident) / 2;

    return factor == 0 ? UINT64_MAX : mk_min(guard_scale(bytes, factor), mk_max(room, bytes));
}

/* gcc makes a plain read of an atomic pointer that is called directly. */
static void guard_call_expired(void)
{
    void (*expired)(void) = guard.expired;

    if (expired != NULL)
        expired();
}

/* Returns when the call has ended. */
static void guard_end_call(const struct guard_watch *w, uint64_t state, uint64_t memory_limit,
                           bool returns)
{
    const uint64_t most = mk_add_sat(memory_limit, mk_max(memory_limit / 2, GUARD_SLACK));
    const bool jumps = GUARD_GET(may_jump);
    uint64_t signal_ns = jumps ? GUARD_RETURN_MS * GUARD_NS_PER_MS : 0;

    for (uint64_t ns = 0; guard.state == state; ns += mk_guard_tick(-1, 1)) {
        const bool hopeless = returns
                                  ? ns > GUARD_STEP_MS * GUARD_NS_PER_MS
                                  : ns > GUARD_GRACE_MS * GUARD_NS_PER_MS || guard_growth(w) > most;

        pthread_mutex_lock(&guard.lock);
        if (guard.state == state)
            guard_call_expired();
        if (guard.state == state && hopeless)
            guard_restart((struct mk_guard_outcome){guard.cause});
        if (guard.state == state && ns >= signal_ns) {
            pthread_kill(guard.caller, MK_GUARD_SIGNAL);
            signal_ns = jumps ? ns : ns + GUARD_REMIND_MS * GUARD_NS_PER_MS;
        }
        pthread_mutex_unlock(&guard.lock);
    }
}

static bool guard_is_late(const struct guard_watch *w, uint32_t factor)
{
    const uint64_t limit_ns = guard_scale(GUARD_GET(ns), factor);

    return w->ns > limit_ns &&
           (!GUARD_GET(forgives_load) || w->own_ns > limit_ns / GUARD_OWN_SHARE);
}

/* The flags that the call has earned. */
static uint64_t guard_judge(const struct guard_watch *w, uint64_t growth)
{
    const uint32_t factor = GUARD_GET(factor);
    const bool is_large = growth > guard_memory_limit(w, factor);
    uint64_t flags = 0;

    if (w->ns > GUARD_GET(ns) / 100 || growth > GUARD_GET(bytes) / 100)
        flags |= GUARD_EXPENSIVE;
    if (is_large || guard_is_late(w, factor)) {
        guard.cause = is_large ? MK_GUARD_MEMORY : MK_GUARD_TIME;
        flags |= GUARD_EXPIRED;
    } else if (growth > GUARD_SMALL && GUARD_GET(keeps_reserve) && !mk_guard_memory_fits(0)) {
        guard.cause = MK_GUARD_MEMORY;
        flags |= GUARD_EXPIRED | GUARD_EXPENSIVE | GUARD_SHORT;
    }
    return flags;
}

static void guard_begin_watch(struct guard_watch *w, uint64_t resident)
{
    w->ns = GUARD_GET(used_ns);
    w->own_ns = GUARD_GET(used_cpu_ns);
    w->resident = mk_sub_sat(resident, GUARD_GET(used_bytes));
    w->is_overdue = false;
}

/* The CPU time of a paused virtual machine may jump, so no more than the tick counts. */
static void guard_count_own_time(struct guard_watch *w)
{
    const struct mk_guard_thread thread = mk_guard_thread_sample();

    w->own_ns +=
        thread.sleeps ? w->tick_ns : mk_min(mk_sub_sat(thread.cpu_ns, w->cpu_ns), w->tick_ns);
    w->cpu_ns = thread.cpu_ns;
}

static void guard_check_overdue(struct guard_watch *w, uint32_t factor)
{
    void (*overdue)(void) = guard.overdue;

    if (overdue == NULL || w->is_overdue || factor == 1 || w->ns <= GUARD_GET(ns))
        return;
    w->is_overdue = true;
    overdue();
}

static void guard_check_call(struct guard_watch *w, uint64_t state)
{
    const uint32_t factor = GUARD_GET(factor);
    const uint64_t growth = guard_growth(w), memory_limit = guard_memory_limit(w, factor);
    const bool returns = GUARD_GET(returns);
    uint64_t marked;

    guard_check_overdue(w, factor);
    guard_count_own_time(w);
    marked = state | guard_judge(w, growth);
    if (!atomic_compare_exchange_strong(&guard.state, &state, marked) || !(marked & GUARD_EXPIRED))
        return;
    guard_end_call(w, marked, memory_limit, returns);
    if (!w->unsettled && !returns && !guard.ignores_leaks) {
        w->unsettled = true;
        w->resident_before = w->resident;
        w->settle_ticks = GUARD_SECOND_TICKS;
    }
}

/* Each call may grow from where the last one has left the process, so leaks must not add up. The
 * wait lets the caller free what it can, and send its refusal. */
static void guard_settle(struct guard_watch *w)
{
    mk_os_return_memory();
    w->unsettled = false;
    w->leaked += mk_sub_sat(mk_guard_resident(getpid()), w->resident_before);
    if (w->leaked > mk_max(GUARD_GET(bytes) / 2, GUARD_SLACK))
        guard_restart((struct mk_guard_outcome){MK_GUARD_LEAKED});
}

static void guard_sleep(uint64_t state)
{
    pthread_mutex_lock(&guard.lock);
    guard.asleep = true;
    while (guard.state == state)
        pthread_cond_wait(&guard.wake, &guard.lock);
    guard.asleep = false;
    pthread_mutex_unlock(&guard.lock);
}

static void *guard_watch(void *arg)
{
    struct guard_watch w = {0};

    (void)arg;
    for (;;) {
        const uint64_t state = guard.state, call = state / GUARD_NEXT_CALL;
        const bool running = state & GUARD_RUNNING;

        w.idle_ticks = running || call != w.call ? 0 : w.idle_ticks + 1;
        w.settle_ticks -= w.settle_ticks > 0;
        if (running && GUARD_GET(returns))
            guard_call_expired();
        if (running && call == w.call) {
            guard_check_call(&w, state);
        } else if (running) {
            w.cpu_ns = mk_guard_thread_sample().cpu_ns;
            guard_begin_watch(&w, mk_guard_resident(getpid()));
        } else if (w.unsettled && w.settle_ticks == 0) {
            guard_settle(&w);
        } else if (!w.unsettled && w.idle_ticks > GUARD_SECOND_TICKS / 4) {
            guard_sleep(state);
            continue;
        }
        w.call = call;
        w.tick_ns = mk_guard_tick(-1, GUARD_TICK_MS);
        w.ns += w.tick_ns;
    }
    return NULL;
}

/* --- signals ---------------------------------------------------------------------------------- */

bool mk_guard_is_in_call(void)
{
    return pthread_equal(pthread_self(), guard.caller) && guard.inside;
}

static void guard_interrupted(int signo, siginfo_t *info, void *context)
{
    (void)signo;
    (void)info;
    if (!mk_guard_is_in_call() || !(guard.state & GUARD_EXPIRED) || !GUARD_GET(may_jump))
        return;
    guard.jump_due = true;
    if (guard.holds == 0 && mk_guard_context_is_safe(context))
        siglongjmp(guard.exit, 1);
}

/* False if there was no handler before ours. */
static bool guard_pass_on(const struct sigaction *before, int signo, siginfo_t *info, void *context)
{
    if (before->sa_handler == SIG_DFL || before->sa_handler == SIG_IGN)
        return false;
    if (before->sa_flags & SA_SIGINFO)
        before->sa_sigaction(signo, info, context);
    else
        before->sa_handler(signo);
    return true;
}

static void guard_crashed(int signo, siginfo_t *info, void *context)
{
    const bool sent = info->si_code == SI_USER && info->si_pid != getpid();
    size_t i = 0;

    if (mk_guard_is_in_call() && !sent) {
        const bool overflow = (signo == SIGSEGV || signo == SIGBUS) && info->si_code > 0 &&
                              guard.frame - (uintptr_t)info->si_addr < guard.stack_bytes;

        guard.inside = false;
        guard.died((struct mk_guard_outcome){overflow ? MK_GUARD_STACK : MK_GUARD_SIGNALED, signo});
    }
    while (guard_crashes[i] != signo)
        i++;
    if (!guard_pass_on(&guard.crash_actions[i], signo, info, context)) {
        sigaction(signo, &guard.crash_actions[i], NULL);
        (void)raise(signo); /* it is delivered when this handler returns */
    }
}

static void guard_exiting(void)
{
    if (mk_guard_is_in_call()) {
        guard.inside = false;
        guard.died((struct mk_guard_outcome){MK_GUARD_EXITED});
    }
}

static void guard_stopped(int signo, siginfo_t *info, void *context)
{
    guard.stopping = true;
    guard_pass_on(&guard.stop_actions[signo == SIGINT], signo, info, context);
}

void mk_guard_respect_stop_signals(void)
{
    struct sigaction stop = {.sa_sigaction = guard_stopped, .sa_flags = SA_SIGINFO | SA_RESTART};

    if (!guard.started)
        return;
    sigfillset(&stop.sa_mask);
    sigaction(SIGTERM, &stop, &guard.stop_actions[0]);
    sigaction(SIGINT, &stop, &guard.stop_actions[1]);
}

/* The thread delivers a pending signal before this returns. */
static void guard_unblock(void)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, MK_GUARD_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

void mk_guard_handle_crashes(void)
{
    struct sigaction crash = {.sa_sigaction = guard_crashed, .sa_flags = SA_SIGINFO | SA_ONSTACK};

    if (guard.handles_crashes)
        return;
    guard.handles_crashes = true;
    sigemptyset(&crash.sa_mask);
    sigaddset(&crash.sa_mask, MK_GUARD_SIGNAL);
    for (size_t i = 0; i < MK_COUNT(guard_crashes); i++)
        sigaction(guard_crashes[i], &crash, &guard.crash_actions[i]);
}

static void guard_handle_signals(void)
{
    static char stack[GUARD_STACK_BYTES];
    const struct sigaction interrupt = {.sa_sigaction = guard_interrupted, .sa_flags = SA_SIGINFO};
    struct sigaction before;

    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    mk_guard_handle_crashes();
    sigaction(MK_GUARD_SIGNAL, NULL, &before);
    if (before.sa_handler == SIG_DFL || before.sa_handler == SIG_IGN) /* else an interpreter's */
        sigaction(MK_GUARD_SIGNAL, &interrupt, NULL);
    guard_unblock();
    (void)atexit(guard_exiting);
}

/* --- starting, and calls ---------------------------------------------------------------------- */

static int guard_start_thread(struct mk_fault *reterr)
{
    pthread_attr_t attributes;
    sigset_t all, before;
    pthread_t thread;
    int error;

    mk_guard_memory_prepare();
    mk_guard_thread_prepare();
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attributes, GUARD_STACK_BYTES);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    error = pthread_create(&thread, &attributes, guard_watch, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    if (error != 0)
        return mk_fault(reterr, MK_EIO, "the watchdog's thread cannot start: %s", strerror(error));
    return 0;
}

int mk_guard_start(const char *const *command, void (*restarting)(struct mk_guard_outcome why),
                   struct mk_fault *reterr)
{
    struct rlimit stack = {0};

    getrlimit(RLIMIT_STACK, &stack);
    guard.stack_bytes = mk_min(stack.rlim_cur, UINT32_MAX) + GUARD_FRAME_MAX;
    guard.host_bytes = mk_guard_host_memory();
    guard.caller = pthread_self();
    guard.restarting = restarting;
    guard.died = guard_restart;
    mk_guard_restart_prepare(command);
    mk_guard_context_prepare();
    if (guard_start_thread(reterr) != 0)
        return MK_EIO;
    guard_handle_signals();
    guard.started = true;
    return 0;
}

/* The parent's watchdog may have held the lock, or waited for the condition. */
int mk_guard_continue_in_child(void (*restarting)(struct mk_guard_outcome why),
                               struct mk_fault *reterr)
{
    pthread_mutex_init(&guard.lock, NULL);
    pthread_cond_init(&guard.wake, NULL);
    guard.asleep = false;
    guard.restarting = restarting;
    return guard_start_thread(reterr);
}

void mk_guard_ignore_leaks(void)
{
    guard.ignores_leaks = true;
}

void mk_guard_on_overdue(void (*overdue)(void))
{
    guard.overdue = overdue;
}

void mk_guard_on_expiry(void (*expired)(void))
{
    guard.expired = expired;
}

bool mk_guard_is_ready(void)
{
    return guard.started && pthread_equal(pthread_self(), guard.caller) && !guard.inside;
}

/* False after a jump. */
static bool guard_enter(void (*call)(void *arg), void *arg)
{
    guard.frame = (uintptr_t)__builtin_frame_address(0);
    guard.holds = guard.jump_due = 0;
    if (sigsetjmp(guard.exit, 0) != 0) {
        guard.inside = false;
        return false;
    }
    guard.inside = true;
    call(arg);
    guard.inside = false;
    return true;
}

static void guard_set_limits(const struct mk_guard_limits *limits, struct guard_usage used)
{
    GUARD_SET(ns, limits->ms * GUARD_NS_PER_MS);
    GUARD_SET(bytes, limits->bytes);
    GUARD_SET(factor, limits->factor);
    GUARD_SET(may_jump, limits->may_jump);
    GUARD_SET(forgives_load, limits->forgives_load);
    GUARD_SET(returns, limits->returns);
    GUARD_SET(keeps_reserve, limits->keeps_reserve);
    GUARD_SET(used_ns, used.ns);
    GUARD_SET(used_cpu_ns, used.cpu_ns);
    GUARD_SET(used_bytes, used.bytes);
}

static void guard_show_call(uint64_t flags)
{
    guard.state = (GUARD_GET(state) + GUARD_NEXT_CALL) | GUARD_RUNNING | flags;
    if (guard.asleep) {
        pthread_mutex_lock(&guard.lock);
        pthread_cond_signal(&guard.wake);
        pthread_mutex_unlock(&guard.lock);
    }
}

static struct mk_guard_outcome guard_hide_call(void)
{
    const uint64_t state = atomic_exchange(&guard.state, GUARD_GET(state) & ~(GUARD_NEXT_CALL - 1));
    struct mk_guard_outcome outcome = {.expensive = state & GUARD_EXPENSIVE};

    if (state & GUARD_EXPIRED) {
        outcome.cause = guard.cause;
        outcome.is_short = state & GUARD_SHORT;
        pthread_mutex_lock(&guard.lock);
        pthread_mutex_unlock(&guard.lock);
        guard_unblock();
    }
    return outcome;
}

struct mk_guard_outcome mk_guard_call(const struct mk_guard_limits *limits, void (*call)(void *arg),
                                      void *arg)
{
    struct mk_guard_outcome outcome;
    bool jumped;

    guard_set_limits(limits, (struct guard_usage){0});
    guard.resumed = (struct guard_usage){limits->returns ? mk_os_clock_ns() : 0};
    guard_show_call(0);
    jumped = !guard_enter(call, arg);
    outcome = guard_hide_call();
    outcome.jumped = jumped;
    return outcome;
}

static struct guard_usage guard_read_usage(void)
{
    return (struct guard_usage){mk_os_clock_ns(), mk_guard_thread_cpu_ns(),
                                mk_guard_resident(getpid())};
}

/* As with ticks, a long delay is taken for a suspended process. The first part of a call has no
 * readings of CPU time and memory, since they would cost every short call system calls. */
static struct guard_usage guard_usage_so_far(void)
{
    const struct guard_usage now = guard_read_usage(), then = guard.resumed;
    const uint64_t ns = mk_min(now.ns - then.ns, GUARD_LATE_MS * GUARD_NS_PER_MS);
    const uint64_t cpu_ns = mk_min(now.cpu_ns - then.cpu_ns, GUARD_GRACE_MS * GUARD_NS_PER_MS);

    if (then.cpu_ns == 0)
        return (struct guard_usage){ns};
    return (struct guard_usage){GUARD_GET(used_ns) + mk_max(ns, cpu_ns),
                                GUARD_GET(used_cpu_ns) + cpu_ns,
                                mk_sub_sat(GUARD_GET(used_bytes) + now.bytes, then.bytes)};
}

static void guard_pause_call(void (*wait)(void))
{
    const struct mk_guard_limits limits = {.bytes = GUARD_GET(bytes),
                                           .factor = GUARD_GET(factor),
                                           .forgives_load = GUARD_GET(forgives_load),
                                           .returns = true,
                                           .keeps_reserve = GUARD_GET(keeps_reserve)};
    const uint64_t limit_ns = GUARD_GET(ns);
    const uintptr_t frame = guard.frame;
    const struct mk_guard_outcome before = guard_hide_call();
    const struct guard_usage used = guard_usage_so_far();
    uint64_t flags = before.expensive ? GUARD_EXPENSIVE : 0;
    struct guard_watch w = {0};

    MK_ASSERT(GUARD_GET(returns) && !GUARD_GET(may_jump) && guard.holds == 0);
    guard.inside = false;
    wait();
    MK_ASSERT(mk_guard_is_ready());
    guard_set_limits(&limits, used);
    GUARD_SET(ns, limit_ns);
    guard.frame = frame;
    guard.holds = guard.jump_due = 0;
    guard.resumed = guard_read_usage();
    guard_begin_watch(&w, guard.resumed.bytes);
    if (before.cause != MK_GUARD_FINISHED) {
        guard.cause = before.cause;
        flags |= GUARD_EXPIRED | (before.is_short ? GUARD_SHORT : 0);
    }
    guard_show_call(flags | guard_judge(&w, used.bytes));
    guard.inside = true;
}

void mk_guard_pause(void (*wait)(void))
{
    if (mk_guard_is_in_call())
        guard_pause_call(wait);
    else
        wait();
}

void mk_guard_call_unwatched(void (*call)(void *arg), void *arg,
                             void (*died)(struct mk_guard_outcome why))
{
    guard.died = died;
    guard_enter(call, arg);
}

enum mk_guard_cause mk_guard_expired(void)
{
    return mk_guard_is_in_call() && (guard.state & GUARD_EXPIRED) ? guard.cause : MK_GUARD_FINISHED;
}

void mk_guard_extend(uint64_t ns, uint64_t bytes)
{
    if (!mk_guard_is_in_call())
        return;
    GUARD_SET(ns, GUARD_GET(ns) + ns);
    GUARD_SET(bytes, GUARD_GET(bytes) + bytes);
}

bool mk_guard_has_room(uint64_t bytes)
{
    return !mk_guard_is_in_call() || !(guard.state & GUARD_RUNNING) || !GUARD_GET(keeps_reserve) ||
           mk_guard_memory_fits(bytes);
}

/* The jump is left to the watchdog, which then counts what the call has leaked. */
bool mk_guard_require(uint64_t bytes)
{
    if (mk_guard_has_room(bytes))
        return true;
    if (mk_guard_expired() == MK_GUARD_FINISHED) {
        guard.cause = MK_GUARD_MEMORY;
        guard.state |= GUARD_EXPIRED | GUARD_EXPENSIVE | GUARD_SHORT;
    }
    while (GUARD_GET(may_jump) && !guard.jump_due)
        (void)mk_guard_tick(-1, 1);
    return false;
}

void mk_guard_keep_reserve(void)
{
    if (mk_guard_is_in_call())
        GUARD_SET(keeps_reserve, true);
}

void mk_guard_hold(void)
{
    if (mk_guard_is_in_call())
        guard.holds++;
    atomic_signal_fence(memory_order_seq_cst);
}

void mk_guard_release(void)
{
    atomic_signal_fence(memory_order_seq_cst);
    if (mk_guard_is_in_call() && --guard.holds == 0 && guard.jump_due)
        siglongjmp(guard.exit, 1);
}
