/* counter.c - see counter.h. */
#include "counter.h"

#include "base/assert.h"

#include <mosaik/values.h>

#include <string.h>

MK_STRUCT_DEFINE(counter_command, "CounterCommand", COUNTER_COMMAND_TABLE)

const struct mk_surface_spec counter_surface = {
    .kind = MK_SURFACE_MAP, .name = "counts", .key = &mk_u64_type, .value = &mk_blob_type};

unsigned counter_of_value(struct mk_bytes pc)
{
    struct mk_bytes value;

    MK_ASSERT(mk_decode(&value, &mk_blob_type, pc, NULL, NULL) == 0 && value.n > 0);
    return value.p[0];
}

unsigned counter_get(const struct mk_surfaces *s, uint64_t serial)
{
    struct mk_buf key = {0};
    struct mk_bytes pc;
    unsigned count = 0;

    mk_encode(&key, &mk_u64_type, &serial);
    if (mk_map_get(s, 0, mk_buf_bytes(&key), &pc) == 0)
        count = counter_of_value(pc);
    mk_buf_done(&key);
    return count;
}

static int counter_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_arena *arena = mk_apply_arena(a);
    struct counter_command c;
    uint8_t *value;
    size_t n;

    (void)m;
    if (mk_decode(&c, &counter_command_type, command, NULL, NULL) != 0)
        return mk_refuse(a, "no such command");
    if (!mk_peer_eq(&c.writer, mk_apply_sender(a)))
        c.serial = 0;
    n = 1 + ((size_t)c.ballast_kb << 10);
    value = memset(mk_arena_take(arena, n), 0, n);
    value[0] = (uint8_t)(counter_get(mk_apply_surfaces(a), c.serial) + 1);
    return mk_map_insert(a, 0, mk_encode_in(arena, &mk_u64_type, &c.serial),
                         mk_encode_in(arena, &mk_blob_type, &MK_BYTES(value, n)), NULL);
}

static int counter_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    struct counter_command c;
    const int rv = mk_decode(&c, &counter_command_type, query, NULL, reterr);

    (void)m;
    if (rv == 0)
        mk_buf_put_u8(answer, (uint8_t)counter_get(s, c.serial));
    return rv;
}

static void counter_free(struct mk_machine *m)
{
    mk_free(m);
}

struct mk_machine *counter_new(void)
{
    static const struct mk_machine_ops ops = {.name = "counter",
                                              .version = 1,
                                              .surfaces = &counter_surface,
                                              .n_surfaces = 1,
                                              .apply = counter_apply,
                                              .query = counter_query,
                                              .free = counter_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return m;
}
