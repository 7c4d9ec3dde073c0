/* open.c - from the path that a user names to a coalition that can be bound (coalition/bind.h).
 *
 * Everything that binds works on a coalition file. So an organism file is presented as a coalition
 * with that one member, a lattice file as one with its six, and the directory of `coalition up` as
 * the local.toml in it. A published folder stands for its handshake, and any other directory for
 * its coalition.toml. */
#include <coalition/bind.h>
#include <coalition/members.h>
#include <coalition/report.h>
#include <internal/bond_hosts.h>
#include <internal/calls.h>

#include <stdio.h>
#include <string.h>

static int open_organism(struct coa_coalition_file *ret, const char *path, struct mk_bytes bytes,
                         struct coa_loader *loader, struct mk_fault *reterr)
{
    struct coa_organism_file *own = mk_alloc(sizeof *own);
    struct coa_notes notes;
    struct coa_organism_ref ref;
    struct coa_organism_ids ids;
    int rv = coa_organism_file_read(own, path, bytes, loader, reterr);

    if (rv != 0) {
        mk_free(own);
        return rv;
    }
    coa_organism_file_ids(own, &ids);
    ref = (struct coa_organism_ref){.role = own->config.name, .stable_id = ids.stable_id};
    notes = own->notes;
    notes.organism = own; /* coa_coalition_file_done() frees it */
    *ret = (struct coa_coalition_file){.config = {.schema_version = COA_SCHEMA_VERSION,
                                                  .seed = COA_ROOT_SEED,
                                                  .instance_name = own->config.name},
                                       .peers = own->notes.committee,
                                       .foreign = own->foreign,
                                       .warnings = own->warnings,
                                       .alone = own};
    ret->config.organisms =
        (struct coa_organism_refs){mk_arena_copy(&ret->arena, &ref, sizeof ref), 1};
    ret->organisms = mk_arena_copy(&ret->arena, &notes, sizeof notes);
    return 0;
}

/** Gives io the lattice's organisms as its own, pinned, and their members as its peers. */
static void open_lattice_members(struct coa_coalition_file *io, const struct coa_lattice_file *l,
                                 struct mk_arena *a)
{
    struct coa_organism_ref *refs = mk_arena_take(a, COA_LATTICE_ORGANISMS * sizeof *refs);
    struct coa_notes *notes = mk_arena_take(a, COA_LATTICE_ORGANISMS * sizeof *notes);

    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++) {
        refs[i] = coa_organism_reference(&l->organisms[i]->config,
                                         mk_str_of(COA_LATTICE_ORGANISM_NAMES[i]), true);
        notes[i] = l->organisms[i]->notes;
        notes[i].organism = l->organisms[i];
        if (io->peers.n == 0)
            io->peers = notes[i].committee;
    }
    io->config.organisms = (struct coa_organism_refs){refs, COA_LATTICE_ORGANISMS};
    io->organisms = notes;
}

static int open_lattice(struct coa_coalition_file *ret, const char *path, struct mk_bytes bytes,
                        struct coa_loader *loader, struct mk_fault *reterr)
{
    struct coa_lattice_file *l = mk_alloc(sizeof *l);
    int rv = coa_lattice_file_parse(l, path, bytes, loader, reterr);

    if (rv != 0) {
        mk_free(l);
        return rv;
    }
    *ret = (struct coa_coalition_file){.config = {.schema_version = COA_SCHEMA_VERSION,
                                                  .seed = COA_ROOT_SEED,
                                                  .instance_name = l->config.name},
                                       .warnings = l->warnings,
                                       .lattice = l};
    open_lattice_members(ret, l, &ret->arena);
    return 0;
}

static int open_bytes(struct coa_coalition_file *ret, const char *path, struct mk_bytes bytes,
                      struct coa_loader *loader, struct mk_fault *reterr)
{
    enum coa_file_kind kind;
    struct mk_fault ignored; /* the parser that follows reports it */

    if (coa_file_kind(&kind, path, bytes, &ignored) != 0)
        kind = COA_FILE_COALITION;
    if (kind == COA_FILE_LATTICE)
        return open_lattice(ret, path, bytes, loader, reterr);
    if (kind == COA_FILE_ORGANISM)
        return open_organism(ret, path, bytes, loader, reterr);
    return coa_coalition_file_parse(ret, path, bytes, loader, reterr);
}

static void open_put_contacts(struct mk_buf *all, struct coa_contacts more)
{
    if (more.n > 0)
        mk_buf_put(all, more.v, more.n * sizeof *more.v);
}

/* Everything that binds dials the coalition's `peers`, so those of its members are added there. */
static void open_add_members_peers(struct coa_coalition_file *io)
{
    struct mk_buf all = {0};
    const struct coa_contacts stated = io->peers;

    if (io->alone == NULL)
        open_put_contacts(&all, stated);
    for (size_t i = 0; io->organisms != NULL && i < io->config.organisms.n; i++) {
        if (io->organisms[i].organism != NULL)
            open_put_contacts(&all, io->organisms[i].organism->peers);
    }
    if (io->alone != NULL) /* these are its first roster, which comes after the later hosts */
        open_put_contacts(&all, stated);
    if (all.n / sizeof *stated.v > stated.n)
        io->peers = (struct coa_contacts){mk_arena_copy(&io->arena, all.p, all.n),
                                          all.n / sizeof *stated.v};
    mk_buf_done(&all);
}

int coa_file_open(struct coa_coalition_file *ret, const char *path, struct coa_loader *loader,
                  struct mk_fault *reterr)
{
    static const char *const entries[] = {"local.toml", COA_HANDSHAKE_ENTRY, "coalition.toml"};
    struct mk_buf bytes = {0}, inside = {0};
    struct mk_fault ignored;
    int rv = loader->load(loader, path, &bytes, reterr);

    *ret = (struct coa_coalition_file){0};
    for (size_t i = 0; rv != 0 && path[0] != '\0' && i < MK_COUNT(entries); i++) {
        mk_buf_clear(&bytes);
        mk_buf_clear(&inside);
        mk_buf_printf(&inside, "%s/%s%c", path, entries[i], 0);
        if (loader->load(loader, (const char *)inside.p, &bytes, &ignored) == 0) {
            path = (const char *)inside.p;
            rv = 0;
        }
    }
    if (rv == 0)
        rv = open_bytes(ret, path, mk_buf_bytes(&bytes), loader, reterr);
    if (rv == 0) {
        ret->origin = mk_arena_str(&ret->arena, mk_str_of(path));
        open_add_members_peers(ret);
        coa_hosts_load(ret, path, loader);
    }
    mk_buf_done(&bytes);
    mk_buf_done(&inside);
    return rv;
}

const char *coa_up_directory(struct mk_str name, char out[COA_UP_DIRECTORY_MAX])
{
    snprintf(out, COA_UP_DIRECTORY_MAX, "coalition-%.*s", (int)name.n, name.p);
    for (char *c = out; (c = strchr(c, '/')) != NULL;)
        *c = '_';
    return out;
}

/* Is that organism, with its content and ACL, the one member of this file? */
static bool open_runs(const struct coa_coalition_file *local, const struct coa_organism_file *own)
{
    struct coa_organism_ids ours, theirs;

    if (local->serialised || local->config.organisms.n != 1 || local->organisms[0].organism == NULL)
        return false;
    coa_organism_file_ids(own, &ours);
    coa_organism_file_ids(local->organisms[0].organism, &theirs);
    return mk_id_eq(&ours.organism_id, &theirs.organism_id);
}

int coa_file_locate(struct coa_coalition_file *f, const char *path, struct coa_loader *loader,
                    struct mk_fault *reterr)
{
    const struct coa_organism_file *own = f->alone;
    struct coa_coalition_file local;
    struct mk_fault ignored;
    char dir[COA_UP_DIRECTORY_MAX];

    if (own == NULL || own->notes.committee.n > 0 || own->notes.operator.some)
        return 0;
    if (coa_file_open(&local, coa_up_directory(own->config.name, dir), loader, &ignored) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s states no committee, and there is no ./%s: run `coalition up %s` in "
                        "this folder, or name the directory of `up` instead of the file",
                        path, dir, path);
    if (!open_runs(&local, own)) {
        coa_coalition_file_done(&local);
        return mk_fault(reterr, MK_EINVALID,
                        "%s states no committee, and ./%s was made for another content or ACL: "
                        "name the directory of `coalition up` instead of the file",
                        path, dir);
    }
    coa_coalition_file_done(f);
    *f = local;
    f->alone = f->organisms[0].organism;
    return 0;
}

/** Appends a lattice's organisms to v, labelled by their names; returns how many. l may be NULL. */
static size_t open_lattice_components(struct coa_component *v, const struct coa_lattice_file *l,
                                      struct mk_arena *arena)
{
    struct coa_coalition_file six = {0};

    if (l != NULL)
        open_lattice_members(&six, l, arena);
    for (size_t i = 0; i < six.config.organisms.n; i++) {
        v[i] = (struct coa_component){.surfaces = l->organisms[i]->surfaces,
                                      .organism = l->organisms[i]};
        coa_organism_binding(&six, i, &v[i].reference, arena);
        v[i].reference.label = l->organisms[i]->config.name;
    }
    return six.config.organisms.n;
}

size_t coa_file_components(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                           struct coa_component **ret, struct mk_arena *arena)
{
    size_t n = 0, n_organisms = f->config.organisms.n;
    size_t room = COA_MODULE_KINDS + n_organisms + COA_LATTICE_ORGANISMS * f->config.lattices.n;
    struct coa_component *v = mk_arena_take(arena, room * sizeof *v);

    for (unsigned k = 0; k < COA_MODULE_KINDS; k++) {
        if (coa_module_reference(f, ids, k, &v[n].reference, arena) != 0)
            continue;
        v[n].is_module = true;
        v[n].kind = k;
        v[n].choices = f->modules[k].choices;
        v[n++].surfaces = coa_module_surfaces(k);
    }
    for (size_t i = 0; i < n_organisms; i++, n++) {
        coa_organism_binding(f, i, &v[n].reference, arena);
        v[n].organism = f->organisms != NULL ? f->organisms[i].organism : NULL;
        if (v[n].organism != NULL)
            v[n].surfaces = v[n].organism->surfaces;
    }
    for (size_t i = 0; f->lattices != NULL && i < f->config.lattices.n; i++)
        n += open_lattice_components(v + n, f->lattices[i].lattice, arena);
    for (size_t i = 0; i < n; i++) {
        if (v[i].organism != NULL)
            v[i].choices = v[i].organism->notes.choices;
    }
    *ret = v;
    return n;
}

int coa_member_check_readable(const struct coa_coalition_file *f, const struct mk_id *stable_id,
                              struct mk_fault *reterr)
{
    for (size_t i = 0; f->organisms != NULL && i < f->config.organisms.n; i++) {
        const struct coa_organism_ref *member = &f->config.organisms.v[i];

        if (f->organisms[i].unreadable.p != NULL && mk_id_eq(&member->stable_id, stable_id))
            return mk_fault_for(
                reterr, MK_EMALFORMED, f->organisms[i].unreadable_cause,
                "%s cannot be used; correct its `config`, or name its handshake there: %s",
                member->role.p, f->organisms[i].unreadable.p);
    }
    return 0;
}

static bool open_is_named(const struct coa_component *c, const char *name)
{
    const struct coa_named own = {c->reference.label, c->reference.stable_id};

    return coa_named_by_word(&own, 1, mk_str_of(name)) != NULL ||
           (c->organism != NULL && mk_str_is(c->organism->config.name, name));
}

int coa_file_component(struct coa_component *ret, const struct coa_coalition_file *f,
                       const char *name, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct coa_component *v, *by_role = NULL, *found = NULL;
    struct coa_coalition_ids ids;
    struct mk_buf known = {0};
    size_t n;

    coa_coalition_derive(&f->config, &ids, NULL);
    n = coa_file_components(f, &ids, &v, arena);
    for (size_t i = 0; i < n; i++) {
        struct mk_str label = v[i].reference.label;

        if (by_role == NULL && name != NULL && !v[i].is_module && mk_str_is(label, name))
            by_role = &v[i];
        if (found == NULL && (name == NULL ? n == 1 : open_is_named(&v[i], name)))
            found = &v[i];
        mk_buf_printf(&known, "%s%.*s", i > 0 ? ", " : "", (int)label.n, label.p);
    }
    mk_buf_printf(&known, "%s%c", n == 0 ? "none" : "", 0);
    if (found != NULL)
        *ret = by_role != NULL ? *by_role : *found;
    else if (name == NULL)
        mk_fault(reterr, MK_ENOTFOUND, "name a component; the file has: %s", (char *)known.p);
    else
        mk_fault(reterr, MK_ENOTFOUND,
                 "the file ships no %s, and references no such role; it has: %s", name,
                 (char *)known.p);
    mk_buf_done(&known);
    return found != NULL ? coa_member_check_readable(f, &ret->reference.stable_id, reterr)
                         : MK_ENOTFOUND;
}
