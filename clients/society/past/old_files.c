/* old_files.c - gives archived attachments back to the workspace (adoption.h). */
#include "society/internal.h"

#include <internal/cleanup.h>

#include <errno.h>
#include <string.h>

#define ADOPT_BATCH 32U
#define ADOPT_AGAIN_NS MK_S
#define ADOPT_AFTER_ERROR_NS (60 * MK_S)

static int old_files_store(struct society_node *s, const char *path, const struct mk_file_id *id,
                           struct mk_fault *reterr)
{
    MK_AUTO_BUF(content);
    const struct mk_filestore *store = mk_hosted_filestore(s->o.node, &s->keeper.workspace);
    int rv;

    if (store != NULL && mk_filestore_has(store, id))
        return 0;
    MK_TRY(mk_files_read(s->o.loop, &content, path, 0, WORKSPACE_ARTIFACT_MAX, reterr));
    rv = content.n == id->size ? society_keep_add_file(s, id, mk_buf_bytes(&content), path, reterr)
                               : MK_ECORRUPT;
    if (rv == MK_ECORRUPT)
        return mk_fault(reterr, rv,
                        "%s is damaged; restore it from a backup, or delete it and its .json file",
                        path);
    return rv;
}

/* Releases recorded the owner's name, or its key if it had none. An unknown one leaves the host. */
static struct mk_peer old_files_owner(const struct society_node *s, const struct society_local *l,
                                      struct mk_str by, struct mk_arena *a)
{
    const struct mk_peer *named = society_local_get(&l->names, 0, &by, a);
    struct mk_peer key;

    if (named != NULL)
        return *named;
    return mk_peer_unhex(&key, by) == 0 ? key : s->o.key->peer;
}

/* The owner may have left, or changed its key, since it removed the file. So every key that has had
 * the name counts. */
static enum workspace_adoption old_files_adoption(const struct society_node *s,
                                                  const struct society_local *l,
                                                  const struct workspace_adopt *c, struct mk_str by)
{
    const struct membership_list *list = &s->view.list;
    struct workspace_copy copy = {c->file.artifact, c->owner};
    enum workspace_adoption adoption = workspace_adoption_of(l->workspace.machine, &copy);

    for (size_t i = 0; i < list->n && adoption == WORKSPACE_ADOPTABLE; i++) {
        copy.owner = list->v[i].peer.v;
        if (list->v[i].peer.some && mk_str_eq(list->v[i].name, by))
            adoption = workspace_adoption_of(l->workspace.machine, &copy);
    }
    return adoption;
}

static int old_files_read(const struct society_node *s, const struct society_local *l,
                          struct workspace_adopt *ret, enum workspace_adoption *ret_adoption,
                          const char *path, struct mk_arena *a, struct mk_fault *reterr)
{
    const char *about = mk_arena_printf(a, "%s.json", path);
    struct mk_buf text = {0};
    int rv = mk_files_read(s->o.loop, &text, about, 0, COA_FILE_MAX, reterr);
    json_t *row = rv == 0 ? door_parse(mk_buf_bytes(&text)) : NULL;
    const struct mk_str name = web_get_str(row, "name");

    if (rv == 0 &&
        (!web_has(row, "bytes") || web_get_number(row, "bytes") > WORKSPACE_ARTIFACT_MAX ||
         name.n > WORKSPACE_NAME_MAX ||
         mk_id_unhex(&ret->file.artifact, mk_str_of(strrchr(path, '/') + 1)) != 0))
        rv = mk_fault(reterr, MK_ECORRUPT, "%s is damaged; restore it from a backup, or delete it",
                      about);
    if (rv == 0) {
        ret->file.bytes = (uint32_t)web_get_number(row, "bytes");
        ret->file.name = mk_arena_str(a, name);
        ret->owner = old_files_owner(s, l, web_get_str(row, "by"), a);
        *ret_adoption = old_files_adoption(s, l, ret, web_get_str(row, "by"));
    }
    json_decref(row);
    mk_buf_done(&text);
    return rv;
}

/* Takes the file's next step. *ret_is_done: it needs no more. */
static int old_files_adopt(struct society_node *s, bool *ret_is_done, const char *path,
                           struct mk_arena *a, struct mk_fault *reterr)
{
    struct workspace_command c = {workspace_command_Adopt};
    const struct workspace_begin *file = &c.u.adopt.file;
    const struct workspace_artifact *copy;
    enum workspace_adoption adoption = WORKSPACE_ADOPTABLE;
    struct society_local l;
    bool is_declared;
    int rv = society_keep_look(s, &l, reterr);

    if (rv == 0)
        rv = old_files_read(s, &l, &c.u.adopt, &adoption, path, a, reterr);
    if (rv != 0)
        return rv;
    copy = society_local_get(&l.workspace, WORKSPACE_ARTIFACTS,
                             &(struct workspace_copy){file->artifact, c.u.adopt.owner}, a);
    if (copy == NULL)
        copy = society_local_get(&l.workspace, WORKSPACE_ARTIFACTS,
                                 &(struct workspace_copy){file->artifact, s->o.key->peer}, a);
    is_declared = copy != NULL;
    *ret_is_done = is_declared ? copy->whole : adoption == WORKSPACE_REMOVED;
    if (!is_declared && *ret_is_done) /* it may have been erased before this host came back */
        s->keeper.posts.cleaned = 0;
    if (*ret_is_done)
        return mk_files_write(s->o.loop, mk_arena_printf(a, "%s.adopted", path), 0, MK_BYTES("", 0),
                              reterr);
    if (!is_declared && adoption == WORKSPACE_MAYBE_REMOVED)
        return mk_fault(reterr, MK_EREFUSED,
                        "its owner may have removed %s; have an agent attach it if it is needed, "
                        "and then delete its .json file",
                        path);
    rv = old_files_store(s, path, &(struct mk_file_id){file->artifact, file->bytes}, reterr);
    if (rv != 0 || is_declared)
        return rv;
    return society_send(s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &c, reterr);
}

/* A file that fails does not hold up the others. Returns whether the round has ended. */
static bool old_files_batch(struct society_node *s, const char *const *paths, struct mk_arena *a)
{
    struct society_old_files *x = &s->keeper.old_files;
    size_t n = 0, taken = 0;

    while (paths[n] != NULL)
        n++;
    for (; x->next < n && taken < ADOPT_BATCH; x->next++) {
        const char *about = paths[x->next];
        const char *path = mk_arena_printf(a, "%.*s", (int)(strrchr(about, '.') - about), about);
        bool is_done = false;
        struct mk_fault why;
        int rv;

        if (mk_files_exists(s->o.loop, mk_arena_printf(a, "%s.adopted", path), 0))
            continue;
        taken++;
        rv = old_files_adopt(s, &is_done, path, a, &why);
        x->unfinished |= rv == 0 && !is_done;
        if (rv != 0)
            x->error = mk_fault_from(&x->fault, rv, &why, "%s", why.text);
        if (rv == MK_ETIMEDOUT)
            taken = ADOPT_BATCH;
    }
    return x->next >= n;
}

int society_adopt_files(struct society_node *s, struct mk_fault *reterr)
{
    struct society_old_files *x = &s->keeper.old_files;
    struct mk_arena a = {0};
    const char **paths;

    if (mk_now(s->o.loop) >= x->adopt_ns && society_has_duties(s)) {
        if (x->next == 0) {
            x->unfinished = false;
            x->error = 0;
        }
        paths = society_archive_list(s->o.folder, "artifacts", ".json", &a);
        if (paths == NULL)
            x->error = mk_fault(&x->fault, MK_EIO, "%s/" SOCIETY_ARCHIVE "/artifacts: %s",
                                s->o.folder, strerror(errno));
        if (paths == NULL || old_files_batch(s, paths, &a)) {
            x->next = 0;
            x->adopt_ns = x->unfinished   ? mk_now(s->o.loop) + ADOPT_AGAIN_NS
                          : x->error != 0 ? mk_now(s->o.loop) + ADOPT_AFTER_ERROR_NS
                                          : UINT64_MAX;
        }
    }
    mk_arena_done(&a);
    return x->error == 0
               ? 0
               : mk_fault_from(reterr, x->error, &x->fault,
                               "an archived attachment cannot be fetched by agents yet: %s",
                               x->fault.text);
}
