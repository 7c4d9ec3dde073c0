/* host_setup.c - makes a directory run the components of a file, for `host start FILE`.
 *
 * Nothing uses the copied files until the node file is written, which is atomic. So a crash at any
 * step leaves a directory in which the command can be repeated. */
#include "digests.h"
#include "host/handshakes.h"
#include "host_start.h"
#include "known_services.h"
#include "project.h"
#include "target.h"

#include <coalition/bind.h>
#include <internal/contacts.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <string.h>

struct setup {
    const struct host_setup *in;
    struct mk_arena *arena;
    struct host_public copies;
    const char *config;
    struct mk_buf old; /* the node file as it was */
    bool configured;   /* there was one */
    bool is_retry;     /* and the node has founded nothing with it */
};

/* A node would run without such a member, and its other hosts would wait forever. */
static int setup_check_members(const char *source)
{
    struct coa_coalition_file f = {0};
    struct mk_fault fault;
    int status = coa_file_open(&f, source, disk_loader(), &fault) == 0
                     ? 0
                     : complain_from(STATUS_USAGE, &fault, "%s", fault.text);

    for (size_t i = 0; status == 0 && f.organisms != NULL && i < f.config.organisms.n; i++) {
        if (f.organisms[i].unreadable.p != NULL)
            status = complain(STATUS_USAGE, "%s", f.organisms[i].unreadable.p);
    }
    coa_coalition_file_done(&f);
    return status;
}

static bool setup_founds(const struct setup *s)
{
    return s->in->found || (!s->configured && host_key_is_new(s->in->plan.dir));
}

static int setup_draft(const struct setup *s, struct mk_buf *out, struct mk_buf *code_files,
                       const struct mk_peer *peer)
{
    const char *file = s->copies.first;
    struct host_plan plan = s->in->plan;
    json_t *names = json_array();
    int status;

    plan.key = HOST_KEY;
    plan.files = &file;
    plan.n_files = 1;
    plan.self_contained = true;
    plan.founds = s->is_retry || (setup_founds(s) && !s->configured);
    plan.code_files = code_files;
    status = host_node_file(&plan, peer, out, names);
    json_decref(names);
    return status;
}

static int setup_write(const struct setup *s)
{
    const struct host_setup *in = s->in;
    const char *dir = in->plan.dir;
    struct host_consent consent = in->consent;
    struct mk_buf text = {0}, code_files = {0};
    struct mk_peer peer;
    int status = host_load_peer(&peer, host_path(s->arena, dir, HOST_KEY), /* create= */ false);

    if (status == 0)
        status = host_public_write(&s->copies, s->arena);
    if (status == 0)
        status = setup_draft(s, &text, &code_files, &peer);
    if (status == 0 && s->configured && !in->force &&
        project_replaces_settings(mk_buf_bytes(&s->old), mk_buf_bytes(&text)))
        status = s->is_retry ? host_keep_old_config(s->config, mk_buf_bytes(&s->old))
                             : complain(STATUS_CHECK, "%s exists and differs; --force replaces it",
                                        s->config);
    consent.config = s->config;
    consent.key = host_path(s->arena, dir, HOST_KEY);
    consent.budgets = &in->plan.budgets;
    consent.source = s->copies.source;
    if (status == 0)
        status = host_consent_to_files(&consent, mk_buf_bytes(&code_files));
    if (status == 0)
        status = host_make_folder(host_path(s->arena, dir, HOST_RELEASES));
    if (status == 0 && setup_founds(s))
        status = host_allow_founding(dir);
    if (status == 0)
        status = save_file(s->config, mk_buf_bytes(&text), 0644);
    if (status == 0)
        status = project_install(s->config);
    mk_buf_done(&text);
    mk_buf_done(&code_files);
    return status;
}

/* What an owner compares, and the hosts' addresses, which no digest covers. Given, or NULL. */
static json_t *setup_identity_of(const char *path, struct mk_arena *a)
{
    struct coa_coalition_file f = {0};
    json_t *all = NULL;

    if (coa_file_open(&f, path, disk_loader(), NULL) == 0) {
        all = json_pack("[o]", digests_of(&f));
        for (size_t i = 0; i < f.peers.n; i++)
            json_array_append_new(all, json_string(coa_contact_text(&f.peers.v[i], a)));
    }
    coa_coalition_file_done(&f);
    return all;
}

/* A revision adds layouts to the copies, and so changes the name of their folder. */
static void setup_find_earlier_copies(struct setup *s)
{
    const char *named = strstr(mk_buf_text(&s->old), HOST_PUBLIC_FOLDER "/");
    const char *folder, *first;
    json_t *old, *new;

    if (named == NULL || strstr(mk_buf_text(&s->old), s->copies.folder) != NULL)
        return;
    folder = mk_arena_printf(s->arena, "%.*s", (int)strlen(s->copies.folder), named);
    first =
        mk_arena_printf(s->arena, "%s/%s/%s", s->copies.dir, folder, mk_file_name(s->copies.first));
    old = setup_identity_of(first, s->arena);
    new = setup_identity_of(s->copies.source, s->arena);
    if (json_equal(old, new)) {
        s->copies.folder = folder;
        s->copies.first = first;
    }
    json_decref(old);
    json_decref(new);
}

static int setup_apply(struct setup *s)
{
    const struct host_setup *in = s->in;
    const struct host_plan *p = &in->plan;
    const bool has_options = p->listen != NULL || p->http != NULL || p->role != NULL ||
                             p->n_sources > 0 || p->budgets.n > 0 || p->origins.n > 0 ||
                             in->found || in->force;
    bool has_other_files;

    s->configured = read_file(s->config, &s->old, NULL) != MK_ENOTFOUND;
    s->is_retry = s->configured && host_has_yet_to_found(p->dir);
    if (s->configured && !in->force && *coa_added_services() != NULL)
        setup_find_earlier_copies(s);
    has_other_files = s->configured && strstr(mk_buf_text(&s->old), s->copies.folder) == NULL;
    if (has_other_files && !in->force && !s->is_retry)
        return complain(STATUS_CHECK,
                        "%s was set up from other files than %s. Start it as it is with `coalition "
                        "host start %s`, and change a running coalition with `coalition rotate`. "
                        "If the earlier files were a mistake, add --force",
                        in->shown, in->file, in->shown);
    return s->configured && !has_options && !has_other_files ? 0 : setup_write(s);
}

int host_set_up(json_t **ret_digests, const struct host_setup *in, struct mk_arena *arena)
{
    struct setup s = {in, arena, .config = host_path(arena, in->plan.dir, HOST_CONFIG)};
    struct coa_coalition_file copy = {0};
    struct mk_fault fault;
    const char *source = target_file(in->file);
    int status = target_need_file(source);

    if (status == 0)
        status = setup_check_members(source);
    if (status == 0)
        status = host_public_read(&s.copies, source, in->plan.dir, arena);
    if (status == 0)
        status = setup_apply(&s);
    if (status == 0)
        status = complain_of(coa_file_open(&copy, s.copies.first, disk_loader(), &fault), &fault);
    if (status == 0)
        *ret_digests = digests_of(&copy);
    coa_coalition_file_done(&copy);
    json_decref(s.copies.files);
    mk_buf_done(&s.old);
    return status;
}
