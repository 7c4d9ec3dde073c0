/* switched.c - see switched.h.
 *
 * The chain of rosters is not enough to spread it. Nobody gives that change to a member that has
 * applied its entry, and an earlier release forgets it once it knows later ones. */
#include "group/roster/switched.h"

#include "collections/certificate.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/roster/roster.h"
#include "state/ordering.h"
#include "state/statements.h"

#define FACT_SEATED "seated" /* a roster id */

const struct mk_roster_change *mk_switched_change(const struct mk_group *g, uint64_t epoch)
{
    const struct mk_switched *s = g->switched.proof;

    return s != NULL && s->change.roster.epoch == epoch ? &s->change : NULL;
}

struct mk_log_point mk_switched_end(const struct mk_group *g)
{
    struct mk_log_point end = {0};

    if (g->switched.proof != NULL)
        (void)mk_change_end(&g->switched.proof->change, &end);
    return end;
}

static bool switched_is_at_end(const struct mk_group *g)
{
    const struct mk_roster_change *draft = mk_state_draft(g->st);
    const struct mk_log_point end = mk_switched_end(g);
    struct mk_log_point own;

    return draft != NULL && mk_change_end(draft, &own) && mk_log_point_eq(&own, &end) &&
           mk_state_index(g->st) == end.index;
}

static bool switched_has_snapshot(const struct mk_group *g)
{
    return mk_order_index(g, MK_ORDER_SNAPSHOT) == mk_state_index(g->st);
}

enum mk_switch_phase mk_switch_phase(const struct mk_group *g)
{
    if (g->switched.proof == NULL) {
        if (!g->order.is_open || !mk_order_has_ended(g))
            return MK_SWITCH_NONE;
        return switched_has_snapshot(g) ? MK_SWITCH_STORED : MK_SWITCH_ENDED;
    }
    if (g->simplex != NULL)
        return MK_SWITCH_DONE;
    if (!g->order.is_open || !switched_is_at_end(g))
        return MK_SWITCH_MISSED;
    return switched_has_snapshot(g) ? MK_SWITCH_READY : MK_SWITCH_CERTIFIED;
}

bool mk_switch_may_pass(enum mk_switch_phase from, enum mk_switch_phase to)
{
    switch (from) {
    case MK_SWITCH_NONE:
    case MK_SWITCH_ENDED:
        return true;
    case MK_SWITCH_STORED: /* the change may name another end, if too many members have lied */
        return to >= MK_SWITCH_STORED && to != MK_SWITCH_CERTIFIED;
    case MK_SWITCH_MISSED:
    case MK_SWITCH_CERTIFIED: /* a skipped run makes it apply its log again */
        return to >= MK_SWITCH_MISSED;
    case MK_SWITCH_READY:
    case MK_SWITCH_DONE:
        return to >= from;
    }
    return false;
}

static bool switched_is_seated_in(const struct mk_group *g, const struct mk_id *roster)
{
    struct mk_bytes v;

    return mk_store_get(g->disk, &v, FACT_SEATED) == 0 && mk_bytes_eq(v, MK_ID_BYTES(roster));
}

void mk_switched_note_seat(struct mk_group *g)
{
    struct mk_id roster;

    /* The entry that begins an epoch is sealed by the roster before, so a later one is needed. */
    if (!mk_state_tolerates_liars(g->st) || mk_state_draft(g->st) != NULL ||
        mk_state_seat(g->st, mk_net_self(g->net)) != g->found.raft_id ||
        !mk_seals_cover(g, mk_state_membership_index(g->st) + 1))
        return;
    roster = mk_roster_id(mk_state_roster(g->st));
    if (!switched_is_seated_in(g, &roster))
        mk_store_set(g->disk, NULL, FACT_SEATED, MK_ID_BYTES(&roster));
}

bool mk_switched_had_seat(const struct mk_group *g)
{
    return switched_is_seated_in(g, &g->switched.proof->change.roster.previous);
}

static void switched_keep(struct mk_group *g, const struct mk_switched *s)
{
    struct mk_switched *copy = mk_arena_take(&g->switched.mem, sizeof *copy);

    MK_ASSERT(g->switched.proof == NULL); /* a committee switches once */
    mk_datum_copy(copy, &mk_switched_type, s, &g->switched.mem);
    g->switched.proof = copy;
}

void mk_switched_store(struct mk_group *g)
{
    if (g->switched.proof != NULL)
        mk_fact_put(g, FACT_SWITCHED, &mk_switched_type, g->switched.proof);
}

void mk_switched_greet(struct mk_member *m)
{
    const struct mk_switched *s = m->g->switched.proof;

    if (s != NULL)
        mk_member_send(m,
                       &(struct mk_member_message){mk_member_message_Switched, .u.switched = *s});
}

/* Former members keep their keys, so `before` proves nothing by itself. Unless it is the newest
 * roster, an honest member of that must have signed the change, which names it. */
static bool switched_is_ours(const struct mk_group *g, const struct mk_switched *s)
{
    const struct mk_roster *newest = mk_rosters_newest(g);
    const struct mk_roster_change *applied = mk_state_change(g->st, s->change.roster.epoch);
    size_t signers = 0;

    if (applied != NULL && !mk_change_switches(applied))
        return false;
    if (mk_rosters_are_equal(&s->before, newest))
        return true;
    for (size_t i = 0; i < s->change.new.n; i++)
        signers += mk_roster_has(newest, &s->change.new.v[i].peer);
    return mk_id_eq(&s->before.deployment, &g->deployment) &&
           signers >= mk_trust_to_forge(mk_seals_trust(g), newest);
}

void mk_switched_learn(struct mk_group *g, const struct mk_roster *before,
                       const struct mk_roster_change *c)
{
    const struct mk_switched s = {*before, *c};

    if (g->switched.proof != NULL || !mk_change_switches(c) || !switched_is_ours(g, &s))
        return;
    switched_keep(g, &s);
    mk_switched_store(g);
    for (unsigned i = 0; i < g->members.n; i++)
        mk_switched_greet(g->members.v[i]);
    mk_group_changed(g);
}

void mk_switched_received(struct mk_group *g, const struct mk_switched *s)
{
    struct mk_trust trust = *mk_trusted_at(g, s->before.epoch);

    if (g->switched.proof != NULL)
        return;
    if (s->change.roster.epoch > mk_rosters_epoch(g))
        (void)mk_reseat_learn(g, &s->change, NULL);
    else if (mk_trusted_doubts(g) &&
             mk_trust_check_change(&trust, &s->change, &s->before, NULL) == 0)
        mk_switched_learn(g, &s->before, &s->change);
}

void mk_switched_open(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_switched s;

    if (mk_fact_get(g->disk, &s, FACT_SWITCHED, &mk_switched_type, &arena))
        switched_keep(g, &s);
    mk_arena_done(&arena);
}

void mk_switched_close(struct mk_group *g)
{
    g->switched.proof = NULL;
    mk_arena_done(&g->switched.mem);
}
