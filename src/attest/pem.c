/* pem.c - see the header. Any changed character in a quote's certificates, or in the frame around
 * them, is noticed: a second spelling of the same certificate is refused.
 *
 * OpenSSL decodes the base64. The frames are found here, since PEM_read_bio() skips other text and
 * headers, refuses some blank lines, and state machines must keep their verdicts (x509.h). */
#include "attest/pem.h"

#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

static const struct {
    enum pem_kind kind;
    const char *begin, *end;
} frames[] = {
    {PEM_CERTIFICATE, "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"},
    {PEM_CRL, "-----BEGIN X509 CRL-----", "-----END X509 CRL-----"},
};

struct text {
    const char *p;
    size_t n;
};

static bool pem_text_take(struct text *t, const char *word)
{
    size_t n = strlen(word);

    if (t->n < n || memcmp(t->p, word, n) != 0)
        return false;
    t->p += n;
    t->n -= n;
    return true;
}

static bool pem_text_end_of_line(struct text *t)
{
    return pem_text_take(t, "\n") || pem_text_take(t, "\r\n");
}

/* Ends of lines and zeros between blocks. */
static void pem_text_skip(struct text *t)
{
    while (t->n > 0 && (*t->p == '\0' || pem_text_end_of_line(t))) {
        if (t->n > 0 && *t->p == '\0') {
            t->p++;
            t->n--;
        }
    }
}

bool mk_pem_is(struct mk_bytes text)
{
    return text.n > 11 && memmem(text.p, text.n, "-----BEGIN", 10) != NULL;
}

/* Appends the bytes of text, if encoding them gives text again. */
static bool pem_base64(struct mk_buf *out, struct mk_bytes text)
{
    size_t n = text.n / 4 * 3;
    uint8_t *bytes, *again;
    bool ok;

    if (text.n == 0 || text.n % 4 != 0 || text.n > INT_MAX)
        return text.n == 0;
    bytes = mk_alloc(n);
    again = mk_alloc(text.n + 1);
    n -= (size_t)(text.p[text.n - 1] == '=') + (size_t)(text.p[text.n - 2] == '=');
    ok = EVP_DecodeBlock(bytes, text.p, (int)text.n) >= 0 &&
         EVP_EncodeBlock(again, bytes, (int)n) == (int)text.n && memcmp(again, text.p, text.n) == 0;
    if (ok)
        mk_buf_put(out, bytes, n);
    mk_free(bytes);
    mk_free(again);
    return ok;
}

/* Up to the first '-': base64 in lines, appended to out. */
static bool pem_body(struct text *t, struct mk_buf *out)
{
    uint8_t *joined = mk_alloc(t->n + 1);
    size_t n = 0;
    bool ok;

    for (; t->n > 0 && *t->p != '-'; t->p++, t->n--) {
        if (*t->p != '\n' && !(*t->p == '\r' && t->n > 1 && t->p[1] == '\n'))
            joined[n++] = (uint8_t)*t->p;
    }
    ok = pem_base64(out, MK_BYTES(joined, n));
    mk_free(joined);
    return ok;
}

/* One block; its bytes are the last ret_n of into. */
static bool pem_block(struct text *t, enum pem_kind *ret, size_t *ret_n, struct mk_buf *into)
{
    size_t before = into->n;

    for (size_t i = 0; i < MK_COUNT(frames); i++) {
        if (!pem_text_take(t, frames[i].begin))
            continue;
        *ret = frames[i].kind;
        if (!pem_text_end_of_line(t) || !pem_body(t, into) || !pem_text_take(t, frames[i].end))
            return false;
        *ret_n = into->n - before;
        return t->n == 0 || *t->p == '\0' || pem_text_end_of_line(t);
    }
    return false;
}

int mk_pem_read(struct pem_block *ret, size_t max, size_t *ret_n, struct mk_bytes text,
                struct mk_buf *into, struct mk_fault *reterr)
{
    struct text t = {(const char *)text.p, text.n};
    size_t n = 0, at = 0;

    for (;;) {
        enum pem_kind kind;
        size_t len;

        pem_text_skip(&t);
        if (t.n == 0)
            break;
        if (n == max)
            return mk_fault(reterr, MK_ELIMIT, "PEM: more than %zu blocks", max);
        if (!pem_block(&t, &kind, &len, into))
            return mk_fault(reterr, MK_EMALFORMED,
                            "PEM: block %zu is neither a certificate nor a revocation list", n + 1);
        ret[n].kind = kind;
        ret[n++].der.n = len;
    }
    for (size_t i = 0; i < n; i++) { /* into has moved while it grew */
        ret[i].der.p = into->p + at;
        at += ret[i].der.n;
    }
    *ret_n = n;
    return 0;
}

/* --- files of an operator: rewritten in the strict form, then read as that ------------------- */

static void pem_percent_decode(struct mk_buf *out, struct mk_bytes text)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];

        if (c == '%' && i + 2 < text.n && mk_unhex(&c, 1, (const char *)text.p + i + 1, 2) == 0)
            i += 2;
        mk_buf_put_u8(out, c);
    }
}

/* Copies up to and including the next five dashes, leaving out the characters of `dropped`. */
static void pem_copy_to_dashes(struct mk_buf *out, struct text *t, const char *dropped)
{
    for (; t->n > 0; t->p++, t->n--) {
        if (pem_text_take(t, "-----")) {
            mk_buf_put_str(out, "-----");
            return;
        }
        if (*t->p == '\0' || strchr(dropped, *t->p) == NULL)
            mk_buf_put_u8(out, (uint8_t)*t->p);
    }
}

static void pem_make_strict(struct mk_buf *out, struct text t)
{
    while (t.n > 0) {
        if (!pem_text_take(&t, "-----BEGIN")) {
            t.p++;
            t.n--;
            continue;
        }
        mk_buf_put_str(out, "-----BEGIN");
        pem_copy_to_dashes(out, &t, "");
        mk_buf_put_u8(out, '\n');
        pem_copy_to_dashes(out, &t, " \t\r\n\v\f");
        pem_copy_to_dashes(out, &t, "");
        mk_buf_put_u8(out, '\n');
    }
}

int mk_pem_read_lax(struct pem_block *ret, size_t max, size_t *ret_n, struct mk_bytes text,
                    struct mk_buf *into, struct mk_fault *reterr)
{
    struct mk_buf decoded = {0}, strict = {0};
    int rv;

    pem_percent_decode(&decoded, text);
    pem_make_strict(&strict, (struct text){(const char *)decoded.p, decoded.n});
    rv = mk_pem_read(ret, max, ret_n, mk_buf_bytes(&strict), into, reterr);
    mk_buf_done(&decoded);
    mk_buf_done(&strict);
    return rv;
}
