/* call_defaults.c - an author's defaults for the fields of a call's arguments (internal/calls.h).
 *
 * A command carries every field, so its rule cannot tell that one was omitted. The client therefore
 * fills them in. */
#include <internal/calls.h>

#include "codec/scalar.h"
#include "coalition/omitted.h"

#include <coalition/service.h>
#include <mosaik/text.h>

#define DEFAULTS_FILLED_MAX \
    (4u << 20) /* bytes of JSON: each item of a long list may get a default */

struct defaults_filling {
    struct coa_omitted omitted;
    const struct coa_call *call;
    json_t *all;
    size_t bytes;
    struct mk_arena *arena;
};

json_t *coa_defaults_of(const struct coa_call *c)
{
    json_t *all = c->defaults != NULL
                      ? json_loads(c->defaults, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL)
                      : NULL;

    if (json_is_object(all))
        return all;
    json_decref(all);
    return NULL;
}

bool coa_default_is_unknown(const json_t *value)
{
    return json_is_object(value) && json_object_size(value) == 0;
}

bool coa_default_is_zero(const json_t *value, const struct mk_type *t)
{
    return (t->kind == MK_KIND_BOOL && json_is_false(value)) ||
           (t->kind == MK_KIND_SEQ && json_is_array(value) && json_array_size(value) == 0);
}

static const struct mk_field *defaults_member(const struct mk_type *t, struct mk_str name)
{
    for (size_t i = 0; (t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM) && i < t->n_fields;
         i++) {
        if (mk_str_is(name, t->fields[i].name))
            return &t->fields[i];
    }
    return NULL;
}

const struct mk_type *coa_defaults_type_at(const struct coa_call *c, const char *path)
{
    const struct mk_type *t = c->arguments;
    bool is_field = false;

    for (struct mk_str rest = mk_str_of(path); t != NULL && rest.n > 0;) {
        const struct mk_field *f;

        while (t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ)
            t = t->inner;
        is_field = t->kind == MK_KIND_STRUCT;
        f = defaults_member(t, mk_str_cut(&rest, '.'));
        t = f != NULL ? f->type : NULL;
    }
    return is_field ? t : NULL;
}

static struct mk_str defaults_text(const json_t *value, struct mk_arena *a)
{
    struct mk_buf text = {0};

    mk_json_dump(&text, value, JSON_COMPACT);
    return mk_arena_keep(a, &text);
}

int coa_defaults_check(const struct coa_call *c, const char *path, const json_t *value,
                       struct mk_fault *reterr)
{
    const struct mk_type *t = coa_defaults_type_at(c, path);
    struct mk_arena a = {0};
    int rv = t != NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "there is no such field");

    if (t != NULL && !coa_default_is_unknown(value))
        rv = coa_read_json(mk_arena_take(&a, t->size), t, "JSON", defaults_text(value, &a), &a,
                           reterr);
    mk_arena_done(&a);
    return rv;
}

static int defaults_fill(struct coa_omitted *o, struct mk_str *ret_json, const struct mk_field *f,
                         struct mk_fault *reterr)
{
    struct defaults_filling *x = mk_container_of(o, struct defaults_filling, omitted);
    const char *path = mk_buf_text(&o->path);
    const json_t *value = json_object_get(x->all, path);

    if (value == NULL || coa_default_is_zero(value, f->type) ||
        (x->call->withheld > 0 && f->since >= x->call->withheld))
        return 0;
    if (coa_default_is_unknown(value))
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s must be stated, since only the author's code knows its default", path);
    if (x->call->defaults_unpinned)
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s has a default, which the expected value does not cover; state that "
                        "field, or ask the operator for the handshake's pin",
                        path);
    *ret_json = defaults_text(value, x->arena);
    x->bytes += ret_json->n;
    return x->bytes <= DEFAULTS_FILLED_MAX
               ? 0
               : mk_fault(reterr, MK_ELIMIT, "with their defaults, the arguments are too large");
}

int coa_call_read_arguments(const struct coa_call *c, void *ret, struct mk_str text,
                            struct mk_arena *a, struct mk_fault *reterr)
{
    struct defaults_filling x = {{defaults_fill}, c, coa_defaults_of(c), .arena = a};
    const int rv = coa_read_json_filled(ret, c->arguments, "arguments", text,
                                        x.all != NULL ? &x.omitted : NULL, a, reterr);

    mk_buf_done(&x.omitted.path);
    json_decref(x.all);
    return rv;
}
