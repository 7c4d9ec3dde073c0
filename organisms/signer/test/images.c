/* images.c - keys that only an image gets: what holders refuse, and what a guest does about liars.
 * Node 0 is the guest. live_sealing.py has the commands and the node file. */
#include "bed.h"

#include "emulator/pki.h"
#include "signer/images/image_keys.h"

#include <mosaik/call.h>
#include <mosaik/text.h>

#define IMAGES_CONTENT "type_tag = \"image-key.v1\"\nscheme = 0\nthreshold = 2\n"

static const uint8_t platform_seed[32] = {'e'};
static const struct mk_measurements guest_image = {
    {{1}}, .rtmr1 = {true, {{2}}}, .rtmr2 = {true, {{3}}}};

static struct {
    struct mk_emulator *emulator;
    struct mk_buf root, collateral, told;
    uint16_t without_collateral; /* nodes */
    struct signer_derivation derivation;
    struct mk_member_call call;
    struct signer_image_reply reply;
} images;

static int images_load(void *arg, struct mk_collateral_put *p, struct mk_fault *reterr)
{
    const uint64_t now_s = world_wall_ms(bed.w, 0) / 1000;

    (void)arg;
    if (images.collateral.n == 0)
        mk_emulator_collateral(images.emulator, now_s - 600, now_s + 86400, &images.collateral,
                               reterr);
    p->put(p, mk_buf_bytes(&images.collateral));
    return 0;
}

static const struct mk_witness_options *images_witness(unsigned node)
{
    static struct mk_witness_options o;

    o = (struct mk_witness_options){.source = MK_SOURCE_EMULATOR, .emulator = images.emulator};
    if (node > 0)
        o = (struct mk_witness_options){
            .verifies = true,
            .root = mk_buf_bytes(&images.root),
            .load = threshold_has(images.without_collateral, node) ? NULL : images_load};
    return &o;
}

static void images_start(uint16_t without_collateral)
{
    assert_int_equal(mk_emulator_new(&images.emulator, platform_seed, &guest_image, NULL), 0);
    mk_emulator_root(images.emulator, &images.root);
    images.without_collateral = without_collateral;
    bed_witness = images_witness;
    bed_start(IMAGES_CONTENT, 3);
}

static int images_end(void **state)
{
    (void)state;
    bed_close();
    bed_witness = NULL;
    mk_emulator_free(images.emulator);
    mk_buf_done(&images.root);
    mk_buf_done(&images.collateral);
    mk_buf_done(&images.told);
    memset(&images, 0, sizeof images);
    return 0;
}

static void images_tell(void *arg, const char *text)
{
    (void)arg;
    mk_buf_printf(&images.told, "%s\n", text);
}

static int images_derive(struct signer_purpose purpose)
{
    images.derivation = (struct signer_derivation){{purpose}, 1, 20000, images_tell};
    mk_buf_clear(&images.told);
    return signer_derive_wait(bed.client, world_node(bed.w, 0), &images.derivation, &bed.fault);
}

static struct mk_id images_key(void)
{
    assert_int_equal(images_derive((struct signer_purpose){signer_purpose_Files}), 0);
    return signer_identity_key(images.derivation.signatures);
}

static void test_a_lying_holder_is_named_and_passed_over(void **state)
{
    struct mk_id honest, key;

    (void)state;
    images_start(0);
    honest = images_key();
    assert_int_equal(images.told.n, 0);
    for (unsigned liar = 1; liar <= bed.n; liar++) {
        bed_driver(liar)->share.b[0] ^= 1;
        key = images_key();
        assert_memory_equal(&key, &honest, sizeof key);
        assert_string_equal(mk_buf_text(&images.told),
                            mk_arena_printf(&bed.arena,
                                            "member %s is passed over: it gave a wrong partial\n",
                                            MK_HEX(&bed.keys[liar].peer)));
        bed_driver(liar)->share.b[0] ^= 1;
    }
    bed_driver(1)->share.b[0] ^= 1;
    bed_driver(2)->share.b[0] ^= 1;
    BED_REFUSED(images_derive((struct signer_purpose){signer_purpose_Files}), "wrong partial");
}

static void test_one_holder_of_two_gives_no_key(void **state)
{
    static const struct mk_point none;

    (void)state;
    images_start(0);
    images_key();
    world_crash(bed.w, 2);
    images_key();
    world_crash(bed.w, 3);
    BED_REFUSED(images_derive((struct signer_purpose){signer_purpose_Files}), "1 of 2 partials");
    assert_memory_equal(images.derivation.signatures, &none, sizeof none);
}

static void test_holders_without_collateral_give_nothing(void **state)
{
    (void)state;
    images_start(THRESHOLD_ONE(1) | THRESHOLD_ONE(3));
    BED_REFUSED(images_derive((struct signer_purpose){signer_purpose_Files}), "with collateral");
}

static void images_answered(struct mk_member_call *c, int status, struct mk_bytes answer,
                            const char *why)
{
    (void)why;
    c->cb = NULL;
    assert_int_equal(status, 0);
    assert_int_equal(mk_decode(&images.reply, &signer_image_reply_type,
                               mk_arena_bytes(&bed.arena, answer), NULL, NULL),
                     0);
}

/* One call to holder 1. It returns 0 only if that gives partials. */
static int images_call(struct signer_image_ask ask)
{
    images.call = (struct mk_member_call){images_answered};
    assert_int_equal(mk_call_start(signer_client_bond(bed.client), &images.call, &bed.keys[1].peer,
                                   mk_encode_in(&bed.arena, &signer_image_ask_type, &ask), 5000),
                     0);
    BED_AWAIT(images.call.cb == NULL);
    if (images.reply.tag != signer_image_reply_Refused)
        return images.reply.tag != signer_image_reply_Given;
    return mk_fault(&bed.fault, MK_EREFUSED, "%.*s", (int)images.reply.u.refused.n,
                    images.reply.u.refused.p);
}

/* Adds the platform's quote for that caller. Bit 0 of the attributes is debug mode. */
static struct signer_image_ask images_quoted(struct signer_image_ask ask,
                                             const struct mk_peer *caller, uint8_t attributes)
{
    const struct threshold_box box = signer_image_box(&bed.key, caller, &ask);
    EVP_PKEY *key = mk_emu_key(platform_seed, "attestation");
    struct mk_buf text = {0};
    struct mk_quote q;
    uint8_t data[64];

    signer_image_report_data(data, &box);
    assert_int_equal(mk_emulator_quote(images.emulator, data, &text, NULL), 0);
    assert_int_equal(mk_quote_parse(&q, mk_arena_keep_bytes(&bed.arena, &text), NULL), 0);
    q.td.td_attributes[0] = attributes;
    mk_quote_format_signed(&q, &text);
    assert_int_equal(mk_emu_sign(key, mk_arena_keep_bytes(&bed.arena, &text), q.signature), 0);
    EVP_PKEY_free(key);
    mk_quote_format(&q, &text);
    ask.quote = mk_arena_keep_bytes(&bed.arena, &text);
    return ask;
}

static void test_debug_guests_and_replayed_quotes_get_nothing(void **state)
{
    const struct mk_peer *guest = &bed.keys[0].peer, *other = &bed.keys[2].peer;
    const struct signer_purpose files = {signer_purpose_Files};
    struct signer_purpose key = {signer_purpose_Key, .u.key = {MK_STR("node")}};
    struct signer_image_ask ask = {.purposes = {&files, 1}}, replayed;
    struct mk_buf plain = {0};
    struct threshold_box box;
    const uint8_t secret[32] = {0, 1}, thief[32] = {0, 2};

    (void)state;
    images_start(0);
    images_key();
    mk_x25519(ask.kex.b, secret, NULL);
    BED_REFUSED(images_call(images_quoted(ask, guest, 1)), "debug");
    BED_REFUSED(images_call(images_quoted(ask, other, 0)), "report data");
    replayed = ask = images_quoted(ask, guest, 0);
    mk_x25519(replayed.kex.b, thief, NULL);
    BED_REFUSED(images_call(replayed), "report data");
    replayed = (struct signer_image_ask){ask.kex, {&key, 1}, ask.quote};
    BED_REFUSED(images_call(replayed), "report data");

    /* Whoever repeats the very request gets a box that only the guest's memory opens. */
    assert_int_equal(images_call(ask), 0);
    box = signer_image_box(&bed.key, guest, &ask);
    assert_int_not_equal(threshold_box_open(&box, &plain, thief, images.reply.u.given.box), 0);
    assert_int_equal(threshold_box_open(&box, &plain, secret, images.reply.u.given.box), 0);
    mk_buf_done(&plain);

    key.u.key.host = (struct mk_opt_peer){true, *other};
    BED_REFUSED(images_derive(key), "another host");
    key.u.key.host.v = *guest;
    assert_int_equal(images_derive(key), 0);
}

static void images_expect_absent(struct mk_bytes secret)
{
    for (unsigned node = 1; node <= bed.n; node++)
        for (const struct bed_image *f = bed_save_disk(node); f != NULL; f = f->next)
            assert_null(memmem(f->content.p, f->content.n, secret.p, secret.n));
}

static void test_no_request_and_no_disk_has_an_image_key(void **state)
{
    const struct signer_image image = signer_image_of(&guest_image);
    const struct mk_point *signature = images.derivation.signatures;
    uint8_t encoded[SIGNER_IMAGE_PARTIAL_LEN];
    struct mk_buf message = {0};
    struct mk_bytes identity;
    struct mk_id key;

    (void)state;
    images_start(0);
    key = images_key();
    mk_encode(&message, &signer_image_type, &image);
    mk_encode(&message, &signer_purpose_type, images.derivation.purposes);
    identity = mk_arena_keep_bytes(&bed.arena, &message);
    BED_REFUSED(bed_sign(identity), "takes no requests");
    BED_REFUSED(bed_send(bed_signed(bed_request("raw"))), "takes no requests");

    /* Nor would a signer of opaque bytes with the same key make this signature. */
    mk_point_encode(&mk_bls_g1, encoded, signature);
    assert_int_equal(threshold_bls_verify(bed.key.bls, &bed.key.point, identity,
                                          MK_BYTES(encoded, sizeof encoded)),
                     MK_ESIGNATURE);

    world_run(bed.w, 1000);
    images_expect_absent(MK_ID_BYTES(&key));
    images_expect_absent(MK_BYTES(encoded, sizeof encoded));
    for (unsigned i = 1; i <= bed.n; i++) {
        struct mk_point partial = signer_identity_hash(&image, images.derivation.purposes);

        mk_point_mul(&mk_bls_g1, &partial, &bed_driver(i)->share, &partial);
        mk_point_encode(&mk_bls_g1, encoded, &partial);
        images_expect_absent(MK_BYTES(encoded, sizeof encoded));
    }
}

static void test_a_sealed_file_opens_only_unchanged_and_by_its_image(void **state)
{
    struct signer_image both[2] = {{{{9}}}, signer_image_of(&guest_image)};
    const struct mk_point *signature = images.derivation.signatures;
    struct mk_buf text = {0}, secret = {0};
    struct signer_sealed file;
    struct mk_bytes bytes;

    (void)state;
    images_start(0);
    images_key();
    signer_sealed_format(&text, &(struct signer_sealing){&bed.key, both, 2, MK_STR("t"), {{7}}},
                         BED_TEXT("token"));
    assert_int_equal(signer_sealed_parse(&file, "t", mk_buf_bytes(&text), &bed.arena, NULL), 0);
    assert_int_equal(signer_sealed_open(&secret, &file, "t", &both[1], signature, NULL), 0);
    assert_string_equal(mk_buf_text(&secret), "token");
    mk_buf_clear(&secret);
    assert_int_equal(signer_sealed_open(&secret, &file, "t", &both[0], signature, NULL),
                     MK_EREFUSED);
    bytes = mk_encode_in(&bed.arena, &signer_sealed_type, &file);
    for (size_t at = 1; at < bytes.n; at += bed_size(16, 1))
        if (mk_decode(&file, &signer_sealed_type, bed_flipped(bytes, at), &bed.arena, NULL) == 0)
            assert_int_equal(signer_sealed_open(&secret, &file, "t", &both[1], signature, NULL),
                             MK_EREFUSED);
    assert_int_equal(secret.n, 0);
    mk_buf_done(&text);
    mk_buf_done(&secret);
}

/* Stores are encrypted under such keys. The value is that of @noble/curves, for the secret 1. */
static void test_the_derivation_stays_as_specified(void **state)
{
    const struct signer_image image = signer_image_of(&guest_image);
    const struct signer_purpose purpose = {signer_purpose_Key,
                                           .u.key = {MK_STR("node"), {true, {{5}}}}};
    struct mk_point signature;
    struct mk_id key;

    (void)state;
    signature = signer_identity_hash(&image, &purpose);
    key = signer_identity_key(&signature);
    assert_string_equal(MK_HEX(&key),
                        "85939e24a93bf202f5933eab1adb801a9db3f7d71c399c92264aa20183e461dc");
}

const struct CMUnitTest image_tests[] = {
    cmocka_unit_test(test_the_derivation_stays_as_specified),
    cmocka_unit_test_teardown(test_a_lying_holder_is_named_and_passed_over, images_end),
    cmocka_unit_test_teardown(test_one_holder_of_two_gives_no_key, images_end),
    cmocka_unit_test_teardown(test_holders_without_collateral_give_nothing, images_end),
    cmocka_unit_test_teardown(test_debug_guests_and_replayed_quotes_get_nothing, images_end),
    cmocka_unit_test_teardown(test_no_request_and_no_disk_has_an_image_key, images_end),
    cmocka_unit_test_teardown(test_a_sealed_file_opens_only_unchanged_and_by_its_image, images_end),
    {0},
};
