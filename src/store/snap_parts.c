/* snap_parts.c - see snap_parts.h. */
#include "store/snap_parts.h"

#include "store/store_int.h"

uint64_t mk_snap_on_disk(const struct mk_snap_name *s, uint64_t size)
{
    return size + mk_snap_chunks(size) * mk_box_more(s->env);
}

static struct mk_id snap_parts_place(const struct mk_snap_name *s, uint64_t off)
{
    struct mk_hasher h;

    if (!mk_env_encrypts(s->env))
        return MK_ZERO_ID;
    mk_hasher_init(&h);
    mk_hasher_put(&h, s->group.b, sizeof s->group.b);
    mk_hasher_put_u64le(&h, s->index);
    mk_hasher_put_u64le(&h, off);
    return mk_hasher_end(&h);
}

void mk_snap_part_put(const struct mk_snap_name *s, struct mk_buf *out, uint64_t off,
                      struct mk_bytes content)
{
    const struct mk_id place = snap_parts_place(s, off);

    mk_box_put(s->env, out, MK_ID_BYTES(&place), content);
}

static int snap_parts_read_exactly(struct mk_file *f, struct mk_buf *out, uint64_t off, size_t n)
{
    size_t got = 0;
    int rv = n > 0 ? mk_file_read(f, mk_buf_grow(out, n), n, off, &got) : 0;

    if (rv == 0 && got != n)
        rv = MK_ECORRUPT;
    if (rv != 0)
        out->n -= n;
    return rv;
}

int mk_snap_part_read(const struct mk_snap_name *s, struct mk_file *f, struct mk_buf *out,
                      uint64_t off, size_t n)
{
    const struct mk_id place = snap_parts_place(s, off);
    struct mk_buf box = {0};
    int rv;

    if (!mk_env_encrypts(s->env))
        return snap_parts_read_exactly(f, out, off, n);
    rv = snap_parts_read_exactly(f, &box, off, n + MK_BOX_MORE);
    if (rv == 0)
        rv = mk_box_open(s->env, out, MK_ID_BYTES(&place), mk_buf_bytes(&box));
    mk_buf_done(&box);
    return rv;
}

int mk_snap_chunk_read(const struct mk_snap_name *s, struct mk_file *f, struct mk_buf *out,
                       uint64_t i, size_t n, const struct mk_id *hash)
{
    const int rv = mk_snap_part_read(s, f, out, mk_snap_on_disk(s, i * MK_SNAP_CHUNK), n);

    if (rv != 0 || mk_snap_is_chunk(MK_BYTES(out->p + out->n - n, n), hash))
        return rv;
    out->n -= n;
    return MK_ECORRUPT;
}
