/* merkle.c - batch signing: one signature for many records of one author (wire.h).
 *
 * The author signs the root of a hash tree, and each record travels with its path. So each can be
 * checked, stored and held against its author without the others. mk_verify() remembers the root's
 * signature, so all but the first cost a few hashes. */
#include "signer/wire.h"

#include <mosaik/driver.h>
#include <string.h>

static struct mk_signature *merkle_signature(const struct mk_type *type, const void *record)
{
    return (struct mk_signature *)((const char *)record + type->fields[type->n_fields - 1].offset);
}

static struct mk_id merkle_leaf(const struct signer_kind *kind, const void *record)
{
    struct mk_buf text = {0};
    struct mk_id leaf;

    signer_unsigned(&text, kind->type, record);
    leaf = mk_tagged("signer-leaf",
                     THRESHOLD_PARTS(MK_BYTES(kind->tag, strlen(kind->tag)), mk_buf_bytes(&text)));
    mk_buf_done(&text);
    return leaf;
}

static struct mk_id merkle_node(const struct mk_id *left, const struct mk_id *right)
{
    return mk_tagged("signer-node", THRESHOLD_PARTS(MK_ID_BYTES(left), MK_ID_BYTES(right)));
}

static void merkle_sign_alone(const struct signer_kind *kind, const struct mk_network *author,
                              void *record)
{
    struct mk_buf text = {0};

    signer_unsigned(&text, kind->type, record);
    mk_network_sign(author, kind->tag, kind->deployment, mk_buf_bytes(&text),
                    merkle_signature(kind->type, record));
    mk_buf_done(&text);
}

void signer_sign_batch(const struct signer_kind *kind, struct signer_path *ret,
                       const struct mk_network *author, void *records, size_t n, struct mk_arena *a)
{
    struct mk_id tree[2 * SIGNER_LEAVES_MAX] = {0}; /* node i has the children 2i and 2i + 1 */
    struct mk_signature signature;
    size_t depth = 0, width = 1;

    if (n == 1) {
        merkle_sign_alone(kind, author, records);
        *ret = (struct signer_path){0};
    }
    if (n <= 1)
        return;
    for (; width < n; width *= 2)
        depth++;
    for (size_t i = 0; i < n; i++)
        tree[width + i] = merkle_leaf(kind, (char *)records + i * kind->type->size);
    for (size_t i = width - 1; i > 0; i--)
        tree[i] = merkle_node(&tree[2 * i], &tree[2 * i + 1]);
    mk_network_sign(author, SIGNER_TAG_ROOT, kind->deployment, MK_ID_BYTES(&tree[1]), &signature);
    for (size_t i = 0; i < n; i++) {
        struct mk_id *siblings = mk_arena_take(a, depth * sizeof *siblings);

        for (size_t level = 0; level < depth; level++)
            siblings[level] = tree[((width + i) >> level) ^ 1];
        ret[i] = (struct signer_path){(uint8_t)i, {siblings, depth}};
        *merkle_signature(kind->type, (char *)records + i * kind->type->size) = signature;
    }
}

bool signer_signed_by(const struct signer_kind *kind, const struct mk_peer *author,
                      const void *record, struct signer_path path)
{
    struct mk_id node;

    if (path.index >> path.siblings.n != 0)
        return false;
    if (path.siblings.n == 0)
        return mk_verify_value(kind->type, record, kind->tag, kind->deployment, author) == 0;
    node = merkle_leaf(kind, record);
    for (size_t level = 0; level < path.siblings.n; level++)
        node = (path.index >> level & 1) != 0 ? merkle_node(&path.siblings.v[level], &node)
                                              : merkle_node(&node, &path.siblings.v[level]);
    return mk_verify_record(author, SIGNER_TAG_ROOT, kind->deployment, MK_ID_BYTES(&node),
                            merkle_signature(kind->type, record)) == 0;
}
