/* order.c - what every user of order.h would otherwise repeat. */
#include "group/core/order.h"

#include "state/statements.h"

struct mk_id mk_order_entry_hash(struct mk_order_entry e)
{
    MK_ASSERT(e.exists);
    return e.is_input ? mk_hash(e.bytes) : MK_ZERO_ID;
}

struct mk_blob *mk_input_encode(const struct mk_logged *e)
{
    struct mk_buf bytes = {0};
    struct mk_blob *blob;

    mk_buf_put_u8(&bytes, 0);
    mk_encode(&bytes, &mk_logged_type, e);
    blob = mk_blob_new(bytes.p, bytes.n);
    mk_buf_done(&bytes);
    return blob;
}

int mk_order_submit_as(struct mk_group *g, struct mk_order_input *in, const struct mk_logged *e,
                       struct mk_fault *reterr)
{
    int rv;

    MK_ASSERT(e->tag != mk_logged_Execute && e->tag != mk_logged_Write); /* pending.c keeps those */
    in->kind = (enum mk_logged_tag)e->tag;
    in->logged = e;
    rv = g->ordering->submit(g, in, reterr);
    in->logged = NULL;
    return rv;
}

int mk_order_submit(struct mk_group *g, const struct mk_logged *e, struct mk_fault *reterr)
{
    return mk_order_submit_as(g, &(struct mk_order_input){0}, e, reterr);
}

bool mk_order_can_cut(struct mk_group *g, uint64_t index)
{
    struct mk_order_snapshot s = {.index = index};
    const int rv = g->ordering->snapshot(g, MK_SNAPSHOT_BEGUN, &s);

    mk_buf_done(&s.position);
    return rv == 0;
}

bool mk_order_has_ended(const struct mk_group *g)
{
    return g->simplex == NULL && mk_state_log_is_untrusted(g->st);
}

bool mk_group_settled(const struct mk_group *g)
{
    return mk_order_is(g, MK_ORDER_SETTLED);
}

int mk_group_transfer(struct mk_group *g, const struct mk_peer *to)
{
    return g->ordering->transfer(g, to, NULL);
}

bool mk_group_has_log(const struct mk_group *g, uint64_t *ret_last_term)
{
    if (!g->order.is_open || !mk_order_is(g, MK_ORDER_HAS_LOG))
        return false;
    *ret_last_term = mk_order_index(g, MK_ORDER_LAST_TERM);
    return true;
}
