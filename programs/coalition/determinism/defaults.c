/* defaults.c - what `check organism` says of the defaults of calls' fields (internal/calls.h). */
#include "checker.h"

#include <internal/calls.h>

static int defaults_check_call(const struct coa_call *c, struct mk_buf *zeroed)
{
    json_t *all = coa_defaults_of(c), *value;
    int status = STATUS_DONE;
    const char *path;

    if (all == NULL)
        return complain(STATUS_CHECK, "%s: its defaults are not a JSON object", c->name);
    json_object_foreach(all, path, value)
    {
        const struct mk_type *t = coa_defaults_type_at(c, path);
        struct mk_fault why = {{0}};

        if (coa_defaults_check(c, path, value, &why) != 0)
            status = complain_from(STATUS_CHECK, &why, "%s: the default of %s: %s", c->name, path,
                                   why.text);
        else if (coa_default_is_unknown(value))
            complain(STATUS_DONE,
                     "warning: %s: the default of %s is not a short constant of its type, so "
                     "clients must give that field",
                     c->name, path);
        if (t != NULL && !coa_default_is_zero(value, t) &&
            (t->kind == MK_KIND_BOOL || t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ ||
             t->kind == MK_KIND_STRUCT))
            mk_buf_printf(zeroed, "%s%s.%s", zeroed->n > 0 ? ", " : "", c->name, path);
    }
    json_decref(all);
    return status;
}

int defaults_check(const struct coa_service *s)
{
    struct mk_arena arena = {0};
    const struct coa_calls calls = coa_service_calls(s, &arena);
    struct mk_buf zeroed = {0};
    int status = STATUS_DONE;

    for (size_t i = 0; i < calls.n && status == STATUS_DONE; i++) {
        if (calls.v[i].defaults != NULL)
            status = defaults_check_call(&calls.v[i], &zeroed);
    }
    if (status == STATUS_DONE && zeroed.n > 0)
        complain(
            STATUS_DONE,
            "warning: a handshake that was published without the defaults does not know them. "
            "If these fields are omitted there, the rule gets false, none or an empty list: %s",
            mk_buf_text(&zeroed));
    mk_buf_done(&zeroed);
    mk_arena_done(&arena);
    return status;
}
