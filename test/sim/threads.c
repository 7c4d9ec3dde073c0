/* threads.c - see threads.h. */
#include "threads.h"

#include "blocking.h"
#include "world_int.h"

#include <sys/mman.h>
#include <ucontext.h>

#define THREAD_STACK_BYTES (8u << 20)

struct sim_thread {
    struct sim_thread *next;
    struct mk_env *env;
    void (*run)(struct mk_env *e, void *arg);
    void *arg;
    bool (*cond)(void *arg); /* NULL: it has not begun, or has ended */
    void *cond_arg;
    struct mk_timer deadline;
    bool is_due;
    ucontext_t context;
};

static struct sim_thread *thread_current;
static ucontext_t thread_world;

static void thread_deadline_cb(struct mk_timer *timer)
{
    mk_container_of(timer, struct sim_thread, deadline)->is_due = true;
}

static bool thread_wait(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t ms)
{
    struct sim_thread *t = thread_current;

    MK_ASSERT(e == t->env);
    if (cond(arg))
        return true;
    t->cond = cond;
    t->cond_arg = arg;
    mk_timer_start(e, &t->deadline, mk_now(e) + ms * MK_MS);
    swapcontext(&t->context, &thread_world);
    mk_timer_stop(&t->deadline);
    t->cond = NULL;
    return cond(arg);
}

static void thread_resume_all(struct sim_life *l)
{
    for (struct sim_thread *t = l->threads; t != NULL; t = t->next) {
        if (!t->is_due && (t->cond == NULL || !t->cond(t->cond_arg)))
            continue;
        t->is_due = false;
        thread_current = t;
        sim_wait = thread_wait;
        swapcontext(&thread_world, &t->context);
        sim_wait = NULL;
    }
}

static void thread_main(void)
{
    thread_current->run(thread_current->env, thread_current->arg);
}

void sim_thread_start(struct mk_env *e, void (*run)(struct mk_env *e, void *arg), void *arg)
{
    struct sim_life *l = sim_life_of(e);
    struct sim_thread *t = mk_alloc(sizeof *t);

    *t = (struct sim_thread){l->threads, e, run, arg, .deadline.cb = thread_deadline_cb};
    l->threads = t;
    l->after_turn = thread_resume_all;
    mk_timer_start(e, &t->deadline, mk_now(e));
    getcontext(&t->context);
    t->context.uc_stack.ss_sp =
        mmap(NULL, THREAD_STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    MK_ASSERT(t->context.uc_stack.ss_sp != MAP_FAILED);
    t->context.uc_stack.ss_size = THREAD_STACK_BYTES;
    t->context.uc_link = &thread_world;
    makecontext(&t->context, thread_main, 0);
}
