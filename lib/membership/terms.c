/* terms.c - the rules for ending and extending a membership. See draft.h. */
#include "membership/draft.h"

int membership_draft_end(struct membership_draft *d, const struct membership_end *c)
{
    struct membership_record *x = membership_list_find(&d->list, &c->id);
    const bool own = x == d->author;

    if (x == NULL)
        return MEMBERSHIP_REFUSE(d, "there is no such member");
    if (!own && (!membership_draft_is_active(d, d->author) || !membership_draft_manages(d, x)))
        return MEMBERSHIP_REFUSE(d, "only an admin or its sponsor removes a member");
    /* A key change must not outrun a removal, but a replay must not hit a member who is back. */
    for (struct membership_record *y = x + 1; !own && y < d->list.v + d->list.n; y++) {
        /* messages: data, a field of a signed record */
        if (mk_str_is(x->reason, MEMBERSHIP_REPLACED) && y->peer.some &&
            mk_id_eq(&y->identity, &x->identity))
            x = y;
    }
    if (!own && !c->left && x->ended == membership_standing_Left) /* nor must leaving */
        membership_draft_edit(d, x)->ended = membership_standing_Removed;
    /* A fork of release 0.4.0 withdrew a reusable invitation, and kept its jobs. */
    if (d->at.revision >= MEMBERSHIP_DETAILS_SINCE && !x->peer.some && x->lease_s != 0)
        membership_draft_close_sponsored(d, x);
    if (x->ended != membership_standing_Member)
        return 0;
    if (!own && (x->admin || x->approved || x->seated))
        return MEMBERSHIP_REFUSE(d, "a host or an admin is removed by a majority of the hosts");
    if (membership_draft_check_departure(d, x) != 0)
        return MK_EREFUSED;
    membership_draft_terminate(
        d, x, c->left ? membership_standing_Left : membership_standing_Removed, c->reason);
    return 0;
}

/* Sponsored agents that were to end with x still do, and none outlasts it. */
static void terms_set_end(struct membership_draft *d, struct membership_record *x, uint64_t until_s)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool follows = y->until_s == x->until_s && !(y->lease_s != 0 && y->peer.some);

        if (y->ended == membership_standing_Member &&
            (membership_record_sponsors(x, y) || membership_draft_allowance_holder(d, y) == x))
            membership_draft_edit(d, y)->until_s =
                follows ? until_s : membership_earlier(y->until_s, until_s);
    }
    membership_draft_edit(d, x)->until_s = until_s;
}

int membership_draft_extend(struct membership_draft *d, const struct membership_extend *c)
{
    struct membership_record *x = membership_list_find(&d->list, &c->id);
    const struct membership_record *sponsor = x != NULL ? membership_draft_sponsor(d, x) : NULL;
    uint64_t until_s = membership_earlier(c->until_s, sponsor != NULL ? sponsor->until_s : 0);

    if (x == NULL || x->host || x->ended != membership_standing_Member ||
        c->until_s > MEMBERSHIP_TIME_MAX_S)
        return MEMBERSHIP_REFUSE(d, "only an agent that was not removed can be extended");
    if (!membership_draft_manages(d, x) && !(x == d->author && x->lease_s != 0))
        return MEMBERSHIP_REFUSE(d, "only an admin or its sponsor extends a membership");
    if (x->admin && x != d->author && membership_earlier(until_s, x->until_s) != x->until_s)
        return MEMBERSHIP_REFUSE(d, "an admin's membership is not shortened by another admin");
    if (!d->author->admin && !membership_draft_is_active(d, x))
        return MEMBERSHIP_REFUSE(d, "that membership has ended; make a new invitation");
    if (x->lease_s != 0 && x->peer.some)
        until_s = membership_earlier(until_s, d->at.now_s + x->lease_s);
    terms_set_end(d, x, until_s);
    if (sponsor == NULL && x->lease_s == 0)
        x->allowance = c->allowance;
    return 0;
}
