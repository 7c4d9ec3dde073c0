/* vote.c - this member's own votes (docs/spec/simplex.md, "Rules", 7 and 8).
 *
 *   UNSIGNED --cast--> SIGNED --its record is durable--> RELEASED
 *
 * Only a released vote is sent or counted, so none leaves early inside a certificate either.
 * Records become durable in order: the block and the certificates that justify a vote are on the
 * disk before the vote is. */
#include "base/planted.h"
#include "simplex/simplex_int.h"

/* Rule 8. A member that lost its disk is admitted once a payload made after the loss is committed.
 * The view of the finalization that commits it is never skipped, and was notarized after the loss.
 * So no lost vote is in a later view, and only later views are open. A `base` alone does not tell
 * which view that is; the member then waits for a finalization. */
bool mk_simplex_is_voting(const struct mk_simplex *s)
{
    return s->c.self < s->c.n && (s->admitted || MK_PLANTED(SIMPLEX_EARLY_REJOIN)) &&
           s->finalized.view >= s->committed.view && !s->retired && !s->forked;
}

bool mk_simplex_has_voted(const struct mk_simplex_view *v, mk_simplex_kind_d kind)
{
    return v->tally[kind].own_state != MK_SIMPLEX_UNSIGNED;
}

static bool vote_conflicts(const struct mk_simplex_view *v, const struct mk_simplex_statement *st)
{
    for (mk_simplex_kind_d kind = 0; kind < MK_SIMPLEX_KINDS; kind++)
        if (mk_simplex_has_voted(v, kind) && mk_simplex_conflict(&v->tally[kind].own.says, st))
            return true;
    return false;
}

/* Nothing else signs. */
static struct mk_simplex_vote vote_sign(const struct mk_simplex *s, struct mk_simplex_statement st)
{
    const struct mk_simplex_view *v = mk_simplex_view_find(s, st.block.view);
    const struct mk_id digest = mk_simplex_digest(&s->c.instance, &st);
    struct mk_simplex_vote vote = {st};

    MK_ASSERT(v == NULL || !vote_conflicts(v, &st));
    s->c.ops->sign(s->c.arg, &vote.signature, &digest);
    return vote;
}

/* Rule 7. */
void mk_simplex_vote_cast(struct mk_simplex *s, struct mk_simplex_view *v, mk_simplex_kind_d kind)
{
    struct mk_simplex_tally *t = &v->tally[kind];
    struct mk_simplex_statement st = {
        kind, {v->number, kind == mk_simplex_kind_Skip ? MK_ZERO_ID : v->proposal.hash}};

    MK_ASSERT(mk_simplex_is_voting(s));
    MK_ASSERT(mk_simplex_view_is_open(s, v->number));
    MK_ASSERT(!mk_simplex_has_voted(v, kind));

    t->own = vote_sign(s, st);
    t->own_state = MK_SIMPLEX_SIGNED;
    t->own_sequence =
        mk_simplex_store(s, (struct mk_simplex_fact){mk_simplex_fact_Vote, .u.vote = t->own});
    if (MK_PLANTED(SIMPLEX_EARLY_VOTE))
        t->own_unsent = s->links;
}

struct mk_simplex_vote mk_simplex_vote_for_base(const struct mk_simplex *s,
                                                const struct mk_simplex_ref *base)
{
    MK_ASSERT(!mk_id_eq(&s->c.chain, &s->c.instance));
    MK_ASSERT(s->finalized.view == 0 && s->committed.view <= base->view);
    return vote_sign(s, (struct mk_simplex_statement){mk_simplex_kind_Finalize, *base});
}

void mk_simplex_vote_release(struct mk_simplex *s)
{
    /* Counting a vote may add a view, but only a later one. */
    for (size_t i = 0; i < s->n_views; i++)
        for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
            struct mk_simplex_tally *t = &s->views[i]->tally[kind];

            if (t->own_state == MK_SIMPLEX_SIGNED && t->own_sequence <= s->durable) {
                t->own_state = MK_SIMPLEX_RELEASED;
                t->own_unsent = s->links;
                mk_simplex_tally_count(s, s->views[i], s->c.self, &t->own);
            }
        }
}

/* Its sequence number stays 0, so the first turn releases it again. */
int mk_simplex_vote_restore(struct mk_simplex *s, const struct mk_simplex_vote *vote)
{
    const struct mk_simplex_statement *st = &vote->says;
    struct mk_simplex_view *v;

    if (!mk_simplex_is_well_formed(st) || s->c.self >= s->c.n)
        return MK_ECORRUPT;
    if (st->kind == mk_simplex_kind_Skip && MK_PLANTED(SIMPLEX_FORGOTTEN_SKIP))
        return 0;
    v = mk_simplex_view_make(s, st->block.view);
    /* The notarization was stored before a vote to finalize, and has ended that view. */
    if (vote_conflicts(v, st) || (st->kind == mk_simplex_kind_Finalize && v->number >= s->view))
        return MK_ECORRUPT;
    v->tally[st->kind].own = *vote;
    v->tally[st->kind].own_state = MK_SIMPLEX_SIGNED;
    if (st->kind == mk_simplex_kind_Notarize) {
        v->proposed = true;
        v->proposal = st->block;
    }
    return 0;
}
