/* draft.c - what the rules share. See draft.h. */
#include "membership/draft.h"

#include <mosaik/text.h>

#include <string.h>

#define OBSOLETE_FROM 1024u /* records, from which each new one drops an obsolete one */

struct membership_record *membership_draft_edit(struct membership_draft *d,
                                                struct membership_record *x)
{
    d->changed[x - d->list.v] = true;
    return x;
}

bool membership_draft_is_active(const struct membership_draft *d, const struct membership_record *x)
{
    return x != NULL && membership_record_standing(x, d->at.now_s) == membership_standing_Member;
}

bool membership_record_sponsors(const struct membership_record *sponsor,
                                const struct membership_record *x)
{
    return x->sponsor.some && mk_id_eq(&x->sponsor.v, &sponsor->identity);
}

struct membership_record *membership_draft_sponsor(const struct membership_draft *d,
                                                   const struct membership_record *x)
{
    return x->sponsor.some ? membership_list_current(&d->list, &x->sponsor.v) : NULL;
}

struct membership_record *membership_draft_allowance_holder(const struct membership_draft *d,
                                                            const struct membership_record *x)
{
    struct membership_record *sponsor = membership_draft_sponsor(d, x);

    return sponsor != NULL && !sponsor->peer.some ? membership_draft_sponsor(d, sponsor) : sponsor;
}

bool membership_draft_manages(const struct membership_draft *d, const struct membership_record *x)
{
    return d->author->admin || membership_draft_allowance_holder(d, x) == d->author;
}

bool membership_record_votes(const struct membership_record *x)
{
    return x != NULL && x->seated && x->ended == membership_standing_Member;
}

size_t membership_draft_count(const struct membership_draft *d, bool voters_only)
{
    size_t n = 0;

    for (size_t i = 0; i < d->list.n; i++)
        n += voters_only ? membership_record_votes(&d->list.v[i]) : d->list.v[i].seated;
    return n;
}

uint64_t membership_earlier(uint64_t a_s, uint64_t b_s)
{
    return a_s == 0 || b_s == 0 ? a_s + b_s : mk_min(a_s, b_s);
}

void membership_draft_close(struct membership_draft *d, struct membership_record *x,
                            membership_standing_d how, struct mk_str reason)
{
    if (x->ended != membership_standing_Member)
        return;
    membership_draft_edit(d, x)->ended =
        x->peer.some ? how : (membership_standing_d)membership_standing_Withdrawn;
    x->ended_s = d->at.now_s;
    if (d->author != NULL)
        x->ended_by = (struct mk_opt_id){true, d->author->id};
    x->reason = reason;
    x->admin = false;
    x->ballots.n = x->mandate.n = 0;
    if (!x->peer.some)
        x->details.signed_invite.n = 0;
}

/* A job that is over does not count as removed, so its record can still be dropped. */
void membership_draft_close_sponsored(struct membership_draft *d, const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool over = y->lease_s != 0 && y->until_s <= d->at.now_s;

        if (membership_record_sponsors(x, y))
            membership_draft_close(d, y,
                                   over ? membership_standing_Ended : membership_standing_Removed,
                                   MK_STR("its sponsor's membership or its invitation has ended"));
    }
}

void membership_draft_withdraw_invitations(struct membership_draft *d,
                                           const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        if (y->peer.some || y->ended != membership_standing_Member ||
            !mk_id_eq(&y->invited_by, &x->id))
            continue;
        membership_draft_close(d, y, membership_standing_Withdrawn, MK_STR(""));
        if (y->lease_s != 0)
            membership_draft_close_sponsored(d, y);
    }
}

void membership_draft_withdraw_rekeys(struct membership_draft *d, const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        if (!y->peer.some && mk_id_eq(&y->identity, &x->identity))
            membership_draft_close(d, y, membership_standing_Withdrawn, MK_STR(""));
    }
}

void membership_draft_terminate(struct membership_draft *d, struct membership_record *x,
                                membership_standing_d how, struct mk_str reason)
{
    if (x->ended != membership_standing_Member)
        return;
    membership_draft_close(d, x, how, reason);
    if (membership_list_current(&d->list, &x->identity) != x)
        return;
    membership_draft_withdraw_rekeys(d, x);
    membership_draft_withdraw_invitations(d, x);
    membership_draft_close_sponsored(d, x);
}

/* A removed key is never forgotten, nor an invitation that a replayed Invite could bring back. */
static bool draft_is_obsolete(const struct membership_draft *d, const struct membership_record *x)
{
    if (!x->peer.some)
        return x->lease_s == 0 && x->expires_s <= d->at.agreed_s;
    return x->lease_s != 0 && x->ended != membership_standing_Removed &&
           x->until_s <= d->at.agreed_s;
}

static bool draft_uses_allowance(const struct membership_record *x)
{
    return x->peer.some || (x->lease_s == 0 && mk_id_eq(&x->id, &x->identity));
}

/* A job's Accept states the uses that its invitation had left, and they only fall. So the
 * invitation's `serial` can stand in for all its dropped jobs, whose Accepts must not be replayed.
 */
static void draft_drop(struct membership_draft *d, const struct membership_record *x)
{
    struct membership_record *invitation = x->peer.some ? membership_draft_sponsor(d, x) : NULL;

    d->effect->dropped = (struct mk_opt_id){true, x->id};
    if (invitation != NULL && !invitation->peer.some)
        membership_draft_edit(d, invitation)->serial =
            membership_earlier(invitation->serial, x->uses);
}

/* An admin's unused request for another member's new key counts only towards that admin's share.
 * Otherwise the admin could use up the member's records for good. */
static bool draft_is_admins_request(const struct membership_draft *d,
                                    const struct membership_record *x)
{
    const struct membership_record *inviter;

    if (d->at.revision < MEMBERSHIP_DETAILS_SINCE || x->peer.some ||
        mk_id_eq(&x->id, &x->identity) || mk_id_eq(&x->origin, &x->identity))
        return false;
    inviter = membership_list_find(&d->list, &x->invited_by);
    return inviter != NULL && mk_id_eq(&inviter->identity, &x->origin) &&
           !membership_record_sponsors(inviter, x);
}

int membership_draft_append(struct membership_draft *d, const struct membership_record *x)
{
    const struct membership_record *owner = membership_draft_allowance_holder(d, x),
                                   *obsolete = NULL;
    size_t active = 0, records = 0, of_origin = 0;
    bool share_is_full, only_own_share;

    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++)
        of_origin += mk_id_eq(&y->origin, &x->origin);
    share_is_full = of_origin >= MEMBERSHIP_ORIGIN_MAX &&
                    membership_draft_count(d, false) >= MK_TRUST_MEMBERS_MIN;
    /* A full share must not grow by taking the place of another admin's obsolete records. */
    only_own_share = share_is_full && d->at.revision >= MEMBERSHIP_DETAILS_SINCE;
    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool owned = owner != NULL && membership_draft_allowance_holder(d, y) == owner;

        active += owned && membership_draft_is_active(d, y) && draft_uses_allowance(y);
        records +=
            (owned || mk_id_eq(&y->identity, &x->identity)) && !draft_is_admins_request(d, y);
        if (obsolete == NULL && (owned || owner == NULL) && draft_is_obsolete(d, y) &&
            (!only_own_share || mk_id_eq(&y->origin, &x->origin)))
            obsolete = y;
    }
    if (owner != NULL && draft_uses_allowance(x) && active >= owner->allowance)
        return MEMBERSHIP_REFUSE(
            d, "%.*s has used its allowance of %u agents; remove one, or ask an admin for more",
            (int)owner->name.n, owner->name.p, owner->allowance);
    if (obsolete != NULL && (records >= MEMBERSHIP_SPONSORED_MAX || d->list.n >= OBSOLETE_FROM))
        draft_drop(d, obsolete);
    else if (records >= MEMBERSHIP_SPONSORED_MAX)
        return MEMBERSHIP_REFUSE(
            d, "this member has made too many invitations; ask an admin to invite");
    else if (share_is_full)
        return MEMBERSHIP_REFUSE(
            d, "this admin's share of the member list is full; ask another admin");
    else if (d->list.n >= MEMBERSHIP_RECORDS_MAX)
        return MEMBERSHIP_REFUSE(d, "the member list is full");
    *membership_draft_edit(d, &d->list.v[d->list.n]) = *x;
    d->list.v[d->list.n].invited_s = mk_max(d->at.now_s, d->list.v[d->list.n - 1].invited_s + 1);
    d->list.n++;
    return 0;
}

int membership_draft_check_address(struct membership_draft *d, struct mk_str address)
{
    bool plain = address.n > 0;

    for (size_t i = 0; i < address.n; i++)
        plain &= address.p[i] > ' ' && address.p[i] <= '~' && strchr("\"\\", address.p[i]) == NULL;
    return plain ? 0
                 : MEMBERSHIP_REFUSE(d, "an address is printable ASCII without spaces or quotes");
}
