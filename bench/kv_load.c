/* kv_load.c - runs a workload (workload.h) against a committee of kv_node.
 *
 *     kv_load MODE MEMBERS BASE_PORT ARGUMENT...
 *     kv_load addresses MEMBERS BASE_PORT
 *
 * A fifth argument of `load` spreads its writes and keys over that many groups. With KV_COLLECTIONS
 * in the environment the members run the machine of collections, and this client sends what the
 * variable says: "write" or "transaction". With KV_CERTIFIED a write waits for its certificate, and
 * a read brings a proof instead of being linearizable. A watcher keeps a verified copy. With
 * KV_ORDERED the writes go to an ordered map, whose ranges are verified. queries.h and pages.h have
 * further variables. */
#include "kv.h"
#include "pages.h"
#include "queries.h"
#include "workload.h"

#include <mosaik/map.h>
#include <mosaik/transaction.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 60000u

static struct workload workload;
static struct mk_exec execs[WORKLOAD_SLOTS];
static struct mk_proving provings[WORKLOAD_SLOTS];
static const struct mk_surface_spec *surface;
static struct mk_map *watchers[WORKLOAD_SLOTS];
static struct mk_env *loop;
static enum mk_step step;
static struct mk_network *nets[KV_GROUPS_MAX];
static struct mk_bond *bonds[KV_GROUPS_MAX]; /* of each client to each group */
static unsigned n_groups = 1, n_clients, n_bonds;

static void encode_put(struct mk_buf *out, const struct kv_put *put)
{
    mk_encode(out, &kv_put_type, put);
}

/* An ordered map takes only keys that are of its type. */
static struct mk_bytes encode_key(uint8_t out[1 + WORKLOAD_KEY_BYTES], struct mk_bytes key)
{
    out[0] = (uint8_t)key.n;
    memcpy(out + 1, key.p, key.n);
    return MK_BYTES(out, 1 + key.n);
}

static void encode_write(struct mk_buf *out, const struct kv_put *put)
{
    uint8_t key[1 + WORKLOAD_KEY_BYTES];
    struct mk_op_entry entry = {encode_key(key, put->key), put->value};

    mk_collection_command_put(out, surface,
                              &(struct mk_op){.tag = mk_op_Extend, .u.extend = {{&entry, 1}}});
}

/* The comparison looks the key up and always holds, so every transaction writes. */
static void encode_transaction(struct mk_buf *out, const struct kv_put *put)
{
    struct mk_txn *t = mk_txn_new();
    uint8_t encoded[1 + WORKLOAD_KEY_BYTES];
    const struct mk_bytes key = encode_key(encoded, put->key);

    mk_txn_if(t, surface, key, MK_TXN_KEY_VERSION, MK_TXN_LESS, UINT32_MAX);
    mk_txn_put(t, MK_TXN_THEN, surface, key, put->value, 0);
    mk_txn_get(t, MK_TXN_ELSE, surface, key, /* with_value= */ true);
    mk_txn_command_put(out, t, NULL);
    mk_txn_free(t);
}

static void (*encode)(struct mk_buf *out, const struct kv_put *put) = encode_put;

static void load_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    (void)outcome;
    workload_answered(&workload, (unsigned)(x - execs), status == 0 ? NULL : fault->text);
}

static bool load_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static struct mk_buf command;

    command.n = 0;
    encode(&command,
           &(struct kv_put){MK_BYTES(key, WORKLOAD_KEY_BYTES), MK_BYTES(value, value_bytes)});
    execs[slot].cb = load_answered_cb;
    return mk_execute(bonds[slot % n_bonds], &execs[slot], mk_buf_bytes(&command), step,
                      TIMEOUT_MS) == 0;
}

static void load_proven_cb(struct mk_proving *p, int status, struct mk_bytes proof,
                           const struct mk_fault *fault)
{
    (void)proof;
    workload_answered(&workload, (unsigned)(p - provings), status == 0 ? NULL : fault->text);
}

static bool load_read(unsigned slot, const char *key)
{
    const struct mk_bytes bytes = MK_BYTES(key, WORKLOAD_KEY_BYTES);
    struct mk_bond *bond = bonds[slot % n_bonds];

    provings[slot].cb = load_proven_cb;
    if (step == MK_STEP_CERTIFIED)
        return mk_collection_prove(bond, &provings[slot], kv_surfaces, bytes, 0, TIMEOUT_MS) == 0;
    return queries_ask(slot, bond, bytes, TIMEOUT_MS);
}

static bool load_range(unsigned slot, const char *prefix)
{
    uint8_t encoded[1 + WORKLOAD_KEY_BYTES];

    return pages_read(slot, bonds[slot % n_bonds],
                      encode_key(encoded, MK_BYTES(prefix, WORKLOAD_PREFIX_BYTES)), TIMEOUT_MS);
}

static void load_synced_cb(struct mk_map *m)
{
    (void)m;
    workload_answered(&workload, 0, NULL);
}

static void load_changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                            uint64_t version)
{
    (void)m, (void)key, (void)value, (void)version;
    workload_answered(&workload, 0, NULL);
}

static void load_ended_cb(struct mk_map *m, int status, const struct mk_fault *fault)
{
    (void)m, (void)status;
    workload_answered(&workload, 0, fault->text);
}

static bool load_watch(unsigned watcher)
{
    static const struct mk_map_cbs cbs = {load_synced_cb, load_changed_cb, load_ended_cb};

    return mk_map_open(bonds[watcher % n_bonds], &watchers[watcher], kv_surfaces, &cbs, NULL) == 0;
}

static void load_turn(unsigned ms)
{
    mk_loop_turn(loop, ms);
}

static void load_stop_cb(void *arg, int signo)
{
    (void)arg;
    (void)signo;
    workload.stopped = true;
}

static int load_bind(const struct kv_committee *c, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < n_clients; i++) {
        int rv = mk_network_open(loop, &nets[i], &(struct mk_network_options){0}, reterr);

        if (rv != 0)
            return rv;
    }
    for (unsigned i = 0; i < n_bonds; i++) {
        struct kv_group g;
        struct mk_reference ref;
        int rv;

        kv_group_init(&g, c, i % n_groups);
        ref = kv_reference(c, &g);
        rv = mk_bond_open(nets[i / n_groups], &bonds[i], &ref, reterr);
        if (rv != 0)
            return rv;
    }
    for (unsigned i = 0; i < n_bonds; i++) {
        int rv = mk_bond_wait(bonds[i], 30000, reterr);

        if (rv != 0)
            return rv;
    }
    return 0;
}

int main(int argc, char **argv)
{
    const char *collections = getenv("KV_COLLECTIONS");
    struct kv_committee c;
    struct mk_fault fault = {{0}};
    int status;

    if (argc > 8)
        n_groups = (unsigned)strtoul(argv[8], NULL, 10);
    n_clients = workload_clients();
    n_bonds = n_groups * n_clients;
    if (argc < 4 || n_groups == 0 || n_groups > KV_GROUPS_MAX / n_clients) {
        fprintf(stderr, "usage: kv_load MODE MEMBERS BASE_PORT ARGUMENT...\n");
        return 2;
    }
    workload = (struct workload){.write = load_write,
                                 .read = load_read,
                                 .range = load_range,
                                 .watch = load_watch,
                                 .turn = load_turn,
                                 .keys = (workload_keys() + n_groups - 1) / n_groups};
    surface = kv_surface();
    queries_init(&workload);
    pages_init(&workload, surface);
    if (collections != NULL) {
        encode = strcmp(collections, "transaction") == 0 ? encode_transaction : encode_write;
        workload.sequence = measure_ns(); /* runs share a committee, and must write new values */
    }
    kv_committee_init(&c, (unsigned)strtoul(argv[2], NULL, 10),
                      (unsigned)strtoul(argv[3], NULL, 10));
    if (strcmp(argv[1], "addresses") == 0) {
        for (unsigned i = 0; i < c.n; i++)
            printf("%s\n", c.addresses[i]);
        return 0;
    }
    step = getenv("KV_CERTIFIED") != NULL ? MK_STEP_CERTIFIED : MK_STEP_COMMITTED;
    if (mk_loop_open(&loop, NULL, &fault) != 0 || load_bind(&c, &fault) != 0) {
        fprintf(stderr, "kv_load: %s\n", fault.text);
        return 1;
    }
    if (strcmp(argv[1], "pace") == 0)
        mk_loop_on_signal(loop, load_stop_cb, NULL);
    status = workload_run(&workload, argv[1], argc - 4, argv + 4);
    for (unsigned i = 0; i < workload.watchers && watchers[i] != NULL; i++)
        mk_map_close(watchers[i]);
    for (unsigned i = 0; i < n_clients; i++)
        mk_network_close(nets[i]);
    pages_done();
    mk_loop_free(loop);
    return status;
}
