/* test_gate_claims.c - the text form of a ticket's claims. */
#include "gate_bed.h"

#define HEX32 "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define HEX16 "00112233445566778899aabbccddeeff"
#define CLAIMS(aud, exp, iat, iss, jti, nbf, scope, sub)                            \
    "{\"aud\":" aud ",\"exp\":" exp ",\"iat\":" iat ",\"iss\":" iss ",\"jti\":" jti \
    ",\"nbf\":" nbf ",\"scope\":" scope ",\"sub\":" sub "}"
#define Q(x) "\"" x "\""
#define GOOD CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32))

static void test_claims_text(void **state)
{
    struct mk_claims c;
    struct mk_buf out = {0};

    (void)state;
    assert_int_equal(mk_claims_parse(&c, MK_BYTES(GOOD, strlen(GOOD)), NULL), 0);
    assert_true(c.read && !c.write && c.exp == 200 && c.iat == 100 && c.nbf == 100);
    mk_claims_format(&c, &out);
    assert_int_equal(out.n, strlen(GOOD));
    assert_memory_equal(out.p, GOOD, out.n);
    mk_buf_done(&out);
}

static void test_claims_refused(void **state)
{
    static const struct {
        const char *json, *why;
    } rows[] = {
        {"", "not JSON"},
        {"[]", "not a JSON object"},
        {GOOD "x", "not JSON"},
        {"{\"aud\":1,\"aud\":2}", "duplicate"},
        {"{\"extra\":1}", "unknown key extra"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32) ",\"x\":0"),
         "unknown key x"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", Q("read"),
                Q(HEX32) ",\"\\u0061ud\":" Q(HEX32)),
         "duplicate"},
        {CLAIMS(Q("0x" HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "aud is not 64 hex digits"},
        {CLAIMS(Q(HEX32), "\"200\"", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "exp is not a whole number"},
        {CLAIMS(Q(HEX32), "200.0", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "exp is not a whole number"},
        {CLAIMS(Q(HEX32), "200", "-1", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "iat is out of range"},
        {CLAIMS(Q(HEX32), "253402300800", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "exp is out of range"},
        {CLAIMS(Q(HEX32), "99999999999999999999", "100", Q(HEX32), Q(HEX16), "100", Q("read"),
                Q(HEX32)),
         "not JSON"},
        {CLAIMS(Q(HEX32), "100", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "exp is not after"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "200", Q("read"), Q(HEX32)),
         "exp is not after"},
        {CLAIMS(Q(HEX32), "7776101", "100", Q(HEX32), Q(HEX16), "100", Q("read"), Q(HEX32)),
         "more than 90 days"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX32), "100", Q("read"), Q(HEX32)),
         "jti is not 32 hex digits"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", Q("write read"), Q(HEX32)),
         "scope is not"},
        {CLAIMS(Q(HEX32), "200", "100", Q(HEX32), Q(HEX16), "100", "[\"read\"]", Q(HEX32)),
         "scope is not a string"},
        {"{\"sub\":\"\\u0000\"}", "not JSON"},
    };
    struct mk_fault fault;
    struct mk_claims c;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fault.text[0] = '\0';
        assert_int_equal(mk_claims_parse(&c, MK_BYTES(rows[i].json, strlen(rows[i].json)), &fault),
                         MK_EMALFORMED);
        if (strstr(fault.text, rows[i].why) == NULL)
            fail_msg("row %zu: \"%s\" lacks \"%s\"", i, fault.text, rows[i].why);
    }
}

static void test_claims_each_key_is_required(void **state)
{
    static const char *const keys[] = {"aud", "exp", "iat", "iss", "jti", "nbf", "scope", "sub"};
    char json[sizeof GOOD + 8], why[32], find[16], *at, *end;
    struct mk_fault fault;
    struct mk_claims c;

    (void)state;
    for (size_t i = 0; i < 8; i++) {
        memcpy(json, GOOD, sizeof GOOD);
        snprintf(find, sizeof find, "\"%s\":", keys[i]);
        at = strstr(json, find);
        assert_non_null(at);
        end = i < 7 ? strchr(at, ',') + 1 : strchr(at, '}');
        if (i == 7)
            at--; /* the comma before */
        memmove(at, end, strlen(end) + 1);
        assert_int_equal(mk_claims_parse(&c, MK_BYTES(json, strlen(json)), &fault), MK_EMALFORMED);
        snprintf(why, sizeof why, "%s is missing", keys[i]);
        assert_string_equal(fault.text, why);
    }
}

static void test_90_days_exactly(void **state)
{
    static const char json[] =
        CLAIMS(Q(HEX32), "7776100", "100", Q(HEX32), Q(HEX16), "100", Q("read write"), Q(HEX32));
    struct mk_claims c;

    (void)state;
    assert_int_equal(mk_claims_parse(&c, MK_BYTES(json, sizeof json - 1), NULL), 0);
    assert_true(c.read && c.write);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_claims_text),
        cmocka_unit_test(test_claims_refused),
        cmocka_unit_test(test_claims_each_key_is_required),
        cmocka_unit_test(test_90_days_exactly),
    };

    return cmocka_run_group_tests_name("gate_claims", tests, NULL, NULL);
}
