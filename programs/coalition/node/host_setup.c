/* host_setup.c - makes a directory run the components of a file, for `host start FILE`.
 *
 * Nothing uses the copied files until the node file is written, which is atomic. So a crash at any
 * step leaves a directory in which the command can be repeated. */
#include "digests.h"
#include "host_start.h"
#include "target.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

#include <string.h>

struct setup {
    const struct host_setup *in;
    struct mk_arena *arena;
    struct host_public copies;
    const char *config;
    struct mk_buf old; /* the node file as it was */
    bool configured;   /* there was one */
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
        !mk_bytes_eq(mk_buf_bytes(&text), mk_buf_bytes(&s->old)))
        status = complain(STATUS_CHECK, "%s exists and differs; --force replaces it", s->config);
    consent.config = s->config;
    consent.key = host_path(s->arena, dir, HOST_KEY);
    consent.budgets = &in->plan.budgets;
    consent.source = s->copies.source;
    if (status == 0)
        status = host_consent_to_files(&consent, mk_buf_bytes(&code_files));
    if (status == 0)
        status = host_make_folder(host_path(s->arena, dir, HOST_RELEASES));
    if (status == 0 && (in->found || (!s->configured && host_key_is_new(dir))))
        status = host_allow_founding(dir);
    if (status == 0)
        status = save_file(s->config, mk_buf_bytes(&text), 0644);
    mk_buf_done(&text);
    mk_buf_done(&code_files);
    return status;
}

static int setup_apply(struct setup *s)
{
    const struct host_setup *in = s->in;
    const struct host_plan *p = &in->plan;
    const bool has_options = p->listen != NULL || p->http != NULL || p->role != NULL ||
                             p->n_sources > 0 || p->budgets.n > 0 || p->origins.n > 0 ||
                             in->found || in->force;

    s->configured = read_file(s->config, &s->old, NULL) != MK_ENOTFOUND;
    if (s->configured && strstr(mk_buf_text(&s->old), s->copies.folder) == NULL && !in->force)
        return complain(STATUS_CHECK,
                        "%s was set up from other files than %s, or with another revision of its "
                        "program. Start it as it is with `coalition "
                        "host start %s`, and change a running coalition with `coalition rotate`. "
                        "If the earlier files were a mistake, add --force",
                        in->shown, in->file, in->shown);
    return s->configured && !has_options ? 0 : setup_write(s);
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
