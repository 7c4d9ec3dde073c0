/* releases_start.c - starts and stops the deployments that releases name (releases.h). */
#include "host/deleting.h"
#include "host/releases_int.h"

#include <coalition/bind.h>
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

#include <stdio.h>
#include <string.h>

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
