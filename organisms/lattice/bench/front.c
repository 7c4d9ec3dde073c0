/* front.c - the CPU time of a zipnet round and of an opening, each alternating with its floor.
 *
 *   lattice_front_bench round | opening */
#include "measure.h"

#include "lattice/seal.h"
#include "threshold/threshold.h"
#include "zipnet/round.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS 256u
#define TALKERS 24u
#define SERVERS 3u
#define CIPHERTEXTS 60u
#define SEATS 7u
#define THRESHOLD 5u
#define REPEATS 9u

static struct mk_arena arena;

static void front_compare(void (*ours)(void), void (*floor)(void))
{
    double us[2][REPEATS];

    for (unsigned i = 0; i < 2 * REPEATS; i++) {
        const double began = measure_cpu_us(0);

        (i % 2 == 0 ? ours : floor)();
        us[i % 2][i / 2] = measure_cpu_us(0) - began;
    }
    printf("first_ms=%.2f ", us[0][0] / 1000);
    printf("ms=%.2f floor_ms=%.2f\n", measure_percentile(us[0], REPEATS, 0.5) / 1000,
           measure_percentile(us[1], REPEATS, 0.5) / 1000);
}

/* --- a round ---------------------------------------------------------------------------------- */

static struct {
    struct zipnet_content content;
    struct zipnet_server listed[SERVERS];
    struct zipnet_keyring servers[SERVERS];
    struct mk_b32 keys[CLIENTS];
    struct zipnet_frame frame;
    uint8_t everybody[LATTICE_BITMAP_LEN(CLIENTS)], *aggregate, *sum, *pad;
    size_t len;
} z;

static void front_prepare_round(void)
{
    static struct zipnet_keyring clients[CLIENTS];
    uint8_t message[ZIPNET_PAYLOAD_MAX];

    z.content = zipnet_defaults;
    z.content.servers = (struct zipnet_servers){z.listed, SERVERS};
    z.len = zipnet_sum_len(&z.content);
    z.aggregate = mk_arena_take(&arena, z.len);
    z.sum = mk_arena_take(&arena, z.len);
    z.pad = mk_arena_take(&arena, z.len);
    memset(z.everybody, 0xff, sizeof z.everybody);
    for (unsigned i = 0; i < SERVERS; i++)
        crypto_box_keypair(z.listed[i].dh.b, z.servers[i].secret);
    for (unsigned i = 0; i < CLIENTS; i++)
        crypto_box_keypair(z.keys[i].b, clients[i].secret);
    qsort(z.keys, CLIENTS, sizeof z.keys[0], zipnet_key_order);
    z.frame =
        zipnet_frame_of(&z.content, &MK_ZERO_ID, &(struct zipnet_round){1, {z.keys, CLIENTS}});
    for (unsigned i = 0; i < CLIENTS; i++) {
        struct mk_buf envelope = {0};

        memset(message, (int)i, sizeof message);
        zipnet_envelope_put(&envelope, &z.frame, &clients[i], i < TALKERS ? message : NULL);
        zipnet_xor(z.aggregate, mk_buf_bytes(&envelope));
        zipnet_keyring_done(&clients[i]);
        mk_buf_done(&envelope);
    }
}

/* Three partials, and reading their sum. Only the first round has keys to agree on. */
static void front_round(void)
{
    struct zipnet_broadcast b;

    memcpy(z.sum, z.aggregate, z.len);
    for (unsigned i = 0; i < SERVERS; i++) {
        struct mk_buf partial = {0};

        zipnet_partial_put(&partial, &z.frame, &z.servers[i], (struct zipnet_keys){z.keys, CLIENTS},
                           MK_BYTES(z.everybody, sizeof z.everybody));
        zipnet_xor(z.sum, mk_buf_bytes(&partial));
        mk_buf_done(&partial);
    }
    zipnet_read(&z.frame, &b, z.sum, &arena);
    if (b.items.n != TALKERS)
        measure_fail("reading the round");
}

static void front_round_floor(void)
{
    EVP_CIPHER_CTX *aes = EVP_CIPHER_CTX_new();
    int written;

    EVP_EncryptInit_ex(aes, EVP_aes_128_ctr(), NULL, z.keys[0].b, z.keys[1].b);
    for (unsigned i = 0; i < SERVERS * CLIENTS; i++) {
        EVP_EncryptUpdate(aes, z.pad, &written, z.pad, (int)z.len);
        zipnet_xor(z.sum, MK_BYTES(z.pad, z.len));
    }
    EVP_CIPHER_CTX_free(aes);
}

/* --- an opening ------------------------------------------------------------------------------- */

static struct {
    struct lattice_label label;
    struct mk_b32 points[SEATS + 1], heads[CIPHERTEXTS];
    struct lattice_key key;
    struct lattice_seat seats[SEATS + 1];
    struct mk_buf ciphertexts[CIPHERTEXTS];
    struct lattice_shares shares[THRESHOLD];
} o;

static const struct mk_scalar *front_random(void)
{
    struct mk_scalar *k = mk_arena_take(&arena, sizeof *k);

    crypto_core_ristretto255_scalar_random(k->b);
    return k;
}

static void front_share(unsigned i)
{
    static const unsigned speaking[THRESHOLD] = {1, 3, 4, 6, 7};

    lattice_shares_make(&o.shares[i], &o.seats[speaking[i]], &o.label,
                        (struct lattice_points){o.heads, CIPHERTEXTS}, front_random(), &arena);
}

static void front_prepare_opening(void)
{
    const size_t len = zipnet_defaults.payload - LATTICE_SEAL_MORE;
    struct mk_scalar polynomial[THRESHOLD], x;

    for (unsigned i = 0; i < THRESHOLD; i++)
        polynomial[i] = *front_random();
    for (unsigned i = 0; i <= SEATS; i++) {
        threshold_evaluate(&mk_ristretto255, &x, polynomial, THRESHOLD, i);
        o.seats[i].number = i;
        memcpy(o.seats[i].secret, x.b, sizeof x.b);
        crypto_scalarmult_ristretto255_base(o.points[i].b, x.b);
    }
    o.key = (struct lattice_key){THRESHOLD, o.points[0], {o.points + 1, SEATS}};
    for (unsigned i = 0; i < CIPHERTEXTS; i++) {
        lattice_seal_with(&o.ciphertexts[i], &o.key.public, &o.label,
                          MK_BYTES(mk_arena_take(&arena, len), len), front_random(),
                          front_random());
        memcpy(&o.heads[i], o.ciphertexts[i].p, sizeof o.heads[i]);
    }
    for (unsigned i = 0; i < THRESHOLD; i++)
        front_share(i);
}

/* All that one member does: it checks, makes its shares, verifies five sets, and opens. */
static void front_opening(void)
{
    struct mk_buf plain = {0};
    bool good = true;

    for (unsigned i = 0; i < CIPHERTEXTS; i++)
        good &= lattice_sealed_check(&o.label, mk_buf_bytes(&o.ciphertexts[i]));
    front_share(0);
    for (unsigned i = 0; i < THRESHOLD; i++)
        good &= lattice_shares_verify(&o.shares[i], &o.key, &o.label,
                                      (struct lattice_points){o.heads, CIPHERTEXTS});
    for (unsigned i = 0; i < CIPHERTEXTS; i++) {
        const struct mk_b32 secret = lattice_shares_combine(o.shares, THRESHOLD, i);

        good &= lattice_open(&plain, &o.label, mk_buf_bytes(&o.ciphertexts[i]), &secret) == 0;
    }
    mk_buf_done(&plain);
    if (!good)
        measure_fail("opening");
}

static void front_opening_floor(void)
{
    const unsigned checks = 3 * CIPHERTEXTS, share = 2 * CIPHERTEXTS + 2;
    const unsigned proofs = THRESHOLD * (2 * CIPHERTEXTS + 3), combining = THRESHOLD * CIPHERTEXTS;
    struct mk_b32 product;
    int failed = 0;

    for (unsigned i = 0; i < checks + share + proofs + combining; i++)
        failed |= crypto_scalarmult_ristretto255(product.b, o.seats[1].secret,
                                                 o.heads[i % CIPHERTEXTS].b);
    for (unsigned i = 0; i < CIPHERTEXTS + 1 + THRESHOLD; i++)
        failed |= crypto_scalarmult_ristretto255_base(product.b, o.seats[1].secret);
    if (failed)
        measure_fail("multiplying");
}

int main(int argc, char **argv)
{
    if (argc != 2 || sodium_init() < 0)
        measure_fail("usage: lattice_front_bench round | opening");
    if (strcmp(argv[1], "round") == 0) {
        front_prepare_round();
        front_compare(front_round, front_round_floor);
    } else {
        front_prepare_opening();
        front_compare(front_opening, front_opening_floor);
    }
    return 0;
}
