/* removal.c - the command Remove. See removal.h and draft.h.
 *
 * The options give no one owner a new power. An admin's Remove ends only what its End could. In a
 * vote, each option needs a majority of its own. */
#include "membership/removal.h"

#include "membership/draft.h"

/* --- who is related --------------------------------------------------------------------------- */

/* How y is related through `parent`, which is related as `tie`. A member's later keys follow its
 * first record, so an admin who helps with a lost key does not become that member's inviter. */
static enum membership_tie removal_tie_through(const struct membership_record *y,
                                               const struct membership_record *parent,
                                               enum membership_tie tie)
{
    if (!mk_id_eq(&y->id, &y->identity))
        return mk_id_eq(&y->identity, &parent->identity) ? tie : MEMBERSHIP_UNRELATED;
    if (tie == MEMBERSHIP_PROTECTED || !(y->sponsor.some ? membership_record_sponsors(parent, y)
                                                         : mk_id_eq(&y->invited_by, &parent->id)))
        return MEMBERSHIP_UNRELATED;
    return tie != MEMBERSHIP_INVITEE && (y->sponsor.some || y->lease_s != 0) ? MEMBERSHIP_DEPENDENT
                                                                             : MEMBERSHIP_INVITEE;
}

/* A record is younger than its inviter's, so one pass finds all generations. */
const enum membership_tie *membership_list_ties(const struct membership_list *l,
                                                const struct membership_record *x,
                                                struct mk_arena *a)
{
    enum membership_tie *ties = mk_arena_take(a, (l->n + 1) * sizeof *ties);
    size_t *related = mk_arena_take(a, (l->n + 1) * sizeof *related), n = 0;

    for (size_t i = 0; i < l->n; i++) {
        if (mk_id_eq(&l->v[i].identity, &x->identity)) {
            ties[i] = MEMBERSHIP_SELF;
            related[n++] = i;
        }
    }
    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *y = &l->v[i];

        if (ties[i] == MEMBERSHIP_SELF)
            continue;
        for (size_t k = 0; k < n && ties[i] == MEMBERSHIP_UNRELATED; k++)
            ties[i] = removal_tie_through(y, &l->v[related[k]], ties[related[k]]);
        if (ties[i] == MEMBERSHIP_UNRELATED)
            continue;
        /* One admin can create a host that the others have not approved, and it is admitted. */
        if (y->approved || y->seated ||
            (!y->sponsor.some && membership_list_current(l, &y->identity)->admin))
            ties[i] = MEMBERSHIP_PROTECTED;
        related[n++] = i;
    }
    return ties;
}

/* --- the options' effect ---------------------------------------------------------------------- */

static struct membership_removal removal_union(struct membership_removal x,
                                               struct membership_removal y)
{
    return (struct membership_removal){x.with_agents || y.with_agents, x.hold_tasks || y.hold_tasks,
                                       x.free_space || y.free_space};
}

static bool removal_is_empty(struct membership_removal flags)
{
    return !flags.with_agents && !flags.hold_tasks && !flags.free_space;
}

static void removal_mark(struct membership_draft *d, struct membership_record *y,
                         struct membership_removal flags)
{
    const struct membership_removal was = y->details.removal, is = removal_union(was, flags);

    if (is.with_agents != was.with_agents || is.hold_tasks != was.hold_tasks ||
        is.free_space != was.free_space)
        membership_draft_edit(d, y)->details.removal = is;
}

static bool removal_covers(enum membership_tie tie, struct membership_removal flags)
{
    return tie == MEMBERSHIP_SELF || tie == MEMBERSHIP_DEPENDENT ||
           (tie == MEMBERSHIP_INVITEE && flags.with_agents);
}

static void removal_apply(struct membership_draft *d, const struct membership_record *x,
                          struct membership_removal flags, bool voted)
{
    const enum membership_tie *ties = membership_list_ties(&d->list, x, d->arena);
    const struct mk_str reason = MK_STR("it was removed with the member that had invited it");

    for (size_t i = 0; flags.with_agents && i < d->list.n; i++) {
        struct membership_record *y = &d->list.v[i];

        if (ties[i] == MEMBERSHIP_SELF || !removal_covers(ties[i], flags) ||
            y->ended != membership_standing_Member)
            continue;
        if (voted)
            membership_draft_terminate(d, y, membership_standing_Removed, reason);
        else /* one that the author may not remove stays */
            (void)membership_draft_end(d, &(struct membership_end){y->id, false, reason});
    }
    for (size_t i = 0; i < d->list.n; i++) {
        struct membership_record *y = &d->list.v[i];

        if (removal_covers(ties[i], flags) && (voted || membership_draft_manages(d, y)) &&
            membership_list_current(&d->list, &y->identity)->ended != membership_standing_Member)
            removal_mark(d, y, flags);
    }
}

/* --- votes ------------------------------------------------------------------------------------ */

struct membership_option_votes membership_list_option_votes(const struct membership_list *l,
                                                            const struct membership_record *x,
                                                            bool admin_only)
{
    struct membership_option_votes votes = {0};
    size_t seated = 0;

    for (size_t i = 0; i < l->n; i++)
        seated += l->v[i].seated;
    votes.needed = seated / 2 + 1;
    for (size_t i = 0; i < x->details.options.n; i++) {
        const struct membership_option_ballot *b = &x->details.options.v[i];
        const struct membership_record *host = membership_list_of(l, &b->host);
        size_t weight;

        if (b->admin_only != admin_only || !membership_record_votes(host))
            continue;
        weight = seated == 2 && host->founder ? 2 : 1; /* as in membership_draft_cast() */
        votes.with_agents += weight * b->flags.with_agents;
        votes.hold_tasks += weight * b->flags.hold_tasks;
        votes.free_space += weight * b->flags.free_space;
    }
    return votes;
}

void membership_draft_choose_options(struct membership_draft *d, struct membership_record *x,
                                     bool admin_only, struct membership_removal flags)
{
    const struct membership_option_ballots was = x->details.options;
    struct membership_option_ballot *v = mk_arena_take(d->arena, (was.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < was.n; i++) {
        const struct membership_record *host = membership_list_of(&d->list, &was.v[i].host);

        if (membership_record_votes(host) &&
            (host != d->author || was.v[i].admin_only != admin_only))
            v[n++] = was.v[i];
    }
    if (!removal_is_empty(flags))
        v[n++] = (struct membership_option_ballot){d->author->peer.v, admin_only, flags};
    if (was.n > 0 || n > 0)
        membership_draft_edit(d, x)->details.options = (struct membership_option_ballots){v, n};
}

/* The ballots outlast the decision, so a later vote can still make a majority for an option. */
static int removal_vote(struct membership_draft *d, struct membership_record *x,
                        const struct membership_remove *c)
{
    const struct membership_vote vote = {x->id, c->admin_only ? membership_motion_RemoveAdmin
                                                              : membership_motion_RemoveHost};
    const struct membership_record before = *x;
    struct membership_option_votes votes;
    struct membership_removal flags;

    if (!membership_record_votes(d->author))
        return membership_draft_vote(d, &vote); /* for its refusal */
    /* A host may vote for its own removal, so the options are counted while it still votes. */
    membership_draft_choose_options(d, x, c->admin_only, c->flags);
    votes = membership_list_option_votes(&d->list, x, c->admin_only);
    flags = (struct membership_removal){votes.with_agents >= votes.needed,
                                        votes.hold_tasks >= votes.needed,
                                        votes.free_space >= votes.needed};
    if (membership_draft_vote(d, &vote) != 0)
        return MK_EREFUSED;
    if (membership_record_votes(d->author))
        membership_draft_choose_options(d, x, c->admin_only, c->flags);
    if (removal_is_empty(flags) ||
        (c->admin_only ? x->admin : x->ended == membership_standing_Member))
        return 0;
    /* An earlier decision to hold tasks or free space also covers the agents that go now. */
    flags.hold_tasks |= flags.with_agents && before.details.removal.hold_tasks;
    flags.free_space |= flags.with_agents && before.details.removal.free_space;
    removal_apply(d, x, flags, /* voted= */ true);
    /* Otherwise one host could use these ballots again, on agents that are admitted later. */
    if (flags.with_agents)
        membership_draft_edit(d, x)->details.options.n = 0;
    return 0;
}

int membership_draft_remove(struct membership_draft *d, const struct membership_remove *c)
{
    struct membership_record *x = membership_draft_vote_subject(d, &c->id, c->admin_only);
    struct membership_removal flags = c->flags;

    if (x == NULL)
        return MEMBERSHIP_REFUSE(d, "there is no such member");
    if (c->admin_only || x->approved || x->seated)
        return removal_vote(d, x, c);
    if (mk_id_eq(&x->identity, &d->author->identity))
        return MEMBERSHIP_REFUSE(d, "a member cannot choose options for its own removal");
    if (membership_draft_end(d, &(struct membership_end){c->id, false, c->reason}) != 0)
        return MK_EREFUSED;
    x = membership_list_current(&d->list, &x->identity);
    if (x->ended == membership_standing_Member) /* it is back, with another key */
        return 0;
    flags.hold_tasks |= x->details.removal.hold_tasks;
    flags.free_space |= x->details.removal.free_space;
    removal_apply(d, x, flags, /* voted= */ false);
    return 0;
}
