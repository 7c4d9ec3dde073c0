/* prompt.c - see prompt.h. */
#include "broker/prompt.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"

#include <string.h>

#define MAGIC "prompt01"
#define MAGIC_LEN (sizeof MAGIC - 1)
#define ANSWER_TAG "broker.answer.v1"
#define LENGTH_LEN 2u      /* before a padded text */
#define FRAMING_LEN 6u     /* the lengths of tx, keys and body, and the absent refund address */
#define ANSWERS_MAX 65000u /* bytes of a full slot's answers, which must fit into evidence */
#define ANSWER_MORE 118u   /* that each of them has besides its text */

MK_SEQ_DEFINE(broker_keys, mk_b48, BROKER_WORKERS_MAX, 0)
MK_STRUCT_DEFINE(broker_prompt, "Prompt", BROKER_PROMPT_TABLE)

/* What a digest's key signs. */
struct claim {
    uint8_t tag[sizeof ANSWER_TAG - 1];
    struct mk_id request;
    struct mk_peer worker;
};

size_t broker_prompt_room(size_t payload, size_t workers)
{
    size_t more = LATTICE_SEAL_MORE + LATTICE_PAD_MORE + FRAMING_LEN + MAGIC_LEN +
                  sizeof(struct broker_coupon) + sizeof(struct mk_b32) +
                  workers * sizeof(struct mk_b48) + MK_SEAL_MORE + LENGTH_LEN;

    return payload > more ? payload - more : 0;
}

size_t broker_answer_room(size_t places)
{
    return ANSWERS_MAX / places - ANSWER_MORE;
}

struct mk_str broker_text_of(const struct mk_buf *b)
{
    return (struct mk_str){b->n > 0 ? (const char *)b->p : "", b->n};
}

int broker_text_check(struct mk_str text, size_t room, struct mk_fault *reterr)
{
    if (text.n > room)
        return mk_fault(reterr, MK_EINVALID, "text: it has %zu bytes, and %zu fit", text.n, room);
    if (text.n > 0 && (!mk_utf8_valid(text.p, text.n) || memchr(text.p, 0, text.n) != NULL))
        return mk_fault(reterr, MK_EINVALID, "text: it must be UTF-8 without zero bytes");
    return 0;
}

/* --- padded texts, and their keys ------------------------------------------------------------- */

static void prompt_seal_text(struct mk_buf *out, struct mk_id key, struct mk_str text, size_t room)
{
    struct mk_buf padded = {0};

    mk_buf_reserve(&padded, LENGTH_LEN + room);
    mk_buf_put(&padded, THRESHOLD_U16(text.n).p, LENGTH_LEN);
    mk_buf_put(&padded, text.p, text.n);
    memset(mk_buf_grow(&padded, room - text.n), 0, room - text.n);
    mk_seal(out, key.b, MK_BYTES(NULL, 0), mk_buf_bytes(&padded));
    mk_buf_wipe(&padded);
    mk_wipe(&key, sizeof key);
}

static int prompt_open_text(struct mk_buf *ret, struct mk_id key, struct mk_bytes sealed)
{
    bool opened = mk_unseal(ret, key.b, MK_BYTES(NULL, 0), sealed) == 0 && ret->n >= LENGTH_LEN;
    size_t length = opened ? ret->p[0] | (size_t)ret->p[1] << 8 : 0;

    mk_wipe(&key, sizeof key);
    if (!opened || LENGTH_LEN + length > ret->n) {
        mk_buf_wipe(ret);
        return MK_ESIGNATURE;
    }
    mk_buf_drop_front(ret, LENGTH_LEN);
    ret->n = length;
    return 0;
}

static struct mk_id prompt_channel_key(const struct broker_channel *c, const char *tag,
                                       const uint8_t last[32])
{
    return mk_tagged(
        tag, THRESHOLD_PARTS(MK_ID_BYTES(&c->shared), MK_ID_BYTES(&c->e), MK_BYTES(last, 32)));
}

static struct mk_id prompt_body_key(const struct mk_id *k)
{
    return mk_tagged("broker-body", THRESHOLD_PARTS(MK_ID_BYTES(k)));
}

/* --- prompts ---------------------------------------------------------------------------------- */

int broker_prompt_seal(const struct broker_content *c, struct mk_buf *ret_tx,
                       struct broker_channel *ret_channels, struct mk_str text,
                       const struct broker_coupon *coupon, const struct broker_secrets *secrets,
                       struct mk_fault *reterr)
{
    struct broker_prompt p = {coupon->seed, coupon->word};
    struct mk_buf keys = {0}, body = {0};
    const size_t start = ret_tx->n;
    struct mk_id key;

    if (broker_text_check(text, c->prompt_bytes, reterr) != 0)
        return MK_EINVALID;
    mk_x25519(p.e.b, secrets->e.b, NULL);
    for (size_t i = 0; i < c->workers.n; i++) {
        /* The content's check has refused keys of small order. */
        ret_channels[i] = (struct broker_channel){.k = secrets->k, .e = p.e};
        mk_x25519(ret_channels[i].shared.b, secrets->e.b, c->workers.v[i].dh.b);
        key = prompt_channel_key(&ret_channels[i], "broker-key", c->workers.v[i].dh.b);
        mk_seal(&keys, key.b, MK_BYTES(NULL, 0), MK_ID_BYTES(&secrets->k));
    }
    prompt_seal_text(&body, prompt_body_key(&secrets->k), text, c->prompt_bytes);
    p.keys = (struct broker_keys){(const struct mk_b48 *)keys.p, c->workers.n};
    p.body = mk_buf_bytes(&body);
    mk_buf_put_str(ret_tx, MAGIC);
    mk_encode(ret_tx, &broker_prompt_type, &p);
    for (size_t i = 0; i < c->workers.n; i++)
        ret_channels[i].request = mk_hash(MK_BYTES(ret_tx->p + start, ret_tx->n - start));
    mk_wipe(&key, sizeof key);
    mk_buf_done(&keys);
    mk_buf_done(&body);
    return 0;
}

int broker_prompt_decode(const struct broker_content *c, struct broker_prompt *ret,
                         struct mk_bytes tx, struct mk_arena *arena)
{
    if (tx.n < MAGIC_LEN || memcmp(tx.p, MAGIC, MAGIC_LEN) != 0)
        return MK_ENOTFOUND;
    if (mk_decode(ret, &broker_prompt_type, MK_BYTES(tx.p + MAGIC_LEN, tx.n - MAGIC_LEN), arena,
                  NULL) != 0 ||
        ret->keys.n != c->workers.n || ret->body.n != LENGTH_LEN + c->prompt_bytes + MK_SEAL_MORE)
        return MK_EMALFORMED;
    return 0;
}

int broker_prompt_open(const struct broker_prompt *p, struct mk_buf *ret_text,
                       struct broker_channel *ret_channel, size_t worker, const uint8_t secret[32])
{
    struct mk_buf k = {0};
    struct mk_b32 dh;
    struct mk_id key;
    int rv;

    ret_channel->e = p->e;
    if (mk_x25519(ret_channel->shared.b, secret, p->e.b) != 0)
        return MK_ESIGNATURE;
    mk_x25519(dh.b, secret, NULL);
    key = prompt_channel_key(ret_channel, "broker-key", dh.b);
    rv = mk_unseal(&k, key.b, MK_BYTES(NULL, 0),
                   MK_BYTES(p->keys.v[worker].b, sizeof(struct mk_b48)));
    if (rv == 0) {
        memcpy(&ret_channel->k, k.p, sizeof ret_channel->k);
        rv = prompt_open_text(ret_text, prompt_body_key(&ret_channel->k), p->body);
    }
    mk_wipe(&key, sizeof key);
    mk_buf_wipe(&k);
    return rv;
}

/* --- answers ---------------------------------------------------------------------------------- */

struct mk_id broker_digest_seed(const struct broker_channel *c, struct mk_str text)
{
    return mk_tagged("broker-digest", THRESHOLD_PARTS(MK_ID_BYTES(&c->k), mk_str_bytes(text)));
}

static void prompt_digest_key(const struct broker_channel *c, struct mk_key *ret,
                              struct mk_str text)
{
    struct mk_id seed = broker_digest_seed(c, text);

    mk_key_from_seed(ret, seed.b);
    mk_wipe(&seed, sizeof seed);
}

static struct claim prompt_claim(const struct mk_id *request, const struct mk_peer *worker)
{
    struct claim claim = {.request = *request, .worker = *worker};

    memcpy(claim.tag, ANSWER_TAG, sizeof claim.tag);
    return claim;
}

void broker_answer_seal(const struct broker_channel *c, struct voice_said *io, struct mk_str text,
                        size_t room, const struct mk_peer *worker, struct mk_arena *arena)
{
    const struct claim claim = prompt_claim(&c->request, worker);
    struct mk_buf sealed = {0};
    struct mk_key key;

    prompt_digest_key(c, &key, text);
    io->digest = key.peer;
    mk_sign(&key, MK_BYTES(&claim, sizeof claim), &io->signature);
    prompt_seal_text(&sealed, prompt_channel_key(c, "broker-answer", io->digest.b), text, room);
    io->sealed = mk_arena_keep_bytes(arena, &sealed);
    mk_key_done(&key);
}

bool broker_answer_verify(const struct voice_said *said, const struct mk_id *request,
                          const struct mk_peer *worker)
{
    const struct claim claim = prompt_claim(request, worker);

    return mk_verify(&said->digest, MK_BYTES(&claim, sizeof claim), &said->signature) == 0;
}

int broker_answer_open(const struct broker_channel *c, struct mk_buf *ret_text,
                       const struct voice_said *said)
{
    int rv = prompt_open_text(ret_text, prompt_channel_key(c, "broker-answer", said->digest.b),
                              said->sealed);
    struct mk_key key;

    if (rv != 0)
        return rv;
    prompt_digest_key(c, &key, broker_text_of(ret_text));
    if (!mk_peer_eq(&key.peer, &said->digest) ||
        broker_text_check(broker_text_of(ret_text), SIZE_MAX, NULL) != 0) {
        mk_buf_wipe(ret_text);
        rv = MK_ESIGNATURE;
    }
    mk_key_done(&key);
    return rv;
}
