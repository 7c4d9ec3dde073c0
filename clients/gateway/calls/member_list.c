/* member_list.c - see member_list.h. */
#include "gateway/calls/member_list.h"
#include "gateway/calls/member.h"
#include "gateway/calls/surfaces.h"
#include "membership/membership.h"
#include "workspace/workspace.h"

#define FIRST_COPY_NS (2 * MK_S) /* a society may not have imported its list yet */

struct door_member_list {
    struct door_surface *surface, *details;
    struct membership_list list, agents;
    struct mk_id root, details_root; /* of the heads that were last decoded */
    bool has_details;                /* the map `members` says so */
    uint64_t version, awaited_until_ns;
    bool torn;     /* one of the two copies is behind, so `list` is older than both */
    bool complete; /* the founder has finished importing it */
};

static const struct mk_archive_status *member_list_follow(struct door *d)
{
    if (d->member == NULL || d->net == NULL)
        return NULL;
    if (d->member_list == NULL) {
        d->member_list = mk_alloc(sizeof *d->member_list);
        *d->member_list = (struct door_member_list){
            door_surface_like(&d->catalog, NULL, &workspace_surfaces[WORKSPACE_MEMBERS]),
            door_surface_like(&d->catalog, NULL, &workspace_surfaces[WORKSPACE_MEMBER_DETAILS]),
            .awaited_until_ns = mk_now(d->loop) + FIRST_COPY_NS};
    }
    return d->member_list->surface != NULL ? door_follow(d, d->member_list->surface) : NULL;
}

static bool member_list_is_refused(const struct door_surface *s)
{
    return s != NULL && s->archive != NULL && mk_archive_status(s->archive)->error == MK_EREFUSED;
}

static void member_list_close_archive(struct door_surface *s)
{
    if (member_list_is_refused(s))
        door_unfollow(s);
}

bool door_need_member_list(struct door_call *c)
{
    const struct mk_archive_status *status = member_list_follow(c->door);
    struct door_member_list *m = c->door->member_list;
    uint64_t left_ms;

    if (status == NULL)
        return true;
    left_ms = mk_sub_sat(m->awaited_until_ns, mk_now(c->door->loop)) / MK_MS;
    if (member_list_is_refused(m->surface) || member_list_is_refused(m->details)) {
        if (left_ms > 0)
            return true;
        member_list_close_archive(m->surface); /* the refusal may have passed */
        member_list_close_archive(m->details);
        m->awaited_until_ns = mk_now(c->door->loop) + FIRST_COPY_NS;
        member_list_follow(c->door);
        return true;
    }
    if (door_member_list_exists(c->door))
        left_ms = c->door->timeout_ms;
    return (status->newest != NULL && !m->torn) || status->error != 0 ||
           !door_before(c, mk_min(c->elapsed_ms + left_ms, c->door->timeout_ms / 2));
}

static void member_list_decode(struct membership_list *ret, const struct door_surface *members)
{
    struct mk_bytes key, value;
    struct mk_buf records = {0};
    struct membership_record x;
    struct mk_arena a = {0};

    for (struct mk_id at = {0}; mk_archive_each(door_present(members), &at, &key, &value);) {
        if (mk_decode(&x, &membership_record_type, value, &a, NULL) == 0 &&
            membership_name_is_valid(x.name))
            mk_buf_put(&records, &x, sizeof x);
    }
    membership_list_set(ret, (const void *)records.p, records.n / sizeof x);
    mk_buf_done(&records);
    mk_arena_done(&a);
}

static void member_list_take(struct door_member_list *m, const struct membership_list *next)
{
    struct mk_buf agents = {0};

    membership_list_done(&m->list);
    m->list = *next;
    m->version++;
    for (size_t i = 0; i < next->n; i++) {
        if (!next->v[i].host)
            mk_buf_put(&agents, &next->v[i], sizeof *next->v);
    }
    membership_list_set(&m->agents, (const void *)agents.p, agents.n / sizeof *next->v);
    mk_buf_done(&agents);
}

/* The two maps arrive apart. The last list stays until their copies are of the same moment. */
static void member_list_update(struct door *d, const struct mk_head *head)
{
    struct door_member_list *m = d->member_list;
    const struct mk_archive_status *status =
        m->has_details && m->details != NULL ? door_follow(d, m->details) : NULL;
    const struct mk_id details_root =
        status != NULL && status->newest != NULL ? status->newest->head.state : MK_ZERO_ID;
    struct membership_list next = {0};
    struct mk_bytes key, value;

    if (mk_id_eq(&head->state, &m->root) && mk_id_eq(&details_root, &m->details_root))
        return;
    m->root = head->state;
    m->details_root = details_root;
    member_list_decode(&next, m->surface);
    m->complete |= membership_list_founder(&next) != NULL;
    m->has_details = membership_list_revision(&next) >= MEMBERSHIP_DETAILS_SINCE;
    for (struct mk_id at = {0}; !mk_id_is_zero(&details_root) &&
                                mk_archive_each(door_present(m->details), &at, &key, &value);)
        membership_list_add_details(&next, key, value);
    m->torn = !membership_list_is_whole(&next, head->index);
    if (m->torn)
        membership_list_done(&next);
    else
        member_list_take(m, &next);
    if (m->has_details && m->details != NULL)
        door_follow(d, m->details);
}

const struct membership_list *door_member_list_all(struct door *d)
{
    static const struct membership_list none;
    const struct mk_archive_status *status = member_list_follow(d);

    if (status == NULL)
        return &none;
    if (status->newest != NULL)
        member_list_update(d, &status->newest->head);
    return &d->member_list->list;
}

const struct membership_list *door_member_list(struct door *d)
{
    const struct membership_list *all = door_member_list_all(d);

    return all->n > 0 ? &d->member_list->agents : all;
}

/* Hosts answer as a quorum only once they have the list, so withholding it gains nothing. */
bool door_member_list_exists(struct door *d)
{
    door_member_list(d);
    return d->member_list != NULL &&
           (d->member_list->complete || door_membership(d)->issuer.roster.epoch > 1);
}

uint64_t door_member_list_version(const struct door *d)
{
    return d->member_list != NULL ? d->member_list->version : 0;
}

void door_member_list_close(struct door *d)
{
    if (d->member_list != NULL) {
        membership_list_done(&d->member_list->list);
        membership_list_done(&d->member_list->agents);
    }
    mk_free(d->member_list);
    d->member_list = NULL;
}

const char *door_former_state(struct door *d, const struct mk_peer *peer)
{
    const struct membership_list *l = door_member_list(d);
    const struct membership_record *x = membership_list_of(l, peer);
    const uint64_t now_s = x != NULL ? door_time_ms(d->member_list->surface) / 1000 : 0;

    if (x == NULL || membership_record_admits(x, now_s))
        return NULL;
    /* Or a member could hide its removal by changing its key first. */
    /* messages: data, a field of a signed record */
    if (mk_str_is(x->reason, MEMBERSHIP_REPLACED) && membership_list_heir(l, peer) != NULL) {
        x = membership_list_current(l, &x->identity);
        if (membership_record_admits(x, now_s))
            return "replaced";
    }
    if (x->ended == membership_standing_Removed)
        return "removed";
    return x->ended == membership_standing_Left ? "left" : "ended";
}

json_t *door_sponsor_of(struct door *d, const struct mk_peer *peer)
{
    const struct membership_list *l = door_member_list_all(d);
    const struct membership_record *x = membership_list_of(l, peer);
    const struct membership_record *owner = x != NULL ? membership_list_owner(l, x) : NULL;

    return owner != NULL ? json_stringn(owner->name.p, owner->name.n) : NULL;
}

bool door_is_own_key(struct door *d, const struct mk_peer *peer)
{
    const struct mk_peer *heir = membership_list_heir(door_member_list(d), peer);

    return mk_peer_eq(peer, &d->key.peer) || (heir != NULL && mk_peer_eq(heir, &d->key.peer));
}
