/* releases.c - see releases.h. Paths are kept as a node file would state them. */
#include "host/deleting.h"
#include "host/releases_int.h"

#include <coalition/bind.h>
#include <coalition/changes.h>
#include <internal/assert.h>
#include <internal/freed.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>

#include <stdio.h>
#include <string.h>

void releases_identify(struct releases *r, const struct coa_node_component *entry)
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

bool releases_names_us(const struct releases *r, const struct rotation_component *c)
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

    /* An unreadable file is a ticket without claims. */
    (void)io_load(r->io, arena, mk_files_beside(arena, r->config, path), &ticket, NULL);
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
