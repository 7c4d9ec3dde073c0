/* Which encodings of certificates, revocation lists and PEM are accepted. State machines hash
 * refusals, so the accepted rows matter as much as the refused ones: released members agree with
 * each. */
#include "unit.h"

#include "attest/pem.h"
#include "attest/x509.h"

#include <openssl/err.h>

/* Inputs are hex, in which (...) is a value's content after its length in DER. */
#define ECDSA "30(06(2a8648ce3d040302))"
#define NAME "30(31(30(06(550403)0c(41))))"
#define TIME "17(3439313233313233353935395a)" /* 491231235959Z */
#define HALF "0101010101010101010101010101010101010101010101010101010101010101"
#define KEY "30(30(06(2a8648ce3d0201)06(2a8648ce3d030107))03(0004" HALF HALF "))"
#define CONSTRAINTS "30(06(551d13)01(ff)04(30(01(ff)02(01))))"
#define USAGE "30(06(551d0f)04(03(0106)))"
#define CERT                                                                                    \
    "30(30(a0(02(02))02(05)" ECDSA NAME "30(" TIME TIME ")" NAME KEY "a3(30(" CONSTRAINTS USAGE \
    ")))" ECDSA "03(00aa))"
#define CRL                                                            \
    "30(30(02(01)" ECDSA NAME TIME TIME "30(30(02(05)" TIME "30(bb)))" \
    "a0(30(30(06(551d14)04(02(07))))))" ECDSA "03(00aa))"

/* Replaces the first `from` by `to`. */
struct change {
    const char *from, *to;
    bool accepted;
};

static void assemble(struct mk_buf *out, const char *text)
{
    size_t starts[16] = {0}, depth = 0;

    for (; *text != '\0'; text++) {
        if (*text == '(') {
            starts[depth++] = out->n;
        } else if (*text == ')') {
            size_t start = starts[--depth], n = out->n - start, extra = (n > 127) + (n > 255);
            uint8_t *p;

            mk_buf_grow(out, 1 + extra);
            p = out->p + start;
            memmove(p + 1 + extra, p, n);
            p[0] = (uint8_t)(extra > 0 ? 0x80 + extra : n);
            for (size_t i = 0; i < extra; i++)
                p[extra - i] = (uint8_t)(n >> 8 * i);
        } else {
            assert_int_equal(mk_unhex(mk_buf_grow(out, 1), 1, text++, 2), 0);
        }
    }
}

static bool parses(bool is_list, struct mk_bytes der)
{
    struct x509_cert cert = {0};
    struct x509_crl crl = {0};
    int rv = is_list ? mk_x509_crl_parse(&crl, der, NULL) : mk_x509_cert_parse(&cert, der, NULL);

    assert_int_equal(ERR_peek_error(), 0);
    mk_x509_cert_done(&cert);
    mk_x509_crl_done(&crl);
    return rv == 0;
}

static void check_changes(bool is_list, const struct change *rows, size_t n)
{
    const char *good = is_list ? CRL : CERT;

    for (size_t i = 0; i < n; i++) {
        const char *at = strstr(good, rows[i].from);
        struct mk_buf text = {0}, der = {0};

        assert_non_null(at);
        mk_buf_printf(&text, "%.*s%s%s", (int)(at - good), good, rows[i].to,
                      at + strlen(rows[i].from));
        mk_buf_put_u8(&text, 0);
        assemble(&der, (const char *)text.p);
        if (parses(is_list, mk_buf_bytes(&der)) != rows[i].accepted)
            fail_msg("wrong verdict with %s for %s", rows[i].to, rows[i].from);
        mk_buf_done(&text);
        mk_buf_done(&der);
    }
}

static void test_what_certificates_and_lists_share(void **state)
{
    static const struct change rows[] = {
        {"", "", true},
        {"03(00aa))", "03(00aa))00", false},            /* trailing byte */
        {"03(00aa)", "03(00aa)05()", false},            /* another field */
        {"03(00aa)", "03(01aa)", false},                /* unused bits */
        {"03(00aa)", "23(03(00aa))", false},            /* BER: a string in parts */
        {"02(05)", "02810105", false},                  /* BER: a long length */
        {"02(05)", "1f020105", false},                  /* BER: a long tag */
        {ECDSA, "308006(2a8648ce3d040302)0000", false}, /* BER: an indefinite length */
        {NAME, "308100", false},
        {NAME, "30800000", false},
        {NAME, "30(ff)", true},       /* names are only compared */
        {"02(05)", "02(0005)", true}, /* and so are serial numbers */
        {"02(05)", "02()", false},
        {"02(05)", "02(" HALF ")", false},
        {"3d040302)", "3d040303)", false}, /* SHA-384 */
        {"3d040302))03", "3d040303))03", false},
        {"3d040302)", "3d040302)05()", false},
        {"3d040302)", "3d040302)06(2a)", false},
        {TIME, "18(32303439313233313233353935395a)", true},      /* 20491231235959Z */
        {TIME, "18(32303439313233313233353935392e355a)", false}, /* 20491231235959.5Z */
        {TIME, "17(343931323331323335395a)", false},             /* 4912312359Z */
        {TIME, "17(3439313233313233353935392b30303030)", false}, /* 491231235959+0000 */
        {TIME, "17(3530303130313030303030305a)", false},         /* 500101000000Z: 1950 */
        {TIME, "17(3439303233303030303030305a)", false},         /* 490230000000Z */
    };

    (void)state;
    check_changes(false, rows, MK_COUNT(rows));
    check_changes(true, rows, MK_COUNT(rows));
}

static void test_certificates(void **state)
{
    static const struct change rows[] = {
        {"a0(02(02))", "a0(02(01))", false},
        {"a0(02(02))", "a0(02(0002))", false},
        {"3d0201)", "3d0202)", false},
        {"3d030107)", "3d030106)", false},
        {"06(2a8648ce3d030107)", "", false},
        {"03(0004", "03(0006", false},
        {"03(0004", "03(000400", false},
        {"01(ff)04", "01(00)04", true},
        {"01(ff)04", "01(01)04", false},
        {"01(ff)02", "01(00)02", true},
        {"01(ff)02", "01(01)02", false},
        {"02(01)", "02(00ffffffff)", true},
        {"02(01)", "02(0100000000)", false},
        {"02(01)", "02(80)", false},
        {"02(01))", "02(01))00", false},
        {"03(0106)", "03(0107)", true},
        {"03(0106)", "03(0806)", false},
        {"03(0106)", "03(0106)00", false},
        {USAGE, USAGE USAGE, false},
        {USAGE, "30(06(80)04())", true}, /* an unknown extension, whose id is malformed */
        {USAGE, "30(06(2a)01(ff)04())", false},
    };

    (void)state;
    check_changes(false, rows, MK_COUNT(rows));
}

static void test_lists(void **state)
{
    static const struct change rows[] = {
        {"02(01)", "02(02)", false},
        {"30(30(02(05)" TIME "30(bb)))", "", true},
        {"30(30(02(05)" TIME "30(bb)))", "30()", true},
        {TIME "30(bb)", "17(3439303233303030303030305a)", false},
        {"30(bb)", "", true},
        {"30(bb)", "308101bb", false},
        {"06(551d14)", "06(551d14)01(00)", true},
        {"06(551d14)", "06(551d14)01(ff)", false},
    };

    (void)state;
    check_changes(true, rows, MK_COUNT(rows));
}

static void test_fields(void **state)
{
    struct mk_buf der = {0};
    struct x509_cert c;

    (void)state;
    assemble(&der, CERT);
    assert_int_equal(mk_x509_cert_parse(&c, mk_buf_bytes(&der), NULL), 0);
    assert_int_equal(c.not_after, 2524607999);
    assert_true(c.is_ca);
    assert_int_equal(c.path_len, 1);
    assert_int_equal(c.usage, X509_CERT_SIGN | X509_CRL_SIGN);
    assert_true(mk_bytes_eq(c.signature, MK_BYTES("\xaa", 1)));
    mk_x509_cert_done(&c);
    while (der.n-- > 0)
        assert_false(parses(false, mk_buf_bytes(&der)));
    mk_buf_done(&der);
}

/* Refusals quote them. */
static void test_common_names(void **state)
{
    static const char *const rows[][2] = {
        {NAME, "A"},
        {"30(31(30(06(550403)1f(410a))))", "A?"},
        {"30(31(ff)31(30(06(550403)0c(41)))ff)", "A"},
        {"30(31(30(06(550403)0c(" HALF HALF ")))31(30(06(550403)0c(42))))", "B"},
        {"30(31(30(06(550403)0c810141))31(30(06(550403)0c(42))))", ""},
        {"30(31(30(06(55040a)0c(41))))", ""},
    };
    char name[64];

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        struct mk_buf der = {0};

        assemble(&der, rows[i][0]);
        assert_string_equal(mk_x509_common_name(mk_buf_bytes(&der), name), rows[i][1]);
        assert_int_equal(ERR_peek_error(), 0);
        mk_buf_done(&der);
    }
}

static void test_base64_has_one_spelling(void **state)
{
    static const char *const rows[][2] = {
        {"QUJD\n", "ABC"},    {"Q\r\n\nUI=", "AB"}, {"QQ=\n=\n", "A"}, {"QR==\n", NULL},
        {"QUJ=\n", NULL},     {"QQ\n", NULL},       {"Q===\n", NULL},  {"QQ==QUJD\n", NULL},
        {"    QUJD\n", NULL}, {"QUJD\r", NULL},     {"====\n", NULL},  {"A: b\n\nQUJD\n", NULL},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        struct mk_buf text = {0}, der = {0};
        struct pem_block block;
        size_t n;
        int rv;

        mk_buf_printf(&text, "-----BEGIN X509 CRL-----\n%s-----END X509 CRL-----", rows[i][0]);
        rv = mk_pem_read(&block, 1, &n, mk_buf_bytes(&text), &der, NULL);
        assert_int_equal(rv, rows[i][1] != NULL ? 0 : MK_EMALFORMED);
        if (rows[i][1] != NULL)
            assert_true(mk_bytes_eq(block.der, MK_BYTES(rows[i][1], strlen(rows[i][1]))));
        mk_buf_done(&text);
        mk_buf_done(&der);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_certificates_and_lists_share),
        cmocka_unit_test(test_certificates),
        cmocka_unit_test(test_lists),
        cmocka_unit_test(test_fields),
        cmocka_unit_test(test_common_names),
        cmocka_unit_test(test_base64_has_one_spelling),
    };

    return cmocka_run_group_tests_name("x509", tests, NULL, NULL);
}
