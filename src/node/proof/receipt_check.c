/* receipt_check.c - reading and verifying the proof of a command's outcome (mosaik/receipt.h). */
#include <mosaik/receipt.h>

#include "collections/certificate.h"
#include "collections/surface.h"
#include "node/evidence.h"
#include "state/writes.h"

#include <internal/outcome.h>
#include <internal/proof_types.h>

MK_STRUCT_DEFINE(mk_receipt_proof, "ReceiptProof", MK_RECEIPT_PROOF_TABLE)

void mk_receipt_proof_encode(struct mk_buf *out, const struct mk_receipt_proof *p)
{
    mk_buf_put_str(out, MK_RECEIPT_PROOF_MAGIC);
    mk_encode(out, &mk_receipt_proof_type, p);
}

bool mk_is_receipt_proof(struct mk_bytes proof)
{
    struct mk_arena arena = {0};
    const bool is = mk_proof_unwrap(&proof, MK_RECEIPT_PROOF_MAGIC, &arena, NULL) == 0;

    mk_arena_done(&arena);
    return is;
}

int mk_receipt_proof_decode(struct mk_receipt_proof *ret, struct mk_bytes proof,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = mk_proof_unwrap(&proof, MK_RECEIPT_PROOF_MAGIC, arena, reterr);

    if (rv != 0)
        return rv;
    rv = mk_decode(ret, &mk_receipt_proof_type, proof, arena, &why);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the proof is damaged or cut off: %.300s",
                                   why.text);
}

/* A successor begins its receipts anew. So only the time can be compared with a later roster
 * change, as for an answer. */
struct mk_proof mk_receipt_proof_origin(const struct mk_receipt_proof *p)
{
    return (struct mk_proof){.stable_id = p->stable_id,
                             .kind = MK_PROOF_KIND_ANSWER,
                             .record = p->record,
                             .chain = p->chain,
                             .certificate = p->certificate};
}

static int receipt_check_subject(const struct mk_receipt_proof *p,
                                 const struct mk_reference *anchor,
                                 const struct mk_receipt_rules *rules, struct mk_fault *reterr)
{
    if (!mk_id_eq(&p->stable_id, &anchor->stable_id))
        return mk_fault(reterr, MK_EREFUSED, "it is for another component, %s",
                        MK_HEX(&p->stable_id));
    /* A barrier succeeds without reaching the machine, and its bytes may spell a command. */
    if (p->barrier)
        return mk_fault(reterr, MK_EREFUSED, "it is for a barrier, not for a command");
    if (rules->command != NULL && !mk_bytes_eq(*rules->command, p->command))
        return mk_fault(reterr, MK_EREFUSED, "it is for another command");
    if (rules->sender != NULL && !mk_peer_eq(rules->sender, &p->sender))
        return mk_fault(reterr, MK_EREFUSED, "it is for another sender, %s", MK_HEX(&p->sender));
    return 0;
}

static int receipt_check_links(const struct mk_receipt_proof *p, struct mk_arena *arena,
                               struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    const struct mk_id surface = mk_receipts_id(&p->stable_id), schema = mk_receipt_schema();
    const struct mk_id hash = mk_receipt_hash(&(struct mk_receipt){
        p->sender, p->barrier, p->session, p->number, p->end_ms, mk_hash(p->command),
        mk_hash(mk_encode_in(arena, &mk_outcome_type, &p->outcome))});
    uint64_t index = head->index - p->later.n;
    struct mk_id commit = mk_commit_hash(&p->before, index, &schema, &hash);

    if (!mk_id_eq(&surface, &head->surface))
        return mk_fault(reterr, MK_ESIGNATURE, "its certificate is not of the receipts");
    for (size_t i = 0; i < p->later.n; i++)
        commit = mk_commit_hash(&commit, ++index, &schema, &p->later.v[i]);
    if (head->index <= p->later.n || !mk_id_eq(&commit, &head->commit))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "its certificate is for another sender, command or outcome than it names");
    return 0;
}

/* Such an outcome was repeated for a session that had no hash of its command. */
static bool receipt_is_from_before(const struct mk_receipt_proof *p, const struct mk_trust *trust)
{
    for (size_t i = 0; i < p->chain.n && p->outcome.commits.n > 0; i++) {
        const struct mk_roster_change *c = &p->chain.v[i];
        const struct mk_commit_ref *first = &p->outcome.commits.v[0];

        if (!mk_id_eq(&c->roster.deployment, &p->certificate.head.deployment) ||
            mk_trust_tolerates_liars(trust, c->roster.epoch - 1))
            continue;
        for (size_t k = 0; k < c->heads.n; k++) {
            if (mk_id_eq(&c->heads.v[k].surface, &first->surface) &&
                first->index <= c->heads.v[k].index)
                return true;
        }
    }
    return false;
}

static int receipt_check_signers(unsigned *ret_members, const struct mk_receipt_proof *p,
                                 const struct mk_reference *anchor, struct mk_fault *reterr)
{
    const struct mk_proof origin = mk_receipt_proof_origin(p);
    struct mk_trust trust;
    const int rv = mk_proof_certified_under(ret_members, &trust, &origin, anchor, reterr);

    if (rv != 0)
        return rv;
    if (!mk_trust_tolerates_liars(&trust, p->certificate.head.epoch))
        return mk_fault(reterr, MK_EREFUSED,
                        "its signers had trust = \"all\", under which there are no receipts");
    if (receipt_is_from_before(p, &trust))
        return mk_fault(reterr, MK_EREFUSED,
                        "its outcome is from before the committee took majority trust, so nothing "
                        "ties it to the command");
    return 0;
}

int mk_receipt_proof_check(struct mk_proven_receipt *ret, struct mk_bytes proof,
                           const struct mk_reference *anchor, const struct mk_receipt_rules *rules,
                           struct mk_arena *arena, struct mk_fault *reterr)
{
    static const struct mk_receipt_rules none;
    struct mk_receipt_proof p;
    unsigned members;
    int rv = mk_proof_check_anchor(anchor, reterr);

    rules = rules != NULL ? rules : &none;
    if (rv == 0)
        rv = mk_receipt_proof_decode(&p, proof, arena, reterr);
    if (rv == 0)
        rv = receipt_check_subject(&p, anchor, rules, reterr);
    if (rv == 0)
        rv = receipt_check_links(&p, arena, reterr);
    if (rv == 0)
        rv = receipt_check_signers(&members, &p, anchor, reterr);
    if (rv == 0 && rules->max_age_ms > 0)
        rv = mk_reader_fresh(&p.certificate, rules->now_ms, rules->max_age_ms, reterr);
    if (rv != 0)
        return rv;
    *ret = (struct mk_proven_receipt){.stable_id = p.stable_id,
                                      .deployment = p.certificate.head.deployment,
                                      .sender = p.sender,
                                      .session = p.session,
                                      .number = p.number,
                                      .command = p.command,
                                      .answer = p.outcome.status == 0 ? p.outcome.answer
                                                                      : MK_BYTES(NULL, 0),
                                      .time_ms = p.certificate.head.time_ms,
                                      .epoch = p.certificate.head.epoch,
                                      .signers = (unsigned)p.certificate.signatures.n,
                                      .members = members};
    ret->status = mk_outcome_fault(&p.outcome, &ret->refusal);
    return 0;
}
