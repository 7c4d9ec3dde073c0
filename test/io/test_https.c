/* Which servers the client believes: OpenSSL's server on a simulated stream, with certificates that
 * are valid for the first day of the simulated world. */
#include "env_fixture.h"
#include "http_bed.h"

#include <mosaik/crypto.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#define DAY_S 86400

enum party { NOBODY, ROOT, MIDDLE, LEAF, FALSE_MIDDLE, FALSE_LEAF, BELOW_LEAF, PARTIES };

static struct {
    const char *name;
    enum party issuer;
    bool is_ca;
    EVP_PKEY *key;
    X509 *cert;
    uint8_t pin[32];
} parties[PARTIES] = {
    [ROOT] = {"root", ROOT, true},
    [MIDDLE] = {"middle", ROOT, true},
    [LEAF] = {"leaf", MIDDLE},
    [FALSE_MIDDLE] = {"middle", FALSE_MIDDLE, true},
    [FALSE_LEAF] = {"leaf", FALSE_MIDDLE},
    [BELOW_LEAF] = {"below", LEAF},
};

static void party_make(enum party p, time_t now)
{
    X509 *x = parties[p].cert = X509_new();
    X509_EXTENSION *ext =
        parties[p].is_ca
            ? X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, "CA:TRUE")
            : X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, "DNS:a.test,IP:::1");
    X509_NAME *name = X509_NAME_new();
    uint8_t der[64], *end = der;

    parties[p].key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    X509_set_version(x, X509_VERSION_3);
    ASN1_TIME_set(X509_getm_notBefore(x), now - 1);
    ASN1_TIME_set(X509_getm_notAfter(x), now + DAY_S);
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)parties[p].name, -1, -1,
                               0);
    X509_set_subject_name(x, name);
    X509_NAME_free(name);
    X509_set_issuer_name(x, X509_get_subject_name(parties[parties[p].issuer].cert));
    X509_set_pubkey(x, parties[p].key);
    X509_add_ext(x, ext, -1);
    X509_EXTENSION_free(ext);
    assert_true(X509_sign(x, parties[parties[p].issuer].key, NULL) > 0);
    mk_sha256(parties[p].pin, MK_BYTES(der, (size_t)i2d_PUBKEY(parties[p].key, &end)));
}

static const struct trial {
    const char *what;
    int status;
    enum party pin, chain[3];
    const char *url; /* NULL: the certificate's name */
    bool tls_1_2, expired, cut;
} trials[] = {
    {"a root of the system", 0, NOBODY, {LEAF, MIDDLE}},
    {"a root of the system, TLS 1.2", 0, NOBODY, {LEAF, MIDDLE}, .tls_1_2 = true},
    {"an address", 0, NOBODY, {LEAF, MIDDLE}, "https://[::1]"},
    {"another address", MK_EIDENTITY, NOBODY, {LEAF, MIDDLE}, "https://127.0.0.1"},
    {"another name", MK_EIDENTITY, NOBODY, {LEAF, MIDDLE}, "https://b.test"},
    {"an unknown root", MK_EIDENTITY, NOBODY, {FALSE_LEAF, FALSE_MIDDLE}},
    {"expired", MK_EIDENTITY, NOBODY, {LEAF, MIDDLE}, .expired = true},
    {"an end that TLS does not confirm", MK_EIO, NOBODY, {LEAF, MIDDLE}, .cut = true},
    {"a pinned root", 0, ROOT, {LEAF, MIDDLE, ROOT}},
    {"a pinned intermediate", 0, MIDDLE, {LEAF, MIDDLE, ROOT}},
    {"a pinned leaf", 0, LEAF, {LEAF, MIDDLE, ROOT}},
    {"a pinned leaf, another name", MK_EIDENTITY, LEAF, {LEAF}, "wss://b.test"},
    {"a pinned leaf, expired", MK_EIDENTITY, LEAF, {LEAF}, .expired = true},
    {"pins, TLS 1.2", MK_EPROTOCOL, MIDDLE, {LEAF, MIDDLE}, .tls_1_2 = true},
    {"pins replace the system's roots", MK_EIDENTITY, FALSE_MIDDLE, {LEAF, MIDDLE, ROOT}},
    {"a pinned issuer sent along", MK_EIDENTITY, MIDDLE, {FALSE_LEAF, FALSE_MIDDLE, MIDDLE}},
    {"a pinned leaf sent along", MK_EIDENTITY, LEAF, {FALSE_LEAF, LEAF}},
    {"a leaf as an issuer", MK_EIDENTITY, MIDDLE, {BELOW_LEAF, LEAF, MIDDLE}},
};

struct secure {
    struct raw raw;
    const struct trial *trial;
    SSL *ssl;
    bool asked;
};

static void secure_read(struct raw *r)
{
    static const char answer[] = "HTTP/1.1 200 OK\r\n\r\nhello";
    struct secure *s = mk_container_of(r, struct secure, raw);
    char bytes[4096];
    int n;

    BIO_write(SSL_get_rbio(s->ssl), r->got.p, (int)r->got.n);
    mk_buf_clear(&r->got);
    if (SSL_read(s->ssl, bytes, sizeof bytes) > 0) {
        s->asked = true;
        SSL_write(s->ssl, answer, sizeof answer - 1);
        if (!s->trial->cut)
            SSL_shutdown(s->ssl);
    }
    while ((n = BIO_read(SSL_get_wbio(s->ssl), bytes, sizeof bytes)) > 0)
        mk_sock_write(r->sock, bytes, (size_t)n);
}

static SSL *secure_session(const struct trial *t)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    SSL *ssl = SSL_new(ctx);

    SSL_CTX_free(ctx);
    SSL_use_certificate(ssl, parties[t->chain[0]].cert);
    SSL_use_PrivateKey(ssl, parties[t->chain[0]].key);
    for (unsigned i = 1; i < 3 && t->chain[i] != NOBODY; i++)
        SSL_add1_chain_cert(ssl, parties[t->chain[i]].cert);
    SSL_set_max_proto_version(ssl, t->tls_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_accept_state(ssl);
    return ssl;
}

static void trial_run(void **state)
{
    const struct trial *t = *state;
    struct world *w = world_new(1 + (uint64_t)(t - trials));
    struct secure s = {.raw.on_read = secure_read, .trial = t, .ssl = secure_session(t)};
    struct mk_http_trust trust = {&parties[t->pin].pin, t->pin != NOBODY, "n1:443"};
    struct fetch x = {.trust = &trust};

    world_clock_jump(w, 0, t->expired ? 2000 * DAY_S : 0);
    raw_listen(&s.raw, world_node(w, 1), trust.address);
    fetch_send(&x, world_node(w, 0), t->url != NULL ? t->url : "https://a.test", NULL);
    world_run(w, 1000);
    raw_close(&s.raw);
    assert_true(world_run_until(w, bed_is_set, &x.done, 1000));
    if (x.status != t->status)
        fail_msg("%d, %s", x.status, x.fault.text);
    assert_string_equal(bed_text(&x.body), t->status == 0 ? "hello" : "");
    assert_int_equal(s.asked, t->status == 0 || t->cut);
    if (s.asked && t->url == NULL)
        assert_string_equal(SSL_get_servername(s.ssl, TLSEXT_NAMETYPE_host_name), "a.test");
    fetch_done(&x);
    SSL_free(s.ssl);
    world_free(w);
}

int main(void)
{
    struct CMUnitTest tests[sizeof trials / sizeof *trials];
    struct world *w = world_new(1);
    char path[] = "/tmp/test-roots.XXXXXX";
    FILE *roots = fdopen(mkstemp(path), "w");
    int failed;

    for (enum party p = ROOT; p < PARTIES; p++)
        party_make(p, (time_t)(mk_wall_ms(world_node(w, 0)) / 1000));
    world_free(w);
    PEM_write_X509(roots, parties[ROOT].cert);
    fclose(roots);
    setenv("SSL_CERT_FILE", path, 1);
    for (size_t i = 0; i < sizeof trials / sizeof *trials; i++)
        tests[i] =
            (struct CMUnitTest){trials[i].what, trial_run, .initial_state = (void *)&trials[i]};
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(path);
    return failed;
}
