/* exact.c - see the header. */
#include "gateway/data/exact.h"

#include <internal/exact_json.h>

#include <inttypes.h>

/* Members do not decode what is written to a collection, so it may be no value of its type. */
static void exact_put(struct mk_buf *out, const struct mk_type *t, struct mk_bytes encoded)
{
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, t->size);

    if (mk_decode(value, t, encoded, &arena, NULL) == 0)
        mk_print_json_exact(out, t, value);
    else
        mk_buf_printf(out, "{\"malformed\":\"%s\"}", mk_arena_hex(&arena, encoded.p, encoded.n));
    mk_arena_done(&arena);
}

void door_exact_entry(struct mk_buf *out, const struct door_surface *s, struct mk_bytes key,
                      const struct mk_bytes *stored)
{
    struct mk_reader r;

    mk_buf_put_str(out, "\"key\":");
    if (s->spec.key != NULL)
        exact_put(out, s->spec.key, key);
    else
        mk_print_json_exact(out, &mk_blob_type, &key);
    if (stored == NULL)
        return;
    r = (struct mk_reader){stored->p, stored->n};
    if (s->spec.kind == MK_SURFACE_QUEUE)
        mk_buf_printf(out, ",\"priority\":\"%" PRIu64 "\"", mk_read_varint(&r));
    mk_buf_put_str(out, ",\"value\":");
    exact_put(out, s->spec.value, r.failed ? *stored : MK_BYTES(r.p, r.n));
}

void door_exact_item(struct mk_buf *out, const struct door_surface *s, uint64_t index,
                     struct mk_bytes payload)
{
    mk_buf_printf(out, "\"index\":\"%" PRIu64 "\",\"value\":", index);
    exact_put(out, s->spec.value, payload);
}

static void exact_put_items(struct mk_buf *out, const struct door_surface *s,
                            const struct mk_answer_proof *p)
{
    const struct mk_answer_items *run = &p->u.items;

    mk_buf_put_str(out, "\"items\":[");
    for (size_t i = 0; p->tag == mk_answer_proof_Items && i <= run->payloads.n; i++) {
        mk_buf_put_str(out, i > 0 ? ",{" : "{");
        door_exact_item(out, s, run->first.index + i,
                        i == 0 ? run->first.payload : run->payloads.v[i - 1]);
        mk_buf_put_u8(out, '}');
    }
    mk_buf_put_u8(out, ']');
}

static void exact_put_entries(struct mk_buf *out, const struct door_surface *s,
                              const struct mk_answer_proof *p)
{
    size_t shown = 0;

    mk_buf_put_str(out, "\"entries\":[");
    for (size_t i = 0; i < door_entry_count(p); i++) {
        const struct mk_page_entry e = door_entry_at(p, i);

        if (!e.value.some)
            continue;
        mk_buf_put_str(out, shown++ > 0 ? ",{" : "{");
        door_exact_entry(out, s, e.key, &e.value.v);
        mk_buf_put_u8(out, '}');
    }
    mk_buf_put_u8(out, ']');
}

void door_exact_page(struct mk_buf *out, const struct door_surface *s,
                     const struct mk_answer_proof *p, bool single)
{
    const struct mk_page_entry only =
        single && door_entry_count(p) == 1 ? door_entry_at(p, 0) : (struct mk_page_entry){0};

    if (!mk_surface_keyed(s->spec.kind)) {
        exact_put_items(out, s, p);
        return;
    }
    if (only.value.some)
        door_exact_entry(out, s, only.key, &only.value.v);
    else
        exact_put_entries(out, s, p);
    mk_buf_printf(out, ",\"index\":\"%" PRIu64 "\"", mk_answer_certificate(p)->head.index);
}
