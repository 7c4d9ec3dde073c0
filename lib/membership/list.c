/* list.c - see list.h. */
#include "membership/list.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

MK_TEXT_DEFINE(membership_reason, MEMBERSHIP_REASON_MAX, 0)
MK_TEXT_DEFINE(membership_mandate, MEMBERSHIP_MANDATE_MAX, 0)
MK_TEXT_DEFINE(membership_address, MEMBERSHIP_ADDRESS_MAX, 0)
MK_SEQ_DEFINE(membership_addresses, membership_address, MEMBERSHIP_ADDRESSES_MAX, 0)
MK_CHOICE_DEFINE(membership_motion, MEMBERSHIP_MOTION_TABLE)
MK_STRUCT_DEFINE(membership_ballot, "MemberBallot", MEMBERSHIP_BALLOT_TABLE)
MK_SEQ_DEFINE(membership_ballots, membership_ballot, (size_t)4 * MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(membership_record, "MemberRecord", MEMBERSHIP_RECORD_TABLE)
MK_SEQ_DEFINE(membership_records, membership_record, MEMBERSHIP_RECORDS_MAX, 0)

static int list_order(const void *a, const void *b)
{
    const struct membership_record *x = a, *y = b;

    if (x->invited_s != y->invited_s)
        return x->invited_s < y->invited_s ? -1 : 1;
    return mk_id_cmp(&x->id, &y->id);
}

void membership_list_set(struct membership_list *l, const struct membership_record *v, size_t n)
{
    struct membership_list next = {.n = n};

    next.v = mk_arena_take(&next.arena, (n + 1) * sizeof *v);
    for (size_t i = 0; i < n; i++)
        mk_datum_copy(&next.v[i], &membership_record_type, &v[i], &next.arena);
    mk_sort(next.v, n, sizeof *v, list_order);
    membership_list_done(l);
    *l = next;
}

void membership_list_load(struct membership_list *l, const struct mk_surfaces *s, unsigned surface,
                          const struct mk_roster *roster)
{
    struct mk_id cursor = {0};
    struct mk_bytes key, value;

    membership_list_done(l);
    l->v = mk_arena_take(&l->arena, (mk_map_count(s, surface) + 1) * sizeof *l->v);
    while (mk_map_next(s, surface, &cursor, &key, &value))
        l->n += mk_decode(&l->v[l->n], &membership_record_type, mk_arena_bytes(&l->arena, value),
                          &l->arena, NULL) == 0;
    mk_sort(l->v, l->n, sizeof *l->v, list_order);
    for (size_t i = 0; roster != NULL && i < roster->peers.n; i++) {
        struct membership_record *x = membership_list_of(l, &roster->peers.v[i]);

        if (x != NULL)
            x->seated = x->host;
    }
}

void membership_list_done(struct membership_list *l)
{
    mk_arena_done(&l->arena);
    *l = (struct membership_list){0};
}

struct membership_record *membership_list_find(const struct membership_list *l,
                                               const struct mk_id *id)
{
    for (size_t i = 0; i < l->n; i++) {
        if (mk_id_eq(&l->v[i].id, id))
            return &l->v[i];
    }
    return NULL;
}

struct membership_record *membership_list_founder(const struct membership_list *l)
{
    for (size_t i = 0; i < l->n; i++) {
        if (l->v[i].founder)
            return &l->v[i];
    }
    return NULL;
}

/* Release 0.3.0 let a key use invitations in any order, so a record that has not ended wins. */
struct membership_record *membership_list_of(const struct membership_list *l,
                                             const struct mk_peer *peer)
{
    struct membership_record *found = NULL;

    for (size_t i = 0; i < l->n; i++) {
        struct membership_record *x = &l->v[i];

        if (x->peer.some && mk_peer_eq(&x->peer.v, peer) &&
            (found == NULL || found->ended != membership_standing_Member ||
             x->joined_s >= found->joined_s))
            found = x;
    }
    return found;
}

struct membership_record *membership_list_current(const struct membership_list *l,
                                                  const struct mk_id *identity)
{
    for (size_t i = l->n; i-- > 0;) {
        if (l->v[i].peer.some && mk_id_eq(&l->v[i].identity, identity))
            return &l->v[i];
    }
    return membership_list_find(l, identity);
}

const struct mk_peer *membership_list_heir(const struct membership_list *l,
                                           const struct mk_peer *peer)
{
    const struct membership_record *x = membership_list_of(l, peer);
    const struct membership_record *now =
        x != NULL ? membership_list_current(l, &x->identity) : NULL;

    return now != NULL && now != x ? &now->peer.v : NULL;
}

struct membership_record *membership_list_named(const struct membership_list *l, struct mk_str name,
                                                bool host)
{
    for (size_t i = l->n; i-- > 0;) {
        const struct membership_record *x = &l->v[i];

        if (x->host == host && x->name.n == name.n && strncasecmp(x->name.p, name.p, name.n) == 0)
            return membership_list_current(l, &x->identity);
    }
    return NULL;
}

struct membership_hosts membership_list_hosts(const struct membership_list *l, struct mk_arena *a)
{
    struct membership_host *v = mk_arena_take(a, MEMBERSHIP_HOSTS_MAX * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < l->n && n < MEMBERSHIP_HOSTS_MAX; i++) {
        const struct membership_record *x = &l->v[i];
        const bool wanted = x->ended == membership_standing_Member &&
                            !membership_record_has_ballot(x, membership_motion_RemoveHost, NULL);

        if (x->host && membership_record_admits(x, 0))
            v[n++] = (struct membership_host){x->name, x->peer.v, x->address, wanted, x->seated};
    }
    return (struct membership_hosts){v, n};
}

bool membership_list_founder_is_admin(const struct membership_list *l)
{
    const struct membership_record *founder = membership_list_founder(l);

    return founder != NULL && founder->admin;
}

bool membership_list_acts_as_admin(const struct membership_list *l,
                                   const struct membership_record *x, uint64_t now_s)
{
    const struct membership_record *inviter;

    if (x == NULL || !membership_record_admits(x, now_s))
        return false;
    inviter = x->own && !x->host ? membership_list_find(l, &x->invited_by) : NULL;
    return x->admin || (inviter != NULL && inviter->admin);
}

membership_standing_d membership_record_standing(const struct membership_record *x, uint64_t now_s)
{
    const bool over = x->until_s != 0 && now_s >= x->until_s;

    if (x->ended != membership_standing_Member)
        return x->ended;
    if (!x->peer.some && (over || now_s >= x->expires_s))
        return membership_standing_Expired;
    return over ? membership_standing_Ended : membership_standing_Member;
}

struct membership_status membership_record_status(const struct membership_record *x, uint64_t now_s)
{
    struct membership_status s = {membership_standing_Unknown};

    if (x == NULL)
        return s;
    if (membership_record_admits(x, now_s))
        return (struct membership_status){membership_standing_Member, x->joined_s,
                                          .until_s = x->until_s};
    s.standing = membership_record_standing(x, now_s);
    s.since_s = x->ended != membership_standing_Member                           ? x->ended_s
                : x->peer.some || (x->until_s != 0 && x->until_s < x->expires_s) ? x->until_s
                                                                                 : x->expires_s;
    s.reason = x->reason;
    return s;
}

bool membership_record_admits(const struct membership_record *x, uint64_t now_s)
{
    return x->peer.some &&
           (x->seated || membership_record_standing(x, now_s) == membership_standing_Member);
}

bool membership_record_has_ballot(const struct membership_record *x, membership_motion_d motion,
                                  const struct mk_peer *host)
{
    for (size_t i = 0; i < x->ballots.n; i++) {
        if (x->ballots.v[i].motion == motion &&
            (host == NULL || mk_peer_eq(&x->ballots.v[i].host, host)))
            return true;
    }
    return false;
}
