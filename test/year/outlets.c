/* outlets.c - the workloads of the bridge and the broker's worker. Their drivers work with clouds
 * and a model, and their machines keep only what those publish. */
#include "workload.h"

#include "bridge/bridge.h"
#include "voice/voice.h"

#define FLOOD 1500u /* commands of a careless key */

/* --- bridge ----------------------------------------------------------------------------------- */

static int bridge_post(struct run *r, const struct mk_key *requester)
{
    return run_send(r, requester,
                    &(struct bridge_command){bridge_command_Post,
                                             .u.post = {run_filler(r, COMPUTE_ITEM_SIZE)}});
}

static void bridge_book(struct run *r, struct bridge_purchases running)
{
    struct bridge_command c = {bridge_command_Spend,
                               .u.spend = bridge_machine_spent(run_machine(r))};

    c.u.spend.seq++;
    c.u.spend.total += running.n;
    c.u.spend.purchases = running;
    run_must(r, run_send(r, run_member(r), &c));
}

/* Each letter gets a machine and a receipt. An hour after the grants, both are gone. */
static void bridge_use(struct run *r, unsigned n)
{
    struct bridge_purchase *purchases = mk_arena_take(&r->scratch, n * sizeof *purchases);
    struct mk_id *grants = mk_arena_take(&r->scratch, n * sizeof *grants);

    for (unsigned i = 0; i < n; i++) {
        purchases[i].grant = grants[i] = run_fresh_id(r);
        run_must(r, bridge_post(r, run_writer(r, i)));
        bridge_book(r, (struct bridge_purchases){purchases, i + 1});
        run_must(r, run_send(r, run_member(r),
                             &(struct bridge_command){
                                 bridge_command_Answer,
                                 .u.answer = {grants[i], run_filler(r, COMPUTE_ITEM_SIZE)}}));
        run_expect(r, run_get(r, BRIDGE_RECEIPTS, &grants[i]) != NULL, "a grant has no receipt");
    }
    run_pass(r, COA_HOUR_MS);
    bridge_book(r, (struct bridge_purchases){0});
    run_must(r, run_send(r, run_member(r),
                         &(struct bridge_command){bridge_command_Drop, .u.drop = {{grants, n}}}));
}

static void bridge_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < FLOOD; i++)
        bridge_post(r, key);
}

const struct workload bridge_workload = {"bridge", bridge_use, bridge_careless, .sourceless = true};

/* --- broker-worker ---------------------------------------------------------------------------- */

static int worker_answer(struct run *r, const struct mk_key *by, uint64_t slot)
{
    const struct voice_said said = {.sealed = run_filler(r, 500)};

    return run_send(r, by, &(struct voice_answer){0, slot, {&said, 1}});
}

static void worker_use(struct run *r, unsigned n)
{
    const uint64_t answers = run_commits(r, 0);

    for (unsigned i = 0; i < n; i++)
        run_must(r, worker_answer(r, run_member(r), run_serial(r)));
    run_await(r, 0, answers + n, "an answer was not published");
}

static void worker_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < FLOOD; i++)
        worker_answer(r, key, run_wrong_ms(r));
}

const struct workload broker_worker_workload = {"broker-worker", worker_use, worker_careless,
                                                .sourceless = true, .alone = true};
