/* envelope.c - see envelope.h, and spec/services.md, "Batches".
 *
 * Verifiers of the first release convict a log with an entry that lacks a signature of its own, or
 * that repeats a nonce. So an envelope has both, under a key that belongs to nobody. Its nonce
 * follows from the item's author and nonce: every verifier finds a replayed item without opening
 * anything. */
#include "chronicle/envelope.h"

#include "chronicle/log.h"

#include <mosaik/crypto.h>
#include <mosaik/values.h>
#include <string.h>

#define ENVELOPE_KIND "batched"
#define ENVELOPE_BATCH_TAG "chronicle.batch.v1"

#define CHRONICLE_BATCHED_TABLE(F, S)                           \
    F(S, chronicle_kind, kind)                                  \
    F(S, chronicle_payload, payload)                            \
    F(S, mk_peer, author)                                       \
    F(S, mk_u64, author_nonce)                                  \
    F(S, mk_u64, size)                                          \
    F(S, mk_u32, count)                                         \
    F(S, mk_u32, index)                                         \
    F(S, mk_blob, path) /* its hashes, from the leaf upwards */ \
    F(S, mk_b32, root)                                          \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(chronicle_batched, CHRONICLE_BATCHED_TABLE)
MK_STRUCT_DEFINE(chronicle_batched, "ChronicleBatched", CHRONICLE_BATCHED_TABLE)

_Static_assert((CHRONICLE_BATCH_MAX & (CHRONICLE_BATCH_MAX - 1)) == 0,
               "below a power of two of leaves, a tree has less than twice as many nodes");

/* --- the envelopes' key ----------------------------------------------------------------------- */

/* The base point B, whose secret scalar is 1. */
const struct mk_peer chronicle_envelope_author = {{0x58, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
                                                   0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
                                                   0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
                                                   0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66}};

/* With no secret to protect, r can be 1 as well. Then R = B and S = 1 + SHA-512(R, A, message),
 * which needs no operation on the curve (RFC 8032, 5.1.6). */
struct mk_signature chronicle_envelope_signature(struct mk_bytes message)
{
    const struct mk_peer *base = &chronicle_envelope_author;
    struct mk_signature signature;
    struct mk_buf input = {0};
    struct mk_scalar s;
    uint8_t hash[64];

    mk_buf_reserve(&input, 2 * sizeof base->b + message.n);
    mk_buf_put(&input, base->b, sizeof base->b);
    mk_buf_put(&input, base->b, sizeof base->b);
    mk_buf_put(&input, message.p, message.n);
    mk_sha512(hash, mk_buf_bytes(&input));
    mk_buf_done(&input);
    mk_scalar_reduce(&mk_ed25519, &s, MK_BYTES(hash, sizeof hash));
    mk_scalar_do(&mk_ed25519, &s, &s, '+', &(struct mk_scalar){{1}});
    memcpy(signature.b, base->b, sizeof base->b);
    mk_scalar_encode(&mk_ed25519, signature.b + sizeof base->b, &s);
    return signature;
}

uint64_t chronicle_envelope_nonce(const struct mk_peer *author, uint64_t nonce)
{
    const struct mk_id hash = chronicle_nonce_hash(author, nonce);

    return mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b, false});
}

/* --- the tree and its signature --------------------------------------------------------------- */

static struct mk_b32 envelope_leaf(const struct chronicle_item *item)
{
    const struct chronicle_draft d = {item->kind, item->coalition, .payload = item->payload,
                                      .author_nonce = item->author_nonce};
    struct mk_buf record = {0};
    struct mk_b32 leaf;

    chronicle_draft_record(&record, &d);
    leaf = tlog_leaf_hash(mk_buf_bytes(&record));
    mk_buf_done(&record);
    return leaf;
}

/* A level's odd node moves up as it is, which gives the tree of RFC 6962. It is copied, so a level
 * is no wider than that of the next power of two. */
void chronicle_tree_build(struct chronicle_tree *ret, struct chronicle_items items)
{
    for (ret->n = 0; ret->n < items.n; ret->n++)
        ret->nodes[ret->n] = envelope_leaf(&items.v[ret->n]);
    for (size_t width = items.n; width > 1; width = (width + 1) / 2) {
        const struct mk_b32 *level = &ret->nodes[ret->n - width];

        for (size_t i = 0; i < width; i += 2)
            ret->nodes[ret->n++] =
                i + 1 < width ? tlog_node_hash(&level[i], &level[i + 1]) : level[i];
    }
}

static void envelope_path(struct tlog_path *ret, const struct chronicle_tree *tree, size_t width,
                          size_t index)
{
    ret->n = 0;
    for (const struct mk_b32 *level = tree->nodes; width > 1; index /= 2) {
        if ((index ^ 1) < width)
            ret->v[ret->n++] = level[index ^ 1];
        level += width;
        width = (width + 1) / 2;
    }
}

/** What all envelopes of a batch share. */
static struct chronicle_batched envelope_shared(const struct chronicle_batch *b,
                                                const struct chronicle_tree *tree)
{
    return (struct chronicle_batched){.author = b->author,
                                      .size = b->size,
                                      .count = (uint32_t)b->items.n,
                                      .root = tree->nodes[tree->n - 1],
                                      .signature = b->signature};
}

static void envelope_message(struct mk_buf *out, const struct chronicle_batched *x,
                             const struct mk_id *module)
{
    mk_buf_put_str(out, ENVELOPE_BATCH_TAG);
    mk_buf_put(out, module->b, sizeof module->b);
    mk_buf_put_u64le(out, x->size);
    mk_buf_put_u64le(out, x->count);
    mk_buf_put(out, x->root.b, sizeof x->root.b);
}

static bool envelope_is_signed(const struct chronicle_batched *x, const struct mk_id *module)
{
    struct mk_buf message = {0};
    int rv;

    envelope_message(&message, x, module);
    rv = mk_verify(&x->author, mk_buf_bytes(&message), &x->signature);
    mk_buf_done(&message);
    return rv == 0;
}

void chronicle_batch_sign(struct chronicle_batch *io, const struct chronicle_tree *tree,
                          const struct mk_id *module, const struct mk_key *key)
{
    const struct chronicle_batched x = envelope_shared(io, tree);
    struct mk_buf message = {0};

    io->author = key->peer;
    envelope_message(&message, &x, module);
    mk_sign(key, mk_buf_bytes(&message), &io->signature);
    mk_buf_done(&message);
}

bool chronicle_batch_is_signed(const struct chronicle_batch *b, const struct chronicle_tree *tree,
                               const struct mk_id *module)
{
    const struct chronicle_batched x = envelope_shared(b, tree);

    return envelope_is_signed(&x, module);
}

/* --- making and opening ----------------------------------------------------------------------- */

struct chronicle_draft chronicle_envelope_of(const struct chronicle_batch *b,
                                             const struct chronicle_tree *tree, size_t index,
                                             const struct mk_id *module, struct mk_arena *a)
{
    const struct chronicle_item *item = &b->items.v[index];
    struct chronicle_draft d = {{chronicle_kind_Other, .u.other = {MK_STR(ENVELOPE_KIND)}},
                                item->coalition,
                                item->tick,
                                .author = chronicle_envelope_author,
                                .author_nonce =
                                    chronicle_envelope_nonce(&b->author, item->author_nonce)};
    struct chronicle_batched x = envelope_shared(b, tree);
    struct mk_buf message = {0};
    struct tlog_path path;

    envelope_path(&path, tree, b->items.n, index);
    x.kind = item->kind;
    x.payload = item->payload;
    x.author_nonce = item->author_nonce;
    x.index = (uint32_t)index;
    x.path = MK_BYTES(path.v, path.n * sizeof *path.v);
    d.payload = mk_encode_in(a, &chronicle_batched_type, &x);
    chronicle_draft_message(&message, &d, module);
    d.author_signature = chronicle_envelope_signature(mk_buf_bytes(&message));
    mk_buf_done(&message);
    return d;
}

static bool envelope_includes(const struct chronicle_batched *x, const struct mk_id *coalition)
{
    const struct chronicle_item item = {x->kind, *coalition, .payload = x->payload,
                                        .author_nonce = x->author_nonce};
    const struct mk_b32 leaf = envelope_leaf(&item);
    struct tlog_path path;

    if (x->path.n > sizeof path.v || x->path.n % sizeof *path.v != 0 ||
        chronicle_item_check(&item, NULL) != 0)
        return false;
    path.n = x->path.n / sizeof *path.v;
    if (path.n > 0)
        memcpy(path.v, x->path.p, x->path.n);
    return tlog_includes(&(struct tlog_subtree){0, x->count, x->root}, x->index, &leaf, &path);
}

static bool envelope_decode(struct chronicle_batched *ret, const struct chronicle_entry *e)
{
    return mk_peer_eq(&e->author, &chronicle_envelope_author) &&
           e->kind.tag == chronicle_kind_Other && mk_str_is(e->kind.u.other.tag, ENVELOPE_KIND) &&
           mk_decode(ret, &chronicle_batched_type, e->payload, NULL, NULL) == 0;
}

struct mk_peer chronicle_entry_named_author(const struct chronicle_entry *e)
{
    struct chronicle_batched x;

    return envelope_decode(&x, e) ? x.author : e->author;
}

/* At revision 0 anybody may append under the envelopes' key, so one that does not open convicts
 * nobody. */
bool chronicle_entry_unbatch(struct chronicle_entry *io, const struct mk_id *module)
{
    struct chronicle_batched x;

    if (!envelope_decode(&x, io) ||
        io->author_nonce != chronicle_envelope_nonce(&x.author, x.author_nonce) ||
        !envelope_includes(&x, &io->coalition) || !envelope_is_signed(&x, module))
        return false;
    io->kind = x.kind;
    io->payload = x.payload;
    io->author = x.author;
    io->author_nonce = x.author_nonce;
    io->author_signature = x.signature;
    return true;
}
