/* outlets.c - the workloads of the bridge and the broker's worker. Their drivers work with clouds
 * and a model, and their machines keep only what those publish. */
#include "workload.h"

#include "bridge/bridge.h"
#include "voice/voice.h"

#include <string.h>

#define DROPPED 256u /* receipts in one command */
#define FLOOD 1500u  /* commands of a careless key */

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

static int bridge_send_receipt(struct run *r, struct mk_id grant)
{
    return run_send(
        r, run_member(r),
        &(struct bridge_command){bridge_command_Answer,
                                 .u.answer = {grant, run_filler(r, COMPUTE_ITEM_SIZE)}});
}

/* As the leader does with those that have no grant. */
static void bridge_drop_receipts(struct run *r)
{
    struct mk_id grants[DROPPED], at = {{0}};
    struct mk_bytes key, value;
    size_t n = 0;

    while (n < DROPPED &&
           mk_map_next(sim_committee_surfaces(r->c), BRIDGE_RECEIPTS, &at, &key, &value))
        memcpy(&grants[n++], key.p, sizeof *grants);
    if (n > 0)
        run_must(r,
                 run_send(r, run_member(r),
                          &(struct bridge_command){bridge_command_Drop, .u.drop = {{grants, n}}}));
}

/* Each letter gets a machine and a receipt. An hour after the grants, both are gone. */
static void bridge_use(struct run *r, unsigned n)
{
    struct bridge_purchase *purchases = mk_arena_take(&r->scratch, n * sizeof *purchases);
    struct mk_id *grants = mk_arena_take(&r->scratch, n * sizeof *grants);

    bridge_drop_receipts(r);
    for (unsigned i = 0; i < n; i++) {
        purchases[i].grant = grants[i] = run_fresh_id(r);
        run_must(r, bridge_post(r, run_writer(r, i)));
        bridge_book(r, (struct bridge_purchases){purchases, i + 1});
        run_must(r, bridge_send_receipt(r, grants[i]));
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

static int bridge_add_receipt(struct run *r, const struct mk_key *writer)
{
    (void)writer; /* only members may */
    return bridge_send_receipt(r, run_fresh_id(r));
}

static const struct fill bridge_fills[] = {{"receipts", bridge_add_receipt, .slow = true}, {0}};

const struct workload bridge_workload = {"bridge", bridge_use, bridge_careless, bridge_fills,
                                         .sourceless = true};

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
