/* package.c - writes the release: copies of the new files, the Deployments, and last of all the
 * manifest that lists them. */
#include "handshake_folder.h"
#include "rotation/internal.h"
#include "overlay.h"
#include "routes.h"

#include <coalition/report.h>
#include <mosaik/deployment.h>
#include <mosaik/text.h>

struct package {
    struct rotation *r;
    struct mk_buf files, components, ends; /* the manifest's lists */
};

static const char *package_name(struct rotation *r, const struct mk_id *id, const char *ending)
{
    return mk_arena_printf(&r->arena, "%.16s.%s", MK_HEX(id), ending);
}

const char *rotation_record_name(struct rotation *r, const struct mk_id *deployment)
{
    return package_name(r, deployment, "deployment");
}

/* --- Deployments ------------------------------------------------------------------------------ */

/** What a reader would bind who knows only the stable id and the operator. */
static int package_in_use(struct rotation *r, struct mk_bond_status *ret,
                          const struct mk_reference *of)
{
    const struct mk_reference loose = {of->label, of->stable_id, .operator_ = of->operator_};
    struct mk_bond *bond = NULL;
    int rv = mk_bond_open(r->o->network, &bond, &loose, r->fault);

    if (rv == 0)
        mk_bond_status(bond, ret);
    mk_bond_close(bond);
    if (rv == 0 && ret->state == MK_BOND_FAILED)
        return mk_fault(r->fault, MK_ECONFLICT, "%s", ret->text);
    return rv;
}

int rotation_sign_record(struct rotation *r, struct mk_bytes *ret, const struct mk_reference *of)
{
    const char *name = rotation_record_name(r, &of->deployment);
    struct mk_deployment d = {of->stable_id, of->deployment, of->deployed_content,
                              .roster = of->roster, .addresses = {of->addresses, of->n_addresses}};
    struct mk_bond_status known;
    int rv = rotation_read(r->o->loop, ret, rotation_path(r, name), &r->arena, r->fault);

    if (rv != MK_ENOTFOUND)
        return rv;
    *ret = MK_BYTES(NULL, 0);
    rv = package_in_use(r, &known, of);
    if (rv != 0 || mk_id_eq(&known.deployment, &of->deployment))
        return rv;
    d.version = known.version + 1;
    mk_deployment_state_trust(&d, &of->trust, &r->arena);
    mk_deployment_sign(&d, rotation_key(r, &of->operator_));
    *ret = mk_encode_in(&r->arena, &mk_deployment_type, &d);
    return rotation_write(r, name, *ret);
}

/* --- files ------------------------------------------------------------------------------------ */

static void package_list(struct package *p, const char *name, struct mk_bytes content)
{
    const struct rotation_file file = {mk_str_of(name), mk_hash(content)};

    mk_buf_put(&p->files, &file, sizeof file);
}

/** A file on its way into the folder. The first error stays, and later calls do nothing. */
struct copy {
    const char *path;
    struct mk_buf text;
    int rv;
};

static struct copy package_begin(struct package *p, const char *path)
{
    struct coa_loader *loader = p->r->o->loader;
    struct copy c = {path};

    c.rv = loader != NULL
               ? loader->load(loader, path, &c.text, p->r->fault)
               : mk_files_read(p->r->o->loop, &c.text, path, 0, COA_FILE_MAX, p->r->fault);
    return c;
}

static int package_finish(struct package *p, struct copy c, const char *name)
{
    if (c.rv == 0)
        c.rv = rotation_write(p->r, name, mk_buf_bytes(&c.text));
    package_list(p, name, mk_buf_bytes(&c.text));
    mk_buf_done(&c.text);
    return c.rv;
}

/** Begins to copy a file that another one names. */
static struct copy package_begin_named(struct package *p, const struct copy *by, struct mk_str path)
{
    return package_begin(p, mk_files_beside(&p->r->arena, by->path, path));
}

/** Finishes it, and points the other's key at the copy. */
static void package_link(struct package *p, struct copy *by, const char *key, struct copy named,
                         const char *name)
{
    by->rv = package_finish(p, named, name);
    if (by->rv == 0)
        by->rv = coa_text_set(&by->text, key, mk_arena_printf(&p->r->arena, "\"%s\"", name),
                              p->r->fault);
}

const char *rotation_file_of(struct rotation *r, const struct coa_organism_file *organism)
{
    struct coa_organism_ids ids;

    if (organism == NULL)
        return ROTATION_COALITION;
    coa_organism_file_ids(organism, &ids);
    return package_name(r, &ids.organism_id, "toml");
}

static void package_member(struct package *p, struct copy *coalition, const struct coa_part *member)
{
    const struct coa_lattice_file *lattice = member->notes->lattice;
    const char *key = mk_arena_printf(&p->r->arena, "%s.%zu.config",
                                      lattice != NULL ? "lattice" : "organism", member->index);
    struct copy c = package_begin_named(p, coalition, member->notes->config);

    for (unsigned i = 0; lattice != NULL && c.rv == 0 && i < COA_LATTICE_ORGANISMS; i++)
        package_link(p, &c, COA_LATTICE_ORGANISM_NAMES[i],
                     package_begin_named(p, &c, lattice->paths[i]),
                     rotation_file_of(p->r, lattice->organisms[i]));
    package_link(p, coalition, key, c,
                 lattice != NULL ? package_name(p->r, &member->ref.stable_id, "toml")
                                 : rotation_file_of(p->r, member->component.organism));
}

static int package_files(struct package *p)
{
    struct rotation *r = p->r;
    struct copy c = package_begin(p, r->after.path);

    for (const struct rotation_move *m = r->moves; c.rv == 0 && m < r->moves_end; m++) {
        const struct coa_notes *notes = m->change.after != NULL ? m->change.after->notes : NULL;

        if (notes != NULL && notes->config.p != NULL &&
            (notes->lattice != NULL || notes->organism != NULL))
            package_member(p, &c, m->change.after);
    }
    return package_finish(p, c, rotation_file_of(r, r->after.file.alone));
}

/* --- the manifest ----------------------------------------------------------------------------- */

static struct mk_peers package_with_self(struct rotation *r, struct mk_peers sorted)
{
    const struct mk_peer *self = mk_network_peer(r->o->network);
    struct mk_peer *v = mk_arena_take(&r->arena, (sorted.n + 1) * sizeof *v);
    /* The node looks only for itself, so a full list may lose a peer. */
    const size_t n = mk_min(sorted.n, MK_ROSTER_MAX - 1);
    size_t at = n;

    memcpy(v, sorted.v, n * sizeof *v);
    for (; at > 0 && mk_peer_cmp(&v[at - 1], self) > 0; at--)
        v[at] = v[at - 1];
    v[at] = *self;
    return (struct mk_peers){v, n + 1};
}

static void package_component(struct package *p, const struct mk_reference *of,
                              const struct coa_organism_file *organism,
                              const struct coa_part *replaced, bool joins)
{
    struct rotation *r = p->r;
    const char *name = rotation_record_name(r, &of->deployment);
    struct rotation_component c = {.file = mk_str_of(rotation_file_of(r, organism)),
                                   .component = {organism == NULL, of->label},
                                   .stable_id = of->stable_id,
                                   .deployment = of->deployment,
                                   .peers = of->roster.peers};
    struct mk_bytes record;

    if (joins)
        c.peers = package_with_self(r, c.peers);
    if (replaced != NULL)
        c.replaces = (struct mk_opt_id){true, replaced->ref.stable_id};
    if (rotation_read(r->o->loop, &record, rotation_path(r, name), &r->arena, NULL) == 0) {
        c.record = (struct rotation_opt_name){true, mk_str_of(name)};
        package_list(p, name, record);
    }
    mk_buf_put(&p->components, &c, sizeof c);
}

static int package_predecessor(struct package *p, const struct coa_change *c)
{
    struct rotation *r = p->r;
    const char *name =
        rotation_predecessor_name(&r->arena, &c->after->component.reference.deployment);
    const struct mk_bytes id = mk_str_bytes(mk_str_of(
        mk_arena_printf(&r->arena, "%s\n", MK_HEX(&c->before->component.reference.deployment))));

    package_list(p, name, id);
    return rotation_write(r, name, id);
}

static int package_flag(struct package *p, const char *name)
{
    package_list(p, name, MK_BYTES("", 0));
    return rotation_write(p->r, name, MK_BYTES("", 0));
}

/* The file records that the release has the organism. Only a listed one permits founding it. */
static int package_addition(struct package *p, const struct rotation_move *m)
{
    const struct coa_component *c = &m->change.after->component;
    const char *name = rotation_addition_name(&p->r->arena, &c->reference.deployment);

    package_component(p, &c->reference, c->organism, NULL, /* joins= */ false);
    return m->has_run ? rotation_write(p->r, name, MK_BYTES("", 0)) : package_flag(p, name);
}

static int package_terms(struct package *p)
{
    struct rotation *r = p->r;
    const struct mk_bytes ms =
        mk_str_bytes(mk_str_of(mk_arena_printf(&r->arena, "%" PRIu64 "\n", rotation_grace_ms(r))));
    int rv = r->is_detached ? package_flag(p, ROTATION_DETACHED) : 0;

    if (rv == 0 && r->is_abandoned)
        rv = package_flag(p, ROTATION_ABANDONED);
    if (rv != 0 || !r->ends)
        return rv;
    package_list(p, ROTATION_GRACE, ms);
    return rotation_write(r, ROTATION_GRACE, ms);
}

static int package_manifest(struct package *p, enum rotation_stage_tag stage)
{
    struct rotation *r = p->r;
    struct rotation_release release = {r->journal.started_ms, {stage}};

    if (rotation_starts_signers(r))
        package_component(p, &r->after.issuer, NULL, NULL, /* joins= */ false);
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct coa_change *c = &m->change;
        int rv = m->carries ? package_predecessor(p, c) : m->founds ? package_addition(p, m) : 0;

        if (rv == 0 && m->keeps_hosts)
            rv = package_flag(
                p, rotation_succession_name(&r->arena, &c->before->component.reference.deployment,
                                            &c->after->component.reference.deployment));
        if (rv != 0)
            return rv;
        if (m->starts && stage != rotation_stage_Signing)
            package_component(p, &c->after->component.reference, c->after->component.organism,
                              c->before, m->joins);
        if (m->ends && !coa_change_stays(c))
            mk_buf_put(&p->ends, &c->before->ref.stable_id, sizeof(struct mk_id));
    }
    release.components.v = (const void *)p->components.p;
    release.components.n = p->components.n / sizeof *release.components.v;
    release.ends = (struct mk_ids){(const void *)p->ends.p, p->ends.n / sizeof *release.ends.v};
    release.files =
        (struct rotation_files){(const void *)p->files.p, p->files.n / sizeof *release.files.v};
    return rotation_write_json(r, ROTATION_MANIFEST, &rotation_release_type, &release);
}

int rotation_deliver(struct rotation *r, enum rotation_stage_tag stage)
{
    struct package p = {r};
    int rv = package_files(&p);

    if (rv == 0)
        rv = package_terms(&p);
    if (rv == 0)
        rv = package_manifest(&p, stage);
    mk_buf_done(&p.files);
    mk_buf_done(&p.components);
    mk_buf_done(&p.ends);
    if (rv == 0 && r->proposal != NULL)
        rv = rotation_send_stage(r, NULL, /* complete= */ false);
    if (rv == 0 && r->o->deliver != NULL)
        return r->o->deliver(r->o->arg, r->fault);
    if (rv == 0 && r->proposal == NULL)
        rotation_note(r, "each member's node needs %s, as it is now, in its `releases`",
                      r->o->folder);
    return rv;
}

/* The new file may have been written without the relays that the hosts use. */
static int package_add_relays(struct rotation *r, struct coa_handshake *io)
{
    const struct coa_coalition_file *f = &r->after.file;
    const struct coa_routes routes = {f->alone != NULL ? f->alone->peers : f->peers, r->relays};
    struct mk_buf text = {0};
    int rv;

    if (f->lattice != NULL || f->serialised ||
        coa_routes_list(&routes, &r->arena).n <= routes.hosts.n)
        return 0;
    mk_buf_put(&text, io->json.p, io->json.n);
    coa_handshake_done(io);
    *io = (struct coa_handshake){0};
    rv = coa_routes_put(&text, &routes, r->fault);
    if (rv == 0)
        rv = coa_handshake_make(io, coa_overlay_add(r->after.path, mk_buf_bytes(&text)),
                                &r->files.base.loader, r->fault);
    mk_buf_done(&text);
    return rv;
}

int rotation_write_handshake(struct rotation *r)
{
    struct coa_handshake h = {0};
    int rv = coa_handshake_make(&h, r->after.path, &r->files.base.loader, r->fault);

    if (rv == 0)
        rv = package_add_relays(r, &h);
    if (rv == 0)
        rv = coa_handshake_save(r->o->loop, rotation_path(r, "handshake"), &h, /* as_entry= */ true,
                                r->fault);
    if (rv == 0)
        rotation_note(r, "give integrators %s and the page in %s", r->after.path,
                      rotation_path(r, "handshake"));
    coa_handshake_done(&h);
    return rv;
}
