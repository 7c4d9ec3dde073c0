/* tally.c - verifies votes and certificates, makes certificates of votes, and finds conflicts.
 *
 * The signatures of a certificate are noted like single votes. So two conflicting certificates
 * convict the members that signed both (docs/spec/simplex.md, "Evidence"). */
#include "base/assert.h"
#include "simplex/simplex_int.h"

#include <string.h>

#define TALLY_VIEW_MAX (UINT64_MAX / 2) /* never reached; sums of views cannot overflow */

bool mk_simplex_is_well_formed(const struct mk_simplex_statement *st)
{
    return st->kind < MK_SIMPLEX_KINDS && st->block.view > 0 && st->block.view <= TALLY_VIEW_MAX &&
           (st->kind != mk_simplex_kind_Skip || mk_id_is_zero(&st->block.hash));
}

/* --- what is known ---------------------------------------------------------------------------- */

static const struct mk_simplex_vote *tally_vote_of(const struct mk_simplex_tally *t,
                                                   unsigned member)
{
    return t->voters & MK_SIMPLEX_BIT(member) ? &t->votes[member] : NULL;
}

static bool tally_is_certified(const struct mk_simplex *s, const struct mk_simplex_statement *st)
{
    const struct mk_simplex_cert *c = mk_simplex_view_cert(s, st->block.view, st->kind);

    return c != NULL && mk_simplex_ref_eq(&c->says.block, &st->block);
}

/* The member's known vote that conflicts with st, or NULL. */
static const struct mk_simplex_vote *tally_conflict(const struct mk_simplex_view *v,
                                                    unsigned member,
                                                    const struct mk_simplex_statement *st)
{
    for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
        const struct mk_simplex_vote *known = tally_vote_of(&v->tally[kind], member);

        if (known != NULL && mk_simplex_conflict(&known->says, st))
            return known;
    }
    return NULL;
}

static void tally_note(struct mk_simplex *s, struct mk_simplex_view *v, unsigned member,
                       const struct mk_simplex_vote *vote)
{
    struct mk_simplex_tally *t = &v->tally[vote->says.kind];
    const struct mk_simplex_vote *other = tally_conflict(v, member, &vote->says);

    MK_ASSERT(member < s->c.n && vote->says.block.view == v->number);
    if (other != NULL && !(s->convicted & MK_SIMPLEX_BIT(member))) {
        s->convicted |= MK_SIMPLEX_BIT(member);
        s->c.ops->evidence(s->c.arg, member, other, vote);
    }
    if (t->voters & MK_SIMPLEX_BIT(member))
        return;
    if (t->votes == NULL)
        t->votes = mk_alloc(s->c.n * sizeof *t->votes);
    t->votes[member] = *vote;
    t->voters |= MK_SIMPLEX_BIT(member);
    s->timer.silent[member] = 0;
}

/* A vote often comes twice, alone and in a certificate. It is verified once. */
static bool tally_verify(const struct mk_simplex *s, unsigned member,
                         const struct mk_simplex_vote *vote)
{
    const struct mk_simplex_view *v = mk_simplex_view_find(s, vote->says.block.view);
    const struct mk_simplex_vote *known =
        v != NULL ? tally_vote_of(&v->tally[vote->says.kind], member) : NULL;
    struct mk_id digest;

    if (known != NULL && mk_simplex_ref_eq(&known->says.block, &vote->says.block) &&
        memcmp(&known->signature, &vote->signature, sizeof vote->signature) == 0)
        return true;
    digest = mk_simplex_digest(&s->c.instance, &vote->says);
    return s->c.ops->verify(s->c.arg, member, &digest, &vote->signature);
}

static uint64_t tally_joined(const struct mk_simplex *s, const struct mk_simplex_tally *t)
{
    uint64_t joined = 0;

    for (unsigned member = 0; member < s->c.n; member++) {
        const struct mk_simplex_vote *vote = tally_vote_of(t, member);

        if (vote != NULL && mk_simplex_ref_eq(&vote->says.block, &t->own.says.block))
            joined |= MK_SIMPLEX_BIT(member);
    }
    return joined;
}

uint16_t mk_simplex_abstainers(const struct mk_simplex *s, uint64_t first, uint64_t last)
{
    uint64_t abstainers = 0;

    for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
        uint64_t joined = 0;
        bool lacks_cert = false;

        for (size_t i = 0; i < s->n_views && s->views[i]->number <= last; i++) {
            const struct mk_simplex_tally *t = &s->views[i]->tally[kind];

            if (s->views[i]->number < first || !mk_simplex_view_is_open(s, s->views[i]->number) ||
                t->own_state != MK_SIMPLEX_RELEASED)
                continue;
            joined |= tally_joined(s, t);
            lacks_cert |= !t->certified;
        }
        abstainers |= lacks_cert ? ~joined : 0;
    }
    return (uint16_t)(abstainers & (MK_SIMPLEX_BIT(s->c.n) - 1));
}

/* --- certificates ----------------------------------------------------------------------------- */

static bool tally_is_quorum(const struct mk_simplex *s, const struct mk_simplex_cert *c)
{
    return mk_simplex_is_well_formed(&c->says) && c->signers < MK_SIMPLEX_BIT(s->c.n) &&
           (unsigned)__builtin_popcount(c->signers) == s->c.quorum &&
           c->signatures.n == s->c.quorum;
}

/* c is valid, new and stored. */
static void tally_keep(struct mk_simplex *s, const struct mk_simplex_cert *c)
{
    struct mk_simplex_view *v = mk_simplex_view_make(s, c->says.block.view);
    struct mk_simplex_tally *t = &v->tally[c->says.kind];
    size_t size = c->signatures.n * sizeof *c->signatures.v;

    for (unsigned member = 0, i = 0; member < s->c.n; member++)
        if (c->signers & MK_SIMPLEX_BIT(member))
            tally_note(s, v, member, &(struct mk_simplex_vote){c->says, c->signatures.v[i++]});
    /* Not an assertion, since enough liars can cause it. */
    for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++)
        if (v->tally[kind].certified && mk_simplex_conflict(&v->tally[kind].cert.says, &c->says))
            s->forked = true;
    if (s->forked)
        return;

    MK_ASSERT(!t->certified);
    t->certified = true;
    t->cert = *c;
    t->cert.signatures.v = memcpy(mk_alloc(size), c->signatures.v, size);
    /* The finalization that is passed on makes older certificates useless to a peer. */
    t->cert_unsent = v->number > s->finalized.view ? s->links : 0;
    mk_simplex_rules_certified(s, &c->says);
}

/* Every certificate is stored, so a restart finds the same view, and the same fork. */
static void tally_certify(struct mk_simplex *s, const struct mk_simplex_cert *c)
{
    MK_ASSERT(tally_is_quorum(s, c));
    mk_simplex_store(s, (struct mk_simplex_fact){mk_simplex_fact_Cert, .u.cert = *c});
    if (c->says.kind == mk_simplex_kind_Skip)
        s->missed[mk_simplex_leader(s, c->says.block.view)]++;
    tally_keep(s, c);
}

/* No view is too high for a certificate: an honest member has been there. */
int mk_simplex_tally_cert(struct mk_simplex *s, const struct mk_simplex_cert *c)
{
    if (!tally_is_quorum(s, c))
        return MK_EMALFORMED;
    if (s->forked || mk_simplex_view_is_old(s, c->says.block.view) ||
        tally_is_certified(s, &c->says))
        return 0;
    for (unsigned member = 0, i = 0; member < s->c.n; member++)
        if ((c->signers & MK_SIMPLEX_BIT(member)) &&
            !tally_verify(s, member, &(struct mk_simplex_vote){c->says, c->signatures.v[i++]}))
            return MK_EMALFORMED;
    tally_certify(s, c);
    return 0;
}

int mk_simplex_tally_restore(struct mk_simplex *s, const struct mk_simplex_cert *c)
{
    if (!tally_is_quorum(s, c))
        return MK_ECORRUPT;
    if (!tally_is_certified(s, &c->says))
        tally_keep(s, c);
    return 0;
}

/* --- votes ------------------------------------------------------------------------------------ */

void mk_simplex_tally_count(struct mk_simplex *s, struct mk_simplex_view *v, unsigned member,
                            const struct mk_simplex_vote *vote)
{
    struct mk_signature signatures[MK_SIMPLEX_MEMBERS_MAX];
    struct mk_simplex_cert c = {.says = vote->says, .signatures.v = signatures};

    tally_note(s, v, member, vote);
    for (unsigned m = 0; m < s->c.n && c.signatures.n < s->c.quorum; m++) {
        const struct mk_simplex_vote *known = tally_vote_of(&v->tally[c.says.kind], m);

        if (known != NULL && mk_simplex_ref_eq(&known->says.block, &c.says.block)) {
            c.signers |= (uint16_t)MK_SIMPLEX_BIT(m);
            signatures[c.signatures.n++] = known->signature;
        }
    }
    if (c.signatures.n == s->c.quorum && !tally_is_certified(s, &c.says) && !s->forked)
        tally_certify(s, &c);
}

/* A vote that follows its certificate is worth verifying only as evidence, or to show that its
 * member is active. timer.c skips it after n silent views; half of that leaves time for a late
 * vote. */
static bool tally_is_redundant(const struct mk_simplex *s, unsigned member,
                               const struct mk_simplex_statement *st)
{
    return tally_is_certified(s, st) && s->timer.silent[member] < s->c.n / 2 &&
           tally_conflict(mk_simplex_view_find(s, st->block.view), member, st) == NULL;
}

int mk_simplex_tally_vote(struct mk_simplex *s, unsigned peer, const struct mk_simplex_vote *vote)
{
    uint64_t view = vote->says.block.view;

    if (peer >= s->c.n || !mk_simplex_is_well_formed(&vote->says))
        return MK_EMALFORMED;
    /* Late votes of the other kinds are normal. This one shows that its sender is behind. */
    if (vote->says.kind == mk_simplex_kind_Skip && view <= s->finalized.view)
        mk_simplex_send_again(s, MK_SIMPLEX_BIT(peer));
    if (!mk_simplex_view_is_in_window(s, view) || tally_is_redundant(s, peer, &vote->says))
        return 0;
    if (!tally_verify(s, peer, vote))
        return MK_EMALFORMED;
    mk_simplex_tally_count(s, mk_simplex_view_make(s, view), peer, vote);
    return 0;
}
