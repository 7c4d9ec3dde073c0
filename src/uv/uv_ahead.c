/* Threads for env/ahead.h. They are not those of uv_pool.c, whose jobs somebody waits for.
 *
 * The loop needs the oldest result first, so the threads take the newest job. The two then compute
 * the same thing only where they meet.
 *
 * A thread of low priority can be suspended for long at any point. So the loop only tries the lock,
 * and wakes threads with a semaphore: signalling a condition variable can wait for them. */
#include "uv/uv_env.h"

#include <internal/scheduling.h>
#include <string.h>

#define AHEAD_THREADS_MAX 4u /* more would outrun the loop */
#define AHEAD_BACKLOG 8u     /* waiting jobs for each thread, at which another starts */

struct ahead_job {
    mk_ahead_fn *run;
    uint8_t input[MK_AHEAD_INPUT_MAX];
};

struct mk_uv_ahead {
    pthread_t threads[AHEAD_THREADS_MAX];
    unsigned n_threads, n_threads_max;
    uv_sem_t wake;        /* posted once for each job, and for each thread that is to end */
    pthread_mutex_t lock; /* for the rest */
    unsigned oldest, n;
    struct ahead_job jobs[]; /* a ring */
};

static struct ahead_job *ahead_at(struct mk_uv_ahead *a, unsigned i)
{
    return &a->jobs[(a->oldest + i) % MK_AHEAD_JOBS_MAX];
}

/* false: the thread is to end. */
static bool ahead_take(struct mk_uv_ahead *a, struct ahead_job *ret)
{
    bool found;

    uv_sem_wait(&a->wake);
    pthread_mutex_lock(&a->lock);
    found = a->n > 0;
    if (found)
        *ret = *ahead_at(a, --a->n);
    pthread_mutex_unlock(&a->lock);
    return found;
}

static void *ahead_thread(void *arg)
{
    struct ahead_job job;

    mk_os_lower_priority();
    while (ahead_take(arg, &job))
        job.run(job.input);
    return NULL;
}

/* The ring is not zeroed, so only its used part becomes resident. */
static struct mk_uv_ahead *ahead_new(void)
{
    struct mk_uv_ahead *a = mk_realloc(NULL, sizeof *a + MK_AHEAD_JOBS_MAX * sizeof *a->jobs);

    *a = (struct mk_uv_ahead){0};
    if (uv_sem_init(&a->wake, 0) != 0) {
        mk_free(a);
        return NULL;
    }
    /* Even a single processor is free while the loop waits for votes and syncs. */
    a->n_threads_max = (unsigned)mk_min(mk_max(mk_os_processors() - 1, 1), AHEAD_THREADS_MAX);
    pthread_mutex_init(&a->lock, NULL);
    return a;
}

/* Returns how many jobs waited before. */
static unsigned ahead_push(struct mk_uv_ahead *a, mk_ahead_fn *run, const void *input, size_t n)
{
    struct ahead_job *job = ahead_at(a, a->n);

    job->run = run;
    memcpy(job->input, input, n);
    if (a->n < MK_AHEAD_JOBS_MAX)
        return a->n++;
    a->oldest = (a->oldest + 1) % MK_AHEAD_JOBS_MAX;
    return a->n;
}

/* Without any thread the ring fills up, which also ends the attempts to start one. */
void mk_uv_work_ahead(struct mk_env *base, mk_ahead_fn *run, const void *input, size_t n)
{
    struct mk_uv_env *e = mk_uv_env_of(base);
    struct mk_uv_ahead *a;
    unsigned waiting;

    if (e->ahead == NULL)
        e->ahead = ahead_new();
    a = e->ahead;
    if (a == NULL || pthread_mutex_trylock(&a->lock) != 0)
        return;
    waiting = ahead_push(a, run, input, n);
    pthread_mutex_unlock(&a->lock);
    if (waiting == MK_AHEAD_JOBS_MAX)
        return;
    uv_sem_post(&a->wake);
    if (a->n_threads < a->n_threads_max && waiting >= a->n_threads * AHEAD_BACKLOG)
        a->n_threads += mk_uv_thread_start(&a->threads[a->n_threads], ahead_thread, a);
}

void mk_uv_ahead_forget(struct mk_uv_env *e)
{
    mk_free(e->ahead);
    e->ahead = NULL;
}

void mk_uv_ahead_done(struct mk_uv_env *e)
{
    struct mk_uv_ahead *a = e->ahead;

    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    a->n = 0;
    pthread_mutex_unlock(&a->lock);
    for (unsigned i = 0; i < a->n_threads; i++)
        uv_sem_post(&a->wake);
    for (unsigned i = 0; i < a->n_threads; i++)
        pthread_join(a->threads[i], NULL);
    uv_sem_destroy(&a->wake);
    pthread_mutex_destroy(&a->lock);
    mk_uv_ahead_forget(e);
}
