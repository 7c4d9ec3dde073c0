/* key_range.c - the options that select a range of keys; see key_range.h. */
#include "key_range.h"
#include "collection.h"

#include <coalition/service.h>
#include <mosaik/text.h>
#include <internal/logical.h>

#include <stdlib.h>
#include <string.h>

const char *key_range_needs_order(const struct key_range *r)
{
    if (r->from != NULL || r->to != NULL)
        return r->from != NULL ? "--from" : "--to";
    if (r->after != NULL)
        return "--after";
    if (r->reverse)
        return "--reverse";
    return r->limit > 0 ? "--limit" : NULL;
}

bool key_range_is_given(const struct key_range *r)
{
    return r->prefix != NULL || key_range_needs_order(r) != NULL;
}

static int key_refuse_fields(const struct mk_type *key, const char *option)
{
    struct mk_buf layout = {0};
    int status;

    mk_layout(&layout, key);
    status = complain(STATUS_USAGE,
                      "%s: the keys are %s; give their leading fields as a JSON object, such as "
                      "'{\"%s\": ...}'",
                      option, mk_buf_text(&layout), key->n_fields > 0 ? key->fields[0].name : "");
    mk_buf_done(&layout);
    return status;
}

static int key_put_field(struct mk_buf *out, const struct mk_field *f, const json_t *given,
                         const char *option, struct mk_arena *arena)
{
    char *text = json_dumps(given, JSON_ENCODE_ANY | JSON_COMPACT);
    void *value = mk_arena_take(arena, f->type->size);
    struct mk_fault fault = {{0}};
    const int rv = coa_read_json(value, f->type, mk_arena_printf(arena, "%s: %s", option, f->name),
                                 mk_str_of(text), arena, &fault);

    if (rv == 0)
        mk_encode(out, f->type, value);
    free(text);
    return rv == 0 ? 0 : complain_from(STATUS_USAGE, &fault, "%s", fault.text);
}

int key_range_parse_fields(struct mk_bytes *ret, const struct mk_type *key, const char *text,
                           const char *option, struct mk_arena *arena)
{
    json_t *given = json_loads(text, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    const size_t n = json_object_size(given);
    struct mk_buf fields = {0};
    int status = json_is_object(given) && n <= key->n_fields ? 0 : key_refuse_fields(key, option);

    for (size_t i = 0; status == 0 && i < n; i++) {
        const json_t *field = json_object_get(given, key->fields[i].name);

        status = field != NULL ? key_put_field(&fields, &key->fields[i], field, option, arena)
                               : key_refuse_fields(key, option);
    }
    if (status == 0)
        *ret = mk_arena_bytes(arena, mk_buf_bytes(&fields));
    mk_buf_done(&fields);
    json_decref(given);
    return status;
}

static int key_narrow(struct mk_range *io, enum mk_range_cut cut, const struct mk_type *key,
                      const char *text, const char *option, struct mk_arena *arena)
{
    const bool is_struct = mk_is_plain_struct(key);
    struct mk_fault fault = {{0}};
    struct mk_sort_key bound;
    struct mk_bytes fields;
    int status;

    if (text == NULL)
        return 0;
    status = is_struct ? key_range_parse_fields(&fields, key, text, option, arena)
                       : datum_parse(&fields, key, text, option, arena);
    if (status != 0)
        return status;
    if (mk_sort_key_prefix(&bound, key, fields, cut == MK_RANGE_PREFIX && !is_struct, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", option, fault.text);
    mk_range_narrow(io, cut, &bound, arena);
    return 0;
}

/* An id is its own sort key. */
static int key_narrow_by_hex(struct mk_range *io, const char *digits, struct mk_arena *arena)
{
    struct mk_sort_key prefix = {.n = strlen(digits) / 2};

    if (prefix.n > sizeof prefix.b || mk_unhex(prefix.b, prefix.n, digits, strlen(digits)) != 0)
        return complain(STATUS_USAGE, "--prefix: expected hex, two digits per byte");
    mk_range_narrow(io, MK_RANGE_PREFIX, &prefix, arena);
    return 0;
}

static int key_narrow_by_prefix(struct mk_range *io, const struct mk_type *key, const char *text,
                                struct mk_arena *arena)
{
    if (text == NULL || text[0] == '\0')
        return 0;
    if (key->kind == MK_KIND_ID || key->kind == MK_KIND_PEER || key->kind == MK_KIND_ARRAY)
        return key_narrow_by_hex(io, text, arena);
    if (key->kind != MK_KIND_STR && key->kind != MK_KIND_BYTES && !mk_is_plain_struct(key))
        return complain(STATUS_USAGE, "--prefix needs keys that are text, bytes, ids or structs; "
                                      "use --from and --to");
    return key_narrow(io, MK_RANGE_PREFIX, key, text, "--prefix", arena);
}

int key_range_parse(struct mk_range *ret, const struct key_range *r, const struct mk_type *key,
                    struct mk_arena *arena)
{
    struct mk_range range = {.reverse = r->reverse, .limit = (uint32_t)r->limit};
    int status = key_narrow_by_prefix(&range, key, r->prefix, arena);

    if (status == 0)
        status = key_narrow(&range, MK_RANGE_FROM, key, r->from, "--from", arena);
    if (status == 0)
        status = key_narrow(&range, MK_RANGE_BEFORE, key, r->to, "--to", arena);
    if (status == 0)
        status = key_narrow(&range, r->reverse ? MK_RANGE_BEFORE : MK_RANGE_AFTER, key, r->after,
                            "--after", arena);
    if (status == 0)
        *ret = range;
    return status;
}
