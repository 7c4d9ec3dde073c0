/* Random transactions, plain writes, leases and passing time, done to the machine of collections
 * and to a model of small arrays. They must agree on every answer and every key, while a twin of
 * the machine goes through a snapshot at each entry (log_bed.h). The model does not compute when a
 * lease ends; it checks that against true time. TXN_SEEDS asks for more seeds. */
#include "log_bed.h"
#include "prng.h"
#include "unit.h"

#include "collections/leases.h"

#include <stdlib.h>

#define KEYS 3u
#define LEASES 3u
#define STEPS 4u
#define LATE_MS 3000u

static const uint8_t numbers[] = {0, 1, 2};
#define NUMBER(n) MK_BYTES(&numbers[n], 1)

struct slot {
    bool present;
    uint8_t value;
    uint64_t version, lease;
};
struct table {
    struct slot slots[KEYS];
    uint64_t version, length; /* length: of the vec */
};
struct lease {
    uint64_t id, ttl_ms, renewed_ms;
    unsigned holder;
    bool alive;
};
enum verb { PUT, REMOVE, CLEAR, INSERT_NEW, GET };
struct step {
    enum verb verb;
    unsigned surface, key, value;
    const struct lease *lease;
};

static struct run {
    struct log_bed bed;
    struct prng prng;
    struct table tables[BED_SURFACES];
    struct lease leases[LEASES];
    uint64_t now_ms, logged_ms[3], outage_ended_ms;
} run;
static unsigned branches[2], refusals, expired_keys;

static unsigned below(unsigned n)
{
    return (unsigned)prng_below(&run.prng, n);
}

static struct mk_bytes key_of(unsigned surface, unsigned key)
{
    return surface == BED_CELL ? MK_BYTES(NULL, 0) : NUMBER(key);
}

/* --- the model -------------------------------------------------------------------------------- */

static uint64_t model_count(const struct table *t)
{
    return t->length + t->slots[0].present + t->slots[1].present + t->slots[2].present;
}

/* base: the table as of its last commit. */
static int model_step(struct table *t, struct table *base, const struct step *s)
{
    struct slot *k = &t->slots[s->key], *was = &base->slots[s->key];

    if (s->lease != NULL && !s->lease->alive)
        return MK_ENOTFOUND;
    if (s->verb == INSERT_NEW && k->present)
        return MK_EREFUSED;
    if (s->verb == CLEAR)
        *t = *base = (struct table){.version = base->version + (model_count(base) > 0)};
    else if (s->verb == REMOVE)
        *k = (struct slot){0};
    else if (s->surface == BED_STREAM)
        t->version++;
    else if (s->surface == BED_VEC)
        t->length++;
    else if (s->verb != GET)
        *k = (struct slot){true, (uint8_t)s->value,
                           was->present && was->value == s->value ? was->version : t->version + 1,
                           s->lease != NULL ? s->lease->id : 0};
    if (s->surface == BED_QUEUE && model_count(t) == KEYS) /* over its capacity */
        t->slots[0] = (struct slot){0};
    return 0;
}

static void model_commit(struct table *t, const struct table *base)
{
    bool changed = t->length != base->length;

    for (unsigned k = 0; k < KEYS; k++)
        changed = changed || t->slots[k].version != base->slots[k].version;
    t->version += changed;
}

static int model_steps(const struct step *steps, unsigned n, struct slot *ret_read)
{
    struct table next[BED_SURFACES], base[BED_SURFACES];

    memcpy(next, run.tables, sizeof next);
    memcpy(base, run.tables, sizeof base);
    for (const struct step *s = steps; s < steps + n; s++) {
        int rv = model_step(&next[s->surface], &base[s->surface], s);

        if (rv != 0)
            return rv;
        *ret_read++ = next[s->surface].slots[s->key];
    }
    for (unsigned i = 0; i < BED_SURFACES; i++)
        model_commit(&next[i], &base[i]);
    memcpy(run.tables, next, sizeof next);
    return 0;
}

/* The keys of leases that have ended go, in one commit a surface. Returns how many. */
static unsigned model_sweep(void)
{
    unsigned n = 0;

    for (struct table *t = run.tables; t < run.tables + BED_SURFACES; t++) {
        struct table base = *t;

        for (const struct lease *l = run.leases; l < run.leases + LEASES; l++)
            for (unsigned k = 0; k < KEYS; k++)
                if (!l->alive && l->id != 0 && t->slots[k].lease == l->id)
                    t->slots[k] = (struct slot){0};
        n += (unsigned)(model_count(&base) - model_count(t));
        model_commit(t, &base);
    }
    return n;
}

/* --- transactions ----------------------------------------------------------------------------- */

static struct step step_draw(void)
{
    static const enum verb verbs[] = {PUT, PUT, PUT, PUT, PUT, REMOVE, CLEAR, INSERT_NEW, GET, GET};
    struct step s = {.verb = verbs[below(10)]};
    const struct lease *l = &run.leases[below(LEASES)];

    s.surface = s.verb == INSERT_NEW ? BED_MAP
                                     : below(s.verb == PUT     ? BED_SURFACES
                                             : s.verb == CLEAR ? BED_STREAM
                                                               : BED_VEC);
    if (s.surface == BED_CELL && s.verb == REMOVE)
        s.verb = CLEAR;
    s.key = s.surface == BED_CELL ? 0 : below(KEYS);
    s.value = s.surface == BED_SET ? s.key : below(2);
    if (s.verb == PUT && s.surface < BED_VEC && l->id != 0 && below(6) < (l->alive ? 5u : 1u))
        s.lease = l;
    return s;
}

/* Lent until the next call. */
static const struct mk_op *step_op(const struct step *s)
{
    static struct mk_op_entry e;
    static struct mk_op_ranked r;
    static struct mk_op op;
    const struct mk_op puts[] = {{.tag = mk_op_Extend, .u.extend = {{&e, 1}}},
                                 {.tag = mk_op_Add, .u.add = {{&e.value, 1}}},
                                 {.tag = mk_op_Write, .u.write = {NUMBER(s->value)}},
                                 {.tag = mk_op_Enqueue, .u.enqueue = {{&r, 1}}},
                                 {.tag = mk_op_PushBack, .u.push_back = {{&e.value, 1}}},
                                 {.tag = mk_op_Append, .u.append = {{&e.value, 1}}}};
    const struct mk_op ops[] = {
        [PUT] = puts[s->surface],
        [REMOVE] = {.tag = mk_op_Remove, .u.remove = {{&e.key, 1}}},
        [CLEAR] = {.tag = mk_op_Clear},
        [INSERT_NEW] = {
            .tag = mk_op_Exchange,
            .u.exchange = {.key = NUMBER(s->key), .replacement = {true, NUMBER(s->value)}}}};

    e = (struct mk_op_entry){NUMBER(s->key), NUMBER(s->value)};
    r = (struct mk_op_ranked){s->key, e.key, e.value};
    op = ops[s->verb];
    return &op;
}

/* Adds one near the truth; returns whether it holds. */
static bool compare_draw(struct mk_txn *t)
{
    unsigned target = below(5), relation = below(6), value = below(2);
    bool whole = target == MK_TXN_SURFACE_VERSION || target == MK_TXN_SURFACE_COUNT;
    unsigned surface = below(whole ? BED_SURFACES : BED_VEC);
    unsigned key = surface == BED_CELL ? 0 : below(KEYS);
    const struct table *table = &run.tables[surface];
    const struct slot *k = &table->slots[key];
    uint64_t is = (uint64_t[]){k->version, k->lease, table->version, model_count(table), 0}[target];
    uint64_t n = is + below(3) - 1;

    if (target == MK_TXN_KEY_VALUE) {
        mk_txn_if_value(t, &log_bed_specs[surface], key_of(surface, key), relation < 3,
                        NUMBER(value));
        return k->present && (k->value == value) == (relation < 3);
    }
    mk_txn_if(t, &log_bed_specs[surface], whole ? MK_BYTES(NULL, 0) : key_of(surface, key), target,
              relation, n);
    return (bool[]){is == n, is != n, (is < n), is <= n, (is > n), is >= n}[relation];
}

static void assert_read(const struct mk_txn_step_result *r, const struct slot *k)
{
    assert_int_equal(r->version, k->version);
    assert_int_equal(r->lease, k->lease);
    assert_int_equal(r->value.some, k->present);
    assert_true(!k->present || mk_bytes_eq(r->value.v, NUMBER(k->value)));
}

static void do_transaction(void)
{
    struct table before[BED_SURFACES];
    struct mk_txn *t = mk_txn_new();
    struct step steps[2][STEPS];
    struct slot read[STEPS];
    unsigned n[2], branch = MK_TXN_THEN;
    int rv;

    for (unsigned i = below(3); i > 0; i--)
        branch = compare_draw(t) ? branch : MK_TXN_ELSE;
    for (unsigned b = 0; b < 2; b++) {
        n[b] = below(STEPS + 1);
        for (struct step *s = steps[b]; s < steps[b] + n[b]; s++) {
            *s = step_draw();
            if (s->verb == GET)
                mk_txn_get(t, b, &log_bed_specs[s->surface], key_of(s->surface, s->key), true);
            else
                mk_txn_write(t, b, &log_bed_specs[s->surface], step_op(s),
                             s->lease != NULL ? s->lease->id : 0);
        }
    }
    memcpy(before, run.tables, sizeof before);
    rv = log_bed_commit(&run.bed, t);
    assert_int_equal(rv, model_steps(steps[branch], n[branch], read));
    refusals += rv != 0;
    if (rv != 0)
        return;
    branches[branch]++;
    assert_int_equal(run.bed.result.succeeded, branch == MK_TXN_THEN);
    assert_int_equal(run.bed.result.steps.n, n[branch]);
    for (unsigned i = 0; i < n[branch]; i++) {
        const struct mk_txn_step_result *r = &run.bed.result.steps.v[i];
        const struct step *s = &steps[branch][i];

        if (s->verb == GET)
            assert_read(r, &read[i]);
        else
            assert_true(r->version == run.tables[s->surface].version &&
                        r->changed == (r->version > before[s->surface].version));
    }
}

static void do_write(void)
{
    struct step s = step_draw();
    struct slot read;

    s.lease = NULL;
    if (s.verb != GET)
        assert_int_equal(log_bed_write(&run.bed, s.surface, step_op(&s)),
                         model_steps(&s, 1, &read));
}

static void assert_all_keys(void)
{
    const struct mk_surfaces *surfaces = mk_state_surfaces(run.bed.s);
    const struct mk_view *queue = mk_surfaces_view(surfaces, BED_QUEUE);
    struct mk_txn *t = mk_txn_new();

    for (unsigned i = 0; i < BED_SURFACES; i++) {
        assert_int_equal(mk_surface_index(surfaces, i), run.tables[i].version);
        assert_int_equal(mk_map_count(surfaces, i), model_count(&run.tables[i]));
    }
    assert_int_equal(mk_order_count(&queue->places), mk_view_count(queue));
    for (unsigned i = 0; i < BED_VEC * KEYS; i++)
        mk_txn_get(t, MK_TXN_THEN, &log_bed_specs[i / KEYS], key_of(i / KEYS, i % KEYS), true);
    assert_int_equal(log_bed_commit(&run.bed, t), 0);
    for (unsigned i = 0; i < BED_VEC * KEYS; i++)
        assert_read(&run.bed.result.steps.v[i],
                    &run.tables[i / KEYS].slots[i / KEYS == BED_CELL ? 0 : i % KEYS]);
}

/* --- leases and time -------------------------------------------------------------------------- */

static void do_lease(void)
{
    struct lease *l = &run.leases[below(LEASES)];
    unsigned sender = below(2);

    if (!l->alive && below(4) > 0) {
        *l = (struct lease){0, 1000 + below(below(4) > 0 ? 2000 : 20000), run.now_ms, sender, true};
        assert_int_equal(log_bed_lease(&run.bed, sender, mk_request_Grant, l->ttl_ms), 0);
        l->id = run.bed.leases.v->info.id;
    } else if (below(5) > 0) {
        assert_int_equal(log_bed_lease(&run.bed, sender, mk_request_KeepAlive, l->id),
                         !l->alive             ? MK_ENOTFOUND
                         : sender != l->holder ? MK_EREFUSED
                                               : 0);
        l->renewed_ms = sender == l->holder ? run.now_ms : l->renewed_ms;
    } else {
        assert_int_equal(log_bed_lease(&run.bed, sender, mk_request_Revoke, l->id),
                         l->alive ? 0 : MK_ENOTFOUND);
        l->alive = false;
        model_sweep();
    }
}

static void member_logs_clock(unsigned member)
{
    log_bed_advance(&run.bed, member, run.logged_ms[member] = run.now_ms);
    assert_int_equal(log_bed_lease(&run.bed, 0, mk_request_List, 0), 0);
    for (struct lease *l = run.leases; l < run.leases + LEASES; l++) {
        bool listed = false;

        for (size_t i = 0; i < run.bed.leases.n; i++)
            listed = listed || run.bed.leases.v[i].info.id == l->id;
        assert_true(listed ? l->alive : !l->alive || run.now_ms >= l->renewed_ms + l->ttl_ms);
        l->alive = listed;
    }
    expired_keys += model_sweep();
}

/* Members act as group/core/time.c has it, and now and then one has a reader. */
static void do_time(void)
{
    if (below(20) == 0) {
        run.now_ms += 600000;
        if (mk_state_waits_for(run.bed.s) != UINT64_MAX) /* else the committee only rested */
            run.outage_ended_ms = run.now_ms;
    }
    for (unsigned n = below(200); n > 0; n--, run.now_ms += 10) {
        uint64_t wait = mk_state_waits_for(run.bed.s), logged = run.logged_ms[n % 3];

        if (run.now_ms >= logged + 1000 &&
            ((logged < wait && wait <= run.now_ms) || below(300) == 0))
            member_logs_clock(n % 3);
    }
    for (const struct lease *l = run.leases; l < run.leases + LEASES; l++) {
        uint64_t grace = l->ttl_ms > MK_LEASE_GRACE_MS ? l->ttl_ms : MK_LEASE_GRACE_MS;

        assert_true(!l->alive || run.now_ms <= l->renewed_ms + l->ttl_ms + LATE_MS ||
                    run.now_ms <= run.outage_ended_ms + grace + LATE_MS);
    }
}

static void test_the_machine_agrees_with_the_model(void **state)
{
    static void (*const actions[])(void) = {do_transaction, do_transaction, do_transaction,
                                            do_write,       do_lease,       do_time};
    const char *asked = getenv("TXN_SEEDS");
    int seeds = asked != NULL ? atoi(asked) : 3; /* tidy: ok, a developer's own number */

    (void)state;
    for (int seed = 1; seed <= seeds; seed++) {
        print_message("# seed %d\n", seed);
        run = (struct run){.prng = prng_of((uint64_t)seed, 0), .now_ms = 1700000000000};
        log_bed_open(&run.bed, 3, NULL);
        for (unsigned i = 0; i < 250; i++) {
            actions[below(6)]();
            assert_all_keys();
        }
        log_bed_close(&run.bed);
    }
    print_message("# then %u, else %u, refused %u; %u keys expired\n", branches[0], branches[1],
                  refusals, expired_keys);
    assert_true(branches[0] > 100 && branches[1] > 50 && refusals > 20 && expired_keys > 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_machine_agrees_with_the_model)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
