/* draft_folder.c - saves a draft in the rotation's folder, and resumes from it (rotate_draft.h). */
#include "present.h"
#include "program.h"
#include "rotate_draft.h"
#include "target.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#define DRAFT_REQUEST "request.txt" /* the options that made the files; written after them */
#define DRAFT_GIVEN ", where NEW has the hash "

static const char *draft_path(struct rotate_draft *d, const char *folder, const char *name)
{
    return mk_files_join(&d->arena, folder, mk_str_of(name));
}

static struct mk_str draft_request(struct rotate_draft *d)
{
    const struct draft_words *lists[] = {&d->add, &d->remove, &d->admit, &d->exclude};
    static const char *const names[] = {"add", "remove", "admit", "exclude"};
    struct mk_buf text = {0};

    mk_buf_put_str(&text, draft_is_wanted(d) ? "OLD" : "OLD NEW");
    if (d->given.n > 0) {
        const struct mk_id hash = mk_hash(mk_str_bytes(d->given));

        mk_buf_printf(&text, DRAFT_GIVEN "%.16s", MK_HEX(&hash));
    }
    if (d->component != NULL)
        mk_buf_printf(&text, " --component %s", d->component);
    if (d->listed)
        mk_buf_put_str(&text, " --listed");
    if (d->map != NULL)
        mk_buf_printf(&text, " --admit-map %s", d->map);
    for (size_t k = 0; k < MK_COUNT(lists); k++) {
        for (unsigned i = 0; i < lists[k]->n; i++)
            mk_buf_printf(&text, " --%s %s", names[k], lists[k]->v[i]);
    }
    return mk_arena_keep(&d->arena, &text);
}

/** The main file of a saved set; NULL if there is none. An organism's set has no coalition file. */
static const char *draft_saved(struct rotate_draft *d, const char *folder, const char *set)
{
    const char *whole = draft_path(d, draft_path(d, folder, set), "coalition.toml");
    const char *alone = draft_path(d, draft_path(d, folder, set), "organism.toml");

    return path_exists(whole) ? whole : path_exists(alone) ? alone : NULL;
}

static void draft_use_saved(struct rotate_draft *d, struct rotation_options *io)
{
    io->loader = NULL;
    io->before = draft_saved(d, io->folder, "old");
    if (!draft_writes_new(d))
        return;
    io->after = draft_saved(d, io->folder, "new");
    io->coalition = draft_saved(d, io->folder, "coalition");
}

static int draft_saved_request(struct rotate_draft *d, struct mk_str *ret, const char *folder,
                               struct mk_fault *reterr)
{
    const char *path = draft_path(d, folder, DRAFT_REQUEST);
    struct mk_bytes saved = mk_str_bytes(MK_STR("begun without a proposal"));

    if (path_exists(path))
        MK_TRY(load_kept(&d->arena, path, &saved, reterr));
    *ret = mk_str_trim(mk_bytes_str(saved));
    return 0;
}

static int draft_resume(struct rotate_draft *d, struct rotation_options *io)
{
    struct mk_fault fault;
    struct mk_str request;

    if (draft_saved_request(d, &request, io->folder, &fault) != 0)
        return complain(STATUS_USAGE, "%s", fault.text);
    if (!mk_str_eq(request, d->request))
        return complain(STATUS_USAGE,
                        "%s belongs to another rotation (%.*s); repeat that command, or choose "
                        "another folder",
                        io->folder, (int)request.n, request.p);
    draft_use_saved(d, io);
    if (io->before == NULL || (draft_writes_new(d) && io->after == NULL))
        return complain(STATUS_USAGE, "%s has lost its folder old or new; restore it", io->folder);
    return 0;
}

static bool draft_has_begun(struct rotate_draft *d, const char *folder)
{
    return path_exists(draft_path(d, folder, ROTATION_JOURNAL)) ||
           path_exists(draft_path(d, folder, ROTATION_PROPOSAL));
}

/** If a hand-written NEW has a member's file from before that was rotated: what to do. Else NULL.
 */
static const char *draft_stale_member(struct rotate_draft *d, const struct rotation_options *o)
{
    struct coa_coalition_file new = {0};
    const char *advice = NULL;
    struct present p;

    if (o->after == NULL || target_kind_of(o->before) != TARGET_NODE)
        return NULL;
    (void)present_read(&p, o->before, NULL); /* it lists whatever it can read */
    if (coa_file_open(&new, target_openable(o->after), disk_loader(), NULL) == 0 &&
        new.alone == NULL) {
        for (size_t i = 0; advice == NULL && new.organisms != NULL && i < new.config.organisms.n;
             i++) {
            struct mk_reference listed;
            const char *file;

            coa_organism_binding(&new, i, &listed, &d->arena);
            file =
                listed.has_version0 && present_has_ended(&p, &listed.stable_id, &listed.deployment)
                    ? present_member_file(&p, &new, i)
                    : NULL;
            if (file != NULL)
                advice = mk_arena_printf(&d->arena,
                                         "%s has the file of a retired deployment of %s; name a "
                                         "copy of %s as its `config`",
                                         o->after, listed.label.p, file);
        }
    }
    coa_coalition_file_done(&new);
    present_done(&p);
    return advice;
}

bool draft_is_used(struct rotate_draft *d, const struct rotation_options *o)
{
    const char *stale;

    if (o->propose || target_kind_of(o->before) != TARGET_NODE)
        return o->propose;
    if (draft_has_begun(d, o->folder))
        return path_exists(draft_path(d, o->folder, DRAFT_REQUEST));
    /* Against the node's present files, such a NEW would ask to rotate the member back. */
    stale = draft_stale_member(d, o);
    if (stale != NULL)
        complain(STATUS_DONE, "warning: %s", stale);
    return stale == NULL;
}

/* Two organism files that name the proposer are used as they are written. */
static bool draft_must_adapt(struct rotate_draft *d, const struct rotation_options *o)
{
    struct coa_coalition_file old = {0};
    struct mk_str request;
    bool must = false;

    if (draft_has_begun(d, o->folder))
        return draft_saved_request(d, &request, o->folder, NULL) == 0 &&
               mk_str_starts(request, "OLD NEW" DRAFT_GIVEN);
    if (coa_file_open(&old, target_openable(o->before), disk_loader(), NULL) == 0)
        must = old.alone == NULL || !mk_peer_eq(&old.alone->notes.operator.v, &o->keys.v[0].peer) ||
               (!o->empties && target_kind_of(o->before) != TARGET_FILE);
    coa_coalition_file_done(&old);
    return must;
}

/** Sets d->given if NEW is an organism file that needs a draft. */
static int draft_read_given(struct rotate_draft *d, const struct rotation_options *o)
{
    struct rotation_texts new;
    struct mk_fault fault;

    if (!o->propose || o->after == NULL || !draft_must_adapt(d, o))
        return 0;
    if (rotation_texts_gather(&new, o->after, disk_loader(), &d->arena, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (mk_str_is(new.v[0].name, "organism.toml"))
        d->given = new.v[0].text;
    return 0;
}

int draft_open(struct rotate_draft *d, struct rotation_options *io)
{
    const char *stale;
    int status = draft_read_given(d, io);

    if (status != 0)
        return status;
    io->is_draft |= d->given.n > 0 && !io->empties;
    io->drafted_from = d->given.n > 0 ? io->after : NULL;
    io->lists_only = d->add.n + d->remove.n > 0;
    io->news_is_optional = draft_writes_new(d) && !io->lists_only && io->coalition == NULL;
    d->request = draft_request(d);
    (void)target_file(io->before); /* a node may know hosts that came after the draft */
    if (draft_has_begun(d, io->folder))
        return draft_resume(d, io);
    stale = draft_stale_member(d, io);
    if (stale != NULL)
        return complain(STATUS_USAGE, "%s", stale);
    status = target_need_file(io->before);
    if (status == 0)
        status = draft_make(d, io);
    if (status != 0 || !draft_writes_new(d)) {
        io->before = target_openable(io->before);
        return status;
    }
    if (io->coalition != NULL) {
        struct mk_fault fault;

        if (rotation_texts_gather(&d->files.texts[ROTATION_HOME], target_openable(io->coalition),
                                  disk_loader(), &d->arena, &fault) != 0)
            return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    }
    io->former_operator = d->former_operator;
    io->loader = &d->files.base.loader;
    io->before = rotation_bundle_path(&d->files, ROTATION_OLD, &d->arena);
    io->after = rotation_bundle_path(&d->files, ROTATION_NEW, &d->arena);
    io->coalition = rotation_bundle_path(&d->files, ROTATION_HOME, &d->arena);
    return 0;
}

int draft_save(struct rotate_draft *d, struct rotation_options *io)
{
    static const char *const stale[] = {"old/coalition.toml", "new/coalition.toml",
                                        "coalition/coalition.toml"};
    struct mk_fault fault;
    int rv;

    if (d->files.texts[ROTATION_OLD].n == 0)
        return 0;
    /* An earlier draft, which was never proposed, may have been of the other kind. */
    for (size_t i = 0; path_exists(draft_path(d, io->folder, DRAFT_REQUEST)) && i < MK_COUNT(stale);
         i++)
        mk_files_remove(io->loop, draft_path(d, io->folder, stale[i]), 0);
    rv = rotation_bundle_save(&d->files, io->loop, &fault);
    if (rv == 0)
        rv = mk_files_write(
            io->loop, draft_path(d, io->folder, DRAFT_REQUEST), 0,
            mk_str_bytes(mk_str_of(mk_arena_printf(&d->arena, "%s\n", d->request.p))), &fault);
    if (rv == 0)
        draft_use_saved(d, io);
    return complain_of(rv, &fault);
}

void draft_done(struct rotate_draft *d)
{
    mk_arena_done(&d->arena);
}
