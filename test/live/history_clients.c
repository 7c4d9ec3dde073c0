/* history_clients.c - clients of a real committee, who write down what they do as EDN, for
 * `coalition check history --model kv` and Porcupine.
 *
 *     history_clients MEMBERS BASE_PORT CLIENTS KEYS SEED [PAUSE_MS [leases] [registers]]
 *                                                              until end of standard input
 *
 * Each client has a key, links and sessions of its own and does one operation at a time.
 * The first also reads the map, as the committee's time moves only for a reader. All run in one
 * loop, so the lines stand in the order in which things happened. A write
 * whose outcome is not known ends as :info, and its client goes on under a new number.
 * With `leases` reads ask for no more than a leader's lease gives, and every second client only
 * reads: no write of its own ever leads it away from a leader that was.
 * With KV_TRUST writes are certified, and every second client relies on no single member for a
 * read: it sends a barrier, and reads its verified copy of the map once that has caught up.
 *
 * With `registers` the members run the machine of registers.h. Half of the writes then have a key
 * in each map, and clients also read a group of keys by a :query or a :transaction. Only Porcupine
 * reads such a history: :key and :value may be vectors, and a transaction has the line :begun. */
#include "history_clients.h"

#include "bench/kv.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <poll.h>

uint64_t history_now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

void history_abort(const char *why)
{
    fprintf(stderr, "history_clients: %s\n", why);
    exit(1);
}

void history_record(const struct client *x, const char *type)
{
    static const char *const names[] = {"get", "put", "query", "transaction"};
    const struct operation *op = &x->op;
    const char *first = op->n > 1 ? "[" : "", *last = op->n > 1 ? "]" : "";

    printf("{:process %u, :type :%s, :f :%s, :key ", x->process, type, names[op->kind]);
    for (unsigned i = 0; i < op->n; i++)
        printf("%s\"%u\"", i == 0 ? first : " ", op->keys[i]);
    printf("%s, :value ", last);
    if (op->kind != KIND_PUT && strcmp(type, "ok") != 0) {
        printf("nil}\n");
        return;
    }
    for (unsigned i = 0; i < op->n; i++) /* that precision prints nothing for 0 */
        printf("%s\"%.0" PRIu64 "\"", i == 0 ? first : " ", op->values[i]);
    printf("%s}\n", last);
}

void history_take_values(struct client *x, unsigned first, unsigned n, struct mk_bytes pc)
{
    struct mk_reader in = {pc.p, pc.n};

    for (unsigned i = first; i < first + n; i++)
        x->op.values[i] = mk_read_varint(&in);
    if (in.failed || in.n > 0)
        history_abort("an answer is malformed");
}

void history_finish(struct client *x, int status)
{
    x->busy = x->awaits_copy = false;
    if (status == 0) {
        x->all->answered++;
        history_record(x, "ok");
    } else if (x->op.kind != KIND_PUT) {
        history_record(x, "fail");
    } else {
        history_record(x, "info");
        x->process = x->all->next_process++;
    }
}

static void finish_read(struct client *x, int status, struct mk_bytes values)
{
    if (status == 0)
        history_take_values(x, 0, x->op.n, values);
    history_finish(x, status == MK_ENOTFOUND && x->op.kind == KIND_GET ? 0 : status);
}

static void done(struct mk_exec *exec, int status, const struct mk_outcome *outcome,
                 const struct mk_fault *fault)
{
    struct client *x = mk_container_of(exec, struct client, x);

    (void)fault;
    if (x->op.kind == KIND_PUT) {
        history_finish(x, status);
    } else if (status == 0 && x->verifies) {
        x->version = outcome->commits.v[0].index;
        x->deadline_ms = history_now_ms() + PATIENCE_MS;
        x->awaits_copy = true;
    } else {
        finish_read(x, status, status == 0 ? outcome->answer : (struct mk_bytes){0});
    }
}

static void queried(struct mk_querying *q, int status, const struct mk_query_result *result,
                    const struct mk_fault *fault)
{
    struct client *x = mk_container_of(q, struct client, querying);

    (void)fault;
    if (status == 0 && result->vouched != MK_VOUCHED_CERTIFIED &&
        result->vouched != MK_VOUCHED_TRUSTED)
        history_abort(mk_vouched_reason(result->vouched));
    finish_read(x, status, result->answer);
}

static unsigned map_of(const struct client *x)
{
    return x->all->registers ? registers_map_of(x->op.keys[0]) : 0;
}

static void read_copy(struct client *x)
{
    const struct mk_map *map = x->maps[map_of(x)];
    struct mk_bytes value = {0};
    int status = MK_ETIMEDOUT;

    if (mk_map_synced(map) && mk_map_version(map) >= x->version)
        status = mk_map_read(map, MK_BYTES(x->op.keys, 1), &value);
    else if (history_now_ms() < x->deadline_ms)
        return;
    finish_read(x, status, value);
}

static enum kind choose_kind(struct client *x)
{
    static const enum kind mix[] = {KIND_GET, KIND_PUT,   KIND_GET,        KIND_PUT,
                                    KIND_PUT, KIND_QUERY, KIND_TRANSACTION};
    struct recorder *r = x->all;
    const enum kind kind = mix[prng_below(&r->prng, r->registers ? MK_COUNT(mix) : 2)];

    return kind == KIND_PUT && r->leases && x->reads ? KIND_GET : kind;
}

static void choose(struct client *x)
{
    struct recorder *r = x->all;
    struct operation *op = &x->op;
    const uint8_t key = (uint8_t)prng_below(&r->prng, r->keys);

    *op = (struct operation){.kind = choose_kind(x), .n = 1, .keys = {key}};
    switch (op->kind) {
    case KIND_GET:
        break;
    case KIND_PUT:
        op->values[0] = op->values[1] = ++r->values;
        if (r->registers && prng_one_in(&r->prng, 2)) /* of the same group, in the other map */
            op->keys[op->n++] = (uint8_t)(key ^ (prng_one_in(&r->prng, 2) ? 1u : 3u));
        break;
    case KIND_QUERY:
        for (op->n = 0; op->n < GROUP_KEYS; op->n++)
            op->keys[op->n] = (uint8_t)(key - key % GROUP_KEYS + op->n);
        break;
    case KIND_TRANSACTION:
        history_plan_transaction(x, key);
        break;
    }
}

static int put(struct client *x, struct mk_bytes keys)
{
    struct mk_arena arena = {0};
    const struct kv_put command = {keys, mk_encode_in(&arena, &mk_u64_type, &x->op.values[0])};
    const int rv = mk_execute(x->bond, &x->x, mk_encode_in(&arena, &kv_put_type, &command),
                              MK_STEP_RELIABLE, PATIENCE_MS);

    mk_arena_done(&arena);
    return rv;
}

static int query(struct client *x, struct mk_bytes keys)
{
    static const struct mk_query_request ways[] = {
        {.mode = MK_QUERY_BY_TRUST},
        {.mode = MK_QUERY_CERTIFIED},
        {.mode = MK_QUERY_CERTIFIED, .with_proof = true}};
    struct mk_query_request request = ways[prng_below(&x->all->prng, MK_COUNT(ways))];

    request.query = keys;
    request.timeout_ms = PATIENCE_MS;
    return mk_query_ask(x->bond, &x->querying, &request);
}

static int start(struct client *x)
{
    const struct recorder *r = x->all;
    const struct mk_bytes keys = MK_BYTES(x->op.keys, x->op.n);

    switch (x->op.kind) {
    case KIND_PUT:
        return put(x, keys);
    case KIND_QUERY:
        return query(x, keys);
    case KIND_TRANSACTION:
        return history_begin_transaction(x);
    case KIND_GET:
        break;
    }
    if (x->verifies)
        return mk_barrier(x->bond, &x->x, &r->surfaces[map_of(x)], PATIENCE_MS);
    return mk_query(x->bond, &x->x, keys, r->leases ? MK_READ_LEASE : MK_READ_LINEAR, PATIENCE_MS);
}

static void begin(struct client *x)
{
    int rv;

    x->next_ms = history_now_ms() + x->all->pause_ms;
    x->x.cb = done;
    x->querying.cb = queried;
    x->busy = true;
    choose(x);
    history_record(x, "invoke");
    rv = start(x);
    if (rv != 0)
        history_abort(mk_strerror(rv));
}

static int open_client(struct recorder *r, unsigned i, const struct kv_committee *c)
{
    struct client *x = &r->v[i];
    struct mk_fault fault = {{0}};
    struct mk_reference ref;
    struct kv_group group;

    kv_group_init(&group, c, 0);
    ref = kv_reference(c, &group);
    x->all = r;
    x->reads = i % 2 == 1;
    x->verifies = i % 2 == 0 && group.trust.rule != MK_TRUST_ALL;
    x->process = r->next_process++;
    if (mk_network_open(r->loop, &x->net, &(struct mk_network_options){0}, &fault) == 0 &&
        mk_bond_open(x->net, &x->bond, &ref, &fault) == 0 &&
        mk_bond_wait(x->bond, 30000, &fault) == 0)
        return 0;
    fprintf(stderr, "history_clients: %s\n", fault.text);
    return 1;
}

static bool told_to_end(void)
{
    struct pollfd p = {.fd = 0, .events = POLLIN};
    char byte;

    return poll(&p, 1, 0) > 0 && read(0, &byte, 1) <= 0;
}

static bool busy(const struct recorder *r)
{
    for (unsigned i = 0; i < r->n; i++)
        if (r->v[i].busy)
            return true;
    return false;
}

/* All of it digits; 0 otherwise. */
static uint64_t number(const char *text)
{
    uint64_t v = 0;

    for (; *text >= '0' && *text <= '9' && v < UINT32_MAX; text++)
        v = v * 10 + (uint64_t)(*text - '0');
    return *text == 0 ? v : 0;
}

int main(int argc, char **argv)
{
    static struct recorder r;
    struct kv_committee c;
    struct mk_fault fault = {{0}};
    bool end = false;

    if (argc < 6)
        return 2;
    kv_committee_init(&c, (unsigned)number(argv[1]), (unsigned)number(argv[2]));
    r.n = (unsigned)number(argv[3]);
    r.keys = (unsigned)number(argv[4]);
    r.prng = prng_of(number(argv[5]), 1);
    r.pause_ms = argc > 6 ? number(argv[6]) : 0;
    for (int i = 7; i < argc; i++) {
        r.leases |= strcmp(argv[i], "leases") == 0;
        r.registers |= strcmp(argv[i], "registers") == 0;
    }
    r.surfaces = r.registers ? registers_surfaces : kv_surfaces;
    r.n_surfaces = r.registers ? MK_COUNT(registers_surfaces) : MK_COUNT(kv_surfaces);
    if (r.n == 0 || r.n > CLIENTS_MAX || r.keys > UINT8_MAX + 1 ||
        mk_loop_open(&r.loop, NULL, &fault) != 0)
        return 2;
    for (unsigned i = 0; i < r.n; i++)
        if (open_client(&r, i, &c) != 0)
            return 1;
    for (unsigned i = 0; i < r.n; i++)
        for (unsigned k = 0; k < r.n_surfaces && (i == 0 || r.v[i].verifies); k++)
            if (mk_map_open(r.v[i].bond, &r.v[i].maps[k], &r.surfaces[k], NULL, NULL) != 0)
                return 1;
    while (!end || busy(&r)) {
        end = end || told_to_end();
        for (unsigned i = 0; i < r.n && !end; i++)
            if (!r.v[i].busy && history_now_ms() >= r.v[i].next_ms &&
                prng_below(&r.prng, 4) == 0) /* not all at once */
                begin(&r.v[i]);
        mk_loop_turn(r.loop, 2);
        for (unsigned i = 0; i < r.n; i++) {
            if (r.v[i].awaits_copy)
                read_copy(&r.v[i]);
            history_continue_transaction(&r.v[i]);
        }
        fflush(stdout);
    }
    fprintf(stderr, "answered=%" PRIu64 "\n", r.answered);
    for (unsigned i = 0; i < r.n; i++) {
        for (unsigned k = 0; k < r.n_surfaces && r.v[i].maps[k] != NULL; k++)
            mk_map_close(r.v[i].maps[k]);
        mk_network_close(r.v[i].net);
    }
    mk_loop_free(r.loop);
    return 0;
}
