/* What the code expects of its compiler, and the macros of cleanup.h, vec.h and checked.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <internal/checked.h>
#include <internal/cleanup.h>
#include <internal/vec.h>
#include <mosaik/error.h>
#include <string.h>

/* --- unions ----------------------------------------------------------------------------------- */

#define STACK_DIRT 4096u

union wide {
    uint8_t first, all[64];
};
struct tagged {
    uint32_t tag;
    union wide u;
};

/* The compiler must neither inline these, nor learn what they do with their argument. */
static void *(*volatile const fill)(void *, int, size_t) = memset;
static void *(*volatile const copy)(void *, const void *, size_t) = memcpy;

[[gnu::noinline]] static void dirty_the_stack(void)
{
    uint8_t dirt[STACK_DIRT];

    fill(dirt, 0xa5, sizeof dirt);
}

[[gnu::noinline]] static void show_zeroed(union wide *out)
{
    union wide u = {0};

    copy(out, &u, sizeof u);
}

[[gnu::noinline]] static void show_variant(union wide *out)
{
    struct tagged t = {1, .u.first = 0};

    copy(out, &t.u, sizeof t.u);
}

/* GCC needs -fzero-init-padding-bits=unions for this. */
static void an_initializer_clears_a_whole_union(void **)
{
    static const union wide zero;
    union wide shown;

    dirty_the_stack();
    show_zeroed(&shown);
    assert_memory_equal(&shown, &zero, sizeof zero);
    dirty_the_stack();
    show_variant(&shown);
    assert_memory_equal(&shown, &zero, sizeof zero);
}

/* --- cleanup.h -------------------------------------------------------------------------------- */

static char trace[8];

static int step(char name, int result)
{
    trace[strlen(trace)] = name;
    return result;
}

static void release(const char *name)
{
    step(*name, 0);
}

static int steps(int first, int second)
{
    MK_AUTO(release) const char a = 'a';

    memset(trace, 0, sizeof trace);
    MK_TRY(step('1', first));

    MK_AUTO(release) const char b = 'b';

    if (second != 0)
        MK_TRY(step('2', second));
    else
        step('-', 0);
    return step('3', 0);
}

static void the_first_error_returns_and_frees_what_exists(void **)
{
    assert_int_equal(steps(MK_EIO, MK_ELIMIT), MK_EIO);
    assert_string_equal(trace, "1a");
    assert_int_equal(steps(0, MK_ELIMIT), MK_ELIMIT);
    assert_string_equal(trace, "12ba");
    assert_int_equal(steps(0, 0), 0);
    assert_string_equal(trace, "1-3ba");
}

/* A sanitizer reports a leak or a second free. */
static void buffers_and_arenas_begin_empty_in_each_round(void **)
{
    for (unsigned i = 0; i < 3; i++) {
        MK_AUTO_BUF(b);
        MK_AUTO_ARENA(a);

        assert_true(b.p == NULL && b.n == 0 && a.used == 0);
        mk_buf_put_str(&b, "text");
        if (i == 0)
            continue;
        assert_memory_equal(mk_arena_keep_bytes(&a, &b).p, "text", 4);
    }
}

/* --- vec.h ------------------------------------------------------------------------------------ */

struct pair {
    uint64_t a;
    uint8_t b;
};

static void a_vector_keeps_its_items_while_it_grows(void **)
{
    MK_AUTO_VEC(struct pair, pairs);
    MK_AUTO_ARENA(arena);
    const struct pair *kept;
    uint64_t next = 0;

    assert_non_null(MK_VEC_KEEP(&pairs, &arena));
    while (next < 1000)
        MK_VEC_PUSH(&pairs, (struct pair){next++, 7});
    assert_true(pairs.n == 1000 && pairs.cap == 1024);
    kept = MK_VEC_KEEP(&pairs, &arena);
    mk_vec_done(&pairs);
    assert_true(pairs.v == NULL && pairs.n == 0 && pairs.cap == 0);
    for (size_t i = 0; i < 1000; i++)
        assert_true(kept[i].a == i && kept[i].b == 7);
}

static void a_vectors_room_doubles(void **)
{
    size_t cap = 0;
    void *v = mk_vec_grow(NULL, &cap, 3);

    assert_int_equal(cap, 8);
    v = mk_vec_grow(v, &cap, 3);
    assert_int_equal(cap, 16);
    mk_free(v);
}

static void a_vector_can_push_its_own_item(void **)
{
    MK_AUTO_VEC(const char *, words);

    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers */
    MK_VEC_PUSH(&words, "same");
    while (words.n < 100)
        MK_VEC_PUSH(&words, words.v[words.n - 1]);
    assert_string_equal(words.v[99], "same");
}

/* --- checked.h -------------------------------------------------------------------------------- */

static void a_product_saturates(void **)
{
    assert_int_equal(mk_mul_sat(UINT64_MAX / 3 - 1, 3), UINT64_MAX - 3);
    assert_int_equal(mk_mul_sat(UINT64_MAX / 3 + 1, 3), UINT64_MAX);
    assert_int_equal(mk_mul_sat(UINT64_MAX, 0), 0);
    assert_int_equal(mk_size_for(3, 5, 7), 38);
}

static void a_stated_length_is_checked_whole(void **)
{
    struct mk_reader r = {(const uint8_t *)"abc", 3};

    assert_memory_equal(mk_read_stated(&r, 2).p, "ab", 2);
    assert_false(r.failed);
    assert_int_equal(mk_read_stated(&r, (UINT64_C(1) << 32) + 1).n, 0);
    assert_int_equal(mk_read_stated(&r, 1).n, 0);
    assert_true(r.failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_initializer_clears_a_whole_union),
        cmocka_unit_test(the_first_error_returns_and_frees_what_exists),
        cmocka_unit_test(buffers_and_arenas_begin_empty_in_each_round),
        cmocka_unit_test(a_vector_keeps_its_items_while_it_grows),
        cmocka_unit_test(a_vectors_room_doubles),
        cmocka_unit_test(a_vector_can_push_its_own_item),
        cmocka_unit_test(a_product_saturates),
        cmocka_unit_test(a_stated_length_is_checked_whole),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
