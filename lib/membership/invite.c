/* invite.c - the rules for making an invitation. See draft.h. */
#include "membership/draft.h"

/* From revision 3 on, any admin may ask, and the key needs consent to join (names.h). */
static int invite_check_rekey(struct membership_draft *d, const struct membership_record *old)
{
    const bool manages = membership_draft_manages(d, old);

    if (old == d->author)
        return 0;
    if (d->at.revision >= MEMBERSHIP_DETAILS_SINCE)
        return manages || membership_list_owner(&d->list, old) == d->author
                   ? 0
                   : MEMBERSHIP_REFUSE(d,
                                       "only the member, its owner or an admin asks for a new key");
    return manages && !old->admin
               ? 0
               : MEMBERSHIP_REFUSE(d, "only the member, its sponsor or an admin changes a key, and "
                                      "an admin only its own");
}

static int invite_rekey(struct membership_draft *d, struct membership_record *x,
                        const struct membership_record *old)
{
    if (old == NULL || !old->peer.some || old->host || old->lease_s != 0 || x->lease_s != 0)
        return MEMBERSHIP_REFUSE(
            d, "only an agent that joined by a single-use invitation can change its key");
    if (invite_check_rekey(d, old) != 0)
        return MK_EREFUSED;
    if (old->ended != membership_standing_Member && (!d->author->admin || old->sponsor.some))
        return MEMBERSHIP_REFUSE(d, "that membership has ended; make a new invitation");
    x->identity = old->identity;
    x->sponsor = old->sponsor;
    if (d->at.revision >= MEMBERSHIP_DETAILS_SINCE && old == d->author)
        x->details.signed_invite = mk_encode_in(d->arena, &membership_command_type, d->command);
    membership_draft_keep_votes(d, x);
    membership_draft_withdraw_rekeys(d, old);
    return membership_draft_append(d, x);
}

/* The name's earlier record must have ended, or be an invitation. */
static int invite_free_name(struct membership_draft *d, struct membership_record *same)
{
    if (membership_record_admits(same, d->at.now_s) || same->admin ||
        !membership_draft_manages(d, same))
        return MEMBERSHIP_REFUSE(d, "the name %.*s is taken; choose another", (int)same->name.n,
                                 same->name.p);
    membership_draft_terminate(d, same, membership_standing_Ended, MK_STR(""));
    membership_draft_withdraw_rekeys(d, same);
    return 0;
}

int membership_draft_check_room_for_host(struct membership_draft *d,
                                         const struct membership_record *but)
{
    size_t hosts = 0;

    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++)
        hosts += y != but && y->host && (y->seated || membership_draft_is_active(d, y));
    return hosts < MEMBERSHIP_HOSTS_MAX
               ? 0
               : MEMBERSHIP_REFUSE(d, "a society has at most %u hosts; remove one first",
                                   MEMBERSHIP_HOSTS_MAX);
}

int membership_draft_invite(struct membership_draft *d, const struct membership_invite *c,
                            membership_role_d role)
{
    const struct membership_record *known = membership_list_find(&d->list, &c->id);
    struct membership_record *same = membership_list_named(&d->list, c->name, c->host);
    struct membership_record x = {
        .id = c->id,
        .identity = c->id,
        .name = same != NULL ? same->name : c->name, /* one spelling for the map `names` */
        .host = c->host,
        .own = c->own && d->author->admin,
        .invited_by = d->author->id,
        .origin = d->author->admin ? d->author->identity : d->author->origin,
        .allowance = d->author->admin && !c->host && c->lease_s == 0 ? c->allowance : 0,
        .verifier = {true, c->verifier},
        .invitation = c->invitation,
        .mandate = c->mandate,
        .uses = c->uses,
        .lease_s = c->lease_s,
        .expires_s = c->expires_s,
        .until_s = c->host ? 0 : c->until_s,
        .details.role = role};

    if (known != NULL)
        return mk_id_eq(&known->invited_by, &d->author->id)
                   ? 0
                   : MEMBERSHIP_REFUSE(d, "that invitation exists");
    if (membership_draft_check_invite_role(d, c, role) != 0)
        return MK_EREFUSED;
    if (!membership_name_is_valid(c->name) ||
        mk_max(c->until_s, c->expires_s) > MEMBERSHIP_TIME_MAX_S)
        return MEMBERSHIP_REFUSE(d, "the invitation's name or dates are not valid");
    if (c->lease_s != 0 && (c->host || c->name.n > MEMBERSHIP_REUSABLE_NAME_MAX))
        return MEMBERSHIP_REFUSE(
            d, "a reusable invitation is for agents, with a name of at most %u characters",
            MEMBERSHIP_REUSABLE_NAME_MAX);
    if (d->at.revision >= MEMBERSHIP_DETAILS_SINCE && x.own && !x.host)
        x.details.owner = (struct mk_opt_id){true, d->author->identity};
    if (c->rekey)
        return invite_rekey(d, &x, same);
    if (!d->author->admin && (c->host || d->author->allowance == 0))
        return MEMBERSHIP_REFUSE(d, "only an admin invites%s",
                                 c->host ? " hosts" : ", or a member with an allowance");
    if (!d->author->admin) {
        x.sponsor = (struct mk_opt_id){true, d->author->identity};
        x.until_s = membership_earlier(x.until_s, d->author->until_s);
    }
    membership_draft_keep_votes(d, &x);
    if ((same != NULL && invite_free_name(d, same) != 0) ||
        membership_draft_check_name(d, &x) != 0 ||
        (c->host && membership_draft_check_room_for_host(d, NULL) != 0))
        return MK_EREFUSED;
    return membership_draft_append(d, &x);
}
