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

/* Until the time limits are lifted, the stream is all there is. */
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
    if (!retains || store == NULL)
        return rv != 0 ? rv : keep_copy_mail(s, &l, reterr);
    if (rv == 0)
        rv = society_archive_mail_segments(&l, store, &s->keeper.mail, reterr);
    adopted = society_adopt_files(s, rv == 0 ? reterr : NULL);
    if (rv == 0)
        rv = adopted;
    return rv != 0 ? rv : society_missing_files_report(s, reterr);
}
