/* withheld.c - what ClaimNext costs on a full board whose tasks are nearly all withheld.
 *
 *     withheld_bench DIR stopped    imports 16,000 tasks in epics that are postponed or blocked
 *     withheld_bench DIR plain      the same, but nothing stops the epics
 *     withheld_bench DIR claim      posts, claims and finishes tasks, and times the claims */
#include "measure.h"

#include "board/claim.h"
#include "kit/numbers.h"
#include "span/bench/client.h"

#include <stdio.h>
#include <string.h>

#define TASKS 16000u
#define FAMILY 8u /* an epic and its subtasks */
#define CLAIMS 200u

static struct client client;
static struct mk_network *network;
static struct mk_bond *bond;
static struct mk_buf answer;
static bool busy;

static void withheld_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    (void)x;
    client_check(status, fault);
    mk_buf_clear(&answer);
    mk_buf_put(&answer, outcome->answer.p, outcome->answer.n);
    busy = false;
}

static void withheld_run(struct board_command c)
{
    static struct mk_exec exec = {.cb = withheld_answered};

    client_check(mk_execute_value(bond, &exec, &board_command_type, &c, MK_STEP_COMMITTED,
                                  CLIENT_PATIENCE_MS),
                 NULL);
    for (busy = true; busy;)
        mk_loop_turn(client.loop, 1);
}

static struct mk_id withheld_id(uint64_t nonce)
{
    return society_posted_id("task|", &client.component.reference.deployment,
                             mk_network_peer(network), nonce);
}

/* The first epic is postponed, and so is every second. The others wait for the first. */
static void withheld_fill(bool stopped)
{
    static struct board_import_item items[BOARD_IMPORT_MAX];
    const struct mk_str tag = MK_STR("deferred");
    const struct mk_id first = withheld_id(0);

    for (unsigned n = 0; n < TASKS; n++) {
        struct board_fields f = {BOARD_PRIORITY_DEFAULT};

        if (n % FAMILY != 0)
            f.parent = (struct mk_opt_id){true, withheld_id(n - n % FAMILY)};
        else if (n / FAMILY % 2 == 0)
            f.tags = (struct board_tags){&tag, stopped};
        else
            f.after = (struct board_after){&first, stopped};
        items[n % BOARD_IMPORT_MAX] = (struct board_import_item){.u.task = {{n, .fields = f}}};
        if ((n + 1) % BOARD_IMPORT_MAX == 0)
            withheld_run((struct board_command){board_command_Import,
                                                .u.import = {{items, BOARD_IMPORT_MAX}}});
    }
}

static void withheld_claim(void)
{
    struct mk_arena arena = {0};
    uint64_t ns = 0;

    for (uint64_t n = 0; n < CLAIMS; n++) {
        const struct board_claimed *got;
        uint64_t began;

        withheld_run((struct board_command){board_command_Post, .u.post = {n}});
        began = measure_ns();
        withheld_run((struct board_command){board_command_ClaimNext, .u.claim_next = {n}});
        ns += measure_ns() - began;
        got = mk_decode_in(&arena, &board_claimed_type, mk_buf_bytes(&answer));
        if (got == NULL || !got->entry.some)
            measure_fail("the board had no task");
        else
            withheld_run(
                (struct board_command){board_command_Done, .u.done = {got->entry.v.id, 1}});
    }
    mk_arena_done(&arena);
    fprintf(stdout, "us=%llu\n", (unsigned long long)(ns / CLAIMS / 1000));
}

int main(int argc, char **argv)
{
    if (argc != 3)
        measure_fail("usage: withheld_bench DIR stopped|plain|claim");
    client_open(&client, argv[1], NULL);
    client_check(
        mk_network_open(client.loop, &network, &(struct mk_network_options){0}, &client.fault),
        &client.fault);
    bond = client_bind(&client, network);
    if (strcmp(argv[2], "claim") == 0)
        withheld_claim();
    else
        withheld_fill(strcmp(argv[2], "stopped") == 0);
    return 0;
}
