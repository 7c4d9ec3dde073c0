/* losses.c - observations that lose data, and so take enough peers that one is honest (state.h).
 *
 * Evidence proves a commit, but its sender chooses the certificate and the moment. A commit is lost
 * if that certificate has a signer without a card, and it displaces older data if the organism has
 * no room. Where a minority may lie, such an observation is only a vote. The commit waits, and
 * another peer can still bring a better certificate. */
#include "span/state.h"

#include <mosaik/distrust.h>

MK_STRUCT_DEFINE(span_loss_vote, "SpanLossVote", SPAN_LOSS_VOTE_TABLE)

bool span_distrusts_peers(const struct span *s, const struct mk_apply *a)
{
    return span_revision(s) >= SPAN_REVISION_LOSSES && mk_apply_tolerates_liars(a);
}

bool span_loss_has_vote(const struct span *s, const struct span_loss_vote *vote)
{
    const struct span_loss_vote *cast = coa_table_find(&s->losses, vote);

    return cast != NULL && mk_id_eq(&cast->deployment, &vote->deployment) &&
           cast->through >= vote->through;
}

size_t span_loss_votes(const struct span *s, const struct mk_roster *r, struct span_loss_vote like)
{
    size_t n = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        like.peer = r->peers.v[i];
        n += span_loss_has_vote(s, &like);
    }
    return n;
}

static void losses_keep(struct span *s, const struct mk_roster *r,
                        const struct span_loss_vote *vote)
{
    for (size_t i = s->losses.n; i-- > 0;) {
        const struct span_loss_vote *old = coa_table_at(&s->losses, i);

        if (!mk_roster_has(r, &old->peer))
            coa_table_remove(&s->losses, old);
    }
    coa_table_put(&s->losses, vote);
}

bool span_loss_agree(struct span *s, const struct mk_apply *a, const struct span_seat *seat,
                     const struct span_cursor *cursor, uint64_t index, uint64_t through)
{
    const struct mk_roster *r = mk_apply_roster(a);
    struct span_loss_vote vote = {mk_member_id_of(&seat->member.stable_id),
                                  (uint8_t)(cursor - seat->histories[0].cursors),
                                  *mk_apply_sender(a), seat->record.deployment, through};

    if (!span_distrusts_peers(s, a))
        return true;
    if (!span_loss_has_vote(s, &vote))
        losses_keep(s, r, &vote);
    vote.through = index;
    return span_loss_votes(s, r, vote) >= mk_trust_to_forge(mk_apply_trust(a), r);
}
