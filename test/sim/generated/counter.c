/* counter.c - see counter.h. */
#include "counter.h"

#include "base/assert.h"
#include "group/requests/pacing.h"

#include <mosaik/values.h>

#include <string.h>

MK_STRUCT_DEFINE(counter_command, "CounterCommand", COUNTER_COMMAND_TABLE)

const struct mk_surface_spec counter_surface = {
    .kind = MK_SURFACE_MAP, .name = "counts", .key = &mk_u64_type, .value = &mk_blob_type};

const struct mk_surface_spec counter_total_surface = {
    .kind = MK_SURFACE_MAP, .name = "total", .key = &mk_u64_type, .value = &mk_u64_type};

#define COUNTER_TOTAL_KEY MK_BYTES("\0", 1)
#define COUNTER_DEADLINE_MS 4000u

uint64_t counter_total_of(struct mk_bytes pc)
{
    uint64_t total;

    return mk_decode(&total, &mk_u64_type, pc, NULL, NULL) == 0 ? total : UINT64_MAX;
}

uint64_t counter_total(const struct mk_surfaces *s)
{
    struct mk_bytes pc;

    return mk_map_get(s, 1, COUNTER_TOTAL_KEY, &pc) == 0 ? counter_total_of(pc) : 0;
}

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

    MK_ASSERT(m->revision == m->ops->revision); /* no command comes before the newest rules */
    if (mk_decode(&c, &counter_command_type, command, NULL, NULL) != 0)
        return mk_refuse(a, "no such command");
    if (!mk_peer_eq(&c.writer, mk_apply_sender(a)))
        c.serial = 0;
    if (m->ops->n_surfaces > 1) {
        const uint64_t total = counter_total(mk_apply_surfaces(a)) + 1;

        MK_ASSERT(mk_map_insert(a, 1, COUNTER_TOTAL_KEY, mk_encode_in(arena, &mk_u64_type, &total),
                                NULL) == 0);
    }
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
    int rv;

    (void)m;
    if (mk_bytes_eq(query, mk_str_bytes(MK_STR(COUNTER_TOTAL)))) {
        mk_encode(answer, &mk_u64_type, &(uint64_t){counter_total(s)});
        return 0;
    }
    rv = mk_decode(&c, &counter_command_type, query, NULL, reterr);
    if (rv == 0)
        mk_buf_put_u8(answer, (uint8_t)counter_get(s, c.serial));
    return rv;
}

static void counter_free(struct mk_machine *m)
{
    mk_free(m);
}

static void counter_set_sender(struct mk_machine *m, const struct mk_peer *sender)
{
    (void)m;
    (void)sender;
}

static uint32_t counter_deadline_ms(const struct mk_machine *m)
{
    (void)m;
    return COUNTER_DEADLINE_MS;
}

struct mk_machine *counter_new(bool has_total, bool is_paced)
{
    static const struct mk_query_hooks hooks = {counter_set_sender, counter_deadline_ms};
    static struct mk_surface_spec surfaces[2];
    static struct mk_machine_ops ops = {.name = "counter",
                                        .version = 1,
                                        .revision = 1,
                                        .surfaces = surfaces,
                                        .apply = counter_apply,
                                        .query = counter_query,
                                        .free = counter_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    surfaces[0] = counter_surface;
    surfaces[1] = counter_total_surface;
    ops.n_surfaces = has_total ? 2 : 1;
    ops.query_hooks = is_paced ? &hooks : NULL;
    m->ops = &ops;
    return m;
}
