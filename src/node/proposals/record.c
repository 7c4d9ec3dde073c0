/* record.c - a proposal's signed parts: how they are made and verified. Pure.
 *
 * Every signature covers the proposal's hash, so none can be moved to another proposal. */
#include "node/proposals/wire.h"

#define RECORD_DECISIONS_MAX 128u

MK_STRUCT_DEFINE(mk_proposal_committee, "ProposalCommittee", MK_PROPOSAL_COMMITTEE_TABLE)
MK_SEQ_DEFINE(mk_proposal_committees, mk_proposal_committee, MK_PROPOSAL_COMMITTEES_MAX,
              MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(mk_proposal_content, "ProposalContent", MK_PROPOSAL_CONTENT_TABLE)
MK_BLOB_DEFINE(mk_proposal_body, MK_PROPOSAL_BODY_MAX)
MK_STRUCT_DEFINE(mk_proposal_header, "ProposalHeader", MK_PROPOSAL_HEADER_TABLE)
MK_STRUCT_DEFINE(mk_proposal_update, "ProposalUpdate", MK_PROPOSAL_UPDATE_TABLE)
MK_OPTION_DEFINE(mk_opt_proposal_update, mk_proposal_update)
MK_STRUCT_DEFINE(mk_proposal_decision, "ProposalDecision", MK_PROPOSAL_DECISION_TABLE)
MK_SEQ_DEFINE(mk_proposal_decisions, mk_proposal_decision, RECORD_DECISIONS_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(mk_proposal_record, "ProposalRecord", MK_PROPOSAL_RECORD_TABLE)
MK_STRUCT_DEFINE(mk_proposal_view, "ProposalView", MK_PROPOSAL_VIEW_TABLE)
MK_SEQ_DEFINE(mk_proposal_views, mk_proposal_view, 65536, 0)

const char *mk_proposal_state_name(enum mk_proposal_state s)
{
    static const char *const names[] = {
#define RECORD_NAME(constant, name) name,
        MK_PROPOSAL_STATE_MAP(RECORD_NAME)
#undef RECORD_NAME
    };

    return names[s];
}

struct mk_id mk_proposal_hash(const struct mk_proposal_header *h)
{
    struct mk_buf b = {0};
    struct mk_id hash;

    mk_buf_put_str(&b, "mosaik.proposal.v1");
    mk_encode(&b, &mk_proposal_header_type, h);
    hash = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return hash;
}

struct mk_proposal_content mk_proposal_content_of(struct mk_bytes content)
{
    if (content.n == 0)
        return (struct mk_proposal_content){0};
    return (struct mk_proposal_content){mk_hash(content), (uint32_t)mk_min(content.n, UINT32_MAX)};
}

/* --- what is signed; each replaces the buffer's content --------------------------------------- */

static struct mk_bytes record_message(struct mk_buf *b, const char *tag, const struct mk_id *hash)
{
    mk_buf_clear(b);
    mk_buf_put_str(b, tag);
    mk_buf_put(b, hash->b, sizeof hash->b);
    return mk_buf_bytes(b);
}

static struct mk_bytes record_header_message(struct mk_buf *b, const struct mk_id *hash)
{
    return record_message(b, "mosaik.proposal.header.v1", hash);
}

static struct mk_bytes record_update_message(struct mk_buf *b, const struct mk_id *hash,
                                             const struct mk_proposal_update *u)
{
    record_message(b, "mosaik.proposal.update.v1", hash);
    mk_buf_put_u64le(b, u->number);
    mk_buf_put_u8(b, u->cancels);
    mk_encode(b, &mk_proposal_content_type, &u->content);
    return mk_buf_bytes(b);
}

static struct mk_bytes record_decision_message(struct mk_buf *b, const struct mk_id *hash,
                                               const struct mk_proposal_decision *d)
{
    record_message(b, "mosaik.proposal.decision.v1", hash);
    mk_buf_put_u64le(b, d->number);
    mk_buf_put_u8(b, d->agrees);
    return mk_buf_bytes(b);
}

/* --- signing ---------------------------------------------------------------------------------- */

struct mk_proposal_record mk_proposal_sign(const struct mk_proposal_header *h,
                                           const struct mk_key *proposer)
{
    struct mk_proposal_record r = {*h};
    struct mk_buf b = {0};
    struct mk_id hash;

    r.header.proposer = proposer->peer;
    hash = mk_proposal_hash(&r.header);
    mk_sign(proposer, record_header_message(&b, &hash), &r.signature);
    mk_buf_done(&b);
    return r;
}

void mk_proposal_sign_update(struct mk_proposal_record *io, struct mk_proposal_update u,
                             const struct mk_key *proposer)
{
    const struct mk_id hash = mk_proposal_hash(&io->header);
    struct mk_buf b = {0};

    mk_sign(proposer, record_update_message(&b, &hash, &u), &u.signature);
    io->update = (struct mk_opt_proposal_update){true, u};
    mk_buf_done(&b);
}

void mk_proposal_put_decision(struct mk_proposal_record *io, const struct mk_proposal_decision *d,
                              struct mk_arena *a)
{
    const struct mk_proposal_decisions old = io->decisions;
    struct mk_proposal_decision *v = mk_arena_take(a, (old.n + 1) * sizeof *v);
    size_t n = 0, i = 0;

    while (i < old.n && mk_peer_cmp(&old.v[i].peer, &d->peer) < 0)
        v[n++] = old.v[i++];
    v[n++] = *d;
    i += i < old.n && mk_peer_eq(&old.v[i].peer, &d->peer);
    while (i < old.n)
        v[n++] = old.v[i++];
    if (n <= RECORD_DECISIONS_MAX)
        io->decisions = (struct mk_proposal_decisions){v, n};
}

void mk_proposal_decide(struct mk_proposal_record *io, const struct mk_key *member, bool agrees,
                        uint64_t now_ms, struct mk_arena *a)
{
    const struct mk_proposal_decision *old = mk_proposal_decision_of(io, &member->peer);
    const struct mk_id hash = mk_proposal_hash(&io->header);
    struct mk_proposal_decision d = {
        member->peer, mk_max(now_ms, old != NULL ? mk_add_sat(old->number, 1) : 0), agrees};
    struct mk_buf b = {0};

    mk_sign(member, record_decision_message(&b, &hash, &d), &d.signature);
    mk_proposal_put_decision(io, &d, a);
    mk_buf_done(&b);
}

/* --- verifying -------------------------------------------------------------------------------- */

static int record_check_content(const struct mk_proposal_content *c, struct mk_fault *reterr)
{
    if (c->size > MK_PROPOSAL_CONTENT_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a proposal's content has at most %u MiB",
                        MK_PROPOSAL_CONTENT_MAX >> 20);
    if ((c->size == 0) != mk_id_is_zero(&c->hash))
        return mk_fault(reterr, MK_EMALFORMED, "a proposal's content needs a hash and a size");
    return 0;
}

/* Without this rule, a stranger could make nodes store updates once a member has agreed. */
static int record_check_update(const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    const struct mk_proposal_update *u = &r->update.v;

    if (u->cancels ? u->content.size > 0 : r->header.content.size == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "an update either cancels a proposal, or follows its content");
    return record_check_content(&u->content, reterr);
}

/* Named twice, with two epochs, a committee could be changed twice by one consent. */
static int record_check_committees(const struct mk_proposal_committees *all,
                                   struct mk_fault *reterr)
{
    for (size_t i = 0; i < all->n; i++) {
        for (size_t k = 0; k < i; k++) {
            if (mk_id_eq(&all->v[i].deployment, &all->v[k].deployment))
                return mk_fault(reterr, MK_EMALFORMED, "a proposal names each committee once");
        }
    }
    return 0;
}

static bool record_is_signed(const struct mk_proposal_record *r)
{
    const struct mk_id hash = mk_proposal_hash(&r->header);
    const struct mk_peer *by = &r->header.proposer;
    struct mk_buf b = {0};
    int rv = mk_verify(by, record_header_message(&b, &hash), &r->signature);

    if (rv == 0 && r->update.some)
        rv = mk_verify(by, record_update_message(&b, &hash, &r->update.v), &r->update.v.signature);
    for (size_t i = 0; rv == 0 && i < r->decisions.n; i++) {
        const struct mk_proposal_decision *d = &r->decisions.v[i];

        rv = mk_verify(&d->peer, record_decision_message(&b, &hash, d), &d->signature);
    }
    mk_buf_done(&b);
    return rv == 0;
}

int mk_proposal_verify(const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    int rv = mk_validate(&mk_proposal_record_type, r, reterr);

    if (rv == 0)
        rv = record_check_committees(&r->header.committees, reterr);
    if (rv == 0)
        rv = record_check_content(&r->header.content, reterr);
    if (rv == 0 && r->update.some)
        rv = record_check_update(r, reterr);
    if (rv == 0 && !record_is_signed(r))
        rv = mk_fault(reterr, MK_ESIGNATURE, "a signature of the proposal is not valid");
    return rv;
}

const struct mk_proposal_decision *mk_proposal_decision_of(const struct mk_proposal_record *r,
                                                           const struct mk_peer *peer)
{
    for (size_t i = 0; i < r->decisions.n; i++) {
        if (mk_peer_eq(&r->decisions.v[i].peer, peer))
            return &r->decisions.v[i];
    }
    return NULL;
}

bool mk_proposal_agreed_by(const struct mk_proposal_record *r, const struct mk_peer *peer)
{
    const struct mk_proposal_decision *d = mk_proposal_decision_of(r, peer);

    return d != NULL && d->agrees;
}

size_t mk_proposal_count(const struct mk_proposal_record *r, const struct mk_roster *roster)
{
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++)
        n += mk_proposal_agreed_by(r, &roster->peers.v[i]);
    return n;
}
