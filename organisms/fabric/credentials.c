/* credentials.c - claims that are no quotes: JWTs, and answers that a broker certified (fabric.h).
 *
 * Each gives one card. It never replaces a better card that still counts, since it would cost the
 * bearer an attestation. */
#include "fabric/internal.h"

#include <mosaik/handover.h>

#include "broker/broker.h"

#include <mosaik/ticket.h>

MK_STRUCT_DEFINE(fabric_issuer, "FabricIssuer", FABRIC_ISSUER_TABLE)
MK_SEQ_DEFINE(fabric_issuers, fabric_issuer, FABRIC_SOURCES_MAX, 0)
MK_STRUCT_DEFINE(fabric_broker, "FabricBroker", FABRIC_BROKER_TABLE)
MK_SEQ_DEFINE(fabric_brokers, fabric_broker, FABRIC_SOURCES_MAX, 0)
MK_STRUCT_DEFINE(fabric_token, "Token", FABRIC_TOKEN_TABLE)
MK_STRUCT_DEFINE(fabric_answer, "Answer", FABRIC_ANSWER_TABLE)

static bool credential_is_score(uint16_t bps)
{
    return bps > 0 && bps <= FABRIC_BUILT_BPS;
}

int fabric_credentials_check(const struct fabric *content, struct mk_fault *reterr)
{
    struct mk_fault why;

    for (size_t i = 0; i < content->issuers.n; i++) {
        const struct fabric_issuer *x = &content->issuers.v[i];
        const struct mk_acl_clause clause = {mk_acl_clause_RequireJwt,
                                             .u.require_jwt = {x->issuer, x->algorithm, x->key}};

        if (mk_acl_check(&(struct mk_acl_composition){.clauses = {&clause, 1}}, &why) != 0)
            return mk_fault_from(reterr, MK_EMALFORMED, &why, "issuers.%zu: %s", i, why.text);
        if (!credential_is_score(x->score_bps))
            return mk_fault(reterr, MK_EMALFORMED, "issuers.%zu: state score_bps, 1 to 10000", i);
    }
    for (size_t i = 0; i < content->brokers.n; i++) {
        if (!credential_is_score(content->brokers.v[i].score_bps) ||
            content->brokers.v[i].slot_ms == 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "brokers.%zu: state score_bps, 1 to 10000, and the genesis_ms and "
                            "slot_ms of its unseal",
                            i);
    }
    return 0;
}

/* card has its score, its evidence and the credential's own end. */
static int credential_grant(struct fabric_machine *f, struct mk_apply *a, enum fabric_reason kind,
                            struct span_attested card)
{
    const struct mk_score *held = mk_apply_get(a, FABRIC_SCORES, mk_apply_sender(a));

    if (f->now_ms == 0)
        return fabric_refuse(f, a, kind, "time",
                             "the committee has only just started; try again in a second");
    if (card.valid_until_ms <= f->now_ms)
        return fabric_refuse(f, a, kind, "expired", "it is too old for a card; bring a new one");
    if (coa_table_find(&f->used, &card.evidence) != NULL)
        return fabric_refuse(f, a, kind, "repeated", "it has given a card before; bring a new one");
    if (held != NULL && held->score_bps > card.score_bps && held->valid_until_ms > f->now_ms)
        return fabric_refuse(f, a, kind, "card", "this key has a better one");
    card.peer = *mk_apply_sender(a);
    card.valid_until_ms = mk_min(card.valid_until_ms, mk_add_sat(f->now_ms, f->content.valid_ms));
    coa_table_put(&f->used, &card.evidence);
    coa_table_trim(&f->used, SOCIETY_KEYS_MAX);
    return fabric_accept(f, a, &card);
}

/* Without the signature, of which anybody can make a second one under ECDSA. */
static struct mk_id credential_token_id(struct mk_bytes jwt)
{
    while (jwt.n > 0 && jwt.p[jwt.n - 1] != '.')
        jwt.n--;
    return mk_hash(jwt);
}

int fabric_token_apply(struct fabric_machine *f, struct mk_apply *a, struct mk_bytes jwt)
{
    struct span_attested card = {.evidence = credential_token_id(jwt)};

    for (size_t i = 0; jwt.n <= MK_TICKET_MAX && i < f->content.issuers.n; i++) {
        const struct fabric_issuer *x = &f->content.issuers.v[i];

        card.score_bps = x->score_bps;
        if (mk_jwt_check(jwt, x->issuer, x->algorithm, x->key, &f->stable_id, mk_apply_sender(a),
                         f->now_ms, &card.valid_until_ms, NULL) == 0)
            return credential_grant(f, a, FABRIC_TOKEN, card);
    }
    /* The verifier's own reason may quote a library, and a refusal is replicated state. */
    return fabric_refuse(f, a, FABRIC_TOKEN, "token",
                         "it must be signed by one of `issuers`, be valid now, and have this "
                         "fabric's stable id as aud and this key as sub");
}

/* Nothing is remembered of a broker: the evidence stands by itself, as a proof does. */
static const struct broker_result *credential_resolve(const struct fabric_broker *b,
                                                      uint16_t revision, struct mk_apply *a,
                                                      const struct mk_exhibit *e,
                                                      struct mk_fault *reterr)
{
    struct mk_evidence_anchor anchor = {b->stable_id, .operator_ = {true, b->operator},
                                        .surfaces = &broker_evidence, .n_surfaces = 1,
                                        .knows_trust = true};
    struct mk_evidence_book book = {0};
    const struct broker_result *r = NULL;
    struct mk_resolved commit;
    int rv;

    if (revision >= 2)
        mk_handover_follow(&anchor, e);
    rv = mk_evidence_resolve(&book, &anchor, e, &commit, reterr);
    mk_evidence_book_done(&book);
    mk_apply_cite(a, &e->pointer, rv == 0, rv == 0 ? "" : reterr->text);
    if (rv == 0 && !commit.marker)
        r = mk_decode_in(mk_apply_arena(a), &broker_result_type, commit.payload);
    if (r != NULL && r->outcome.tag == broker_outcome_Agreed)
        return r;
    if (rv == 0)
        mk_fault(reterr, MK_EREFUSED, "the workers agreed on none");
    return NULL;
}

int fabric_answer_apply(struct fabric_machine *f, struct mk_apply *a, const struct fabric_answer *x)
{
    const struct fabric_broker *b = NULL;
    const struct broker_result *r = NULL;
    struct mk_fault why = {"this fabric's content does not list that broker"};
    struct mk_buf message = {0};
    uint64_t due_ms;
    int rv;

    for (size_t i = 0; b == NULL && i < f->content.brokers.n; i++) {
        if (mk_id_eq(&f->content.brokers.v[i].stable_id, &x->result.stable_id))
            b = &f->content.brokers.v[i];
    }
    if (b != NULL)
        r = credential_resolve(b, f->base.machine.revision, a, &x->result, &why);
    if (r == NULL)
        return fabric_refuse(f, a, FABRIC_ANSWER, "answer", why.text);
    fabric_answer_message(&message, mk_apply_deployment(a), mk_apply_sender(a));
    rv = mk_verify(&r->outcome.u.agreed.digest, mk_buf_bytes(&message), &x->signature);
    mk_buf_done(&message);
    if (rv != 0)
        return fabric_refuse(f, a, FABRIC_ANSWER, "answer",
                             "its digest has not signed for this key");
    due_ms = lattice_time_ms(&(struct lattice_clock){b->genesis_ms, b->slot_ms}, r->slot, 0);
    return credential_grant(
        f, a, FABRIC_ANSWER,
        (struct span_attested){.score_bps = b->score_bps,
                               .valid_until_ms = mk_add_sat(due_ms, f->content.valid_ms),
                               .evidence = r->request});
}
