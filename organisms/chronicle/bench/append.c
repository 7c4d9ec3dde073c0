/* append.c - runs a workload (workload.h) of certified appends against a running Chronicle.
 *
 *     chronicle_append_bench COALITION.toml MODE ARGUMENT...
 *     chronicle_append_bench signatures       the CPU that one entry's signature costs three
 * members */
#include "chronicle/audit.h"
#include "workload.h"

#include <coalition/bind.h>
#include <mosaik/files.h>
#include <mosaik/world.h>
#include <stdio.h>

#define APPEND_TIMEOUT_MS 60000u
#define APPEND_MEMBERS 3u
#define APPEND_SAMPLES 3000u

static struct workload workload;
static struct mk_exec execs[WORKLOAD_SLOTS];
static struct mk_env *loop;
static struct mk_bond *bond;
static struct mk_id module;
static struct mk_key author;

static void append_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    (void)outcome;
    workload_answered(&workload, (unsigned)(x - execs), status == 0 ? NULL : fault->text);
}

static bool append_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static struct chronicle_command c = {
        .u.append.kind = {chronicle_kind_Other, .u.other = {MK_STR_INIT("bench")}}};
    static struct mk_buf command;

    (void)key;
    c.u.append.payload = MK_BYTES(value, value_bytes);
    c.u.append.author_nonce++;
    chronicle_draft_sign(&c.u.append, &module, &author);
    mk_buf_clear(&command);
    mk_encode(&command, &chronicle_command_type, &c);
    execs[slot].cb = append_answered;
    return mk_execute(bond, &execs[slot], mk_buf_bytes(&command), MK_STEP_CERTIFIED,
                      APPEND_TIMEOUT_MS) == 0;
}

static void append_turn(unsigned ms)
{
    mk_loop_turn(loop, ms);
}

static int append_bind(const char *path, struct mk_fault *reterr)
{
    static struct coa_coalition_file file;
    static struct mk_network *net;
    static struct mk_arena arena;
    static struct mk_buf text;
    struct coa_component c;

    if (mk_files_read(loop, &text, path, 0, COA_FILE_MAX, reterr) != 0 ||
        coa_coalition_file_parse(&file, path, mk_buf_bytes(&text), NULL, reterr) != 0 ||
        coa_file_component(&c, &file, "chronicle", &arena, reterr) != 0 ||
        mk_network_open(loop, &net, &(struct mk_network_options){0}, reterr) != 0 ||
        mk_bond_open(net, &bond, &c.reference, reterr) != 0)
        return MK_EINVALID;
    module = c.reference.deployment;
    return mk_bond_wait(bond, APPEND_TIMEOUT_MS, reterr);
}

static int append_time_signatures(void)
{
    static const uint8_t message[224]; /* as long as what the author of 128 bytes signs */
    double start = measure_cpu_us(0);
    struct mk_signature signature;
    int rv = 0;

    for (unsigned i = 0; i < APPEND_SAMPLES; i++) {
        mk_sign(&author, MK_BYTES(message, sizeof message), &signature);
        for (unsigned member = 0; member < APPEND_MEMBERS; member++)
            rv |= mk_verify(&author.peer, MK_BYTES(message, sizeof message), &signature);
    }
    printf("cpu_us=%.1f\n", (measure_cpu_us(0) - start) / APPEND_SAMPLES);
    return rv != 0;
}

int main(int argc, char **argv)
{
    struct mk_fault fault;
    uint8_t seed[32];

    if (mk_loop_open(&loop, NULL, &fault) != 0)
        measure_fail(fault.text);
    mk_entropy(loop, seed, sizeof seed);
    mk_key_from_seed(&author, seed);
    if (argc < 3)
        return append_time_signatures();
    if (append_bind(argv[1], &fault) != 0)
        measure_fail(fault.text);
    workload = (struct workload){append_write, append_turn, WORKLOAD_KEYS};
    return workload_run(&workload, argv[2], argc - 3, argv + 3);
}
