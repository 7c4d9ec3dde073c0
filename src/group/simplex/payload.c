/* payload.c - the content of a block: inputs, each after its length as a u32le.
 *
 * Validity depends on the bytes alone, so all members agree on it for a liar's block too. */
#include "group/requests/pending.h"
#include "group/simplex/driver_int.h"

enum mk_sx_rank mk_sx_input_rank(struct mk_bytes input)
{
    if (input.n == 0)
        return MK_SX_PLAIN;
    if (input.p[0] == mk_logged_Statement || input.p[0] == mk_logged_Reconfigure)
        return MK_SX_ANCHORED;
    return input.p[0] == mk_logged_Changed ? MK_SX_ENDING : MK_SX_PLAIN;
}

/* The byte after a Write's tag counts its commands. */
unsigned mk_sx_input_weight(struct mk_bytes input)
{
    return input.n > 1 && input.p[0] == mk_logged_Write && input.p[1] > 0 ? input.p[1] : 1;
}

bool mk_sx_input_is_command(struct mk_bytes input)
{
    return input.n > 0 && (input.p[0] == mk_logged_Write || input.p[0] == mk_logged_Execute);
}

bool mk_sx_input_is_valid(struct mk_bytes input)
{
    if (input.n == 0)
        return true;
    return input.p[0] != mk_logged_Genesis && input.p[0] < MK_SX_ANCHOR_TAG &&
           input.n <= (mk_sx_input_rank(input) == MK_SX_PLAIN ? 1 + WRITE_MAX : MK_SX_TAIL_MAX / 2);
}

void mk_sx_payload_put(struct mk_buf *out, struct mk_bytes input)
{
    mk_buf_put_u32le(out, (uint32_t)input.n);
    mk_buf_put(out, input.p, input.n);
}

bool mk_sx_payload_next(struct mk_bytes *io, struct mk_bytes *ret)
{
    struct mk_reader r = {io->p, io->n, false};
    const uint32_t n = mk_read_u32le(&r);

    if (r.failed || n > r.n)
        return false;
    *ret = MK_BYTES(r.p, n);
    *io = MK_BYTES(r.p + n, r.n - n);
    return true;
}

bool mk_sx_payload_is_valid(struct mk_bytes payload)
{
    enum mk_sx_rank rank = MK_SX_PLAIN;
    struct mk_bytes input;
    unsigned weight = 0;

    while (mk_sx_payload_next(&payload, &input)) {
        if (!mk_sx_input_is_valid(input) || mk_sx_input_rank(input) < rank)
            return false;
        rank = mk_sx_input_rank(input);
        weight += mk_sx_input_weight(input);
        if (weight > MK_SX_WEIGHT_MAX || (rank != MK_SX_PLAIN && payload.n > MK_SX_TAIL_MAX))
            return false;
    }
    return payload.n == 0;
}
