/* list.c - see list.h. */
#include "membership/list.h"

#include <internal/libc.h>

#include <stdlib.h>

MK_TEXT_DEFINE(membership_reason, MEMBERSHIP_REASON_MAX, 0)
MK_TEXT_DEFINE(membership_mandate, MEMBERSHIP_MANDATE_MAX, 0)
MK_TEXT_DEFINE(membership_address, MEMBERSHIP_ADDRESS_MAX, 0)
MK_SEQ_DEFINE(membership_addresses, membership_address, MEMBERSHIP_ADDRESSES_MAX, 0)
MK_CHOICE_DEFINE(membership_motion, MEMBERSHIP_MOTION_TABLE)
MK_STRUCT_DEFINE(membership_ballot, "MemberBallot", MEMBERSHIP_BALLOT_TABLE)
MK_SEQ_DEFINE(membership_ballots, membership_ballot, (size_t)4 * MK_ROSTER_MAX, 0)
MK_CHOICE_DEFINE(membership_role, MEMBERSHIP_ROLE_TABLE)
MK_CHOICE_DEFINE(membership_handover, MEMBERSHIP_HANDOVER_TABLE)
MK_STRUCT_DEFINE(membership_removal, "MemberRemoval", MEMBERSHIP_REMOVAL_TABLE)
MK_STRUCT_DEFINE(membership_option_ballot, "MemberOptionBallot", MEMBERSHIP_OPTION_BALLOT_TABLE)
MK_SEQ_DEFINE(membership_option_ballots, membership_option_ballot, (size_t)2 * MK_ROSTER_MAX, 0)
MK_SEQ_DEFINE(membership_voters, mk_peer, MK_ROSTER_MAX, 0)
MK_BLOB_DEFINE(membership_signed, MEMBERSHIP_MANDATE_MAX + 512)
MK_STRUCT_DEFINE(membership_details, "MemberDetails", MEMBERSHIP_DETAILS_TABLE)
MK_STRUCT_DEFINE(membership_record, "MemberRecord", MEMBERSHIP_RECORD_TABLE)
MK_SEQ_DEFINE(membership_records, membership_record, MEMBERSHIP_RECORDS_MAX, 0)

static const struct mk_field list_entry_fields[] = {
    MEMBERSHIP_ENTRY_TABLE(MK_FIELD_T_, membership_record)};
const struct mk_type membership_entry_type = {.kind = MK_KIND_STRUCT,
                                              .name = "MemberEntry",
                                              .size = sizeof(struct membership_record),
                                              .fields = list_entry_fields,
                                              .n_fields = MK_COUNT(list_entry_fields),
                                              .token = "membership_entry"};
MK_SEQ_DEFINE(membership_entries, membership_entry, MEMBERSHIP_RECORDS_MAX, 0)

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
        mk_datum_copy(&next.v[i], &membership_entry_type, &v[i], &next.arena);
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
    for (struct membership_record *x = l->v; x < l->v + l->n; x++) {
        /* A record is listed even without its details. */
        if (mk_map_get(s, surface + 1, MK_ID_BYTES(&x->id), &value) == 0)
            (void)mk_decode(&x->details, &membership_details_type, mk_arena_bytes(&l->arena, value),
                            &l->arena, NULL);
    }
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

uint64_t membership_list_version(const struct mk_surfaces *s, unsigned surface)
{
    return mk_surface_index(s, surface) + mk_surface_index(s, surface + 1);
}

void membership_list_add_details(struct membership_list *l, struct mk_bytes key,
                                 struct mk_bytes value)
{
    struct mk_id id;
    struct membership_record *x =
        mk_decode(&id, &mk_id_type, key, NULL, NULL) == 0 ? membership_list_find(l, &id) : NULL;

    /* A record is listed even without its details. */
    if (x != NULL)
        (void)mk_decode(&x->details, &membership_details_type, mk_arena_bytes(&l->arena, value),
                        &l->arena, NULL);
}

bool membership_list_is_whole(const struct membership_list *l, uint64_t members_version)
{
    uint64_t newest = 0;

    for (size_t i = 0; i < l->n; i++)
        newest = mk_max(newest, l->v[i].details.members_version);
    return membership_list_revision(l) < MEMBERSHIP_DETAILS_SINCE || newest == members_version;
}

uint16_t membership_list_revision(const struct membership_list *l)
{
    const struct membership_record *founder = membership_list_founder(l);

    return founder != NULL && founder->uses >= MEMBERSHIP_DETAILS_SINCE
               ? MEMBERSHIP_DETAILS_SINCE
               : MEMBERSHIP_DETAILS_SINCE - 1;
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

        if (x->host == host && membership_names_match(x->name, name))
            return membership_list_current(l, &x->identity);
    }
    return NULL;
}

/* A record from before revision 3 states no owner. If the agent changed its own key, its inviter is
 * its earlier record. */
static struct membership_record *list_inviter(const struct membership_list *l,
                                              const struct membership_record *x)
{
    const struct membership_record *inviter = membership_list_find(l, &x->invited_by);

    while (inviter != NULL && mk_id_eq(&inviter->identity, &x->identity)) {
        const struct membership_record *next = membership_list_find(l, &inviter->invited_by);

        inviter = next != NULL && (next < inviter || !mk_id_eq(&next->identity, &x->identity))
                      ? next
                      : NULL;
    }
    return inviter != NULL ? membership_list_current(l, &inviter->identity) : NULL;
}

struct membership_record *membership_list_owner(const struct membership_list *l,
                                                const struct membership_record *x)
{
    struct membership_record *sponsor =
        x->sponsor.some ? membership_list_current(l, &x->sponsor.v) : NULL;

    if (x->host)
        return NULL;
    if (sponsor != NULL && !sponsor->peer.some && sponsor->sponsor.some) /* a guest's job */
        return membership_list_current(l, &sponsor->sponsor.v);
    if (sponsor != NULL && sponsor->peer.some)
        return sponsor;
    if (x->details.owner.some)
        return membership_list_current(l, &x->details.owner.v);
    return x->own || x->lease_s != 0 ? list_inviter(l, x) : NULL;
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

bool membership_list_acts_as_admin_at(const struct membership_list *l,
                                      const struct membership_record *x, uint64_t now_s,
                                      uint16_t revision)
{
    const struct membership_record *owner;

    if (x == NULL || !membership_record_admits(x, now_s))
        return false;
    if (x->admin || !x->own || x->host || x->details.role != membership_role_Member)
        return x->admin;
    if (revision < MEMBERSHIP_DETAILS_SINCE) {
        owner = membership_list_find(l, &x->invited_by);
        return owner != NULL && owner->admin;
    }
    owner = membership_list_owner(l, x);
    return owner != NULL && owner->admin && membership_record_admits(owner, now_s);
}

bool membership_list_acts_as_admin(const struct membership_list *l,
                                   const struct membership_record *x, uint64_t now_s)
{
    return membership_list_acts_as_admin_at(l, x, now_s, membership_list_revision(l));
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
