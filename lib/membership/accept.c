/* accept.c - the rules for joining by an invitation. See draft.h. */
#include "membership/draft.h"

#include <mosaik/values.h>

static int accept_turn_away(struct membership_draft *d, struct membership_status why)
{
    d->effect->refusal = why;
    return MEMBERSHIP_REFUSE(d, "the invitation does not admit this key");
}

static bool accept_is_proven(const struct membership_draft *d, const struct membership_record *x,
                             const struct membership_command *c)
{
    const struct membership_accept *j = &c->action.u.accept;
    const bool vouched = membership_record_votes(d->author) && d->author->admin && x->lease_s == 0;

    if (!x->verifier.some)
        return vouched;
    return (vouched || mk_peer_eq(&c->author, &j->key)) &&
           mk_verify_value(&membership_accept_type, j, MEMBERSHIP_ACCEPT_TAG, &d->at.workspace,
                           &x->verifier.v) == 0;
}

/* Only an admin undoes a removal, by inviting that very name again. A replaced key never returns,
 * and no single admin brings back a host that a majority removed. */
static bool accept_may_return(const struct membership_draft *d, const struct membership_record *x,
                              const struct membership_record *old)
{
    if (x < old || x->lease_s != 0 || !mk_id_eq(&x->id, &x->identity))
        return false;
    if (old->approved && membership_draft_count(d, false) >= MK_TRUST_MEMBERS_MIN)
        return false;
    return old->ended != membership_standing_Removed ||
           (!x->sponsor.some && x->host == old->host && mk_str_eq(x->name, old->name) &&
            membership_list_current(&d->list, &old->identity) == old);
}

/* A host may vouch for a key, but must not move a known one to a record of its own making: it could
 * then replace that key, and inherit its tasks and messages. */
static bool accept_is_imposed(const struct membership_draft *d, const struct membership_record *x,
                              const struct membership_record *old)
{
    return d->at.revision >= MEMBERSHIP_DETAILS_SINCE && d->author != old &&
           (x->host != old->host || !membership_names_match(x->name, old->name));
}

static int accept_lease(struct membership_draft *d, struct membership_record *x,
                        const struct mk_peer *key, uint64_t uses_seen)
{
    const struct mk_id id = membership_job_id(&x->id, key);
    const struct membership_record job = {
        .id = id,
        .identity = id,
        .name = membership_job_name(x->name, key, d->arena),
        .invited_by = x->invited_by,
        .origin = x->origin,
        .sponsor = {true, x->id},
        .invitation = x->invitation,
        .uses = x->uses,
        .lease_s = x->lease_s,
        .until_s = membership_earlier(d->at.now_s + x->lease_s, x->until_s),
        .peer = {true, *key},
        .joined_s = d->at.now_s,
        .details.role = x->details.role};

    if (x->uses == 0)
        return accept_turn_away(d, (struct membership_status){membership_standing_Used});
    if (x->serial != 0 && uses_seen >= x->serial)
        return MEMBERSHIP_REFUSE(d, "this request to join is too old; join again");
    if (membership_list_named(&d->list, job.name, false) != NULL ||
        membership_list_find(&d->list, &id) != NULL)
        return MEMBERSHIP_REFUSE(d, "the name of this key is taken; join with a new key");
    membership_draft_edit(d, x)->uses--;
    return membership_draft_append(d, &job);
}

/* An own agent keeps its owner. Once that one is gone, whoever invited the new key as its own takes
 * over, as after the loss of a host's machine. */
static void accept_inherit_owner(struct membership_draft *d, struct membership_record *x,
                                 const struct membership_record *old)
{
    const struct membership_record *owner = old->own ? membership_list_owner(&d->list, old) : NULL;

    if (owner == NULL)
        x->details.owner = (struct mk_opt_id){0};
    else if (membership_draft_is_active(d, owner) || !x->details.owner.some ||
             mk_id_eq(&x->details.owner.v, &x->identity))
        x->details.owner = (struct mk_opt_id){true, owner->identity};
}

/* Otherwise an admin could change its key after each vote against it. */
static void accept_inherit_votes(struct membership_draft *d, struct membership_record *x,
                                 const struct membership_record *old)
{
    struct membership_ballot *v = mk_arena_take(d->arena, (old->ballots.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < old->ballots.n; i++) {
        if (old->ballots.v[i].motion == membership_motion_RemoveAdmin)
            v[n++] = old->ballots.v[i];
    }
    x->ballots = (struct membership_ballots){v, n};
    x->details.options = old->details.options;
}

static void accept_inherit(struct membership_draft *d, struct membership_record *x,
                           struct membership_record *old)
{
    x->details.role = membership_draft_inherited_role(d, old);
    if (old->ended != membership_standing_Member)
        return;
    x->admin = old->admin;
    x->own = old->own;
    if (d->at.revision >= MEMBERSHIP_DETAILS_SINCE) {
        accept_inherit_owner(d, x, old);
        accept_inherit_votes(d, x, old);
        old->details.options.n = 0;
    }
    x->allowance = old->allowance;
    x->until_s = old->until_s;
    membership_draft_close(d, old, membership_standing_Removed, MK_STR(MEMBERSHIP_REPLACED));
    membership_draft_withdraw_invitations(d, old);
}

static int accept_bind(struct membership_draft *d, struct membership_record *x,
                       const struct membership_accept *j)
{
    struct membership_record *before = membership_list_current(&d->list, &x->identity);
    struct membership_record *own = membership_list_of(&d->list, &j->key);
    const struct membership_record *inviter = membership_list_find(&d->list, &x->invited_by);

    if (x->host && (membership_draft_check_address(d, j->address) != 0 ||
                    membership_draft_check_room_for_host(d, x) != 0))
        return MK_EREFUSED;
    if (own != NULL)
        membership_draft_terminate(d, own, membership_standing_Ended, MK_STR(""));
    if (x->ended != membership_standing_Member)
        return MEMBERSHIP_REFUSE(d, "a key cannot use its own invitation");
    membership_draft_edit(d, x)->peer = (struct mk_opt_peer){true, j->key};
    x->joined_s = d->at.now_s;
    x->mandate.n = 0;
    if (x->host)
        x->address = j->address;
    if (x->host && membership_record_votes(inviter))
        membership_draft_cast(d, x, inviter, membership_motion_AddHost);
    if (before != NULL && before != x)
        accept_inherit(d, x, before);
    return 0;
}

/* A join that broke off is repeated. A host may correct its address that way until it is seated. */
static int accept_again(struct membership_draft *d, struct membership_record *x,
                        const struct membership_accept *j)
{
    if (!membership_draft_is_active(d, x))
        return accept_turn_away(d, membership_record_status(x, d->at.now_s));
    if (!x->host || x->seated || x->serial != 0 || mk_str_eq(x->address, j->address))
        return 0;
    membership_draft_edit(d, x)->address = j->address;
    return membership_draft_check_address(d, j->address);
}

int membership_draft_accept(struct membership_draft *d, const struct membership_command *c)
{
    const struct membership_accept *j = &c->action.u.accept;
    struct membership_record *x = membership_list_find(&d->list, &j->id);
    struct membership_record *own = membership_list_of(&d->list, &j->key);

    if (x == NULL || !accept_is_proven(d, x, c))
        return accept_turn_away(d, (struct membership_status){membership_standing_Unknown});
    if (!mk_id_eq(&x->invitation, &j->invitation))
        return accept_turn_away(d, (struct membership_status){membership_standing_Altered});
    if (own != NULL && (own == x || (x->lease_s != 0 && membership_record_sponsors(x, own))))
        return accept_again(d, own, j);
    if (!membership_draft_is_active(d, x))
        return accept_turn_away(d, membership_record_status(x, d->at.now_s));
    if (x->peer.some)
        return accept_turn_away(d,
                                (struct membership_status){membership_standing_Used, x->joined_s});
    if (own != NULL && (own->admin || membership_record_admits(own, d->at.now_s)))
        return accept_turn_away(d, (struct membership_status){membership_standing_Twice});
    if (own != NULL && (!accept_may_return(d, x, own) || accept_is_imposed(d, x, own)))
        return MEMBERSHIP_REFUSE(d,
                                 "this key's membership has ended; join with a new directory (-o)");
    if (membership_draft_take_name(d, x, c) != 0)
        return MK_EREFUSED;
    return x->lease_s != 0 ? accept_lease(d, x, &j->key, c->serial) : accept_bind(d, x, j);
}
