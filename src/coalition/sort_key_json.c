/* sort_key_json.c - a sort key or a prefix from JSON (mosaik/range.h).
 *
 * The leading fields of a struct are a struct too. So the type is cut off after the last field that
 * the JSON names, and the value is then read like any other. */
#include <mosaik/range.h>

#include "coalition/toml.h"

#include <coalition/service.h>

static const struct mk_type *leading_type(const struct mk_type *t, const struct coa_tree *value,
                                          struct mk_arena *a)
{
    struct mk_field *fields;
    struct mk_type *cut;
    size_t n = 0, known = 0;

    if (t->kind != MK_KIND_STRUCT || value->kind != TOML_TABLE)
        return t;
    for (size_t i = 0; i < t->n_fields; i++) {
        if (coa_tree_key(value, mk_str_of(t->fields[i].name)) != NULL) {
            n = i + 1;
            known++;
        }
    }
    if (known < value->n)
        return t; /* the error about the unknown field lists all of them */
    cut = mk_arena_copy(a, t, sizeof *t);
    cut->fields = fields = mk_arena_copy(a, t->fields, n * sizeof *fields);
    cut->n_fields = n;
    if (n > 0)
        fields[n - 1].type =
            leading_type(fields[n - 1].type, coa_tree_key(value, mk_str_of(fields[n - 1].name)), a);
    return cut;
}

int mk_sort_key_of_json(struct mk_sort_key *ret, const struct mk_type *t, struct mk_str json,
                        bool partial, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct coa_tree tree = {0};
    int rv = coa_json_parse(&tree, "key", mk_str_bytes(json), &a, reterr);

    if (rv == 0) {
        const struct mk_type *leading = leading_type(t, &tree, &a);
        void *value = mk_arena_take(&a, t->size);

        rv = coa_read_json(value, leading, "key", json, &a, reterr);
        if (rv == 0)
            rv = mk_sort_key_prefix(ret, t, mk_encode_in(&a, leading, value), partial, reterr);
    }
    mk_arena_done(&a);
    return rv;
}
