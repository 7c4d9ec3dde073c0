/* catalog.c - see catalog.h. */
#include "gateway/data/catalog.h"
#include "agent/life.h"
#include "gateway/data/folder.h"
#include "workspace/workspace.h"
#include "known_services.h"
#include "overlay.h"

#include <internal/pin.h>
#include <mosaik/files.h>

#include <string.h>

/* A file besides the coalition's. */
struct door_extra {
    struct door_extra *next;
    struct coa_coalition_file file;
};

struct door_component *door_component_named(const struct door_catalog *c, struct mk_str name)
{
    struct door_component *k = c->components;

    while (k != NULL && !mk_str_is(name, k->name))
        k = k->next;
    return k;
}

struct door_component *door_component_of(const struct door_catalog *c,
                                         const struct mk_id *stable_id)
{
    struct door_component *k = c->components;

    while (k != NULL && !mk_id_eq(&k->reference.stable_id, stable_id))
        k = k->next;
    return k;
}

static const char *catalog_free_name(struct door_catalog *c, struct mk_str role)
{
    const char *name = mk_arena_str(&c->arena, role).p;

    for (unsigned n = 2; door_component_named(c, mk_str_of(name)) != NULL; n++)
        name = coa_role_numbered(role, n, &c->arena);
    return name;
}

void door_catalog_put_surface(struct door_catalog *c, struct door_component *of,
                              const struct coa_surface *declared)
{
    struct door_surface s = {.component = of,
                             .layout = declared->grown.n > 0 ? declared->grown : declared->layout,
                             .first_layout = declared->layout},
                        **at = &c->surfaces;
    struct mk_id chunks;

    if (coa_surface_spec(&s.spec, declared, &c->arena, NULL) != 0)
        return;
    s.name = door_surface_name(mk_str_of(of->name), declared->name, &c->arena);
    s.id = mk_surface_id(&s.spec, &of->reference.stable_id);
    chunks = mk_surface_id(&workspace_surfaces[WORKSPACE_CHUNKS], &of->reference.stable_id);
    if (mk_id_eq(&s.id, &chunks)) /* reading it would copy every artifact */
        return;
    while (*at != NULL && !mk_id_eq(&(*at)->id, &s.id))
        at = &(*at)->next;
    if (*at == NULL)
        *at = mk_arena_copy(&c->arena, &s, sizeof s);
}

static struct door_component *catalog_put(struct door_catalog *c, const struct coa_component *from)
{
    struct door_component **at = &c->components;
    struct mk_reference reference = from->reference;

    while (*at != NULL && !mk_id_eq(&(*at)->reference.stable_id, &reference.stable_id))
        at = &(*at)->next;
    if (*at == NULL) {
        struct door_component added = {.name = catalog_free_name(c, reference.label)};

        *at = mk_arena_copy(&c->arena, &added, sizeof added);
    } else {
        reference.content_hash = (*at)->reference.content_hash; /* the coalition's pin holds */
    }
    (*at)->reference = reference;
    (*at)->organism = from->organism;
    for (size_t i = 0; i < from->surfaces.n; i++)
        door_catalog_put_surface(c, *at, &from->surfaces.v[i]);
    return *at;
}

static int catalog_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                        struct mk_fault *reterr)
{
    struct door_catalog *c = mk_container_of(l, struct door_catalog, files.base.loader);

    if (coa_overlay_read(path, ret))
        return 0;
    path = mk_files_join(&c->arena, c->folder, mk_str_of(path));
    return mk_files_read(c->files.loop, ret, path, 0, COA_FILE_MAX, reterr) == 0 ? 0 : MK_EINVALID;
}

int door_catalog_open(struct door_catalog *c, struct mk_env *loop, const char *path,
                      struct mk_fault *reterr)
{
    struct coa_organism_ids alone;
    struct coa_component *all;
    size_t n;
    int rv;

    c->files =
        (struct coa_disk_loader){COA_SERVICE_LOADER(catalog_load, coa_known_services()), loop};
    rv = coa_file_open(&c->file, path, &c->files.base.loader, reterr);
    if (rv == 0)
        rv = coa_file_locate(&c->file, path, &c->files.base.loader, reterr);
    if (rv != 0)
        return rv;
    coa_coalition_derive(&c->file.config, &c->ids, NULL);
    c->modules = &c->file;
    c->module_ids = c->ids;
    c->fingerprint = c->ids.coalition_id;
    if (c->file.alone != NULL) {
        coa_organism_file_ids(c->file.alone, &alone);
        c->fingerprint = alone.organism_id;
    }
    n = coa_file_components(&c->file, &c->ids, &all, &c->arena);
    for (size_t i = 0; i < n; i++)
        catalog_put(c, &all[i]);
    return 0;
}

/* root NULL: does it have any? */
static bool catalog_has_module(const struct coa_coalition_ids *ids, const struct mk_id *root)
{
    for (size_t i = 0; i < MK_COUNT(ids->modules); i++) {
        if (ids->modules[i].shipped &&
            (root == NULL || mk_id_eq(root, &ids->modules[i].module_root)))
            return true;
    }
    return false;
}

int door_catalog_add_modules(struct door_catalog *c, const char *path, struct mk_fault *reterr)
{
    struct door_extra *extra = mk_arena_take(&c->arena, sizeof *extra);
    struct coa_component *all;
    size_t n;
    int rv;

    if (catalog_has_module(&c->ids, NULL))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: the agent's coalition has modules of its own; remove this file", path);
    rv = coa_file_open(&extra->file, path, &c->files.base.loader, reterr);
    if (rv != 0)
        return rv;
    extra->next = c->extras;
    c->extras = extra;
    c->modules = &extra->file;
    coa_coalition_derive(&extra->file.config, &c->module_ids, NULL);
    if (!catalog_has_module(&c->module_ids, NULL))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: expected the handshake of a coalition with modules, such as Compute",
                        path);
    n = coa_file_components(&extra->file, &c->module_ids, &all, &c->arena);
    for (size_t i = 0; i < n; i++) {
        if (catalog_has_module(&c->module_ids, &all[i].reference.stable_id))
            catalog_put(c, &all[i]);
    }
    return 0;
}

const char *door_catalog_path(const char *with)
{
    size_t n = strcspn(with, "=/");

    return with[n] == '=' && !door_path_exists(with) ? with + n + 1 : with;
}

static bool catalog_is_other(const struct door_catalog *c, const struct door_component *k,
                             const struct mk_reference *r)
{
    /* Where a coalition's reference names no operator, it has the coalition's. */
    if (k->organism == NULL && mk_peer_eq(&k->reference.operator_.v, &c->file.operator.v))
        return false;
    if (k->reference.operator_.some && r->operator_.some)
        return !mk_peer_eq(&k->reference.operator_.v, &r->operator_.v);
    return k->added != NULL && !mk_id_eq(&k->reference.deployment, &r->deployment);
}

/* A stable id is the hash of a name that each owner chooses, and surfaces and Deployments go by it.
 * So two agents of one name cannot be told apart, whatever they are called here. */
static int catalog_admit(const struct door_catalog *c, const struct mk_reference *r,
                         struct mk_str name, const char *path, struct mk_fault *reterr)
{
    const struct door_component *same = door_component_of(c, &r->stable_id);
    const struct door_component *named = door_component_named(c, name);

    if (same != NULL && catalog_is_other(c, same, r))
        return mk_fault(reterr, MK_EINVALID,
                        "two agents have one name, and so one stable id; leave one out, or have "
                        "its owner choose another name: %s and %s",
                        path, same->added != NULL ? same->added : same->name);
    if (named != NULL && named != same)
        return mk_fault(reterr, MK_EINVALID, "%s: the name %s is taken; choose another", path,
                        named->name);
    if (name.n > MK_NAME_MAX)
        return mk_fault(reterr, MK_EINVALID, "%s: a name has at most %u bytes", path, MK_NAME_MAX);
    return 0;
}

int door_catalog_add(struct door_catalog *c, struct door_component **ret, const char *with,
                     struct mk_fault *reterr)
{
    const char *path = door_catalog_path(with);
    const struct mk_str name = {with, path != with ? (size_t)(path - with) - 1 : 0};
    const char *inside = mk_files_join(&c->arena, path, MK_STR("agent.toml"));
    struct door_extra *extra = mk_arena_take(&c->arena, sizeof *extra);
    struct door_component *added;
    struct coa_component only;
    int rv = coa_file_open(&extra->file, door_path_exists(inside) ? inside : path,
                           &c->files.base.loader, reterr);

    if (rv != 0)
        return rv;
    extra->next = c->extras;
    c->extras = extra;
    if (coa_file_component(&only, &extra->file, NULL, &c->arena, NULL) != 0 ||
        only.organism == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s: expected an organism file or an agent directory",
                        path);
    rv = catalog_admit(c, &only.reference, name, path, reterr);
    if (rv != 0)
        return rv;
    if (name.n > 0)
        only.reference.label = mk_arena_str(&c->arena, name);
    added = door_component_of(c, &only.reference.stable_id);
    if (added == NULL || (added->bond == NULL && added->hosted == NULL)) /* else it is in use */
        added = catalog_put(c, &only);
    added->added = mk_arena_str(&c->arena, mk_str_of(path)).p;
    if (ret != NULL)
        *ret = added;
    return 0;
}

struct door_component *door_catalog_add_shadow(struct door_catalog *c,
                                               const struct door_component *agent)
{
    struct coa_organism_file *file = mk_arena_copy(&c->arena, agent->organism, sizeof *file);
    struct coa_component shadow = {
        .reference = agent->reference, .organism = file, .surfaces = file->surfaces};
    size_t n = mk_min(file->config.name.n, MK_NAME_MAX - strlen(AGENT_SHADOW_SUFFIX));

    shadow.reference.label = file->config.name = mk_str_of(
        mk_arena_printf(&c->arena, "%.*s" AGENT_SHADOW_SUFFIX, (int)n, file->config.name.p));
    shadow.reference.stable_id = coa_organism_stable_id(&file->config);
    shadow.reference.has_version0 = shadow.reference.content_hash.some = false;
    return catalog_put(c, &shadow);
}

void door_catalog_done(struct door_catalog *c)
{
    for (struct door_extra *extra = c->extras; extra != NULL; extra = extra->next)
        coa_coalition_file_done(&extra->file);
    coa_coalition_file_done(&c->file);
    mk_arena_done(&c->arena);
}

struct door_surface *door_surface_named(const struct door_catalog *c, struct mk_str name)
{
    struct door_surface *s = c->surfaces;

    while (s != NULL && !mk_str_is(name, s->name))
        s = s->next;
    return s;
}

struct door_surface *door_surface_of(const struct door_catalog *c, const struct mk_id *id)
{
    struct door_surface *s = c->surfaces;

    while (s != NULL && !mk_id_eq(id, &s->id))
        s = s->next;
    return s;
}

struct door_surface *door_surface_like(const struct door_catalog *c,
                                       const struct door_component *of,
                                       const struct mk_surface_spec *spec)
{
    for (struct door_surface *s = c->surfaces; s != NULL; s = s->next) {
        struct mk_id id;

        if ((of != NULL && s->component != of) || strcmp(s->spec.name, spec->name) != 0)
            continue;
        id = mk_surface_id(spec, &s->component->reference.stable_id);
        if (mk_id_eq(&id, &s->id))
            return s;
    }
    return NULL;
}
