/* rules.c - see rules.h. Rules edit a shallow copy of the list, and the effect is what they marked.
 */
#include "membership/rules.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

#include <string.h>

#define OBSOLETE_FROM 1024u /* records, from which each new one drops an obsolete one */
#define REPLACED "its key was replaced"
#define TIME_MAX_S (1ull << 40)

struct draft {
    struct membership_list list; /* with room for one more */
    bool *changed;
    struct membership_record *author; /* NULL: a stranger */
    struct membership_context at;
    struct membership_effect *effect;
    struct mk_arena *arena;
    struct mk_fault *fault;
};

#define REFUSE(d, ...) mk_fault((d)->fault, MK_EREFUSED, __VA_ARGS__)

/* --- what the rules share --------------------------------------------------------------------- */

static struct membership_record *rules_edit(struct draft *d, struct membership_record *x)
{
    d->changed[x - d->list.v] = true;
    return x;
}

static bool rules_is_active(const struct draft *d, const struct membership_record *x)
{
    return x != NULL && membership_record_standing(x, d->at.now_s) == membership_standing_Member;
}

static bool rules_sponsors(const struct membership_record *sponsor,
                           const struct membership_record *x)
{
    return x->sponsor.some && mk_id_eq(&x->sponsor.v, &sponsor->identity);
}

static struct membership_record *rules_sponsor(const struct draft *d,
                                               const struct membership_record *x)
{
    return x->sponsor.some ? membership_list_current(&d->list, &x->sponsor.v) : NULL;
}

/* The member whose allowance x uses. A reusable invitation may stand between the two. */
static struct membership_record *rules_owner(const struct draft *d,
                                             const struct membership_record *x)
{
    struct membership_record *sponsor = rules_sponsor(d, x);

    return sponsor != NULL && !sponsor->peer.some ? rules_sponsor(d, sponsor) : sponsor;
}

static bool rules_manages(const struct draft *d, const struct membership_record *x)
{
    return d->author->admin || rules_owner(d, x) == d->author;
}

static bool rules_votes(const struct membership_record *x)
{
    return x != NULL && x->seated && x->ended == membership_standing_Member;
}

static size_t rules_count(const struct draft *d, bool voters_only)
{
    size_t n = 0;

    for (size_t i = 0; i < d->list.n; i++)
        n += voters_only ? rules_votes(&d->list.v[i]) : d->list.v[i].seated;
    return n;
}

/* Of two ends, where 0 is none. */
static uint64_t rules_earlier(uint64_t a_s, uint64_t b_s)
{
    return a_s == 0 || b_s == 0 ? a_s + b_s : mk_min(a_s, b_s);
}

static void rules_close(struct draft *d, struct membership_record *x, membership_standing_d how,
                        struct mk_str reason)
{
    if (x->ended != membership_standing_Member)
        return;
    rules_edit(d, x)->ended =
        x->peer.some ? how : (membership_standing_d)membership_standing_Withdrawn;
    x->ended_s = d->at.now_s;
    if (d->author != NULL)
        x->ended_by = (struct mk_opt_id){true, d->author->id};
    x->reason = reason;
    x->admin = false;
    x->ballots.n = x->mandate.n = 0;
}

/* Closes the records that x sponsors directly. A job that is over does not count as removed, so its
 * record can still be dropped. */
static void rules_close_sponsored(struct draft *d, const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool over = y->lease_s != 0 && y->until_s <= d->at.now_s;

        if (rules_sponsors(x, y))
            rules_close(d, y, over ? membership_standing_Ended : membership_standing_Removed,
                        MK_STR("its sponsor's membership or its invitation has ended"));
    }
}

/* Whoever made an invitation knows its secret, so it must not outlast that key's authority. */
static void rules_withdraw_invitations(struct draft *d, const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        if (y->peer.some || y->ended != membership_standing_Member ||
            !mk_id_eq(&y->invited_by, &x->id))
            continue;
        rules_close(d, y, membership_standing_Withdrawn, MK_STR(""));
        if (y->lease_s != 0)
            rules_close_sponsored(d, y);
    }
}

static void rules_withdraw_rekeys(struct draft *d, const struct membership_record *x)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        if (!y->peer.some && mk_id_eq(&y->identity, &x->identity))
            rules_close(d, y, membership_standing_Withdrawn, MK_STR(""));
    }
}

/* Ends x with all that depends on it. */
static void rules_terminate(struct draft *d, struct membership_record *x, membership_standing_d how,
                            struct mk_str reason)
{
    if (x->ended != membership_standing_Member)
        return;
    rules_close(d, x, how, reason);
    if (membership_list_current(&d->list, &x->identity) != x)
        return;
    rules_withdraw_rekeys(d, x);
    rules_withdraw_invitations(d, x);
    rules_close_sponsored(d, x);
}

/* A removed key is never forgotten, nor an invitation that a replayed Invite could bring back. */
static bool rules_is_obsolete(const struct draft *d, const struct membership_record *x)
{
    if (!x->peer.some)
        return x->lease_s == 0 && x->expires_s <= d->at.agreed_s;
    return x->lease_s != 0 && x->ended != membership_standing_Removed &&
           x->until_s <= d->at.agreed_s;
}

static bool rules_uses_allowance(const struct membership_record *x)
{
    return x->peer.some || (x->lease_s == 0 && mk_id_eq(&x->id, &x->identity));
}

/* A job's Accept states the uses that its invitation had left, and they only fall. So the
 * invitation's `serial` can stand in for all its dropped jobs, whose Accepts must not be replayed.
 */
static void rules_drop(struct draft *d, const struct membership_record *x)
{
    struct membership_record *invitation = x->peer.some ? rules_sponsor(d, x) : NULL;

    d->effect->dropped = (struct mk_opt_id){true, x->id};
    if (invitation != NULL && !invitation->peer.some)
        rules_edit(d, invitation)->serial = rules_earlier(invitation->serial, x->uses);
}

/* Key changes count towards the records of their author, so that nobody can fill the list. */
static int rules_append(struct draft *d, const struct membership_record *x)
{
    const struct membership_record *owner = rules_owner(d, x), *obsolete = NULL;
    size_t active = 0, records = 0, of_origin = 0;

    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool owned = owner != NULL && rules_owner(d, y) == owner;

        active += owned && rules_is_active(d, y) && rules_uses_allowance(y);
        records += owned || mk_id_eq(&y->identity, &x->identity);
        of_origin += mk_id_eq(&y->origin, &x->origin);
        if (obsolete == NULL && (owned || owner == NULL) && rules_is_obsolete(d, y))
            obsolete = y;
    }
    if (owner != NULL && rules_uses_allowance(x) && active >= owner->allowance)
        return REFUSE(
            d, "%.*s has used its allowance of %u agents; remove one, or ask an admin for more",
            (int)owner->name.n, owner->name.p, owner->allowance);
    if (obsolete != NULL && (records >= MEMBERSHIP_SPONSORED_MAX || d->list.n >= OBSOLETE_FROM))
        rules_drop(d, obsolete);
    else if (records >= MEMBERSHIP_SPONSORED_MAX)
        return REFUSE(d, "this member has made too many invitations; ask an admin to invite");
    else if (of_origin >= MEMBERSHIP_ORIGIN_MAX && rules_count(d, false) >= MK_TRUST_MEMBERS_MIN)
        return REFUSE(d, "this admin's share of the member list is full; ask another admin");
    else if (d->list.n >= MEMBERSHIP_RECORDS_MAX)
        return REFUSE(d, "the member list is full");
    *rules_edit(d, &d->list.v[d->list.n]) = *x;
    d->list.v[d->list.n].invited_s = mk_max(d->at.now_s, d->list.v[d->list.n - 1].invited_s + 1);
    d->list.n++;
    return 0;
}

/* Addresses go into members' TOML files and onto terminals. */
static int rules_check_address(struct draft *d, struct mk_str address)
{
    bool plain = address.n > 0;

    for (size_t i = 0; i < address.n; i++)
        plain &= address.p[i] > ' ' && address.p[i] <= '~' && strchr("\"\\", address.p[i]) == NULL;
    return plain ? 0 : REFUSE(d, "an address is printable ASCII without spaces or quotes");
}

/* --- votes ------------------------------------------------------------------------------------ */

static int rules_check_departure(struct draft *d, const struct membership_record *x)
{
    if (rules_votes(x) && rules_count(d, true) == 1)
        return REFUSE(d, "the only voting host cannot be removed");
    if (rules_votes(x) && rules_count(d, false) >= MK_TRUST_MEMBERS_MIN &&
        rules_count(d, true) <= MK_TRUST_MEMBERS_MIN)
        return REFUSE(d,
                      "trust = \"majority\" needs %u hosts; add another one first, with `coalition "
                      "society add-host`",
                      MK_TRUST_MEMBERS_MIN);
    return 0;
}

static bool rules_is_carried(const struct membership_record *x, membership_motion_d motion)
{
    if (motion == membership_motion_AddHost)
        return x->approved;
    return motion != membership_motion_RemoveHost &&
           x->admin == (motion == membership_motion_AddAdmin);
}

static void rules_carry(struct draft *d, struct membership_record *x, membership_motion_d motion)
{
    x->approved |= motion == membership_motion_AddHost;
    x->admin = motion == membership_motion_AddHost || motion == membership_motion_AddAdmin;
    if (motion == membership_motion_RemoveHost)
        rules_terminate(d, x, membership_standing_Removed, MK_STR(""));
    else if (motion == membership_motion_RemoveAdmin)
        rules_withdraw_invitations(d, x);
    else /* another admin may hold one, and would become this one */
        rules_withdraw_rekeys(d, x);
}

/* Of the two voters that release 0.3.0 allowed, the founder decides as it did there. */
static void rules_cast(struct draft *d, struct membership_record *x,
                       const struct membership_record *voter, membership_motion_d motion)
{
    struct membership_ballot *v = mk_arena_take(d->arena, (x->ballots.n + 1) * sizeof *v);
    const size_t seated = rules_count(d, false);
    size_t n = 0, ayes = 1;
    bool decided;

    for (const struct membership_record *h = d->list.v; h < d->list.v + d->list.n; h++)
        ayes += h != voter && rules_votes(h) && membership_record_has_ballot(x, motion, &h->peer.v);
    decided = rules_is_carried(x, motion) || ayes > seated / 2 || (seated == 2 && voter->founder);
    for (size_t i = 0; i < x->ballots.n; i++) {
        const struct membership_ballot *b = &x->ballots.v[i];
        const bool same_question = b->motion / 2 == motion / 2;

        if (rules_votes(membership_list_of(&d->list, &b->host)) &&
            !(decided && b->motion == motion) &&
            !(same_question && mk_peer_eq(&b->host, &voter->peer.v)))
            v[n++] = *b;
    }
    if (!decided)
        v[n++] = (struct membership_ballot){voter->peer.v, motion};
    rules_edit(d, x)->ballots = (struct membership_ballots){v, n};
    if (decided && !rules_is_carried(x, motion))
        rules_carry(d, x, motion);
}

static int rules_vote(struct draft *d, const struct membership_vote *c)
{
    struct membership_record *x = membership_list_find(&d->list, &c->id);

    if (!rules_votes(d->author))
        return REFUSE(d, "only a voting host decides on hosts and admins");
    if (x == NULL || !x->peer.some)
        return REFUSE(d, "a vote is about a member that has joined");
    if (c->motion <= membership_motion_RemoveHost && !x->host)
        return REFUSE(d, "that member is not a host");
    if (x->ended != membership_standing_Member)
        return c->motion == membership_motion_RemoveHost ? 0
                                                         : REFUSE(d, "that membership has ended");
    if (x->sponsor.some)
        return REFUSE(d, "a sponsored agent cannot be an admin");
    if (c->motion == membership_motion_RemoveHost && rules_check_departure(d, x) != 0)
        return MK_EREFUSED;
    rules_cast(d, x, d->author, c->motion);
    return 0;
}

/* --- inviting --------------------------------------------------------------------------------- */

static int rules_invite_rekey(struct draft *d, struct membership_record *x,
                              const struct membership_record *old)
{
    if (old == NULL || !old->peer.some || old->host || old->lease_s != 0 || x->lease_s != 0)
        return REFUSE(d, "only an agent that joined by a single-use invitation can change its key");
    if (old != d->author && (old->admin || !rules_manages(d, old)))
        return REFUSE(
            d, "only the member, its sponsor or an admin changes a key, and an admin only its own");
    if (old->ended != membership_standing_Member && (!d->author->admin || old->sponsor.some))
        return REFUSE(d, "that membership has ended; make a new invitation");
    rules_withdraw_rekeys(d, old);
    x->identity = old->identity;
    x->sponsor = old->sponsor;
    return rules_append(d, x);
}

/* The name's earlier record must have ended, or be an invitation. */
static int rules_free_name(struct draft *d, struct membership_record *same)
{
    if (membership_record_admits(same, d->at.now_s) || same->admin || !rules_manages(d, same))
        return REFUSE(d, "the name %.*s is taken; choose another", (int)same->name.n, same->name.p);
    rules_terminate(d, same, membership_standing_Ended, MK_STR(""));
    rules_withdraw_rekeys(d, same);
    return 0;
}

static int rules_check_room_for_host(struct draft *d, const struct membership_record *but)
{
    size_t hosts = 0;

    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++)
        hosts += y != but && y->host && (y->seated || rules_is_active(d, y));
    return hosts < MEMBERSHIP_HOSTS_MAX
               ? 0
               : REFUSE(d, "a society has at most %u hosts; remove one first",
                        MEMBERSHIP_HOSTS_MAX);
}

static int rules_invite(struct draft *d, const struct membership_invite *c)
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
        .until_s = c->host ? 0 : c->until_s};

    if (known != NULL)
        return mk_id_eq(&known->invited_by, &d->author->id) ? 0
                                                            : REFUSE(d, "that invitation exists");
    if (!membership_name_is_valid(c->name) || mk_max(c->until_s, c->expires_s) > TIME_MAX_S)
        return REFUSE(d, "the invitation's name or dates are not valid");
    if (c->lease_s != 0 && (c->host || c->name.n > MEMBERSHIP_REUSABLE_NAME_MAX))
        return REFUSE(d,
                      "a reusable invitation is for agents, with a name of at most %u characters",
                      MEMBERSHIP_REUSABLE_NAME_MAX);
    if (c->rekey)
        return rules_invite_rekey(d, &x, same);
    if (!d->author->admin && (c->host || d->author->allowance == 0))
        return REFUSE(d, "only an admin invites%s",
                      c->host ? " hosts" : ", or a member with an allowance");
    if (!d->author->admin) {
        x.sponsor = (struct mk_opt_id){true, d->author->identity};
        x.until_s = rules_earlier(x.until_s, d->author->until_s);
    }
    if ((same != NULL && rules_free_name(d, same) != 0) ||
        (c->host && rules_check_room_for_host(d, NULL) != 0))
        return MK_EREFUSED;
    return rules_append(d, &x);
}

/* --- joining ---------------------------------------------------------------------------------- */

static int rules_turn_away(struct draft *d, struct membership_status why)
{
    d->effect->refusal = why;
    return REFUSE(d, "the invitation does not admit this key");
}

static bool rules_is_proven(const struct draft *d, const struct membership_record *x,
                            const struct membership_command *c)
{
    const struct membership_accept *j = &c->action.u.accept;
    const bool vouched = rules_votes(d->author) && d->author->admin && x->lease_s == 0;

    if (!x->verifier.some)
        return vouched;
    return (vouched || mk_peer_eq(&c->author, &j->key)) &&
           mk_verify_value(&membership_accept_type, j, MEMBERSHIP_ACCEPT_TAG, &d->at.workspace,
                           &x->verifier.v) == 0;
}

/* Only an admin undoes a removal, by inviting that very name again. A replaced key never returns,
 * and no single admin brings back a host that a majority removed. */
static bool rules_may_return(const struct draft *d, const struct membership_record *x,
                             const struct membership_record *old)
{
    if (x < old || x->lease_s != 0 || !mk_id_eq(&x->id, &x->identity))
        return false;
    if (old->approved && rules_count(d, false) >= MK_TRUST_MEMBERS_MIN)
        return false;
    return old->ended != membership_standing_Removed ||
           (!x->sponsor.some && x->host == old->host && mk_str_eq(x->name, old->name) &&
            membership_list_current(&d->list, &old->identity) == old);
}

static int rules_accept_lease(struct draft *d, struct membership_record *x,
                              const struct mk_peer *key, uint64_t uses_seen)
{
    const struct mk_id id = membership_job_id(&x->id, key);
    const struct membership_record job = {.id = id,
                                          .identity = id,
                                          .name = membership_job_name(x->name, key, d->arena),
                                          .invited_by = x->invited_by,
                                          .origin = x->origin,
                                          .sponsor = {true, x->id},
                                          .invitation = x->invitation,
                                          .uses = x->uses,
                                          .lease_s = x->lease_s,
                                          .until_s =
                                              rules_earlier(d->at.now_s + x->lease_s, x->until_s),
                                          .peer = {true, *key},
                                          .joined_s = d->at.now_s};

    if (x->uses == 0)
        return rules_turn_away(d, (struct membership_status){membership_standing_Used});
    if (x->serial != 0 && uses_seen >= x->serial)
        return REFUSE(d, "this request to join is too old; join again");
    if (membership_list_named(&d->list, job.name, false) != NULL ||
        membership_list_find(&d->list, &id) != NULL)
        return REFUSE(d, "the name of this key is taken; join with a new key");
    rules_edit(d, x)->uses--;
    return rules_append(d, &job);
}

static void rules_inherit(struct draft *d, struct membership_record *x,
                          struct membership_record *old)
{
    if (old->ended != membership_standing_Member)
        return;
    x->admin = old->admin;
    x->own = old->own;
    x->allowance = old->allowance;
    x->until_s = old->until_s;
    rules_close(d, old, membership_standing_Removed, MK_STR(REPLACED));
    rules_withdraw_invitations(d, old);
}

static int rules_bind(struct draft *d, struct membership_record *x,
                      const struct membership_accept *j)
{
    struct membership_record *before = membership_list_current(&d->list, &x->identity);
    struct membership_record *own = membership_list_of(&d->list, &j->key);
    const struct membership_record *inviter = membership_list_find(&d->list, &x->invited_by);

    if (x->host &&
        (rules_check_address(d, j->address) != 0 || rules_check_room_for_host(d, x) != 0))
        return MK_EREFUSED;
    if (own != NULL)
        rules_terminate(d, own, membership_standing_Ended, MK_STR(""));
    if (x->ended != membership_standing_Member)
        return REFUSE(d, "a key cannot use its own invitation");
    rules_edit(d, x)->peer = (struct mk_opt_peer){true, j->key};
    x->joined_s = d->at.now_s;
    x->mandate.n = 0;
    if (x->host)
        x->address = j->address;
    if (x->host && rules_votes(inviter))
        rules_cast(d, x, inviter, membership_motion_AddHost);
    if (before != NULL && before != x)
        rules_inherit(d, x, before);
    return 0;
}

/* A join that broke off is repeated. A host may correct its address that way until it is seated. */
static int rules_accept_again(struct draft *d, struct membership_record *x,
                              const struct membership_accept *j)
{
    if (!rules_is_active(d, x))
        return rules_turn_away(d, membership_record_status(x, d->at.now_s));
    if (!x->host || x->seated || x->serial != 0 || mk_str_eq(x->address, j->address))
        return 0;
    rules_edit(d, x)->address = j->address;
    return rules_check_address(d, j->address);
}

static int rules_accept(struct draft *d, const struct membership_command *c)
{
    const struct membership_accept *j = &c->action.u.accept;
    struct membership_record *x = membership_list_find(&d->list, &j->id);
    struct membership_record *own = membership_list_of(&d->list, &j->key);

    if (x == NULL || !rules_is_proven(d, x, c))
        return rules_turn_away(d, (struct membership_status){membership_standing_Unknown});
    if (!mk_id_eq(&x->invitation, &j->invitation))
        return rules_turn_away(d, (struct membership_status){membership_standing_Altered});
    if (own != NULL && (own == x || (x->lease_s != 0 && rules_sponsors(x, own))))
        return rules_accept_again(d, own, j);
    if (!rules_is_active(d, x))
        return rules_turn_away(d, membership_record_status(x, d->at.now_s));
    if (x->peer.some)
        return rules_turn_away(d,
                               (struct membership_status){membership_standing_Used, x->joined_s});
    if (own != NULL && (own->admin || membership_record_admits(own, d->at.now_s)))
        return rules_turn_away(d, (struct membership_status){membership_standing_Twice});
    if (own != NULL && !rules_may_return(d, x, own))
        return REFUSE(d, "this key's membership has ended; join with a new directory (-o)");
    return x->lease_s != 0 ? rules_accept_lease(d, x, &j->key, c->serial) : rules_bind(d, x, j);
}

/* --- the other commands ----------------------------------------------------------------------- */

static int rules_end(struct draft *d, const struct membership_end *c)
{
    struct membership_record *x = membership_list_find(&d->list, &c->id);
    const bool own = x == d->author;

    if (x == NULL)
        return REFUSE(d, "there is no such member");
    if (!own && (!rules_is_active(d, d->author) || !rules_manages(d, x)))
        return REFUSE(d, "only an admin or its sponsor removes a member");
    /* A key change must not outrun a removal, but a replay must not hit a member who is back. */
    for (struct membership_record *y = x + 1; !own && y < d->list.v + d->list.n; y++) {
        if (mk_str_is(x->reason, REPLACED) && y->peer.some && mk_id_eq(&y->identity, &x->identity))
            x = y;
    }
    if (!own && !c->left && x->ended == membership_standing_Left) /* nor must leaving */
        rules_edit(d, x)->ended = membership_standing_Removed;
    if (x->ended != membership_standing_Member)
        return 0;
    if (!own && (x->admin || x->approved || x->seated))
        return REFUSE(d, "a host or an admin is removed by a majority of the hosts");
    if (rules_check_departure(d, x) != 0)
        return MK_EREFUSED;
    rules_terminate(d, x, c->left ? membership_standing_Left : membership_standing_Removed,
                    c->reason);
    return 0;
}

/* Sponsored agents that were to end with x still do, and none outlasts it. */
static void rules_set_end(struct draft *d, struct membership_record *x, uint64_t until_s)
{
    for (struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool follows = y->until_s == x->until_s && !(y->lease_s != 0 && y->peer.some);

        if (y->ended == membership_standing_Member &&
            (rules_sponsors(x, y) || rules_owner(d, y) == x))
            rules_edit(d, y)->until_s = follows ? until_s : rules_earlier(y->until_s, until_s);
    }
    rules_edit(d, x)->until_s = until_s;
}

static int rules_extend(struct draft *d, const struct membership_extend *c)
{
    struct membership_record *x = membership_list_find(&d->list, &c->id);
    const struct membership_record *sponsor = x != NULL ? rules_sponsor(d, x) : NULL;
    uint64_t until_s = rules_earlier(c->until_s, sponsor != NULL ? sponsor->until_s : 0);

    if (x == NULL || x->host || x->ended != membership_standing_Member || c->until_s > TIME_MAX_S)
        return REFUSE(d, "only an agent that was not removed can be extended");
    if (!rules_manages(d, x) && !(x == d->author && x->lease_s != 0))
        return REFUSE(d, "only an admin or its sponsor extends a membership");
    if (x->admin && x != d->author && rules_earlier(until_s, x->until_s) != x->until_s)
        return REFUSE(d, "an admin's membership is not shortened by another admin");
    if (!d->author->admin && !rules_is_active(d, x))
        return REFUSE(d, "that membership has ended; make a new invitation");
    if (x->lease_s != 0 && x->peer.some)
        until_s = rules_earlier(until_s, d->at.now_s + x->lease_s);
    rules_set_end(d, x, until_s);
    if (sponsor == NULL && x->lease_s == 0)
        x->allowance = c->allowance;
    return 0;
}

static int rules_move(struct draft *d, const struct membership_move *c)
{
    int rv = d->author->host ? rules_check_address(d, c->address)
                             : REFUSE(d, "only a host has an address");

    for (size_t i = 0; rv == 0 && i < c->routes.n; i++)
        rv = rules_check_address(d, c->routes.v[i]);
    rules_edit(d, d->author)->address = c->address;
    d->author->routes = c->routes;
    return rv;
}

static int rules_dispatch(struct draft *d, const struct membership_command *c)
{
    const struct membership_action *x = &c->action;
    const bool numbered = x->tag >= membership_action_Extend;

    if (x->tag == membership_action_Accept)
        return rules_accept(d, c);
    if (d->author == NULL)
        return REFUSE(d, "this key is not a member");
    if (x->tag == membership_action_End)
        return rules_end(d, &x->u.end);
    if (numbered && c->serial != 0 && c->serial == d->author->serial)
        return 0;
    if (!rules_is_active(d, d->author))
        return REFUSE(d, "this key's membership has ended");
    if (!numbered)
        return rules_invite(d, &x->u.invite);
    if (c->serial <= d->author->serial)
        return REFUSE(d, "a later command of this member came first; repeat this one");
    rules_edit(d, d->author)->serial = c->serial;
    if (x->tag == membership_action_Extend)
        return rules_extend(d, &x->u.extend);
    if (x->tag == membership_action_Configure) {
        d->author->ticket_life_s = x->u.configure.ticket_life_s;
        return d->author->founder ? 0 : REFUSE(d, "only the founder sets the life of tickets");
    }
    return x->tag == membership_action_Move ? rules_move(d, &x->u.move) : rules_vote(d, &x->u.vote);
}

int membership_decide(const struct membership_list *l, struct membership_effect *ret,
                      const struct membership_command *c, const struct membership_context *context,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    struct draft d = {.at = *context, .effect = ret, .arena = a, .fault = reterr};
    size_t n = 0;

    *ret = (struct membership_effect){0};
    if (membership_list_founder(l) == NULL || context->now_s > TIME_MAX_S)
        return REFUSE(&d, "there is no member list yet, or the time is not valid");
    if (mk_verify_value(&membership_command_type, c, MEMBERSHIP_COMMAND_TAG, &context->workspace,
                        &c->author) != 0)
        return REFUSE(&d, "the command's signature is not its author's");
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
