/* test_strangers_handshake.c - bad hellos, foreign TLS and competing links are refused with
 * their reason. */
#include "strangers_bed.h"
#include "crypto/openssl_names.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#define SHORT_MS 2000u

/* The same with a net that does not wait for long: what waits for it in real time is soon over. */
static struct bed *setup_short(void **state, struct bed_peer **p)
{
    struct bed *bed = bed_new(*(enum bed_kind *)*state);

    bed->handshake_ms = SHORT_MS;
    *p = bed_open(bed, 0);
    return bed;
}

/* Refused: ended, or (the other side waits a while for our end) told by TLS's alert. */
static bool rogue_is_refused(void *arg)
{
    struct rogue *r = arg;

    return r->ended || (r->bed->w == NULL && r->raw_in > 0);
}

static bool rogue_is_ready(void *arg)
{
    return ((struct rogue *)arg)->chan->ready;
}

static void test_bad_hellos(void **state)
{
    for (unsigned i = 0; i < 6; i++) {
        static const unsigned expect[] = {MK_CLOSE_OTHER_VERSION, MK_CLOSE_OTHER_NETWORK,
                                          MK_CLOSE_BAD_FRAME,     MK_CLOSE_BAD_FRAME,
                                          MK_CLOSE_BAD_FRAME,     MK_CLOSE_TOO_LONG};
        struct bed_peer *p;
        struct bed *bed = setup_one(state, &p);
        struct rogue *r = rogue_connected(bed, p, /* raw= */ false);
        struct mk_net_stats s;

        assert_true(bed_until(bed, rogue_is_ready, r, 5000));
        if (i == 0) { /* of a version to come, in a shape to come */
            mk_frame_put_header(&r->out, MK_FRAME_HELLO, 0, 9);
            mk_buf_put_u32le(&r->out, MK_FRAME_MAGIC);
            mk_buf_put_u32le(&r->out, (MK_PROTOCOL_NEWEST + 1u) | (MK_PROTOCOL_NEWEST + 2u) << 16);
            mk_buf_put_u8(&r->out, 0);
        } else if (i == 1) {
            mk_frame_put_hello(&r->out, mk_protocols, &MK_ZERO_ID, r->instance);
        } else if (i == 2) { /* magic */
            mk_frame_put_header(&r->out, MK_FRAME_HELLO, 0, 56);
            memset(mk_buf_grow(&r->out, 56), 0, 56);
        } else if (i == 3) { /* length */
            mk_frame_put_header(&r->out, MK_FRAME_HELLO, 0, 8);
            mk_buf_put_u32le(&r->out, MK_FRAME_MAGIC);
            mk_buf_put_u32le(&r->out, MK_PROTOCOL_OLDEST | MK_PROTOCOL_NEWEST << 16);
        } else if (i == 4) { /* something else first */
            put_open(r, 1, "echo", 0, false);
        } else {
            put_raw_header(r, MK_FRAME_HELLO, MK_FRAME_BODY_MAX + 1, 0);
        }
        rogue_send(r);
        rogue_expect(r, expect[i]);
        mk_net_stats(p->net, &s);
        assert_int_equal(s.refused_by[expect[i]], 1);
        assert_int_equal(s.handshakes, 0);
        assert_non_null(strstr(s.last_refusal, mk_close_name(expect[i])));
        assert_int_equal(p->n_up, 0);
        teardown(r);
    }
}

static bool has_a_link(void *peer)
{
    return ((const struct bed_peer *)peer)->n_up > 0;
}

static void test_only_the_last_release_is_linked(void **state)
{
    for (uint16_t newest = MK_PROTOCOL_OLDEST - 1; newest <= MK_PROTOCOL_OLDEST; newest++) {
        struct bed_peer *p;
        struct bed *bed = setup_one(state, &p);
        struct rogue *r = rogue_connected(bed, p, /* raw= */ false);

        assert_true(bed_until(bed, rogue_is_ready, r, 5000));
        mk_frame_put_hello(&r->out, (struct mk_protocols){MK_PROTOCOL_FIRST, newest}, &MK_UNIVERSE,
                           r->instance);
        if (mk_peer_cmp(&r->key.peer, &p->key.peer) < 0)
            mk_frame_put_header(&r->out, MK_FRAME_READY, 0, 0);
        rogue_send(r);
        if (newest == MK_PROTOCOL_OLDEST) {
            assert_true(bed_until(bed, has_a_link, p, 5000));
        } else {
            rogue_expect(r, MK_CLOSE_OTHER_VERSION);
            assert_non_null(strstr(r->text, "upgrade"));
            assert_int_equal(p->n_up, 0);
        }
        teardown(r);
    }
}

static void test_silence_before_the_hello(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_short(state, &p);
    struct rogue *mute = rogue_connected(bed, p, /* raw= */ true);
    struct rogue *half = rogue_connected(bed, p, /* raw= */ false);
    struct rogue *begun = rogue_connected(bed, p, /* raw= */ true);
    struct mk_net_stats s;

    /* The beginning of a TLS record, or of a frame, that says it is longer. */
    rogue_send_raw(begun, "\x16\x03\x01\x02\x00\x01\x00", bed->kind == BED_VOUCHED ? 1 : 7);
    assert_true(bed_until(bed, rogue_is_over, mute, 7000));
    assert_true(bed_until(bed, rogue_is_over, begun, 7000));
    rogue_expect(half, MK_CLOSE_BAD_HANDSHAKE);
    assert_string_equal(half->text, "no hello within 2000 ms");
    mk_net_stats(p->net, &s);
    assert_int_equal(s.refused_by[MK_CLOSE_BAD_HANDSHAKE], 3);
    assert_int_equal(s.handshakes, 0);
    rogue_free(mute);
    rogue_free(begun);
    teardown(half);
}

static void test_garbage(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_short(state, &p);
    struct mk_net_stats s;
    unsigned rounds = bed->w != NULL ? 40 : 4;
    uint32_t x = 1;

    for (unsigned i = 0; i < rounds; i++) {
        struct rogue *r = rogue_connected(bed, p, /* raw= */ true);
        uint8_t junk[2000];

        for (size_t j = 0; j < sizeof junk; j++)
            junk[j] = (uint8_t)((x = x * 1103515245 + 12345) >> 16);
        if (i % 4 == 1)
            memcpy(junk, "GET / HTTP/1.1\r\n\r\n", 18);
        if (i % 4 == 2 && (bed->w != NULL || i == 2)) /* says it is longer than it is */
            memcpy(junk, "\x16\x03\x01\x40\x00\x01\x00\x3f\xfc\x03\x03", 11);
        if (i % 4 == 3) /* vouched: a length that never comes; refused on the header */
            memcpy(junk, "\x01\xff\xff\xff\0\0\0\0", 8);
        rogue_send_raw(r, junk, sizeof junk);
        assert_true(bed_until(bed, rogue_is_refused, r, 7000));
        rogue_free(r);
    }
    bed_run(bed, 10);
    mk_net_stats(p->net, &s);
    assert_int_equal(s.handshakes_refused, rounds);
    assert_int_equal(s.refused_by[MK_CLOSE_BAD_HANDSHAKE] + s.refused_by[MK_CLOSE_BAD_FRAME] +
                         s.refused_by[MK_CLOSE_TOO_LONG],
                     rounds);
    bed_free(bed);
}

static void test_too_much_before_the_hello(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    struct rogue *r = rogue_connected(bed, p, /* raw= */ true);
    struct mk_net_stats s;
    uint8_t block[1000] = {0x16, 3, 1, 0x40, 0}; /* TLS: one handshake record of 16 KiB */

    if (bed->kind == BED_VOUCHED) {
        uint8_t hello[8] = {MK_FRAME_HELLO, 0, 0x40, 0};

        memcpy(block, hello, 8);
    } else {
        memcpy(block + 5, "\x01\x00\x3f\xfc\x03\x03", 6);
    }
    rogue_send_raw(r, block, sizeof block);
    memset(block, 0, sizeof block);
    for (unsigned i = 0; i < 30; i++)
        rogue_send_raw(r, block, sizeof block);
    assert_true(bed_until(bed, rogue_is_refused, r, 4000));
    mk_net_stats(p->net, &s);
    assert_int_equal(s.handshakes_refused, 1);
    /* Where its whole record fits, TLS may find out for itself first. */
    assert_int_equal(s.refused_by[MK_CLOSE_TOO_LONG] + s.refused_by[MK_CLOSE_BAD_HANDSHAKE] +
                         s.refused_by[MK_CLOSE_BAD_FRAME],
                     1);
    teardown(r);
}

/* p has dialed the rogue, which is up; now the rogue dials, as one that has lost the
 * first link, or in a race. */
static void contend(void **state, bool alive)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    struct rogue *x = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    struct rogue *y = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    struct up_down up = {p, 1, 0};
    struct mk_dial d;
    char address[64] = "n40:7000";

    if (bed->w == NULL) {
        rogue_listen(x, "127.0.0.1:0");
        snprintf(address, sizeof address, "127.0.0.1:%u", mk_listener_port(&x->listener));
    } else {
        rogue_listen(x, address);
    }
    x->answers_pings = true; /* the first one, at least */
    mk_net_dial(p->net, &d, &x->key.peer, address);
    assert_true(bed_until(bed, peer_counts, &up, 5000));
    bed_run(bed, 50);
    x->answers_pings = alive;
    rogue_dial(y, p->address);
    if (alive) {
        rogue_expect(y, MK_CLOSE_DUPLICATE);
        assert_int_equal(p->n_up, 1);
        assert_false(x->ended);
    } else {
        up = (struct up_down){p, 2, 1};
        assert_true(bed_until(bed, peer_counts, &up, 5000));
        rogue_expect(x, MK_CLOSE_LOST);
        assert_int_equal(y->n_frames[MK_FRAME_READY], 1);
    }
    rogue_free(x);
    teardown(y);
}

static void test_living_link_wins(void **state)
{
    contend(state, /* alive= */ true);
}

static void test_dead_link_loses(void **state)
{
    contend(state, /* alive= */ false);
}

static X509 *make_cert(EVP_PKEY *subject, EVP_PKEY *signer, const EVP_MD *md)
{
    X509 *x = X509_new();
    X509_NAME *name = X509_NAME_new();

    X509_set_version(x, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(x), 1);
    ASN1_TIME_set_string(X509_getm_notBefore(x), "19700101000000Z");
    ASN1_TIME_set_string(X509_getm_notAfter(x), "99991231235959Z");
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)"x", -1, -1, 0);
    X509_set_subject_name(x, name);
    X509_set_issuer_name(x, name);
    X509_NAME_free(name);
    X509_set_pubkey(x, subject);
    assert_true(X509_sign(x, signer, md) > 0);
    return x;
}

enum odd_tls {
    ODD_NOTHING,   /* as ours: must work */
    ODD_NO_CERT,   /* TLS 1.3, no certificate */
    ODD_P256,      /* another kind of key */
    ODD_FORGED,    /* our key in a certificate that another key has signed */
    ODD_ALGORITHM, /* a valid signature, labelled as Ed448 */
    ODD_PADDED,    /* a valid signature and one more byte */
    ODD_NO_ALPN,
    ODD_OTHER_ALPN,
    ODD_TLS12,
    ODD_CASES
};

static void odd_alter_signature(X509 *x, enum odd_tls odd)
{
    uint8_t padded[sizeof(struct mk_signature) + 1] = {0};
    const ASN1_BIT_STRING *signature;
    const X509_ALGOR *algorithm;

    X509_get0_signature(&signature, &algorithm, x);
    if (odd == ODD_ALGORITHM)
        X509_ALGOR_set0((X509_ALGOR *)algorithm, OBJ_nid2obj(NID_ED448), V_ASN1_UNDEF, NULL);
    if (odd == ODD_PADDED) {
        memcpy(padded, ASN1_STRING_get0_data(signature), sizeof padded - 1);
        ASN1_STRING_set1_data((ASN1_BIT_STRING *)signature, padded, sizeof padded);
    }
}

static SSL_CTX *odd_context(enum odd_tls odd)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    EVP_PKEY *ed = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"), *other;
    X509 *x;

    other = odd == ODD_P256 ? EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256")
                            : EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    if (odd == ODD_P256)
        x = make_cert(other, other, EVP_sha256());
    else
        x = make_cert(ed, odd == ODD_FORGED ? other : ed, NULL);
    odd_alter_signature(x, odd);
    if (odd != ODD_NO_CERT) {
        assert_int_equal(SSL_CTX_use_certificate(ctx, x), 1);
        assert_int_equal(SSL_CTX_use_PrivateKey(ctx, odd == ODD_P256 ? other : ed), 1);
    }
    if (odd != ODD_NO_ALPN)
        SSL_CTX_set_alpn_protos(ctx,
                                odd == ODD_OTHER_ALPN ? (const uint8_t *)"\x08http/1.1"
                                                      : (const uint8_t *)"\x08mosaik/1",
                                9);
    if (odd == ODD_TLS12)
        SSL_CTX_set_max_proto_version(ctx, TLS1_2_VERSION);
    X509_free(x);
    EVP_PKEY_free(ed);
    EVP_PKEY_free(other);
    return ctx;
}

struct odd_client {
    SSL *ssl;
    BIO *in, *out;
    struct mk_sock *sock;
    struct mk_connect connect;
    bool ended, said_hello, greeted;
};

static void odd_pump(struct odd_client *o)
{
    char buf[4096];
    int n;

    if (SSL_do_handshake(o->ssl) == 1 && !o->said_hello) {
        struct mk_buf hello = {0};
        uint8_t instance[MK_FRAME_INSTANCE] = {0};

        o->said_hello = true;
        mk_frame_put_hello(&hello, mk_protocols, &MK_UNIVERSE, instance);
        SSL_write(o->ssl, hello.p, (int)hello.n);
        mk_buf_done(&hello);
    }
    if (o->said_hello && SSL_read(o->ssl, buf, sizeof buf) > 0 && buf[0] == MK_FRAME_HELLO)
        o->greeted = true;
    while ((n = BIO_read(o->out, buf, sizeof buf)) > 0)
        if (!o->ended)
            mk_sock_write(o->sock, buf, (size_t)n);
    ERR_clear_error();
}

static void odd_read(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct odd_client *o = s->owner;

    BIO_write(o->in, p, (int)n);
    odd_pump(o);
}

static void odd_end(struct mk_sock *s, int status)
{
    (void)status;
    ((struct odd_client *)s->owner)->ended = true;
}

static const struct mk_sock_cbs odd_cbs = {odd_read, NULL, odd_end};

static void odd_connect_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    struct odd_client *o = mk_container_of(c, struct odd_client, connect);

    assert_int_equal(status, 0);
    o->sock = s;
    s->cbs = &odd_cbs;
    s->owner = o;
    odd_pump(o);
}

static bool odd_is_settled(void *arg)
{
    struct odd_client *o = arg;

    return o->ended || o->greeted;
}

static void test_tls_of_another_kind(void **state)
{
    for (enum odd_tls odd = ODD_NOTHING; odd < ODD_CASES; odd++) {
        struct bed_peer *p;
        struct bed *bed = setup_one(state, &p);
        SSL_CTX *ctx = odd_context(odd);
        struct odd_client o = {.ssl = SSL_new(ctx), .connect.cb = odd_connect_cb};
        struct mk_net_stats s;

        o.in = BIO_new(BIO_s_mem());
        o.out = BIO_new(BIO_s_mem());
        SSL_set_bio(o.ssl, o.in, o.out);
        SSL_set_connect_state(o.ssl);
        assert_int_equal(mk_connect(bed_stranger_env(bed, ROGUE_NODE), &o.connect, p->address), 0);
        assert_true(bed_until(bed, odd_is_settled, &o, 4000));
        mk_net_stats(p->net, &s);
        if (odd == ODD_NOTHING) {
            assert_true(o.greeted);
            assert_int_equal(s.handshakes_refused, 0);
        } else {
            assert_false(o.greeted);
            assert_int_equal(s.handshakes_refused, 1);
            assert_int_equal(s.refused_by[MK_CLOSE_BAD_HANDSHAKE], 1);
        }
        if (odd == ODD_FORGED || odd == ODD_ALGORITHM || odd == ODD_PADDED)
            assert_non_null(strstr(s.last_refusal, "not signed by its own ed25519 key"));
        if (odd == ODD_P256)
            assert_non_null(strstr(s.last_refusal, "BAD_HANDSHAKE: "));
        SSL_free(o.ssl);
        SSL_CTX_free(ctx);
        mk_sock_close(o.sock);
        bed_free(bed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLDS(test_bad_hellos),
        IN_WORLDS(test_only_the_last_release_is_linked),
        IN_WORLDS(test_silence_before_the_hello),
        IN_WORLDS(test_garbage),
        IN_WORLDS(test_too_much_before_the_hello),
        IN_WORLDS(test_living_link_wins),
        IN_WORLDS(test_dead_link_loses),
        IN_TLS(test_tls_of_another_kind),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
