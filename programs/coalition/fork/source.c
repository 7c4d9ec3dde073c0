/* source.c - opens the node or the backup that is forked, and lists what it has run (fork.h). */
#include "fork/fork.h"
#include "known_services.h"
#include "host/later_hosts.h"
#include "node/host.h"
#include "operate/restore.h"
#include "host/releases.h"
#include "target.h"

#include <internal/contacts.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <string.h>

/* --- paths ------------------------------------------------------------------------------------ */

const char *fork_source_path(struct fork *f, const char *base, struct mk_str path)
{
    const char *beside = mk_files_beside(&f->arena, base, path);

    return f->unpacked == NULL ? beside
                               : backup_copy_of(&f->arena, f->manifest, f->unpacked, beside);
}

static void source_resolve(struct fork *f, struct mk_str *io_path)
{
    if (io_path->p != NULL)
        *io_path = mk_str_of(fork_source_path(f, f->config, *io_path));
}

static void source_resolve_entry(struct fork *f, struct coa_node_component *io)
{
    source_resolve(f, &io->file);
    source_resolve(f, &io->coalition);
    source_resolve(f, &io->settings);
    if (io->component.p != NULL) /* that of a release is lent only for the call */
        io->component = mk_arena_str(&f->arena, io->component);
}

/* --- coalitions ------------------------------------------------------------------------------- */

size_t fork_member_index(const struct fork_coalition *c, const struct mk_id *stable_id)
{
    const struct coa_organism_refs *all = &c->file.config.organisms;
    size_t i = 0;

    while (i < all->n && !mk_id_eq(&all->v[i].stable_id, stable_id))
        i++;
    return i;
}

static int source_coalition(struct fork *f, struct fork_coalition **ret, const char *path,
                            struct mk_fault *reterr)
{
    struct fork_coalition *c = mk_arena_take(&f->arena, sizeof *c), **at = &f->coalitions;
    const int rv = coa_file_open(&c->file, path, disk_loader(), reterr);

    if (rv != 0)
        return rv;
    c->path = mk_arena_str(&f->arena, c->file.origin).p;
    coa_coalition_derive(&c->file.config, &c->ids, NULL);
    while (*at != NULL && !mk_id_eq(&(*at)->ids.coalition_id, &c->ids.coalition_id))
        at = &(*at)->next;
    if (*at == NULL)
        *at = c;
    else
        coa_coalition_file_done(&c->file);
    *ret = *at;
    return 0;
}

/* --- parts ------------------------------------------------------------------------------------ */

/* A release lists the issuer for all nodes, but only those on its committee run a signer. */
static int source_add_signer(struct fork *f, const struct coa_node_component *entry,
                             struct mk_fault *reterr)
{
    const struct mk_opt_peer *self = &f->generations.peer;
    struct fork_coalition *c = NULL;
    const int rv = source_coalition(f, &c, entry->file.p, reterr);

    if (rv == 0 && self->some && coa_contacts_find(c->file.issuer.committee, &self->v) != NULL)
        c->signer = mk_arena_copy(&f->arena, entry, sizeof *entry);
    return rv;
}

static int source_identify(struct fork *f, struct fork_part *p, struct mk_fault *reterr)
{
    const struct coa_node_component *e = &p->entry;
    int rv = coa_file_open(&p->file, e->file.p, disk_loader(), reterr);

    if (rv == 0)
        rv = coa_file_component(&p->component, &p->file, e->component.p, &f->arena, reterr);
    if (rv != 0)
        return rv;
    p->name = mk_arena_str(&f->arena, p->component.reference.label).p;
    if (p->component.is_module) {
        p->service = coa_service_of(coa_known_services(), e->component);
        return source_coalition(f, &p->coalition, e->file.p, reterr);
    }
    p->service = p->component.organism != NULL ? p->component.organism->service : NULL;
    if (e->coalition.p == NULL)
        return 0;
    return source_coalition(f, &p->coalition,
                            generations_follow(&f->generations, e->coalition.p, NULL), reterr);
}

static int source_add(void *arg, const struct coa_node_component *entry, struct mk_fault *reterr)
{
    struct fork *f = arg;
    struct fork_part *p = mk_arena_take(&f->arena, sizeof *p), **end = &f->parts;

    if (entry->replica)
        return 0;
    p->entry = *entry;
    source_resolve_entry(f, &p->entry);
    if (mk_str_is(entry->component, ticket_issuer_service.type))
        return source_add_signer(f, &p->entry, reterr);
    while (*end != NULL)
        end = &(*end)->next;
    *end = p;
    return source_identify(f, p, reterr);
}

static int source_list(struct fork *f, struct mk_fault *reterr)
{
    const struct component_use use = {.arg = f, .list = source_add};
    struct coa_node_file node = f->generations.node;
    struct coa_node_component *v = mk_arena_take(&f->arena, (node.n_components + 1) * sizeof *v);
    struct releases *releases;
    int rv;

    for (size_t i = 0; i < node.n_components; i++) {
        v[i] = node.components[i];
        source_resolve_entry(f, &v[i]);
    }
    node.components = v;
    releases = releases_new(program_io(), f->config, &node, NULL);
    releases_scan(releases);
    rv = each_component(program_io(), f->config, &node, use, &f->arena, reterr);
    if (rv == 0)
        rv = releases_start(releases, use, reterr);
    releases_free(releases);
    return rv;
}

/* The hosts that came later count first. Without them the files still lead to the first ones. */
static void source_gather_hosts(struct fork *f)
{
    struct mk_arena *a = &f->arena;

    /* The node file and the parts name hosts too. */
    (void)later_hosts_read(program_io(), &f->hosts, mk_files_beside(a, f->config, MK_STR(".")), a,
                           NULL);
    f->hosts = coa_contacts_merge(f->hosts, f->generations.node.peers, a);
    for (const struct fork_part *p = f->parts; p != NULL; p = p->next)
        f->hosts = coa_contacts_merge(f->hosts, coa_file_contacts(&p->file, a), a);
}

/* --- opening ---------------------------------------------------------------------------------- */

static int source_unpack(struct fork *f, const char *backup)
{
    int status = fork_stage_open(f);

    if (status != 0)
        return status;
    f->unpacked = fork_path(f, "backup");
    complain(STATUS_DONE, "verifying %s", backup);
    status = restore_unpack(&f->manifest, &f->store, backup, f->store_key_path, f->unpacked);
    f->config = fork_path(f, "backup/" BACKUP_FILES "%s", text_at(f->manifest, "node"));
    f->data = host_absolute(&f->arena, backup_join(&f->arena, backup, "data"));
    return status;
}

static int source_read_node(struct fork *f, struct mk_fault *reterr)
{
    const struct coa_node_file *node = &f->generations.node;
    struct mk_opt_peer *peer = &f->generations.peer;

    generations_read(&f->generations, f->config);
    if (f->generations.config == NULL) {
        struct coa_node_file unused = {0};

        (void)load_node(&unused, f->config, reterr); /* it is called for its message */
        coa_node_file_done(&unused);
        return MK_EINVALID;
    }
    if (node->sealing != NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "%s has [sealing]; a fork would write its data under a key that the host "
                        "can read, so it is refused",
                        f->words.v[0]);
    if (f->unpacked != NULL) {
        const char *hex = text_at(f->manifest, "peer");

        peer->some = mk_unhex(peer->v.b, sizeof peer->v.b, hex, strlen(hex)) == 0;
        return 0;
    }
    f->data = mk_files_beside(&f->arena, f->config, node->dir);
    return store_key_fetch(&f->store, f->config, node, reterr);
}

static int source_find_config(struct fork *f, const char *path)
{
    const enum target_kind kind = target_kind_of(path);

    if (kind == TARGET_BACKUP)
        return source_unpack(f, path);
    if (f->store_key_path != NULL)
        wrong_usage("--store-key is for a backup; a node file names its own key");
    if (kind != TARGET_NODE && kind != TARGET_SOCIETY && kind != TARGET_FILE)
        return target_refuse(path, "a node's directory or a backup of one");
    f->config = host_absolute(&f->arena, file_in_folder(path, HOST_CONFIG));
    return 0;
}

int fork_source_open(struct fork *f)
{
    struct mk_fault fault = {{0}};
    const int status = source_find_config(f, f->words.v[0]);
    int rv;

    if (status != 0)
        return status;
    if (path_exists(mk_files_beside(&f->arena, f->config, MK_STR(BACKUP_MEMBERSHIP))))
        return complain(STATUS_USAGE,
                        "%s belongs to a society; %s `coalition society fork`, which also keeps "
                        "its members",
                        f->words.v[0], f->unpacked != NULL ? "restore it, and then use" : "use");
    rv = source_read_node(f, &fault);
    if (rv == 0 && !backup_has_log(f->data)) /* opening would create the folder */
        rv = mk_fault(&fault, MK_ENOTFOUND, "%s has no log; fork another host, or a backup",
                      f->words.v[0]);
    if (rv == 0)
        rv = store_loop_open(&f->from, f->data, &f->store, &fault);
    if (rv == 0)
        rv = source_list(f, &fault);
    if (rv == 0)
        source_gather_hosts(f);
    return complain_of(rv, &fault);
}

void fork_source_close(struct fork *f)
{
    for (struct fork_part *p = f->parts; p != NULL; p = p->next) {
        coa_copy_close(&p->copy);
        coa_coalition_file_done(&p->file);
        coa_organism_file_done(&p->fork);
        json_decref(p->notes);
    }
    for (struct fork_coalition *c = f->coalitions; c != NULL; c = c->next) {
        coa_coalition_file_done(&c->file);
        coa_coalition_file_done(&c->fork);
    }
    mk_loop_free(f->from);
    mk_key_done(&f->store.key);
    generations_done(&f->generations);
    json_decref(f->manifest);
}
