/* kv_member.c - a member of the benchmark's committee that writes from inside, as mosaik's do.
 *
 *     kv_member DIR INDEX MEMBERS BASE_PORT
 *
 * It answers each line of its input with one of name=value pairs, and ends with its input or at the
 * first error. A line is a mode of workload.h with its arguments, or:
 *
 *     lost KEYS      how many of the filled keys are absent
 *     pids PID...    the processes whose CPU time counts
 *
 * With KV_COLLECTIONS in the environment it runs and writes the machine of collections. */
#include "kv.h"
#include "workload.h"

#include <mosaik/collection.h>
#include <mosaik/embed.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_MS 60000u
#define WORDS_MAX 8

static struct workload workload;
static struct mk_exec execs[WORKLOAD_SLOTS];
static struct mk_env *loop;
static struct mk_bond *bond;
static unsigned n_under_way;
static bool collections;

static void member_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                               const struct mk_fault *fault)
{
    (void)outcome;
    n_under_way--;
    workload_answered(&workload, (unsigned)(x - execs), status == 0 ? NULL : fault->text);
}

static bool member_started(int rv)
{
    n_under_way += rv == 0;
    return rv == 0;
}

static bool member_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static struct mk_buf command;
    struct mk_op_entry entry = {MK_BYTES(key, WORKLOAD_KEY_BYTES), MK_BYTES(value, value_bytes)};
    struct mk_op op = {.tag = mk_op_Extend, .u.extend = {{&entry, 1}}};

    mk_buf_clear(&command);
    if (collections)
        mk_collection_command_put(&command, kv_surfaces, &op);
    else
        mk_encode(&command, &kv_put_type, &(struct kv_put){entry.key, entry.value});
    execs[slot].cb = member_answered_cb;
    return member_started(
        mk_execute(bond, &execs[slot], mk_buf_bytes(&command), MK_STEP_COMMITTED, TIMEOUT_MS));
}

static bool member_read(unsigned slot, const char *key)
{
    execs[slot].cb = member_answered_cb;
    return member_started(mk_query(bond, &execs[slot], MK_BYTES(key, WORKLOAD_KEY_BYTES),
                                   MK_READ_LINEAR, TIMEOUT_MS));
}

static void member_turn(unsigned ms)
{
    mk_loop_turn(loop, ms);
}

static int member_lost(unsigned keys)
{
    unsigned lost = 0;

    for (unsigned i = 0; i < keys; i++) {
        struct mk_arena arena = {0};
        struct mk_outcome outcome;
        char key[16];

        snprintf(key, sizeof key, "k%08u", i);
        lost += mk_query_wait(bond, &outcome, MK_BYTES(key, WORKLOAD_KEY_BYTES), MK_READ_LINEAR,
                              TIMEOUT_MS, &arena, NULL) != 0;
        mk_arena_done(&arena);
    }
    printf("lost=%u\n", lost);
    return 0;
}

static int member_obey(char *line)
{
    char *words[WORDS_MAX], *rest = NULL;
    const char *mode = strtok_r(line, " \n", &rest);
    int n = 0, status;

    if (mode == NULL || mk_bond_wait(bond, TIMEOUT_MS, NULL) != 0)
        return 1;
    if (strcmp(mode, "pids") == 0)
        return setenv("PIDS", rest, 1) != 0 || puts("") < 0;
    if (strcmp(mode, "lost") == 0)
        return member_lost((unsigned)strtoul(rest, NULL, 10));
    while (n < WORDS_MAX && (words[n] = strtok_r(NULL, " \n", &rest)) != NULL)
        n++;
    workload = (struct workload){
        .write = member_write, .read = member_read, .turn = member_turn, .keys = workload_keys()};
    status = workload_run(&workload, mode, n, words);
    while (n_under_way > 0)
        member_turn(10);
    return status;
}

static void member_input_cb(struct mk_fd_watch *w)
{
    (void)w;
    mk_loop_stop(loop);
}

/* The sender writes a whole line at once, and waits for its answer. */
static int member_serve(void)
{
    struct mk_fd_watch input = {.ready = member_input_cb};
    char line[256];
    int status = 0;

    while (status == 0) {
        fflush(stdout);
        mk_fd_watch_start(loop, &input, STDIN_FILENO, /* reads= */ true, /* writes= */ false);
        mk_loop_run(loop);
        mk_fd_watch_stop(&input);
        if (fgets(line, sizeof line, stdin) == NULL)
            break;
        status = member_obey(line);
    }
    return status;
}

static int member_open(struct mk_node **ret, const struct kv_committee *c, unsigned index,
                       const char *dir, struct mk_fault *reterr)
{
    struct mk_node_options o = {.key = &c->keys[index],
                                .listen = strchr(c->addresses[index], '@') + 1};
    struct mk_reference reference;
    struct kv_group group;
    int rv = mk_loop_open(&loop, dir, reterr);

    kv_group_init(&group, c, 0);
    reference = kv_reference(c, &group);
    if (rv == 0)
        rv = mk_node_open(loop, ret, &o, reterr);
    if (rv == 0)
        rv = kv_node_add(*ret, c, 0, kv_machine_new(), /* found= */ true, reterr);
    if (rv == 0)
        rv = mk_bond_open(mk_node_network(*ret), &bond, &reference, reterr);
    return rv;
}

int main(int argc, char **argv)
{
    unsigned index = argc == 5 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
    unsigned n = argc == 5 ? (unsigned)strtoul(argv[3], NULL, 10) : 0;
    struct mk_fault fault = {{0}};
    struct kv_committee c;
    struct mk_node *node;
    int status;

    if (index >= n || n > KV_MEMBERS_MAX) {
        fprintf(stderr, "usage: kv_member DIR INDEX MEMBERS BASE_PORT\n");
        return 2;
    }
    collections = getenv("KV_COLLECTIONS") != NULL;
    kv_committee_init(&c, n, (unsigned)strtoul(argv[4], NULL, 10));
    if (member_open(&node, &c, index, argv[1], &fault) != 0) {
        fprintf(stderr, "kv_member: %s\n", fault.text);
        return 1;
    }
    puts("ready=1");
    status = member_serve();
    mk_node_close(node);
    mk_loop_free(loop);
    return status;
}
