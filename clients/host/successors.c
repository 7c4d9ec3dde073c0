/* successors.c - see successors.h. */
#include "host/successors.h"
#include "host/deleting.h"
#include "host/present.h"
#include "hosting.h"
#include "known_services.h"

#include <coalition/changes.h>
#include <internal/assert.h>
#include <internal/gather.h>
#include <internal/hosted.h>
#include <internal/json.h>
#include <internal/reopen.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <string.h>

struct successors_watched {
    const struct coa_hosting *hooks;
    struct mk_id deployment;
    struct mk_opt_id next;
    bool recorded, has_changed_hosts;
    struct mk_fault reported;
};

const char *successors_file(const struct coa_node_file *node, const struct mk_id *deployment,
                            struct mk_arena *a)
{
    const struct mk_str folder = node->releases.p != NULL ? node->releases : node->dir;

    return mk_arena_printf(a, "%.*s/successor-%s.toml", (int)folder.n, folder.p,
                           MK_HEX(deployment));
}

/* --- starting --------------------------------------------------------------------------------- */

static const struct coa_node_component *successors_entry_of(const char *config,
                                                            const struct coa_node_file *file,
                                                            const struct present_component *c,
                                                            struct mk_arena *a)
{
    for (size_t i = 0; i < file->n_components; i++) {
        const struct coa_node_component *entry = &file->components[i];

        if (strcmp(mk_files_beside(a, config, entry->file), c->stated) == 0)
            return entry;
    }
    return NULL;
}

int successors_use(struct host_io *io, const char *config, const struct coa_node_file *file,
                   const struct mk_peer *self, struct component_use use, struct mk_arena *arena,
                   struct mk_fault *reterr)
{
    struct present p;
    int rv = 0;

    (void)present_load(io, &p, config, NULL); /* whoever opens the stated files reports errors */
    for (const struct present_component *c = p.v; rv == 0 && c < p.v + p.n; c++) {
        const struct coa_node_component *stated =
            c->predecessor.some ? successors_entry_of(config, file, c, arena) : NULL;
        struct coa_node_component *entry;

        if (stated == NULL || stated->replica ||
            (self != NULL && !mk_roster_has(&c->reference.roster, self)) ||
            (use.node != NULL && mk_hosted_runs(use.node, &c->deployment)))
            continue;
        entry = mk_arena_copy(arena, stated, sizeof *stated);
        entry->file = mk_str_of(successors_file(file, &c->predecessor.v, arena));
        entry->deployment = (struct mk_str){0};
        rv = each_component(io, config,
                            &(struct coa_node_file){.components = entry, .n_components = 1}, use,
                            arena, reterr);
    }
    present_done(&p);
    return rv;
}

/* --- recording -------------------------------------------------------------------------------- */

void successors_watch(struct successors *s, const struct mk_component_options *o)
{
    const struct successors_watched w = {
        coa_hosting_of(o->type != NULL ? coa_service_of(coa_known_services(), mk_str_of(o->type))
                                       : NULL),
        o->deployment};

    if (!o->replica && w.hooks != NULL && w.hooks->successor != NULL)
        mk_buf_put(&s->watched, &w, sizeof w);
}

static bool successors_ask(const struct successors_watched *w, struct coa_successor *ret,
                           struct mk_node *node)
{
    struct mk_hosted state;

    return mk_hosted_state(node, &state, &w->deployment) &&
           w->hooks->successor(&(struct coa_hosted_member){node, w->deployment, state.machine,
                                                           mk_hosted_driver(node, &w->deployment)},
                               ret);
}

bool successors_are_due(const struct successors *s, struct mk_node *node)
{
    const struct successors_watched *v = (const void *)s->watched.p;
    struct coa_successor next;

    for (size_t i = 0; i < s->watched.n / sizeof *v; i++) {
        if (!v[i].next.some && successors_ask(&v[i], &next, node))
            return true;
    }
    return false;
}

/* A handshake carries the organism's file as its first. */
static int successors_read(struct host_io *io, struct mk_buf *ret, const char *path,
                           struct mk_fault *reterr)
{
    const int rv = io_read(io, path, ret, reterr);
    json_t *handshake = rv == 0 ? json_loadb((const char *)ret->p, ret->n, 0, NULL) : NULL;
    const char *text = json_string_value(
        json_object_get(json_array_get(json_object_get(handshake, "files"), 0), "text"));

    if (text != NULL) {
        mk_buf_clear(ret);
        mk_buf_put_str(ret, text);
    }
    json_decref(handshake);
    return rv;
}

static int successors_check(struct host_io *io, const char *path, struct mk_bytes text,
                            const struct mk_id *deployment, struct mk_fault *reterr)
{
    struct coa_organism_file f;
    struct coa_organism_ids ids;
    const int rv = coa_organism_file_read(&f, path, text, io->loader, reterr);

    if (rv != 0)
        return rv;
    coa_organism_file_ids(&f, &ids);
    coa_organism_file_done(&f);
    return mk_id_eq(&ids.organism_id, deployment)
               ? 0
               : mk_fault(reterr, MK_EINVALID, "its file has changed since the node started");
}

/* It is written anew after each start, so that it follows the owner's edits of the stated file. */
static int successors_write(struct present *p, const struct present_component *c,
                            const struct mk_id *old, const struct coa_successor *next,
                            struct mk_fault *reterr)
{
    struct generations *g = &p->generations;
    const char *path =
        mk_files_beside(&g->arena, g->config, mk_str_of(successors_file(&g->node, old, &g->arena)));
    struct mk_buf text = {0};
    struct mk_bytes there = {0};
    int rv = successors_read(g->io, &text, c->stated, reterr);

    if (rv == 0)
        rv = coa_text_set(&text, next->key, next->value, reterr);
    if (rv == 0)
        rv = successors_check(g->io, path, mk_buf_bytes(&text), &next->deployment, reterr);
    /* An unreadable file counts as an empty one. */
    (void)io_load(g->io, &g->arena, path, &there, NULL);
    if (rv == 0 && !mk_bytes_eq(there, mk_buf_bytes(&text)))
        rv = io_write(g->io, path, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return rv;
}

static void successors_record(struct successors_watched *w, struct host_io *io, const char *config,
                              const struct coa_successor *next)
{
    const struct present_component *c;
    struct mk_fault why = {{0}};
    struct present p;

    w->next = (struct mk_opt_id){true, next->deployment};
    (void)present_load(io, &p, config, NULL); /* it lists whatever it can read */
    c = present_find(&p, &w->deployment);
    if (c == NULL) /* the file is there, or the owner has edited the stated one */
        c = present_find(&p, &next->deployment);
    w->recorded = c == NULL ||
                  (mk_id_eq(&c->deployment, &next->deployment) && !c->predecessor.some) ||
                  successors_write(&p, c, &w->deployment, next, &why) == 0;
    if (!w->recorded && strcmp(why.text, w->reported.text) != 0)
        io_log_warning(io, "successor", "commands and proposals still name its predecessor",
                       why.text);
    w->reported = why;
    present_done(&p);
}

bool successors_has_changed_hosts(struct mk_node *node, const struct mk_id *successor)
{
    const struct mk_roster *roster;

    return mk_seating_roster(node, &roster, successor) && roster->epoch > 1;
}

static void successors_close_if_deserted(const struct successors_watched *w, struct host_io *io,
                                         struct mk_node *node)
{
    struct deleting_deserted f = {.is_recorded = w->recorded};
    const struct mk_roster *old, *new;
    struct mk_fault why = {{0}};

    if (w->next.some && mk_seating_roster(node, &old, &w->deployment) &&
        mk_seating_roster(node, &new, &w->next.v)) {
        f.has_rosters = true;
        f.is_ahead = new->epoch < old->epoch;
        f.n_hosts = old->peers.n;
        for (size_t i = 0; i < old->peers.n; i++)
            f.n_staying += mk_roster_has(new, &old->peers.v[i]);
    }
    if (deleting_check_deserted(&f) != DELETING_SAFE)
        return;
    MK_ASSERT(!mk_id_eq(&w->next.v, &w->deployment) && mk_hosted_runs(node, &w->next.v));
    if (mk_node_remove_member(node, &w->deployment, &why) != 0)
        io_log_warning(io, "successor", "its predecessor did not close cleanly", why.text);
}

bool successors_work(struct successors *s, struct host_io *io, struct mk_node *node,
                     const char *config)
{
    struct successors_watched *v = (void *)s->watched.p;
    bool changed = false;

    for (size_t i = 0; i < s->watched.n / sizeof *v; i++) {
        struct coa_successor next;

        if (!v[i].recorded && successors_ask(&v[i], &next, node)) {
            successors_record(&v[i], io, config, &next);
            changed |= v[i].recorded;
        }
        if (v[i].recorded && !v[i].has_changed_hosts &&
            successors_has_changed_hosts(node, &v[i].next.v))
            changed = v[i].has_changed_hosts = true;
        successors_close_if_deserted(&v[i], io, node);
    }
    return changed;
}

void successors_done(struct successors *s)
{
    mk_buf_done(&s->watched);
}
