/* test_s2n.c - with s2n-bignum, mk_sign() gives libsodium's signatures, and mk_verify() its
 * verdicts. */
#include "crypto/ed25519.h"
#include "ed25519_edges.h"
#include "vectors.h"

#include <cpuid.h>
#include <sodium.h>

#define SEEDS 1000u
#define EDGE_MESSAGES 8u
#define STACK_BYTES 16384u

static bool verdict(const struct mk_peer *peer, struct mk_bytes message,
                    const struct mk_signature *sig)
{
    const bool due = crypto_sign_verify_detached(sig->b, message.p, message.n, peer->b) == 0;

    assert_int_equal(mk_verify(peer, message, sig), due ? 0 : MK_ESIGNATURE);
    return due;
}

/* Otherwise the other cases compare libsodium with itself. */
static void test_s2n_is_used_if_the_processor_can_run_it(void **state)
{
    unsigned eax, ebx = 0, ecx, edx;

    (void)state;
#ifndef MK_HAVE_S2N
    skip();
#endif
    __get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx);
    assert_int_equal(mk_s2n() != NULL, (ebx & bit_BMI2) != 0 && (ebx & bit_ADX) != 0);
}

static void test_seeded_signatures_and_flipped_bits(void **state)
{
    (void)state;
    for (unsigned n = 0; n < SEEDS; n += unit_stride()) {
        const struct mk_id seed = mk_hash(MK_BYTES(&n, sizeof n));
        uint8_t bytes[SEEDS];
        const struct mk_bytes message = MK_BYTES(n > 0 ? bytes : NULL, n);
        struct mk_signature ours, theirs;
        struct mk_key key;
        struct mk_peer peer;

        randombytes_buf_deterministic(bytes, sizeof bytes, seed.b);
        mk_key_from_seed(&key, seed.b);
        peer = key.peer;
        key.peer.b[n / 8 % 32] ^= 1u << n % 8; /* signing must not read it */
        mk_sign(&key, message, &ours);
        crypto_sign_detached(theirs.b, NULL, message.p, message.n, key.secret);
        assert_memory_equal(ours.b, theirs.b, sizeof ours.b);
        assert_true(verdict(&peer, message, &ours));
        assert_false(verdict(&key.peer, message, &ours));
        assert_false(verdict(&peer, MK_BYTES(bytes, n + 1), &ours));
        ours.b[n / 8 % 64] ^= 1u << n % 8;
        assert_false(verdict(&peer, message, &ours));
    }
}

static void test_torsion_and_other_encodings(void **state)
{
    (void)state;
    for (unsigned n = 0; n < EDGE_CASES * EDGE_MESSAGES; n++) {
        const struct mk_bytes message = MK_BYTES(&n, sizeof n);
        struct edge e = edge_case(n % EDGE_CASES);
        struct mk_signature sig;
        struct mk_peer peer;
        bool due;

        /* Odd multiples keep the order, and reach all eight points. */
        e.i = e.i * (n / EDGE_CASES | 1) % 8;
        e.j = e.j * (n / EDGE_CASES * 2 + 1) % 8;
        peer = edge_peer(e);
        due = edge_sign(&sig, e, message);
        assert_int_equal(verdict(&peer, message, &sig), due);
    }
}

/* The 64 lowest and highest y, with both signs: all that are not canonical, and many that are not
 * on the curve. R = B and S = 1 would pass with a key that was taken for the identity. */
static void test_extreme_points(void **state)
{
    (void)state;
    for (unsigned n = 0; n < 256; n++) {
        const struct mk_bytes message = MK_BYTES(&n, sizeof n);
        struct mk_signature sig = {.b[32] = 1};
        struct mk_peer extreme, base;

        memset(extreme.b, (n & 64) != 0 ? 0xff : 0, sizeof extreme.b);
        extreme.b[0] ^= n & 63;
        extreme.b[31] ^= n & 128;
        mk_edwards_mul(base.b, sig.b + 32, NULL);
        memcpy(sig.b, base.b, sizeof base.b);
        assert_false(verdict(&extreme, message, &sig));
        memcpy(sig.b, extreme.b, sizeof extreme.b);
        assert_false(verdict(&base, message, &sig));
    }
}

#ifdef MK_HAVE_S2N
static bool is_off_curve;
static unsigned n_decoded;
static void (*while_decoding)(void); /* runs once, as another thread might */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
uint64_t __real_mk_edwards25519_decode(uint64_t *point, const uint8_t *bytes);
uint64_t __wrap_mk_edwards25519_decode(uint64_t *point, const uint8_t *bytes);
uint64_t __wrap_mk_edwards25519_decode(uint64_t *point, const uint8_t *bytes)
{
    void (*run)(void) = while_decoding;

    n_decoded++;
    while_decoding = NULL;
    if (run != NULL)
        run();
    return __real_mk_edwards25519_decode(point, bytes) | is_off_curve;
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* We know no key off the curve for which the equation holds, so a good key is reported as one. */
static void test_a_key_that_does_not_decode_is_refused(void **state)
{
    struct mk_signature sig;
    struct mk_key key;
    int rv;

    (void)state;
    mk_key_from_seed(&key, (const uint8_t[32]){1});
    mk_sign(&key, MK_BYTES(NULL, 0), &sig);
    is_off_curve = true;
    rv = mk_verify(&key.peer, MK_BYTES(NULL, 0), &sig);
    is_off_curve = false;
    assert_int_equal(rv, mk_s2n() != NULL ? MK_ESIGNATURE : 0);
}

static int verify_new_message(void)
{
    static unsigned n;
    struct mk_signature sig;
    struct mk_key key;
    const unsigned message = n++;

    mk_key_from_seed(&key, (const uint8_t[32]){2});
    mk_sign(&key, MK_BYTES(&message, sizeof message), &sig);
    return mk_verify(&key.peer, MK_BYTES(&message, sizeof message), &sig);
}

static void verify_off_and_on_the_curve(void)
{
    is_off_curve = true;
    assert_int_equal(verify_new_message(), MK_ESIGNATURE);
    is_off_curve = false;
    assert_int_equal(verify_new_message(), 0);
}

static void test_a_key_is_decoded_once_unless_its_entry_is_locked(void **state)
{
    (void)state;
    n_decoded = 0;
    while_decoding = verify_off_and_on_the_curve;
    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(verify_new_message(), 0);
    assert_int_equal(n_decoded, mk_s2n() != NULL ? 1 + 2 : 0);
}
#endif

static struct mk_buf hex_field(const json_t *object, const char *name)
{
    return unit_unhex(json_string_value(json_object_get(object, name)));
}

static void wycheproof_case(const json_t *group, const json_t *c)
{
    struct mk_buf key = hex_field(json_object_get(group, "publicKey"), "pk");
    struct mk_buf message = hex_field(c, "msg"), sig = hex_field(c, "sig");
    const bool accepted = sig.n == sizeof(struct mk_signature) &&
                          verdict((const void *)key.p, mk_buf_bytes(&message), (const void *)sig.p);

    assert_string_equal(accepted ? "valid" : "invalid",
                        json_string_value(json_object_get(c, "result")));
    mk_buf_done(&key);
    mk_buf_done(&message);
    mk_buf_done(&sig);
}

static void test_wycheproof_vectors(void **state)
{
    (void)state;
    assert_int_equal(
        vectors_wycheproof("open/crypto/wycheproof/ed25519_test.json", wycheproof_case), 76);
}

/* The copy calls nothing, since that would overwrite what it looks for. */
__attribute__((noinline, no_sanitize("address", "thread", "undefined"))) static void
sign_and_copy_stack(const struct mk_key *key, uint8_t ret[STACK_BYTES])
{
    const volatile uint8_t *frame = __builtin_frame_address(0);
    struct mk_signature sig;

    mk_sign(key, MK_BYTES(NULL, 0), &sig);
    for (size_t i = 0; i < STACK_BYTES; i++)
        ret[i] = (frame - STACK_BYTES)[i];
}

static void test_signing_leaves_no_secret_on_the_stack(void **state)
{
    static uint8_t stack[STACK_BYTES], secrets[64 + 64 + 32];
    struct mk_key key = {0};

    (void)state;
    if (mk_s2n() == NULL)
        return; /* libsodium promises less, and valgrind forbids the copy */
    memset(key.secret, 0x5a, sizeof key.secret);
    sign_and_copy_stack(&key, stack);
    crypto_hash_sha512(secrets, key.secret, 32);
    crypto_hash_sha512(secrets + 64, secrets + 32, 32);
    crypto_core_ed25519_scalar_reduce(secrets + 128, secrets + 64);
    for (size_t i = 0; i < sizeof secrets; i += 8)
        assert_null(memmem(stack, sizeof stack, secrets + i, 8));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_s2n_is_used_if_the_processor_can_run_it),
        cmocka_unit_test(test_seeded_signatures_and_flipped_bits),
        cmocka_unit_test(test_torsion_and_other_encodings),
        cmocka_unit_test(test_extreme_points),
#ifdef MK_HAVE_S2N
        cmocka_unit_test(test_a_key_that_does_not_decode_is_refused),
        cmocka_unit_test(test_a_key_is_decoded_once_unless_its_entry_is_locked),
#endif
        cmocka_unit_test(test_wycheproof_vectors),
        cmocka_unit_test(test_signing_leaves_no_secret_on_the_stack),
    };

    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL) != 0;
}
