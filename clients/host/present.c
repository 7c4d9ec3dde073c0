/* present.c - see present.h. */
#include "host/present.h"
#include "host/later_hosts.h"
#include "host/successors.h"

#include <coalition/report.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <string.h>

struct present_file {
    const char *path;
    struct coa_coalition_file *file;
    size_t generation; /* 0: the node file names it; else its release's place, from 1 */
};

struct present_reading {
    struct present *p;
    struct mk_arena *arena;
    struct mk_buf components;
    int error; /* the first */
    struct mk_fault *fault;
};

static void present_note(struct present_reading *r, int error, const struct mk_fault *why)
{
    if (r->error == 0 && error != 0)
        r->error = mk_fault_from(r->fault, error, why, "%s", why->text);
}

static size_t present_generation_of(const struct present *p, const char *path)
{
    for (size_t k = 0; k < p->generations.n; k++) {
        struct mk_str rest = mk_str_of(path);

        if (mk_str_skip(&rest, p->generations.v[k].folder) && mk_str_skip(&rest, "/"))
            return k + 1;
    }
    return 0;
}

/** NULL: it cannot be read. Files are opened oldest first, so each one's contacts take precedence
 * over those so far. */
static const struct coa_coalition_file *present_open(struct present_reading *r, const char *path)
{
    const struct present_file *v = (const void *)r->p->opened.p;
    struct present_file x = {path, .generation = present_generation_of(r->p, path)};
    struct mk_fault why = {{0}};
    int rv;

    for (size_t i = 0; i < r->p->opened.n / sizeof *v; i++) {
        if (strcmp(v[i].path, path) == 0)
            return v[i].file;
    }
    x.file = mk_arena_take(r->arena, sizeof *x.file);
    rv = coa_file_open(x.file, path, r->p->generations.io->loader, &why);
    present_note(r, rv, &why);
    if (rv != 0)
        return NULL;
    mk_buf_put(&r->p->opened, &x, sizeof x);
    r->p->hosts = coa_contacts_merge(coa_file_contacts(x.file, r->arena), r->p->hosts, r->arena);
    return x.file;
}

static bool present_identify(struct present_reading *r, struct present_component *io)
{
    const struct coa_coalition_file *f = present_open(r, io->file);
    struct coa_coalition_ids ids;
    struct coa_component c = {0};
    struct mk_fault why = {{0}};
    int rv = 0;

    if (f == NULL)
        return false;
    if (io->kind != NULL && strcmp(io->kind, "ticket_issuer") == 0) {
        coa_coalition_derive(&f->config, &ids, NULL);
        c.reference.stable_id = ids.tickets_root;
        c.reference.deployment = ids.issuer_deployment;
    } else {
        rv = coa_file_component(&c, f, io->kind, r->arena, &why);
    }
    present_note(r, rv, &why);
    io->name = io->kind != NULL ? io->kind : mk_arena_str(r->arena, f->config.instance_name).p;
    io->opened = f;
    io->organism = c.organism;
    io->reference = c.reference;
    io->choices = c.choices;
    io->stable_id = c.reference.stable_id;
    io->deployment = c.reference.deployment;
    return rv == 0;
}

bool present_has_read(const struct present *p, const char *file)
{
    const struct present_file *v = (const void *)p->opened.p;

    for (size_t i = 0; i < p->opened.n / sizeof *v; i++) {
        if (strcmp(v[i].path, file) == 0)
            return true;
    }
    return false;
}

static bool present_file_has(const struct coa_coalition_file *f, const struct mk_id *deployment)
{
    struct mk_arena arena = {0};
    struct coa_coalition_ids ids;
    struct coa_component *v;
    bool has;

    coa_coalition_derive(&f->config, &ids, NULL);
    has = mk_id_eq(&ids.issuer_deployment, deployment);
    for (size_t i = coa_file_components(f, &ids, &v, &arena); i-- > 0;)
        has |= mk_id_eq(&v[i].reference.deployment, deployment);
    mk_arena_done(&arena);
    return has;
}

/** The place of the first release that knows the deployment; 0 if the node file does, or none. */
static size_t present_known_since(const struct present *p, const struct mk_id *deployment)
{
    const struct present_file *v = (const void *)p->opened.p;

    for (size_t i = 0; i < p->opened.n / sizeof *v; i++) {
        if (deployment != NULL && present_file_has(v[i].file, deployment))
            return v[i].generation;
    }
    return 0;
}

/** The file of the successor that a deployment has started; NULL: there is none. */
static const char *present_successor(const struct present *p, const struct mk_id *deployment,
                                     struct mk_arena *a)
{
    const struct generations *g = &p->generations;
    const char *path;

    if (g->config == NULL || deployment == NULL)
        return NULL;
    path = mk_files_beside(a, g->config, mk_str_of(successors_file(&g->node, deployment, a)));
    return io_has(g->io, path) ? path : NULL;
}

/* A node has only the releases that it takes part in. So a coalition file may name a deployment
 * that is newer than the last release for that member, and only later releases can end it. */
bool present_has_ended(const struct present *p, const struct mk_id *stable_id,
                       const struct mk_id *deployment)
{
    struct generations later = p->generations;
    struct mk_arena a = {0};
    const bool is_succeeded = present_successor(p, deployment, &a) != NULL;
    size_t since;

    mk_arena_done(&a);
    if (is_succeeded)
        return true;
    if (!generations_has_ended(&later, stable_id, deployment))
        return false;
    since = present_known_since(p, deployment);
    later.v += since;
    later.n -= since;
    return generations_has_ended(&later, stable_id, deployment);
}

const char *present_member_file(struct present *p, const struct coa_coalition_file *f, size_t i)
{
    struct generations *g = &p->generations;
    const char *found;
    struct mk_reference r;

    coa_organism_binding(f, i, &r, &g->arena);
    if (!present_has_ended(p, &r.stable_id, &r.deployment))
        return NULL;
    found = present_successor(p, &r.deployment, &g->arena);
    for (size_t k = 0; k < g->n; k++) {
        const struct rotation_release *m = &g->v[k].manifest;

        for (size_t j = 0; m->stage.tag == rotation_stage_Complete && j < m->components.n; j++) {
            if (mk_id_eq(&m->components.v[j].stable_id, &r.stable_id))
                found = mk_files_join(&g->arena, g->v[k].folder, m->components.v[j].file);
        }
    }
    return found;
}

static void present_add(struct present_reading *r, struct present_component c)
{
    const struct present_component *v = (const void *)r->components.p;
    const char *successor;

    c.stated = c.file;
    if (!present_identify(r, &c))
        return;
    successor = present_successor(r->p, &c.deployment, r->arena);
    if (successor != NULL) {
        c.predecessor = (struct mk_opt_id){true, c.deployment};
        c.file = successor;
    }
    if ((successor != NULL && !present_identify(r, &c)) ||
        present_has_ended(r->p, &c.stable_id, &c.deployment))
        return;
    for (size_t i = 0; i < r->components.n / sizeof *v; i++) {
        if (mk_id_eq(&v[i].deployment, &c.deployment))
            return;
    }
    mk_buf_put(&r->components, &c, sizeof c);
}

static void present_add_stated(struct present_reading *r, const struct coa_node_component *c)
{
    const char *config = r->p->generations.config;

    if (c->coalition.p != NULL)
        present_open(r, mk_files_beside(r->arena, config, c->coalition));
    present_add(r, (struct present_component){.file = mk_files_beside(r->arena, config, c->file),
                                              .kind = c->component.p,
                                              .replica = c->replica});
}

static void present_add_released(struct present_reading *r, const struct generation *x,
                                 const struct rotation_component *c)
{
    struct present_component *v = (void *)r->components.p;

    for (size_t i = 0; c->replaces.some && i < r->components.n / sizeof *v; i++) {
        v[i].has_successor |= mk_id_eq(&v[i].stable_id, &c->replaces.v) &&
                              !mk_id_eq(&v[i].deployment, &c->deployment);
    }
    if (generations_runs(&r->p->generations, c))
        present_add(r,
                    (struct present_component){
                        .file = mk_files_join(r->arena, x->folder, c->file),
                        .kind = c->component.some ? mk_arena_str(r->arena, c->component.v).p : NULL,
                        .release = x->folder});
}

static void present_add_hosts(struct present_reading *r)
{
    struct present *p = r->p;
    struct coa_contacts lines = {0};
    struct coa_contact *newest_first;
    struct mk_fault why = {{0}};

    present_note(r, later_hosts_read(r->p->generations.io, &lines, p->dir, r->arena, &why), &why);
    newest_first = mk_arena_take(r->arena, (lines.n + 1) * sizeof *newest_first);
    for (size_t i = 0; i < lines.n; i++)
        newest_first[i] = lines.v[lines.n - 1 - i];
    p->later = coa_contacts_merge((struct coa_contacts){newest_first, lines.n},
                                  p->generations.node.peers, r->arena);
    p->hosts = coa_contacts_merge(p->later, p->hosts, r->arena);
}

/** The coalition file that the node's newest module comes from, if it lists every organism that the
 * node runs. Else NULL. */
static const char *present_common_coalition(struct present_reading *r)
{
    struct present *p = r->p;
    const struct coa_coalition_file *f;
    struct coa_component found;
    const char *path = NULL;

    for (size_t i = 0; i < p->n; i++) {
        if (p->v[i].kind != NULL && (path == NULL || p->v[i].release != NULL))
            path = p->v[i].file;
    }
    f = path != NULL ? present_open(r, path) : NULL;
    for (size_t i = 0; f != NULL && i < p->n; i++) {
        if (p->v[i].kind == NULL &&
            coa_file_component(&found, f, MK_HEX(&p->v[i].stable_id), r->arena, NULL) != 0)
            return NULL;
    }
    return path;
}

/* Such a coalition file only lists `peers`. */
static bool present_is_empty(const struct coa_coalition_file *f)
{
    bool ships = f->config.ticket_issuer != NULL;

    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++)
        ships |= coa_module_body(&f->config, kind) != NULL;
    return !ships && f->config.organisms.n + f->config.lattices.n == 0;
}

const char *present_entry_file(struct host_io *io, const char *folder, struct mk_arena *a)
{
    static const char *const names[] = {"local.toml", COA_HANDSHAKE_ENTRY, "coalition.toml",
                                        "lattice.toml", "ledger.toml"};

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        const char *path = mk_files_join(a, folder, mk_str_of(names[i]));

        if (io_has(io, path))
            return path;
    }
    return NULL;
}

/** The lattice file beside the node's organisms, if it lists all of them. Else NULL. */
static const char *present_common_lattice(struct present_reading *r)
{
    const struct present *p = r->p;
    const char *path =
        p->n > 0 ? mk_files_beside(r->arena, p->v[0].file, MK_STR("lattice.toml")) : NULL;
    const struct coa_coalition_file *f =
        path != NULL && io_has(p->generations.io, path) ? present_open(r, path) : NULL;

    for (size_t i = 0; f != NULL && i < p->n; i++) {
        if (!present_file_has(f, &p->v[i].deployment))
            return NULL;
    }
    return f != NULL ? path : NULL;
}

/* A host may have started with its own organism's file, and joined a coalition later. */
static void present_choose_file(struct present_reading *r)
{
    struct present *p = r->p;
    const char *stated = present_entry_file(p->generations.io, p->dir, r->arena), *common;

    if (strcmp(mk_file_name(p->generations.config), "node.toml") != 0 || stated == NULL)
        stated = generations_stated_file(&p->generations);
    p->file = generations_follow(&p->generations, stated, NULL);
    for (size_t i = 0; p->file != NULL && i < p->n; i++) {
        if (p->v[i].predecessor.some && strcmp(p->v[i].stated, p->file) == 0)
            p->file = p->v[i].file;
    }
    p->opened_file = p->file != NULL ? present_open(r, p->file) : NULL;
    if (p->n == 1 && p->opened_file != NULL && present_is_empty(p->opened_file)) {
        p->file = p->v[0].file;
        p->opened_file = present_open(r, p->file);
    }
    if (p->file != NULL && (p->opened_file == NULL || p->opened_file->alone == NULL))
        return;
    common = present_common_coalition(r);
    if (common == NULL && p->file == NULL)
        common = present_common_lattice(r);
    if (common != NULL) {
        p->file = common;
        p->opened_file = present_open(r, common);
    }
}

int present_complete(struct present *p, const char *path, struct mk_fault *reterr)
{
    struct generations *g = &p->generations;
    struct present_reading r = {p, &g->arena, .fault = reterr};

    if (g->config == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s is not a node's directory with a valid node.toml",
                        path);
    p->dir = io_folder_of(r.arena, g->config);
    for (size_t i = 0; i < g->node.n_components; i++)
        present_add_stated(&r, &g->node.components[i]);
    for (size_t k = 0; k < g->n; k++) {
        for (size_t i = 0; i < g->v[k].manifest.components.n; i++)
            present_add_released(&r, &g->v[k], &g->v[k].manifest.components.v[i]);
    }
    p->n = r.components.n / sizeof *p->v;
    if (p->n > 0)
        p->v = mk_arena_copy(r.arena, r.components.p, r.components.n);
    mk_buf_done(&r.components);
    present_choose_file(&r);
    present_add_hosts(&r);
    return r.error;
}

int present_load(struct host_io *io, struct present *ret, const char *config,
                 struct mk_fault *reterr)
{
    *ret = (struct present){0};
    generations_load(io, &ret->generations, config);
    return present_complete(ret, config, reterr);
}

const struct present_component *present_find(const struct present *p,
                                             const struct mk_id *deployment)
{
    for (size_t i = 0; i < p->n; i++) {
        if (mk_id_eq(&p->v[i].deployment, deployment))
            return &p->v[i];
    }
    return NULL;
}

bool present_is_predecessor(const struct present *p, const char *deployment)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->v[i].predecessor.some && strcmp(MK_HEX(&p->v[i].predecessor.v), deployment) == 0)
            return true;
    }
    return false;
}

void present_done(struct present *p)
{
    const struct present_file *v = (const void *)p->opened.p;

    for (size_t i = 0; i < p->opened.n / sizeof *v; i++)
        coa_coalition_file_done(v[i].file);
    mk_buf_done(&p->opened);
    generations_done(&p->generations);
}
