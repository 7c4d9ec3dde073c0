/* anchor.c - see internal/anchor.h. Verdicts and texts are replicated by organisms, so they must
 * never change.
 *
 * Unlike mk_proof_check(), it does not parse the layout that the proof states. A later release may
 * read more layouts, and would then accept a proof that this one has refused. */
#include <internal/anchor.h>

#include "collections/trie.h"
#include "node/evidence.h"

#include <string.h>

MK_STRUCT_DEFINE(mk_anchor_operator, "AnchorOperator", MK_ANCHOR_OPERATOR_TABLE)
MK_ENUM_DEFINE(mk_anchor_root, "AnchorRoot", MK_ANCHOR_ROOT_TABLE)
MK_STRUCT_DEFINE(mk_trust_anchor, "TrustAnchor", MK_TRUST_ANCHOR_TABLE)

static struct mk_reference anchor_reference(const struct mk_trust_anchor *a)
{
    struct mk_reference r = {.stable_id = a->stable_id, .trust = a->trust};

    if (a->root.tag == mk_anchor_root_Committee) {
        r.has_version0 = true;
        r.roster = a->root.u.committee;
    } else {
        r.operator_ = (struct mk_opt_peer){true, a->root.u.signer.key};
        r.content_hash = a->root.u.signer.content_hash;
    }
    return r;
}

/* Returns the reason for a refusal, or NULL. */
static const char *anchor_verify(const struct mk_proof *p, const struct mk_reference *trusted,
                                 const struct mk_surface_spec *map, struct mk_bytes key)
{
    const struct mk_id surface = mk_surface_id(map, &trusted->stable_id);
    const struct mk_head *head = &p->certificate.head;
    const struct mk_bytes *value = p->stored.some ? &p->stored.v : NULL;
    unsigned members;

    if (!mk_id_eq(&p->stable_id, &trusted->stable_id))
        return "it is for another component than the anchor";
    if (trusted->has_version0 && !mk_id_eq(&head->deployment, &trusted->roster.deployment))
        return "it is for another deployment than the anchor";
    if (!mk_id_eq(&head->surface, &surface))
        return "it is for a map with another name or layout";
    if (!mk_bytes_eq(p->key, key))
        return "it is for another key";
    if (mk_entry_proof_check(&head->state, mk_surface_order(map), key, value, &p->path, NULL) !=
            0 ||
        mk_proof_certified(&members, p, trusted, NULL) != 0)
        return "the trusted committee has not certified it";
    return NULL;
}

int mk_anchor_check_proof(struct mk_proof *ret, struct mk_bytes proof, struct mk_bytes anchor,
                          const struct mk_surface_spec *map, struct mk_bytes key,
                          struct mk_arena *arena, struct mk_fault *reterr)
{
    const size_t magic = sizeof MK_PROOF_MAGIC - 1;
    struct mk_reference trusted;
    struct mk_trust_anchor a;
    struct mk_proof p;
    const char *why;

    if (mk_decode(&a, &mk_trust_anchor_type, anchor, arena, NULL) != 0 ||
        a.trust.rule > MK_TRUST_TWO_THIRDS)
        return mk_fault(reterr, MK_EREFUSED, "proof: the anchor is not from `coalition anchor`");
    if (proof.n > MK_ANCHORED_PROOF_MAX)
        return mk_fault(reterr, MK_EREFUSED, "proof: it has over %u bytes", MK_ANCHORED_PROOF_MAX);
    if (proof.n < magic || memcmp(proof.p, MK_PROOF_MAGIC, magic) != 0 ||
        mk_proof_decode(&p, proof, arena, NULL) != 0 ||
        (map->kind != MK_SURFACE_ORDERED && p.path.siblings.n > MK_PROOF_DEPTH_MAX))
        return mk_fault(reterr, MK_EREFUSED, "proof: it is malformed, or still in hex");
    trusted = anchor_reference(&a);
    why = anchor_verify(&p, &trusted, map, key);
    if (why == NULL && p.stored.some &&
        mk_decode_known(mk_arena_take(arena, map->value->size), map->value, p.stored.v, arena,
                        NULL) != 0)
        why = "its value does not fit the layout";
    if (why != NULL)
        return mk_fault(reterr, MK_EREFUSED, "proof: %s", why);
    *ret = p;
    return 0;
}
