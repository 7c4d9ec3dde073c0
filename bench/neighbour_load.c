/* neighbour_load.c - callers of one command of neighbour_organism.c, each with a key of its own.
 *
 *     neighbour_load FILE COMMAND_NUMBER CALLERS SECONDS
 *
 * It prints a line once all are connected. Each then calls again 20 ms after its last answer. */
#include "measure.h"

#include <coalition/bind.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>

#define LOAD_TIMEOUT_MS 60000U
#define LOAD_CALLERS_MAX 256U
#define LOAD_PAUSE_NS (20 * MK_MS)

static struct caller {
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_exec exec;
    struct mk_timer pause;
    uint64_t began_ns; /* 0: it pauses */
} callers[LOAD_CALLERS_MAX];
static struct mk_env *loop;
static uint64_t rule, slowest_ns, total_ns;
static unsigned n_sent, n_succeeded, n_errors;

static void load_end_call(struct caller *c)
{
    const uint64_t took_ns = c->began_ns != 0 ? mk_now(loop) - c->began_ns : 0;

    slowest_ns = mk_max(slowest_ns, took_ns);
    total_ns += took_ns;
    c->began_ns = 0;
}

static void load_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct caller *c = mk_container_of(x, struct caller, exec);

    (void)outcome;
    (void)fault;
    n_succeeded += status == 0;
    n_errors += status != 0;
    load_end_call(c);
    mk_timer_start(loop, &c->pause, mk_now(loop) + LOAD_PAUSE_NS);
}

static void load_call(struct mk_timer *t)
{
    struct caller *c = mk_container_of(t, struct caller, pause);
    struct mk_buf command = {0};

    mk_put_varint(&command, rule);
    mk_put_varint(&command, ++n_sent);
    c->exec.cb = load_answered;
    c->began_ns = mk_now(loop);
    if (mk_execute(c->bond, &c->exec, mk_buf_bytes(&command), MK_STEP_CERTIFIED, LOAD_TIMEOUT_MS) !=
        0)
        measure_fail("a call could not start");
    mk_buf_done(&command);
}

static int load_file(struct coa_loader *l, const char *path, struct mk_buf *ret,
                     struct mk_fault *reterr)
{
    (void)l;
    return mk_files_read(loop, ret, path, 0, COA_FILE_MAX, reterr);
}

static void load_connect(const char *path, size_t n)
{
    static struct coa_loader loader = {load_file};
    static struct coa_coalition_file file;
    static struct coa_component component;
    static struct mk_arena arena;
    struct mk_fault fault = {{0}};

    if (mk_loop_open(&loop, NULL, &fault) != 0 ||
        coa_file_open(&file, path, &loader, &fault) != 0 ||
        coa_file_component(&component, &file, NULL, &arena, &fault) != 0)
        measure_fail(fault.text);
    for (struct caller *c = callers; c < callers + n; c++)
        if (mk_network_open(loop, &c->net, &(struct mk_network_options){0}, &fault) != 0 ||
            mk_bond_open(c->net, &c->bond, &component.reference, &fault) != 0 ||
            mk_bond_wait(c->bond, LOAD_TIMEOUT_MS, &fault) != 0)
            measure_fail(fault.text);
}

int main(int argc, char **argv)
{
    uint64_t n = 0, seconds = 0;

    if (argc != 5 || mk_str_u64(&rule, mk_str_of(argv[2]), UINT8_MAX) != 0 ||
        mk_str_u64(&n, mk_str_of(argv[3]), LOAD_CALLERS_MAX) != 0 ||
        mk_str_u64(&seconds, mk_str_of(argv[4]), UINT32_MAX) != 0)
        measure_fail("usage: neighbour_load FILE COMMAND_NUMBER CALLERS SECONDS");
    load_connect(argv[1], n);
    printf("connected\n");
    (void)fflush(stdout);
    for (size_t i = 0; i < n; i++) {
        callers[i].pause.cb = load_call;
        load_call(&callers[i].pause);
    }
    for (const uint64_t end_ns = mk_now(loop) + seconds * MK_S; mk_now(loop) < end_ns;)
        mk_loop_turn(loop, 100);
    for (size_t i = 0; i < n; i++) /* an unanswered call may be the slowest */
        load_end_call(&callers[i]);
    printf("succeeded=%u errors=%u slowest_ms=%.2f mean_ms=%.2f\n", n_succeeded, n_errors,
           (double)slowest_ns / MK_MS, (double)total_ns / MK_MS / n_sent);
    return 0;
}
