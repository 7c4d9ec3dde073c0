/* rules.c - the rules of Simplex (docs/spec/simplex.md, "Rules").
 *
 * Why they are safe: two quorums share 2q - n members, and fewer than that are assumed to lie. So a
 * view has at most one notarized block (rule 3), and a finalized view has no skip certificate
 * (rules 4 and 5). A later block can pass over only skipped views (rules 2 and 3), so it descends
 * from every finalized block.
 *
 * Events only add to what is known. Each turn then tests the rules against that, so the order in
 * which blocks, votes and certificates arrive does not matter. */
#include "base/planted.h"
#include "simplex/simplex_int.h"

/* Ancestors that the owner is shown. It may propose the inputs of older ones again. */
#define RULES_PENDING_MAX 16u

unsigned mk_simplex_leader(const struct mk_simplex *s, uint64_t view)
{
    MK_ASSERT(view > 0);
    return (unsigned)((view - 1) % s->c.n);
}

/* Rule 1: any certificate of a view lets a member enter the next one.
 * Rule 6: a finalization commits its block and all ancestors, as soon as chain.c has them. */
void mk_simplex_rules_certified(struct mk_simplex *s, const struct mk_simplex_statement *st)
{
    if (st->block.view >= s->view) {
        s->view = st->block.view + 1;
        mk_simplex_view_make(s, s->view);
        mk_simplex_timer_enter(s);
    }
    if (st->kind == mk_simplex_kind_Finalize && st->block.view > s->finalized.view)
        s->finalized = st->block;
}

/* --- which blocks are valid ------------------------------------------------------------------- */

static bool rules_is_notarized(const struct mk_simplex *s, const struct mk_simplex_ref *block)
{
    const struct mk_simplex_cert *c =
        mk_simplex_view_cert(s, block->view, mk_simplex_kind_Notarize);

    /* A finalization implies a notarization. This also covers the genesis. */
    return mk_simplex_ref_eq(block, &s->finalized) ||
           (c != NULL && mk_simplex_ref_eq(block, &c->says.block));
}

/* The parent must be notarized, and all views between the two must be skipped. */
static bool rules_may_extend(const struct mk_simplex *s, const struct mk_simplex_ref *parent,
                             uint64_t view)
{
    MK_ASSERT(parent->view < view);
    for (uint64_t between = view - 1; between > parent->view; between--)
        if (mk_simplex_view_cert(s, between, mk_simplex_kind_Skip) == NULL &&
            !MK_PLANTED(SIMPLEX_UNCHECKED_GAP))
            return false;
    return rules_is_notarized(s, parent);
}

/* --- proposing -------------------------------------------------------------------------------- */

static struct mk_bytes rules_payload(struct mk_simplex *s, const struct mk_simplex_ref *parent)
{
    struct mk_bytes pending[RULES_PENDING_MAX] = {{0}};
    size_t n = 0;

    for (const struct mk_simplex_held *h = mk_simplex_chain_find(s, parent);
         h != NULL && n < RULES_PENDING_MAX; h = mk_simplex_chain_find(s, &h->block.parent))
        pending[n++] = h->block.payload;
    return s->c.ops->propose(s->c.arg, pending, n);
}

/* Rule 2: the leader proposes one block, on the highest notarized one. send.c puts the
 * certificates that justify it first. It does not wait for the disk, so a restarted leader may
 * propose a second block. That is harmless, since a proposal is not a vote. */
static void rules_propose(struct mk_simplex *s, struct mk_simplex_view *v)
{
    const struct mk_simplex_cert *highest = mk_simplex_highest(s);
    struct mk_simplex_block b = {.view = v->number};

    if (mk_simplex_leader(s, v->number) != s->c.self || v->proposed)
        return;
    if (highest != NULL)
        b.parent = highest->says.block;
    if (!rules_may_extend(s, &b.parent, b.view) || !mk_simplex_chain_has_room(s, false))
        return;
    if (mk_simplex_chain_has_room(s, true))
        b.payload = rules_payload(s, &b.parent);
    if (b.payload.n == 0 && !mk_simplex_timer_needs_block(s))
        return;
    MK_ASSERT(b.payload.n <= MK_SIMPLEX_PAYLOAD_MAX);
    v->proposed = true;
    v->proposal = mk_simplex_chain_hold(s, &b)->ref;
    v->proposal_unsent = s->links;
}

/* Only the leader's first block is kept. */
int mk_simplex_rules_proposal(struct mk_simplex *s, unsigned peer, const struct mk_simplex_block *b)
{
    struct mk_simplex_view *v;

    if (b->parent.view >= b->view || peer != mk_simplex_leader(s, b->view))
        return MK_EMALFORMED;
    if (b->view <= s->committed.view || !mk_simplex_view_is_in_window(s, b->view) ||
        !mk_simplex_chain_has_room(s, b->payload.n > 0))
        return 0;
    v = mk_simplex_view_make(s, b->view);
    if (!v->proposed) {
        v->proposed = true;
        v->proposal = mk_simplex_chain_hold(s, b)->ref;
        s->timer.silent[peer] = 0;
    }
    return 0;
}

/* --- voting ----------------------------------------------------------------------------------- */

/* Rule 3: store the leader's first block if it is valid, and vote to notarize it. A vote to skip
 * does not prevent this: a late block can still be committed as the ancestor of a later one. */
static void rules_notarize(struct mk_simplex *s, struct mk_simplex_view *v)
{
    struct mk_simplex_held *h;

    if (!v->proposed || mk_simplex_has_voted(v, mk_simplex_kind_Notarize))
        return;
    h = mk_simplex_chain_find(s, &v->proposal);
    MK_ASSERT(h != NULL);
    if (!rules_may_extend(s, &h->block.parent, v->number))
        return;
    if (h->block.payload.n > 0 && !s->c.ops->accept(s->c.arg, h->block.payload))
        return;
    mk_simplex_chain_store(s, h);
    mk_simplex_vote_cast(s, v, mk_simplex_kind_Notarize);
}

/* Rule 4: once that block is notarized, vote to finalize it, unless this member has voted to skip
 * the view. tally.c has stored the notarization. */
static void rules_finalize(struct mk_simplex *s, struct mk_simplex_view *v)
{
    if (mk_simplex_has_voted(v, mk_simplex_kind_Notarize) && rules_is_notarized(s, &v->proposal) &&
        !mk_simplex_has_voted(v, mk_simplex_kind_Skip) &&
        !mk_simplex_has_voted(v, mk_simplex_kind_Finalize))
        mk_simplex_vote_cast(s, v, mk_simplex_kind_Finalize);
}

/* Rule 5: when the timer ends, vote to skip the present view. The member cannot have voted to
 * finalize it, since the notarization would have moved it to the next one. */
static void rules_skip(struct mk_simplex *s, struct mk_simplex_view *v)
{
    if (mk_simplex_timer_has_ended(s) && !mk_simplex_has_voted(v, mk_simplex_kind_Skip)) {
        mk_simplex_timer_note_skip(s);
        mk_simplex_vote_cast(s, v, mk_simplex_kind_Skip);
    }
}

void mk_simplex_rules_apply(struct mk_simplex *s)
{
    struct mk_simplex_view *present = mk_simplex_view_find(s, s->view);

    if (!mk_simplex_is_voting(s))
        return;
    rules_propose(s, present);
    /* Also in views that it has left: a notarization can arrive before its block, and the
     * finalization may need this member's vote. */
    for (size_t i = 0; i < s->n_views; i++)
        if (mk_simplex_view_is_open(s, s->views[i]->number)) {
            rules_notarize(s, s->views[i]);
            rules_finalize(s, s->views[i]);
        }
    rules_skip(s, present);
}
