/* present.c - see present.h. */
#include "present.h"
#include "later_hosts.h"
#include "target.h"

#include <string.h>

struct present_file {
    const char *path;
    struct coa_coalition_file *file;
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
        r->error = mk_fault(r->fault, error, "%s", why->text);
}

/** NULL: it cannot be read. Files are opened oldest first, so each one's contacts take precedence
 * over those so far. */
static const struct coa_coalition_file *present_open(struct present_reading *r, const char *path)
{
    const struct present_file *v = (const void *)r->p->opened.p;
    struct present_file x = {path};
    struct mk_fault why = {{0}};
    int rv;

    for (size_t i = 0; i < r->p->opened.n / sizeof *v; i++) {
        if (strcmp(v[i].path, path) == 0)
            return v[i].file;
    }
    x.file = mk_arena_take(r->arena, sizeof *x.file);
    rv = coa_file_open(x.file, path, disk_loader(), &why);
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
    io->reference = c.reference;
    io->stable_id = c.reference.stable_id;
    io->deployment = c.reference.deployment;
    return rv == 0;
}

static void present_add(struct present_reading *r, struct present_component c)
{
    const struct present_component *v = (const void *)r->components.p;

    if (!present_identify(r, &c) ||
        generations_has_ended(&r->p->generations, &c.stable_id, &c.deployment))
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
    struct coa_contacts later = {0};
    struct mk_fault why = {{0}};

    present_note(r, later_hosts_read(&later, p->dir, r->arena, &why), &why);
    p->hosts = coa_contacts_merge(p->generations.node.peers, p->hosts, r->arena);
    p->hosts = coa_contacts_merge(later, p->hosts, r->arena);
}

int present_read(struct present *ret, const char *path, struct mk_fault *reterr)
{
    struct generations *g = &ret->generations;
    struct present_reading r = {ret, &g->arena, .fault = reterr};

    *ret = (struct present){0};
    generations_read(g, path);
    if (g->config == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s is not a node's directory with a valid node.toml",
                        path);
    ret->dir = target_directory(path);
    for (size_t i = 0; i < g->node.n_components; i++)
        present_add_stated(&r, &g->node.components[i]);
    for (size_t k = 0; k < g->n; k++) {
        for (size_t i = 0; i < g->v[k].manifest.components.n; i++)
            present_add_released(&r, &g->v[k], &g->v[k].manifest.components.v[i]);
    }
    present_add_hosts(&r);
    ret->n = r.components.n / sizeof *ret->v;
    if (ret->n > 0)
        ret->v = mk_arena_copy(r.arena, r.components.p, r.components.n);
    mk_buf_done(&r.components);
    ret->file = target_file(ret->dir);
    if (ret->file == ret->dir)
        ret->file = NULL;
    return r.error;
}

void present_done(struct present *p)
{
    const struct present_file *v = (const void *)p->opened.p;

    for (size_t i = 0; i < p->opened.n / sizeof *v; i++)
        coa_coalition_file_done(v[i].file);
    mk_buf_done(&p->opened);
    generations_done(&p->generations);
}
