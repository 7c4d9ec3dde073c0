/* envelope.c - see envelope.h. */
#include "gateway/data/envelope.h"

#include <internal/box.h>
#include <mosaik/base64.h>
#include <mosaik/values.h>

#define FILE_NOTICE_BYTES (sizeof DOOR_FILE_NOTICE - 1)
#define FILE_HEADER_BYTES (FILE_NOTICE_BYTES + sizeof(struct mk_id))

MK_STRUCT_DEFINE(door_file_key, "FileKey", DOOR_FILE_KEY_TABLE)
MK_SEQ_DEFINE(door_file_keys, door_file_key, WORKSPACE_ATTACHMENTS_MAX, 0)
MK_STRUCT_DEFINE(door_envelope, "Envelope", DOOR_ENVELOPE_TABLE)

static struct mk_id envelope_derive(const char *tag, const struct mk_key *author,
                                    const struct mk_id *salt, struct mk_bytes plain)
{
    const struct mk_bytes parts[] = {
        {author->secret, sizeof author->secret}, MK_ID_BYTES(salt), plain};

    return mk_tagged(tag, parts, MK_COUNT(parts));
}

/* --- messages --------------------------------------------------------------------------------- */

bool door_body_is_private(struct mk_bytes body)
{
    struct mk_str text = mk_bytes_str(body);

    return mk_str_skip(&text, DOOR_ENVELOPE_NOTICE);
}

bool door_envelope_encrypt(struct mk_bytes *ret_body, const struct door_envelope *e,
                           const struct mk_key *author, const struct mk_id *salt,
                           struct mk_arena *a)
{
    const struct mk_bytes plain = mk_encode_in(a, &door_envelope_type, e);
    const struct mk_id nonce = envelope_derive("private-message-nonce", author, salt, plain);
    struct mk_buf body = {0};
    struct mk_bytes box;

    if (mk_peer_box(&box, author, &e->to, nonce.b, plain, a) != 0)
        return false;
    mk_buf_put_str(&body, DOOR_ENVELOPE_NOTICE);
    mk_base64url_put(&body, box);
    *ret_body = mk_arena_bytes(a, mk_buf_bytes(&body));
    mk_buf_done(&body);
    return true;
}

bool door_envelope_decrypt(struct door_envelope *ret, const struct workspace_letter *message,
                           const struct mk_id *deployment, const struct mk_key *own,
                           struct mk_arena *a)
{
    const bool is_author = mk_peer_eq(&message->author, &own->peer);
    struct mk_str text = mk_bytes_str(message->act.body);
    struct mk_buf box = {0};
    struct mk_bytes plain;
    bool opened;

    if (!message->to.some || !(is_author || mk_peer_eq(&message->to.v, &own->peer)) ||
        !mk_str_skip(&text, DOOR_ENVELOPE_NOTICE))
        return false;
    opened = mk_base64url_get(&box, text) == 0 &&
             mk_peer_box_open(&plain, own, is_author ? &message->to.v : &message->author,
                              mk_buf_bytes(&box), a) == 0;
    mk_buf_done(&box);
    return opened && mk_decode(ret, &door_envelope_type, plain, a, NULL) == 0 &&
           mk_id_eq(&ret->deployment, deployment) && mk_peer_eq(&ret->author, &message->author) &&
           mk_peer_eq(&ret->to, &message->to.v) && ret->sent_ms == message->sent_ms;
}

/* --- files ------------------------------------------------------------------------------------ */

/* Poly1305 alone would let an author make one file that two keys decrypt differently. */
static struct mk_id envelope_commitment(const struct door_file_key *k)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(&k->key), mk_str_bytes(k->name)};

    return mk_tagged("private-file-commitment", parts, MK_COUNT(parts));
}

bool door_file_is_private(struct mk_bytes file)
{
    struct mk_str text = mk_bytes_str(file);

    return file.n >= FILE_HEADER_BYTES && mk_str_skip(&text, DOOR_FILE_NOTICE);
}

struct door_file_key door_file_encrypt(struct mk_buf *io, struct mk_str name,
                                       const struct mk_key *author, const struct mk_id *salt)
{
    struct door_file_key k = {
        .key = envelope_derive("private-file-key", author, salt, mk_buf_bytes(io)), .name = name};
    const struct mk_id commitment = envelope_commitment(&k);
    struct mk_buf file = {0};

    mk_buf_put_str(&file, DOOR_FILE_NOTICE);
    mk_buf_put(&file, &commitment, sizeof commitment);
    mk_seal(&file, k.key.b, (struct mk_bytes){0}, mk_buf_bytes(io));
    mk_buf_done(io);
    *io = file;
    k.artifact = mk_hash(mk_buf_bytes(io));
    return k;
}

bool door_file_key_fits(const struct door_file_key *k, struct mk_bytes file)
{
    const struct mk_id commitment = envelope_commitment(k);

    return door_file_is_private(file) &&
           mk_bytes_eq(MK_BYTES(file.p + FILE_NOTICE_BYTES, sizeof commitment),
                       MK_ID_BYTES(&commitment));
}

bool door_file_decrypt(struct mk_buf *out, const struct door_file_key *k, struct mk_bytes file)
{
    return door_file_key_fits(k, file) &&
           mk_unseal(out, k->key.b, (struct mk_bytes){0},
                     MK_BYTES(file.p + FILE_HEADER_BYTES, file.n - FILE_HEADER_BYTES)) == 0;
}
