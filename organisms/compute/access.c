/* access.c - sealed letters and receipts (access.h). */
#include "compute/access.h"
#include "compute/item.h"

#include <mosaik/crypto.h>
#include <mosaik/world.h>
#include <string.h>

#define ACCESS_KEY 32u
#define ACCESS_PLAIN (COMPUTE_ITEM_SIZE - ACCESS_KEY - MK_SEAL_MORE)
#define ACCESS_LENGTH 2u /* bytes before the encoding; zeros follow it */
#define ACCESS_LETTER "bridge-letter"
#define ACCESS_RECEIPT "bridge-receipt"

MK_STRUCT_DEFINE(compute_letter, "Letter", COMPUTE_LETTER_TABLE)
MK_STRUCT_DEFINE(compute_receipt, "SshAccessReceipt", COMPUTE_RECEIPT_TABLE)

struct mk_id compute_secret(const struct mk_id *secret, const char *what, struct mk_bytes x)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(secret), MK_BYTES(what, strlen(what)), x};

    return mk_tagged("bridge-key", parts, 3);
}

void compute_grant_key(struct mk_key *ret, const struct mk_id *secret, const char *what,
                       const struct mk_id *grant)
{
    struct mk_id seed = compute_secret(secret, what, MK_ID_BYTES(grant));

    mk_key_from_seed(ret, seed.b);
    mk_wipe(&seed, sizeof seed);
}

/* Turns the shared secret into the item's key. */
static void access_derive(struct mk_id *io, const char *tag, const uint8_t *from, const uint8_t *to)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(io), {from, ACCESS_KEY}, {to, ACCESS_KEY}};

    *io = mk_tagged(tag, parts, 3);
}

static int access_seal(struct mk_buf *out, const char *tag, struct mk_bytes text, const uint8_t *to,
                       const uint8_t *ephemeral)
{
    uint8_t plain[ACCESS_PLAIN] = {(uint8_t)text.n, (uint8_t)(text.n >> 8)}, from[ACCESS_KEY];
    struct mk_id key;

    if (text.n > sizeof plain - ACCESS_LENGTH)
        return MK_ELIMIT;
    if (mk_x25519(key.b, ephemeral, to) != 0)
        return MK_EREFUSED;
    memcpy(plain + ACCESS_LENGTH, text.p, text.n);
    mk_x25519(from, ephemeral, NULL);
    access_derive(&key, tag, from, to);
    mk_buf_put(out, from, sizeof from);
    mk_seal(out, key.b, MK_BYTES("", 0), MK_BYTES(plain, sizeof plain));
    mk_wipe(&key, sizeof key);
    return 0;
}

/* The encoding in an item; empty if it does not open. */
static struct mk_bytes access_open(const char *tag, struct mk_bytes item, const uint8_t *secret,
                                   const uint8_t *to, struct mk_arena *a)
{
    static const uint8_t zeros[ACCESS_PLAIN - ACCESS_LENGTH];
    struct mk_bytes text = {zeros, 0};
    struct mk_buf plain = {0};
    struct mk_id key;

    if (item.n != COMPUTE_ITEM_SIZE || mk_x25519(key.b, secret, item.p) != 0)
        return text;
    access_derive(&key, tag, item.p, to);
    if (mk_unseal(&plain, key.b, MK_BYTES("", 0),
                  MK_BYTES(item.p + ACCESS_KEY, item.n - ACCESS_KEY)) == 0) {
        size_t n = plain.p[0] | (size_t)plain.p[1] << 8;

        if (n <= sizeof zeros && memcmp(plain.p + ACCESS_LENGTH + n, zeros, sizeof zeros - n) == 0)
            text = MK_BYTES(mk_arena_copy(a, plain.p + ACCESS_LENGTH, n), n);
    }
    mk_wipe(&key, sizeof key);
    mk_buf_done(&plain);
    return text;
}

int compute_letter_seal(struct mk_buf *out, const struct compute_letter *l, const uint8_t to[32],
                        const uint8_t ephemeral[32])
{
    struct mk_buf text = {0};
    int rv;

    mk_encode(&text, &compute_letter_type, l);
    rv = access_seal(out, ACCESS_LETTER, mk_buf_bytes(&text), to, ephemeral);
    mk_buf_done(&text);
    return rv;
}

int compute_letter_seal_afresh(struct mk_buf *out, const struct compute_letter *l,
                               const struct mk_id *to, struct mk_env *e)
{
    uint8_t ephemeral[ACCESS_KEY];
    int rv;

    mk_entropy(e, ephemeral, sizeof ephemeral);
    rv = compute_letter_seal(out, l, to->b, ephemeral);
    mk_wipe(ephemeral, sizeof ephemeral);
    return rv;
}

int compute_item_seal(struct mk_buf *out, const struct mk_type *type, const void *value,
                      const uint8_t to[32], const struct mk_id *secret)
{
    struct mk_id context[2], ephemeral;
    struct mk_buf text = {0};
    int rv;

    mk_encode(&text, type, value);
    context[0] = mk_hash(mk_buf_bytes(&text));
    memcpy(&context[1], to, ACCESS_KEY);
    ephemeral = compute_secret(secret, "seal", MK_BYTES(context, sizeof context));
    rv = access_seal(out, ACCESS_RECEIPT, mk_buf_bytes(&text), to, ephemeral.b);
    mk_wipe(&ephemeral, sizeof ephemeral);
    mk_buf_done(&text);
    return rv;
}

int compute_receipt_seal(struct mk_buf *out, const struct compute_receipt *r, const uint8_t to[32],
                         const struct mk_id *secret)
{
    return compute_item_seal(out, &compute_receipt_type, r, to, secret);
}

int compute_letter_open(struct compute_letter *ret, struct mk_bytes item, const uint8_t secret[32],
                        struct mk_arena *a)
{
    uint8_t to[ACCESS_KEY];

    mk_x25519(to, secret, NULL);
    return compute_letter_open_with(ret, item, secret, to, a);
}

int compute_letter_open_with(struct compute_letter *ret, struct mk_bytes item,
                             const uint8_t secret[32], const uint8_t to[32], struct mk_arena *a)
{
    struct mk_bytes text = access_open(ACCESS_LETTER, item, secret, to, a);

    return mk_decode(ret, &compute_letter_type, text, a, NULL) == 0 ? 0 : MK_EMALFORMED;
}

int compute_item_open(void *ret, const struct mk_type *type, struct mk_bytes item,
                      const uint8_t secret[32], struct mk_arena *a)
{
    uint8_t to[ACCESS_KEY];
    struct mk_bytes text;

    mk_x25519(to, secret, NULL);
    text = access_open(ACCESS_RECEIPT, item, secret, to, a);
    return mk_decode(ret, type, text, a, NULL) == 0 ? 0 : MK_EMALFORMED;
}

int compute_receipt_open(struct compute_receipt *ret, struct mk_bytes item,
                         const uint8_t secret[32], struct mk_arena *a)
{
    return compute_item_open(ret, &compute_receipt_type, item, secret, a);
}

int compute_letter_check(const struct compute_letter *l, const struct compute_grant *g,
                         const struct compute_request *r, const struct mk_id *module_id,
                         uint32_t unit_ms, struct mk_fault *reterr)
{
    const struct compute_submit submit = {*r, {l->content, l->acl_fp}};

    if (!mk_id_eq(&g->request_id, &l->grant) ||
        mk_verify_value(&compute_letter_type, l, COMPUTE_LETTER_TAG, module_id,
                        &r->requester_key) != 0)
        return mk_fault(reterr, MK_EREFUSED, "letter: not its requester");
    if (l->from.some && !compute_is_url(l->from.v))
        return mk_fault(reterr, MK_EREFUSED, "from: not an http(s) URL");
    return compute_grant_check(g, &submit, module_id, unit_ms, reterr);
}

int compute_receipt_issue(struct mk_buf *out, const struct compute_issuer *by,
                          const struct compute_login *l, const struct mk_b32 *reply)
{
    struct compute_receipt r = {l->grant, l->number,      by->host,
                                by->port, MK_STR("root"), .valid_to_ms = l->valid_to_ms};
    struct mk_buf certificate = {0};
    struct mk_key host;
    int rv;

    compute_grant_key(&host, by->secret, "host", &l->grant);
    memcpy(&r.host_key, &host.peer, sizeof r.host_key);
    mk_key_done(&host);
    compute_ssh_certificate(&certificate, l, by->secret);
    r.certificate = mk_buf_bytes(&certificate);
    mk_sign_value(&compute_receipt_type, &r, COMPUTE_RECEIPT_TAG, by->module_id, by->key);
    rv = compute_receipt_seal(out, &r, reply->b, by->secret);
    mk_buf_done(&certificate);
    return rv;
}

int compute_receipt_check(const struct compute_receipt *r, const struct mk_id *grant,
                          const struct mk_peer *operator_, const struct mk_id *module_id,
                          struct mk_fault *reterr)
{
    if (!mk_id_eq(&r->grant, grant) ||
        mk_verify_value(&compute_receipt_type, r, COMPUTE_RECEIPT_TAG, module_id, operator_) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "signature: the provider did not sign this receipt for this grant");
    if (!compute_is_plain(r->host, ".-:") || !compute_is_plain(r->user, ".-_"))
        return mk_fault(reterr, MK_EREFUSED, "receipt: its host or user is malformed");
    return 0;
}

struct mk_id compute_machine_binding(const struct mk_id *grant, const struct mk_id *image,
                                     const uint8_t host_key[32])
{
    const struct mk_bytes parts[] = {
        MK_ID_BYTES(grant), MK_ID_BYTES(image), {host_key, ACCESS_KEY}};

    return mk_tagged("compute-machine", parts, 3);
}

void compute_machine_report_data(uint8_t ret[64], const struct mk_id *binding,
                                 const struct mk_id *nonce)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(binding), MK_ID_BYTES(nonce)};
    const struct mk_id halves[2] = {mk_tagged("compute-quote", parts, 2)};

    memcpy(ret, halves, sizeof halves);
}
