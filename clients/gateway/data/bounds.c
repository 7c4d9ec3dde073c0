/* bounds.c - see the header. */
#include "gateway/data/bounds.h"
#include "gateway/data/route.h"

#include <internal/logical.h>

/* A struct is given by its leading fields, and an id is its own sort key. */
static bool bounds_parse_key(struct mk_sort_key *ret, const struct door_surface *s,
                             struct mk_str text, bool is_prefix, struct mk_arena *a)
{
    const struct mk_type *t = s->spec.key;
    struct mk_bytes key;

    if (mk_is_plain_struct(t) && text.p[0] == '{')
        return mk_sort_key_of_json(ret, t, text, /* partial= */ false, NULL) == 0;
    if (t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER || t->kind == MK_KIND_ARRAY) {
        mk_str_skip(&text, "hex:");
        return door_place_parse(ret, text);
    }
    if (is_prefix && t->kind != MK_KIND_STR && t->kind != MK_KIND_BYTES)
        return false;
    return door_key_parse(&key, s, text, a) &&
           mk_sort_key_prefix(ret, t, key, is_prefix, NULL) == 0;
}

const char *door_bounds_parse(struct mk_range *ret, const struct door_surface *s,
                              const json_t *arguments, const struct door_ref *after,
                              struct mk_arena *a)
{
    static const struct {
        const char *name;
        enum mk_range_cut cut;
    } cuts[] = {{"prefix", MK_RANGE_PREFIX}, {"from", MK_RANGE_FROM}, {"to", MK_RANGE_BEFORE}};
    struct mk_sort_key key;

    *ret = (struct mk_range){.reverse = json_is_true(json_object_get(arguments, "reverse")),
                             .limit = (uint32_t)web_get_number(arguments, "limit")};
    for (size_t i = 0; i < MK_COUNT(cuts); i++) {
        const struct mk_str text = web_get_str(arguments, cuts[i].name);

        if (text.n == 0)
            continue;
        if (!bounds_parse_key(&key, s, text, cuts[i].cut == MK_RANGE_PREFIX, a))
            return cuts[i].name;
        mk_range_narrow(ret, cuts[i].cut, &key, a);
    }
    if (after == NULL || after->place.n == 0)
        return NULL;
    if (!door_place_parse(&key, after->place))
        return "after";
    mk_range_narrow(ret, ret->reverse ? MK_RANGE_BEFORE : MK_RANGE_AFTER, &key, a);
    return NULL;
}
