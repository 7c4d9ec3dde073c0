/* life_steps.c - see life_int.h. */
#include "life_int.h"

#include "group/core/order.h"
#include "group/raft/frozen/removal_int.h"

#include <inttypes.h>
#include <string.h>

#define FLOOD_EVERY 5000u /* seeds */

uint64_t life_draw(struct life *x, uint64_t below)
{
    return world_chaos(x->c->w, below);
}

bool life_has(unsigned bits, unsigned i)
{
    return (bits >> i & 1) != 0;
}

unsigned life_draw_member(struct life *x, unsigned bits)
{
    unsigned i;

    do
        i = (unsigned)life_draw(x, x->c->n);
    while (!life_has(bits, i));
    return i;
}

unsigned life_honest(const struct life *x)
{
    return audit_roster(x->audit) & ~x->liar_bits;
}

void life_demand(struct life *x, bool ok, const char *what)
{
    struct mk_group_status s;

    if (ok)
        return;
    for (unsigned i = 0; i < x->c->n; i++) {
        cluster_status(x->c, i, &s);
        fprintf(stderr, "  %s %u %s, epoch %" PRIu64 ", applied %" PRIu64 " of %" PRIu64 ": %s\n",
                life_has(x->liar_bits, i) ? "liar" : "member", i, mk_group_state_name(s.state),
                s.epoch, s.applied, s.last, s.why);
    }
    fprintf(stderr, "  a writer was last told: %s\n", writers_last_fault(x->writers));
    cluster_violation("no progress: %s", what);
}

void life_demand_writes(struct life *x, const char *what)
{
    life_demand(x, writers_until_certified(x->writers, PATIENCE_MS), what);
}

void life_heal(struct life *x)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (life_has(life_honest(x), i) && !world_is_up(x->c->w, i))
            world_restart(x->c->w, i);
}

void life_crash(struct life *x, unsigned i)
{
    const struct mk_group *g = cluster_group(x->c, i);

    if (!world_is_up(x->c->w, i))
        return;
    if (g != NULL && g->removal != NULL && g->removal->lsn > mk_store_durable(g->store))
        audit_lose_confirmation(x->audit, i);
    world_crash(x->c->w, i);
    tally.events[EVENT_CRASH]++;
}

/* Spares are down until a roster names them, which saves their links. */
void life_start(struct life *x, unsigned members)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (life_has(members, i) && !world_is_up(x->c->w, i))
            world_restart(x->c->w, i);
}

static void mishap(struct life *x)
{
    switch (life_draw(x, 8)) {
    case 0:
        life_crash(x, life_draw_member(x, life_honest(x)));
        break;
    case 1:
        for (unsigned i = 0; i < x->c->n; i++)
            if (life_has(life_honest(x), i))
                life_crash(x, i);
        life_heal(x);
        break;
    case 2:
        world_partition(x->c->w, life_draw(x, 1u << x->c->n));
        tally.events[EVENT_PARTITION]++;
        world_run(x->c->w, life_draw(x, 800));
        break;
    default:
        life_heal(x);
    }
}

static bool has_prepared(void *arg)
{
    int leader = cluster_leader(arg);

    return leader < 0 || cluster_group(arg, (unsigned)leader)->order.next_roster == NULL;
}

/* The owners replace an honest member with the second spare, through whoever leads. */
static void propose_replacement(struct life *x)
{
    unsigned spare = 2u << x->mode->n;
    unsigned next = (audit_roster(x->audit) & ~(1u << life_draw_member(x, life_honest(x)))) | spare;

    if (x->replacing || cluster_leader(x->c) < 0 || x->c->n < x->mode->n + 2)
        return;
    life_start(x, spare);
    audit_allow_roster(x->audit, next);
    x->replacing = cluster_propose(x->c, next) == 0;
    if (life_draw(x, 4) > 0) /* most lies are to meet a change that is in the log */
        world_run_until(x->c->w, has_prepared, x->c, 1000);
    world_run(x->c->w, life_draw(x, 8));
}

/* Besides the lies, a seed may have an honest member wiped or replaced, but not both. */
void life_storm(struct life *x, bool changes_members)
{
    uint64_t change = changes_members ? life_draw(x, 5) : UINT64_MAX;

    x->liars = liars_new(x->c, x->audit, x->liar_bits, &tally.lies);
    if (change == 0)
        liars_may_wipe(x->liars);
    if (x->c->o.seed % FLOOD_EVERY == 7 && strcmp(x->mode->name, "four") == 0 &&
        !world_uses_simplex())
        liars_tell(x->liars, LIE_FLOOD);
    for (uint64_t n = 2 + life_draw(x, 4); n > 0; n--) {
        mishap(x);
        if (change == 1 && life_draw(x, 2) == 0)
            propose_replacement(x);
        liars_tell(x->liars, liars_draw_lie(x->liars));
        audit_check_disks(x->audit);
    }
}

unsigned life_signers(struct life *x)
{
    unsigned owners = 0;

    for (unsigned i = 0; i < x->c->n; i++)
        if (life_has(life_honest(x), i) && cluster_group(x->c, i) != NULL &&
            !cluster_group(x->c, i)->rejoin.sign_wait &&
            cluster_group(x->c, i)->seals.sealed.point.index > 0)
            owners |= 1u << i;
    return owners;
}

/* Only among honest nodes: the liars go on with their last lie. */
void life_restore_links(struct life *x)
{
    const uint64_t members = ((1u << x->c->n) - 1) & ~x->liar_bits;
    const uint64_t nodes = members | (uint64_t)((1u << WRITERS) - 1) << WRITERS_NODE;

    for (unsigned i = 0; i < WRITERS_NODE + WRITERS; i++)
        for (unsigned j = 0; j < WRITERS_NODE + WRITERS; j++)
            if ((nodes >> i & nodes >> j & 1) != 0)
                world_mend(x->c->w, i, j);
}
