/* releases.c - see releases.h. Paths are kept as a node file would state them. */
#include "host/releases.h"
#include "host/deleting.h"

#include "atlas/earlier.h"
#include "rotation/release.h"

#include <coalition/bind.h>
#include <coalition/changes.h>
#include <internal/assert.h>
#include <internal/carry.h>
#include <internal/code_status.h>
#include <internal/freed.h>
#include <internal/hosted.h>
#include <internal/reopen.h>
#include <internal/reserved.h>
#include <internal/toml.h>
#include <mosaik/redeploy.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>

#include <stdio.h>
#include <string.h>

struct release {
    struct release *next; /* oldest first */
    const char *folder;
    struct mk_id hash; /* of the manifest that was taken */
    struct rotation_release manifest;
    bool pending; /* releases_start() has not seen that manifest */
    bool waits;   /* the gate has held one of its deployments back */
    bool freed;   /* it has left no retired copy that could be freed */
    struct mk_fault reported;
};

/** A component of this node. */
struct hosted {
    struct hosted *next; /* those of releases, newest first; then those of the node file */
    struct coa_node_component entry;
    struct mk_id stable_id, deployment;
    const char *mark;              /* to write once it is founded; NULL: none is due */
    struct mk_acl_composition acl; /* of an organism that a release brought; else empty */
    const struct release *release; /* NULL: it is of the node file */
    struct mk_id file;             /* the hash of the file that it was started from */
    struct mk_opt_id from;         /* the deployment whose state it takes over */
};

struct releases {
    struct host_io *io;
    const char *config;
    struct coa_node_file file;
    const struct mk_peer *peer;
    struct release *all;
    struct hosted *hosted;
    struct mk_opt_id opening_from;
    bool loose; /* the last scan found a manifest outside any release's folder */
    bool quiet;
    bool (*may_start)(void *arg, const struct coa_node_component *c); /* NULL: all may */
    void *may_start_arg;
    struct atlas_carrier carrier;
    struct mk_arena arena, ticket_paths;
};

/** Notes the ids of a component of the node file, which has just been started from that file. */
static void releases_identify(struct releases *r, const struct coa_node_component *entry)
{
    struct hosted *h = mk_arena_take(&r->arena, sizeof *h);
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    struct coa_component c;

    *h = (struct hosted){r->hosted, *entry};
    r->hosted = h;
    if (coa_file_open(&f, mk_files_beside(&r->arena, r->config, entry->file), r->io->loader,
                      NULL) != 0)
        return;
    coa_coalition_derive(&f.config, &ids, NULL);
    if (mk_str_is(entry->component, ticket_issuer_service.type)) {
        h->stable_id = ids.tickets_root;
        h->deployment = ids.issuer_deployment;
    } else if (coa_file_component(&c, &f, entry->component.p, &f.arena, NULL) == 0) {
        h->stable_id = c.reference.stable_id;
        h->deployment = c.reference.deployment;
    }
    coa_coalition_file_done(&f);
}

struct releases *releases_new(struct host_io *io, const char *config,
                              const struct coa_node_file *file, const struct mk_peer *peer)
{
    struct releases *r = mk_alloc(sizeof *r);

    *r = (struct releases){io, config, *file, peer};
    for (size_t i = 0; file->releases.p != NULL && i < file->n_components; i++)
        releases_identify(r, &file->components[i]);
    return r;
}

void releases_free(struct releases *r)
{
    if (r == NULL)
        return;
    mk_arena_done(&r->arena);
    mk_arena_done(&r->ticket_paths);
    mk_free(r);
}

/* --- scanning --------------------------------------------------------------------------------- */

/** Takes the release of that folder off the list, or makes one. */
static struct release *releases_take(struct releases *r, const char *folder)
{
    struct release **at = &r->all, *x;

    while (*at != NULL && strcmp((*at)->folder, folder) != 0)
        at = &(*at)->next;
    x = *at;
    if (x != NULL) {
        *at = x->next;
        return x;
    }
    x = mk_arena_take(&r->arena, sizeof *x);
    x->folder = mk_arena_str(&r->arena, mk_str_of(folder)).p;
    return x;
}

static void releases_insert(struct releases *r, struct release *x)
{
    struct release **at = &r->all;

    while (*at != NULL && (*at)->manifest.started_ms <= x->manifest.started_ms)
        at = &(*at)->next;
    x->next = *at;
    *at = x;
}

static void releases_read(struct releases *r, struct release *x, struct mk_arena *scratch)
{
    const char *path = mk_files_beside(scratch, r->config, mk_str_of(x->folder));
    struct rotation_release manifest;
    struct mk_fault why = {{0}};
    struct mk_id hash;
    int rv = rotation_release_read(r->io->files, &manifest, path, scratch, &why);

    if (rv == MK_ENOTFOUND)
        return;
    hash = mk_hash(rv == 0 ? mk_encode_in(scratch, &rotation_release_type, &manifest)
                           : MK_BYTES(NULL, 0));
    if (mk_id_eq(&hash, &x->hash))
        return;
    if (rv == 0 && rotation_release_check(r->io->files, &manifest, path, &why) == 0) {
        mk_datum_copy(&x->manifest, &rotation_release_type, &manifest, &r->arena);
        x->hash = hash;
        x->pending = true;
        x->freed = false;
    } else if (!r->quiet && strcmp(why.text, x->reported.text) != 0) {
        io_warn(r->io, "a release is not used: %s", why.text);
    }
    x->reported = why;
}

void releases_scan(struct releases *r)
{
    struct mk_arena scratch = {0};
    struct mk_files_entries all = {0};
    bool loose = false;

    if (r->file.releases.p != NULL)
        all = mk_files_list(r->io->files, mk_files_beside(&scratch, r->config, r->file.releases),
                            &scratch);
    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].name[0] != '.' && !all.v[i].is_regular) {
            struct release *x = releases_take(
                r, mk_arena_printf(&scratch, "%s/%s", r->file.releases.p, all.v[i].name));

            releases_read(r, x, &scratch);
            releases_insert(r, x);
        }
        loose |= strcmp(all.v[i].name, ROTATION_MANIFEST) == 0;
    }
    if (loose && !r->loose && !r->quiet)
        io_warn(r->io,
                "%s/" ROTATION_MANIFEST
                " is not used: copy the rotation's folder there, not the files in it",
                r->file.releases.p);
    r->loose = loose;
    mk_arena_done(&scratch);
}

void releases_scan_quietly(struct releases *r)
{
    r->quiet = true;
    releases_scan(r);
    r->quiet = false;
}

const struct rotation_release *releases_get(const struct releases *r, const char **ret_folder,
                                            size_t i)
{
    for (const struct release *x = r->all; x != NULL; x = x->next) {
        if (!mk_id_is_zero(&x->hash) && i-- == 0) {
            *ret_folder = x->folder;
            return &x->manifest;
        }
    }
    return NULL;
}

static bool releases_names_us(const struct releases *r, const struct rotation_component *c)
{
    return r->peer == NULL || mk_peer_among(r->peer, c->peers.v, c->peers.n);
}

void releases_carry_cards(struct releases *r, struct mk_node *node)
{
    for (const struct release *x = r->all; x != NULL; x = x->next) {
        for (size_t i = 0; i < x->manifest.components.n; i++) {
            const struct rotation_component *c = &x->manifest.components.v[i];

            if (!c->replaces.some || !c->component.some || !mk_str_is(c->component.v, "atlas"))
                continue;
            for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
                if (mk_id_eq(&h->stable_id, &c->replaces.v))
                    atlas_carry(&r->carrier, node, &h->deployment, &c->deployment);
            }
        }
    }
}

static struct mk_freeing releases_freeing(uint64_t grace_ms)
{
    if (grace_ms == 0)
        return (struct mk_freeing){.keep_ms = MK_FREED_LOG_MS, .keep_bytes = MK_FREED_LOG_BYTES};
    return (struct mk_freeing){.grace_ms = grace_ms == ROTATION_NO_GRACE_MS ? 0 : grace_ms};
}

/* Returns whether nothing is left to do until the manifest changes. */
static bool releases_free_predecessor(struct releases *r, const struct release *x,
                                      const struct rotation_component *c, struct mk_node *node)
{
    const struct rotation_release *m = &x->manifest;
    struct deleting_predecessor f = {
        .is_complete = m->stage.tag == rotation_stage_Complete,
        .is_detached = rotation_release_has(m, MK_STR(ROTATION_DETACHED)),
        .has_record = c->record.some,
        .states_grace = rotation_release_has(m, MK_STR(ROTATION_GRACE))};
    struct mk_arena arena = {0};
    const char *folder = mk_files_beside(&arena, r->config, mk_str_of(x->folder));
    struct mk_opt_id from = {0};
    enum deleting_verdict verdict;
    uint64_t grace_ms = 0;

    f.is_readable =
        rotation_release_grace(r->io->files, &grace_ms, folder) == 0 &&
        rotation_release_predecessor(r->io->files, &from, m, folder, &c->deployment, NULL) == 0;
    f.is_carried = from.some;
    mk_arena_done(&arena);
    verdict = deleting_check_predecessor(&f);
    if (verdict != DELETING_SAFE)
        return verdict != DELETING_UNKNOWN;
    MK_ASSERT(from.some && !mk_id_is_zero(&x->hash)); /* the release has arrived whole */
    return mk_node_free_carried(node, &from.v, releases_freeing(grace_ms));
}

/** The release that has brought that successor in the place of `old`; NULL: none has. */
static const struct release *releases_replacing(const struct releases *r, const struct hosted *old,
                                                const struct mk_id *successor)
{
    for (const struct release *x = r->all; x != NULL; x = x->next) {
        for (size_t i = 0; i < x->manifest.components.n; i++) {
            const struct rotation_component *c = &x->manifest.components.v[i];

            if (mk_id_eq(&c->deployment, successor) && c->replaces.some &&
                mk_id_eq(&c->replaces.v, &old->stable_id))
                return x;
        }
    }
    return NULL;
}

static void releases_free_uncarried(const struct releases *r, const struct hosted *h,
                                    struct mk_node *node)
{
    struct deleting_retired f = {.is_atlas = mk_str_is(h->entry.component, "atlas")};
    const struct release *x;
    struct mk_id next;

    f.has_successor = f.is_atlas && mk_node_successor_of(node, &next, &h->deployment);
    x = f.has_successor ? releases_replacing(r, h, &next) : NULL;
    if (x != NULL) {
        f.takes_cards = true;
        f.is_complete = x->manifest.stage.tag == rotation_stage_Complete;
        f.is_successor_retired = mk_node_successor_of(node, &(struct mk_id){{0}}, &next);
    }
    if (deleting_check_retired(&f) == DELETING_OWES_CARDS)
        f.has_reported_cards = atlas_has_carried(node, &h->deployment, &next);
    if (deleting_check_retired(&f) == DELETING_SAFE)
        (void)mk_node_free_retired(node, &h->deployment);
}

void releases_free_retired(struct releases *r, struct mk_node *node)
{
    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (!mk_node_has_freed(node, &h->deployment))
            releases_free_uncarried(r, h, node);
    }
    for (struct release *x = r->all; x != NULL; x = x->next) {
        bool is_done = true;

        for (size_t i = 0; !x->freed && i < x->manifest.components.n; i++)
            is_done &= releases_free_predecessor(r, x, &x->manifest.components.v[i], node);
        x->freed = is_done;
    }
}

/* --- tickets ---------------------------------------------------------------------------------- */

/** A node holds only so many tickets. They get the places in this order, and the newest first. */
enum need { NEED_MEMBER, NEED_CLIENT, NEED_RETIRED, NEEDS };

struct candidate {
    struct mk_str path;
    struct mk_bytes ticket;
    enum need need;
};

static enum need releases_need(const struct releases *r, const struct mk_id *audience)
{
    enum need need = NEED_CLIENT;

    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (mk_id_eq(&h->stable_id, audience))
            need = NEED_MEMBER;
    }
    for (const struct release *x = r->all; x != NULL; x = x->next) {
        const struct rotation_release *m = &x->manifest;

        for (size_t i = 0; i < m->components.n; i++) {
            if (mk_id_eq(&m->components.v[i].stable_id, audience) &&
                releases_names_us(r, &m->components.v[i]))
                need = NEED_MEMBER;
        }
        for (size_t i = 0; m->stage.tag == rotation_stage_Complete && i < m->ends.n; i++) {
            if (mk_id_eq(&m->ends.v[i], audience))
                return NEED_RETIRED;
        }
    }
    return need;
}

/** A ticket of the node file counts whatever it is; one of a release, once it has arrived whole. */
static void releases_consider(struct releases *r, struct mk_buf *candidates, struct mk_str path,
                              bool stated, struct mk_arena *arena)
{
    const struct candidate *v = (const void *)candidates->p;
    struct candidate c = {path, .need = NEED_MEMBER};
    struct mk_bytes ticket = {0};
    struct mk_claims claims;

    io_load(r->io, arena, mk_files_beside(arena, r->config, path), &ticket, NULL);
    if (mk_ticket_claims(&claims, ticket) && mk_peer_eq(&claims.sub, r->peer))
        c.need = releases_need(r, &claims.aud);
    else if (!stated)
        return;
    c.ticket = ticket;
    for (size_t i = 0; !stated && i < candidates->n / sizeof *v; i++) {
        if (mk_bytes_eq(v[i].ticket, ticket))
            return;
    }
    mk_buf_put(candidates, &c, sizeof c);
}

/* A member moves to a new ticket root after its coalition, whose release has the tickets. Only
 * those of a root that an ACL names are taken, since the others would displace needed ones. */
static void releases_consider_members(struct releases *r, struct mk_buf *candidates,
                                      const struct release *x, struct mk_arena *arena)
{
    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        const char *path = rotation_ticket_path(arena, x->folder, r->peer, &h->stable_id);
        struct mk_claims claims;
        struct mk_bytes ticket;

        if (h->acl.clauses.n > 0 &&
            rotation_release_has(&x->manifest, MK_STR(ROTATION_COALITION)) &&
            io_load(r->io, arena, mk_files_beside(arena, r->config, mk_str_of(path)), &ticket,
                    NULL) == 0 &&
            mk_ticket_claims(&claims, ticket) && coa_acl_names_issuer(&h->acl, &claims.iss, false))
            releases_consider(r, candidates, mk_str_of(path), /* stated= */ false, arena);
    }
}

static size_t releases_choose_tickets(struct releases *r, struct mk_str *ret,
                                      struct mk_arena *arena)
{
    struct mk_bytes chosen[MK_WALLET_MAX];
    struct mk_buf candidates = {0};
    const struct candidate *v;
    size_t n = 0;

    for (size_t i = 0; i < r->file.n_tickets; i++)
        releases_consider(r, &candidates, r->file.tickets[i], /* stated= */ true, arena);
    for (const struct release *x = r->all; x != NULL; x = x->next) {
        for (size_t i = 0; i < x->manifest.components.n; i++) {
            const char *path = rotation_ticket_path(arena, x->folder, r->peer,
                                                    &x->manifest.components.v[i].stable_id);

            releases_consider(r, &candidates, mk_str_of(path), /* stated= */ false, arena);
        }
        releases_consider_members(r, &candidates, x, arena);
    }
    v = (const void *)candidates.p;
    for (enum need need = 0; need < NEEDS; need++) {
        for (size_t i = candidates.n / sizeof *v; i-- > 0 && n < MK_WALLET_MAX;) {
            chosen[n] = v[i].ticket;
            if (v[i].need == need && mk_tickets_fit(chosen, n + 1, NULL) == 0)
                ret[n++] = v[i].path;
        }
    }
    mk_buf_done(&candidates);
    return n;
}

bool releases_tickets(struct releases *r, struct coa_node_file *io)
{
    struct mk_arena arena = {0};
    struct mk_str *paths;
    bool changed;
    size_t n;

    if (r->all == NULL)
        return false;
    paths = mk_arena_take(&arena, MK_WALLET_MAX * sizeof *paths);
    n = releases_choose_tickets(r, paths, &arena);
    changed = n != io->n_tickets;
    for (size_t i = 0; i < n && !changed; i++)
        changed = !mk_str_eq(paths[i], io->tickets[i]);
    io->tickets = paths;
    io->n_tickets = n;
    mk_arena_done(&r->ticket_paths);
    r->ticket_paths = arena;
    return changed;
}

/* --- starting --------------------------------------------------------------------------------- */

static struct mk_str releases_path(struct releases *r, const struct release *x, struct mk_str name)
{
    return mk_str_of(mk_arena_printf(&r->arena, "%s/%.*s", x->folder, (int)name.n, name.p));
}

/** The entry of the member that it replaces, or else of a module of its kind. */
static struct coa_node_component releases_inherit(const struct releases *r,
                                                  const struct rotation_component *c)
{
    const struct hosted *alike = NULL;

    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (h->entry.replica)
            continue;
        if (c->replaces.some && mk_id_eq(&h->stable_id, &c->replaces.v))
            return h->entry;
        if (alike == NULL && c->component.some && mk_str_eq(h->entry.component, c->component.v))
            alike = h;
    }
    return alike != NULL ? alike->entry : (struct coa_node_component){0};
}

/* The mark lies beside the permission that it cancels, so it outlives `dir` and is in backups. */
static const char *releases_mark_path(struct releases *r, const struct mk_id *deployment)
{
    return mk_arena_printf(&r->arena, "%s/.founded-%s",
                           mk_files_beside(&r->arena, r->config, r->file.releases),
                           MK_HEX(deployment));
}

bool releases_may_found(const struct releases *r)
{
    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (h->mark != NULL)
            return true;
    }
    return false;
}

void releases_mark_founded(struct releases *r)
{
    struct mk_fault why = {{0}};

    for (struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (h->mark != NULL && io_write(r->io, h->mark, MK_BYTES("", 0), &why) != 0 &&
            !io_has(r->io, h->mark))
            io_warn(r->io, "%s; the permission to found stays until the release's next copy",
                    why.text);
        h->mark = NULL;
    }
}

/* Only for a deployment that starts empty. At any stage, so that a member that comes late takes its
 * seat even if the others have no leader. */
static void releases_reserve_seat(struct releases *r, const struct release *x,
                                  const struct rotation_component *c, struct mk_node *node)
{
    const bool ran_before = io_has(r->io, releases_mark_path(r, &c->deployment));

    if (node != NULL)
        mk_node_reserve_seat(node, &c->deployment, ran_before ? 0 : x->manifest.started_ms);
}

static void releases_note_acl(struct releases *r, struct hosted *h)
{
    struct coa_coalition_file f;

    if (h->entry.component.p != NULL ||
        coa_file_open(&f, mk_files_beside(&r->arena, r->config, h->entry.file), r->io->loader,
                      NULL) != 0)
        return;
    if (f.alone != NULL)
        mk_datum_copy(&h->acl, &mk_acl_composition_type, &f.alone->config.acl, &r->arena);
    coa_coalition_file_done(&f);
}

void releases_set_gate(struct releases *r,
                       bool (*may_start)(void *arg, const struct coa_node_component *c), void *arg)
{
    r->may_start = may_start;
    r->may_start_arg = arg;
}

void releases_resume(struct releases *r)
{
    for (struct release *x = r->all; x != NULL; x = x->next) {
        x->pending |= x->waits;
        x->waits = false;
    }
}

/** The hash of the file with which x has this node run a deployment; zero if it does not. */
static struct mk_id releases_file_of(const struct releases *r, const struct release *x,
                                     const struct mk_id *deployment)
{
    const struct rotation_release *m = &x->manifest;

    for (size_t i = 0; i < m->components.n; i++) {
        const struct rotation_component *c = &m->components.v[i];

        for (size_t k = 0; mk_id_eq(&c->deployment, deployment) && k < m->files.n; k++) {
            if (mk_str_eq(m->files.v[k].name, c->file) && releases_names_us(r, c))
                return m->files.v[k].hash;
        }
    }
    return MK_ZERO_ID;
}

static struct deleting_started releases_examine(const struct releases *r, const struct hosted *h,
                                                struct mk_node *node)
{
    const struct mk_id file = releases_file_of(r, h->release, &h->deployment);
    struct mk_hosted unused;
    struct deleting_started f = {
        .is_abandoned = rotation_release_has(&h->release->manifest, MK_STR(ROTATION_ABANDONED)),
        .is_listed = !mk_id_is_zero(&file),
        .carries = h->from.some,
        .has_state = mk_hosted_state(node, &unused, &h->deployment),
        .has_other_file = !mk_id_eq(&file, &h->file)};

    for (const struct release *x = r->all; x != NULL; x = x->next) {
        const struct mk_id other = releases_file_of(r, x, &h->deployment);

        f.is_listed_elsewhere |= x != h->release && !mk_id_is_zero(&other);
    }
    return f;
}

static int releases_stop(const struct hosted *h, const struct deleting_started *f,
                         struct mk_node *node, struct mk_fault *reterr)
{
    MK_ASSERT(h->release != NULL); /* what the node file lists stays as listed */
    MK_ASSERT(deleting_check_outdated(f) == DELETING_SAFE);
    if (deleting_check_abandoned(f) == DELETING_SAFE &&
        mk_node_free_abandoned(node, &h->deployment))
        return 0;
    return mk_node_remove_member(node, &h->deployment, reterr);
}

/* Another release may have the same deployment, and then starts it again. */
static int releases_stop_outdated(struct releases *r, struct mk_node *node, struct mk_fault *reterr)
{
    int rv = 0;

    for (struct hosted **at = &r->hosted; rv == 0 && *at != NULL;) {
        const struct hosted *h = *at;
        const bool has_changed = h->release != NULL && h->release->pending;
        const struct deleting_started f =
            has_changed ? releases_examine(r, h, node) : (struct deleting_started){0};

        if (deleting_check_outdated(&f) != DELETING_SAFE) {
            at = &(*at)->next;
            continue;
        }
        *at = h->next;
        rv = releases_stop(h, &f, node, reterr);
        for (struct release *x = r->all; x != NULL; x = x->next) {
            const struct mk_id file = releases_file_of(r, x, &h->deployment);

            x->pending |= !mk_id_is_zero(&file);
        }
    }
    return rv;
}

/* Unlike the manifest, the folder also has the file of one that must not be founded. */
static bool releases_is_addition(struct releases *r, const struct hosted *h)
{
    const struct mk_str name = mk_str_of(rotation_addition_name(&r->arena, &h->deployment));

    return h->release != NULL &&
           io_has(r->io, mk_files_beside(&r->arena, r->config, releases_path(r, h->release, name)));
}

static int releases_open(struct releases *r, const struct hosted *h, struct component_use use,
                         struct mk_fault *reterr)
{
    const struct coa_node_file only = {.components = &h->entry, .n_components = 1};
    int rv;

    use.found = h->mark != NULL;
    use.has_run = !use.found && releases_is_addition(r, h);
    use.released = h->release != NULL;
    r->opening_from = h->from;
    rv = each_component(r->io, r->config, &only, use, &r->arena, reterr);
    r->opening_from.some = false;
    if (rv == 0 && h->from.some && use.node != NULL)
        mk_node_carry(use.node, &h->deployment, &h->from.v);
    return rv;
}

struct mk_opt_id releases_predecessor(const struct releases *r)
{
    return r != NULL ? r->opening_from : (struct mk_opt_id){0};
}

static int releases_start_one(struct releases *r, struct release *x,
                              const struct rotation_component *c, struct component_use use,
                              struct mk_fault *reterr)
{
    struct hosted new = {r->hosted, releases_inherit(r, c), c->stable_id, c->deployment};
    struct mk_opt_id from;
    int rv;

    for (const struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (mk_id_eq(&h->deployment, &c->deployment))
            return 0;
    }
    rv = rotation_release_predecessor(r->io->files, &from, &x->manifest,
                                      mk_files_beside(&r->arena, r->config, mk_str_of(x->folder)),
                                      &c->deployment, reterr);
    if (rv != 0)
        return rv;
    new.release = x;
    new.file = releases_file_of(r, x, &c->deployment);
    new.from = from;
    new.entry.file = releases_path(r, x, c->file);
    new.entry.component =
        c->component.some ? mk_arena_str(&r->arena, c->component.v) : (struct mk_str){0};
    new.entry.deployment = (struct mk_str){0};
    if (rotation_release_has(&x->manifest, MK_STR(ROTATION_COALITION)))
        new.entry.coalition = releases_path(r, x, MK_STR(ROTATION_COALITION));
    if (r->may_start != NULL && !r->may_start(r->may_start_arg, &new.entry)) {
        x->waits = true;
        return 0;
    }
    if ((x->manifest.stage.tag == rotation_stage_Founding && !from.some) ||
        rotation_release_has(&x->manifest,
                             mk_str_of(rotation_addition_name(&r->arena, &c->deployment))))
        new.mark = releases_mark_path(r, &c->deployment);
    if (new.mark != NULL && io_has(r->io, new.mark))
        new.mark = NULL;
    if (!from.some)
        releases_reserve_seat(r, x, c, use.node);
    rv = releases_open(r, &new, use, reterr);
    if (rv != 0)
        return rv;
    releases_note_acl(r, &new);
    r->hosted = mk_arena_copy(&r->arena, &new, sizeof new);
    return 0;
}

/* It may come long after the start, and the members of the old deployment spread it too. */
static int releases_spread(struct releases *r, struct mk_network *net, struct mk_str path,
                           struct mk_fault *reterr)
{
    struct mk_bytes record;
    int rv =
        io_load(r->io, &r->arena, mk_files_beside(&r->arena, r->config, path), &record, reterr);

    if (rv == 0)
        rv = mk_network_publish(net, record, reterr);
    return rv == MK_ESTALE ? 0 : rv;
}

static bool releases_is_superseded(const struct release *x, const struct rotation_component *c)
{
    for (const struct release *later = x->next; later != NULL; later = later->next) {
        const struct rotation_release *m = &later->manifest;

        for (size_t i = 0; i < m->components.n; i++) {
            const struct mk_opt_id *replaced = &m->components.v[i].replaces;

            if (replaced->some && mk_id_eq(&replaced->v, &c->stable_id))
                return true;
        }
        if (mk_id_among(&c->stable_id, m->ends.v, m->ends.n))
            return true;
    }
    return false;
}

/* The file is read as plain TOML, because this program may have refused it. */
static void releases_note_unstarted(struct releases *r, struct release *x,
                                    const struct rotation_component *c, struct mk_node *node,
                                    const struct mk_fault *why)
{
    const char *path = mk_files_beside(&r->arena, r->config, releases_path(r, x, c->file));
    struct mk_unstarted u = {.stable_id = c->stable_id, c->deployment, *why};
    struct mk_str name = c->component.some ? c->component.v : c->file;
    struct mk_fault unused;
    struct mk_bytes text;
    json_t *file = NULL;

    if (!c->component.some && io_load(r->io, &r->arena, path, &text, &unused) == 0)
        file = coa_toml_to_json("", text, &unused);
    if (json_is_string(json_object_get(file, "name")))
        name = mk_str_of(json_string_value(json_object_get(file, "name")));
    (void)snprintf(u.component, sizeof u.component, "%.*s", (int)name.n, name.p);
    json_decref(file);
    mk_node_note_unstarted(node, &u);
}

int releases_start(struct releases *r, struct component_use use, struct mk_fault *reterr)
{
    int last = use.node != NULL ? releases_stop_outdated(r, use.node, reterr) : 0;

    if (use.node != NULL && r->file.releases.p != NULL)
        mk_node_date_log(use.node);
    for (struct release *x = r->all; x != NULL; x = x->next) {
        for (size_t i = 0; x->pending && i < x->manifest.components.n; i++) {
            const struct rotation_component *c = &x->manifest.components.v[i];
            struct mk_fault why = {{0}};
            int rv = releases_names_us(r, c) ? releases_start_one(r, x, c, use, &why) : 0;

            if (rv != 0 && use.node != NULL && !releases_is_superseded(x, c))
                releases_note_unstarted(r, x, c, use.node, &why);
            if (rv == 0 && c->record.some && use.net != NULL)
                rv = releases_spread(r, use.net, releases_path(r, x, c->record.v), &why);
            if (rv != 0)
                last = mk_fault_from(reterr, rv, &why, "%s: %s", x->folder, why.text);
        }
        x->pending = false;
    }
    return last;
}

int releases_use_again(struct releases *r, const struct mk_id *deployment, struct component_use use,
                       struct mk_fault *reterr)
{
    const bool is_identified = r->hosted != NULL;

    for (size_t i = 0; !is_identified && i < r->file.n_components; i++)
        releases_identify(r, &r->file.components[i]);
    for (struct hosted *h = r->hosted; h != NULL; h = h->next) {
        if (mk_id_eq(&h->deployment, deployment))
            return releases_open(r, h, use, reterr);
    }
    return mk_fault(reterr, MK_ENOTFOUND,
                    "its file has changed since the node started; restore it");
}
