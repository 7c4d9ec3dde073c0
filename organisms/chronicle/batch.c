/* batch.c - an author's side of batch.h. envelope.c has the format, and machine.c the rules. */
#include "chronicle/envelope.h"
#include "chronicle/log.h"
#include "typed.h"

#include <mosaik/refusal.h>

#define BATCH_HEAD_MAX 128u /* bytes of an AppendBatch besides its items */

int chronicle_item_check(const struct chronicle_item *item, struct mk_fault *reterr)
{
    if (item->kind.tag != chronicle_kind_Other || chronicle_payload_type_of(&item->kind) != NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "kind: a batch holds only other:TAG without a type; append this one alone");
    if (item->payload.n > CHRONICLE_ITEM_MAX)
        return mk_fault(
            reterr, MK_ELIMIT,
            "payload: it has %zu bytes, and the limit in a batch is %u; append it alone",
            item->payload.n, CHRONICLE_ITEM_MAX);
    return 0;
}

size_t chronicle_batch_fit(const struct chronicle_item *items, size_t n)
{
    size_t fit = 0;

    for (size_t bytes = BATCH_HEAD_MAX; fit < mk_min(n, CHRONICLE_BATCH_MAX); fit++) {
        bytes += mk_encoded_len(&chronicle_item_type, &items[fit]);
        if (bytes > MK_COMMAND_MAX)
            break;
    }
    return fit;
}

struct chronicle_command chronicle_batch_command(const struct chronicle_item *items, size_t n,
                                                 uint64_t size, const struct mk_id *module,
                                                 const struct mk_key *key)
{
    struct chronicle_command c = {chronicle_command_AppendBatch,
                                  .u.append_batch = {.size = size, .items = {items, n}}};
    struct chronicle_tree tree;

    if (n == 0 || n > CHRONICLE_BATCH_MAX)
        return c; /* no machine takes it */
    chronicle_tree_build(&tree, c.u.append_batch.items);
    chronicle_batch_sign(&c.u.append_batch, &tree, module, key);
    return c;
}

static int batch_check(const struct chronicle_item *items, size_t n, struct mk_fault *reterr)
{
    int rv = n > 0 ? 0 : mk_fault(reterr, MK_EINVALID, "a batch needs an entry");

    for (size_t i = 0; i < n && rv == 0; i++)
        rv = chronicle_item_check(&items[i], reterr);
    if (rv == 0 && chronicle_batch_fit(items, n) < n)
        rv = mk_fault(reterr, MK_ELIMIT,
                      "a batch holds %u entries and %u KiB; send the first %zu of these %zu alone",
                      CHRONICLE_BATCH_MAX, MK_COMMAND_MAX >> 10, chronicle_batch_fit(items, n), n);
    return rv;
}

int chronicle_append_batch_wait(struct mk_bond *b, uint64_t *ret_seq,
                                const struct chronicle_item *items, size_t n,
                                const struct mk_id *module, const struct mk_key *key,
                                uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct chronicle_command command;
    const struct typed_call call = {&chronicle_command_type, &command, &mk_u64_type, ret_seq};
    struct mk_fault own = {{0}}, *why = reterr != NULL ? reterr : &own;
    struct mk_arena a = {0};
    struct mk_bytes size;
    int rv = batch_check(items, n, why);

    if (rv != 0)
        return rv;
    command = chronicle_batch_command(items, n, 0, module, key);
    rv = coa_typed_execute(b, call, timeout_ms, why);
    if (rv != MK_EREFUSED || !mk_fault_is(why, CHRONICLE_RULE_REPLAY))
        return rv;
    rv = chronicle_size_wait(b, &size, timeout_ms, &a, why);
    if (rv == 0) {
        command = chronicle_batch_command(items, n, chronicle_size_parse(size), module, key);
        rv = coa_typed_execute(b, call, timeout_ms, why);
    }
    mk_arena_done(&a);
    return rv;
}

void chronicle_entry_print_unbatched(struct mk_buf *out, const struct chronicle_entry *e,
                                     const struct mk_id *module, const struct coa_coalition_file *f,
                                     bool json)
{
    struct chronicle_entry shown = *e;
    bool batched = chronicle_entry_unbatch(&shown, module);

    chronicle_entry_print(out, &shown, f, json);
    if (json && batched) {
        out->n--; /* reopens the object */
        mk_buf_put_str(out, ",\"batched\":true}");
    }
}
