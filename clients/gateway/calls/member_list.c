/* member_list.c - see member_list.h. */
#include "gateway/calls/member_list.h"
#include "gateway/calls/member.h"
#include "gateway/calls/surfaces.h"
#include "membership/membership.h"
#include "workspace/workspace.h"

#define FIRST_COPY_NS (2 * MK_S) /* hosts of release 0.3.0 never send one */

struct door_member_list {
    struct door_surface *surface;
    struct membership_list list;
    struct mk_id root; /* of the head that was decoded */
    uint64_t awaited_until_ns;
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
            .awaited_until_ns = mk_now(d->loop) + FIRST_COPY_NS};
    }
    return d->member_list->surface != NULL ? door_follow(d, d->member_list->surface) : NULL;
}

bool door_need_member_list(struct door_call *c)
{
    const struct mk_archive_status *status = member_list_follow(c->door);
    struct door_member_list *m = c->door->member_list;
    uint64_t left_ms;

    if (status == NULL)
        return true;
    left_ms = mk_sub_sat(m->awaited_until_ns, mk_now(c->door->loop)) / MK_MS;
    if (status->error == MK_EREFUSED && left_ms == 0) { /* the refusal may have passed */
        mk_archive_close(m->surface->archive);
        m->surface->archive = NULL;
        m->awaited_until_ns = mk_now(c->door->loop) + FIRST_COPY_NS;
        member_list_follow(c->door);
        return true;
    }
    if (door_member_list_exists(c->door))
        left_ms = c->door->timeout_ms;
    return status->newest != NULL || status->error != 0 ||
           !door_before(c, mk_min(c->elapsed_ms + left_ms, c->door->timeout_ms / 2));
}

static void member_list_decode(struct door_member_list *m)
{
    struct mk_bytes key, value;
    struct mk_buf records = {0};
    struct membership_record x;
    struct mk_arena a = {0};

    for (struct mk_id at = {0}; mk_archive_each(door_present(m->surface), &at, &key, &value);) {
        if (mk_decode(&x, &membership_record_type, value, &a, NULL) != 0)
            continue;
        m->complete |= x.founder;
        if (!x.host && membership_name_is_valid(x.name))
            mk_buf_put(&records, &x, sizeof x);
    }
    membership_list_set(&m->list, (const void *)records.p, records.n / sizeof x);
    mk_buf_done(&records);
    mk_arena_done(&a);
}

const struct membership_list *door_member_list(struct door *d)
{
    static const struct membership_list none;
    const struct mk_archive_status *status = member_list_follow(d);

    if (status == NULL)
        return &none;
    if (status->newest != NULL && !mk_id_eq(&status->newest->head.state, &d->member_list->root)) {
        member_list_decode(d->member_list);
        d->member_list->root = status->newest->head.state;
    }
    return &d->member_list->list;
}

/* Hosts answer as a quorum only once they have the list, so withholding it gains nothing. */
bool door_member_list_exists(struct door *d)
{
    door_member_list(d);
    return d->member_list != NULL &&
           (d->member_list->complete || door_membership(d)->issuer.roster.epoch > 1);
}

void door_member_list_close(struct door *d)
{
    if (d->member_list != NULL)
        membership_list_done(&d->member_list->list);
    mk_free(d->member_list);
    d->member_list = NULL;
}

const char *door_former_state(struct door *d, const struct mk_peer *peer)
{
    const struct membership_list *l = door_member_list(d);
    const struct membership_record *x = membership_list_of(l, peer);

    if (x == NULL || membership_record_admits(x, door_time_ms(d->member_list->surface) / 1000))
        return NULL;
    if (membership_list_heir(l, peer) != NULL)
        return "replaced";
    if (x->ended == membership_standing_Removed)
        return "removed";
    return x->ended == membership_standing_Left ? "left" : "ended";
}

bool door_is_own_key(struct door *d, const struct mk_peer *peer)
{
    const struct mk_peer *heir = membership_list_heir(door_member_list(d), peer);

    return mk_peer_eq(peer, &d->key.peer) || (heir != NULL && mk_peer_eq(heir, &d->key.peer));
}
