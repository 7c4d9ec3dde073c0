/* test_verified.c - mk_verify() asks libsodium once for a signature, and its memory of those
 * changes no verdict. */
#include "crypto/verified.h"
#include "sodium_only.h"

#include <mosaik/key.h>

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>

#include <cmocka.h>

#define THREADS 4u
#define SHARED 32u

static atomic_uint n_calls;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
int __real_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *key);
int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *key);
int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *key)
{
    n_calls++;
    return __real_crypto_sign_verify_detached(sig, m, n, key);
}
/* NOLINTEND(bugprone-reserved-identifier) */

struct sample {
    struct mk_peer peer;
    struct mk_signature signature;
    uint8_t message[8];
};

static struct sample sample_of(uint8_t seed)
{
    struct sample s = {.message = {seed}};
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){seed});
    mk_sign(&key, MK_BYTES(s.message, sizeof s.message), &s.signature);
    s.peer = key.peer;
    return s;
}

static int sample_verify(const struct sample *s)
{
    return mk_verify(&s->peer, MK_BYTES(s->message, sizeof s->message), &s->signature);
}

static struct mk_id name_of(uint32_t number)
{
    return mk_hash(MK_BYTES(&number, sizeof number));
}

/* The first call shows that signing adds nothing: a simulated member's faulty signature is judged
 * by the verifier, as it would be in another process. */
static void test_a_good_signature_is_verified_once(void **state)
{
    struct sample s = sample_of(1), first = sample_of(0);

    (void)state;
    assert_int_equal(sample_verify(&first), 0); /* with which mk_verify() probes the library */
    n_calls = 0;
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(sample_verify(&s), 0);
        assert_int_equal(n_calls, 1);
    }
}

static void test_a_forgery_is_verified_once(void **state)
{
    struct sample s = sample_of(3), forged = s;

    (void)state;
    forged.signature = sample_of(4).signature;
    n_calls = 0;
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(sample_verify(&forged), MK_ESIGNATURE);
        assert_int_equal(n_calls, 1);
    }
    assert_int_equal(sample_verify(&s), 0);
}

static void test_no_neighbour_of_a_good_signature_passes(void **state)
{
    struct sample s = sample_of(2);

    (void)state;
    assert_int_equal(sample_verify(&s), 0);
    for (size_t i = 0; i < sizeof s; i++) {
        struct sample changed = s;

        ((uint8_t *)&changed)[i] ^= 1u << i % 8;
        assert_int_equal(sample_verify(&changed), MK_ESIGNATURE);
        assert_int_equal(sample_verify(&changed), MK_ESIGNATURE);
    }
    assert_int_equal(mk_verify(&s.peer, MK_BYTES(s.message, 7), &s.signature), MK_ESIGNATURE);
    assert_false(mk_verified_find(&MK_ZERO_ID, &(bool){false}));
}

static void test_old_names_make_room(void **state)
{
    const uint32_t added = 8 * MK_VERIFIED_MAX;
    unsigned kept = 0, newest = 0;

    (void)state;
    for (uint32_t i = 0; i < added; i++) {
        struct mk_id name = name_of(i);

        mk_verified_add(&name, i % 2 == 0);
    }
    for (uint32_t i = 0; i < 2 * added; i++) {
        struct mk_id name = name_of(i);
        bool is_good, has = mk_verified_find(&name, &is_good);

        assert_true(i < added || !has);
        assert_true(!has || is_good == (i % 2 == 0));
        kept += has;
        newest += has && i >= added - 100;
    }
    assert_in_range(kept, MK_VERIFIED_MAX - 10, MK_VERIFIED_MAX);
    assert_int_equal(newest, 100);
}

/* All threads use the same few sets. Odd samples are forged. */
static void *thread_run(void *samples)
{
    bool right = true;

    for (uint32_t i = 0; i < 20000; i++) {
        struct mk_id added = name_of(i), absent = name_of(~i);

        added.b[0] = added.b[1] = absent.b[0] = absent.b[1] = 0;
        mk_verified_add(&added, /* is_good= */ true);
        right &= !mk_verified_find(&absent, &(bool){false});
    }
    for (unsigned i = 0; i < 4 * SHARED; i++)
        right &= (sample_verify((struct sample *)samples + i % SHARED) == 0) == (i % 2 == 0);
    return right ? samples : NULL;
}

static void test_threads_share_it(void **state)
{
    struct sample samples[SHARED];
    pthread_t threads[THREADS];
    void *result;

    (void)state;
    for (unsigned i = 0; i < SHARED; i++) {
        samples[i] = sample_of((uint8_t)(100 + i));
        samples[i].message[1] = i % 2;
    }
    for (unsigned i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, thread_run, samples), 0);
    for (unsigned i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], &result), 0);
        assert_non_null(result);
    }
    n_calls = 0;
    assert_int_equal(sample_verify(&samples[0]), 0);
    assert_int_equal(n_calls, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_good_signature_is_verified_once),
        cmocka_unit_test(test_a_forgery_is_verified_once),
        cmocka_unit_test(test_no_neighbour_of_a_good_signature_passes),
        cmocka_unit_test(test_old_names_make_room),
        cmocka_unit_test(test_threads_share_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
