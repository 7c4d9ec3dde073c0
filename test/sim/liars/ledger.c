/* ledger.c - see ledger.h. */
#include "ledger.h"
#include "world.h"
#include "collections/history.h"
#include "state/state_int.h"

#include <mosaik/records.h>

#include <string.h>

#define KEYS 7u

MK_STRUCT_DEFINE(ledger_note, "Note", LEDGER_NOTE_TABLE)

const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES] = {
    {.kind = MK_SURFACE_MAP, .name = "latest", .key = &mk_u64_type, .value = &ledger_note_type},
    {.kind = MK_SURFACE_STREAM, .name = "notes", .value = &ledger_note_type},
};

/* Where a map may be trimmed, a machine must see its newest commit and no other. */
static uint64_t ledger_seen(const struct mk_surface *s)
{
    return s->history->n_window + (s->history->hidden ? mk_sub_sat(s->index, 1) : 0);
}

static int ledger_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct ledger_note note = {*mk_apply_sender(a), 0, mk_apply_time_ms(a)};
    struct mk_buf key = {0}, value = {0};
    int rv = 0;

    (void)m;
    if (command.n != sizeof note.serial)
        return 0;
    memcpy(&note.serial, command.p, command.n);
    mk_encode(&key, &mk_u64_type, &(uint64_t){note.serial % KEYS});
    note.seen = ledger_seen(&a->s->surfaces.v[ledger_surface_of(note.serial)]);
    mk_encode(&value, &ledger_note_type, &note);
    if (ledger_surface_of(note.serial) == LEDGER_MAP)
        rv = mk_map_insert(a, LEDGER_MAP, mk_buf_bytes(&key), mk_buf_bytes(&value), NULL);
    else
        mk_stream_append(a, LEDGER_STREAM, mk_buf_bytes(&value));
    mk_buf_done(&key);
    mk_buf_done(&value);
    return rv;
}

static void ledger_free(struct mk_machine *m)
{
    mk_free(m);
}

struct mk_machine *ledger_new(void)
{
    static struct mk_machine_ops ops = {.name = "ledger",
                                        .version = 1,
                                        .surfaces = ledger_surfaces,
                                        .n_surfaces = LEDGER_SURFACES,
                                        .apply = ledger_apply,
                                        .free = ledger_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    ops.revision = world_uses_simplex(); /* which the members' statements must bring */
    m->ops = &ops;
    return m;
}

bool ledger_read(struct ledger_note *ret, enum ledger_surface surface, struct mk_bytes payload)
{
    struct mk_arena arena = {0};
    struct mk_map_op op;
    bool read = true;

    if (surface == LEDGER_MAP) {
        read = mk_decode(&op, &mk_map_op_type, payload, &arena, NULL) == 0 &&
               op.tag == mk_map_op_Insert;
        if (read)
            payload = op.u.insert.value;
    }
    read = read && mk_decode(ret, &ledger_note_type, payload, &arena, NULL) == 0;
    mk_arena_done(&arena);
    return read;
}
