/* map_load.c - runs a workload (workload.h) of writes against a map that `coalition up` serves.
 *
 *     map_load COALITION.toml MODE ARGUMENT...
 *
 * The file's only component has the map `kv`, with the layout bytes>bytes. */
#include "workload.h"

#include <coalition/bind.h>
#include <mosaik/collection.h>
#include <mosaik/files.h>
#include <mosaik/world.h>

#define LOAD_TIMEOUT_MS 60000u

static const struct mk_surface_spec map = {
    .kind = MK_SURFACE_MAP, .name = "kv", .key = &mk_blob_type, .value = &mk_blob_type};
static struct workload workload;
static struct mk_exec execs[WORKLOAD_SLOTS];
static struct mk_env *loop;
static struct mk_bond *bond;

static void load_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    (void)outcome;
    workload_answered(&workload, (unsigned)(x - execs), status == 0 ? NULL : fault->text);
}

static struct mk_bytes load_encode(struct mk_buf *out, struct mk_bytes blob)
{
    mk_buf_clear(out);
    mk_encode(out, &mk_blob_type, &blob);
    return mk_buf_bytes(out);
}

static bool load_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static struct mk_buf encoded_key, encoded_value, command;
    struct mk_op_entry entry = {load_encode(&encoded_key, MK_BYTES(key, WORKLOAD_KEY_BYTES)),
                                load_encode(&encoded_value, MK_BYTES(value, value_bytes))};
    const struct mk_op op = {mk_op_Extend, .u.extend.entries = {.v = &entry, .n = 1}};

    mk_buf_clear(&command);
    mk_collection_command_put(&command, &map, &op);
    execs[slot].cb = load_answered;
    return mk_execute(bond, &execs[slot], mk_buf_bytes(&command), MK_STEP_COMMITTED,
                      LOAD_TIMEOUT_MS) == 0;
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

int main(int argc, char **argv)
{
    static struct coa_coalition_file file;
    static struct mk_arena arena;
    struct coa_loader loader = {load_file};
    struct coa_component component;
    struct mk_network *net = NULL;
    struct mk_fault fault;

    if (argc < 3)
        measure_fail("usage: map_load COALITION.toml MODE ARGUMENT...");
    if (mk_loop_open(&loop, NULL, &fault) != 0 ||
        coa_file_open(&file, argv[1], &loader, &fault) != 0 ||
        coa_file_component(&component, &file, NULL, &arena, &fault) != 0 ||
        mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault) != 0 ||
        mk_bond_open(net, &bond, &component.reference, &fault) != 0 ||
        mk_bond_wait(bond, LOAD_TIMEOUT_MS, &fault) != 0)
        measure_fail(fault.text);
    workload = (struct workload){.write = load_write, .turn = load_turn, .keys = workload_keys()};
    return workload_run(&workload, argv[2], argc - 3, argv + 3);
}
