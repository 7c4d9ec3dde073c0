/* test_key_tables.c - keys that sign often get a table, which changes no verdict. */
#include "crypto/key_tables.h"
#include "ed25519_edges.h"

#include <mosaik/key.h>

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define THREADS 4u
#define CROWD 20u /* more than a set holds */

struct sample {
    struct mk_peer peer;
    struct mk_signature signature;
    uint32_t message;
};

static struct sample sample_of(uint32_t seed, uint32_t message)
{
    const struct mk_id secret = mk_hash(MK_BYTES(&seed, sizeof seed));
    struct sample s = {.message = message};
    struct mk_key key;

    mk_key_from_seed(&key, secret.b);
    mk_sign(&key, MK_BYTES(&message, sizeof message), &s.signature);
    s.peer = key.peer;
    return s;
}

static int sample_verify(struct sample s)
{
    return mk_verify(&s.peer, MK_BYTES(&s.message, sizeof s.message), &s.signature);
}

static bool table_accepts(struct sample s)
{
    return mk_key_tables_accept(&s.peer, MK_BYTES(&s.message, sizeof s.message), &s.signature);
}

/* Enough to displace any other key. */
static void make_frequent(const struct mk_peer *peer)
{
    for (unsigned i = 0; i < CROWD * MK_KEY_TABLES_AFTER; i++)
        mk_key_tables_count(peer);
}

static void test_only_good_signatures_earn_a_table(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 2 * MK_KEY_TABLES_AFTER; i++) {
        struct sample s = sample_of(0, i);

        assert_int_equal(table_accepts(s), i >= MK_KEY_TABLES_AFTER);
        assert_int_equal(sample_verify(s), 0);
        s.message++;
        assert_int_equal(sample_verify(s), MK_ESIGNATURE);
    }
}

static void test_no_changed_bit_passes(void **state)
{
    const struct sample s = sample_of(1, 0);

    (void)state;
    make_frequent(&s.peer);
    for (size_t bit = 0; bit < 8 * sizeof s; bit++) {
        struct sample changed = s;

        ((uint8_t *)&changed)[bit / 8] ^= 1u << bit % 8;
        assert_false(table_accepts(changed));
    }
    assert_true(table_accepts(s));
}

static void test_the_edge_cases_keep_their_verdicts(void **state)
{
    (void)state;
    for (uint32_t n = 0; n < 8 * EDGE_CASES; n++) {
        const struct edge e = edge_case(n % EDGE_CASES);
        struct sample s = {edge_peer(e), .message = n};
        const bool due = edge_sign(&s.signature, e, MK_BYTES(&n, sizeof n));

        make_frequent(&s.peer);
        assert_true(!due || table_accepts(s));
        assert_int_equal(sample_verify(s), due ? 0 : MK_ESIGNATURE);
    }
}

static void test_rare_keys_do_not_displace_a_frequent_one(void **state)
{
    const struct sample s = sample_of(2, 0);

    (void)state;
    make_frequent(&s.peer);
    for (uint32_t i = 0; i < 4000; i++) {
        struct mk_peer rare = s.peer;

        memcpy(rare.b + 1, &i, sizeof i);
        mk_key_tables_count(&rare);
        assert_true(i % 40 != 0 || table_accepts(s));
    }
}

static void test_new_keys_displace_idle_ones(void **state)
{
    static struct sample samples[2 * MK_KEY_TABLES_MAX];
    unsigned kept = 0;

    (void)state;
    for (uint32_t i = 0; i < MK_COUNT(samples); i++) {
        samples[i] = sample_of(100 + i, 0);
        make_frequent(&samples[i].peer);
        assert_true(table_accepts(samples[i]));
    }
    for (uint32_t i = 0; i < MK_COUNT(samples); i++)
        kept += table_accepts(samples[i]);
    assert_in_range(kept, MK_KEY_TABLES_MAX / 2, MK_KEY_TABLES_MAX);
}

static void *thread_run(void *samples)
{
    bool right = true;

    for (unsigned i = 0; i < 10 * CROWD; i++) {
        struct sample s = ((struct sample *)samples)[i % CROWD];

        make_frequent(&s.peer);
        right &= sample_verify(s) == 0;
        s.message++;
        right &= !table_accepts(s);
    }
    return right ? samples : NULL;
}

static void test_threads_compete_for_one_set(void **state)
{
    struct sample samples[CROWD];
    pthread_t threads[THREADS];
    void *result;

    (void)state;
    for (uint32_t n = 0, seed = 1000; n < CROWD; seed++) {
        samples[n] = sample_of(seed, 0);
        n += samples[n].peer.b[0] % 16 == 0;
    }
    for (unsigned i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, thread_run, samples), 0);
    for (unsigned i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], &result), 0);
        assert_non_null(result);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_good_signatures_earn_a_table),
        cmocka_unit_test(test_no_changed_bit_passes),
        cmocka_unit_test(test_the_edge_cases_keep_their_verdicts),
        cmocka_unit_test(test_rare_keys_do_not_displace_a_frequent_one),
        cmocka_unit_test(test_new_keys_displace_idle_ones),
        cmocka_unit_test(test_threads_compete_for_one_set),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
