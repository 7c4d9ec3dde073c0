/* registers.c - see registers.h. */
#include "registers.h"

#include "kv.h"

const struct mk_surface_spec registers_surfaces[2] = {
    {.kind = MK_SURFACE_MAP, .name = "even", .key = &mk_u8_type, .value = &mk_u64_type},
    {.kind = MK_SURFACE_ORDERED, .name = "odd", .key = &mk_u8_type, .value = &mk_u64_type},
};

static int registers_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_fault fault;
    struct kv_put put;
    bool changed;
    int rv = 0;

    (void)m;
    if (mk_decode(&put, &kv_put_type, command, NULL, &fault) != 0)
        return mk_refuse(a, "command: %.100s", fault.text);
    for (size_t i = 0; i < put.key.n && rv == 0; i++)
        rv = mk_map_insert(a, registers_map_of(put.key.p[i]), MK_BYTES(put.key.p + i, 1), put.value,
                           &changed);
    return rv;
}

static int registers_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes keys,
                           struct mk_buf *answer, struct mk_fault *reterr)
{
    (void)m;
    (void)reterr;
    for (size_t i = 0; i < keys.n; i++) {
        struct mk_bytes value;

        if (mk_map_get(s, registers_map_of(keys.p[i]), MK_BYTES(keys.p + i, 1), &value) == 0)
            mk_buf_put(answer, value.p, value.n);
        else
            mk_put_varint(answer, 0);
    }
    return 0;
}

static void registers_free(struct mk_machine *m)
{
    mk_free(m);
}

struct mk_machine *registers_machine_new(void)
{
    static const struct mk_machine_ops ops = {.name = "test-registers",
                                              .version = 1,
                                              .surfaces = registers_surfaces,
                                              .n_surfaces = MK_COUNT(registers_surfaces),
                                              .apply = registers_apply,
                                              .query = registers_query,
                                              .free = registers_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return m;
}
