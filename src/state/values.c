/* values.c - what a machine reads, writes, hashes and verifies as values (mosaik/values.h). */
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/cause.h>
#include <mosaik/values.h>

void *mk_decode_in(struct mk_arena *arena, const struct mk_type *t, struct mk_bytes in)
{
    void *value = mk_arena_take(arena, t->size);

    return mk_decode(value, t, in, arena, NULL) == 0 ? value : NULL;
}

/* --- applying --------------------------------------------------------------------------------- */

struct mk_arena *mk_apply_arena(struct mk_apply *a)
{
    return &a->arena;
}

static void values_name_variant(struct mk_apply *a, const struct mk_type *t, const void *value)
{
    for (size_t i = 0; t->kind == MK_KIND_ENUM && i < t->n_fields; i++)
        if (t->fields[i].tag == *(const uint32_t *)value)
            mk_apply_name_rule(a, t->fields[i].name);
}

enum mk_cause mk_cause_of_undecoded(const struct mk_fault *why)
{
    return mk_fault_cause(why) == MK_CAUSE_UNKNOWN_VARIANT ? MK_CAUSE_UNKNOWN_COMMAND
                                                           : MK_CAUSE_BAD_ARGUMENTS;
}

const void *mk_apply_command(struct mk_apply *a, const struct mk_type *t, struct mk_bytes command)
{
    void *value = mk_arena_take(&a->arena, t->size);
    struct mk_fault fault;

    if (mk_decode(value, t, command, &a->arena, &fault) == 0) {
        values_name_variant(a, t, value);
        return value;
    }
    /* The text is replicated state, so its length must stay that of released machines. */
    mk_refuse_for(a, mk_cause_of_undecoded(&fault), "command: %.120s", fault.text);
    return NULL;
}

const void *mk_apply_command_until(struct mk_apply *a, const struct mk_type *t, uint32_t last,
                                   struct mk_bytes command)
{
    struct mk_type earlier = *t;

    while (earlier.n_fields > 0 && earlier.fields[earlier.n_fields - 1].tag > last)
        earlier.n_fields--;
    return mk_apply_command(a, &earlier, command);
}

static const struct mk_surface_spec *values_spec(const struct mk_apply *a, unsigned surface)
{
    MK_ASSERT(surface < a->s->surfaces.n);
    return a->s->surfaces.v[surface].spec;
}

void *mk_apply_get(struct mk_apply *a, unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = values_spec(a, surface);
    struct mk_bytes stored;

    if (mk_map_get(&a->s->surfaces, surface, mk_encode_in(&a->arena, spec->key, key), &stored) != 0)
        return NULL;
    return mk_decode_in(&a->arena, spec->value, mk_arena_bytes(&a->arena, stored));
}

int mk_apply_set(struct mk_apply *a, unsigned surface, const void *key, const void *value)
{
    const struct mk_surface_spec *spec = values_spec(a, surface);
    const struct mk_bytes encoded = mk_encode_in(&a->arena, spec->key, key);

    if (value == NULL)
        return mk_map_remove(a, surface, encoded, NULL);
    return mk_map_insert(a, surface, encoded, mk_encode_in(&a->arena, spec->value, value), NULL);
}

void mk_apply_append(struct mk_apply *a, unsigned surface, const void *item)
{
    mk_stream_append(a, surface, mk_encode_in(&a->arena, values_spec(a, surface)->value, item));
}

void mk_apply_answer(struct mk_apply *a, const struct mk_type *t, const void *value)
{
    mk_answer(a, mk_encode_in(&a->arena, t, value));
}

/* --- hashes and signatures -------------------------------------------------------------------- */

static void values_put_tagged(struct mk_buf *out, const char *tag, const struct mk_id *scope,
                              const struct mk_type *t, const void *value)
{
    mk_buf_put_str(out, tag);
    if (scope != NULL)
        mk_buf_put(out, scope->b, sizeof scope->b);
    mk_encode(out, t, value);
}

struct mk_id mk_hash_value(const char *tag, const struct mk_id *scope, const struct mk_type *t,
                           const void *value)
{
    struct mk_buf preimage = {0};
    struct mk_id id;

    values_put_tagged(&preimage, tag, scope, t, value);
    id = mk_hash(mk_buf_bytes(&preimage));
    mk_buf_done(&preimage);
    return id;
}

void mk_signed_message(struct mk_buf *out, const struct mk_type *t, const void *record,
                       const char *tag, const struct mk_id *deployment)
{
    values_put_tagged(out, tag, deployment, t, record);
    out->n -= sizeof(struct mk_signature);
}

void mk_sign_value(const struct mk_type *t, void *record, const char *tag,
                   const struct mk_id *deployment, const struct mk_key *key)
{
    void *signature = (char *)record + t->fields[t->n_fields - 1].offset;
    struct mk_buf message = {0};

    mk_signed_message(&message, t, record, tag, deployment);
    mk_sign(key, mk_buf_bytes(&message), signature);
    mk_buf_done(&message);
}

int mk_verify_value(const struct mk_type *t, const void *record, const char *tag,
                    const struct mk_id *deployment, const struct mk_peer *signer)
{
    const void *signature = (const char *)record + t->fields[t->n_fields - 1].offset;
    struct mk_buf message = {0};
    int rv;

    mk_signed_message(&message, t, record, tag, deployment);
    rv = mk_verify(signer, mk_buf_bytes(&message), signature);
    mk_buf_done(&message);
    return rv;
}
