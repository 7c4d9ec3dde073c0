/* fork_members.c - who is a member of a fork.
 *
 * Every record is kept, so old tasks keep their authors' names and a removed key stays removed.
 * Nobody else keeps authority, since a fork may be the result of a dispute. */
#include "fork.h"

#include "membership/roles.h"

/* A removal that the owner ordered counts, although no majority was there to take it. */
static int members_apply_pending(const struct membership *old, struct membership_list *l,
                                 struct mk_fault *reterr)
{
    const struct membership_context context = society_context(old, l);
    int rv = 0;

    for (size_t i = 0; rv == 0; i++) {
        struct membership_command command;
        struct membership_effect effect;
        struct mk_arena a = {0};
        struct mk_fault refusal;
        const char *path;

        rv = society_pending_read(old, &command, &path, i, &a, reterr);
        if (rv == 0 && membership_decide(l, &effect, &command, &context, &a, &refusal) == 0)
            membership_list_apply(l, &effect);
        mk_arena_done(&a);
    }
    return rv == MK_ENOTFOUND ? 0 : rv;
}

static int members_read_files(const struct membership *old, struct membership_list *ret,
                              struct mk_fault *reterr)
{
    struct mk_fault skipped;

    if (society_records_read(old, ret, &skipped, NULL) != 0)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "this host has no member list; until the founder's host has shared it, "
                        "only that one has it");
    return skipped.text[0] == '\0'
               ? 0
               : mk_fault_from(reterr, MK_ECORRUPT, &skipped, "%s", skipped.text);
}

int society_fork_read_members(const struct membership *old, struct membership_list *ret,
                              const struct mk_surfaces *workspace, struct mk_fault *reterr)
{
    struct membership_list logged = {0};
    uint64_t version = 0;
    int rv = society_copy_read(old, ret, &version, reterr);

    membership_list_load(&logged, workspace, WORKSPACE_MEMBERS, NULL);
    if (membership_list_founder(&logged) != NULL &&
        (rv != 0 || version < membership_list_version(workspace, WORKSPACE_MEMBERS))) {
        membership_list_set(ret, logged.v, logged.n);
        rv = 0;
    } else if (rv == MK_ENOTFOUND) {
        rv = members_read_files(old, ret, reterr);
    }
    membership_list_done(&logged);
    return rv != 0 ? rv : members_apply_pending(old, ret, reterr);
}

static bool members_has_jobs(const struct membership_list *l, const struct membership_record *x,
                             uint64_t now_s)
{
    for (size_t i = 0; !x->peer.some && x->lease_s != 0 && i < l->n; i++) {
        if (l->v[i].sponsor.some && mk_id_eq(&l->v[i].sponsor.v, &x->identity) &&
            membership_record_admits(&l->v[i], now_s))
            return true;
    }
    return false;
}

static void members_demote(const struct membership_list *l, struct membership_record *x,
                           const struct membership_record *founder)
{
    const struct membership_record *owner = membership_list_owner(l, x);

    x->founder = x->admin = x->approved = x->seated = false;
    if (x->own && owner != NULL)
        x->details.owner = (struct mk_opt_id){true, owner->identity};
    x->own = x->own && owner != NULL && mk_id_eq(&owner->identity, &founder->identity);
    x->ballots.n = x->details.voters.n = x->details.members_version = 0;
    x->details.signed_invite.n = 0; /* it was signed for the old workspace */
    if (x->ended != membership_standing_Member || (x->peer.some && !x->host))
        return;
    x->reason = MK_STR("the society was forked");
    x->mandate = MK_STR("");
    /* Jobs end when their invitation is withdrawn, so it only expires, and can be withdrawn later.
     */
    if (members_has_jobs(l, x, founder->joined_s)) {
        x->uses = 0;
        x->expires_s = mk_min(x->expires_s, founder->joined_s);
        return;
    }
    x->ended = x->peer.some ? membership_standing_Left : membership_standing_Withdrawn;
    x->ended_s = founder->joined_s;
}

/* Editors lose their authority too. An agent that is about to lose its owner stays a reader. */
static void members_settle_roles(struct membership_list *l)
{
    for (struct membership_record *x = l->v; x < l->v + l->n; x++) {
        if (x->own && membership_list_role(l, x) == membership_role_Reader)
            x->details.role = membership_role_Reader;
        else if (x->details.role == membership_role_Editor)
            x->details.role = membership_role_Member;
    }
}

void society_fork_members(struct membership_list *io, struct mk_str host,
                          const struct membership_record *founder)
{
    const struct membership_record *was = membership_list_named(io, host, true);
    struct membership_record next = *founder;

    members_settle_roles(io);
    if (was != NULL) {
        next.id = next.invited_by = was->id;
        next.identity = was->identity;
        next.invited_s = was->invited_s;
    } else if (io->n > 0) {
        next.invited_s = io->v[io->n - 1].invited_s + 1;
    }
    for (size_t i = 0; i < io->n; i++)
        members_demote(io, &io->v[i], &next);
    membership_list_apply(io, &(struct membership_effect){{&next, 1}});
}
