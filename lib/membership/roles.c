/* roles.c - see roles.h and draft.h.
 *
 * Whoever may change a role may also remove that member, so roles give nobody a new way to silence
 * another owner. */
#include "membership/roles.h"

#include "membership/draft.h"

membership_role_d membership_list_role(const struct membership_list *l,
                                       const struct membership_record *x)
{
    const struct membership_record *y = x;

    if (x->host || x->admin)
        return membership_role_Member;
    /* The count only guards against a cycle in an imported list. */
    for (size_t i = 0; y != NULL && !y->host && !y->admin && i < l->n; i++) {
        if (y->details.role == membership_role_Reader)
            return membership_role_Reader;
        y = membership_list_owner(l, y);
    }
    return x->details.role;
}

bool membership_list_has_roles(const struct membership_list *l)
{
    for (size_t i = 0; i < l->n; i++) {
        if (l->v[i].details.role != membership_role_Member)
            return true;
    }
    return false;
}

const char *membership_role_name(membership_role_d role)
{
    return role == membership_role_Reader   ? "reader"
           : role == membership_role_Editor ? "editor"
                                            : "member";
}

static bool roles_is_reader(const struct membership_draft *d, const struct membership_record *x)
{
    return membership_list_role(&d->list, x) == membership_role_Reader;
}

int membership_draft_check_invite_role(struct membership_draft *d,
                                       const struct membership_invite *c, membership_role_d role)
{
    if (roles_is_reader(d, d->author) && !c->rekey)
        return MEMBERSHIP_REFUSE(d, "a reader cannot invite; ask an admin");
    if (role != membership_role_Member && (c->host || c->rekey))
        return MEMBERSHIP_REFUSE(d, "a host has no role, and a new key keeps the member's");
    if (role == membership_role_Editor && !d->author->admin)
        return MEMBERSHIP_REFUSE(d, "only an admin makes an editor");
    return 0;
}

/* A new key keeps its sponsor, but may lose another owner, so it keeps a role that came from that.
 */
membership_role_d membership_draft_inherited_role(const struct membership_draft *d,
                                                  const struct membership_record *old)
{
    return old->sponsor.some ? old->details.role : membership_list_role(&d->list, old);
}

/* The host or admin whose own agent x is, directly or through its sponsor; or NULL. */
static const struct membership_record *roles_protector(const struct membership_draft *d,
                                                       const struct membership_record *x)
{
    for (size_t i = 0; x != NULL && i < d->list.n; i++) {
        const struct membership_record *owner = membership_list_owner(&d->list, x);

        if (owner != NULL && (owner->host || owner->admin))
            return (x->own || x->sponsor.some) && membership_draft_is_active(d, owner) ? owner
                                                                                       : NULL;
        x = owner;
    }
    return NULL;
}

static int roles_check_author(struct membership_draft *d, const struct membership_record *x,
                              membership_role_d role)
{
    const struct membership_record *protector = roles_protector(d, x);
    const bool is_admin = d->author->admin;
    const bool owns =
        protector == d->author || membership_draft_allowance_holder(d, x) == d->author;
    /* An owner who is no longer an admin must not keep that power through its editors. */
    const bool revokes = protector != NULL && !protector->admin &&
                         x->details.role == membership_role_Editor &&
                         role == membership_role_Member;

    if (roles_is_reader(d, d->author))
        return MEMBERSHIP_REFUSE(d, "a reader cannot change a role; ask an admin");
    if (!owns && !is_admin)
        return MEMBERSHIP_REFUSE(d, "only an admin or its sponsor changes a member's role");
    if (!owns && protector != NULL && !revokes)
        return MEMBERSHIP_REFUSE(d, "only %.*s changes the role of its own agent",
                                 (int)protector->name.n, protector->name.p);
    if (role == membership_role_Editor && !is_admin)
        return MEMBERSHIP_REFUSE(d, "only an admin makes an editor");
    return 0;
}

int membership_draft_set_role(struct membership_draft *d, const struct membership_set_role *c)
{
    const struct membership_record *named = membership_list_find(&d->list, &c->id);
    /* A key change must not outrun this command. */
    const struct membership_record *x =
        named != NULL ? membership_list_current(&d->list, &named->identity) : NULL;
    const struct membership_record *owner;

    if (x == NULL || x->ended != membership_standing_Member)
        return MEMBERSHIP_REFUSE(d, "there is no such member");
    if (x->host || x->admin)
        return MEMBERSHIP_REFUSE(d, "a host or an admin has no role; the hosts take an admin's "
                                    "rights away with `coalition society admin --remove`");
    if (x->lease_s != 0 && x->peer.some)
        return MEMBERSHIP_REFUSE(d, "a job has the role of its reusable invitation; name that");
    if (roles_check_author(d, x, c->role) != 0)
        return MK_EREFUSED;
    owner = membership_list_owner(&d->list, x);
    if (c->role != membership_role_Reader && owner != NULL && roles_is_reader(d, owner))
        return MEMBERSHIP_REFUSE(d, "its owner is a reader; change that role first");
    /* Earlier keys count too, since the log may still admit them. */
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        if (mk_id_eq(&y->identity, &x->identity) ||
            (x->lease_s != 0 && membership_record_sponsors(x, y)))
            membership_draft_edit(d, y)->details.role = c->role;
    }
    return 0;
}
