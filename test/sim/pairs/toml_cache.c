/* toml_cache.c - parses each TOML text once. The tests build toml++ without optimisation, and it
 * would take most of a seed's time. */
#include "pairs.h"

#include "coalition/toml.h"

struct parsed {
    const struct parsed *next;
    struct mk_bytes text;
    struct coa_tree tree;
};

/* The caller points each node at its document. */
static struct coa_tree toml_copy(const struct coa_tree *from, struct mk_arena *a)
{
    struct coa_tree to = *from;

    if (to.n > 0)
        to.children = mk_arena_take(a, to.n * sizeof to);
    for (size_t i = 0; i < to.n; i++)
        to.children[i] = toml_copy(&from->children[i], a);
    return to;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(coa_toml_parse_scanned) __real_coa_toml_parse_scanned, __wrap_coa_toml_parse_scanned;

int __wrap_coa_toml_parse_scanned(struct coa_tree *ret, struct mk_bytes text, struct mk_arena *a,
                                  struct toml_place *ret_at, struct mk_fault *reterr)
{
    static const struct parsed *all;
    const struct parsed *p = all;

    while (p != NULL && !mk_bytes_eq(p->text, text))
        p = p->next;
    if (p == NULL) {
        struct parsed new = {all, mk_arena_bytes(&scene.arena, text)};
        const int rv = __real_coa_toml_parse_scanned(&new.tree, text, &scene.arena, ret_at, reterr);

        if (rv != 0)
            return rv;
        p = all = mk_arena_copy(&scene.arena, &new, sizeof new);
    }
    *ret = toml_copy(&p->tree, a);
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
