/* excerpt_check.c - judging an excerpt of a stream (mosaik/excerpt.h).
 *
 *     item --H--> its link --the later links--> the certified head <-- rosters <-- the anchor */
#include <mosaik/excerpt.h>

#include "collections/surface.h"
#include "node/evidence.h"

#include <inttypes.h>

MK_STRUCT_DEFINE(mk_excerpt_link, "ExcerptLink", MK_EXCERPT_LINK_TABLE)
MK_SEQ_DEFINE(mk_excerpt_links, mk_excerpt_link, MK_EXCERPT_LINKS_MAX, 0)
MK_STRUCT_DEFINE(mk_excerpt_proof, "ExcerptProof", MK_EXCERPT_PROOF_TABLE)
MK_BLOB_DEFINE(mk_excerpt_item, MK_VALUE_MAX)
MK_SEQ_DEFINE(mk_excerpt_items, mk_excerpt_item, MK_EXCERPT_ITEMS_MAX, 0)
MK_BLOB_DEFINE(mk_excerpt_proof_bytes, MK_PROOF_MAX)
MK_STRUCT_DEFINE(mk_excerpt, "Excerpt", MK_EXCERPT_TABLE)

static int excerpt_check_subject(const struct mk_excerpt *e, const struct mk_head *head,
                                 const struct mk_id *surface, struct mk_fault *reterr)
{
    if (!mk_id_eq(&head->surface, surface))
        return mk_fault(reterr, MK_EREFUSED, "its proof is for another stream");
    if (!mk_id_eq(&head->deployment, &e->deployment))
        return mk_fault(reterr, MK_EREFUSED, "its proof is for another deployment than it names");
    return 0;
}

static int excerpt_check_links(const struct mk_excerpt_proof *p, const struct mk_surface_spec *spec,
                               struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    struct mk_id item = mk_surface_schema(spec), hash = p->before;
    struct mk_id marker = mk_schema_digest(&mk_retirement_marker_type);

    if (p->links.n > head->index)
        return mk_fault(reterr, MK_EMALFORMED, "its proof has more commits than the stream");
    for (size_t i = 0; i < p->links.n; i++)
        hash = mk_commit_hash(&hash, head->index - p->links.n + 1 + i,
                              p->links.v[i].marker ? &marker : &item, &p->links.v[i].payload);
    if (!mk_id_eq(&hash, &head->commit))
        return mk_fault(reterr, MK_ESIGNATURE, "its proof does not add up to the certified head");
    return 0;
}

static int excerpt_check_items(const struct mk_excerpt *e, const struct mk_excerpt_proof *p,
                               struct mk_fault *reterr)
{
    uint64_t last = p->certificate.head.index, before = last - p->links.n;

    if (e->first <= before || e->first > last || e->items.n - 1 > last - e->first)
        return mk_fault(reterr, MK_ESIGNATURE, "its proof does not cover the indices of its items");
    for (size_t i = 0; i < e->items.n; i++) {
        const struct mk_excerpt_link *link = &p->links.v[e->first - before - 1 + i];
        struct mk_id hash = mk_hash(e->items.v[i]);

        if (link->marker || !mk_id_eq(&hash, &link->payload))
            return mk_fault(reterr, MK_ESIGNATURE, "item %" PRIu64 " is not what was certified",
                            e->first + i);
    }
    return 0;
}

int mk_excerpt_check(const struct mk_excerpt *e, const struct mk_surface_spec *spec,
                     const struct mk_reference *anchor, struct mk_fault *reterr)
{
    struct mk_id surface = mk_surface_id(spec, &anchor->stable_id);
    struct mk_excerpt_proof p;
    struct mk_arena arena = {0};
    struct mk_fault why = {{0}};
    unsigned members;
    int rv = 0;

    if (e->items.n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "it has no items");
    if (mk_decode(&p, &mk_excerpt_proof_type, e->proof, &arena, &why) != 0)
        rv = mk_fault_from(reterr, MK_EMALFORMED, &why, "its proof is damaged or cut off: %.300s",
                           why.text);
    if (rv == 0)
        rv = excerpt_check_subject(e, &p.certificate.head, &surface, reterr);
    if (rv == 0)
        rv = excerpt_check_links(&p, spec, reterr);
    if (rv == 0)
        rv = excerpt_check_items(e, &p, reterr);
    if (rv == 0)
        rv = mk_proof_certified(&members,
                                &(struct mk_proof){.stable_id = anchor->stable_id,
                                                   .record = p.record,
                                                   .chain = p.chain,
                                                   .certificate = p.certificate},
                                anchor, reterr);
    mk_arena_done(&arena);
    return rv;
}
