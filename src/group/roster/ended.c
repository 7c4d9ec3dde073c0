/* ended.c - see ended.h.
 *
 * Most such members are only behind, and the committee may need their logs and votes. A few went
 * back to an old copy, and could continue the old epoch as a second history. The member cannot
 * always tell which it is, so there are three steps:
 *
 *   its state is before the change   it signs nothing
 *   its log lacks the change too     it neither leads nor asks for votes; it votes and follows
 *   its log may have diverged        the log is set aside (diverged.c)
 *
 * The first two cost nothing: certificates of that epoch are of no use any more, and a log without
 * a committed entry cannot rightly lead.
 *
 * The changes are stored and passed on to the other members. A leader that does not know of them
 * therefore gets them before this member's next acknowledgement. */
#include "group/roster/ended.h"

#include "collections/certificate.h"
#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/roster/diverged.h"
#include "state/ordering.h"

#define CHANGES_MAX                                                               \
    16u /* so many fit into one fact; of more, the oldest and the newest are kept \
         */

/* --- the changes ------------------------------------------------------------------------------ */

/* v may point into the present ones. */
static void ended_keep(struct mk_group *g, const struct mk_roster_change *v, size_t n)
{
    struct mk_roster_changes copy;
    struct mk_arena mem = {0};

    mk_datum_copy(&copy, &mk_roster_changes_type, &(struct mk_roster_changes){v, n}, &mem);
    mk_arena_done(&g->ended.mem);
    g->ended.mem = mem;
    g->ended.changes = copy;
    if (n > 0)
        mk_fact_put(g, FACT_CHANGES, &mk_roster_changes_type, &copy);
    else
        mk_store_set(g->disk, NULL, FACT_CHANGES, MK_BYTES(NULL, 0));
}

void mk_ended_open(struct mk_group *g)
{
    struct mk_bytes pc;

    if (mk_store_get(g->disk, &pc, FACT_CHANGES) == 0 &&
        mk_decode(&g->ended.changes, &mk_roster_changes_type, mk_arena_bytes(&g->ended.mem, pc),
                  &g->ended.mem, NULL) != 0)
        g->ended.changes.n = 0;
}

void mk_ended_close(struct mk_group *g)
{
    g->ended.changes.n = 0;
    mk_arena_done(&g->ended.mem);
}

/* --- comparing them with state and log -------------------------------------------------------- */

/* A proposal that contradicts a known change does not count. */
uint64_t mk_ended_logged_epoch(const struct mk_group *g)
{
    uint64_t epoch = mk_state_roster(g->st)->epoch;
    struct mk_arena arena = {0};
    struct mk_order_entry e;

    /* Any member can log a proposal there, but the driver verifies the end of each epoch. */
    if (mk_order_is(g, MK_ORDER_LEADERLESS))
        return mk_max(epoch, mk_order_index(g, MK_ORDER_LAST_TERM));
    for (uint64_t i = mk_state_index(g->st) + 1; (e = mk_order_entry(g, i)).exists; i++) {
        const struct mk_roster_change *known;
        struct mk_roster next;

        if (!e.is_input || !mk_entry_roster(e.bytes, &next, &arena))
            continue;
        known = mk_ended_change(g, next.epoch);
        if (known == NULL || mk_rosters_are_equal(&known->roster, &next))
            epoch = mk_max(epoch, next.epoch);
    }
    mk_arena_done(&arena);
    return epoch;
}

/* The oldest change that is neither applied nor in the log; NULL: there is none. */
static const struct mk_roster_change *ended_first_missing(const struct mk_group *g)
{
    const uint64_t applied = mk_state_roster(g->st)->epoch, logged = mk_ended_logged_epoch(g);

    for (size_t i = 0; i < g->ended.changes.n; i++) {
        const struct mk_roster_change *c = &g->ended.changes.v[i];

        if (c->roster.epoch > logged || (c->roster.epoch == applied && !mk_ended_is_applied(g, c)))
            return c;
    }
    return NULL;
}

/* Is h past the end of the epoch that c ends, or of another history? */
static bool ended_is_exceeded(const struct mk_roster_change *c, const struct mk_head *h)
{
    for (const struct mk_head *end = c->heads.v; end < c->heads.v + c->heads.n; end++)
        if (mk_id_eq(&end->surface, &h->surface))
            return h->index > end->index || h->time_ms > end->time_ms ||
                   (h->index == end->index && !mk_id_eq(&h->commit, &end->commit));
    return false;
}

static bool ended_state_exceeds(struct mk_group *g, const struct mk_roster_change *c)
{
    if (mk_state_roster(g->st)->epoch == c->roster.epoch)
        return true; /* it has applied another change to that epoch */
    for (unsigned i = 0; i < mk_state_n_signed(g->st) && mk_state_founding(g->st) != NULL; i++) {
        struct mk_head h;

        mk_state_head(g->st, i, &h);
        if (ended_is_exceeded(c, &h))
            return true;
    }
    return false;
}

/* No leader can make this true of a member that is only behind, since it takes a quorum's
 * signatures. Nor does a removal, which keeps every certificate. */
static bool ended_certificate_exceeds(struct mk_group *g, const struct mk_roster *old,
                                      const struct mk_roster_change *c)
{
    struct mk_arena arena = {0};
    const struct mk_statements all = mk_testimony_statements(g, &arena);
    bool found = false;

    for (const struct mk_statement *s = all.v; s < all.v + all.n && !found; s++)
        found = s->tag == mk_statement_Certificate && s->u.certificate.head.epoch == old->epoch &&
                ended_is_exceeded(c, &s->u.certificate.head) &&
                mk_trust_check_certificate(mk_trusted_at(g, 0), &s->u.certificate, old, NULL) == 0;
    mk_arena_done(&arena);
    return found;
}

/* Where a minority may lie, a leader can give a member any log and any configuration, so neither
 * proves anything. */
static bool ended_believes_leaders(const struct mk_group *g)
{
    return !mk_trust_tolerates_liars(mk_seals_trust(g), g->ended.missing - 1);
}

/* Why a log that lacks c may have diverged; NULL: nothing says so. */
static const char *ended_divergence(struct mk_group *g, const struct mk_roster_change *c)
{
    if (g->restored.epoch == c->roster.epoch - 1)
        return "it was restored from an earlier backup";
    if (!ended_believes_leaders(g))
        return NULL;
    if (mk_order_is(g, MK_ORDER_ALONE))
        return VOTED_ALONE;
    return mk_group_may(g, MK_INSPECT) && !mk_group_is(g, MK_RESTRAINT_IN_DOUBT) &&
                   ended_state_exceeds(g, c)
               ? "it has applied entries that the committee never had"
               : NULL;
}

static void ended_compare(struct mk_group *g)
{
    const struct mk_roster_change *c;
    const char *why;

    if (!g->order.is_open || g->life.state == MK_GROUP_FAILED)
        return;
    c = g->ended.changes.n > 0 ? ended_first_missing(g) : NULL;
    g->ended.missing = c != NULL ? c->roster.epoch : 0;
    why = c != NULL ? ended_divergence(g, c) : NULL;
    if (why != NULL)
        mk_diverged_note(g, why);
    MK_ORDER_NOTIFY(g, MK_ORDER_EPOCH_MISSING);
}

void mk_ended_learn(struct mk_group *g, const struct mk_roster *old,
                    const struct mk_roster_change *c)
{
    struct mk_roster_change v[CHANGES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < g->ended.changes.n && n + 1 < CHANGES_MAX; i++)
        if (g->ended.changes.v[i].roster.epoch < c->roster.epoch)
            v[n++] = g->ended.changes.v[i];
    v[n++] = *c;
    ended_keep(g, v, n);
    ended_compare(g);
    if (g->ended.missing != 0 && ended_certificate_exceeds(g, old, c))
        mk_diverged_note(g, "it has certified entries that the committee never had");
}

void mk_ended_turn(struct mk_group *g)
{
    const struct mk_roster_changes all = g->ended.changes;
    size_t applied = 0;

    while (applied < all.n && mk_state_change(g->st, all.v[applied].roster.epoch) != NULL)
        applied++;
    if (applied > 0)
        ended_keep(g, all.v + applied, all.n - applied);
    if (all.n > 0)
        ended_compare(g);
}

bool mk_ended_contradicted(struct mk_group *g, const char *how)
{
    if (g->ended.missing == 0 || !ended_believes_leaders(g))
        return false;
    mk_diverged_note(g, how);
    return true;
}
