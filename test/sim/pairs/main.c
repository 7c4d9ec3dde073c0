/* main.c - runs the seeds, each in a process of its own (pairs.h).
 *
 *   pairs          the seeds from SIM_FROM to SIM_SEEDS, as TAP
 *   pairs SEED     one seed, with the logs of all machines
 *   pairs SEED...  several, without the logs */
#include "pairs.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAIRS_ATTEMPTS 4u
#define PAIRS_OUTAGE_MS 20000u /* of a host without which the changes cannot be made */
#define PAIRS_SEED_MAX_S 120u  /* of real time */

struct scene scene;

void pairs_say(unsigned machine, const char *fmt, ...)
{
    va_list ap;

    if (!scene.verbose)
        return;
    printf("# %7" PRIu64 " n%u ", world_time(scene.w), machine);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

void pairs_fail(const char *fmt, ...)
{
    va_list ap;

    printf("# %s: ", plan_text());
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
    _exit(1);
}

static void pairs_propose(struct mk_env *e, void *arg)
{
    struct planned *c = arg;

    mk_loop_pause(e, c->delay_ms);
    while (!c->is_done) {
        c->is_done = c->kind == NEW_PROGRAM ? programs_attempt(e, c)
                     : plan_is_rotation(c)  ? rotations_attempt(e, c)
                                            : proposals_attempt(e, c);
        pairs_say(PROPOSER + c->index, "%s: %s", c->is_done ? "DONE" : "REFUSED", c->waits.text);
        c->is_withdrawing = false;
        c->detached = MK_ZERO_ID;
        if (!c->is_done && ++c->attempt == PAIRS_ATTEMPTS)
            pairs_fail("change %u is refused every time: %s", c->index, c->waits.text);
        /* If each is refused because of the other, the first one tries again first. */
        for (unsigned i = 0; i < 5 + 40 * c->index && !scene.changes[1 - c->index].is_done; i++)
            mk_loop_pause(e, 1000);
    }
}

static void *pairs_boot_proposer(struct mk_env *e, unsigned i, void *change)
{
    (void)i;
    sim_thread_start(e, pairs_propose, change);
    return NULL;
}

static const char *pairs_unfinished(void)
{
    for (const struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        if (!c->is_done)
            return TEXT("change %u waits: %s", c->index, c->waits.text);
    }
    return NULL;
}

static bool pairs_recovers(bool meanwhile)
{
    return scene.changes[1].kind == RECOVER && (scene.changes[1].delay_ms == 0) == meanwhile;
}

static void pairs_stop_down_host(void)
{
    world_crash(scene.w, scene.down);
    scene.started &= ~BIT(scene.down);
}

static void pairs_play(void)
{
    static const struct world_program proposer = {pairs_boot_proposer};
    const struct rotation_texts files = files_first();

    for (unsigned i = 0; i < scene.n_first; i++) {
        hosts_configure(i, files, /* founds= */ true);
        hosts_start(i);
    }
    checks_before();
    checks_start_writer();
    world_run(scene.w, 1000);
    if (pairs_recovers(/* meanwhile= */ true)) {
        recoveries_lose(scene.started);
    } else {
        pairs_stop_down_host();
    }
    for (unsigned k = 0; k < CHANGES; k++)
        world_boot(scene.w, PROPOSER + k, &proposer, &scene.changes[k]);
    if (pairs_recovers(/* meanwhile= */ true)) {
        recoveries_resume();
        pairs_stop_down_host();
    }
    if (scene.has_faults)
        faults_run();
    if (plan_spares_down_host())
        checks_await(pairs_unfinished, "both changes end while the host is down");
    else
        world_run(scene.w, world_chaos(scene.w, PAIRS_OUTAGE_MS));
    scene.owner_is_back = plan_count(UPGRADE) > 0 && plan_needs_all(); /* its member has stopped */
    scene.owner_is_back |= plan_count(NEW_PROGRAM) > 0;
    if (!scene.is_lost)
        hosts_start(scene.down);
    checks_await(pairs_unfinished, "both changes end");
    checks_after();
    if (pairs_recovers(/* meanwhile= */ false)) {
        scene.started = plan_last_hosts();
        recoveries_lose(plan_last_hosts());
        recoveries_resume();
        recoveries_repeat();
        checks_recovered();
    }
}

static bool pairs_passes(uint64_t seed, bool has_engine)
{
    const pid_t child = fork();
    int status = 1;

    if (child == 0) {
        alarm(PAIRS_SEED_MAX_S);
        plan_draw(seed, has_engine);
        pairs_say(CHECKER, "%s", plan_text());
        pairs_play();
        pairs_say(CHECKER, "passed; the world's hash is %016" PRIx64, world_hash(scene.w));
        _exit(0);
    }
    if (child > 0 && waitpid(child, &status, 0) == child && WIFSIGNALED(status))
        printf("# it ended by signal %d\n", WTERMSIG(status));
    return status == 0;
}

static uint64_t pairs_number(const char *text, uint64_t otherwise)
{
    if (text != NULL && mk_str_u64(&otherwise, mk_str_of(text), UINT32_MAX) != 0) {
        (void)fputs("usage: [SIM_FROM=1] [SIM_SEEDS=12] pairs [SEED...]\n", stderr);
        exit(2);
    }
    return otherwise;
}

int main(int argc, char **argv)
{
    const uint64_t first = pairs_number(getenv("SIM_FROM"), 1);
    const uint64_t n = argc > 1 ? (uint64_t)argc - 1
                                : mk_sub_sat(pairs_number(getenv("SIM_SEEDS"), 12) + 1, first);
    bool has_engine, all = true;

    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    scene.verbose = argc == 2;
    has_engine = notes_define();
    printf("1..%" PRIu64 "\n", n + !has_engine);
    for (uint64_t i = 0; i < n; i++) {
        const uint64_t seed = argc > 1 ? pairs_number(argv[1 + i], 0) : first + i;
        const bool passes = pairs_passes(seed, has_engine);

        printf("%sok %" PRIu64 " - seed %" PRIu64 "\n", passes ? "" : "not ", i + 1, seed);
        all &= passes;
    }
    if (!has_engine)
        printf("ok %" PRIu64 " - upgrades # SKIP tools/outside install wasmtime\n", n + 1);
    return !all;
}
