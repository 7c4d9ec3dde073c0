/* strangers_bed.c - see strangers_bed.h. */
#include "strangers_bed.h"

struct bed *setup_one(void **state, struct bed_peer **p)
{
    struct bed *bed = bed_new(*(enum bed_kind *)*state);

    *p = bed_open(bed, 0);
    return bed;
}

void teardown(struct rogue *r)
{
    struct bed *bed = r->bed;

    rogue_free(r);
    bed_free(bed);
}

void put_open(struct rogue *r, uint32_t conv, const char *proto, size_t n, bool more)
{
    size_t len = strlen(proto);

    mk_frame_put_header(&r->out, MK_FRAME_OPEN | (more ? MK_FRAME_MORE : 0), conv, 1 + len + n);
    mk_buf_put_u8(&r->out, (uint8_t)len);
    mk_buf_put(&r->out, proto, len);
    memset(mk_buf_grow(&r->out, n), 'o', n);
}

void put_raw_header(struct rogue *r, uint8_t type, uint32_t len, uint32_t conv)
{
    uint8_t h[4] = {type, (uint8_t)len, (uint8_t)(len >> 8), (uint8_t)(len >> 16)};

    mk_buf_put(&r->out, h, 4);
    mk_buf_put_u32le(&r->out, conv);
}

bool rogue_is_over(void *arg)
{
    return ((struct rogue *)arg)->ended;
}

static bool rogue_is_connected(void *arg)
{
    return ((struct rogue *)arg)->connected;
}

struct rogue *rogue_connected(struct bed *bed, struct bed_peer *p, bool raw)
{
    struct rogue *r = rogue_new(bed, ROGUE_NODE, GREATEST, raw);

    r->no_hello = true;
    rogue_dial(r, p->address);
    assert_true(bed_until(bed, rogue_is_connected, r, 5000));
    return r;
}

bool peer_counts(void *arg)
{
    struct up_down *u = arg;

    return u->p->n_up >= u->up && u->p->n_down >= u->down;
}

enum bed_kind kinds[] = {BED_VOUCHED, BED_SIM_TLS, BED_LIVE};
