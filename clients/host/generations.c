/* generations.c - see generations.h. */
#include "generations.h"
#include "project.h"
#include "releases.h"
#include "target.h"

#include <coalition/bind.h>
#include <internal/libc.h>
#include <mosaik/roster.h>

#include <string.h>
#include <sys/stat.h>

static void generations_scan(struct generations *g, const char *config, struct mk_str folder)
{
    struct mk_buf found = {0};
    struct mk_env *loop = NULL;
    struct releases *releases;
    const struct rotation_release *manifest;
    const char *name;

    if (folder.p == NULL || mk_loop_open(&loop, NULL, NULL) != 0)
        return;
    releases = releases_new(loop, config, &(struct coa_node_file){.releases = folder}, NULL);
    releases_scan_quietly(releases);
    while ((manifest = releases_get(releases, &name, g->n)) != NULL) {
        struct generation x = {mk_files_beside(&g->arena, config, mk_str_of(name))};

        mk_datum_copy(&x.manifest, &rotation_release_type, manifest, &g->arena);
        mk_buf_put(&found, &x, sizeof x);
        g->n++;
    }
    if (g->n > 0)
        g->v = mk_arena_copy(&g->arena, found.p, found.n);
    mk_buf_done(&found);
    releases_free(releases);
    mk_loop_free(loop);
}

void generations_read(struct generations *ret, const char *path)
{
    const enum target_kind kind = target_kind_of(path);
    const char *config = file_in_folder(path, "node.toml");
    struct mk_key key;
    struct stat st;

    *ret = (struct generations){0};
    if (kind == TARGET_UP)
        generations_scan(ret, file_in_folder(path, "local.toml"), MK_STR("releases"));
    if (kind != TARGET_NODE && kind != TARGET_SOCIETY && kind != TARGET_FILE)
        return;
    /* A pipe can be read only once. */
    if (stat(config, &st) != 0 || !S_ISREG(st.st_mode) || load_node(&ret->node, config, NULL) != 0)
        return;
    ret->config = config;
    generations_scan(ret, config, ret->node.releases);
    if (ret->node.sealing == NULL &&
        load_key(&key, mk_files_beside(&ret->arena, config, ret->node.key), NULL) == 0) {
        ret->peer = (struct mk_opt_peer){true, key.peer};
        mk_key_done(&key);
    }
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

bool generations_lacks_code(const char *file)
{
    struct coa_coalition_file opened;
    struct mk_fault why;

    if (coa_file_open(&opened, file, disk_loader(), &why) != 0)
        return project_lacks_code(why.text);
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
                   coa_file_open(&old, file, disk_loader(), NULL) == 0) {
            next = generations_successor(g, x, &old);
            coa_coalition_file_done(&old);
        }
        /* The older file still leads to the new deployment, through its operator. */
        if (next != NULL && (file == NULL || !generations_lacks_code(next)))
            file = next;
    }
    return file;
}
