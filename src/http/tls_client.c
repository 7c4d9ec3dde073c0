/* tls_client.c - OpenSSL on memory, for https.
 *
 * Links (src/net/tls.c) know a peer by its key alone; here names, dates and chains count, and
 * OpenSSL judges them. Pins only choose its trust anchors: those certificates of the server's chain
 * that have a pinned key. Sending such a certificate along is therefore worth nothing unless
 * signatures lead from the leaf to it. Sessions are not resumed, so each call is verified in
 * full. */
#include "http/tls_client.h"

#include <internal/roots.h>
#include <limits.h>
#include <mosaik/crypto.h>
#include <mosaik/cause.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#define TLS_RECORD_MAX 16384u

struct mk_tls_client {
    SSL *ssl;
    bool no_pin_matches;
    size_t n_pins;
    uint8_t pins[][32];
};

/* --- trust ------------------------------------------------------------------------------------ */

static bool tls_is_pinned(const struct mk_tls_client *t, X509 *cert)
{
    uint8_t *der = NULL, hash[32];
    int n = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(cert), &der);

    if (n <= 0)
        return false;
    mk_sha256(hash, MK_BYTES(der, (size_t)n));
    OPENSSL_free(der);
    for (size_t i = 0; i < t->n_pins; i++) {
        if (memcmp(hash, t->pins[i], sizeof hash) == 0)
            return true;
    }
    return false;
}

static int tls_verify_pinned(X509_STORE_CTX *store, void *arg)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct mk_tls_client *t = SSL_get_app_data(ssl);
    STACK_OF(X509) *sent = X509_STORE_CTX_get0_untrusted(store); /* the leaf too */
    STACK_OF(X509) *anchors = sk_X509_new_null();
    int verdict;

    (void)arg;
    if (anchors == NULL)
        return 0;
    for (int i = 0; i < sk_X509_num(sent); i++) {
        if (tls_is_pinned(t, sk_X509_value(sent, i)))
            sk_X509_push(anchors, sk_X509_value(sent, i));
    }
    t->no_pin_matches = sk_X509_num(anchors) == 0;
    if (sk_X509_value(anchors, 0) == X509_STORE_CTX_get0_cert(store))
        X509_STORE_CTX_set0_untrusted(store, NULL); /* a pinned leaf needs no issuer */
    X509_STORE_CTX_set0_trusted_stack(store, anchors);
    X509_STORE_CTX_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    verdict = X509_verify_cert(store);
    sk_X509_free(anchors);
    return verdict == 1;
}

/* All loops of a process share the two contexts. Only roots are added later, which OpenSSL locks.
 */
static SSL_CTX *tls_by_roots, *tls_by_pins;

static SSL_CTX *tls_context(int oldest_version)
{
    static const uint8_t alpn[] = "\x08http/1.1";
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());

    if (ctx == NULL || SSL_CTX_set_min_proto_version(ctx, oldest_version) != 1 ||
        SSL_CTX_set_alpn_protos(ctx, alpn, sizeof alpn - 1) != 0) {
        SSL_CTX_free(ctx);
        return NULL;
    }
    SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
    return ctx;
}

static bool tls_has_roots(SSL_CTX *ctx)
{
    STACK_OF(X509) *roots = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(ctx));
    const bool found = sk_X509_num(roots) > 0;

    sk_X509_pop_free(roots, X509_free);
    return found;
}

/* An OpenSSL that came in a wheel looks for roots where the system that built it had them. */
static void tls_add_distribution_roots(SSL_CTX *ctx)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, RHEL */
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem", /* SUSE */
        "/etc/ssl/cert.pem",
    };

    if (getenv("SSL_CERT_FILE") != NULL || /* tidy: ok, OpenSSL reads both: the user's choice */
        getenv("SSL_CERT_DIR") != NULL ||  /* tidy: ok, the same */
        tls_has_roots(ctx))
        return;
    for (size_t i = 0; i < MK_COUNT(bundles); i++) {
        if (SSL_CTX_load_verify_file(ctx, bundles[i]) == 1)
            break;
    }
    ERR_clear_error();
}

static void tls_make_by_roots(void)
{
    tls_by_roots = tls_context(TLS1_2_VERSION);
    if (tls_by_roots == NULL)
        return;
    SSL_CTX_set_default_verify_paths(tls_by_roots);
    tls_add_distribution_roots(tls_by_roots);
}

static void tls_make_by_pins(void)
{
    tls_by_pins = tls_context(TLS1_3_VERSION);
    if (tls_by_pins != NULL)
        SSL_CTX_set_cert_verify_callback(tls_by_pins, tls_verify_pinned, NULL);
}

static struct tls_roots_file {
    struct tls_roots_file *next;
    bool loaded;
    char path[];
} *tls_roots_files; /* until the process ends */
static CRYPTO_RWLOCK *tls_roots_lock;

static void tls_make_roots_lock(void)
{
    tls_roots_lock = CRYPTO_THREAD_lock_new();
}

static bool tls_lock_roots(void)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;

    CRYPTO_THREAD_run_once(&once, tls_make_roots_lock);
    return tls_roots_lock != NULL && CRYPTO_THREAD_write_lock(tls_roots_lock) == 1;
}

void mk_https_add_roots(const char *path)
{
    struct tls_roots_file **at = &tls_roots_files;
    const size_t size = strlen(path) + 1;

    if (!tls_lock_roots())
        return;
    while (*at != NULL && strcmp((*at)->path, path) != 0)
        at = &(*at)->next;
    if (*at == NULL) {
        *at = mk_alloc(sizeof **at + size);
        memcpy((*at)->path, path, size);
    }
    CRYPTO_THREAD_unlock(tls_roots_lock);
}

void mk_tls_client_load_roots(void)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;

    CRYPTO_THREAD_run_once(&once, tls_make_by_roots);
    if (tls_by_roots == NULL || !tls_lock_roots())
        return;
    for (struct tls_roots_file *f = tls_roots_files; f != NULL; f = f->next)
        f->loaded = f->loaded || SSL_CTX_load_verify_file(tls_by_roots, f->path) == 1;
    ERR_clear_error();
    CRYPTO_THREAD_unlock(tls_roots_lock);
}

static SSL_CTX *tls_context_for(const struct mk_http_trust *trust)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;

    if (trust->n_pins == 0)
        return tls_by_roots;
    CRYPTO_THREAD_run_once(&once, tls_make_by_pins);
    return tls_by_pins;
}

/* --- a session -------------------------------------------------------------------------------- */

static bool tls_expect(SSL *ssl, const char *host, uint64_t wall_ms)
{
    X509_VERIFY_PARAM *param = SSL_get0_param(ssl);

    X509_VERIFY_PARAM_set_time(param, (time_t)(wall_ms / 1000));
    X509_VERIFY_PARAM_set_hostflags(param, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS |
                                               X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    if (X509_VERIFY_PARAM_set1_ip_asc(param, host) == 1)
        return true; /* an address is not sent as a server name */
    return X509_VERIFY_PARAM_set1_host(param, host, 0) == 1 &&
           SSL_set_tlsext_host_name(ssl, host) == 1;
}

struct mk_tls_client *mk_tls_client_new(const char *host, const struct mk_http_trust *trust,
                                        uint64_t wall_ms)
{
    struct mk_tls_client *t = mk_alloc(sizeof *t + trust->n_pins * sizeof *t->pins);

    for (; t->n_pins < trust->n_pins; t->n_pins++)
        memcpy(t->pins[t->n_pins], trust->pins[t->n_pins], sizeof *t->pins);
    t->ssl = SSL_new(tls_context_for(trust));
    if (t->ssl != NULL) {
        SSL_set_bio(t->ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        SSL_set_app_data(t->ssl, t);
        SSL_set_connect_state(t->ssl);
        if (SSL_get_rbio(t->ssl) != NULL && SSL_get_wbio(t->ssl) != NULL &&
            tls_expect(t->ssl, host, wall_ms))
            return t;
    }
    mk_tls_client_free(t);
    return NULL;
}

/* Given no password, OpenSSL would ask for one at the terminal. */
static char tls_no_password[] = "";

static BIO *tls_open_pem(struct mk_bytes pem)
{
    return pem.n > 0 && pem.n <= INT_MAX ? BIO_new_mem_buf(pem.p, (int)pem.n) : NULL;
}

static bool tls_use_certificates(SSL *ssl, struct mk_bytes pem)
{
    BIO *in = tls_open_pem(pem);
    bool good = false;
    X509 *cert;

    for (unsigned i = 0; in != NULL && (i == 0 || good); i++) {
        cert = PEM_read_bio_X509(in, NULL, NULL, tls_no_password);
        if (cert == NULL)
            break;
        good = (i == 0 ? SSL_use_certificate(ssl, cert) : SSL_add1_chain_cert(ssl, cert)) == 1;
        X509_free(cert);
    }
    BIO_free(in);
    return good;
}

static const char *tls_use_key(SSL *ssl, struct mk_bytes pem)
{
    BIO *in = tls_open_pem(pem);
    EVP_PKEY *key = in != NULL ? PEM_read_bio_PrivateKey(in, NULL, NULL, tls_no_password) : NULL;
    const char *rule = NULL;

    if (key == NULL)
        rule = "its key is not a private key in PEM, or has a password";
    else if (SSL_use_PrivateKey(ssl, key) != 1 || SSL_check_private_key(ssl) != 1)
        rule = "its key belongs to another certificate";
    EVP_PKEY_free(key);
    BIO_free(in);
    return rule;
}

int mk_tls_client_identify(struct mk_tls_client *t, const struct mk_http_trust *trust,
                           struct mk_fault *reterr)
{
    const char *rule;

    if (trust->client_cert.n == 0 && trust->client_key.n == 0)
        return 0;
    rule = tls_use_certificates(t->ssl, trust->client_cert) ? tls_use_key(t->ssl, trust->client_key)
                                                            : "it is no usable certificate in PEM";
    ERR_clear_error();
    return rule == NULL ? 0 : mk_fault(reterr, MK_EPROTOCOL, "our client certificate: %s", rule);
}

void mk_tls_client_free(struct mk_tls_client *t)
{
    if (t == NULL)
        return;
    SSL_free(t->ssl);
    ERR_clear_error();
    mk_free(t);
}

static int tls_explain(const struct mk_tls_client *t, struct mk_fault *reterr)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    long verdict = SSL_get_verify_result(t->ssl);

    if (t->no_pin_matches)
        return mk_fault(reterr, MK_EIDENTITY, "no certificate that it sent has a pinned key");
    if (verdict != X509_V_OK)
        return mk_fault_for(reterr, MK_EIDENTITY, MK_CAUSE_CERTIFICATE,
                            "its " MK_CERTIFICATE_REFUSED ": %s",
                            X509_verify_cert_error_string(verdict));
    return mk_fault(reterr, MK_EPROTOCOL, "TLS%s failed: %s", t->n_pins > 0 ? " 1.3" : "",
                    reason != NULL ? reason : "no reason given");
}

int mk_tls_client_read(struct mk_tls_client *t, struct mk_buf *plain, struct mk_bytes wire,
                       struct mk_fault *reterr)
{
    int n, why;

    ERR_clear_error();
    if (wire.n > 0 && BIO_write(SSL_get_rbio(t->ssl), wire.p, (int)wire.n) <= 0)
        return tls_explain(t, reterr);
    do {
        mk_buf_reserve(plain, TLS_RECORD_MAX);
        n = SSL_read(t->ssl, plain->p + plain->n, TLS_RECORD_MAX);
        plain->n += n > 0 ? (size_t)n : 0;
    } while (n > 0);
    why = SSL_get_error(t->ssl, n);
    if (why == SSL_ERROR_WANT_READ)
        return 0;
    return why == SSL_ERROR_ZERO_RETURN ? MK_ECLOSED : tls_explain(t, reterr);
}

bool mk_tls_client_ready(const struct mk_tls_client *t)
{
    return SSL_is_init_finished(t->ssl);
}

int mk_tls_client_write(struct mk_tls_client *t, struct mk_buf *wire, struct mk_bytes plain)
{
    BIO *out = SSL_get_wbio(t->ssl);
    size_t n;

    if (plain.n > 0 && SSL_write_ex(t->ssl, plain.p, plain.n, &n) != 1)
        return MK_ECLOSED;
    n = BIO_ctrl_pending(out);
    if (n > 0)
        BIO_read_ex(out, mk_buf_grow(wire, n), n, &n);
    return 0;
}

void mk_tls_client_shutdown(struct mk_tls_client *t)
{
    if (mk_tls_client_ready(t))
        SSL_shutdown(t->ssl);
}
