/* transaction.c - building a transaction: the four lists of a TxnRequest, each encoded as it grows,
 * so that nothing of the caller's but the specs has to stay. */
#include "node/request.h"

enum { TXN_SURFACES, TXN_COMPARES, TXN_THEN, TXN_ELSE, TXN_LISTS };

struct txn_list {
    struct mk_buf items;
    size_t n;
};

struct mk_txn {
    struct txn_list lists[TXN_LISTS];
    struct mk_buf surfaces; /* a struct txn_surface for each item of lists[TXN_SURFACES] */
    int error;              /* the first mistake */
    struct mk_fault why;
};

struct txn_surface {
    const struct mk_surface_spec *spec;
    struct mk_id id;
};

struct mk_txn *mk_txn_new(void)
{
    return mk_alloc(sizeof(struct mk_txn));
}

void mk_txn_free(struct mk_txn *t)
{
    if (t == NULL)
        return;
    for (unsigned i = 0; i < TXN_LISTS; i++)
        mk_buf_done(&t->lists[i].items);
    mk_buf_done(&t->surfaces);
    mk_free(t);
}

static void txn_add(struct mk_txn *t, unsigned list, const void *item)
{
    static const char *const names[] = {"surfaces", "comparisons", "steps in `then`",
                                        "steps in `else`"};
    const struct mk_type *seq = mk_txn_request_type.fields[list].type;
    struct txn_list *l = &t->lists[list];

    if (t->error == 0 && l->n == seq->limit)
        t->error = mk_fault(&t->why, MK_ELIMIT, "a transaction has at most %zu %s", seq->limit,
                            names[list]);
    if (t->error == 0)
        t->error = mk_validate(seq->inner, item, &t->why);
    if (t->error != 0)
        return;
    mk_encode(&l->items, seq->inner, item);
    l->n++;
}

/* Its place in the list. An id costs two hashes, so the address is tried first. */
static uint8_t txn_surface(struct mk_txn *t, const struct mk_surface_spec *spec)
{
    const struct txn_surface *v = (const void *)t->surfaces.p;
    uint8_t n = (uint8_t)t->lists[TXN_SURFACES].n;
    struct txn_surface s = {.spec = spec};

    for (uint8_t i = 0; i < n; i++)
        if (v[i].spec == spec)
            return i;
    s.id = mk_surface_id(spec, &MK_ZERO_ID);
    for (uint8_t i = 0; i < n; i++)
        if (mk_id_eq(&v[i].id, &s.id))
            return i;
    mk_buf_put(&t->surfaces, &s, sizeof s);
    txn_add(t, TXN_SURFACES, &(struct mk_txn_surface){mk_str_of(spec->name), s.id});
    return n;
}

/* --- comparisons ------------------------------------------------------------------------------ */

void mk_txn_if(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key,
               enum mk_txn_target target, enum mk_txn_relation relation, uint64_t number)
{
    struct mk_txn_compare c = {.surface = txn_surface(t, spec),
                               .target = (uint8_t)target,
                               .relation = (uint8_t)relation,
                               .key = key,
                               .number = number};

    txn_add(t, TXN_COMPARES, &c);
}

void mk_txn_if_value(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key,
                     bool equal, struct mk_bytes value)
{
    struct mk_txn_compare c = {.surface = txn_surface(t, spec),
                               .target = MK_TXN_KEY_VALUE,
                               .relation = equal ? MK_TXN_EQUAL : MK_TXN_NOT_EQUAL,
                               .key = key,
                               .value = value};

    txn_add(t, TXN_COMPARES, &c);
}

void mk_txn_if_absent(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key)
{
    mk_txn_if(t, spec, key, MK_TXN_KEY_VERSION, MK_TXN_EQUAL, 0);
}

/* --- steps ------------------------------------------------------------------------------------ */

static unsigned txn_list_of(bool then)
{
    return then ? TXN_THEN : TXN_ELSE;
}

void mk_txn_write(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                  const struct mk_op *op, uint64_t lease)
{
    struct mk_txn_step step = {.tag = mk_txn_step_Write,
                               .u.write = {txn_surface(t, spec), *op, lease}};

    if (t->error == 0 && !mk_op_fits(spec->kind, op))
        t->error = mk_fault(&t->why, MK_EINVALID, "%s: a %s has no such operation", spec->name,
                            mk_surface_kind_name(spec->kind));
    txn_add(t, txn_list_of(branch == MK_TXN_THEN), &step);
}

void mk_txn_put(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                struct mk_bytes key, struct mk_bytes value, uint64_t lease)
{
    struct mk_op_entry entry = {key, value};
    struct mk_op op = {.tag = mk_op_Extend, .u.extend = {{&entry, 1}}};

    if (spec->kind == MK_SURFACE_CELL)
        op = (struct mk_op){.tag = mk_op_Write, .u.write = {value}};
    mk_txn_write(t, branch, spec, &op, lease);
}

void mk_txn_remove(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                   struct mk_bytes key)
{
    struct mk_op op = {.tag = spec->kind == MK_SURFACE_CELL ? mk_op_Clear : mk_op_Remove,
                       .u.remove = {{&key, 1}}};

    mk_txn_write(t, branch, spec, &op, 0);
}

void mk_txn_get(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                struct mk_bytes key, bool with_value)
{
    struct mk_txn_step step = {.tag = mk_txn_step_Get,
                               .u.get = {txn_surface(t, spec), key, with_value}};

    txn_add(t, txn_list_of(branch == MK_TXN_THEN), &step);
}

/* --- sending ---------------------------------------------------------------------------------- */

int mk_txn_command_put(struct mk_buf *out, const struct mk_txn *t, struct mk_fault *reterr)
{
    size_t start = out->n, n;

    if (t->error != 0)
        return mk_fault_from(reterr, t->error, &t->why, "%s", t->why.text);
    mk_buf_put_u8(out, MK_REQUEST_PREFIX);
    mk_put_varint(out, mk_request_Transaction);
    for (unsigned i = 0; i < TXN_LISTS; i++) {
        mk_put_varint(out, t->lists[i].n);
        mk_buf_put(out, t->lists[i].items.p, t->lists[i].items.n);
    }
    n = out->n - start;
    if (n <= MK_COMMAND_MAX)
        return 0;
    out->n = start;
    return mk_fault(reterr, MK_ELIMIT, "the transaction has %zu bytes; the limit is %u", n,
                    MK_COMMAND_MAX);
}

int mk_txn_commit_wait(struct mk_bond *b, const struct mk_txn *t, enum mk_step step,
                       uint32_t timeout_ms, struct mk_txn_result *ret, struct mk_arena *arena,
                       struct mk_fault *reterr)
{
    struct mk_buf command = {0};
    struct mk_txn_result result;
    int rv = mk_txn_command_put(&command, t, reterr);

    if (rv == 0)
        rv = mk_request_wait(b, mk_buf_bytes(&command), step, timeout_ms, &mk_txn_result_type,
                             &result, arena, reterr);
    mk_buf_done(&command);
    if (rv != 0)
        return rv;
    if (result.steps.n != t->lists[txn_list_of(result.succeeded)].n ||
        (!result.succeeded && t->lists[TXN_COMPARES].n == 0))
        return mk_fault(reterr, MK_EMALFORMED, "the answer does not fit the transaction");
    *ret = result;
    return 0;
}
