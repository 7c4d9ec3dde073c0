/* members.c - the map `members` of a society's workspace. lib/membership/rules.h has the rules. */
#include "workspace/state.h"

#include "membership/names.h"

#include <mosaik/distrust.h>

#define AHEAD_MAX_S 600u

bool workspace_limits_hosts(const struct workspace_machine *w, const struct mk_apply *a)
{
    return w->base.machine.revision >= WORKSPACE_LIMITS_HOSTS_SINCE && mk_apply_tolerates_liars(a);
}

/* The details are written last, with the version of `members` that they belong to. */
static void members_store(const struct workspace_machine *w, struct mk_apply *a,
                          const struct membership_effect *e)
{
    const bool has_details = w->base.machine.revision >= MEMBERSHIP_DETAILS_SINCE;

    for (size_t i = 0; i < e->changed.n; i++) {
        struct membership_record x = e->changed.v[i];

        x.seated = false;
        if (has_details && x.founder)
            x.uses = MEMBERSHIP_DETAILS_SINCE;
        mk_apply_set(a, WORKSPACE_MEMBERS, &x.id, &x);
    }
    if (e->dropped.some)
        mk_apply_set(a, WORKSPACE_MEMBERS, &e->dropped.v, NULL);
    for (size_t i = 0; has_details && i < e->changed.n; i++) {
        struct membership_details details = e->changed.v[i].details;

        details.members_version = mk_surface_index(mk_apply_surfaces(a), WORKSPACE_MEMBERS);
        mk_apply_set(a, WORKSPACE_MEMBER_DETAILS, &e->changed.v[i].id, &details);
    }
    if (has_details && e->dropped.some)
        mk_apply_set(a, WORKSPACE_MEMBER_DETAILS, &e->dropped.v, NULL);
}

void workspace_revise_members(const struct workspace_machine *w, struct mk_apply *a)
{
    struct membership_list list = {0};
    const struct membership_record *founder;

    membership_list_load(&list, mk_apply_surfaces(a), WORKSPACE_MEMBERS, NULL);
    founder = membership_list_founder(&list);
    members_store(
        w, a, &(struct membership_effect){membership_list_keep_rekeys(&list, mk_apply_arena(a))});
    members_store(w, a, &(struct membership_effect){{founder, founder != NULL}});
    membership_list_done(&list);
}

static int members_check_eviction(const struct workspace_machine *w, const struct mk_apply *a,
                                  const struct membership_list *l, const struct mk_peer *key,
                                  struct mk_fault *reterr)
{
    const uint64_t now_s = mk_apply_time_ms(a) / 1000;
    const struct mk_peer *heir = membership_list_heir(l, key);
    const struct membership_record *owner = membership_list_of(l, heir != NULL ? heir : key);

    if (mk_apply_is_operator(a, mk_apply_sender(a)) && membership_list_founder_is_admin(l))
        return 0;
    if (!membership_list_acts_as_admin_at(l, membership_list_of(l, mk_apply_sender(a)), now_s,
                                          w->base.machine.revision))
        return mk_fault(reterr, MK_EREFUSED,
                        "operator: only an admin evicts; pass the peer.key of an admin's agent as "
                        "--key, which `coalition agent join HOST_DIR --name NAME` creates");
    if (owner != NULL && membership_record_admits(owner, now_s))
        return mk_fault(reterr, MK_EREFUSED,
                        "operator: that key belongs to a member; first run `coalition society "
                        "remove DIR %.*s%s`",
                        (int)owner->name.n, owner->name.p, owner->host ? " --host" : "");
    return 0;
}

bool workspace_admin_may_evict(const struct workspace_machine *w, const struct mk_apply *a,
                               const struct mk_peer *key, struct mk_fault *reterr)
{
    struct membership_list list = {0};
    bool may;

    membership_list_load(&list, mk_apply_surfaces(a), WORKSPACE_MEMBERS, mk_apply_roster(a));
    may = membership_list_founder(&list) != NULL &&
          members_check_eviction(w, a, &list, key, reterr) == 0;
    membership_list_done(&list);
    return may;
}

static int members_import(const struct workspace_machine *w, struct mk_apply *a,
                          struct membership_list *l, struct membership_records records)
{
    const struct mk_roster *roster = mk_apply_roster(a);

    if (membership_list_founder(l) != NULL || l->n + records.n > MEMBERSHIP_RECORDS_MAX)
        return mk_refuse(a, "members: they have been imported");
    for (size_t i = 0; i < records.n; i++) {
        if (!membership_name_is_valid(records.v[i].name))
            return mk_refuse(a, "name: it is not a member's name");
    }
    membership_list_apply(l, &(struct membership_effect){records});
    if (membership_list_founder(l) != NULL && roster->peers.n >= MK_TRUST_MEMBERS_MIN) {
        if (!membership_import_finish(l, roster, mk_apply_sender(a)))
            return mk_refuse(a,
                             "members: a host on the roster has no record, or there are too many");
        records = (struct membership_records){l->v, l->n};
    }
    members_store(w, a, &(struct membership_effect){records});
    return 0;
}

int workspace_import_members(struct workspace_machine *w, struct mk_apply *a,
                             struct membership_records records)
{
    const struct mk_roster *first = &mk_apply_founding(a)->roster;
    struct membership_list list = {0};
    int rv;

    if (first->peers.n != 1 || !mk_roster_has(first, mk_apply_sender(a)) ||
        !mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: only the founder's host imports members");
    /* The list names admins, so the operator or a quorum must have made this a society's. */
    if (workspace_limits_hosts(w, a) && !w->retention.retains)
        return mk_refuse(a, "members: only a society's workspace has them; send Retain first");
    membership_list_load(&list, mk_apply_surfaces(a), WORKSPACE_MEMBERS, NULL);
    rv = members_import(w, a, &list, records);
    if (rv == 0 && membership_list_founder(&list) != NULL)
        workspace_note_readers(w, a);
    membership_list_done(&list);
    return rv;
}

/* The host states the time, since the machine's stands still while idle and stays ahead after a
 * fast clock. Where the hosts need not trust each other, it must be close to the machine's.
 * A later time only wakes the machine's clock, and gets no answer; the host then tries again. */
int workspace_change_members(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_change *c)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    const uint64_t machine_s = mk_apply_time_ms(a) / 1000;
    const struct membership_context context = {
        *mk_apply_deployment(a),
        roster->peers.n >= MK_TRUST_MEMBERS_MIN ? mk_max(c->now_s, machine_s) : c->now_s,
        mk_min(c->now_s, machine_s), w->base.machine.revision};
    struct membership_list list = {0};
    struct membership_effect effect;
    struct mk_fault why;
    int rv;

    if (!mk_roster_has(roster, mk_apply_sender(a)))
        return mk_refuse(a, "sender: only a host submits changes of the membership");
    if (roster->peers.n >= MK_TRUST_MEMBERS_MIN && c->now_s > machine_s + AHEAD_MAX_S) {
        workspace_wake_at(w, a, mk_apply_time_ms(a) + 1);
        return 0;
    }
    membership_list_load(&list, mk_apply_surfaces(a), WORKSPACE_MEMBERS, roster);
    rv = membership_decide(&list, &effect, &c->command, &context, mk_apply_arena(a), &why);
    for (size_t i = 0; rv == 0 && i < effect.changed.n; i++) {
        const struct membership_record *x = &effect.changed.v[i];

        if (x->peer.some && x->ended != membership_standing_Member)
            workspace_expire_holds(w, a, &x->peer.v);
    }
    if (rv == 0)
        members_store(w, a, &effect);
    if (rv == 0 && effect.changed.n > 0)
        workspace_note_readers(w, a);
    membership_list_done(&list);
    if (rv != 0)
        return mk_refuse(a, "%s", why.text);
    mk_apply_answer(a, &mk_u64_type,
                    &(uint64_t){mk_surface_index(mk_apply_surfaces(a), WORKSPACE_MEMBERS)});
    return 0;
}
