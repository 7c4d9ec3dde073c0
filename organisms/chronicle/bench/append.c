/* append.c - runs a workload (workload.h) of certified appends against a running Chronicle.
 *
 *     chronicle_append_bench COALITION.toml MODE ARGUMENT...
 *     chronicle_append_bench signatures       the CPU that one entry's signature costs three
 * members
 *
 * With CHRONICLE_BATCH=N in the environment the author signs N entries at once. N must divide the
 * number of outstanding writes. */
#include "chronicle/audit.h"
#include "chronicle/batch.h"
#include "chronicle/log.h"
#include "workload.h"

#include <internal/assert.h>
#include <coalition/bind.h>
#include <mosaik/files.h>
#include <mosaik/values.h>
#include <mosaik/world.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

static unsigned batch_n;
static uint64_t batch_size; /* that the log has had */

static void append_batch_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                  const struct mk_fault *fault)
{
    unsigned first = (unsigned)(x - execs) * batch_n;

    if (status == 0)
        MK_MUST(mk_decode(&batch_size, &mk_u64_type, outcome->answer, NULL, NULL));
    for (unsigned i = 0; i < batch_n; i++)
        workload_answered(&workload, first + i, status == 0 ? NULL : fault->text);
}

/* The workload fills neighbouring slots in order, and the last of a batch sends it. */
static bool append_batch_write(unsigned slot, const char *key, const uint8_t *value,
                               size_t value_bytes)
{
    static uint8_t values[CHRONICLE_BATCH_MAX][WORKLOAD_VALUE_MAX];
    static struct chronicle_item items[CHRONICLE_BATCH_MAX];
    static uint64_t nonce;
    struct chronicle_command c;
    unsigned i = slot % batch_n;

    (void)key;
    memcpy(values[i], value, value_bytes);
    items[i] = (struct chronicle_item){{chronicle_kind_Other, .u.other = {MK_STR("bench")}},
                                       .payload = MK_BYTES(values[i], value_bytes),
                                       .author_nonce = ++nonce};
    if (i + 1 < batch_n)
        return true;
    c = chronicle_batch_command(items, batch_n, batch_size, &module, &author);
    execs[slot / batch_n].cb = append_batch_answered;
    return mk_execute_value(bond, &execs[slot / batch_n], &chronicle_command_type, &c,
                            MK_STEP_CERTIFIED, APPEND_TIMEOUT_MS) == 0;
}

static void append_use_batches(const char *n)
{
    struct mk_arena a = {0};
    struct mk_fault fault;
    struct mk_bytes size;

    batch_n = (unsigned)strtoul(n, NULL, 10);
    if (batch_n == 0 || batch_n > CHRONICLE_BATCH_MAX)
        measure_fail("CHRONICLE_BATCH is 1 to 128");
    if (chronicle_size_wait(bond, &size, APPEND_TIMEOUT_MS, &a, &fault) != 0)
        measure_fail(fault.text);
    batch_size = chronicle_size_parse(size);
    workload.write = append_batch_write;
    mk_arena_done(&a);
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

/* Each message is another, since a process verifies a signature only once. */
static int append_time_signatures(void)
{
    uint32_t message[56] = {0}; /* as long as what the author of 128 bytes signs */
    struct mk_signature signature;
    double signing = 0, verifying = 0;
    int rv = 0;

    for (; message[0] < APPEND_SAMPLES; message[0]++) {
        double start = measure_cpu_us(0), signed_at;

        mk_sign(&author, MK_BYTES(message, sizeof message), &signature);
        signed_at = measure_cpu_us(0);
        rv |= mk_verify(&author.peer, MK_BYTES(message, sizeof message), &signature);
        signing += signed_at - start;
        verifying += measure_cpu_us(0) - signed_at;
    }
    printf("cpu_us=%.1f\n", (signing + APPEND_MEMBERS * verifying) / APPEND_SAMPLES);
    return rv != 0;
}

int main(int argc, char **argv)
{
    const char *batch = getenv("CHRONICLE_BATCH");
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
    workload =
        (struct workload){.write = append_write, .turn = append_turn, .keys = workload_keys()};
    if (batch != NULL)
        append_use_batches(batch);
    return workload_run(&workload, argv[2], argc - 3, argv + 3);
}
