/* keep.c - see keep.h. */
#include "keep.h"

#include "board/archiving.h"
#include "internal.h"
#include "roles.h"

static const struct {
    const char *name, *text;
} warnings[] = {
    [SOCIETY_WARN_SEGMENTS] = {"segments",
                               "Old ended tasks have begun to move to the board's archive, which "
                               "every host keeps."},
    [SOCIETY_WARN_MAIL] = {"mail",
                           "The room for mail is a quarter full. Once it is full, the oldest "
                           "messages are only in the archive, even if they are unread."}};

void society_keep_open(struct society_node *s)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct society_keeper *k = &s->keeper;

    for (size_t i = 0; i < c->n_organisms; i++) {
        const struct coa_organism_file *f = &c->organisms[i];
        const struct mk_str file = c->files.v[1 + i].name;
        struct coa_organism_ids ids;

        coa_organism_file_ids(f, &ids);
        if (mk_str_is(file, SOCIETY_NAMES MEMBERSHIP_ORGANISM)) {
            k->names = ids.organism_id;
        } else if (mk_str_is(file, "memory" MEMBERSHIP_ORGANISM)) {
            k->memory = ids.organism_id;
        } else if (mk_str_is(file, "board" MEMBERSHIP_ORGANISM) && f->service == &board_service) {
            k->board = ids.organism_id;
        } else if (mk_str_is(file, "workspace" MEMBERSHIP_ORGANISM) &&
                   f->service == &workspace_service) {
            k->workspace = ids.organism_id;
        }
    }
}

int society_keep_look(const struct society_node *s, struct society_local *ret,
                      struct mk_fault *reterr)
{
    *ret = (struct society_local){s->o.loop, s->o.folder};
    if (mk_hosted_state(s->o.node, &ret->board, &s->keeper.board) &&
        mk_hosted_state(s->o.node, &ret->workspace, &s->keeper.workspace) &&
        mk_hosted_state(s->o.node, &ret->names, &s->keeper.names))
        return 0;
    mk_fault(reterr, MK_ENOTFOUND, "this host does not have the society's state yet");
    return MK_ENOTFOUND;
}

static int keep_send_board(struct society_node *s, const struct board_command *c,
                           struct mk_fault *reterr)
{
    return society_send(s, SOCIETY_ROLE_BOARD, &board_command_type, c, reterr);
}

static int keep_send_workspace(struct society_node *s, const struct workspace_command *c,
                               struct mk_fault *reterr)
{
    return society_send(s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, c, reterr);
}

/* --- lifting the time limits ------------------------------------------------------------------ */

static bool keep_board_retains(const struct society_local *l, struct mk_arena *a)
{
    const struct board_query query = {board_query_Surplus};
    const struct board_surplus *surplus = society_local_query(
        &l->board, mk_encode_in(a, &board_query_type, &query), &board_surplus_type, a);

    return surplus != NULL && surplus->retains;
}

bool society_workspace_retains(const struct society_local *l, struct mk_arena *a)
{
    const struct workspace_query query = {workspace_query_Retains};
    const bool *retains = society_local_query(
        &l->workspace, mk_encode_in(a, &workspace_query_type, &query), &mk_bool_type, a);

    return retains != NULL && *retains;
}

/* A host has no duties until the member list is in the log. Where hosts may lie, the workspace
 * takes that list only after a quorum of them has sent this. */
static int keep_retain(struct society_node *s, const struct society_local *l,
                       struct mk_fault *reterr)
{
    const bool list_waits = !s->view.from_log && l->workspace.trust.rule != MK_TRUST_ALL;
    int rv;

    if (!list_waits && !society_has_duties(s))
        return 0;
    rv = keep_send_board(s, &(struct board_command){board_command_Retain}, reterr);
    return rv != 0 ? rv
                   : keep_send_workspace(s, &(struct workspace_command){workspace_command_Retain},
                                         reterr);
}

/* --- admins ----------------------------------------------------------------------------------- */

/* The operator is listed from the second host on, so that it keeps its rights when a third comes.
 */
static struct board_admins keep_admins(const struct society_node *s, struct mk_arena *a)
{
    const struct membership_list *l = &s->view.list;
    struct mk_peer *peers = mk_arena_take(a, BOARD_ADMINS_MAX * sizeof *peers);
    size_t n = 0;

    if (membership_list_founder_is_admin(l) && membership_list_hosts(l, a).n > 1)
        peers[n++] = s->renewer.m.charter->coalition.operator.v;
    for (size_t i = 0; i < l->n && n < BOARD_ADMINS_MAX; i++)
        if (!l->v[i].host && membership_list_acts_as_admin(l, &l->v[i], society_now_s(s->o.loop)) &&
            !mk_peer_among(&l->v[i].peer.v, peers, n))
            peers[n++] = l->v[i].peer.v;
    return (struct board_admins){peers, n};
}

static int keep_update_admins(struct society_node *s, struct mk_fault *reterr)
{
    struct board_admins admins;
    struct mk_arena a = {0};
    struct society_local l;
    struct mk_fault why;
    bool same;
    int rv;

    if (society_keep_look(s, &l, NULL) != 0 || l.board.replaying)
        return 0;
    admins = keep_admins(s, &a);
    same = admins.n == mk_map_count(l.board.surfaces, BOARD_ADMINS);
    for (size_t i = 0; same && i < admins.n; i++)
        same = society_local_get(&l.board, BOARD_ADMINS, &admins.v[i], &a) != NULL;
    rv = same ? 0
              : keep_send_board(
                    s, &(struct board_command){board_command_Appoint, .u.appoint = {admins}}, &why);
    mk_arena_done(&a);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the board's admins are not updated yet: %s",
                                   why.text);
}

static int keep_erased_posts(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = society_erased_posts_work(s, keep_admins(s, &a), reterr);

    mk_arena_done(&a);
    return rv;
}

static bool keep_board_has_role(const struct society_local *l, struct board_role_keys keys,
                                enum board_role_tag role, struct mk_arena *a)
{
    for (size_t i = 0; i < keys.n; i++) {
        const struct board_role *has = society_local_get(&l->board, BOARD_ROLES, &keys.v[i], a);

        if (has == NULL || has->tag != role)
            return false;
    }
    return true;
}

static int keep_update_roles(struct society_node *s, struct mk_fault *reterr)
{
    struct board_command c = {board_command_SetRoles};
    const struct board_set_roles *x = &c.u.set_roles;
    struct mk_arena a = {0};
    struct society_local l;
    struct mk_fault why;
    int rv = 0;

    if (society_keep_look(s, &l, NULL) != 0 || l.board.replaying || s->view.list.n == 0)
        return 0;
    c.u.set_roles = society_board_roles(&s->view.list, society_now_s(s->o.loop), &a);
    if (x->editors.n + x->readers.n != mk_map_count(l.board.surfaces, BOARD_ROLES) ||
        !keep_board_has_role(&l, x->editors, board_role_Editor, &a) ||
        !keep_board_has_role(&l, x->readers, board_role_Reader, &a))
        rv = keep_send_board(s, &c, &why);
    mk_arena_done(&a);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the board's roles are not updated yet: %s",
                                   why.text);
}

/* --- warning ---------------------------------------------------------------------------------- */

static int keep_mail_warning(struct society_node *s, const char *text, struct mk_fault *reterr)
{
    struct workspace_command c = {workspace_command_Post,
                                  .u.post = {.author = s->o.key->peer,
                                             .sent_ms = mk_wall_ms(s->o.loop),
                                             .act.body = mk_str_bytes(mk_str_of(text))}};
    struct mk_hosted workspace;

    /* All hosts notice it, and one message is enough. */
    if (!mk_hosted_state(s->o.node, &workspace, &s->keeper.workspace) || !workspace.leads)
        return 0;
    mk_sign_value(&workspace_letter_type, &c.u.post, WORKSPACE_LETTER_TAG, &s->keeper.workspace,
                  s->o.key);
    return society_send(s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &c, reterr);
}

int society_keep_warn(struct society_node *s, enum society_warning warning, struct mk_arena *a,
                      struct mk_fault *reterr)
{
    const char *path =
        mk_arena_printf(a, "%s/" SOCIETY_ARCHIVE "/warned-%s", s->o.folder, warnings[warning].name);
    int rv;

    if (mk_files_exists(s->o.loop, path, 0))
        return 0;
    if ((s->keeper.warned & 1u << warning) == 0) {
        const char *text =
            mk_arena_printf(a, "%s A host's owner reads it with `coalition society archive`.",
                            warnings[warning].text);

        rv = keep_mail_warning(s, text, reterr);
        if (rv != 0)
            return rv;
        s->keeper.warned |= 1u << warning;
        society_tell(s, "warning: %s", text);
    }
    return mk_files_write(s->o.loop, path, 0, MK_BYTES("", 0), reterr);
}

/* --- all steps -------------------------------------------------------------------------------- */

static int keep_history(struct society_node *s, const struct society_local *l,
                        struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const bool retains = keep_board_retains(l, &a) && society_workspace_retains(l, &a);
    struct mk_fault why;
    const int rv = retains ? society_keep_tasks(s, &why) : keep_retain(s, l, &why);

    mk_arena_done(&a);
    if (rv == 0)
        return 0;
    return mk_fault_from(reterr, rv, &why, "%s: %s",
                         retains ? "old history is not archived yet"
                                 : "the time limits on tasks are not lifted yet",
                         why.text);
}

int society_keep_work(struct society_node *s, struct mk_fault *reterr)
{
    struct society_keeper *k = &s->keeper;
    struct society_local l;
    int streams, workspace, admins, posts, rv = 0;

    society_missing_files_find(s, NULL); /* before tasks leave the board; a failure shows below */
    if (society_keep_look(s, &l, NULL) != 0)
        return 0;
    streams = society_archive_traces(&l, &k->traces, reterr);
    if (!l.board.replaying && !l.workspace.replaying)
        rv = keep_history(s, &l, reterr);
    if (rv == 0)
        rv = streams;
    workspace = society_keep_workspace(s, rv == 0 ? reterr : NULL);
    if (rv == 0)
        rv = workspace;
    admins = society_has_duties(s) ? keep_update_admins(s, rv == 0 ? reterr : NULL) : 0;
    if (admins == 0 && society_has_duties(s))
        admins = keep_update_roles(s, rv == 0 ? reterr : NULL);
    if (rv == 0)
        rv = admins;
    posts = keep_erased_posts(s, rv == 0 ? reterr : NULL);
    return rv != 0 ? rv : posts;
}
