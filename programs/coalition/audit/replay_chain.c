/* replay_chain.c - see replay_chain.h. */
#include "replay_chain.h"

#include <stdio.h>

static json_t *chain_next(const struct replayed *v, size_t n, const struct replayed *retired,
                          const struct mk_component_ref *replacement)
{
    for (const struct replayed *x = v; x < v + n; x++) {
        if (mk_id_eq(mk_replay_stable_id(x->r), &replacement->stable_id) &&
            !mk_id_eq(&x->deployment, &retired->deployment) &&
            (!replacement->deployment.some || mk_id_eq(&x->deployment, &replacement->deployment.v)))
            return json_id(&x->deployment);
    }
    return NULL;
}

/** Has another member's log before it shown this deployment's marker? */
static bool chain_is_repeated(const struct replayed *v, const struct replayed *x)
{
    for (; v < x; v++) {
        if (mk_id_eq(&v->deployment, &x->deployment) && mk_replay_marker(v->r).n > 0)
            return true;
    }
    return false;
}

json_t *chain_follow(const struct replayed *v, size_t n)
{
    json_t *chain = json_array();

    for (const struct replayed *x = v; x < v + n; x++) {
        struct mk_retirement_marker m;
        const struct mk_opt_component_ref *to = &m.replacement;

        if (mk_decode(&m, &mk_retirement_marker_type, mk_replay_marker(x->r), NULL, NULL) != 0 ||
            chain_is_repeated(v, x))
            continue;
        json_array_append_new(chain, json_pack("{s:s, s:o, s:o?, s:o?}", "component", x->label,
                                               "deployment", json_id(&x->deployment), "replacement",
                                               to->some ? json_id(&to->v.stable_id) : NULL, "next",
                                               to->some ? chain_next(v, n, x, &to->v) : NULL));
    }
    return chain;
}

void chain_print(const json_t *chain)
{
    const json_t *link;
    size_t i;

    json_array_foreach(chain, i, link)
    {
        printf("retired: %s %.16s, ", text_at(link, "component"), text_at(link, "deployment"));
        if (json_is_string(json_object_get(link, "next")))
            printf("continued by %.16s\n", text_at(link, "next"));
        else if (json_is_string(json_object_get(link, "replacement")))
            printf("replaced by %.16s, whose log is not at hand\n", text_at(link, "replacement"));
        else
            printf("without a successor\n");
    }
}
