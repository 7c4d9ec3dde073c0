/* keep_workspace.c - what a host does so that no attachment or message is lost (keep.h). */
#include "internal.h"

#include <mosaik/loop.h>

#define KEEP_WRITE_MS 120000U

struct keep_write {
    struct mk_file_add add;
    bool has_ended;
    int status;
};

static void keep_written_cb(struct mk_file_add *x, int status)
{
    struct keep_write *w = mk_container_of(x, struct keep_write, add);

    w->has_ended = true;
    w->status = status;
}

static bool keep_is_written(void *arg)
{
    return ((const struct keep_write *)arg)->has_ended;
}

int society_keep_add_file(struct society_node *s, const struct mk_file_id *id,
                          struct mk_bytes content, const char *name, struct mk_fault *reterr)
{
    struct keep_write w = {{keep_written_cb, *id, {content}}};
    struct mk_filestore *store = mk_hosted_filestore(s->o.node, &s->keeper.workspace);
    int rv;

    if (store == NULL)
        return mk_fault(reterr, MK_ECLOSED, "the workspace has stopped");
    if (mk_filestore_has(store, id))
        return 0;
    rv = mk_filestore_add(store, &w.add);
    if (rv == 0)
        rv = mk_loop_run_until(s->o.loop, keep_is_written, &w, KEEP_WRITE_MS) ? w.status
                                                                              : MK_ETIMEDOUT;
    mk_file_add_cancel(&w.add);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "%s: %s", name, mk_strerror(rv));
}

int society_archive_artifact(const struct society_local *l, const struct workspace_copy *copy,
                             struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const struct workspace_artifact *about =
        society_local_get(&l->workspace, WORKSPACE_ARTIFACTS, copy, &a);
    const char *name = mk_arena_printf(&a, "artifacts/%s", MK_HEX(&copy->artifact));
    const struct mk_bytes *chunk;
    struct mk_buf content = {0};
    struct mk_id hash;
    int rv;

    for (struct workspace_place place = {*copy};
         (chunk = society_local_get(&l->workspace, WORKSPACE_CHUNKS, &place, &a)) != NULL;
         place.index++)
        mk_buf_put(&content, chunk->p, chunk->n);
    hash = mk_hash(mk_buf_bytes(&content));
    if (about == NULL || !mk_id_eq(&hash, &copy->artifact))
        rv = mk_fault(reterr, MK_ENOTFOUND, "%s: the workspace does not have all of it", name);
    else if ((rv = society_archive_write(l, name, &content, reterr)) == 0)
        rv = society_archive_write_json(
            l, mk_arena_printf(&a, "%s.json", name),
            json_pack("{s:o,s:o,s:o,s:I}", "artifact", json_sprintf("blake3:%s", MK_HEX(&hash)),
                      "name", json_text(about->name), "by", society_archive_name(l, &copy->owner),
                      "bytes", (json_int_t)about->bytes),
            reterr);
    mk_buf_done(&content);
    mk_arena_done(&a);
    return rv;
}

/* Until all hosts are upgraded, the stream is all there is. */
static int keep_copy_mail(struct society_node *s, const struct society_local *l,
                          struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = society_archive_mail(l, &s->keeper.mail, reterr);

    if (rv == 0 && s->keeper.mail.written > 0)
        rv = society_keep_warn(s, SOCIETY_WARN_MAIL, &a, reterr);
    mk_arena_done(&a);
    return rv;
}

int society_keep_workspace(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_filestore *store;
    struct mk_arena a = {0};
    struct society_local l;
    int rv = society_missing_files_find(s, reterr), adopted;
    bool retains;

    if (society_keep_look(s, &l, NULL) != 0 || l.workspace.replaying || l.names.replaying)
        return rv;
    store = mk_hosted_filestore(s->o.node, &s->keeper.workspace);
    retains = society_workspace_retains(&l, &a);
    mk_arena_done(&a);
    if (mk_machine_innermost(l.workspace.machine)->revision < WORKSPACE_FILES_SINCE || !retains ||
        store == NULL)
        return rv != 0 ? rv : keep_copy_mail(s, &l, reterr);
    if (rv == 0)
        rv = society_archive_mail_segments(&l, store, &s->keeper.mail, reterr);
    adopted = society_adopt_files(s, rv == 0 ? reterr : NULL);
    if (rv == 0)
        rv = adopted;
    return rv != 0 ? rv : society_missing_files_report(s, reterr);
}
