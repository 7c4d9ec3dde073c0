/* toml_json.c - see <internal/toml.h>. */
#include "coalition/toml.h"

#include <internal/toml.h>

/* coa_toml_scan() has bounded the depth. */
static json_t *toml_json_of(const struct coa_tree *t)
{
    json_t *value = NULL;

    switch (t->kind) {
    case TOML_TABLE:
        value = json_object();
        for (size_t i = 0; i < t->n; i++)
            json_object_setn_new(value, t->children[i].key.p, t->children[i].key.n,
                                 toml_json_of(&t->children[i]));
        break;
    case TOML_ARRAY:
        value = json_array();
        for (size_t i = 0; i < t->n; i++)
            json_array_append_new(value, toml_json_of(&t->children[i]));
        break;
    case TOML_TEXT:
        return json_text(t->text);
    case TOML_INTEGER:
        return json_integer(t->integer);
    case TOML_FLOAT:
        value = json_real(t->real);
        break;
    case TOML_BOOL:
        return json_boolean(t->flag);
    case TOML_DATE:
    case TOML_NULL:
        break;
    }
    return value != NULL ? value : json_null();
}

json_t *coa_toml_to_json(const char *file, struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct coa_tree root = {0};
    json_t *value =
        coa_toml_parse(&root, file, text, &arena, reterr) == 0 ? toml_json_of(&root) : NULL;

    mk_arena_done(&arena);
    return value;
}
