/* roles.c - see roles.h. */
#include "roles.h"

#include "internal.h"

#include <string.h>

static int roles_parse(struct coa_tool *t, membership_role_d *ret, const char *word)
{
    for (unsigned i = 0; i <= membership_role_Editor; i++) {
        const membership_role_d role = (membership_role_d)i;

        if (strcmp(coa_tool_word_or(t, word, ""), membership_role_name(role)) == 0) {
            *ret = role;
            return 0;
        }
    }
    return coa_tool_misuse(t, "%s: expected reader, member or editor", word);
}

int society_apply_role_option(struct coa_tool *t, struct membership_action *io)
{
    struct membership_invite_as as = {io->u.invite};
    int status;

    if (!coa_tool_has(t, "--role"))
        return 0;
    if (as.invite.rekey || coa_tool_has(t, "--extend"))
        return coa_tool_misuse(t, "--role: --new-key and --extend keep the role; change it with "
                                  "`coalition society role`");
    status = roles_parse(t, &as.role, "--role");
    if (status == 0 && as.role != membership_role_Member)
        *io = (struct membership_action){membership_action_InviteAs, .u.invite_as = as};
    return status;
}

static void roles_print(struct coa_tool *t, struct mk_str name, membership_role_d role, bool queued)
{
    static const char *const effects[] = {
        [membership_role_Member] = "an ordinary member",
        [membership_role_Reader] = ("a reader: it and its agents can read everything, and change "
                                    "nothing"),
        [membership_role_Editor] = "an editor: it may prioritize, cancel and reopen any task"};

    if (t->json)
        web_print(t, json_pack("{s:s%, s:s, s:b}", "name", name.p, name.n, "access",
                               membership_role_name(role), "queued", queued));
    else if (queued)
        coa_tool_print(t, "This host is stopped. The role changes when it starts.");
    else
        coa_tool_print(t, "%.*s is now %s.", SOCIETY_STR(name), effects[role]);
}

static int roles_change(struct coa_tool *t, const struct membership *m, struct mk_str name,
                        membership_role_d role)
{
    enum society_outcome outcome = SOCIETY_COMMITTED;
    struct membership_list list = {0};
    int status = society_list(t, &list, m);
    const struct membership_record *x = membership_list_named(&list, name, false);

    if (x == NULL) /* the rules say why a host has no role */
        x = membership_list_named(&list, name, true);
    if (status == 0 && x == NULL)
        status = society_not_found(t, &list, name, /* host= */ false,
                                   "use `coalition society admin --host`");
    else if (status == 0)
        status = society_change(
            t, m, &list,
            &(struct membership_action){membership_action_SetRole, .u.set_role = {x->id, role}},
            &outcome);
    if (status == 0)
        roles_print(t, name, role, outcome == SOCIETY_QUEUED);
    membership_list_done(&list);
    return status;
}

int society_role(struct coa_tool *t)
{
    membership_role_d role = membership_role_Member;
    struct membership m = {0};
    struct mk_str name;
    int status = society_name(t, &name, "NAME");

    if (status == 0)
        status = roles_parse(t, &role, "ROLE");
    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        status = roles_change(t, &m, name, role);
    membership_done(&m);
    return status;
}

/* A reader stays listed after it has left, since the log may still admit its key. Jobs that only
 * read are left out, or each would cost a command. */
static struct board_role_keys roles_keys(const struct membership_list *l, membership_role_d role,
                                         uint64_t now_s, struct mk_arena *a)
{
    struct mk_peer *peers = mk_arena_take(a, BOARD_ROLE_KEYS_MAX * sizeof *peers);
    size_t n = 0;

    for (size_t i = l->n; i-- > 0 && n < BOARD_ROLE_KEYS_MAX;) {
        const struct membership_record *x = &l->v[i];
        const bool counts = role == membership_role_Reader ? x->peer.some && x->lease_s == 0
                                                           : membership_record_admits(x, now_s);

        if (counts && membership_list_role(l, x) == role && membership_list_of(l, &x->peer.v) == x)
            peers[n++] = x->peer.v;
    }
    return (struct board_role_keys){peers, n};
}

struct board_set_roles society_board_roles(const struct membership_list *l, uint64_t now_s,
                                           struct mk_arena *a)
{
    if (!membership_list_has_roles(l))
        return (struct board_set_roles){0};
    return (struct board_set_roles){roles_keys(l, membership_role_Editor, now_s, a),
                                    roles_keys(l, membership_role_Reader, now_s, a)};
}
