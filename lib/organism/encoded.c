/* encoded.c - see encoded.h. */
#include "organism/encoded.h"
#include "organism/state_limit.h"

#include "organism/growth.h"

#include <internal/anchor.h>
#include <mosaik/collection.h>
#include <mosaik/transaction.h>

#include <string.h>

/* A decoded value may be far larger than its bytes, so it is freed at once. */
static bool encoded_check(struct organism_run *r, const struct mk_type *t, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, t->size);
    struct mk_fault why;
    bool valid = mk_decode(value, t, bytes, &arena, &why) == 0;

    if (valid)
        valid = organism_run_may_use(r, t, value);
    else
        coa_fail(&r->context, why.text);
    r->decoded_bytes += arena.used;
    mk_arena_done(&arena);
    return valid;
}

static bool encoded_take(struct organism_run *r, struct mk_bytes *ret, const struct mk_type *t,
                         struct mk_bytes bytes)
{
    if (mk_guard_expired() != MK_GUARD_FINISHED || !encoded_check(r, t, bytes))
        return false;
    *ret = mk_arena_bytes(&r->arena, bytes);
    organism_changes_check_memory(&r->changes);
    return true;
}

bool organism_encoded_get(struct organism_run *r, unsigned map, struct mk_bytes key,
                          struct mk_bytes *ret_value)
{
    return organism_run_surface(r, map, MK_SURFACE_MAP) != NULL &&
           organism_run_get(r, map, key, ret_value);
}

bool organism_encoded_next(struct organism_run *r, unsigned map, struct mk_id *cursor,
                           struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    return organism_run_surface(r, map, MK_SURFACE_MAP) != NULL &&
           organism_run_next(r, map, cursor, ret_key, ret_value);
}

void organism_encoded_set(struct organism_run *r, unsigned map, struct mk_bytes key,
                          struct mk_bytes value)
{
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_SET, map};

    if (s != NULL && encoded_take(r, &change.key, s->key, key) &&
        (organism_state_reuse_value(r, &change) || encoded_take(r, &change.value, s->value, value)))
        organism_run_write(r, change);
}

void organism_encoded_delete(struct organism_run *r, unsigned map, struct mk_bytes key)
{
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_DELETE, map};

    if (s != NULL && encoded_take(r, &change.key, s->key, key))
        organism_run_write(r, change);
}

void organism_encoded_append(struct organism_run *r, unsigned stream, struct mk_bytes item)
{
    const struct mk_surface_spec *s = organism_run_surface(r, stream, MK_SURFACE_STREAM);
    struct organism_change change = {ORGANISM_APPEND, stream};

    if (s != NULL &&
        (organism_state_reuse_value(r, &change) || encoded_take(r, &change.value, s->value, item)))
        organism_run_write(r, change);
}

bool organism_encoded_is_answer(struct organism_run *r, struct mk_bytes answer)
{
    const struct mk_type *t = organism_run_answer_type(r);

    return t != NULL && encoded_check(r, t, answer);
}

/* --- ranges ----------------------------------------------------------------------------------- */

static int encoded_narrow(struct mk_range *io, const struct mk_type *key, struct mk_bytes cut,
                          struct mk_arena *arena, struct mk_fault *reterr)
{
    const bool is_id =
        key->kind == MK_KIND_ID || key->kind == MK_KIND_PEER || key->kind == MK_KIND_ARRAY;
    struct mk_sort_key bound = {.n = cut.n - 1};
    int rv = 0;

    if (cut.n == 0 || cut.p[0] > MK_RANGE_BEFORE)
        return mk_fault(reterr, MK_EMALFORMED, "a bound of an unknown kind");
    if (is_id && bound.n <= sizeof bound.b) /* an id is its own sort key */
        memcpy(bound.b, cut.p + 1, bound.n);
    else
        rv = mk_sort_key_prefix(&bound, key, MK_BYTES(cut.p + 1, cut.n - 1),
                                cut.p[0] == MK_RANGE_PREFIX && key->kind != MK_KIND_STRUCT, reterr);
    if (rv == 0)
        mk_range_narrow(io, cut.p[0], &bound, arena);
    return rv;
}

int organism_range_parse(struct mk_range *ret, const struct mk_surface_spec *spec,
                         struct mk_bytes query, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_reader r = {query.p, query.n};
    const uint64_t reverse = mk_read_varint(&r), limit = mk_read_varint(&r);
    struct mk_op_values cuts = {0};
    int rv;

    if (spec->kind != MK_SURFACE_ORDERED)
        return mk_fault(reterr, MK_EINVALID, "%s is a %s; only an ordered map has ranges",
                        spec->name, mk_surface_kind_name(spec->kind));
    if (r.failed || reverse > 1 || limit > UINT32_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "a range's direction or limit is not valid");
    *ret = (struct mk_range){.reverse = reverse == 1, .limit = (uint32_t)limit};
    rv = mk_decode(&cuts, &mk_op_values_type, MK_BYTES(r.p, r.n), arena, reterr);
    for (size_t i = 0; rv == 0 && i < cuts.n; i++)
        rv = encoded_narrow(ret, spec->key, cuts.v[i], arena, reterr);
    return rv;
}

bool organism_encoded_range_next(struct organism_run *r, unsigned map, struct mk_bytes query,
                                 struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                                 struct mk_bytes *ret_value)
{
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_ORDERED);
    struct mk_arena arena = {0};
    struct mk_range range;
    bool found = false;
    int rv;

    if (s == NULL)
        return false;
    rv = organism_range_parse(&range, s, query, &arena, NULL);
    if (rv == MK_ELIMIT)
        organism_run_refuse_long_key(r);
    else if (rv != 0)
        coa_fail(&r->context, "a range's bound does not have the type of the key");
    else
        found = organism_run_range_next(r, map, &range, cursor, ret_key, ret_value);
    mk_arena_done(&arena);
    return found;
}

/* --- digests and proofs ----------------------------------------------------------------------- */

int organism_value_decode(struct organism_value *io, struct mk_str layout, struct mk_bytes flat,
                          struct mk_fault *reterr)
{
    if (mk_type_of_grown_layout(NULL, &io->type, layout, &io->arena, reterr) != 0)
        return MK_EINVALID;
    io->value = mk_arena_take(&io->arena, io->type->size);
    return mk_decode_flat(io->value, io->type, flat, &io->arena, reterr) == 0 ? 0 : MK_EINVALID;
}

int organism_map_of_layout(struct mk_surface_spec *io, struct mk_str layout, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    if (mk_type_of_grown_layout(&io->key, &io->value, layout, a, NULL) != 0 || io->key == NULL)
        return mk_fault(reterr, MK_EINVALID, "%.*s is not the layout of a map", (int)layout.n,
                        layout.p);
    return 0;
}

int organism_encoded_verify_proof(struct coa_proven *ret, struct mk_buf *ret_flat,
                                  struct mk_bytes proof, struct mk_bytes anchor,
                                  const struct mk_surface_spec *map, struct mk_bytes key,
                                  struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_proof p = {0};
    const struct mk_head *head = &p.certificate.head;
    int rv = mk_anchor_check_proof(&p, proof, anchor, map, key, &arena, reterr);

    if (rv == 0 && p.stored.some) {
        void *value = mk_arena_take(&arena, map->value->size);

        rv = mk_decode_known(value, map->value, p.stored.v, &arena, reterr);
        if (rv == 0)
            mk_encode_flat(ret_flat, map->value, value);
    }
    if (rv == 0)
        *ret = (struct coa_proven){p.stored.some, head->index, head->time_ms, head->epoch,
                                   head->deployment};
    mk_arena_done(&arena);
    return rv;
}
