/* proof.c - see proof.h. No node is parsed before its hash has matched. */
#include "chains/proof.h"

#include <mosaik/crypto.h>
#include <string.h>

#define PATH_NIBBLES 64u
#define NODES_MAX (PATH_NIBBLES + 1)
#define BRANCH_ITEMS 17u
#define FLAG_ODD 1u /* in the first nibble of a hex-prefix path */
#define FLAG_LEAF 2u
#define EMPTY_NODE MK_BYTES("\x80", 1)

static const char malformed[] = "proof: malformed";

struct proof_walk {
    struct evm_word path;
    size_t depth;         /* nibbles of the path that are used up */
    struct evm_rlp child; /* a hash or an embedded node; empty at the end */
    struct mk_bytes value;
};

static unsigned proof_nibble(const uint8_t *p, size_t i)
{
    return i % 2 == 0 ? p[i / 2] >> 4 : p[i / 2] & 0x0fu;
}

static bool proof_hashes_to(struct mk_bytes node, struct mk_bytes hash)
{
    struct evm_word got = evm_keccak(node);

    return mk_bytes_eq(MK_ID_BYTES(&got), hash);
}

/* A leaf or an extension. If its path leaves ours, the key is absent. */
static bool proof_follow_path(struct proof_walk *w, struct mk_bytes path, struct evm_rlp next)
{
    unsigned flags = proof_nibble(path.p, 0);
    size_t first = flags & FLAG_ODD ? 1 : 2;

    if (flags > (FLAG_ODD | FLAG_LEAF) || 2 * path.n - first > PATH_NIBBLES - w->depth)
        return false;
    for (size_t i = first; i < 2 * path.n; i++)
        if (proof_nibble(path.p, i) != proof_nibble(w->path.b, w->depth++))
            return true;
    if (!(flags & FLAG_LEAF)) {
        w->child = next;
        return true;
    }
    w->value = next.payload;
    return !next.list && w->depth == PATH_NIBBLES;
}

static bool proof_descend(struct proof_walk *w, struct mk_bytes node)
{
    struct mk_reader whole = {node.p, node.n}, list = evm_rlp_list(&whole);
    struct evm_rlp items[BRANCH_ITEMS];
    size_t n = 0;

    while (list.n > 0 && n < BRANCH_ITEMS)
        items[n++] = evm_rlp_next(&list);
    if (list.failed || list.n > 0 || whole.n > 0)
        return false;
    w->child = (struct evm_rlp){0};
    if (n == 2 && !items[0].list && items[0].payload.n > 0)
        return proof_follow_path(w, items[0].payload, items[1]);
    if (n != BRANCH_ITEMS || w->depth == PATH_NIBBLES)
        return false;
    w->child = items[proof_nibble(w->path.b, w->depth++)];
    return true;
}

const char *chains_trie_get(struct mk_bytes *ret, const struct evm_word *root, struct mk_bytes key,
                            const struct mk_bytes *nodes, size_t n)
{
    struct proof_walk w = {evm_keccak(key), .child.payload = MK_ID_BYTES(root)};
    size_t used = 0;

    /* Clients differ in whether they list the empty root, and nodes that their parent embeds. */
    if (proof_hashes_to(EMPTY_NODE, w.child.payload)) {
        w.child.payload.n = 0;
        used = n > 0 && mk_bytes_eq(nodes[0], EMPTY_NODE);
    }
    while (w.child.payload.n > 0) {
        struct mk_bytes node = w.child.whole;

        if (w.child.list)
            used += used < n && mk_bytes_eq(nodes[used], node);
        else if (used == n)
            return "proof: a node is missing";
        else if (proof_hashes_to(nodes[used], w.child.payload))
            node = nodes[used++];
        else
            return "proof: a node has another hash";
        if (!proof_descend(&w, node))
            return malformed;
    }
    if (used < n)
        return "proof: a node too many";
    *ret = w.value;
    return NULL;
}

/* chains_trie_get() on a JSON list of nodes; *ret is lent from a. */
static const char *proof_get(struct mk_reader *ret, const struct evm_word *root,
                             struct mk_bytes key, const json_t *list, struct mk_arena *a)
{
    struct mk_bytes nodes[NODES_MAX] = {{0}}, value = {0};
    size_t n = json_array_size(list);
    const char *rule = json_is_array(list) && n <= NODES_MAX ? NULL : malformed;

    for (size_t i = 0; rule == NULL && i < n; i++) {
        struct mk_buf node = {0};

        if (evm_json_get_data(&node, json_array_get(list, i)) != 0 || node.n == 0)
            rule = malformed;
        nodes[i] = mk_arena_keep_bytes(a, &node);
    }
    if (rule == NULL)
        rule = chains_trie_get(&value, root, key, nodes, n);
    *ret = (struct mk_reader){value.p, value.n};
    return rule;
}

static const char *proof_storage_root(struct evm_word *ret, struct mk_reader account)
{
    struct mk_reader fields = evm_rlp_list(&account);
    struct mk_bytes root;

    evm_rlp_string(&fields); /* the nonce */
    evm_rlp_string(&fields); /* the balance */
    root = evm_rlp_string(&fields);
    if (root.n != sizeof ret->b)
        return malformed;
    memcpy(ret->b, root.p, root.n);
    return NULL;
}

const char *chains_proof_account(struct evm_word *ret, const struct evm_word *state_root,
                                 const struct evm_address *account, const json_t *result)
{
    struct mk_arena a = {0};
    struct mk_reader value;
    const char *rule = proof_get(&value, state_root, MK_ID_BYTES(account),
                                 json_object_get(result, "accountProof"), &a);

    if (rule == NULL)
        rule = value.n > 0 ? proof_storage_root(ret, value) : "pool: no account has this address";
    mk_arena_done(&a);
    return rule;
}

const char *chains_proof_slot(struct evm_word *ret, const struct evm_word *storage_root,
                              const struct evm_word *slot, const json_t *item)
{
    struct mk_arena a = {0};
    struct mk_reader value;
    const char *rule =
        proof_get(&value, storage_root, MK_ID_BYTES(slot), json_object_get(item, "proof"), &a);
    struct evm_word word = value.n > 0 ? evm_rlp_word(&value) : evm_word_of(0);

    if (value.failed || value.n > 0)
        rule = malformed;
    if (rule == NULL)
        *ret = word;
    mk_arena_done(&a);
    return rule;
}
