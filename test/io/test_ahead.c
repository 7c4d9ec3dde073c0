/* Optional work (env/ahead.h) on the real loop. */
#include "env/ahead.h"

#include <internal/os.h>
#include <internal/scheduling.h>
#include <mosaik/key.h>
#include <mosaik/loop.h>

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#define SAMPLES 200u
#define PROCESSORS 4u

static unsigned threads_left, attempts;
static _Atomic unsigned last_number;
static _Atomic int last_priority;
static sem_t began, may_end;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(pthread_create) __real_pthread_create, __wrap_pthread_create;
__typeof__(mk_os_processors) __real_mk_os_processors, __wrap_mk_os_processors;

unsigned __wrap_mk_os_processors(void)
{
    return PROCESSORS;
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *arg)
{
    attempts++;
    if (threads_left == 0)
        return EAGAIN;
    threads_left--;
    return __real_pthread_create(t, a, run, arg);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct mk_env *open_loop(unsigned threads)
{
    struct mk_env *e;

    threads_left = threads;
    attempts = 0;
    sem_init(&began, 0, 0);
    sem_init(&may_end, 0, 0);
    assert_int_equal(mk_loop_open(&e, NULL, NULL), 0);
    return e;
}

static void held_job(const void *input)
{
    unsigned number;

    memcpy(&number, input, sizeof number);
    last_number = number;
    last_priority = getpriority(PRIO_PROCESS, 0);
    sem_post(&began);
    sem_wait(&may_end);
}

static void add(struct mk_env *e, unsigned number)
{
    mk_work_ahead(e, held_job, &number, sizeof number);
}

static unsigned next_begun(void)
{
    sem_wait(&began);
    return last_number;
}

static void the_newest_jobs_are_kept_and_run_first(void **state)
{
    const unsigned last = 2 * MK_AHEAD_JOBS_MAX + 5;
    const int priority = getpriority(PRIO_PROCESS, 0);
    struct mk_env *e = open_loop(1);

    (void)state;
    add(e, 0);
    assert_int_equal(next_begun(), 0);
    assert_int_equal(last_priority, 19);
    assert_int_equal(getpriority(PRIO_PROCESS, 0), priority);
    for (unsigned i = 1; i <= last; i++)
        add(e, i);
    for (unsigned i = 0; i < MK_AHEAD_JOBS_MAX; i++) {
        sem_post(&may_end);
        assert_int_equal(next_begun(), last - i);
    }
    sem_post(&may_end);
    mk_loop_free(e);
    assert_int_equal(sem_trywait(&began), -1);
}

static void a_backlog_starts_a_thread_for_each_spare_processor(void **state)
{
    struct mk_env *e = open_loop(PROCESSORS);

    (void)state;
    assert_in_range(__real_mk_os_processors(), 1, sysconf(_SC_NPROCESSORS_CONF));
    while (threads_left > 1)
        add(e, 0);
    for (unsigned i = 1; i < PROCESSORS; i++)
        sem_wait(&began);
    for (unsigned i = 0; i < SAMPLES; i++)
        add(e, 0);
    assert_int_equal(threads_left, 1);
    for (unsigned i = 0; i < MK_AHEAD_JOBS_MAX + PROCESSORS; i++)
        sem_post(&may_end);
    mk_loop_free(e);
}

static void without_a_thread_nothing_runs(void **state)
{
    struct mk_env *e = open_loop(0);

    (void)state;
    for (unsigned i = 0; i < 2 * MK_AHEAD_JOBS_MAX; i++)
        add(e, i);
    mk_loop_turn(e, 0);
    mk_loop_free(e);
    assert_int_equal(sem_trywait(&began), -1);
}

/* It tries to start its own thread. ThreadSanitizer would not let that succeed. */
static bool child_works(struct mk_env *e)
{
    alarm(60);
    if (mk_loop_adopt(e) != 0)
        return false;
    add(e, 2);
    mk_loop_free(e);
    return attempts == 2;
}

static void a_child_does_not_wait_for_its_parents_thread(void **state)
{
    struct mk_env *e = open_loop(1);
    pid_t child;

    (void)state;
    add(e, 1);
    assert_int_equal(next_begun(), 1);
    child = fork();
    if (child == 0)
        _exit(child_works(e) ? 0 : 1);
    assert_int_equal(mk_os_wait(child), 0);
    sem_post(&may_end);
    mk_loop_free(e);
}

struct sample {
    struct mk_peer peer;
    struct mk_signature signature;
    uint8_t message[2];
};

static bool is_good(const struct sample *s)
{
    return mk_verify(&s->peer, MK_BYTES(s->message, sizeof s->message), &s->signature) == 0;
}

static void verify_job(const void *input)
{
    (void)is_good(input);
    sem_post(&began);
}

/* Odd samples are forged. The loop is freed while jobs wait and run. */
static void verdicts_do_not_depend_on_the_threads(void **state)
{
    struct mk_env *e = open_loop(8);
    struct sample v[SAMPLES];
    struct mk_key key;

    (void)state;
    mk_key_from_seed(&key, (const uint8_t[32]){1});
    for (unsigned i = 0; i < SAMPLES; i++) {
        v[i] = (struct sample){key.peer, .message = {(uint8_t)i}};
        mk_sign(&key, MK_BYTES(v[i].message, sizeof v[i].message), &v[i].signature);
        v[i].message[1] = i % 2;
        mk_work_ahead(e, verify_job, &v[i], sizeof v[i]);
    }
    sem_wait(&began);
    for (unsigned i = 0; i < SAMPLES; i++) {
        assert_int_equal(is_good(&v[i]), i % 2 == 0);
        v[i].message[1] = 2;
        mk_work_ahead(e, verify_job, &v[i], sizeof v[i]);
    }
    mk_loop_free(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_jobs_are_kept_and_run_first),
        cmocka_unit_test(a_backlog_starts_a_thread_for_each_spare_processor),
        cmocka_unit_test(without_a_thread_nothing_runs),
        cmocka_unit_test(a_child_does_not_wait_for_its_parents_thread),
        cmocka_unit_test(verdicts_do_not_depend_on_the_threads),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
