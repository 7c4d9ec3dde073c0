/* script.c - see script.h. */
#include "script.h"

#include "codec/scalar.h"

#include <mosaik/evidence.h>

#include <string.h>

#define SCRIPT_STEPS_MAX 256u
#define SCRIPT_PAUSE_MAX_MS 3600000u

enum { STEP_MEMBER, STEP_OPERATOR, STEP_STRANGER, STEP_QUERY, STEP_TIME, STEP_KINDS };

/** Wholly random values are nearly always refused. So a value's texts, ids and bytes are bent
 * towards one surface of the service, and its numbers towards small ones. */
struct bending {
    struct fuzz_random *r;
    struct mk_surface_spec surface;
    struct mk_arena arena;
};

static struct mk_bytes script_random(struct bending *b, const struct mk_type *type)
{
    struct mk_buf made = {0};
    struct mk_bytes kept;

    fuzz_make_datum(type != NULL ? type : &mk_blob_type, b->r, &made);
    kept = MK_BYTES(mk_arena_copy(&b->arena, made.p, made.n), made.n);
    mk_buf_done(&made);
    return kept;
}

static void script_bend(struct bending *b, const struct mk_type *t, const char *name, void *value)
{
    uint8_t *p = value;

    if (t->kind <= MK_KIND_I128 && t->n_fields == 0) {
        memset(p, 0, t->size);
        *p = (uint8_t)fuzz_below(b->r, 3);
    } else if (t->kind == MK_KIND_STR) {
        *(struct mk_str *)value = mk_str_of(b->surface.name);
    } else if (t->kind == MK_KIND_ID) {
        *(struct mk_id *)value = mk_surface_id(&b->surface, &MK_ZERO_ID); /* as writers name it */
    } else if (t->kind == MK_KIND_BYTES) {
        *(struct mk_bytes *)value =
            script_random(b, strstr(name, "key") != NULL ? b->surface.key : b->surface.value);
    } else if (t->kind == MK_KIND_SEQ) {
        const struct mk_ids *seq = value;

        for (size_t i = 0; i < seq->n; i++)
            script_bend(b, t->inner, name, (uint8_t *)seq->v + i * t->inner->size);
    } else if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *v = mk_variant_of(t, *(uint32_t *)value);

        script_bend(b, v->type, name, p + v->offset);
    }
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++)
        script_bend(b, t->fields[i].type, t->fields[i].name, p + t->fields[i].offset);
}

static void script_value(const struct coa_example *e, const struct mk_type *type, bool evidenced,
                         struct fuzz_random *r, struct mk_buf *out)
{
    struct bending b = {.r = r};
    struct mk_evidenced sent = {.command = script_random(&b, type)};
    struct mk_buf bent = {0};

    if (type != NULL && e->surfaces.n > 0 && fuzz_below(r, 3) > 0) {
        const struct coa_surface *s = &e->surfaces.v[fuzz_below(r, e->surfaces.n)];
        void *value = mk_arena_take(&b.arena, type->size);

        FUZZ_CHECK(coa_surface_spec(&b.surface, s, &b.arena, NULL) == 0);
        FUZZ_CHECK(mk_decode(value, type, sent.command, &b.arena, NULL) == 0);
        script_bend(&b, type, "", value);
        mk_encode(&bent, type, value);
        sent.command = mk_buf_bytes(&bent);
    }
    if (evidenced)
        mk_encode(out, &mk_evidenced_type, &sent);
    else
        mk_buf_put(out, sent.command.p, sent.command.n);
    mk_buf_done(&bent);
    mk_arena_done(&b.arena);
}

void script_command(const struct coa_service *s, const struct coa_example *e, struct fuzz_random *r,
                    struct mk_buf *out)
{
    script_value(e, s->command, s->evidenced, r, out);
}

void script_make(const struct coa_service *s, unsigned steps, struct fuzz_random *r,
                 struct mk_buf *out)
{
    struct mk_buf command = {0}, query = {0};
    struct coa_example e;

    FUZZ_CHECK(coa_example_open(&e, s, NULL, NULL) == 0);
    while (steps-- > 0) {
        uint8_t kind = (uint8_t)fuzz_below(r, STEP_KINDS);
        struct mk_buf *b = kind == STEP_QUERY ? &query : &command;

        mk_buf_put_u8(out, kind);
        if (kind == STEP_TIME) {
            mk_put_varint(out, fuzz_odd_number(r));
            continue;
        }
        if (b->n == 0 || fuzz_below(r, 4) > 0) { /* else the last one again */
            mk_buf_clear(b);
            script_value(&e, b == &query ? s->query : s->command, b == &command && s->evidenced, r,
                         b);
        }
        mk_put_varint(out, b->n);
        mk_buf_put(out, b->p, b->n);
    }
    mk_buf_done(&command);
    mk_buf_done(&query);
    coa_example_done(&e);
}

int script_play(struct twins *t, struct mk_bytes script)
{
    const struct mk_key *senders[] = {&t->members[0], &t->operator_, &t->stranger};
    struct mk_reader r = {script.p, script.n};
    int accepted = 0;

    for (unsigned step = 0; r.n > 0; step++) {
        unsigned kind = mk_read_u8(&r) % STEP_KINDS;
        uint64_t n = mk_read_varint(&r);
        struct mk_bytes bytes = mk_read_bytes(&r, kind == STEP_TIME ? 0 : n);
        struct mk_buf answer = {0};

        if (r.failed || bytes.n > MK_COMMAND_MAX || step == SCRIPT_STEPS_MAX)
            return -1;
        if (kind == STEP_TIME)
            twins_advance(t, n % SCRIPT_PAUSE_MAX_MS);
        else if (kind == STEP_QUERY)
            twins_query(t, bytes, &answer);
        else
            accepted += twins_execute(t, senders[kind], bytes) == 0;
        mk_buf_done(&answer);
    }
    return accepted;
}
