/* pins.c - see mosaik/pins.h. */
#include <mosaik/pins.h>

#define WARNING(registers, what)                                                                  \
    "the TDX pins do not cover the program: without " registers " a guest with " what " passes; " \
    "`coalition image measure` prints all three registers"

const char *mk_measurements_unpinned(const struct mk_measurements *pins)
{
    if (!pins->rtmr1.some && !pins->rtmr2.some)
        return WARNING("rtmr1 and rtmr2", "any kernel and initrd");
    if (!pins->rtmr1.some)
        return WARNING("rtmr1", "any kernel");
    return pins->rtmr2.some ? NULL : WARNING("rtmr2", "any initrd");
}

const char *mk_measurements_any_unpinned(const struct mk_measurements *pins, size_t n)
{
    const char *warning = NULL;

    for (size_t i = 0; warning == NULL && i < n; i++)
        warning = mk_measurements_unpinned(&pins[i]);
    return warning;
}

struct mk_measurements_set mk_clause_pins(const struct mk_acl_clause *c)
{
    if (c->tag == mk_acl_clause_RequireTdx || c->tag == mk_acl_clause_VerifyPeerTdx)
        return (struct mk_measurements_set){&c->u.require_tdx.measurements, 1};
    if (c->tag == mk_acl_clause_TdxInSet || c->tag == mk_acl_clause_PeerTdxInSet)
        return c->u.tdx_in_set.set;
    return (struct mk_measurements_set){0};
}

const char *mk_acl_unpinned(const struct mk_acl_composition *acl)
{
    const char *warning = NULL;

    for (size_t i = 0; acl != NULL && warning == NULL && i < acl->clauses.n; i++) {
        const struct mk_measurements_set set = mk_clause_pins(&acl->clauses.v[i]);

        warning = mk_measurements_any_unpinned(set.v, set.n);
    }
    return warning;
}
