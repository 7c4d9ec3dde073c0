/* life_honest.c - runs without liars: upgrades, replacements, lost disks and snapshots. */
#include "life_int.h"

#include "group/core/core.h"
#include "group/snapshots/snapshots.h"

#define REST_MS 660000u /* longer than an admission lasts */

static bool all_sign(void *arg)
{
    return life_signers(arg) == life_honest(arg);
}

static void settle(struct life *x, const char *what)
{
    world_heal(x->c->w);
    life_heal(x);
    life_demand(x, world_run_until(x->c->w, all_sign, x, PATIENCE_MS), what);
    life_demand(x, cluster_until_settled(x->c, PATIENCE_MS), what);
    life_demand_writes(x, what);
}

static void change_roster(struct life *x, unsigned next, enum mk_trust_rule takes)
{
    const uint64_t epoch = audit_epoch(x->audit), end = world_time(x->c->w) + PATIENCE_MS;

    life_start(x, next);
    audit_allow_roster(x->audit, next);
    while (audit_epoch(x->audit) == epoch && world_time(x->c->w) < end) {
        int leader = cluster_leader(x->c);

        if (leader >= 0 && mk_group_roster(cluster_group(x->c, (unsigned)leader))->epoch == epoch)
            (void)cluster_propose_taking(x->c, next, takes);
        world_run(x->c->w, 200);
    }
    life_demand(x, audit_epoch(x->audit) > epoch, "a change of the roster");
}

/* The members are restarted with the present build, one after the other. */
static void upgrade(struct life *x)
{
    for (unsigned i = 0; i < x->mode->n; i++) {
        x->c->old &= ~(1u << i);
        world_kill(x->c->w, i);
        world_restart(x->c->w, i);
        world_run(x->c->w, life_draw(x, 500));
    }
    change_roster(x, life_honest(x), x->mode->trust);
    writers_trust(x->writers, &(struct mk_trust){(uint8_t)x->mode->trust, 2});
    settle(x, "certified writes after an upgrade");
    tally.events[EVENT_UPGRADE]++;
}

static void snapshot_behind(struct life *x, unsigned away)
{
    life_crash(x, away);
    life_demand_writes(x, "certified writes while a member is down");
    for (unsigned i = 0; i < x->c->n; i++) {
        if (!life_has(life_honest(x), i) || cluster_group(x->c, i) == NULL)
            continue;
        mk_snap_vacate(cluster_group(x->c, i));
        mk_group_snapshot(cluster_group(x->c, i));
    }
    world_run(x->c->w, 100);
    life_heal(x);
    life_demand(x, cluster_until_equal(x->c, PATIENCE_MS), "a member that catches up");
    tally.events[EVENT_SNAPSHOT] += cluster_group(x->c, away)->snap_install.n_done;
}

void live_honestly(struct life *x)
{
    unsigned spare = x->mode->n;

    if (x->c->o.trust == MK_TRUST_ALL)
        upgrade(x);
    for (uint64_t n = 2 + life_draw(x, 2); n > 0; n--) {
        unsigned i = life_draw_member(x, life_honest(x)), what = (unsigned)life_draw(x, 16);

        if (what == 0) {
            writers_rest(x->writers, true);
            world_run(x->c->w, REST_MS);
            writers_rest(x->writers, false);
            tally.events[EVENT_REST]++;
        } else if (what < 5 && spare < x->c->n) {
            if (life_draw(x, 2) == 0)
                life_crash(x, i);
            change_roster(x, (life_honest(x) & ~(1u << i)) | 1u << spare++, MK_TRUST_ALL);
            tally.events[EVENT_REPLACEMENT]++;
        } else if (what < 9) {
            life_crash(x, i);
            cluster_lose_disk(x->c, i);
            tally.events[EVENT_WIPE]++;
        } else if (what < 12) {
            world_isolate(x->c->w, i);
            tally.events[EVENT_PARTITION]++;
            life_demand_writes(x, "certified writes while a member is cut off");
        } else {
            snapshot_behind(x, i);
        }
        settle(x, "all members sign, and writes are certified");
    }
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
}
