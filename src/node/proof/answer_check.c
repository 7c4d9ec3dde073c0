/* answer_check.c - judging the proof of a page offline (mosaik/archive.h). */
#include <mosaik/archive.h>

#include "collections/surface.h"
#include "node/evidence.h"

#include <inttypes.h>

MK_SEQ_DEFINE(mk_page_links, mk_chain_link, MK_ARCHIVE_ITEMS_MAX, 0)
MK_STRUCT_DEFINE(mk_page_exhibit, "Exhibit", MK_PAGE_EXHIBIT_TABLE)
MK_SEQ_DEFINE(mk_page_payloads, mk_blob, MK_ANSWER_ITEMS_MAX, 0)
MK_STRUCT_DEFINE(mk_answer_items, "Items", MK_ANSWER_ITEMS_TABLE)
MK_STRUCT_DEFINE(mk_page_entry, "Entry", MK_PAGE_ENTRY_TABLE)
MK_SEQ_DEFINE(mk_page_entries, mk_page_entry, MK_ANSWER_ITEMS_MAX, 0)
MK_STRUCT_DEFINE(mk_answer_entries, "Entries", MK_ANSWER_ENTRIES_TABLE)
MK_STRUCT_DEFINE(mk_answer_range, "RangeAnswer", MK_ANSWER_RANGE_TABLE)
MK_ENUM_DEFINE(mk_answer_proof, "AnswerProof", MK_ANSWER_PROOF_TABLE)

const struct mk_certificate *mk_answer_certificate(const struct mk_answer_proof *p)
{
    if (p->tag == mk_answer_proof_Range)
        return &p->u.range.certificate;
    return p->tag == mk_answer_proof_Items ? &p->u.items.first.certificate
                                           : &p->u.entries.certificate;
}

struct mk_id mk_answer_commit(const struct mk_answer_items *p, size_t i)
{
    const struct mk_chain_link *links = p->first.between.v;
    struct mk_id hash = p->first.pointer.commit;

    for (size_t k = 0; k < i; k++)
        hash = mk_commit_hash(&hash, p->first.index + 1 + k, &links[k].digest, &links[k].payload);
    return hash;
}

static int answer_altered(uint64_t index, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ESIGNATURE, "item #%" PRIu64 " is not what was certified", index);
}

static int answer_check_items(const struct mk_answer_items *p, const struct mk_surface_spec *spec,
                              struct mk_fault *reterr)
{
    const struct mk_page_exhibit *e = &p->first;
    struct mk_chain_link link = mk_exhibit_link(spec, e->payload, false);
    struct mk_id hash = mk_commit_hash(&e->before, e->index, &link.digest, &link.payload);

    if (mk_surface_keyed(spec->kind) || e->marker || !mk_id_eq(&hash, &e->pointer.commit))
        return answer_altered(e->index, reterr);
    for (size_t i = 0; i < p->payloads.n; i++) {
        hash = mk_hash(p->payloads.v[i]);
        if (i >= e->between.n || !mk_id_eq(&hash, &e->between.v[i].payload) ||
            !mk_id_eq(&link.digest, &e->between.v[i].digest))
            return answer_altered(e->index + 1 + i, reterr);
    }
    hash = mk_answer_commit(p, e->between.n);
    if (!mk_id_eq(&hash, &e->certificate.head.commit))
        return mk_fault(reterr, MK_ESIGNATURE, "its items do not lead to the certified head");
    return 0;
}

static int answer_check_entries(const struct mk_answer_entries *p,
                                const struct mk_surface_spec *spec, struct mk_fault *reterr)
{
    int rv = 0;

    if (p->entries.n > 0 && !mk_surface_keyed(spec->kind))
        return mk_fault(reterr, MK_EREFUSED, "it has entries, and a stream has none");
    for (size_t i = 0; i < p->entries.n && rv == 0; i++) {
        const struct mk_page_entry *e = &p->entries.v[i];

        rv = mk_entry_proof_check(&p->certificate.head.state, mk_surface_order(spec), e->key,
                                  e->value.some ? &e->value.v : NULL, &e->proof, reterr);
    }
    return rv;
}

static int answer_check_range(const struct mk_answer_range *p, const struct mk_surface_spec *spec,
                              struct mk_fault *reterr)
{
    bool more;

    if (spec->kind != MK_SURFACE_ORDERED)
        return mk_fault(reterr, MK_EREFUSED, "it has a range, and only an ordered map has those");
    if ((uint64_t)p->first + p->count > p->page.entries.n)
        return mk_fault(reterr, MK_ESIGNATURE, "it shows more entries than its page has");
    return mk_range_proof_check(&more, &p->certificate.head.state, spec->key, &p->range, &p->page,
                                reterr);
}

static struct mk_proof answer_origin(const struct mk_answer_proof *p)
{
    const bool items = p->tag == mk_answer_proof_Items, range = p->tag == mk_answer_proof_Range;
    const struct mk_roster_changes *chain = items   ? &p->u.items.first.chain
                                            : range ? &p->u.range.chain
                                                    : &p->u.entries.chain;

    return (struct mk_proof){.record = items   ? p->u.items.first.record
                                       : range ? p->u.range.record
                                               : p->u.entries.record,
                             .chain = {chain->v, chain->n},
                             .certificate = *mk_answer_certificate(p)};
}

int mk_answer_check(unsigned *ret_members, const struct mk_answer_proof *p,
                    const struct mk_reference *anchor, const struct mk_surface_spec *spec,
                    struct mk_fault *reterr)
{
    struct mk_proof trust = answer_origin(p);
    struct mk_id surface = mk_surface_id(spec, &anchor->stable_id);
    int rv;

    if (!mk_id_eq(&surface, &trust.certificate.head.surface))
        return mk_fault(reterr, MK_EREFUSED, "it is for another surface");
    trust.stable_id = anchor->stable_id;
    if (p->tag == mk_answer_proof_Items)
        rv = answer_check_items(&p->u.items, spec, reterr);
    else if (p->tag == mk_answer_proof_Range)
        rv = answer_check_range(&p->u.range, spec, reterr);
    else
        rv = answer_check_entries(&p->u.entries, spec, reterr);
    return rv != 0 ? rv : mk_proof_certified(ret_members, &trust, anchor, reterr);
}
