/* organism_load.c - runs a workload (workload.h) against the map `kv` of an organism.
 *
 *     organism_load FILE|DIRECTORY map|organism MODE ARGUMENT...
 *
 * `map` sends the built-in map's write, and `organism` the command Put of kv_organism.c. A read
 * is its query Get (queries.h), whose arguments are new each time unless KV_REPEATED is set. */
#include "kv.h"
#include "queries.h"
#include "workload.h"

#include <coalition/bind.h>
#include <mosaik/collection.h>
#include <mosaik/files.h>
#include <mosaik/world.h>

#include <stdlib.h>
#include <string.h>

#define LOAD_TIMEOUT_MS 60000U

static struct workload workload;
static struct mk_exec execs[WORKLOAD_SLOTS];
static struct mk_env *loop;
static struct mk_bond *bonds[WORKLOAD_CLIENTS_MAX];
static unsigned n_clients;
static bool built_in, repeats;

static void load_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    (void)outcome;
    workload_answered(&workload, (unsigned)(x - execs), status == 0 ? NULL : fault->text);
}

/* The encoded key and value end both commands, so the client's work is about the same. */
static bool load_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static struct mk_buf command, pair;
    const size_t n_key = 1 + WORKLOAD_KEY_BYTES; /* with its length */

    mk_buf_clear(&command);
    mk_buf_clear(&pair);
    mk_encode(&pair, &kv_put_type,
              &(struct kv_put){MK_BYTES(key, WORKLOAD_KEY_BYTES), MK_BYTES(value, value_bytes)});
    if (built_in) {
        struct mk_op_entry entry = {MK_BYTES(pair.p, n_key),
                                    MK_BYTES(pair.p + n_key, pair.n - n_key)};

        mk_collection_command_put(&command, kv_surfaces,
                                  &(struct mk_op){.tag = mk_op_Extend, .u.extend = {{&entry, 1}}});
    } else {
        mk_put_varint(&command, 0);
        mk_buf_put(&command, pair.p, pair.n);
    }
    execs[slot].cb = load_answered;
    return mk_execute(bonds[slot % n_clients], &execs[slot], mk_buf_bytes(&command),
                      MK_STEP_COMMITTED, LOAD_TIMEOUT_MS) == 0;
}

static bool load_read(unsigned slot, const char *key)
{
    static struct mk_buf query;

    mk_buf_clear(&query);
    mk_put_varint(&query, 0);
    mk_encode(&query, &mk_blob_type, &MK_BYTES(key, WORKLOAD_KEY_BYTES));
    mk_put_varint(&query, repeats ? 0 : measure_ns());
    return queries_ask(slot, bonds[slot % n_clients], mk_buf_bytes(&query), LOAD_TIMEOUT_MS);
}

static void load_turn(unsigned ms)
{
    mk_loop_turn(loop, ms);
}

static int load_file(struct coa_loader *l, const char *path, struct mk_buf *ret,
                     struct mk_fault *reterr)
{
    (void)l;
    return mk_files_read(loop, ret, path, 0, COA_FILE_MAX, reterr);
}

static void load_bind(const struct mk_reference *reference)
{
    static struct mk_network *nets[WORKLOAD_CLIENTS_MAX];
    struct mk_fault fault = {{0}};

    for (unsigned i = 0; i < n_clients; i++) {
        if (mk_network_open(loop, &nets[i], &(struct mk_network_options){0}, &fault) != 0 ||
            mk_bond_open(nets[i], &bonds[i], reference, &fault) != 0)
            measure_fail(fault.text);
    }
    for (unsigned i = 0; i < n_clients; i++) {
        if (mk_bond_wait(bonds[i], LOAD_TIMEOUT_MS, &fault) != 0)
            measure_fail(fault.text);
    }
}

int main(int argc, char **argv)
{
    static struct coa_loader loader = {load_file};
    static struct coa_coalition_file file;
    static struct mk_arena arena;
    struct coa_component component;
    struct mk_fault fault = {{0}};

    if (argc < 4)
        measure_fail("usage: organism_load FILE|DIRECTORY map|organism MODE ARGUMENT...");
    built_in = strcmp(argv[2], "map") == 0;
    repeats = getenv("KV_REPEATED") != NULL;
    if (mk_loop_open(&loop, NULL, &fault) != 0 ||
        coa_file_open(&file, argv[1], &loader, &fault) != 0 ||
        coa_file_component(&component, &file, NULL, &arena, &fault) != 0)
        measure_fail(fault.text);
    n_clients = workload_clients();
    load_bind(&component.reference);
    workload = (struct workload){.write = load_write,
                                 .read = built_in ? NULL : load_read,
                                 .turn = load_turn,
                                 .keys = workload_keys()};
    queries_init(&workload);
    return workload_run(&workload, argv[3], argc - 4, argv + 4);
}
