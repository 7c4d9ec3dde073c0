/* page_token.c - see mosaik/page.h. A token is hex(u64le expiry || 24 bytes of HMAC-SHA-256). */
#include <mosaik/crypto.h>
#include <mosaik/member.h>
#include <mosaik/page.h>

#include <string.h>

struct token {
    uint8_t expiry[8];
    uint8_t mac[24];
};
_Static_assert(2 * sizeof(struct token) + 1 == MK_PAGE_TOKEN_TEXT, "two digits a byte");

static void token_sign(struct token *t, const struct mk_key *key)
{
    uint8_t secret[32], mac[32];

    mk_key_secret(key, "mosaik.page-token", 0, secret);
    mk_hmac_sha256(mac, MK_BYTES(secret, sizeof secret), MK_BYTES(t->expiry, sizeof t->expiry));
    memcpy(t->mac, mac, sizeof t->mac);
    mk_wipe(secret, sizeof secret);
    mk_wipe(mac, sizeof mac);
}

char *mk_page_token(const struct mk_key *key, uint64_t expires_s, char out[MK_PAGE_TOKEN_TEXT])
{
    struct token t;

    for (unsigned i = 0; i < sizeof t.expiry; i++)
        t.expiry[i] = (uint8_t)(expires_s >> 8 * i);
    token_sign(&t, key);
    mk_hex(out, &t, sizeof t);
    mk_wipe(&t, sizeof t);
    return out;
}

int mk_page_token_check(const struct mk_key *key, struct mk_str token, uint64_t now_s)
{
    struct token shown, expected;
    struct mk_reader expiry = {shown.expiry, sizeof shown.expiry, false};
    int rv = 0;

    if (mk_unhex(&shown, sizeof shown, token.p, token.n) != 0)
        return MK_EMALFORMED;
    expected = shown;
    token_sign(&expected, key);
    if (!mk_secret_eq(shown.mac, expected.mac, sizeof shown.mac))
        rv = MK_ESIGNATURE;
    else if (mk_read_u64le(&expiry) <= now_s)
        rv = MK_ESTALE;
    mk_wipe(&shown, sizeof shown);
    mk_wipe(&expected, sizeof expected);
    return rv;
}
