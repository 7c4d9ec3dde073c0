/* test_gate_jwt.c - the clause RequireJwt. */
#include "gate_bed.h"

static void show_jwt(struct scene *s, const char *payload)
{
    struct mk_buf token = {0}, out = {0};
    struct mk_ticket t = {.class = mk_id_of_text(MK_STR("jwt"))};
    struct mk_signature sig;

    mk_base64url_put(&token, MK_BYTES("{\"alg\":\"EdDSA\"}", 15));
    mk_buf_put_str(&token, ".");
    mk_base64url_put(&token, MK_BYTES(payload, strlen(payload)));
    mk_sign(&s->jwt_key, mk_buf_bytes(&token), &sig);
    mk_buf_put_str(&token, ".");
    mk_base64url_put(&token, MK_BYTES(sig.b, sizeof sig.b));
    t.data = mk_buf_bytes(&token);
    mk_encode(&out, &mk_ticket_type, &t);
    show(s, mk_buf_bytes(&out));
    mk_buf_done(&token);
    mk_buf_done(&out);
}

/* %s in order: aud, sub. */
static void show_jwt_of(struct scene *s, const char *format)
{
    char aud[MK_ID_HEX], sub[MK_ID_HEX];
    struct mk_buf payload = {0};
    const char *values[] = {mk_id_hex(&s->component, aud), mk_peer_hex(&s->bearer_key.peer, sub)};

    for (const char *p = format; *p != '\0'; p++) {
        if (*p == '@')
            mk_buf_put_str(&payload, values[0]);
        else if (*p == '#')
            mk_buf_put_str(&payload, values[1]);
        else
            mk_buf_put_u8(&payload, (uint8_t)*p);
    }
    mk_buf_put_u8(&payload, 0);
    show_jwt(s, (char *)payload.p);
    mk_buf_done(&payload);
}

static void jwt_clause(struct scene *s)
{
    struct mk_acl_clause c = {.tag = mk_acl_clause_RequireJwt};

    c.u.require_jwt.issuer = MK_STR("https://id.example");
    c.u.require_jwt.algorithm = MK_STR("EdDSA");
    c.u.require_jwt.key = MK_BYTES(s->jwt_key.peer.b, 32);
    clause(s, c);
}

#define JWT_ISS "\"iss\":\"https://id.example\""
#define JWT_GOOD "{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600}"

static void test_jwt_admits(void **state)
{
    struct scene *s = *state;

    jwt_clause(s);
    show_jwt_of(s, JWT_GOOD);
    admitted(s, MK_SCOPE_WRITE, UINT64_C(1800003600000));
    show_jwt_of(s, "{" JWT_ISS ",\"aud\":[\"x\",\"@\"],\"sub\":\"#\",\"exp\":1800007200.5,\"nbf\":"
                   "1800000030,\"iat\":1,\"groups\":[\"any\"]}");
    admitted(s, MK_SCOPE_WRITE, UINT64_C(1800007200000));
}

static void test_jwt_refused(void **state)
{
    static const struct {
        const char *payload, *why;
    } rows[] = {
        {"no json", "not JSON"},
        {"[1]", "not a JSON object"},
        {"{" JWT_ISS "," JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600}", "duplicate"},
        {"{\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600}", "iss is missing"},
        {"{\"iss\":\"https://id.example/\",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600}",
         "another issuer"},
        {"{" JWT_ISS ",\"sub\":\"#\",\"exp\":1800003600}", "aud is missing"},
        {"{" JWT_ISS ",\"aud\":\"#\",\"sub\":\"#\",\"exp\":1800003600}", "another component"},
        {"{" JWT_ISS ",\"aud\":[],\"sub\":\"#\",\"exp\":1800003600}", "another component"},
        {"{" JWT_ISS ",\"aud\":{\"@\":1},\"sub\":\"#\",\"exp\":1800003600}", "another component"},
        {"{" JWT_ISS ",\"aud\":[\"@\",0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"sub\":\"#\"}",
         "more than 16"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"exp\":1800003600}", "sub is missing"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"@\",\"exp\":1800003600}", "another peer"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\"}", "exp is missing"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800000000}", "token expired at"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800000000.9}", "token expired at"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600,\"nbf\":1800000031}",
         "not valid before"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600,\"nbf\":\"0\"}",
         "nbf is not a number"},
        {"{" JWT_ISS ",\"aud\":\"@\",\"sub\":\"#\",\"exp\":1800003600,\"iat\":-4}",
         "iat is out of range"},
    };
    struct scene *s = *state;

    jwt_clause(s);
    refused(s, 0, "RequireJwt", "no ticket");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t j = 0; j < s->n_tickets; j++)
            mk_buf_done(&s->tickets[j]);
        s->n_tickets = 0;
        show_jwt_of(s, rows[i].payload);
        refused(s, 0, "RequireJwt", rows[i].why);
    }
}

static void test_jwt_refused_keys(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    jwt_clause(s);
    issue(s, &c, (struct forge){0});
    refused(s, 0, "RequireJwt", "shows no JWT");
    show_jwt_of(s, JWT_GOOD);
    s->clauses[0].u.require_jwt.key = MK_BYTES(s->stranger.peer.b, 32);
    refused(s, 0, "RequireJwt", "signature does not verify");
    s->clauses[0].u.require_jwt.key.n = 31;
    refused(s, 0, "RequireJwt", "is not valid for EdDSA");
    s->clauses[0].u.require_jwt.algorithm = MK_STR("HS256");
    refused(s, 0, "RequireJwt", "algorithm is not supported");
    s->clauses[0].u.require_jwt.algorithm = MK_STR("ES256");
    s->clauses[0].u.require_jwt.key = MK_BYTES(
        "\x03\x7f\xcd\xce\x27\x70\xf6\xc4\x5d\x41\x83\xcb\xee\x6f\xdb\x4b\x7b\x58\x07\x33\x35\x7b"
        "\xe9\xef\x13\xba\xcf\x6e\x3c\x7b\xd1\x54\x45",
        33);
    refused(s, 0, "RequireJwt", "alg is not ES256");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(test_jwt_admits),
        SCENE(test_jwt_refused),
        SCENE(test_jwt_refused_keys),
    };

    return cmocka_run_group_tests_name("gate_jwt", tests, NULL, NULL);
}
