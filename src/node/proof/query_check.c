/* query_check.c - reading and verifying the proof of a query's answer (mosaik/query.h). */
#include <mosaik/query.h>

#include "collections/certificate.h"
#include "node/evidence.h"
#include "reader/vouch.h"

#include <internal/outcome.h>
#include <internal/proof_types.h>

MK_STRUCT_DEFINE(mk_query_proof, "QueryProof", MK_QUERY_PROOF_TABLE)

void mk_query_proof_encode(struct mk_buf *out, const struct mk_query_proof *p)
{
    mk_buf_put_str(out, MK_QUERY_PROOF_MAGIC);
    mk_encode(out, &mk_query_proof_type, p);
}

bool mk_is_query_proof(struct mk_bytes proof)
{
    struct mk_arena arena = {0};
    const bool is = mk_proof_unwrap(&proof, MK_QUERY_PROOF_MAGIC, &arena, NULL) == 0;

    mk_arena_done(&arena);
    return is;
}

int mk_query_proof_decode(struct mk_query_proof *ret, struct mk_bytes proof, struct mk_arena *arena,
                          struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = mk_proof_unwrap(&proof, MK_QUERY_PROOF_MAGIC, arena, reterr);

    if (rv != 0)
        return rv;
    rv = mk_decode(ret, &mk_query_proof_type, proof, arena, &why);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the proof is damaged or cut off: %.300s",
                                   why.text);
}

struct mk_proof mk_query_proof_origin(const struct mk_query_proof *p)
{
    return (struct mk_proof){.stable_id = p->stable_id,
                             .kind = MK_PROOF_KIND_ANSWER,
                             .record = p->record,
                             .chain = p->chain,
                             .certificate = p->certificate};
}

static int query_check_subject(const struct mk_query_proof *p, const struct mk_reference *anchor,
                               const struct mk_query_rules *rules, struct mk_arena *arena,
                               struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    const struct mk_vouch_subject subject = {
        head->deployment, p->caller, mk_hash(p->query),
        mk_hash(mk_encode_in(arena, &mk_outcome_type, &p->outcome))};
    const struct mk_head stated = mk_vouch_head(&subject, head->epoch, head->index, head->time_ms);

    if (!mk_id_eq(&p->stable_id, &anchor->stable_id))
        return mk_fault(reterr, MK_EREFUSED, "it is for another component, %s",
                        MK_HEX(&p->stable_id));
    if (rules->query != NULL && !mk_bytes_eq(*rules->query, p->query))
        return mk_fault(reterr, MK_EREFUSED, "it is for another query");
    if (rules->caller != NULL && !mk_peer_eq(rules->caller, &p->caller))
        return mk_fault(reterr, MK_EREFUSED, "it is for another caller, %s", MK_HEX(&p->caller));
    if (!mk_head_eq(&stated, head))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "its certificate is for another caller, query or answer than it names");
    return 0;
}

int mk_query_proof_check(struct mk_proven_answer *ret, struct mk_bytes proof,
                         const struct mk_reference *anchor, const struct mk_query_rules *rules,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    static const struct mk_query_rules none;
    struct mk_query_proof p;
    struct mk_proof origin;
    unsigned members;
    int rv = mk_proof_check_anchor(anchor, reterr);

    rules = rules != NULL ? rules : &none;
    if (rv == 0)
        rv = mk_query_proof_decode(&p, proof, arena, reterr);
    if (rv == 0)
        rv = query_check_subject(&p, anchor, rules, arena, reterr);
    if (rv != 0)
        return rv;
    origin = mk_query_proof_origin(&p);
    rv = mk_proof_certified(&members, &origin, anchor, reterr);
    if (rv == 0 && rules->max_age_ms > 0)
        rv = mk_reader_fresh(&p.certificate, rules->now_ms, rules->max_age_ms, reterr);
    if (rv != 0)
        return rv;
    *ret = (struct mk_proven_answer){
        .stable_id = p.stable_id,
        .deployment = p.certificate.head.deployment,
        .caller = p.caller,
        .query = p.query,
        .answer = p.outcome.status == 0 ? p.outcome.answer : MK_BYTES(NULL, 0),
        .entry = p.certificate.head.index,
        .time_ms = p.certificate.head.time_ms,
        .epoch = p.certificate.head.epoch,
        .signers = (unsigned)p.certificate.signatures.n,
        .members = members,
        .is_read =
            p.outcome.status == 0 && mk_bytes_eq(p.query, mk_str_bytes(MK_STR(MK_QUERY_READ)))};
    ret->status = mk_outcome_fault(&p.outcome, &ret->refusal);
    return 0;
}
