/* inquiry.c - see mosaik/conflict.h: files and stores, merged into one dossier. */
#include "node/proof/inquiry.h"

#include "base/assert.h"

#include <mosaik/deployment.h>
#include <mosaik/network.h>
#include <mosaik/handover.h>
#include <mosaik/proof.h>

/* The buffers are arrays of what a dossier has, and of struct mk_deployment. */
/** The Deployment of a proof, and the hand-overs that lead to its signer. */
struct inquiry_record {
    struct mk_deployment record;
    struct mk_roster_changes handovers;
};

struct mk_inquiry {
    struct mk_buf statements, chain, runs, crossings, records;
    struct mk_id stable_id;
    struct mk_arena mem;
};

#define ARRAY(type, buf) {(const type *)(const void *)(buf).p, (buf).n / sizeof(type)}

struct mk_inquiry *mk_inquiry_new(void)
{
    return mk_alloc(sizeof(struct mk_inquiry));
}

void mk_inquiry_free(struct mk_inquiry *q)
{
    if (q == NULL)
        return;
    mk_buf_done(&q->statements);
    mk_buf_done(&q->chain);
    mk_buf_done(&q->runs);
    mk_buf_done(&q->crossings);
    mk_buf_done(&q->records);
    mk_arena_done(&q->mem);
    mk_free(q);
}

/* d is lent from q->mem. */
static void inquiry_merge(struct mk_inquiry *q, const struct mk_dossier *d)
{
    mk_buf_put(&q->statements, d->statements.v, d->statements.n * sizeof *d->statements.v);
    mk_buf_put(&q->chain, d->chain.v, d->chain.n * sizeof *d->chain.v);
    mk_buf_put(&q->runs, d->runs.v, d->runs.n * sizeof *d->runs.v);
    mk_buf_put(&q->crossings, d->crossings.v, d->crossings.n * sizeof *d->crossings.v);
}

static bool inquiry_add_proof(struct mk_inquiry *q, struct mk_bytes file)
{
    struct mk_statement s = {.tag = mk_statement_Certificate};
    struct mk_proof p;
    size_t n = 0;

    if (mk_proof_decode(&p, file, &q->mem, NULL) != 0)
        return false;
    s.u.certificate = p.certificate;
    while (n < p.chain.n && p.chain.v[n].roster.epoch == 0)
        n++;
    inquiry_merge(
        q, &(struct mk_dossier){{&s, 1}, {n < p.chain.n ? p.chain.v + n : NULL, p.chain.n - n}});
    if (p.record.some)
        mk_buf_put(&q->records, &(struct inquiry_record){p.record.v, {p.chain.v, n}},
                   sizeof(struct inquiry_record));
    if (mk_id_is_zero(&q->stable_id))
        q->stable_id = p.stable_id;
    return true;
}

static bool inquiry_add_bare(struct mk_inquiry *q, struct mk_bytes file)
{
    static const struct mk_type *const types[] = {
        [mk_statement_Certificate] = &mk_certificate_type,
        [mk_statement_Sealed] = &mk_sealed_type,
        [mk_statement_Change] = &mk_roster_change_type,
    };

    for (unsigned tag = 0; tag < MK_COUNT(types); tag++) {
        struct mk_statement s = {.tag = tag};

        if (mk_decode(&s.u, types[tag], file, &q->mem, NULL) == 0) {
            inquiry_merge(q, &(struct mk_dossier){{&s, 1}});
            return true;
        }
    }
    return false;
}

int mk_inquiry_add(struct mk_inquiry *q, struct mk_bytes file, struct mk_fault *reterr)
{
    struct mk_dossier d;
    int rv;

    file = mk_arena_bytes(&q->mem, file);
    if (inquiry_add_proof(q, file) || inquiry_add_bare(q, file))
        return 0;
    rv = mk_dossier_decode(&d, file, &q->mem, reterr);
    if (rv == 0)
        inquiry_merge(q, &d);
    return rv;
}

void mk_inquiry_add_store(struct mk_inquiry *q, const struct mk_replay *r)
{
    struct mk_dossier d = mk_replay_dossier(r, &q->mem);
    struct mk_bytes files = mk_replay_conflicts(r);
    struct mk_reader in = {files.p, files.n, false};

    inquiry_merge(q, &d);
    while (in.n > 0) {
        uint32_t n = mk_read_u32le(&in);

        (void)mk_inquiry_add(q, mk_read_bytes(&in, n), NULL); /* a damaged one proves nothing */
    }
}

static struct mk_dossier inquiry_dossier(const struct mk_inquiry *q)
{
    return (struct mk_dossier){
        ARRAY(struct mk_statement, q->statements), ARRAY(struct mk_roster_change, q->chain),
        ARRAY(struct mk_run, q->runs), ARRAY(struct mk_crossing, q->crossings)};
}

bool mk_inquiry_subject(const struct mk_inquiry *q, struct mk_id *ret_deployment,
                        struct mk_id *ret_stable_id)
{
    struct mk_dossier d = inquiry_dossier(q);

    if (d.statements.n == 0)
        return false;
    *ret_deployment = *mk_statement_deployment(&d.statements.v[0]);
    *ret_stable_id = q->stable_id;
    return true;
}

int mk_inquiry_judge(const struct mk_inquiry *q, struct mk_conflict *ret,
                     const struct mk_reference *anchor, struct mk_fault *reterr)
{
    const struct inquiry_record *records = (const void *)q->records.p;
    const struct mk_roster *first = anchor->has_version0 ? &anchor->roster : NULL;
    struct mk_dossier d = inquiry_dossier(q);
    struct mk_trust trust = anchor->trust;

    for (size_t i = 0; i < q->records.n / sizeof *records && anchor->operator_.some; i++) {
        const struct mk_deployment *r = &records[i].record;
        const struct mk_id subject = mk_deployment_subject(r, NULL);

        if (mk_handover_leads(records[i].handovers, &subject, &anchor->operator_.v, &r->operator) &&
            mk_id_eq(&subject, &anchor->stable_id) && mk_deployment_verify(r) == 0 &&
            mk_deployment_anchor(r, &first, &trust, NULL) == 0)
            break;
    }
    if (first == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "it names no committee; use a file that does, or add a proof of this "
                        "deployment");
    mk_dossier_judge(&d, ret, first, 1, &trust);
    return 0;
}
