/* range_check.c - reading and verifying the proof of a range's page (mosaik/range_read.h). */
#include <mosaik/range_read.h>

#include "collections/certificate.h"
#include "node/evidence.h"
#include "node/range_page.h"

#include <internal/proof_types.h>

MK_STRUCT_DEFINE(mk_page_proof, "PageProof", MK_PAGE_PROOF_TABLE)

void mk_page_proof_encode(struct mk_buf *out, const struct mk_page_proof *p)
{
    mk_buf_put_str(out, MK_PAGE_PROOF_MAGIC);
    mk_encode(out, &mk_page_proof_type, p);
}

bool mk_is_page_proof(struct mk_bytes proof)
{
    struct mk_arena arena = {0};
    const bool is = mk_proof_unwrap(&proof, MK_PAGE_PROOF_MAGIC, &arena, NULL) == 0;

    mk_arena_done(&arena);
    return is;
}

int mk_page_proof_decode(struct mk_page_proof *ret, struct mk_bytes proof, struct mk_arena *arena,
                         struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = mk_proof_unwrap(&proof, MK_PAGE_PROOF_MAGIC, arena, reterr);

    if (rv != 0)
        return rv;
    rv = mk_decode(ret, &mk_page_proof_type, proof, arena, &why);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the proof is damaged or cut off: %.300s",
                                   why.text);
}

static struct mk_proof range_origin(const struct mk_page_proof *p)
{
    return (struct mk_proof){.stable_id = p->stable_id,
                             .kind = MK_SURFACE_ORDERED,
                             .surface = p->surface,
                             .layout = p->layout,
                             .record = p->record,
                             .chain = p->chain,
                             .certificate = p->certificate};
}

int mk_proof_decode_origin(struct mk_proof *ret, struct mk_bytes proof, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    struct mk_receipt_proof receipt;
    struct mk_query_proof answer;
    struct mk_page_proof p;
    int rv;

    if (mk_is_receipt_proof(proof)) {
        rv = mk_receipt_proof_decode(&receipt, proof, arena, reterr);
        if (rv == 0)
            *ret = mk_receipt_proof_origin(&receipt);
        return rv;
    }
    if (mk_is_query_proof(proof)) {
        rv = mk_query_proof_decode(&answer, proof, arena, reterr);
        if (rv == 0)
            *ret = mk_query_proof_origin(&answer);
        return rv;
    }
    if (!mk_is_page_proof(proof))
        return mk_proof_decode(ret, proof, arena, reterr);
    rv = mk_page_proof_decode(&p, proof, arena, reterr);
    if (rv == 0)
        *ret = range_origin(&p);
    return rv;
}

void mk_range_page_set_next(struct mk_range_page *io, const struct mk_range *range,
                            const struct mk_type *key, struct mk_arena *arena)
{
    struct mk_sort_key last;

    if (!io->more || io->entries.n == 0 ||
        mk_sort_key_of(&last, key, io->entries.v[io->entries.n - 1].key, NULL) != 0)
        return;
    mk_datum_copy(&io->next, &mk_range_type, range, arena);
    mk_range_narrow(&io->next, range->reverse ? MK_RANGE_BEFORE : MK_RANGE_AFTER, &last, arena);
}

int mk_page_answers(const struct mk_proven_page *p, const struct mk_range *range,
                    struct mk_fault *reterr)
{
    const struct mk_range *proven = &p->range;
    const size_t n = p->page.entries.n;

    if (!mk_bytes_eq(proven->from, range->from) || proven->to.some != range->to.some ||
        (range->to.some && !mk_bytes_eq(proven->to.v, range->to.v)) ||
        proven->reverse != range->reverse)
        return mk_fault(reterr, MK_EREFUSED, "it is for another range");
    if (range->limit > 0 && n > range->limit)
        return mk_fault(reterr, MK_EREFUSED, "it has more entries than the limit");
    if (p->page.more && n == proven->limit && n != range->limit)
        return mk_fault(reterr, MK_EREFUSED,
                        "it was made with a limit of %zu, and leaves out further entries", n);
    return 0;
}

static int range_check_page(struct mk_proven_page *io, const struct mk_page_proof *p,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    int rv;

    *io = (struct mk_proven_page){
        .stable_id = p->stable_id,
        .deployment = head->deployment,
        .surface = io->surface,
        .layout = p->layout,
        .range = p->range,
        .page = {.entries = p->page.entries, .version = head->index, .time_ms = head->time_ms},
        .lower = {p->page.lower.some, p->page.lower.v.key},
        .higher = {p->page.higher.some, p->page.higher.v.key},
        .epoch = head->epoch};
    rv = mk_range_proof_check(&io->page.more, &head->state, io->surface.key, &p->range, &p->page,
                              reterr);
    if (rv == 0)
        mk_range_page_set_next(&io->page, &p->range, io->surface.key, arena);
    return rv;
}

int mk_page_proof_check(struct mk_proven_page *ret, struct mk_bytes proof,
                        const struct mk_reference *anchor, const struct mk_page_rules *rules,
                        struct mk_arena *arena, struct mk_fault *reterr)
{
    static const struct mk_page_rules none;
    struct mk_proven_page proven = {0};
    struct mk_page_proof p;
    struct mk_proof origin;
    int rv = mk_proof_check_anchor(anchor, reterr);

    rules = rules != NULL ? rules : &none;
    if (rv == 0)
        rv = mk_page_proof_decode(&p, proof, arena, reterr);
    if (rv != 0)
        return rv;
    origin = range_origin(&p);
    rv = mk_proof_check_surface(&proven.surface, &origin, anchor,
                                &(struct mk_proof_rules){.surface = rules->surface}, arena, reterr);
    if (rv == 0)
        rv = range_check_page(&proven, &p, arena, reterr);
    if (rv == 0 && rules->range != NULL)
        rv = mk_page_answers(&proven, rules->range, reterr);
    if (rv == 0)
        rv = mk_proof_certified(&proven.page.members, &origin, anchor, reterr);
    if (rv == 0 && rules->max_age_ms > 0)
        rv = mk_reader_fresh(&p.certificate, rules->now_ms, rules->max_age_ms, reterr);
    if (rv == 0)
        *ret = proven;
    return rv;
}
