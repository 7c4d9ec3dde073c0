/* votes.c - the rules by which the hosts decide on hosts and admins. See draft.h. */
#include "membership/draft.h"
#include "membership/roles.h"

int membership_draft_check_departure(struct membership_draft *d, const struct membership_record *x)
{
    if (membership_record_votes(x) && membership_draft_count(d, true) == 1)
        return MEMBERSHIP_REFUSE(d, "the only voting host cannot be removed");
    if (membership_record_votes(x) && membership_draft_count(d, false) >= MK_TRUST_MEMBERS_MIN &&
        membership_draft_count(d, true) <= MK_TRUST_MEMBERS_MIN)
        return MEMBERSHIP_REFUSE(
            d,
            "trust = \"majority\" needs %u hosts; add another one first, with `coalition "
            "society add-host`",
            MK_TRUST_MEMBERS_MIN);
    return 0;
}

static bool votes_is_carried(const struct membership_record *x, membership_motion_d motion)
{
    if (motion == membership_motion_AddHost)
        return x->approved;
    return motion != membership_motion_RemoveHost &&
           x->admin == (motion == membership_motion_AddAdmin);
}

static void votes_carry(struct membership_draft *d, struct membership_record *x,
                        membership_motion_d motion)
{
    x->approved |= motion == membership_motion_AddHost;
    x->admin = motion == membership_motion_AddHost || motion == membership_motion_AddAdmin;
    if (x->admin) /* they were cast against its earlier term */
        x->details.options.n = 0;
    if (motion == membership_motion_RemoveHost)
        membership_draft_terminate(d, x, membership_standing_Removed, MK_STR(""));
    else if (motion == membership_motion_RemoveAdmin)
        membership_draft_withdraw_invitations(d, x);
    else /* another admin may hold one, and would become this one */
        membership_draft_withdraw_rekeys(d, x);
}

void membership_draft_cast(struct membership_draft *d, struct membership_record *x,
                           const struct membership_record *voter, membership_motion_d motion)
{
    struct membership_ballot *v = mk_arena_take(d->arena, (x->ballots.n + 1) * sizeof *v);
    const size_t seated = membership_draft_count(d, false);
    size_t n = 0, ayes = 1;
    bool decided;

    for (const struct membership_record *h = d->list.v; h < d->list.v + d->list.n; h++)
        ayes += h != voter && membership_record_votes(h) &&
                membership_record_has_ballot(x, motion, &h->peer.v);
    decided = votes_is_carried(x, motion) || ayes > seated / 2 || (seated == 2 && voter->founder);
    for (size_t i = 0; i < x->ballots.n; i++) {
        const struct membership_ballot *b = &x->ballots.v[i];
        const bool same_question = b->motion / 2 == motion / 2;

        if (membership_record_votes(membership_list_of(&d->list, &b->host)) &&
            !(decided && b->motion == motion) &&
            !(same_question && mk_peer_eq(&b->host, &voter->peer.v)))
            v[n++] = *b;
    }
    if (!decided)
        v[n++] = (struct membership_ballot){voter->peer.v, motion};
    membership_draft_edit(d, x)->ballots = (struct membership_ballots){v, n};
    if (decided && !votes_is_carried(x, motion))
        votes_carry(d, x, motion);
}

struct membership_record *membership_draft_vote_subject(const struct membership_draft *d,
                                                        const struct mk_id *id, bool demotes)
{
    struct membership_record *x = membership_list_find(&d->list, id);

    return x != NULL && x->peer.some && demotes && d->at.revision >= MEMBERSHIP_DETAILS_SINCE
               ? membership_list_current(&d->list, &x->identity)
               : x;
}

int membership_draft_vote(struct membership_draft *d, const struct membership_vote *c)
{
    struct membership_record *x =
        membership_draft_vote_subject(d, &c->id, c->motion == membership_motion_RemoveAdmin);

    if (!membership_record_votes(d->author))
        return MEMBERSHIP_REFUSE(d, "only a voting host decides on hosts and admins");
    if (x == NULL || !x->peer.some)
        return MEMBERSHIP_REFUSE(d, "a vote is about a member that has joined");
    if (c->motion <= membership_motion_RemoveHost && !x->host)
        return MEMBERSHIP_REFUSE(d, "that member is not a host");
    membership_draft_choose_options(d, x, c->motion > membership_motion_RemoveHost,
                                    (struct membership_removal){0});
    if (x->ended != membership_standing_Member)
        return c->motion == membership_motion_RemoveHost
                   ? 0
                   : MEMBERSHIP_REFUSE(d, "that membership has ended");
    if (x->sponsor.some)
        return MEMBERSHIP_REFUSE(d, "a sponsored agent cannot be an admin");
    if (c->motion == membership_motion_AddAdmin &&
        membership_list_role(&d->list, x) == membership_role_Reader)
        return MEMBERSHIP_REFUSE(d, "a reader cannot be an admin; change its role first");
    if (c->motion == membership_motion_RemoveHost && membership_draft_check_departure(d, x) != 0)
        return MK_EREFUSED;
    membership_draft_cast(d, x, d->author, c->motion);
    return 0;
}
