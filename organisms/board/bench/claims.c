/* claims.c - fifty agents, each with its own key and links, take tasks one after another.
 *
 *     claims_bench DIR board     by Claim, on a board
 *     claims_bench DIR map       by compare-and-set, on collections with the same map
 *
 * Neither waits for certificates: verifying those of fifty agents in one process would hide the
 * difference. Adding the tasks and finishing them is not timed. */
#include "measure.h"

#include "board/board.h"
#include "kit/numbers.h"
#include "span/bench/client.h"

#include <mosaik/collection.h>
#include <stdio.h>
#include <string.h>

#define AGENTS 50u
#define TASKS_EACH 100u

enum phase { ADD, TAKE, FINISH };

struct agent {
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_exec exec;
    unsigned next;
};

static struct agent agents[AGENTS];
static struct mk_id deployment;
static enum phase phase;
static unsigned busy;
static bool on_board;

static void claims_put_command(struct mk_buf *out, const struct mk_id *task, uint64_t nonce)
{
    const struct board_command commands[] = {
        [ADD] = {board_command_Post, .u.post = {nonce}},
        [TAKE] = {board_command_Claim, .u.claim = {*task}},
        [FINISH] = {board_command_Done, .u.done = {*task, .fence = 1}}};

    mk_encode(out, &board_command_type, &commands[phase]);
}

static void claims_put_exchange(struct mk_buf *out, const struct mk_id *task,
                                const struct mk_peer *me)
{
    const struct board_state after[] = {[ADD] = {board_state_Open},
                                        [TAKE] = {board_state_Held, .u.held = {*me}},
                                        [FINISH] = {board_state_Done, .u.done = {*me}}};
    const struct mk_surface_spec *spec = &board_surfaces[BOARD_TASKS];
    static struct mk_collection_command c = {.op.tag = mk_op_Exchange};
    struct mk_buf old = {0}, new = {0};

    if (c.surface.n == 0) {
        c.surface = mk_str_of(spec->name);
        c.spec = mk_surface_id(spec, &MK_ZERO_ID);
    }
    if (phase > ADD)
        mk_encode(&old, spec->value,
                  &(struct board_task){.author = *me, .state = after[phase - 1]});
    mk_encode(&new, spec->value, &(struct board_task){.author = *me, .state = after[phase]});
    c.op.u.exchange = (struct mk_op_exchange){
        MK_ID_BYTES(task), {phase > ADD, mk_buf_bytes(&old)}, {true, mk_buf_bytes(&new)}};
    mk_encode(out, &mk_collection_command_type, &c);
    mk_buf_done(&old);
    mk_buf_done(&new);
}

static void claims_send(struct agent *a)
{
    const struct mk_peer *me = mk_network_peer(a->network);
    struct mk_id task = society_posted_id("task|", &deployment, me, a->next);
    struct mk_buf command = {0};

    if (on_board)
        claims_put_command(&command, &task, a->next);
    else
        claims_put_exchange(&command, &task, me);
    client_check(mk_execute(a->bond, &a->exec, mk_buf_bytes(&command), MK_STEP_COMMITTED,
                            CLIENT_PATIENCE_MS),
                 NULL);
    mk_buf_done(&command);
}

static void claims_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct agent *a = mk_container_of(x, struct agent, exec);

    (void)outcome;
    client_check(status, fault);
    if (++a->next < TASKS_EACH)
        claims_send(a);
    else
        busy--;
}

int main(int argc, char **argv)
{
    struct client client;

    if (argc != 3)
        measure_fail("usage: claims_bench DIR board|map");
    on_board = strcmp(argv[2], "board") == 0;
    client_open(&client, argv[1], NULL);
    deployment = client.component.reference.deployment;
    for (struct agent *a = agents; a < agents + AGENTS; a++) {
        client_check(mk_network_open(client.loop, &a->network, &(struct mk_network_options){0},
                                     &client.fault),
                     &client.fault);
        a->bond = client_bind(&client, a->network);
        a->exec.cb = claims_answered;
    }
    for (phase = ADD; phase <= FINISH; phase++) {
        uint64_t began = measure_ns();

        for (busy = 0; busy < AGENTS; busy++) {
            agents[busy].next = 0;
            claims_send(&agents[busy]);
        }
        while (busy > 0)
            mk_loop_turn(client.loop, 1);
        if (phase == TAKE)
            fprintf(stdout, "rate=%.0f\n", 1e9 * AGENTS * TASKS_EACH / (measure_ns() - began));
    }
    return 0;
}
