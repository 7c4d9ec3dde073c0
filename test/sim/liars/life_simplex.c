/* life_simplex.c - runs beside liars that stay, on Simplex and across the switch to it. */
#include "life_int.h"

#include "../promise.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"
#include "tactics.h"

#define LONG_EVERY 250u /* seeds */
#define OPERATORS_NONCE 424242u

static bool all_vote(void *arg)
{
    struct life *x = arg;

    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_group *g = cluster_group(x->c, i);

        if (life_has(life_honest(x), i) &&
            (g == NULL || !mk_order_is(g, MK_ORDER_HAS_LOG) || g->order.next_roster != NULL ||
             mk_state_is_paused(g->st) || mk_state_roster(g->st)->epoch != audit_epoch(x->audit)))
            return false;
    }
    return true;
}

/* Each honest member is linked to the others, and has applied as much as they have. */
static bool all_are_level(void *arg)
{
    struct life *x = arg;
    const struct mk_group *first = cluster_group(x->c, (unsigned)__builtin_ctz(life_honest(x)));

    if (!all_vote(x))
        return false;
    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_group *g = cluster_group(x->c, i);

        for (unsigned k = 0; life_has(life_honest(x), i) && k < x->c->n; k++)
            if (life_has(life_honest(x), k) &&
                (!mk_member_is_live(mk_members_find(g, &x->c->peers[k])) ||
                 mk_state_index(g->st) != mk_state_index(first->st)))
                return false;
    }
    return true;
}

static void serve_beside_liars(struct life *x, uint64_t promised_ms)
{
    tactics_draw(x->liars);
    liars_write(x->liars);
    world_run(x->c->w, life_draw(x, 300));
    life_demand(x,
                bounds_check_input(x->c, x->audit, life_honest(x),
                                   life_draw_member(x, life_honest(x)), promised_ms, PATIENCE_MS,
                                   &tally.peaks),
                "an honest member's input");
    tally.events[EVENT_SERVED]++;
    for (unsigned i = 0; i < x->c->n; i++)
        if (life_has(life_honest(x), i))
            bounds_check_space(x->c, i, &tally.peaks);
}

static bool is_revised(void *group)
{
    return mk_state_machine(((struct mk_group *)group)->st)->revision == 1;
}

static bool is_checked(void *group)
{
    struct mk_group_check check;

    return mk_group_checked(group, &check) && check.nonce == OPERATORS_NONCE;
}

static void check_beside_liars(struct life *x)
{
    struct mk_group *g = cluster_group(x->c, life_draw_member(x, life_honest(x)));

    life_demand(x,
                mk_group_check(g, OPERATORS_NONCE, NULL) == 0 &&
                    world_run_until(x->c->w, is_checked, g, PATIENCE_MS),
                "the operator's check");
}

void live_beside_liars(struct life *x)
{
    struct mk_group *first = cluster_group(x->c, 0);
    uint64_t promised_ms;

    life_demand(x, world_run_until(x->c->w, is_revised, first, PATIENCE_MS), "the revision");
    promised_ms = PROMISED_TIMEOUTS(x->mode->n_liars) * mk_sx_timeout_ns(first->simplex) / MK_MS;
    life_storm(x, true);
    /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): n is at most 7 */
    life_start(x, ((1u << x->mode->n) - 1) &
                      ~x->liar_bits); /* a leaving member orders until the end */
    life_heal(x);
    life_restore_links(x);
    tally.events[EVENT_WIPE] += liars_have_wiped(x->liars);
    /* Until it has rejoined, a wiped member is one fault too many. */
    if (liars_have_wiped(x->liars) && !world_run_until(x->c->w, all_vote, x, GIVE_UP_MS)) {
        tally.events[EVENT_TRUCE]++;
        liars_regroup(x->liars);
        if (!world_run_until(x->c->w, all_vote, x, PATIENCE_MS) && liars_are_broken(x->liars)) {
            tally.events[EVENT_TOO_FEW]++;
            return;
        }
    }
    life_demand_writes(x, "certified writes beside the liars");
    life_demand(x, world_run_until(x->c->w, all_are_level, x, PATIENCE_MS), "all catch up");
    for (unsigned n = x->c->o.seed % LONG_EVERY == 0 ? 1000 : 4; n > 0; n--)
        serve_beside_liars(x, promised_ms);
    if (life_draw(x, 4) == 0)
        check_beside_liars(x);
    if (liars_have_split(x->liars))
        cluster_violation("honest members have applied different logs");
    audit_check_kept(x->audit);
    tally.events[EVENT_REPLACEMENT] += audit_epoch(x->audit) > 1;
}

static bool all_have_switched(void *arg)
{
    struct life *x = arg;

    for (unsigned i = 0; i < x->c->n; i++)
        if (life_has(life_honest(x), i) &&
            (cluster_group(x->c, i) == NULL || cluster_group(x->c, i)->simplex == NULL))
            return false;
    return all_vote(x);
}

/* The liar tells Raft's lies, and is removed only if it keeps the others from switching. */
void live_through_switch(struct life *x)
{
    audit_allow_roster(x->audit, audit_roster(x->audit));
    cluster_allow_switch(x->c);
    for (unsigned i = 0; i < x->mode->n; i++) {
        world_kill(x->c->w, i);
        world_restart(x->c->w, i);
    }
    world_run(x->c->w, life_draw(x, 2500));
    life_storm(x, false);
    life_heal(x);
    life_restore_links(x);
    if (world_run_until(x->c->w, all_have_switched, x, GIVE_UP_MS))
        tally.events[EVENT_UPGRADE]++;
    else
        life_remove_liars(x);
    life_demand(x, world_run_until(x->c->w, all_have_switched, x, PATIENCE_MS), "the switch");
    life_demand_writes(x, "certified writes after the switch");
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
}
