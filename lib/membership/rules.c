/* rules.c - verifies a command, and passes it to its rule. See rules.h and draft.h. */
#include "membership/draft.h"

#include <mosaik/values.h>

#include <string.h>

static int rules_move(struct membership_draft *d, const struct membership_move *c)
{
    int rv = d->author->host ? membership_draft_check_address(d, c->address)
                             : MEMBERSHIP_REFUSE(d, "only a host has an address");

    for (size_t i = 0; rv == 0 && i < c->routes.n; i++)
        rv = membership_draft_check_address(d, c->routes.v[i]);
    membership_draft_edit(d, d->author)->address = c->address;
    d->author->routes = c->routes;
    return rv;
}

static int rules_dispatch(struct membership_draft *d, const struct membership_command *c)
{
    const struct membership_action *x = &c->action;
    const bool numbered =
        x->tag >= membership_action_Extend && x->tag != membership_action_InviteAs;

    if (x->tag > membership_action_Configure && d->at.revision < MEMBERSHIP_DETAILS_SINCE)
        return MEMBERSHIP_REFUSE(d, MEMBERSHIP_UPGRADE_HOSTS);
    if (x->tag == membership_action_Accept)
        return membership_draft_accept(d, c);
    if (d->author == NULL)
        return MEMBERSHIP_REFUSE(d, "this key is not a member");
    if (x->tag == membership_action_End)
        return membership_draft_end(d, &x->u.end);
    if (numbered && c->serial != 0 && c->serial == d->author->serial)
        return 0;
    if (!membership_draft_is_active(d, d->author))
        return MEMBERSHIP_REFUSE(d, "this key's membership has ended");
    if (x->tag == membership_action_Invite)
        return membership_draft_invite(d, &x->u.invite, membership_role_Member);
    if (x->tag == membership_action_InviteAs)
        return membership_draft_invite(d, &x->u.invite_as.invite, x->u.invite_as.role);
    if (c->serial <= d->author->serial)
        return MEMBERSHIP_REFUSE(d, "a later command of this member came first; repeat this one");
    membership_draft_edit(d, d->author)->serial = c->serial;
    if (x->tag == membership_action_Extend)
        return membership_draft_extend(d, &x->u.extend);
    if (x->tag == membership_action_Configure) {
        d->author->ticket_life_s = x->u.configure.ticket_life_s;
        return d->author->founder
                   ? 0
                   : MEMBERSHIP_REFUSE(d, "only the founder sets the life of tickets");
    }
    if (x->tag == membership_action_Approve)
        return membership_draft_approve(d, &x->u.approve);
    if (x->tag == membership_action_SetRole)
        return membership_draft_set_role(d, &x->u.set_role);
    if (x->tag == membership_action_Remove)
        return membership_draft_remove(d, &x->u.remove);
    if (x->tag == membership_action_Move)
        return rules_move(d, &x->u.move);
    if (x->tag == membership_action_Vote)
        return membership_draft_vote(d, &x->u.vote);
    return MEMBERSHIP_REFUSE(d, "this build has no rule for that command");
}

int membership_decide(const struct membership_list *l, struct membership_effect *ret,
                      const struct membership_command *c, const struct membership_context *context,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    struct membership_draft d = {
        .command = c, .at = *context, .effect = ret, .arena = a, .fault = reterr};
    size_t n = 0;

    *ret = (struct membership_effect){0};
    if (membership_list_founder(l) == NULL || context->now_s > MEMBERSHIP_TIME_MAX_S)
        return MEMBERSHIP_REFUSE(&d, "there is no member list yet, or the time is not valid");
    if (mk_verify_value(&membership_command_type, c, MEMBERSHIP_COMMAND_TAG, &context->workspace,
                        &c->author) != 0)
        return MEMBERSHIP_REFUSE(&d, "the command's signature is not its author's");
    d.list = (struct membership_list){mk_arena_take(a, (l->n + 1) * sizeof *l->v), l->n};
    memcpy(d.list.v, l->v, l->n * sizeof *l->v);
    d.changed = mk_arena_take(a, (l->n + 1) * sizeof *d.changed);
    d.author = membership_list_of(&d.list, &c->author);
    if (rules_dispatch(&d, c) != 0)
        return MK_EREFUSED;
    for (size_t i = 0; i < d.list.n; i++) {
        if (d.changed[i])
            d.list.v[n++] = d.list.v[i];
    }
    ret->changed = (struct membership_records){d.list.v, n};
    return 0;
}

void membership_list_apply(struct membership_list *l, const struct membership_effect *e)
{
    struct membership_list next = {mk_alloc((l->n + e->changed.n + 1) * sizeof *l->v)};
    struct membership_record *x;

    for (; next.n < l->n; next.n++)
        next.v[next.n] = l->v[next.n];
    for (size_t i = 0; i < e->changed.n; i++) {
        x = membership_list_find(&next, &e->changed.v[i].id);
        *(x != NULL ? x : &next.v[next.n++]) = e->changed.v[i];
    }
    x = e->dropped.some ? membership_list_find(&next, &e->dropped.v) : NULL;
    if (x != NULL)
        *x = next.v[--next.n];
    membership_list_set(l, next.v, next.n);
    mk_free(next.v);
}
