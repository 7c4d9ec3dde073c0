/* erased_posts.c - see erased_posts.h. */
#include "erased_posts.h"

#include "internal.h"

#include <mosaik/distrust.h>

#include <errno.h>
#include <string.h>

#define POSTS_REPEAT_NS (30 * MK_S)

/* --- the folder `archive` --------------------------------------------------------------------- */

static bool posts_is_line_of(struct mk_str line, const struct workspace_erase *x)
{
    json_t *row;
    bool is;

    if (memmem(line.p, line.n, MK_HEX(&x->author), 2 * sizeof x->author) == NULL)
        return false;
    row = door_parse(mk_str_bytes(line));
    is = web_get_number(row, "index") == x->index && web_is(row, "author", MK_HEX(&x->author));
    json_decref(row);
    return is;
}

static int posts_clean_file(const struct society_local *l, const char *path,
                            const struct workspace_erase *x, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct mk_buf file = {0}, lines = {0};
    int rv = mk_files_read(l->loop, &file, path, 0, SOCIETY_ARCHIVE_FILE_MAX, reterr);
    bool found = false;

    for (struct mk_str rest = mk_buf_str(&file); rv == 0 && rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        if (!found && posts_is_line_of(line, x)) {
            found = true;
            continue;
        }
        mk_buf_put(&lines, line.p, line.n);
        mk_buf_put_u8(&lines, '\n');
    }
    if (found)
        rv = society_archive_write(l, mk_arena_printf(a, "mail%s", strrchr(path, '/')), &lines,
                                   reterr);
    mk_buf_done(&lines);
    mk_buf_done(&file);
    return rv;
}

static int posts_clean_message(const struct society_local *l, const struct workspace_erase *x,
                               struct mk_arena *a, struct mk_fault *reterr)
{
    const char **path = society_archive_list(l->folder, "mail", ".jsonl", a);

    if (path == NULL)
        return mk_fault(reterr, MK_EIO, "%s/" SOCIETY_ARCHIVE "/mail: %s", l->folder,
                        strerror(errno));
    while (*path != NULL && society_archive_last_index(*path) < x->index)
        path++;
    return *path != NULL ? posts_clean_file(l, *path, x, a, reterr) : 0;
}

/* What 0.4.0 archived. A file that is still to be adopted may be another owner's only copy. */
static int posts_clean_artifact(const struct society_local *l,
                                const struct workspace_artifact_erased *x, struct mk_arena *a,
                                struct mk_fault *reterr)
{
    static const char *const endings[] = {".json", "", ".adopted"}; /* the mark goes last */
    const char *file =
        mk_arena_printf(a, "%s/" SOCIETY_ARCHIVE "/artifacts/%s", l->folder, MK_HEX(&x->artifact));

    if (!x->gone || (!x->by_admin && !door_path_exists(mk_arena_printf(a, "%s.adopted", file))))
        return 0;
    for (size_t i = 0; i < MK_COUNT(endings); i++) {
        const char *path = mk_arena_printf(a, "%s%s", file, endings[i]);

        mk_files_remove(l->loop, path, 0);
        if (door_path_exists(path))
            return mk_fault(reterr, MK_EIO, "cannot delete %s", path);
    }
    return 0;
}

/* One message at a time, so that the node goes on serving. */
static int posts_clean_folder(struct society_node *s, const struct society_local *l,
                              struct mk_fault *reterr)
{
    const uint64_t last = mk_surface_index(l->workspace.surfaces, WORKSPACE_ERASURES);
    struct society_erased_posts *k = &s->keeper.posts;
    struct workspace_erasure e = {workspace_erasure_Notes};
    struct mk_arena a = {0};
    struct mk_bytes item;
    int rv = 0;

    while (rv == 0 && k->cleaned < last && e.tag != workspace_erasure_Message) {
        if (mk_stream_get(l->workspace.surfaces, WORKSPACE_ERASURES, k->cleaned + 1, &item) != 0 ||
            mk_decode(&e, &workspace_erasure_type, item, NULL, NULL) != 0)
            e.tag = workspace_erasure_Notes;
        if (e.tag == workspace_erasure_Message)
            rv = posts_clean_message(l, &e.u.message.message, &a, reterr);
        else if (e.tag == workspace_erasure_Artifact)
            rv = posts_clean_artifact(l, &e.u.artifact, &a, reterr);
        k->cleaned += rv == 0;
    }
    s->due |= rv == 0 && k->cleaned < last;
    mk_arena_done(&a);
    return rv;
}

/* --- notes ------------------------------------------------------------------------------------ */

static int posts_list_admins(struct society_node *s, struct mk_authored_admins admins,
                             struct mk_fault *reterr)
{
    struct mk_buf command = {0};
    int rv;

    mk_buf_put(&command, MK_AUTHORED_ADMINS_PREFIX.p, MK_AUTHORED_ADMINS_PREFIX.n);
    mk_encode(&command, &mk_authored_admins_type, &admins);
    rv = society_send_bytes(s, SOCIETY_ROLE_MEMORY, mk_buf_bytes(&command), reterr);
    mk_buf_done(&command);
    return rv;
}

static int posts_serve_notes(struct society_node *s, const struct society_local *l,
                             struct mk_authored_admins admins, struct mk_fault *reterr)
{
    struct society_erased_posts *k = &s->keeper.posts;
    struct workspace_command c = {workspace_command_NotesErased};
    const struct mk_authored *versions;
    const struct mk_machine *machine;
    struct mk_hosted memory;

    if (!s->view.from_log || !society_has_duties(s) ||
        !mk_hosted_state(s->o.node, &memory, &s->keeper.memory) || memory.replaying ||
        !mk_roster_has(memory.roster, &s->o.key->peer))
        return 0;
    machine = mk_machine_innermost(memory.machine);
    versions = mk_collections_versions(machine);
    if (versions == NULL)
        return 0;
    if (!mk_authored_has_admins(versions,
                                memory.trust.rule != MK_TRUST_ALL ? &s->o.key->peer : NULL, admins))
        return posts_list_admins(s, admins, reterr);
    c.u.notes_erased.count = mk_authored_erasures(versions);
    if (c.u.notes_erased.count <= workspace_notes_erased_of(l->workspace.machine) ||
        (c.u.notes_erased.count == k->announced && mk_now(l->loop) < k->repeat_ns))
        return 0;
    k->announced = c.u.notes_erased.count;
    k->repeat_ns = mk_now(l->loop) + POSTS_REPEAT_NS;
    return society_send(s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &c, reterr);
}

int society_erased_posts_work(struct society_node *s, struct board_admins admins,
                              struct mk_fault *reterr)
{
    struct society_local l;
    struct mk_fault why;
    int folder, notes;

    if (society_keep_look(s, &l, NULL) != 0 || l.workspace.replaying)
        return 0;
    folder = posts_clean_folder(s, &l, &why);
    if (folder != 0)
        mk_fault_from(reterr, folder, &why,
                      "an erased message or attachment is still in this host's archive: %s",
                      why.text);
    notes = posts_serve_notes(s, &l, (struct mk_authored_admins){admins.v, admins.n}, &why);
    if (folder != 0 || notes == 0)
        return folder;
    return mk_fault_from(reterr, notes, &why,
                         "the notes' admins or erasures are not updated yet: %s", why.text);
}
