/* versions.c - the hash of the keys' versions, which no root covers (spec/trust.md, "Sealed
 * snapshots").
 *
 * It takes a walk over all keys, which outlasts an election timeout in a large map. So the walk can
 * be made in slices, and its result is kept until the surface changes. */
#include "collections/versions.h"

struct mk_versions {
    struct mk_id commit; /* with `from`: the state of the surface that is hashed */
    uint64_t from;
    struct mk_trie fork; /* until the walk ends */
    struct mk_trie_walk walk;
    struct mk_hasher hasher;
    bool whole;
    struct mk_id hash;
};

void mk_versions_free(struct mk_versions *v)
{
    if (v != NULL)
        mk_trie_done(&v->fork);
    mk_free(v);
}

void mk_versions_set(struct mk_surface *s, const struct mk_id *hash)
{
    mk_versions_free(s->versions);
    s->versions = mk_alloc(sizeof *s->versions);
    *s->versions = (struct mk_versions){s->commit, s->versions_from, .whole = true, .hash = *hash};
}

static struct mk_versions *versions_of(struct mk_surface *s)
{
    struct mk_versions *v = s->versions;

    if (v != NULL && mk_id_eq(&v->commit, &s->commit) && v->from == s->versions_from)
        return v;
    mk_versions_free(v);
    v = s->versions = mk_alloc(sizeof *v);
    v->commit = s->commit;
    v->from = s->versions_from;
    mk_trie_fork(&v->fork, &s->map);
    mk_trie_walk_begin(&v->walk, &v->fork);
    mk_hasher_init(&v->hasher);
    return v;
}

/* Returns how many of those keys were not needed. */
static size_t versions_walk(struct mk_versions *v, size_t keys)
{
    struct mk_bytes key, value;

    for (; !v->whole && keys > 0; keys--) {
        v->whole = !mk_trie_walk_next(&v->walk, &key, &value);
        if (v->whole) {
            v->hash = mk_hasher_end(&v->hasher);
            mk_trie_done(&v->fork);
        } else {
            mk_hasher_put_u64le(&v->hasher, mk_key_version(v->walk.version, v->from));
        }
    }
    return keys;
}

bool mk_versions_prepare(struct mk_surfaces *s, size_t keys)
{
    for (unsigned i = 0; s->versioned && i < mk_surfaces_live(s); i++) {
        struct mk_versions *v = versions_of(&s->v[i]);

        keys = versions_walk(v, keys);
        if (!v->whole)
            return false;
    }
    return true;
}

struct mk_id mk_versions_hash(struct mk_surface *s)
{
    struct mk_versions *v = versions_of(s);

    versions_walk(v, SIZE_MAX);
    return v->hash;
}
