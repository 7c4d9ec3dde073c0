/* backlog.c - makes a board that has been in use, for measuring a door against it.
 *
 *     backlog_bench DIR AGENTS FINISHED READY
 *
 * The agents, each with its own key and links, post, take and finish that many tasks. Then each
 * takes one more and keeps it, and the first posts those that are ready. It prints a line, and
 * keeps the agents linked until it is ended. */
#include "measure.h"

#include "board/board.h"
#include "span/bench/client.h"

#include <stdio.h>
#include <stdlib.h>

#define WORDS "Port the parser's error messages to the new format, and test each"

struct agent {
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_exec exec;
    bool keeps; /* its present task */
};

static struct agent *agents;
static unsigned long to_finish, to_post, busy, nonce;

static void backlog_send(struct agent *a, struct board_command c)
{
    struct mk_buf command = {0};

    mk_encode(&command, &board_command_type, &c);
    client_check(mk_execute(a->bond, &a->exec, mk_buf_bytes(&command), MK_STEP_COMMITTED,
                            CLIENT_PATIENCE_MS),
                 NULL);
    mk_buf_done(&command);
}

static void backlog_post(struct agent *a)
{
    backlog_send(a, (struct board_command){board_command_Post,
                                           .u.post = {++nonce, mk_str_bytes(MK_STR(WORDS))}});
}

static void backlog_begin(struct agent *a)
{
    a->keeps = to_finish == 0;
    to_finish -= !a->keeps;
    backlog_post(a);
}

static void backlog_posted(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    (void)outcome;
    client_check(status, fault);
    if (to_post-- > 0)
        backlog_post(mk_container_of(x, struct agent, exec));
    else
        busy--;
}

static void backlog_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    struct agent *a = mk_container_of(x, struct agent, exec);
    struct board_entry e;

    client_check(status, fault);
    client_check(mk_decode(&e, &board_entry_type, outcome->answer, NULL, NULL), NULL);
    if (e.task.state.tag == board_state_Open)
        backlog_send(a, (struct board_command){board_command_Take, .u.take = {e.id, COA_HOUR_MS}});
    else if (e.task.state.tag == board_state_Done)
        backlog_begin(a);
    else if (!a->keeps)
        backlog_send(
            a, (struct board_command){board_command_Done,
                                      .u.done = {e.id, e.task.fence, mk_str_bytes(MK_STR(WORDS))}});
    else if (a == agents)
        (x->cb = backlog_posted)(x, 0, NULL, NULL);
    else
        busy--;
}

int main(int argc, char **argv)
{
    struct client client;
    size_t n;

    if (argc != 5)
        measure_fail("usage: backlog_bench DIR AGENTS FINISHED READY");
    busy = n = strtoul(argv[2], NULL, 10);
    to_finish = strtoul(argv[3], NULL, 10);
    to_post = strtoul(argv[4], NULL, 10);
    agents = mk_alloc(n * sizeof *agents);
    client_open(&client, argv[1], NULL);
    for (struct agent *a = agents; a < agents + n; a++) {
        client_check(mk_network_open(client.loop, &a->network, &(struct mk_network_options){0},
                                     &client.fault),
                     &client.fault);
        a->bond = client_bind(&client, a->network);
        a->exec.cb = backlog_answered;
    }
    for (size_t i = 0; i < n; i++)
        backlog_begin(&agents[i]);
    while (busy > 0)
        mk_loop_turn(client.loop, 1);
    fprintf(stdout, "filled\n");
    fflush(stdout);
    for (;;)
        mk_loop_turn(client.loop, 1);
}
