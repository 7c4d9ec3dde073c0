/* approve.c - the hosts' owners decide whether a name passes to another key. See hosts.h. */
#include "internal.h"
#include "membership/names.h"

#include <string.h>

#define CODE_DIGITS 16

static const char *approve_code(const struct membership_list *l, const struct membership_record *x,
                                struct mk_arena *a)
{
    const struct mk_id digest = membership_invitation_digest(l, x);

    return mk_arena_printf(a, "%.*s", CODE_DIGITS, MK_HEX(&digest));
}

/* The open invitation of that name that needs a vote, or NULL. */
static const struct membership_record *approve_find(const struct membership_list *l,
                                                    struct mk_str name, uint64_t now_s)
{
    for (size_t i = l->n; i-- > 0;) {
        if (membership_names_match(l->v[i].name, name) && membership_needs_vote(l, &l->v[i], now_s))
            return &l->v[i];
    }
    return NULL;
}

static void approve_put(struct mk_buf *out, const struct membership_list *l,
                        const struct membership_record *x, const char *folder)
{
    const struct membership_name_consent c = membership_name_consent(l, x);
    const struct membership_record *inviter = membership_list_find(l, &x->invited_by);
    const struct membership_record *owner =
        c.holder != NULL ? membership_list_owner(l, c.holder) : NULL;
    struct mk_arena a = {0};

    if (inviter == NULL)
        return;
    mk_buf_printf(out, "The %s %.*s proposes that a new key gets the name %.*s",
                  inviter->host ? "host" : "member", SOCIETY_STR(inviter->name),
                  SOCIETY_STR(x->name));
    if (owner != NULL)
        mk_buf_printf(out, ", which is or was an agent of %.*s", SOCIETY_STR(owner->name));
    else
        mk_buf_printf(out, ", which is or was a %s's", c.holder != NULL ? "member" : "host");
    if (x->own && (c.holder == NULL || c.holder->ended != membership_standing_Member ||
                   (owner != NULL && owner->ended != membership_standing_Member)))
        mk_buf_printf(out, ", as its own agent, whose key it may later replace without a vote");
    mk_buf_printf(out,
                  " (votes: has %zu, needs %zu of %zu hosts). Whoever has the invitation can then "
                  "act as %.*s, so ask that name's owner first. To refuse, do nothing. To agree, a "
                  "host's owner runs:\n"
                  "  coalition society approve %s %.*s %s\n",
                  c.ayes, c.hosts / 2 + 1, c.hosts, SOCIETY_STR(x->name), society_quote(&a, folder),
                  SOCIETY_STR(x->name), approve_code(l, x, &a));
    mk_arena_done(&a);
}

static bool approve_is_awaited(const struct membership_list *l, const struct membership_record *x,
                               uint64_t now_s)
{
    return membership_needs_vote(l, x, now_s) && membership_name_consent(l, x).awaited;
}

json_t *society_approval_rows(const struct membership_list *l, uint64_t now_s)
{
    struct mk_arena a = {0};
    json_t *rows = NULL;

    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *x = &l->v[i], *inviter;
        struct membership_name_consent c;

        inviter = approve_is_awaited(l, x, now_s) ? membership_list_find(l, &x->invited_by) : NULL;
        if (inviter == NULL)
            continue;
        c = membership_name_consent(l, x);
        rows = rows != NULL ? rows : json_array();
        json_array_append_new(rows,
                              json_pack("{s:s%, s:s%, s:s, s:i, s:i}", "name", x->name.p, x->name.n,
                                        "invited_by", inviter->name.p, inviter->name.n, "code",
                                        approve_code(l, x, &a), "votes", (int)c.ayes, "needed",
                                        (int)(c.hosts / 2 + 1)));
    }
    mk_arena_done(&a);
    return rows;
}

void society_put_approvals(struct mk_buf *out, const struct membership_list *l, const char *folder,
                           const struct mk_peer *voter, uint64_t now_s)
{
    const struct membership_record *host = voter != NULL ? membership_list_of(l, voter) : NULL;

    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *x = &l->v[i];

        if (approve_is_awaited(l, x, now_s) &&
            (host == NULL || (host->seated && !membership_has_approved(x, host))))
            approve_put(out, l, x, folder);
    }
}

const char *society_note_awaited(struct coa_tool *t, const struct membership *m, struct mk_str name)
{
    struct membership_list list = {0};
    const struct membership_record *x = NULL;
    struct mk_buf text = {0};
    const char *code = NULL;

    if (society_list(t, &list, m) == 0)
        x = approve_find(&list, name, society_now_s(t->loop));
    if (x != NULL && approve_is_awaited(&list, x, society_now_s(t->loop))) {
        approve_put(&text, &list, x, "DIR");
        if (!t->json)
            coa_tool_note(t, "no new key can use this invitation until the hosts agree");
        for (struct mk_str rest = mk_buf_str(&text); !t->json && rest.n > 0;) {
            const struct mk_str line = mk_str_cut(&rest, '\n');

            coa_tool_note(t, "%.*s", SOCIETY_STR(line));
        }
        code = approve_code(&list, x, &t->arena);
    }
    mk_buf_done(&text);
    membership_list_done(&list);
    return code;
}

static void approve_print(struct coa_tool *t, const struct membership_list *l, struct mk_str name,
                          bool queued)
{
    const struct membership_record *x = approve_find(l, name, society_now_s(t->loop));
    const bool open = x != NULL && membership_name_consent(l, x).awaited;
    struct mk_buf text = {0};

    if (t->json) {
        web_print(t, json_pack("{s:s%, s:b}", "name", name.p, name.n, "decided", !open && !queued));
    } else if (queued) {
        coa_tool_print(t, "This host is stopped, and casts your vote when it starts.");
    } else if (open) {
        approve_put(&text, l, x, "DIR");
        coa_tool_print(t, "Your vote is counted.\n%.*s", (int)mk_sub_sat(text.n, 1),
                       mk_buf_text(&text));
    } else {
        coa_tool_print(t, "Decided: the invitation for %.*s can be used now.", SOCIETY_STR(name));
    }
    mk_buf_done(&text);
}

/* The code ties the vote to what the owner saw: another admin may have replaced the invitation. */
static int approve_cast(struct coa_tool *t, const struct membership *m, struct membership_list *l,
                        struct mk_str name)
{
    const struct membership_record *x = approve_find(l, name, society_now_s(t->loop));
    struct membership_action action = {membership_action_Approve};
    enum society_outcome outcome;
    int status;

    if (x == NULL || strcmp(coa_tool_word(t, "CODE", 0), approve_code(l, x, &t->arena)) != 0)
        return coa_tool_error(t, MK_ENOTFOUND,
                              "no invitation for %.*s with that code waits for votes; `coalition "
                              "society members %s` lists those that do",
                              SOCIETY_STR(name), society_quote(&t->arena, m->folder));
    action.u.approve.digest = membership_invitation_digest(l, x);
    status = society_change(t, m, l, &action, &outcome);
    if (status == 0)
        status = society_list(t, l, m);
    if (status == 0)
        approve_print(t, l, name, outcome == SOCIETY_QUEUED);
    return status;
}

int society_approve(struct coa_tool *t)
{
    struct membership_list list = {0};
    struct membership m = {0};
    struct mk_fault outage;
    struct mk_str name;
    uint32_t timeout_ms = 0;
    int status = society_name(t, &name, "NAME");

    if (status == 0)
        status = society_timeout(t, &timeout_ms);
    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0 && !society_is_host(t, m.folder))
        status = coa_tool_error(
            t, MK_EREFUSED,
            "%s is an agent directory, and only hosts vote; name your host's directory", m.folder);
    if (status == 0)
        status = society_list(t, &list, &m);
    /* This host's own copy may not have the invitation yet. */
    if (status == 0 && approve_find(&list, name, society_now_s(t->loop)) == NULL)
        society_list_fetch(t, &list, &m, timeout_ms, &outage);
    if (status == 0)
        status = approve_cast(t, &m, &list, name);
    membership_list_done(&list);
    membership_done(&m);
    return status;
}
