/* collection_surface.c - which surface the words of a command mean, and under which lease it is
 * written; see collection.h. */
#include "agent.h"
#include "collection.h"

#include <coalition/service.h>
#include <internal/calls.h>
#include <mosaik/transaction.h>

#include <string.h>

uint64_t parse_lease(const char *word)
{
    uint64_t id;

    if (parse_u64(&id, word, UINT64_MAX) != 0 || id == 0)
        wrong_usage("\"%s\" is not a lease; `coalition collection lease grant` prints one", word);
    return id;
}

void surface_take_lease(const struct cli_option *o, const char *value)
{
    *(uint64_t *)o->to = parse_lease(value);
}

void surface_check_type(const struct cli_option *o, const char *value)
{
    if (type_named(value) == NULL)
        wrong_usage(
            "--%s: \"%s\" is not a type; give a layout, \"Sum{of:id,amount:u64}\", or a name: "
            "bytes, str, u64, i64, bool, f64, id, peer, member_id, AtlasCard, PriceTick, ...",
            o->name, value);
}

int surface_declare(struct mk_surface_spec *ret, const struct component *c,
                    const char *const *words, const struct surface_words *w)
{
    const char *shape = words[0], *name = words[1];
    unsigned k = MK_SURFACE_STREAM;

    while (k <= MK_SURFACE_ORDERED && strcmp(mk_surface_kind_name(k), shape) != 0)
        k++;
    if (k > MK_SURFACE_ORDERED)
        return complain(STATUS_USAGE,
                        "%s: no shape; there are map, ordered, vec, set, cell, once, queue, stream",
                        shape);
    for (unsigned i = 0; i < c->n_surfaces; i++) {
        *ret = c->surfaces[i];
        if ((ret->kind == k || (k == MK_SURFACE_MAP && mk_surface_is_map(ret->kind))) &&
            strcmp(ret->name, name) == 0)
            return 0;
    }
    *ret = (struct mk_surface_spec){.kind = k,
                                    .name = name,
                                    .value = type_named(w->value != NULL ? w->value : "str"),
                                    .capacity = w->capacity};
    if (mk_surface_is_map(k) || k == MK_SURFACE_QUEUE)
        ret->key = type_named(w->key != NULL ? w->key : "str");
    return 0;
}

int surface_check_writable(const struct component *c)
{
    const struct coa_service *s = coa_organism_interface(c->organism);
    const char *type = c->is_module ? coa_module_name(c->kind) : s != NULL ? s->type : NULL;
    const bool foreign = s != NULL && s == c->organism->published;

    if (type == NULL || (s != NULL && s->command == &mk_collection_command_type))
        return 0;
    return complain(
        STATUS_USAGE,
        "%.*s is no collection: its surfaces can be read, but only its own commands write them; "
        "`coalition %s%s` lists those",
        (int)c->reference.label.n, c->reference.label.p, foreign ? "call" : "services ",
        foreign ? "" : type);
}

int write_leased(struct mk_bond *b, const struct mk_surface_spec *spec, const struct mk_op *op,
                 uint64_t lease, uint32_t timeout_ms, struct mk_written *ret,
                 struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_txn_result r;
    struct mk_txn *t;
    int rv;

    complain_at_stage(WRITE_SENT);
    if (lease == 0)
        return mk_collection_write_wait(b, spec, op, MK_STEP_CERTIFIED, timeout_ms, ret, reterr);
    t = mk_txn_new();
    mk_txn_write(t, MK_TXN_THEN, spec, op, lease);
    rv = mk_txn_commit_wait(b, t, MK_STEP_CERTIFIED, timeout_ms, &r, &arena, reterr);
    if (rv == 0)
        *ret = (struct mk_written){r.steps.v->version, r.steps.v->changed};
    mk_txn_free(t);
    mk_arena_done(&arena);
    return rv;
}
