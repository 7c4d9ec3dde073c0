/* faults.c - crashes, power loss and a bad network while the changes are under way (pairs.h). */
#include "pairs.h"

#define FAULTS_ROUNDS 6u
#define FAULTS_PAUSE_MAX_MS 3000u

enum fault { CRASH, KILL, POWER_LOSS, PAUSE, ISOLATE, PARTITION, ONE_WAY, BREAK, FAULT_KINDS };

/* Only a rotation has a journal from which its proposer could resume. */
static bool faults_may_stop(unsigned i)
{
    return i < HOSTS_MAX ? (scene.started & BIT(i)) != 0
                         : plan_is_rotation(&scene.changes[i - PROPOSER]);
}

static unsigned faults_draw_machine(void)
{
    for (;;) {
        const unsigned i = (unsigned)world_chaos(scene.w, WRITER);

        if (faults_may_stop(i))
            return i;
    }
}

static void faults_cause(struct world *w)
{
    static const char *const names[FAULT_KINDS] = {"crash",   "kill",      "power loss", "pause",
                                                   "isolate", "partition", "one way",    "break"};
    const enum fault kind = (enum fault)world_chaos(w, FAULT_KINDS);
    const unsigned i = faults_draw_machine(), other = faults_draw_machine();

    pairs_say(i, "FAULT: %s", names[kind]);
    switch (kind) {
    case CRASH:
        world_crash(w, i);
        break;
    case KILL:
        world_kill(w, i);
        break;
    case POWER_LOSS:
        for (unsigned k = 0; k < HOSTS_MAX; k++)
            world_crash(w, k);
        break;
    case PAUSE:
        world_pause(w, i);
        break;
    case ISOLATE:
        world_isolate(w, i);
        break;
    case PARTITION:
        world_partition(w, world_chaos(w, BIT(MACHINES)));
        break;
    case ONE_WAY:
        world_cut(w, i, other);
        break;
    case BREAK:
        world_break(w, i, other);
        break;
    case FAULT_KINDS:
        break;
    }
}

static void faults_repair(struct world *w)
{
    world_heal(w);
    for (unsigned i = 0; i < WRITER; i++) {
        world_resume(w, i);
        if (faults_may_stop(i) && !world_is_up(w, i))
            world_restart(w, i);
    }
}

void faults_run(void)
{
    for (unsigned round = 0; round < FAULTS_ROUNDS; round++) {
        world_run(scene.w, world_chaos(scene.w, FAULTS_PAUSE_MAX_MS));
        faults_cause(scene.w);
        world_run(scene.w, world_chaos(scene.w, FAULTS_PAUSE_MAX_MS));
        if (round + 1 == FAULTS_ROUNDS || world_chaos(scene.w, 4) != 0)
            faults_repair(scene.w);
    }
}
