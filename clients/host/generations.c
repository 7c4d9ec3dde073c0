/* generations.c - see generations.h. */
#include "host/generations.h"
#include "host/releases.h"

#include <coalition/bind.h>
#include <internal/libc.h>
#include <mosaik/cause.h>
#include <mosaik/roster.h>

#include <string.h>

void generations_scan(struct generations *g, const char *config, struct mk_str folder)
{
    struct mk_buf found = {0};
    struct releases *releases;
    const struct rotation_release *manifest;
    const char *name;

    if (folder.p == NULL)
        return;
    releases = releases_new(g->io, config, &(struct coa_node_file){.releases = folder}, NULL);
    releases_scan_quietly(releases);
    for (size_t i = 0; (manifest = releases_get(releases, &name, i)) != NULL; i++) {
        struct generation x = {mk_files_beside(&g->arena, config, mk_str_of(name))};

        if (rotation_release_has(manifest, MK_STR(ROTATION_ABANDONED)))
            continue;
        mk_datum_copy(&x.manifest, &rotation_release_type, manifest, &g->arena);
        mk_buf_put(&found, &x, sizeof x);
        g->n++;
    }
    if (g->n > 0)
        g->v = mk_arena_copy(&g->arena, found.p, found.n);
    mk_buf_done(&found);
    releases_free(releases);
}

static void generations_load_peer(struct generations *g)
{
    struct mk_buf text = {0};
    struct mk_key key;

    if (io_read(g->io, mk_files_beside(&g->arena, g->config, g->node.key), &text, NULL) == 0 &&
        mk_key_parse(&key, mk_buf_bytes(&text), NULL) == 0) {
        g->peer = (struct mk_opt_peer){true, key.peer};
        mk_key_done(&key);
    }
    mk_buf_wipe(&text);
}

void generations_load(struct host_io *io, struct generations *ret, const char *config)
{
    struct mk_buf text = {0};
    int rv = mk_files_read(io->files, &text, config, 0, COA_FILE_MAX, NULL); /* never a pipe */

    *ret = (struct generations){io};
    if (rv == 0)
        rv = coa_node_file_parse(&ret->node, config, mk_buf_bytes(&text), NULL);
    mk_buf_done(&text);
    if (rv != 0)
        return;
    io_enter_node(io, config);
    ret->config = config;
    generations_scan(ret, config, ret->node.releases);
    if (ret->node.sealing == NULL)
        generations_load_peer(ret);
}

void generations_done(struct generations *g)
{
    coa_node_file_done(&g->node);
    mk_arena_done(&g->arena);
}

bool generations_runs(const struct generations *g, const struct rotation_component *c)
{
    return !g->peer.some || mk_peer_among(&g->peer.v, c->peers.v, c->peers.n);
}

static bool generations_lists_end(const struct rotation_release *m, const struct mk_id *stable_id)
{
    for (size_t i = 0; i < m->ends.n; i++) {
        if (mk_id_eq(&m->ends.v[i], stable_id))
            return true;
    }
    return false;
}

bool generations_has_ended(const struct generations *g, const struct mk_id *stable_id,
                           const struct mk_id *deployment)
{
    bool ended = false;

    for (size_t k = 0; k < g->n; k++) {
        const struct rotation_release *m = &g->v[k].manifest;
        const bool complete = m->stage.tag == rotation_stage_Complete;

        ended |= complete && generations_lists_end(m, stable_id);
        for (size_t i = 0; i < m->components.n; i++) {
            const struct rotation_component *c = &m->components.v[i];

            if (!mk_id_eq(&c->stable_id, stable_id))
                continue;
            if (deployment == NULL || mk_id_eq(&c->deployment, deployment))
                ended = false; /* only a later release can end it */
            else
                ended |= complete;
        }
    }
    return ended;
}

/* --- the present file ------------------------------------------------------------------------- */

const char *generations_stated_file(struct generations *g)
{
    const char *found = NULL;

    for (size_t i = 0; i < g->node.n_components; i++) {
        const struct coa_node_component *c = &g->node.components[i];
        const char *file =
            mk_files_beside(&g->arena, g->config, c->coalition.p != NULL ? c->coalition : c->file);

        if (found != NULL && strcmp(file, found) != 0)
            return NULL;
        found = file;
    }
    return found;
}

static const char *generations_path(struct generations *g, const struct generation *x,
                                    struct mk_str name)
{
    return mk_files_join(&g->arena, x->folder, name);
}

/* The release's file for what `old` describes; NULL: the rotation was about something else. */
static const char *generations_successor(struct generations *g, const struct generation *x,
                                         const struct coa_coalition_file *old)
{
    const struct rotation_release *m = &x->manifest;
    const bool whole = old->alone == NULL && rotation_release_has(m, MK_STR(ROTATION_COALITION));
    struct coa_component found;

    for (size_t i = 0; i < m->components.n; i++) {
        const struct rotation_component *c = &m->components.v[i];

        if (c->replaces.some && (whole || old->alone != NULL) &&
            coa_file_component(&found, old, MK_HEX(&c->replaces.v), &g->arena, NULL) == 0)
            return generations_path(g, x, whole ? MK_STR(ROTATION_COALITION) : c->file);
    }
    for (size_t i = 0; whole && i < m->ends.n; i++) {
        if (coa_file_component(&found, old, MK_HEX(&m->ends.v[i]), &g->arena, NULL) == 0)
            return generations_path(g, x, MK_STR(ROTATION_COALITION));
    }
    return NULL;
}

/* A host that a rotation brought in has no components of its own. */
static const char *generations_first_file(struct generations *g, const struct generation *x)
{
    const struct rotation_release *m = &x->manifest;

    for (size_t i = 0; g->node.n_components == 0 && i < m->components.n; i++) {
        if (generations_runs(g, &m->components.v[i]))
            return generations_path(g, x,
                                    rotation_release_has(m, MK_STR(ROTATION_COALITION))
                                        ? MK_STR(ROTATION_COALITION)
                                        : m->components.v[i].file);
    }
    return NULL;
}

bool generations_lacks_code(struct host_io *io, const char *file)
{
    struct coa_coalition_file opened;
    struct mk_fault why = {{0}};
    const int rv = coa_file_open(&opened, file, io->loader, &why);

    if (rv != 0)
        return mk_cause_of(rv, &why) == MK_CAUSE_UNKNOWN_CONTENT;
    coa_coalition_file_done(&opened);
    return false;
}

const char *generations_follow(struct generations *g, const char *file, const char *except)
{
    for (size_t i = 0; i < g->n; i++) {
        const struct generation *x = &g->v[i];
        struct coa_coalition_file old;
        const char *next = NULL;

        if (except != NULL && strcmp(mk_file_name(x->folder), except) == 0)
            continue;
        if (file == NULL) {
            next = generations_first_file(g, x);
        } else if (x->manifest.stage.tag == rotation_stage_Complete &&
                   coa_file_open(&old, file, g->io->loader, NULL) == 0) {
            next = generations_successor(g, x, &old);
            coa_coalition_file_done(&old);
        }
        /* The older file still leads to the new deployment, through its operator. */
        if (next != NULL && (file == NULL || !generations_lacks_code(g->io, next)))
            file = next;
    }
    return file;
}
