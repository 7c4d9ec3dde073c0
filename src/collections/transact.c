/* transact.c - check, compare, stage the steps of one branch, prepare all stages, commit them all.
 *
 * Whatever can refuse comes before the first commit. Both branches are checked for what is wrong in
 * any state, so that a mistake in the rare one shows the first time. */
#include "collections/transact.h"

#include "collections/shape.h"

/* --- checks ----------------------------------------------------------------------------------- */

static int transact_check_key(struct mk_stage *st, struct mk_bytes key)
{
    switch (st->s->spec->kind) {
    case MK_SURFACE_STREAM:
    case MK_SURFACE_VEC:
        return mk_stage_refuse(st, "it has no keys; compare its version instead");
    case MK_SURFACE_CELL:
    case MK_SURFACE_ONCE:
        return key.n == 0 ? 0 : mk_stage_refuse(st, "its one value has no key");
    case MK_SURFACE_MAP:
    case MK_SURFACE_ORDERED:
    case MK_SURFACE_QUEUE:
        return key.n <= MK_KEY_MAX ? 0 : mk_stage_refuse(st, "the key is over the limit");
    case MK_SURFACE_SET:
        break;
    }
    return 0;
}

static int transact_check_compare(struct mk_stage *st, const struct mk_txn_compare *c)
{
    unsigned last = c->target == MK_TXN_KEY_VALUE ? MK_TXN_NOT_EQUAL : MK_TXN_GREATER_EQUAL;

    if (c->target > MK_TXN_KEY_VALUE || c->relation > last)
        return mk_stage_refuse(st, "there is no such comparison");
    if (c->target != MK_TXN_SURFACE_VERSION && c->target != MK_TXN_SURFACE_COUNT)
        return transact_check_key(st, c->key);
    return c->key.n == 0 ? 0 : mk_stage_refuse(st, "a comparison of the whole surface has no key");
}

static int transact_check_step(struct mk_stage *st, const struct mk_txn_step *step)
{
    enum mk_surface_kind kind = st->s->spec->kind;

    if (step->tag == mk_txn_step_Get)
        return transact_check_key(st, step->u.get.key);
    /* A vec gives its elements other keys when it needs room, and a once stays. */
    if (step->u.write.lease != 0 &&
        (kind == MK_SURFACE_VEC || kind == MK_SURFACE_ONCE || kind == MK_SURFACE_STREAM))
        return mk_stage_refuse(st, "only entries of a map, set, cell or queue can have a lease");
    return mk_shape_check(st->s, &step->u.write.op, st->fault);
}

static unsigned transact_surface_of(const struct mk_txn_step *step)
{
    return step->tag == mk_txn_step_Get ? step->u.get.surface : step->u.write.surface;
}

static int transact_unlisted(const struct mk_transact *x)
{
    return mk_fault(x->fault, MK_EREFUSED, "the transaction uses a surface that it does not list");
}

static int transact_check(const struct mk_transact *x, const struct mk_txn_request *r)
{
    int rv = 0;

    for (size_t i = 0; i < r->compares.n && rv == 0; i++) {
        const struct mk_txn_compare *c = &r->compares.v[i];

        if (c->surface >= r->surfaces.n)
            return transact_unlisted(x);
        rv = transact_check_compare(&x->stages[c->surface], c);
    }
    for (size_t i = 0; i < r->then.n + r->otherwise.n && rv == 0; i++) {
        const struct mk_txn_step *step =
            i < r->then.n ? &r->then.v[i] : &r->otherwise.v[i - r->then.n];

        if (transact_surface_of(step) >= r->surfaces.n)
            return transact_unlisted(x);
        rv = transact_check_step(&x->stages[transact_surface_of(step)], step);
    }
    return rv;
}

/* --- reading ---------------------------------------------------------------------------------- */

static unsigned transact_number(const struct mk_transact *x, const struct mk_stage *st)
{
    return (unsigned)(st->s - x->surfaces->v);
}

/* A key as the steps so far have left it; the value is lent until the next one. */
static struct mk_txn_step_result transact_read(const struct mk_transact *x,
                                               const struct mk_stage *st, struct mk_bytes key)
{
    struct mk_txn_step_result read = {.version = 0};
    const struct mk_touched *touched;
    struct mk_id element, path;
    struct mk_trie_entry e;

    if (st->s->spec->kind == MK_SURFACE_SET)
        key = mk_element_key(&element, key);
    path = mk_hash(key);
    if (!mk_trie_find(&st->s->map, &path, key, &e))
        return read;
    if (st->s->spec->kind == MK_SURFACE_QUEUE)
        mk_ranked_read(e.value, &e.value);
    touched = mk_stage_find(st, key);
    read.version = mk_key_version(e.version, st->s->versions_from);
    read.lease =
        touched != NULL ? touched->lease : mk_leases_of(x->leases, transact_number(x, st), key);
    read.value = (struct mk_opt_op_value){.some = true, .v = e.value};
    return read;
}

static bool transact_relates(uint64_t is, const struct mk_txn_compare *c)
{
    switch ((enum mk_txn_relation)c->relation) {
    case MK_TXN_EQUAL:
        return is == c->number;
    case MK_TXN_NOT_EQUAL:
        return is != c->number;
    case MK_TXN_LESS:
        return is < c->number;
    case MK_TXN_LESS_EQUAL:
        return is <= c->number;
    case MK_TXN_GREATER:
        return is > c->number;
    case MK_TXN_GREATER_EQUAL:
        return is >= c->number;
    }
    return false;
}

static bool transact_holds(const struct mk_transact *x, const struct mk_txn_compare *c)
{
    const struct mk_stage *st = &x->stages[c->surface];
    struct mk_txn_step_result key;

    if (c->target == MK_TXN_SURFACE_VERSION)
        return transact_relates(st->s->index, c);
    if (c->target == MK_TXN_SURFACE_COUNT)
        return transact_relates(st->s->map.count, c);
    key = transact_read(x, st, c->key);
    if (c->target == MK_TXN_KEY_VALUE)
        return key.value.some &&
               mk_bytes_eq(key.value.v, c->value) == (c->relation == MK_TXN_EQUAL);
    return transact_relates(c->target == MK_TXN_KEY_LEASE ? key.lease : key.version, c);
}

/* --- steps ------------------------------------------------------------------------------------ */

static int transact_too_long(const struct mk_transact *x)
{
    return mk_fault(
        x->fault, MK_EREFUSED,
        "the transaction reads over %u KiB; get versions without values, and look those up",
        MK_ANSWER_MAX >> 10);
}

static int transact_get(const struct mk_transact *x, const struct mk_txn_get_step *g,
                        struct mk_txn_step_result *ret, size_t *bytes)
{
    struct mk_stage *st = &x->stages[g->surface];

    *ret = transact_read(x, st, g->key);
    ret->value.some = ret->value.some && g->with_value;
    if (!ret->value.some)
        return 0;
    *bytes += ret->value.v.n;
    if (*bytes > MK_ANSWER_MAX)
        return transact_too_long(x);
    ret->value.v = mk_stage_keep(st, ret->value.v);
    return 0;
}

static int transact_write(const struct mk_transact *x, const struct mk_txn_write_step *w)
{
    struct mk_stage *st = &x->stages[w->surface];
    int rv;

    if (w->lease != 0 && mk_leases_find(x->leases, w->lease) == NULL)
        return mk_leases_missing(w->lease, x->fault);
    st->lease = w->lease;
    rv = mk_shape_stage(st, &w->op);
    /* Removing a range stops at this limit; here the commit might still be below it. */
    return rv == 0 && st->n > MK_MAP_CHANGES_MAX ? mk_stage_refuse(st, MK_STAGE_TOO_MANY) : rv;
}

/* Everything up to the commits. */
static int transact_prepare(const struct mk_transact *x, const struct mk_txn_request *r,
                            bool succeeded, struct mk_buf *answer)
{
    const struct mk_txn_steps *steps = succeeded ? &r->then : &r->otherwise;
    struct mk_txn_step_result *results = mk_arena_take(x->arena, steps->n * sizeof *results);
    size_t bytes = 0;
    int rv = 0;

    for (size_t i = 0; i < steps->n && rv == 0; i++)
        rv = steps->v[i].tag == mk_txn_step_Get
                 ? transact_get(x, &steps->v[i].u.get, &results[i], &bytes)
                 : transact_write(x, &steps->v[i].u.write);
    for (size_t i = 0; i < r->surfaces.n && rv == 0; i++)
        rv = mk_stage_prepare(&x->stages[i]);
    if (rv == 0)
        rv = mk_leases_fit(x->leases, x->surfaces, x->stages, r->surfaces.n, x->quota, x->fault);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < steps->n; i++) {
        const struct mk_stage *st = &x->stages[transact_surface_of(&steps->v[i])];

        if (steps->v[i].tag == mk_txn_step_Write) {
            results[i].version = st->s->index + mk_stage_commits(st);
            results[i].changed = results[i].version > st->s->index;
        }
    }
    mk_encode(answer, &mk_txn_result_type, &(struct mk_txn_result){succeeded, {results, steps->n}});
    return answer->n > MK_ANSWER_MAX ? transact_too_long(x) : 0;
}

int mk_transact(const struct mk_transact *x, const struct mk_txn_request *r, struct mk_buf *answer,
                uint64_t *ret_changed)
{
    bool succeeded = true;
    int rv = transact_check(x, r);

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < r->compares.n && succeeded; i++)
        succeeded = transact_holds(x, &r->compares.v[i]);
    rv = transact_prepare(x, r, succeeded, answer);
    *ret_changed = 0;
    for (size_t i = 0; i < r->surfaces.n; i++) {
        struct mk_stage *st = &x->stages[i];

        if (rv == 0) {
            *ret_changed |= (uint64_t)(mk_stage_commits(st) > 0) << transact_number(x, st);
            mk_stage_commit(st);
            mk_leases_follow(x->leases, transact_number(x, st), st);
        } else {
            mk_stage_undo(st);
        }
        mk_stage_done(st);
    }
    return rv;
}
