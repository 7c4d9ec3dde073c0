/* A process with a fragmented heap under `ulimit -d` must notice a shortage before an allocation
 * fails. Each case is a process of its own: test_fragments CASE. */
#include <internal/guard.h>
#include <internal/os.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include <cmocka.h>

#define MIB ((size_t)1 << 20)
#define LIMIT (128 * MIB)
#define LOG_BUFFER (8 * MIB)
#define SMALL 1200u
#define VALUE 20000u

static void *volatile blocks[2 * LIMIT / SMALL];
static size_t n_blocks;

static void store(size_t bytes, size_t each)
{
    for (size_t i = 0; i < bytes / each; i++)
        blocks[n_blocks++] = memset(mk_alloc(each), 1, each);
}

static void drop(size_t from, size_t to, size_t step)
{
    for (size_t i = from; i < to; i += step)
        mk_free(blocks[i]);
}

/* As a member decides it. */
static bool is_short(void)
{
    const struct mk_os_memory m = mk_os_memory(/* exact= */ true);

    return m.free < m.used / 3;
}

static size_t fill(size_t each)
{
    size_t bytes = 0;

    for (; !is_short(); bytes += MIB)
        store(MIB, each);
    return bytes;
}

static void write_without_end(void *arena)
{
    while (mk_guard_require(2 * MIB))
        for (size_t i = 0; i < 2 * MIB / VALUE; i++)
            memset(mk_arena_take(arena, VALUE), 1, VALUE);
}

/* Returns how much it could write. */
static size_t run_until_stopped(struct mk_arena *a)
{
    const struct mk_guard_limits limits = {600000, 8 * LIMIT, 1, .returns = true,
                                           .keeps_reserve = true};

    assert_true(mk_guard_call(&limits, write_without_end, a).is_short);
    return a->used;
}

static void rule_is_stopped(void **state)
{
    struct mk_arena a = {0};

    (void)state;
    fill(SMALL);
    drop(0, n_blocks, 2);
    assert_true(run_until_stopped(&a) > LIMIT / 8);
    store(4 * MIB, 4 * MIB);
}

static void larger_values_are_refused(void **state)
{
    (void)state;
    fill(VALUE);
    drop(0, n_blocks, 2);
    assert_true(fill(VALUE + SMALL) > 0);
    assert_true(mk_os_memory(/* exact= */ true).fragmented > LIMIT / 8);
    store(LOG_BUFFER, LOG_BUFFER);
}

static void small_gaps_are_reused(void **state)
{
    const size_t bytes = fill(VALUE);

    (void)state;
    drop(0, n_blocks, 2);
    assert_true(fill(VALUE) > bytes / 2 - 4 * MIB);
}

/* It is freed after many small blocks, which must not hide it. */
static void large_gap_is_counted(void **state)
{
    (void)state;
    store(LIMIT - 8 * MIB, SMALL);
    drop(0, n_blocks / 2, 2);
    drop(n_blocks / 2, n_blocks - 1, 1);
    assert_in_range(mk_os_memory(/* exact= */ true).large, 56 * MIB, 68 * MIB);
}

/* A journal's buffers are single blocks. */
static void one_block_cannot_count_on_gaps(void **state)
{
    const size_t run = 2 * MIB / SMALL;
    struct mk_os_memory m;

    (void)state;
    store(LIMIT - 16 * MIB, SMALL);
    for (size_t i = 0; i + run < n_blocks; i += run)
        drop(i + 1, i + run, 1);
    m = mk_os_memory(/* exact= */ true);
    assert_true(m.free > LIMIT / 2 && m.free - m.in_gaps > 4 * MIB);
    store((m.free - m.in_gaps) / 2, (m.free - m.in_gaps) / 2);
}

static void buffers_leave_no_gaps(void **state)
{
    (void)state;
    store(LOG_BUFFER, LOG_BUFFER);
    drop(0, 1, 1); /* by default, this raises glibc's threshold for mappings */
    while (mk_os_memory(/* exact= */ false).free > LOG_BUFFER / 2) {
        store(MIB, MIB);
        store(VALUE, VALUE);
    }
    drop(1, n_blocks, 2);
    store(LOG_BUFFER, LOG_BUFFER);
}

static void never_restart(struct mk_guard_outcome why)
{
    (void)why;
    _Exit(EXIT_FAILURE);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rule_is_stopped),       cmocka_unit_test(larger_values_are_refused),
        cmocka_unit_test(small_gaps_are_reused), cmocka_unit_test(large_gap_is_counted),
        cmocka_unit_test(buffers_leave_no_gaps), cmocka_unit_test(one_block_cannot_count_on_gaps),
    };

    if (argc != 2 || setrlimit(RLIMIT_DATA, &(struct rlimit){LIMIT, LIMIT}) != 0)
        return EXIT_FAILURE;
    mk_os_configure_heap();
    if (mk_guard_start((const char *const *)argv, never_restart, NULL) != 0)
        return EXIT_FAILURE;
    cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
