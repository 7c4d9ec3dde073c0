/* A committee changes its roster three times, and members come back from backups of every earlier
 * epoch while clients write. One client knows only the roster of the backup.
 *
 *   EPOCHS_FROM=17 EPOCHS_SEEDS=1 build/test/sim/scenario_epochs
 *
 * Besides the checks of epochs_bed.h, the clients' history must be linearizable, so that no
 * acknowledged write is lost, and the committee must serve in the end. */
#include "epochs_bed.h"

#include "net/net.h"

#include <mosaik/bytes.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PROCESSES 6u
#define LAST_EPOCH 4u
#define SEEDS_DEFAULT 24u

enum { CLIENT_CURRENT, CLIENT_OUTDATED, CLIENTS };
enum history { ALWAYS_DEFAULT, ALWAYS_MAJORITY, TAKES_MAJORITY, HISTORIES };

static unsigned draw(struct epochs *t, unsigned below)
{
    return (unsigned)world_chaos(t->c->w, below);
}

static unsigned count(unsigned bits)
{
    return (unsigned)__builtin_popcount(bits);
}

/* n of the members, or all if they are fewer. */
static unsigned some_of(struct epochs *t, unsigned members, size_t n)
{
    while (count(members) > n)
        members &= ~MEMBER(draw(t, PROCESSES));
    return members;
}

static bool has_trust(const struct epochs *t, unsigned epoch)
{
    return t->trust_since != 0 && epoch >= t->trust_since;
}

/* --- the roster ------------------------------------------------------------------------------- */

/* One or two come and perhaps one goes, until there are five; then one is replaced. */
static void change_roster(struct epochs *t, enum mk_trust_rule takes)
{
    const unsigned now = t->rosters[t->epoch], n = count(now);
    const unsigned coming = n < 3 ? 2 : n < 4 ? 1 + draw(t, 2) : 1;
    const unsigned going = n == 5 || (n >= 3 && draw(t, 3) == 0);

    epochs_change(
        t, (now | some_of(t, (MEMBER(PROCESSES) - 1) & ~now, coming)) & ~some_of(t, now, going),
        takes);
    t->c->views[CLIENT_CURRENT].signs = has_trust(t, t->epoch);
    t->c->views[CLIENT_OUTDATED] = t->c->views[CLIENT_CURRENT];
    world_run(t->c->w, draw(t, 1000));
}

/* --- restoring -------------------------------------------------------------------------------- */

/* As many of that epoch as the present roster can spare, and sometimes fewer. */
static unsigned choose_victims(struct epochs *t, unsigned epoch)
{
    const unsigned then = t->rosters[epoch], now = t->rosters[t->epoch];
    const unsigned all =
        (then & ~now) | some_of(t, then & now, count(now) - epochs_quorum(t, t->epoch));

    return draw(t, 4) == 0 ? some_of(t, all, 1) : all;
}

static bool is_linked(struct epochs *t, unsigned to)
{
    EACH_MEMBER (i, t->rosters[t->epoch])
        if (cluster_process(t->c, i) != NULL &&
            mk_net_link(cluster_process(t->c, i)->net, &t->c->peers[to]) != NULL)
            return true;
    return false;
}

/* The link to a former member is idle, so it outlasts a power cut for longer than that member
 * listens. Nobody dials it until then. */
static void wait_for_redial(struct epochs *t, unsigned down)
{
    EACH_MEMBER (i, down & ~t->rosters[t->epoch])
        for (unsigned s = 0; s < 20 && is_linked(t, i); s++)
            world_run(t->c->w, 1000);
}

/* They stay down until the others have a leader, and up to their longest pause between dials. */
static void take_down(struct epochs *t, unsigned victims)
{
    EACH_MEMBER (i, victims)
        world_crash(t->c->w, i);
    world_run(t->c->w, 1500 + draw(t, 2) * draw(t, 8000));
    wait_for_redial(t, victims);
    if (!cluster_until_ready(t->c, 10000))
        cluster_violation("the others have no leader");
}

static void cut_off_clients(struct epochs *t, unsigned victims)
{
    EACH_MEMBER (i, victims) {
        for (unsigned k = 0; k < CLIENTS; k++)
            world_cut(t->c->w, PROCESSES + k, i);
    }
}

/* Members that hear of no later epoch cannot help continuing theirs, so no client reaches them. */
static void run_apart(struct epochs *t, unsigned victims, unsigned ms)
{
    world_partition(t->c->w, victims);
    world_run(t->c->w, ms);
    world_heal(t->c->w);
    cut_off_clients(t, victims);
    epochs_until_informed(t, victims);
    world_heal(t->c->w);
}

static void restore_from(struct epochs *t, unsigned epoch)
{
    const unsigned victims = choose_victims(t, epoch);
    /* Under a trust, a disk that went back unnoticed is a Byzantine member. It recovers by itself
     * only if it holds a certificate that proves the loss, which takes a quorum and some time. */
    const bool needs_proof = has_trust(t, epoch);
    const bool marked =
        draw(t, 3) != 0 || (needs_proof && count(victims) < epochs_quorum(t, epoch));

    take_down(t, victims);
    if (!marked && needs_proof)
        world_run(t->c->w, 5000); /* until the heads of the backup are due for renewal */
    t->c->views[CLIENT_OUTDATED] = (struct cluster_view){~t->rosters[epoch], has_trust(t, epoch)};
    EACH_MEMBER (i, victims)
        epochs_restore(t, i, epoch, marked);
    if (!marked) {
        run_apart(t, victims, needs_proof ? 3000 : draw(t, 1500));
    } else if (draw(t, 4) == 0) {
        run_apart(t, victims, 6000 + draw(t, 2000));
    } else if (draw(t, 2) == 0) {
        const unsigned unlucky = (unsigned)__builtin_ctz(some_of(t, victims, 1));

        epochs_until_informed(t, draw(t, 2) == 0 ? victims : 0);
        world_crash(t->c->w, unlucky);
        wait_for_redial(t, MEMBER(unlucky));
        world_restart(t->c->w, unlucky);
    }
    epochs_until_informed(t, victims);
    EACH_MEMBER (i, victims)
        cluster_introduce(t->c, i);
    epochs_until_recovered(t, victims | t->rosters[t->epoch]);
    t->c->views[CLIENT_OUTDATED] = t->c->views[CLIENT_CURRENT];
}

/* --- one seed --------------------------------------------------------------------------------- */

static bool is_idle(void *c)
{
    return cluster_workload_idle(c);
}

static void check_end(struct epochs *t)
{
    const uint64_t before = cluster_operations(t->c);

    cluster_workload(t->c, 2, 20); /* enough to read what was written */
    world_run(t->c->w, 200);
    cluster_workload_stop(t->c);
    if (!world_run_until(t->c->w, is_idle, t->c, 30000) || cluster_operations(t->c) == before ||
        cluster_set(t->c, "last", "1", 10000) != 0 || !cluster_until_equal(t->c, 10000) ||
        !cluster_until_certified(t->c, 20000))
        cluster_violation("the committee does not serve in the end");
    cluster_check_history(t->c);
    cluster_check_durable(t->c);
    if (epochs_check_history(t) == 0)
        cluster_violation("no certificate was seen");
}

static void play(uint64_t seed)
{
    const enum history history = (enum history)(seed % HISTORIES);
    const bool larger = seed / HISTORIES % 2 == 0;
    const unsigned n = history == ALWAYS_MAJORITY ? 3 + larger : larger ? 3 : 1;
    struct epochs t;

    epochs_open(&t, (struct cluster_options){.seed = seed,
                                             .n = n,
                                             .spares = PROCESSES - n,
                                             .clients = CLIENTS,
                                             .snapshot_entries = seed % 5 < 2 ? 32 : 0,
                                             .trust = history == ALWAYS_MAJORITY ? MK_TRUST_MAJORITY
                                                                                 : MK_TRUST_ALL});
    change_roster(&t, history == TAKES_MAJORITY ? MK_TRUST_MAJORITY : MK_TRUST_ALL);
    /* The backups of one epoch are restored early, so that the roster also changes afterwards. */
    const unsigned early = 1 + draw(&t, 2);

    change_roster(&t, MK_TRUST_ALL);
    restore_from(&t, early);
    change_roster(&t, MK_TRUST_ALL);
    for (unsigned epoch = LAST_EPOCH - 1; epoch > 0; epoch--)
        if (epoch != early)
            restore_from(&t, epoch);
    check_end(&t);
    epochs_close(&t);
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t v;

    return text != NULL && mk_str_u64(&v, mk_str_of(text), UINT64_MAX) == 0 ? v : otherwise;
}

int main(void)
{
    const uint64_t from = setting("EPOCHS_FROM", 1), n = setting("EPOCHS_SEEDS", SEEDS_DEFAULT);
    static char again[96];

    cluster_again = again;
    printf("1..1\n");
    for (uint64_t seed = from; seed < from + n; seed++) {
        (void)snprintf(again, sizeof again,
                       "EPOCHS_FROM=%" PRIu64 " EPOCHS_SEEDS=1 scenario_epochs", seed);
        play(seed);
    }
    printf("ok 1 - seeds %" PRIu64 " to %" PRIu64 "\n", from, from + n - 1);
    return 0;
}
