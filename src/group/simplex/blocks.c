/* blocks.c - turns a finalized block into entries of the log, and back.
 *
 *   header, input, input, ..., anchor, anchored input, ..., last input with a mark
 *
 * Each member sets the marks itself, so a leader cannot withhold them. An anchor puts the block's
 * name into the hash of the log. The seals of a snapshot therefore also prove where the protocol
 * continues after it (transfer.c). */
#include "group/simplex/driver_int.h"

#define BLOCKS_MARK_EVERY 256u /* commands */

void mk_sx_anchor_put(struct mk_buf *out, const struct mk_simplex_ref *block, struct mk_bytes tail)
{
    const struct mk_id hash = mk_hash(tail);

    mk_buf_put_u8(out, 0);
    mk_buf_put_u8(out, MK_SX_ANCHOR_TAG);
    mk_buf_put(out, hash.b, sizeof hash.b);
    mk_encode(out, &mk_simplex_ref_type, block);
}

bool mk_sx_anchor_get(const struct mk_sx *x, struct mk_simplex_ref *ret, uint64_t index)
{
    const struct mk_sx_entry *e = mk_sx_log_at(x, index);
    const size_t at = 2 + sizeof(struct mk_id);

    return e != NULL && e->type == MK_SX_INPUT && e->blob->n > at &&
           e->blob->p[1] == MK_SX_ANCHOR_TAG &&
           mk_decode(ret, &mk_simplex_ref_type, MK_BYTES(e->blob->p + at, e->blob->n - at), NULL,
                     NULL) == 0;
}

/* Empties `entry`. */
static void blocks_log(struct mk_sx *x, enum mk_sx_stored type, struct mk_buf *entry)
{
    const bool is_logged = mk_sx_log_append(x, type, mk_buf_bytes(entry));

    MK_ASSERT(is_logged);
    mk_buf_clear(entry);
}

void mk_sx_block_expand(struct mk_sx *x, struct mk_bytes payload)
{
    const struct mk_sx_instance *in = x->current;
    struct mk_buf entry = {0};
    struct mk_bytes input;
    unsigned unmarked = 0;

    while (mk_sx_payload_next(&payload, &input)) {
        const enum mk_sx_rank rank = mk_sx_input_rank(input);

        if (rank == MK_SX_ANCHORED) {
            mk_sx_anchor_put(&entry, &in->tip, payload);
            blocks_log(x, MK_SX_INPUT, &entry);
        }
        /* A tail must get the same marks without the inputs before it. */
        unmarked += rank == MK_SX_PLAIN ? mk_sx_input_weight(input) : 0;
        mk_buf_put_u8(&entry, payload.n == 0 || unmarked >= BLOCKS_MARK_EVERY ? MK_ENTRY_MARK : 0);
        unmarked = unmarked >= BLOCKS_MARK_EVERY ? 0 : unmarked;
        mk_buf_put(&entry, input.p, input.n);
        blocks_log(x, MK_SX_INPUT, &entry);
        mk_sx_queues_logged(x, input);
        mk_sx_duties_note_input(x, input);
        if (in == x->current)
            mk_sx_epoch_follow(x, input);
    }
    mk_buf_done(&entry);
}

void mk_sx_block_append(struct mk_sx *x, const struct mk_simplex_ref *ref,
                        const struct mk_simplex_block *b)
{
    struct mk_sx_header h = {x->current->roster.epoch, *ref, b->parent};
    struct mk_buf entry = {0};

    MK_ASSERT(mk_simplex_ref_eq(&b->parent, &x->current->tip));
    if (!mk_sx_payload_is_valid(b->payload))
        h.invalid = b->payload;
    mk_encode(&entry, &mk_sx_header_type, &h);
    blocks_log(x, MK_SX_HEADER, &entry);
    mk_buf_done(&entry);
    mk_sx_count_turns(x, b->parent.view, ref->view);
    mk_sx_batching_note_block(x);
    x->current->tip = *ref;
    if (h.invalid.n == 0)
        mk_sx_block_expand(x, b->payload);
}

void mk_sx_block_collect(const struct mk_sx *x, struct mk_buf *out, uint64_t index)
{
    const struct mk_sx_entry *e;
    struct mk_simplex_ref block;

    for (; (e = mk_sx_log_at(x, index)) != NULL && e->type == MK_SX_INPUT; index++)
        if (!mk_sx_anchor_get(x, &block, index))
            mk_sx_payload_put(out, MK_BYTES(e->blob->p + 1, e->blob->n - 1));
}
