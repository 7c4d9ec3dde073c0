/* ordered_check.c - verifying proofs of an ordered map (spec/identity.md, "Ordered maps").
 *
 * The hash of a branch covers its bit, so the proof of one key repeats the search for it. A key
 * that is present is found by its search; if that ends at another leaf, the key is absent.
 *
 * A range proof is a run of neighbouring leaves, with the hashes of all that lies on either side.
 * The verifier builds the root from them in order, so no leaf can be missing from the run. The
 * certified tree is sorted, so a run that starts and ends outside the range has all of it. */
#include "collections/ordered_check.h"

#include "collections/ordered.h"

static int ordered_refuse(struct mk_fault *reterr, const char *why)
{
    return mk_fault(reterr, MK_ESIGNATURE, "the proof %s", why);
}

static int ordered_check_root(const struct mk_id *computed, const struct mk_id *root,
                              struct mk_fault *reterr)
{
    return mk_id_eq(computed, root)
               ? 0
               : ordered_refuse(reterr, "does not add up to the certified root");
}

/* --- one key ---------------------------------------------------------------------------------- */

/* Hashes *io from a leaf up to the root. false: the path is malformed. */
static bool ordered_climb(struct mk_id *io, const struct mk_siblings *path, struct mk_bytes sort)
{
    const size_t words = (path->n + ORDERED_BITS_PER_WORD) / (ORDERED_BITS_PER_WORD + 1);
    const size_t depth = path->n - words;

    if (ordered_path_words(depth) != path->n)
        return false;
    for (size_t i = words * ORDERED_BITS_PER_WORD; i-- > 0;) {
        const uint8_t *p = (const uint8_t *)(path->v + depth) + 2 * i;
        const unsigned bit = (unsigned)p[0] << 8 | p[1];

        if (i >= depth && bit != 0)
            return false;
        if (i < depth)
            *io = ordered_bit(sort, bit) == 0 ? ordered_hash_branch(bit, io, &path->v[i])
                                              : ordered_hash_branch(bit, &path->v[i], io);
    }
    return true;
}

int mk_entry_proof_check(const struct mk_id *root, const struct mk_type *order, struct mk_bytes key,
                         const struct mk_bytes *value, const struct mk_map_proof *proof,
                         struct mk_fault *reterr)
{
    struct mk_map_leaf leaf = proof->other.v;
    struct mk_id path, hash;
    struct mk_sort_key sort;
    bool storable;

    if (order == NULL)
        return mk_map_proof_check(root, key, value, proof, reterr);
    storable = mk_sort_key_of(&sort, order, key, NULL) == 0;
    if (value == NULL && !proof->other.some && proof->siblings.n == 0)
        return storable ? ordered_check_root(&MK_ZERO_ID, root, reterr) : 0;
    if (!storable)
        return ordered_refuse(reterr, "is for a key that this map cannot hold");
    path = mk_hash(key);
    if ((value != NULL) == proof->other.some || (value == NULL && mk_id_eq(&leaf.key, &path)))
        return ordered_refuse(reterr, "must end at the key's value, or at another key");
    if (value != NULL)
        leaf = (struct mk_map_leaf){path, mk_hash(*value)};
    hash = trie_hash_tagged(ORDERED_LEAF_TAG, &leaf.key, &leaf.value);
    if (!ordered_climb(&hash, &proof->siblings, ordered_bytes(&sort)))
        return ordered_refuse(reterr, "has a malformed path");
    return ordered_check_root(&hash, root, reterr);
}

/* --- a root from its parts -------------------------------------------------------------------- */

static const struct mk_range_sibling *ordered_fold_branches(const struct mk_ordered_fold *f,
                                                            size_t *ret_n)
{
    *ret_n = f->branches.n / sizeof(struct mk_range_sibling);
    return (const void *)f->branches.p;
}

/* Adds a leaf or subtree that parts from the last one at `bit`. That completes each deeper
 * branch. */
static void ordered_fold_push(struct mk_ordered_fold *f, unsigned bit, const struct mk_id *hash)
{
    struct mk_range_sibling left = {(uint16_t)bit, f->hash};
    size_t n;
    const struct mk_range_sibling *v = ordered_fold_branches(f, &n);

    for (; n > 0 && v[n - 1].bit >= bit; n--)
        left.hash = ordered_hash_branch(v[n - 1].bit, &v[n - 1].hash, &left.hash);
    f->branches.n = n * sizeof left;
    if (f->any)
        mk_buf_put(&f->branches, &left, sizeof left);
    f->any = true;
    f->hash = *hash;
}

/* first_bit: where the first leaf parts from the subtree before it, if there is one. */
static bool ordered_fold_leaf(struct mk_ordered_fold *f, const struct mk_sort_key *sort,
                              const struct mk_map_leaf *leaf, unsigned first_bit)
{
    const struct mk_id hash = trie_hash_tagged(ORDERED_LEAF_TAG, &leaf->key, &leaf->value);
    const struct mk_bytes last = ordered_bytes(&f->last), next = ordered_bytes(sort);

    if (f->any_leaf && mk_bytes_cmp(next, last) <= 0)
        return false;
    ordered_fold_push(f, f->any_leaf ? ordered_first_difference(last, next) : first_bit, &hash);
    f->any_leaf = true;
    f->last.n = sort->n;
    memcpy(f->last.b, sort->b, sort->n);
    return true;
}

static bool ordered_fold_key(struct mk_ordered_fold *f, const struct mk_type *order,
                             struct mk_bytes key, const struct mk_id *value, unsigned first_bit)
{
    const struct mk_map_leaf leaf = {mk_hash(key), *value};
    struct mk_sort_key sort;

    return mk_sort_key_of(&sort, order, key, NULL) == 0 &&
           ordered_fold_leaf(f, &sort, &leaf, first_bit);
}

bool mk_ordered_fold_add(struct mk_ordered_fold *f, const struct mk_type *order,
                         struct mk_bytes key, const struct mk_id *value_hash)
{
    return ordered_fold_key(f, order, key, value_hash, 0);
}

struct mk_id mk_ordered_fold_root(const struct mk_ordered_fold *f)
{
    struct mk_id hash = f->hash;
    size_t n;
    const struct mk_range_sibling *v = ordered_fold_branches(f, &n);

    for (; n > 0; n--)
        hash = ordered_hash_branch(v[n - 1].bit, &v[n - 1].hash, &hash);
    return hash;
}

void mk_ordered_fold_done(struct mk_ordered_fold *f)
{
    mk_buf_done(&f->branches);
}

/* --- a range ---------------------------------------------------------------------------------- */

/* Along one path the bits rise. Without this rule, a subtree could be shown as its two halves. */
static bool ordered_is_path(const struct mk_opt_range_edge *edge)
{
    const struct mk_range_siblings *s = &edge->v.beyond;

    for (size_t i = 1; edge->some && i < s->n; i++) {
        if (s->v[i - 1].bit >= s->v[i].bit)
            return false;
    }
    return true;
}

static bool ordered_fold_lower(struct mk_ordered_fold *f, const struct mk_type *order,
                               const struct mk_range_edge *edge)
{
    unsigned bit = 0;

    for (size_t i = 0; i < edge->beyond.n; i++) {
        ordered_fold_push(f, bit, &edge->beyond.v[i].hash);
        bit = edge->beyond.v[i].bit;
    }
    return ordered_fold_key(f, order, edge->key, &edge->value, bit);
}

static bool ordered_fold_higher(struct mk_ordered_fold *f, const struct mk_type *order,
                                const struct mk_range_edge *edge)
{
    if (!mk_ordered_fold_add(f, order, edge->key, &edge->value))
        return false;
    for (size_t i = edge->beyond.n; i-- > 0;)
        ordered_fold_push(f, edge->beyond.v[i].bit, &edge->beyond.v[i].hash);
    return true;
}

/* Each of these returns what is wrong with the proof, or NULL. */

static const char *ordered_fold_page(struct mk_ordered_fold *f, const struct mk_type *order,
                                     const struct mk_range *r, const struct mk_range_proof *p)
{
    const char *const unsorted = "has a key that is malformed or out of order";

    if (!ordered_is_path(&p->lower) || !ordered_is_path(&p->higher))
        return "has a malformed path";
    if (p->lower.some && !ordered_fold_lower(f, order, &p->lower.v))
        return unsorted;
    for (size_t i = 0; i < p->entries.n; i++) {
        const struct mk_range_entry *e = &p->entries.v[r->reverse ? p->entries.n - 1 - i : i];
        const struct mk_id value = mk_hash(e->value);

        if (!mk_ordered_fold_add(f, order, e->key, &value))
            return unsorted;
        if (!mk_range_contains(r, &f->last))
            return "has an entry outside the range";
    }
    return p->higher.some && !ordered_fold_higher(f, order, &p->higher.v) ? unsorted : NULL;
}

/* Is the edge outside the bound on its own side? No edge is the end of the map. */
static bool ordered_edge_outside(const struct mk_type *order, const struct mk_range *r,
                                 const struct mk_range_proof *p, bool higher)
{
    const struct mk_opt_range_edge *edge = higher ? &p->higher : &p->lower;
    struct mk_sort_key sort;

    if (!edge->some)
        return true;
    if (mk_sort_key_of(&sort, order, edge->v.key, NULL) != 0)
        return false;
    if (higher)
        return r->to.some && mk_bytes_cmp(ordered_bytes(&sort), r->to.v) >= 0;
    return mk_bytes_cmp(ordered_bytes(&sort), r->from) < 0;
}

static const char *ordered_check_extent(bool *ret_more, const struct mk_type *order,
                                        const struct mk_range *r, const struct mk_range_proof *p)
{
    const struct mk_opt_range_edge *next = r->reverse ? &p->lower : &p->higher;
    struct mk_range begun = *r; /* only the bound at which the page starts */
    struct mk_sort_key sort;
    size_t bytes = 0;

    if (r->reverse)
        begun.from.n = 0;
    else
        begun.to.some = false;
    if (!ordered_edge_outside(order, r, p, r->reverse) ||
        (next->some && (mk_sort_key_of(&sort, order, next->v.key, NULL) != 0 ||
                        !mk_range_contains(&begun, &sort))))
        return "does not start where the range does";
    for (size_t i = 0; i < p->entries.n; i++) {
        if (i >= ordered_page_limit(r) || bytes >= MK_RANGE_BYTES)
            return "has more entries than one page";
        bytes += p->entries.v[i].key.n + p->entries.v[i].value.n;
    }
    *ret_more = !ordered_edge_outside(order, r, p, !r->reverse);
    if (*ret_more && p->entries.n < ordered_page_limit(r) && bytes < MK_RANGE_BYTES)
        return "ends before the range does";
    return NULL;
}

int mk_range_proof_check(bool *ret_more, const struct mk_id *root, const struct mk_type *key,
                         const struct mk_range *r, const struct mk_range_proof *proof,
                         struct mk_fault *reterr)
{
    struct mk_ordered_fold fold = {0};
    const char *why = ordered_fold_page(&fold, key, r, proof);
    const struct mk_id computed = mk_ordered_fold_root(&fold);
    bool more = false;
    int rv;

    mk_ordered_fold_done(&fold);
    if (why == NULL)
        why = ordered_check_extent(&more, key, r, proof);
    rv = why != NULL ? ordered_refuse(reterr, why) : ordered_check_root(&computed, root, reterr);
    if (rv == 0)
        *ret_more = more;
    return rv;
}
