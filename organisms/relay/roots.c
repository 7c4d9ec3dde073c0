/* roots.c - see roots.h. */
#include "relay/roots.h"
#include "chains/ssz.h"
#include "relay/schema.h"

#include <string.h>

#define CHUNK sizeof(struct mk_id)
#define CHUNK_BITS 256u
#define LIMIT_MAX ((uint64_t)1 << 40)

/** The root of a list of n items, of which `per_chunk` share a chunk. */
static struct mk_id roots_list(struct relay_hasher *h, const struct relay_field *f,
                               struct mk_bytes chunks, uint64_t n, uint64_t per_chunk)
{
    const uint64_t limit = relay_field_limit(h, f);

    relay_expect(h, n <= limit && limit <= LIMIT_MAX, f->name, "it is too long");
    if (h->failed)
        return MK_ZERO_ID;
    return SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(chunks, (limit + per_chunk - 1) / per_chunk),
                                signer_ssz_number(n));
}

static struct mk_id roots_bytes(struct relay_hasher *h, const struct relay_field *f,
                                const json_t *j, struct mk_buf *b)
{
    unsigned last = 7;

    relay_expect(h, evm_json_get_data(b, j) == 0 && (f->size == 0 || b->n == f->size), f->name,
                 "expected hex digits of its length");
    if (f->kind == FIELD_BYTES)
        return signer_ssz_merkleize(mk_buf_bytes(b), 0);
    if (f->kind == FIELD_BYTE_LIST)
        return roots_list(h, f, mk_buf_bytes(b), b->n, CHUNK);
    /* The highest bit that is set marks the end. */
    relay_expect(h, b->n > 0 && b->p[b->n - 1] != 0, f->name, "it lacks the bit that ends it");
    if (h->failed)
        return MK_ZERO_ID;
    while (b->p[b->n - 1] >> last == 0)
        last--;
    b->p[b->n - 1] ^= (uint8_t)(1u << last);
    return roots_list(h, f, MK_BYTES(b->p, b->n - (last == 0)), 8 * (b->n - 1) + last, CHUNK_BITS);
}

static struct mk_id roots_number(struct relay_hasher *h, const struct relay_field *f,
                                 const json_t *j)
{
    struct mk_id chunk = MK_ZERO_ID;
    mk_u128_d number = 0;

    relay_expect(
        h, evm_json_get_decimal(&number, j) == 0 && (f->kind == FIELD_U256 || number <= UINT64_MAX),
        f->name, "expected a number as decimal text");
    for (size_t i = 0; i < sizeof number; i++)
        chunk.b[i] = (uint8_t)(number >> 8 * i);
    return chunk;
}

static struct mk_id roots_of(struct relay_hasher *h, const struct relay_field *f, const json_t *j);

static struct mk_id roots_field(struct relay_hasher *h, const struct relay_field *f,
                                const json_t *object)
{
    return roots_of(h, f, json_object_get(object, f->name));
}

static struct mk_id roots_items(struct relay_hasher *h, const struct relay_field *f,
                                const json_t *j, struct mk_buf *b)
{
    const size_t n = json_array_size(j),
                 width = f->of->kind == FIELD_U64 ? sizeof(uint64_t) : CHUNK;

    relay_expect(h, json_is_array(j) && (f->kind == FIELD_LIST || n == f->size), f->name,
                 "expected a list of its length");
    for (size_t i = 0; i < n && !h->failed; i++) {
        const struct mk_id root = roots_of(h, f->of, json_array_get(j, i));

        mk_buf_put(b, root.b, width);
    }
    return f->kind == FIELD_LIST ? roots_list(h, f, mk_buf_bytes(b), n, CHUNK / width)
                                 : signer_ssz_merkleize(mk_buf_bytes(b), 0);
}

static struct mk_id roots_of(struct relay_hasher *h, const struct relay_field *f, const json_t *j)
{
    struct mk_id root = MK_ZERO_ID;
    struct mk_buf b = {0};

    switch (f->kind) {
    case FIELD_U64:
    case FIELD_U256:
        return roots_number(h, f, j);
    case FIELD_BYTES:
    case FIELD_BYTE_LIST:
    case FIELD_BIT_LIST:
        root = roots_bytes(h, f, j, &b);
        break;
    case FIELD_LIST:
    case FIELD_VECTOR:
        root = roots_items(h, f, j, &b);
        break;
    case FIELD_CONTAINER:
        for (const struct relay_field *field = f->of; field->name != NULL; field++) {
            root = roots_field(h, field, j);
            mk_buf_put(&b, root.b, CHUNK);
        }
        root = signer_ssz_merkleize(mk_buf_bytes(&b), 0);
        break;
    }
    mk_buf_done(&b);
    return root;
}

struct mk_id relay_root(struct relay_hasher *h, enum relay_object what, const json_t *j)
{
    return roots_of(h, &relay_objects[what], j);
}

struct relay_body relay_body_roots(struct relay_hasher *h, const json_t *body)
{
    struct relay_body roots;

    for (size_t i = 0; i < RELAY_BODY_FIELDS; i++)
        roots.fields[i] = roots_field(h, &relay_body_fields[i], body);
    return roots;
}

bool relay_body_has(struct relay_hasher *h, const struct relay_body *body, const json_t *bid)
{
    static const unsigned places[] = {RELAY_BODY_PAYLOAD, RELAY_BODY_COMMITMENTS,
                                      RELAY_BODY_REQUESTS};
    bool same = true;

    for (size_t i = 0; i < MK_COUNT(places); i++) {
        const struct mk_id root = roots_field(h, &relay_objects[RELAY_BID].of[i], bid);

        same &= mk_id_eq(&root, &body->fields[places[i]]);
    }
    return same && !h->failed;
}

struct mk_id relay_domain(uint32_t domain, struct relay_fork fork, struct mk_id validators_root)
{
    const struct signer_b4 type = signer_domain_bytes(domain);
    const struct mk_id fork_data =
        SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(MK_ID_BYTES(&fork), 0), validators_root);
    struct mk_id out;

    memcpy(out.b, &type, sizeof type);
    memcpy(out.b + sizeof type, fork_data.b, sizeof out - sizeof type);
    return out;
}

struct mk_id relay_signing_root(struct mk_id object, uint32_t domain, struct relay_fork fork,
                                struct mk_id validators_root)
{
    return SIGNER_SSZ_CONTAINER(object, relay_domain(domain, fork, validators_root));
}

struct mk_id relay_body_root(const struct relay_body *body)
{
    return signer_ssz_merkleize(MK_BYTES(body, sizeof *body), 0);
}

struct mk_id relay_block_root(const struct relay_proposal *p)
{
    return SIGNER_SSZ_CONTAINER(signer_ssz_number(p->slot), signer_ssz_number(p->proposer_index),
                                signer_ssz_merkleize(MK_ID_BYTES(&p->parent_root), 0),
                                signer_ssz_merkleize(MK_ID_BYTES(&p->state_root), 0),
                                relay_body_root(&p->body));
}
