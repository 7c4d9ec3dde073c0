/* names.c - who may take a name. See names.h, and draft.h for the rules. */
#include "membership/names.h"
#include "membership/draft.h"

#include <string.h>

#define JOB_SUFFIX (MEMBERSHIP_NAME_MAX - MEMBERSHIP_REUSABLE_NAME_MAX)

static bool names_is_reusable(const struct membership_record *x)
{
    return !x->peer.some && x->lease_s != 0;
}

/* An invitation's `serial` is set once one of its jobs is dropped from the list. */
static bool names_was_used(const struct membership_list *l, const struct membership_record *x)
{
    if (!names_is_reusable(x))
        return x->peer.some;
    for (size_t i = 0; i < l->n; i++) {
        if (membership_record_sponsors(x, &l->v[i]))
            return true;
    }
    return x->serial != 0;
}

/* A member that was invited back has its key under a new identity. Either may be NULL. */
static bool names_same_key(const struct membership_record *x, const struct membership_record *y)
{
    return x != NULL && y != NULL && x->peer.some && y->peer.some &&
           mk_peer_eq(&x->peer.v, &y->peer.v);
}

const struct membership_record *membership_list_holder(const struct membership_list *l,
                                                       struct mk_str name)
{
    for (size_t i = l->n; i-- > 0;) {
        if (!l->v[i].host && membership_names_match(l->v[i].name, name) &&
            names_was_used(l, &l->v[i]))
            return &l->v[i];
    }
    return NULL;
}

/* --- consent ---------------------------------------------------------------------------------- */

/* Until the hosts approve a host, its inviter answers for it. Such a host must not hide an earlier
 * one of its name, since one admin can create it. */
static const struct membership_record *names_other_host(const struct membership_list *l,
                                                        struct mk_str name,
                                                        const struct membership_record *inviter)
{
    for (size_t i = l->n; i-- > 0;) {
        const struct membership_record *h = &l->v[i];
        const bool stays = h->ended == membership_standing_Member;

        if (!h->host || !membership_names_match(h->name, name) || (!h->peer.some && !stays))
            continue;
        if (h->approved || h->seated)
            return names_same_key(h, inviter) ? NULL : h;
        if (!stays || inviter == NULL || !mk_id_eq(&h->invited_by, &inviter->id))
            return h;
    }
    return NULL;
}

bool membership_has_approved(const struct membership_record *x,
                             const struct membership_record *host)
{
    return mk_id_eq(&x->invited_by, &host->id) ||
           mk_peer_among(&host->peer.v, x->details.voters.v, x->details.voters.n);
}

/* The majority is that of membership_draft_cast(). */
static void names_count(struct membership_name_consent *io, const struct membership_list *l,
                        const struct membership_record *x)
{
    bool founder_agrees = false;

    for (const struct membership_record *h = l->v; h < l->v + l->n; h++) {
        const bool agrees = membership_record_votes(h) && membership_has_approved(x, h);

        io->hosts += h->seated;
        io->ayes += agrees;
        founder_agrees |= agrees && h->founder;
    }
    io->by = membership_handover_Vote;
    io->awaited = io->ayes <= io->hosts / 2 && !(io->hosts == 2 && founder_agrees);
}

struct membership_name_consent membership_name_consent(const struct membership_list *l,
                                                       const struct membership_record *x)
{
    const struct membership_record *inviter = membership_list_find(l, &x->invited_by);
    const struct membership_record *holder = membership_list_holder(l, x->name);
    struct membership_name_consent c = {holder};

    if (holder == x)
        return (struct membership_name_consent){0};
    /* A member that already shares its name with a host keeps it when it changes its key. */
    if (holder == NULL || holder->ended != membership_standing_Member ||
        !mk_id_eq(&holder->identity, &x->identity))
        c.host = names_other_host(l, x->name, inviter);
    if (c.host == NULL && holder == NULL)
        return c;
    if (c.host == NULL && names_same_key(inviter, holder))
        c.by = membership_handover_OldKey;
    else if (c.host == NULL && names_same_key(inviter, membership_list_owner(l, holder)))
        c.by = membership_handover_Owner;
    else if (c.host == NULL && x->details.handover == membership_handover_Earlier &&
             mk_id_eq(&holder->identity, &x->identity))
        c.by = membership_handover_Earlier;
    else
        names_count(&c, l, x);
    return c;
}

struct membership_records membership_list_keep_rekeys(const struct membership_list *l,
                                                      struct mk_arena *a)
{
    struct membership_record *v = mk_arena_take(a, (l->n + 1) * sizeof *v);
    size_t n = 0;

    for (const struct membership_record *x = l->v; x < l->v + l->n; x++) {
        const struct membership_record *inviter, *first;

        if (x->peer.some || x->ended != membership_standing_Member ||
            mk_id_eq(&x->id, &x->identity))
            continue;
        inviter = membership_list_find(l, &x->invited_by);
        first = membership_list_find(l, &x->identity);
        if (inviter == NULL || first == NULL ||
            !(inviter->founder || mk_id_eq(&first->invited_by, &inviter->id)))
            continue;
        v[n] = *x;
        v[n++].details.handover = membership_handover_Earlier;
    }
    return (struct membership_records){v, n};
}

bool membership_needs_vote(const struct membership_list *l, const struct membership_record *x,
                           uint64_t now_s)
{
    return !x->host && !x->peer.some &&
           membership_record_standing(x, now_s) == membership_standing_Member &&
           membership_name_consent(l, x).by == membership_handover_Vote;
}

struct mk_id membership_invitation_digest(const struct membership_list *l,
                                          const struct membership_record *x)
{
    const struct membership_record *holder = membership_list_holder(l, x->name);
    const uint8_t kind[] = {!mk_id_eq(&x->id, &x->identity), x->own, x->lease_s != 0};
    struct mk_buf terms = {0};
    struct mk_id digest;

    mk_buf_put_str(&terms, "workspace.approve");
    mk_buf_put(&terms, &x->invited_by, sizeof x->invited_by);
    mk_encode(&terms, &mk_id_type, holder != NULL ? &holder->id : &MK_ZERO_ID);
    mk_buf_put(&terms, kind, sizeof kind);
    mk_buf_put(&terms, x->name.p, x->name.n);
    digest = mk_hash(mk_buf_bytes(&terms));
    mk_buf_done(&terms);
    return digest;
}

/* --- names that could be confused ------------------------------------------------------------- */

/* Could a job of the reusable invitation `stem` get that name? */
static bool names_generates(struct mk_str stem, struct mk_str name)
{
    bool fits = name.n == stem.n + JOB_SUFFIX && name.p[stem.n] == '-' &&
                membership_names_match(stem, (struct mk_str){name.p, stem.n});

    for (size_t i = stem.n + 1; fits && i < name.n; i++)
        fits = strchr("0123456789abcdefABCDEF", name.p[i]) != NULL;
    return fits;
}

/* The member that made x's first invitation, unless x has an owner. */
static const struct membership_record *names_answerer(const struct membership_list *l,
                                                      const struct membership_record *x)
{
    const struct membership_record *owner = membership_list_owner(l, x);
    const struct membership_record *first = membership_list_find(l, &x->identity);
    const struct membership_record *inviter =
        first != NULL ? membership_list_find(l, &first->invited_by) : NULL;

    return owner != NULL || inviter == NULL ? owner
                                            : membership_list_current(l, &inviter->identity);
}

/* A used invitation keeps its names after it has ended, since the records of its jobs may be gone.
 */
static int names_check_not_generated(struct membership_draft *d, const struct membership_record *x)
{
    const struct membership_record *inviter = membership_list_find(&d->list, &x->invited_by);

    for (size_t i = d->list.n; i-- > 0;) {
        const struct membership_record *y = &d->list.v[i];
        bool used;

        if (!names_is_reusable(y) || !names_generates(y->name, x->name))
            continue;
        used = names_was_used(&d->list, y);
        if ((used || membership_draft_is_active(d, y)) &&
            (x->host || !names_same_key(inviter, membership_list_owner(&d->list, y))))
            return MEMBERSHIP_REFUSE(
                d, "the name %.*s looks like a job of the reusable invitation %.*s; choose another",
                (int)x->name.n, x->name.p, (int)y->name.n, y->name.p);
        if (used)
            break;
    }
    return 0;
}

/* One admin who invited both knows that a guest and a host of one name belong together. A host
 * that is replaced under its name leaves its own agent of that name behind. */
static int names_check_no_lookalike(struct membership_draft *d, const struct membership_record *x)
{
    for (const struct membership_record *y = d->list.v; y < d->list.v + d->list.n; y++) {
        const bool alike = x->host ? !y->host && membership_names_match(x->name, y->name)
                                   : y->lease_s == 0 && names_generates(x->name, y->name);
        const struct membership_record *answerer;

        if (!alike || !membership_draft_is_active(d, y))
            continue;
        answerer = y->host ? NULL : names_answerer(&d->list, y);
        if (names_same_key(answerer, d->author) ||
            (x->host && y->own && answerer != NULL && answerer->host &&
             membership_names_match(answerer->name, x->name)))
            continue;
        return MEMBERSHIP_REFUSE(d,
                                 "%s could be taken for %.*s, which another member invited; choose "
                                 "another name, or have that one removed first",
                                 x->host ? "this host" : "this invitation's jobs", (int)y->name.n,
                                 y->name.p);
    }
    return 0;
}

/* --- the rules -------------------------------------------------------------------------------- */

static struct membership_record *names_find_vote(const struct membership_draft *d,
                                                 const struct mk_id *digest)
{
    for (struct membership_record *x = d->list.v; x < d->list.v + d->list.n; x++) {
        struct mk_id own;

        if (!membership_needs_vote(&d->list, x, d->at.now_s))
            continue;
        own = membership_invitation_digest(&d->list, x);
        if (mk_id_eq(&own, digest))
            return x;
    }
    return NULL;
}

void membership_draft_keep_votes(const struct membership_draft *d, struct membership_record *x)
{
    const struct membership_record *earlier;
    struct mk_id digest;

    if (d->at.revision < MEMBERSHIP_DETAILS_SINCE ||
        !membership_needs_vote(&d->list, x, d->at.now_s))
        return;
    digest = membership_invitation_digest(&d->list, x);
    earlier = names_find_vote(d, &digest);
    if (earlier != NULL)
        x->details.voters = earlier->details.voters;
}

int membership_draft_check_name(struct membership_draft *d, const struct membership_record *x)
{
    struct membership_name_consent consent;

    if (d->at.revision < MEMBERSHIP_DETAILS_SINCE)
        return 0;
    if (names_check_not_generated(d, x) != 0 ||
        ((x->host || x->lease_s != 0) && names_check_no_lookalike(d, x) != 0))
        return MK_EREFUSED;
    if (d->author->admin)
        return 0;
    consent = membership_name_consent(&d->list, x);
    if (consent.by != membership_handover_Vote)
        return 0;
    return MEMBERSHIP_REFUSE(d, "the name %.*s %s; choose another", (int)x->name.n, x->name.p,
                             consent.host != NULL ? "is a host's" : "is taken");
}

/* The holder's key may come back, but not under a new owner, who could then replace it. Without
 * that key's signature it may not lose its owner either. */
static bool names_is_return(const struct membership_draft *d, const struct membership_record *x,
                            const struct membership_record *holder,
                            const struct membership_command *c)
{
    const struct membership_record *owner = membership_list_owner(&d->list, x), *before;

    if (holder == NULL || !holder->peer.some || x->lease_s != 0 ||
        !mk_peer_eq(&holder->peer.v, &c->action.u.accept.key))
        return false;
    before = membership_list_owner(&d->list, holder);
    return owner != NULL ? names_same_key(owner, before)
                         : before == NULL || mk_peer_eq(&c->author, &holder->peer.v);
}

int membership_draft_take_name(struct membership_draft *d, struct membership_record *x,
                               const struct membership_command *c)
{
    struct membership_name_consent consent;

    if (d->at.revision < MEMBERSHIP_DETAILS_SINCE || x->host)
        return 0;
    consent = membership_name_consent(&d->list, x);
    if (names_is_return(d, x, consent.holder, c))
        return 0;
    if (consent.awaited)
        return MEMBERSHIP_REFUSE(
            d,
            "the name %.*s is or was another key's, so the hosts must agree (has %zu, needs %zu of "
            "%zu hosts); `coalition society members` shows their owners how. Then repeat this "
            "command",
            (int)x->name.n, x->name.p, consent.ayes, consent.hosts / 2 + 1, consent.hosts);
    if (consent.holder != NULL)
        membership_draft_edit(d, x)->details.handover = consent.by;
    if (x->details.signed_invite.n > 0)
        x->details.accept_proof = c->action.u.accept.proof;
    return 0;
}

int membership_draft_approve(struct membership_draft *d, const struct membership_approve *c)
{
    struct membership_record *x = names_find_vote(d, &c->digest);
    struct mk_peer *voters = mk_arena_take(d->arena, MK_ROSTER_MAX * sizeof *voters);
    size_t n = 0;

    if (!membership_record_votes(d->author))
        return MEMBERSHIP_REFUSE(d, "only a voting host decides who gets a name");
    if (x == NULL)
        return MEMBERSHIP_REFUSE(d, "that invitation was used, withdrawn or replaced; `coalition "
                                    "society members` lists those that wait for votes");
    for (const struct membership_record *h = d->list.v; h < d->list.v + d->list.n; h++) {
        if (membership_record_votes(h) && n < MK_ROSTER_MAX &&
            (h == d->author || mk_peer_among(&h->peer.v, x->details.voters.v, x->details.voters.n)))
            voters[n++] = h->peer.v;
    }
    membership_draft_edit(d, x)->details.voters = (struct membership_voters){voters, n};
    return 0;
}
