/* service.c - collections as a service (coalition/service.h): the surfaces that a file declares,
 * served by the ready-made machine of mosaik/collection.h.
 *
 * The content is empty, so a file has the same ids whether it states the type or has [[surface]]
 * alone. Members agree on the surfaces through the machine's signature. */
#include <coalition/service.h>
#include <internal/libc.h>
#include <internal/authored.h>
#include <mosaik/collection.h>

#include <stdlib.h>
#include <string.h>

static int service_order(const void *x, const void *y)
{
    const struct mk_surface_spec *a = x, *b = y;

    return strcmp(a->name, b->name);
}

/* Released societies cannot change their files without changing their ids, so their notes are
 * recognised by what `society new` has always written. All members agree on each of these facts. */
static bool service_is_society_memory(const struct coa_start *s)
{
    const struct coa_organism_config *o = s->organism;
    const struct mk_str suffix = MK_STR(".memory");
    const struct mk_surface_spec *map = s->declared;

    return o != NULL && o->name.n > suffix.n &&
           memcmp(o->name.p + o->name.n - suffix.n, suffix.p, suffix.n) == 0 &&
           o->acl.clauses.n == 2 && o->acl.clauses.v[0].tag == mk_acl_clause_RecogniseIssuer &&
           o->acl.clauses.v[1].tag == mk_acl_clause_GateReaders && s->n_declared == 1 &&
           map->kind == MK_SURFACE_MAP && strcmp(map->name, "notes") == 0 &&
           map->key->kind == MK_KIND_STR && map->value->kind == MK_KIND_STR;
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    struct mk_surface_spec specs[MK_SURFACES_MAX];

    if (s->n_declared == 0 || s->n_declared > MK_SURFACES_MAX)
        return mk_fault(reterr, MK_EINVALID, "collections have 1 to %u [[surface]] tables",
                        MK_SURFACES_MAX);
    /* The signature depends on the order, and operators should not have to agree on one. */
    memcpy(specs, s->declared, s->n_declared * sizeof *specs);
    mk_sort(specs, s->n_declared, sizeof *specs, service_order);
    *ret = mk_collections_machine_new("collections", 1, specs, s->n_declared);
    if (service_is_society_memory(s))
        mk_collections_keep_authors(*ret);
    return 0;
}

const struct coa_service collections_service = {
    .type = "collections",
    .about = "Serves the maps, sets, queues and other surfaces that its file declares.",
    .content = {.type = &mk_unit_type},
    .machine = service_machine,
    .command = &mk_collection_command_type,
    .can_refuse_hosts = true,
};
