/* node_outline.c - see node_outline.h. */
#include "host/node_outline.h"
#include "host/later_hosts.h"
#include "host/node_relays.h"
#include "host/present.h"
#include "host/successors.h"

#include <internal/carry.h>
#include <internal/outline.h>
#include <mosaik/text.h>

/* Leaves room among a network's first contacts for those of the files. */
#define OUTLINE_HINTS_MAX 32u

struct outline_draft {
    struct present *p;
    struct mk_buf parts; /* struct mk_outline_part */
    struct mk_arena arena;
};

static struct mk_outline_parts outline_parts(const struct outline_draft *d)
{
    return (struct mk_outline_parts){(const void *)d->parts.p,
                                     d->parts.n / sizeof(struct mk_outline_part)};
}

static void outline_add(struct outline_draft *d, const char *kind, const struct mk_reference *r,
                        struct mk_str operator_name)
{
    const struct mk_outline_part part = {.name = r->label,
                                         .kind = kind,
                                         .stable_id = r->stable_id,
                                         .deployment = r->deployment,
                                         .operator_ = r->operator_,
                                         .operator_name = operator_name,
                                         .first_hosts = r->roster.peers};

    mk_buf_put(&d->parts, &part, sizeof part);
}

/** A member that was rotated by itself has its present deployment in a release. */
static void outline_take_rotated(struct outline_draft *d, struct mk_reference *io, const char *path)
{
    struct coa_coalition_file own;
    struct coa_component c;

    if (coa_file_open(&own, path, d->p->generations.io->loader, &(struct mk_fault){{0}}) != 0)
        return;
    if (coa_file_component(&c, &own, NULL, &d->arena, NULL) == 0) {
        io->deployment = c.reference.deployment;
        io->roster = c.reference.roster;
    }
    coa_coalition_file_done(&own);
}

static void outline_add_file(struct outline_draft *d, const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;
    struct mk_reference r;

    coa_coalition_derive(&f->config, &ids, NULL);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (coa_module_reference(f, &ids, kind, &r, &d->arena) == 0)
            outline_add(d, "module", &r, f->modules[kind].operator_name);
    }
    for (size_t i = 0; i < f->config.organisms.n; i++) {
        const char *rotated = present_member_file(d->p, f, i);

        coa_organism_binding(f, i, &r, &d->arena);
        if (rotated != NULL)
            outline_take_rotated(d, &r, rotated);
        outline_add(d, "organism", &r, coa_notes_resolve(&f->organisms[i], NULL).operator_name);
    }
    for (size_t i = 0; i < f->config.lattices.n; i++) {
        const struct coa_notes notes = coa_notes_resolve(&f->lattices[i], NULL);

        r = (struct mk_reference){.label = f->config.lattices.v[i].name,
                                  .stable_id = f->config.lattices.v[i].stable_id,
                                  .operator_ = notes.operator};
        outline_add(d, "lattice", &r, notes.operator_name);
    }
}

/** What the node runs besides the file's components, such as a successor during a rotation. */
static void outline_add_others(struct outline_draft *d)
{
    for (const struct present_component *c = d->p->v; c < d->p->v + d->p->n; c++) {
        const struct mk_outline_parts parts = outline_parts(d);
        bool listed = !c->reference.has_version0;

        for (size_t i = 0; i < parts.n; i++)
            listed |= mk_id_eq(&parts.v[i].deployment, &c->deployment);
        if (!listed)
            outline_add(d, c->kind != NULL ? "module" : "organism", &c->reference,
                        (struct mk_str){0});
    }
}

static struct coa_contacts outline_other_hosts(const struct host_io *io, const char *config,
                                               struct mk_arena *a)
{
    return io->other_hosts != NULL ? io->other_hosts(config, a) : (struct coa_contacts){0};
}

static void outline_publish(struct mk_node *node, struct present *p, const char *agree_command)
{
    const struct coa_coalition_file *f = p->opened_file;
    struct outline_draft d = {p};
    const struct coa_contacts all = coa_contacts_merge(
        p->hosts, outline_other_hosts(p->generations.io, p->generations.config, &d.arena),
        &d.arena);
    struct mk_outline_host *hosts = mk_arena_take(&d.arena, (all.n + 1) * sizeof *hosts);
    const struct coa_contacts used = node_relays_of(p, &d.arena);
    struct mk_str *relays = mk_arena_take(&d.arena, (used.n + 1) * sizeof *relays);
    struct mk_outline o = {.hosts = hosts, .n_hosts = all.n, .relays = relays, .n_relays = used.n};

    for (size_t i = 0; i < used.n; i++)
        relays[i] = used.v[i].address;
    for (size_t i = 0; i < all.n; i++) {
        hosts[i] = (struct mk_outline_host){all.v[i].peer, all.v[i].name, all.v[i].address};
        mk_str_cut(&hosts[i].address, '@');
    }
    if (f != NULL && !f->serialised)
        outline_add_file(&d, f);
    if (f != NULL && f->alone == NULL) {
        o.name = f->config.instance_name;
        o.fingerprint = coa_coalition_id(&f->config);
    }
    outline_add_others(&d);
    o.parts = outline_parts(&d);
    o.agree_command = agree_command;
    mk_node_set_outline(node, &o);
    mk_buf_done(&d.parts);
    mk_arena_done(&d.arena);
}

/* The file `hosts` counts by its bytes, since two changes may fall into one tick of the clock. */
static struct mk_id outline_state(struct host_io *io, const char *config,
                                  const struct releases *releases)
{
    const struct rotation_release *manifest;
    struct mk_arena arena = {0};
    const struct coa_contacts others = outline_other_hosts(io, config, &arena);
    struct mk_buf state = {0};
    const char *folder;
    struct mk_id hash;

    /* The file may be missing. */
    (void)io_read(io, mk_files_beside(&arena, config, MK_STR(LATER_HOSTS_FILE)), &state, NULL);
    for (size_t i = 0; i < others.n; i++)
        mk_buf_printf(&state, "\n%.*s %s", (int)others.v[i].name.n, others.v[i].name.p,
                      others.v[i].address.p);
    for (size_t i = 0; (manifest = releases_get(releases, &folder, i)) != NULL; i++)
        mk_buf_printf(&state, "\n%s %u", folder, (unsigned)manifest->stage.tag);
    hash = mk_hash(mk_buf_bytes(&state));
    mk_buf_done(&state);
    mk_arena_done(&arena);
    return hash;
}

bool node_outline_refresh(struct host_io *io, struct mk_id *io_seen, struct mk_node *node,
                          const char *config, const char *agree_command,
                          const struct releases *releases)
{
    const struct mk_id state = outline_state(io, config, releases);
    struct mk_fault why = {{0}};
    struct present p;

    if (mk_id_eq(&state, io_seen))
        return false;
    *io_seen = state;
    if (present_load(io, &p, config, &why) != 0 && p.generations.config != NULL)
        io_warn(io, "some hosts' names and addresses are missing: %s", why.text);
    if (io->names != NULL)
        io->names(p.hosts);
    for (size_t i = 0; i < p.later.n && i < OUTLINE_HINTS_MAX; i++)
        mk_network_hint(mk_node_network(node), p.later.v[i].address, NULL);
    if (p.generations.config != NULL)
        outline_publish(node, &p, agree_command);
    present_done(&p);
    return true;
}

struct outline_asking {
    const struct present *p;
    struct mk_node *node;
};

/* The owners' first files name a predecessor, and serve for as long as the hosts are the same. */
static bool outline_has_ended(void *arg, const struct mk_id *stable_id,
                              const struct mk_id *deployment)
{
    const struct outline_asking *x = arg;

    for (const struct present_component *c = x->p->v; c < x->p->v + x->p->n; c++) {
        if (c->predecessor.some && mk_id_eq(&c->predecessor.v, deployment))
            return successors_has_changed_hosts(x->node, &c->deployment);
    }
    return present_has_ended(x->p, stable_id, deployment);
}

void node_outline_note_ended(struct host_io *io, struct mk_node *node, const char *config)
{
    struct present p;

    (void)present_load(io, &p, config, NULL); /* node_outline_refresh() has reported any error */
    mk_node_note_ended(node, outline_has_ended, &(struct outline_asking){&p, node});
    present_done(&p);
}
