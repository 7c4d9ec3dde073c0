/* collection_entry.c - the entries of a collection of any shape; see collection.h. */
#include "collection.h"

#include <inttypes.h>

bool collection_next(const struct mk_view *v, struct collection_cursor *io,
                     struct collection_entry *ret)
{
    *ret = (struct collection_entry){0};
    if (mk_view_kind(v) == MK_SURFACE_VEC) {
        ret->number = io->rank++;
        return mk_vec_at(v, ret->number, &ret->value) == 0;
    }
    if (mk_view_kind(v) == MK_SURFACE_QUEUE)
        return mk_queue_at(v, io->rank++, &ret->number, &ret->key, &ret->value) == 0;
    return mk_view_next(v, &io->hash, &ret->key, &ret->value);
}

struct collection_entry collection_entry_of(const struct mk_surface_spec *spec, struct mk_bytes key,
                                            struct mk_bytes stored)
{
    struct mk_reader r = {.p = stored.p, .n = stored.n};
    const uint64_t priority = spec->kind == MK_SURFACE_QUEUE ? mk_read_varint(&r) : 0;

    return (struct collection_entry){key, MK_BYTES(r.p, r.n), priority};
}

int collection_entry_at(const struct mk_view *v, uint64_t index, struct collection_entry *ret,
                        struct mk_fault *reterr)
{
    if (collection_next(v, &(struct collection_cursor){.rank = index}, ret))
        return 0;
    return mk_fault(reterr, MK_ENOTFOUND, "%" PRIu64 ": not there; the vec has %zu elements", index,
                    mk_view_count(v));
}

json_t *collection_entry_json(const struct mk_surface_spec *spec, const struct collection_entry *e)
{
    json_t *o = json_object();

    if (spec->kind == MK_SURFACE_VEC || spec->kind == MK_SURFACE_QUEUE)
        json_object_set_new(o, spec->kind == MK_SURFACE_VEC ? "index" : "priority",
                            json_integer((json_int_t)e->number));
    if (spec->key != NULL)
        json_object_set_new(o, "key", datum_json(spec->key, e->key));
    json_object_set_new(o, "value", datum_json(spec->value, e->value));
    return o;
}

bool collection_is_single(enum mk_surface_kind kind)
{
    return kind == MK_SURFACE_CELL || kind == MK_SURFACE_ONCE;
}

int collection_key_parse(struct mk_bytes *ret, const struct mk_surface_spec *spec, const char *word,
                         struct mk_arena *arena)
{
    *ret = MK_BYTES(NULL, 0);
    if (collection_is_single(spec->kind))
        return 0;
    return datum_parse(ret, spec->key != NULL ? spec->key : spec->value, word, "KEY", arena);
}
