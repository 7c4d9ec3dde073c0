/* store_bed.c - see store_bed.h. */
#include "store_bed.h"

#include <mosaik/encryption.h>

#include <stdlib.h>

struct mk_id group_id(unsigned k)
{
    struct mk_id id = {.b = {(uint8_t)(k + 1), 7}};

    return id;
}

uint32_t segment_bytes;
uint8_t bed_key[32] = {7};

bool bed_encrypts(void)
{
    return getenv("MK_STORE_ENCRYPTED") != NULL; /* tidy: ok, the build runs each test both ways */
}

static void *node_boot(struct mk_env *e, unsigned i, void *arg)
{
    struct node *n = mk_alloc(sizeof *n);
    struct mk_store_options o = {.segment_bytes = segment_bytes};

    (void)i;
    (void)arg;
    n->env = e;
    if (bed_encrypts())
        mk_encrypt_files(e, bed_key);
    n->rv = mk_store_open(e, &n->store, &o, &n->fault);
    return n;
}

struct mk_snap_writer *unfinished;

static void node_destroy(void *state)
{
    struct node *n = state;

    if (unfinished != NULL)
        mk_snap_cancel(unfinished);
    unfinished = NULL;
    mk_store_close(n->store, NULL, NULL);
    mk_free(n);
}

static const struct world_program program = {node_boot, node_destroy};

struct node *boot(struct world *w)
{
    struct node *n;

    world_boot(w, 0, &program, NULL);
    n = world_state(w, 0);
    if (n->rv != 0)
        fail_msg("%s", n->fault.text);
    return n;
}

struct node *restart(struct world *w)
{
    struct node *n;

    world_restart(w, 0);
    n = world_state(w, 0);
    if (n->rv != 0)
        fail_msg("%s", n->fault.text);
    return n;
}

struct model model;

static uint32_t sum_of(const uint8_t *p, size_t n)
{
    uint32_t h = 2166136261u ^ (uint32_t)n;

    for (size_t i = 0; i < n; i++)
        h = (h ^ p[i]) * 16777619u;
    return h | 1;
}

static void model_apply(struct model_group *g, const struct op *o)
{
    switch (o->kind) {
    case OP_ENTRY:
        if (g->first > g->last)
            g->first = o->index;
        g->last = o->index;
        g->sums[o->index] = o->sum;
        break;
    case OP_TERM:
        g->term = o->index;
        g->vote = o->sum;
        break;
    case OP_FACT:
        g->fact[o->index] = o->sum;
        break;
    case OP_SNAPSHOT:
        g->snapshot = o->index;
        if (o->void_log || g->last < o->index || g->first > g->last) {
            g->first = o->index + 1;
            g->last = o->index;
        } else if (o->first > g->first) {
            g->first = o->first;
        }
        break;
    case OP_REMOVE:
        memset(g, 0, sizeof *g);
        g->first = 1;
        break;
    }
}

void model_begin(void)
{
    memset(model.now, 0, sizeof model.now);
    for (unsigned k = 0; k < GROUPS; k++)
        model.now[k].first = 1;
    memcpy(model.base, model.now, sizeof model.base);
    model.n = 0;
}

static int collect(void *arg, const struct mk_store_entry *e)
{
    struct model_group *g = arg;

    assert_true(e->index < 4096);
    assert_true(e->index == g->first || g->sums[e->index - 1] != 0);
    assert_int_equal(e->type, 1);
    g->sums[e->index] = sum_of(e->bytes.p, e->bytes.n);
    return 0;
}

void recovered(struct mk_store *s, unsigned k, struct model_group *ret)
{
    struct mk_id id = group_id(k);
    struct mk_store_group *g = mk_store_group(s, &id);
    struct mk_store_state st;
    struct mk_bytes v;
    char key[8];

    memset(ret, 0, sizeof *ret);
    mk_store_state(g, &st);
    ret->term = st.term;
    ret->vote = st.vote;
    ret->first = st.first_index;
    ret->last = st.last_index;
    ret->snapshot = st.snapshot_index;
    if (st.snapshot_index != 0)
        assert_int_equal(st.snapshot.n, st.snapshot_index % 100);
    assert_int_equal(mk_store_each_entry(g, collect, ret), 0);
    for (unsigned i = 0; i < 4; i++) {
        snprintf(key, sizeof key, "fact%u", i);
        if (mk_store_get(g, &v, key) == 0)
            ret->fact[i] = sum_of(v.p, v.n);
    }
    mk_store_forget(g);
}

bool same(const struct model_group *a, const struct model_group *b)
{
    bool empty = a->first > a->last && b->first > b->last;

    if (a->term != b->term || a->vote != b->vote || a->snapshot != b->snapshot ||
        memcmp(a->fact, b->fact, sizeof a->fact) != 0)
        return false;
    if (a->last != b->last && !(empty && a->snapshot == 0))
        return false;
    if (!empty && a->first != b->first)
        return false;
    for (uint64_t i = a->first; !empty && i <= a->last; i++)
        if (a->sums[i] != b->sums[i])
            return false;
    return true;
}

void say(unsigned k, const struct model_group *got, const struct model_group *at)
{
    print_error("group %u%s: term %d, vote %d, snapshot %d, entries %d..%d; the model: %d, %d, "
                "%d, %d..%d\n",
                k, same(got, at) ? "" : " (differs)", (int)got->term, (int)got->vote,
                (int)got->snapshot, (int)got->first, (int)got->last, (int)at->term, (int)at->vote,
                (int)at->snapshot, (int)at->first, (int)at->last);
}

void check_prefix(struct mk_store *s, uint64_t durable, uint64_t seed)
{
    static struct model_group got[GROUPS], at[GROUPS];
    size_t least = 0;

    for (unsigned k = 0; k < GROUPS; k++)
        recovered(s, k, &got[k]);
    memcpy(at, model.base, sizeof at);
    while (least < model.n && model.ops[least].lsn <= durable)
        model_apply(&at[model.ops[least].group], &model.ops[least]), least++;
    for (size_t n = least;; n++) {
        bool all = true;

        for (unsigned k = 0; k < GROUPS && all; k++)
            all = same(&got[k], &at[k]);
        if (all)
            break;
        if (n == model.n) {
            for (unsigned k = 0; k < GROUPS; k++)
                say(k, &got[k], &at[k]);
            fail_msg("seed %d: what was durable (%d of %d) is not there", (int)seed, (int)least,
                     (int)model.n);
        }
        model_apply(&at[model.ops[n].group], &model.ops[n]);
    }
    memcpy(model.base, at, sizeof at);
    memcpy(model.now, at, sizeof at);
    model.n = 0;
}

void put_entry(struct world *w, struct mk_store *s, unsigned k, uint64_t index, size_t bytes)
{
    struct mk_id id = group_id(k);
    struct op *o = &model.ops[model.n++];
    uint8_t *p = mk_alloc(bytes);
    struct mk_store_entry e = {.index = index, .term = 1, .type = 1, .bytes = MK_BYTES(p, bytes)};

    for (size_t i = 0; i < bytes; i++)
        p[i] = (uint8_t)world_workload(w, 256);
    *o = (struct op){.kind = OP_ENTRY, .group = k, .index = index, .sum = sum_of(p, bytes)};
    assert_int_equal(mk_store_append(mk_store_group(s, &id), &o->lsn, &e), 0);
    model_apply(&model.now[k], o);
    mk_free(p);
}

void put_term(struct world *w, struct mk_store *s, unsigned k)
{
    struct mk_id id = group_id(k);
    struct op *o = &model.ops[model.n++];

    *o = (struct op){.kind = OP_TERM,
                     .group = k,
                     .index = model.now[k].term + 1,
                     .sum = (uint32_t)world_workload(w, 5)};
    assert_int_equal(mk_store_set_term(mk_store_group(s, &id), &o->lsn, o->index, o->sum), 0);
    model_apply(&model.now[k], o);
}

void put_fact(struct world *w, struct mk_store *s, unsigned k)
{
    struct mk_id id = group_id(k);
    struct op *o = &model.ops[model.n++];
    uint8_t v[300];
    size_t n = (size_t)world_workload(w, sizeof v);
    char key[8];

    for (size_t i = 0; i < n; i++)
        v[i] = (uint8_t)world_workload(w, 256);
    *o = (struct op){.kind = OP_FACT, .group = k, .index = world_workload(w, 4)};
    o->sum = n == 0 ? 0 : sum_of(v, n);
    snprintf(key, sizeof key, "fact%u", (unsigned)o->index);
    assert_int_equal(mk_store_put(mk_store_group(s, &id), &o->lsn, key, MK_BYTES(v, n)), 0);
    model_apply(&model.now[k], o);
}

void put_snapshot(struct mk_store *s, unsigned k, uint64_t index, uint64_t first, bool void_log)
{
    static const uint8_t description[100];
    struct mk_id id = group_id(k);
    struct op *o = &model.ops[model.n++];

    *o = (struct op){
        .kind = OP_SNAPSHOT, .group = k, .index = index, .first = first, .void_log = void_log};
    assert_int_equal(mk_store_set_snapshot(mk_store_group(s, &id), &o->lsn, index,
                                           MK_BYTES(description, index % 100), first, void_log),
                     0);
    model_apply(&model.now[k], o);
}

void put_removal(struct mk_store *s, unsigned k)
{
    struct mk_id id = group_id(k);
    struct op *o = &model.ops[model.n++];

    *o = (struct op){.kind = OP_REMOVE, .group = k};
    assert_int_equal(mk_store_remove(mk_store_group(s, &id), &o->lsn), 0);
    model_apply(&model.now[k], o);
}

void settle(struct world *w)
{
    world_run(w, 200);
}

void write_some(struct world *w, struct node *n, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        put_entry(w, n->store, 0, model.now[0].last + 1, 200);
        put_term(w, n->store, 1);
        settle(w);
    }
}
