/* votes.c - the owners of the hosts decide on hosts and admins. See hosts.h. */
#include "internal.h"
#include "quorum.h"
#include "left_behind.h"

static const struct {
    const char *outcome, *command, *before, *after; /* the last two surround the name */
} motions[] = {
    [membership_motion_AddHost] = {"gets a seat", "add-host", "--name ", ""},
    [membership_motion_RemoveHost] = {"loses its seat", "remove", "", ""},
    [membership_motion_AddAdmin] = {"becomes an admin", "admin", "", ""},
    [membership_motion_RemoveAdmin] = {"stops being an admin", "admin", "", " --remove"}};

/* NULL if no vote counts. The rules count a new host once the workspace has seated it, but the list
 * says `seated` only when all committees have. A ballot shows that this has begun, and so does a
 * motion to remove one of three hosts, for which the rules demand a fourth. */
static const char *votes_tally(const struct membership_list *l, const struct membership_record *x,
                               membership_motion_d motion, struct mk_arena *a)
{
    size_t ayes = 0, voters = 0, later = 0;
    const char *now;

    for (const struct membership_record *h = l->v; h < l->v + l->n; h++) {
        const bool stays = h->host && h->peer.some && h->ended == membership_standing_Member;
        const bool agrees = stays && membership_record_has_ballot(x, motion, &h->peer.v);

        ayes += agrees;
        voters += h->seated || agrees;
        later += stays && (h->seated || h->approved);
    }
    if (ayes == 0)
        return NULL;
    if (motion == membership_motion_RemoveHost && x->seated && voters >= MK_TRUST_MEMBERS_MIN) {
        voters = mk_max(voters, MK_TRUST_MEMBERS_MIN + 1);
        later = mk_max(later, MK_TRUST_MEMBERS_MIN + 1);
    }
    now = mk_arena_printf(a, "has %zu, needs %zu of %zu hosts", ayes, voters / 2 + 1, voters);
    if (later / 2 == voters / 2)
        return now;
    return mk_arena_printf(a, "%s, or %zu of %zu after the pending change of hosts", now,
                           later / 2 + 1, later);
}

static void votes_put_motion(struct mk_buf *out, const struct membership_list *l,
                             const struct membership_record *x, membership_motion_d motion,
                             const char *folder)
{
    struct mk_arena a = {0};
    const char *tally = votes_tally(l, x, motion, &a);

    if (tally != NULL)
        mk_buf_printf(out,
                      "A host proposes that %.*s %s (key %.16s; votes: %s). To "
                      "agree, a host's owner runs:\n  coalition society %s %s %s%.*s%s%s\n",
                      SOCIETY_STR(x->name), motions[motion].outcome, MK_HEX(&x->peer.v), tally,
                      motions[motion].command, society_quote(&a, folder), motions[motion].before,
                      SOCIETY_STR(x->name),
                      x->host && motion != membership_motion_AddHost ? " --host" : "",
                      motions[motion].after);
    mk_arena_done(&a);
}

void society_put_motions(struct mk_buf *out, const struct membership_list *l, const char *folder,
                         const struct mk_peer *voter)
{
    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *x = &l->v[i];

        for (unsigned motion = 0; x->ballots.n > 0 && motion < MK_COUNT(motions); motion++) {
            if (x->ended == membership_standing_Member &&
                (voter == NULL || !membership_record_has_ballot(x, motion, voter)))
                votes_put_motion(out, l, x, motion, folder);
        }
        if (x->details.options.n > 0) {
            society_put_option_votes(out, l, x, /* admin_only= */ false);
            society_put_option_votes(out, l, x, /* admin_only= */ true);
        }
    }
}

void society_tell_motions(struct society_node *s)
{
    struct mk_buf text = {0};
    struct mk_id told;

    society_put_motions(&text, &s->view.list, s->o.folder, &s->o.key->peer);
    society_put_approvals(&text, &s->view.list, s->o.folder, &s->o.key->peer,
                          society_now_s(s->o.loop));
    told = mk_hash(mk_buf_bytes(&text));
    if (!mk_id_eq(&told, &s->told))
        mk_buf_put(&s->news, text.p, text.n);
    s->told = told;
    mk_buf_done(&text);
}

static void votes_print(struct coa_tool *t, const struct membership_list *l,
                        const struct membership_record *x, membership_motion_d motion, bool queued,
                        json_t *facts)
{
    const bool open = membership_record_has_ballot(x, motion, NULL);
    const struct membership_record *before = membership_list_find(l, &x->id);
    struct mk_buf text = {0};

    if (t->json) {
        json_t *row = x->host ? society_host_row(&(struct membership_host){
                                    x->name, x->peer.v, x->address,
                                    x->ended == membership_standing_Member, x->seated})
                              : json_pack("{s:s%}", "name", x->name.p, x->name.n);

        json_object_set_new(row, "decided", json_boolean(!open && !queued));
        json_object_update(row, facts);
        web_print(t, row);
    } else if (motion == membership_motion_AddHost && before != NULL && before->seated) {
        coa_tool_print(t,
                       "%.*s is a host already. To replace it, add a host with another name, and "
                       "then remove this one.",
                       SOCIETY_STR(x->name));
    } else if (queued) {
        coa_tool_print(t, "This host is stopped, and casts your vote when it starts.");
    } else if (open) {
        votes_put_motion(&text, l, x, motion, "DIR");
        coa_tool_print(t, "Your vote is counted.\n%.*s", (int)mk_sub_sat(text.n, 1),
                       mk_buf_text(&text));
    } else {
        coa_tool_print(t, "Decided: %.*s %s.%s", SOCIETY_STR(x->name), motions[motion].outcome,
                       motion == membership_motion_RemoveHost
                           ? "\nIf it still runs, stop it once `coalition society members` says "
                             "`removed`, and copy its directory `archive` to another host.\n"
                             "An idle agent may know only that host. Send its owner the command "
                             "that `coalition society address DIR` prints."
                           : "");
    }
    mk_buf_done(&text);
}

int society_vote(struct coa_tool *t, const struct membership *m, const struct membership_list *l,
                 const struct membership_record *x, membership_motion_d motion)
{
    struct membership_action vote = {membership_action_Vote, .u.vote = {x->id, motion}};
    json_t *facts = json_object();
    const struct membership_record *now;
    struct membership_list after = {0};
    enum society_outcome outcome = SOCIETY_COMMITTED;
    uint32_t timeout_ms = 0;
    struct mk_fault skipped;
    int status = society_timeout(t, &timeout_ms);

    if (status == 0 &&
        motion == (x->seated ? membership_motion_RemoveHost : membership_motion_AddHost))
        status = society_quorum_review(t, m, l, /* adds= */ !x->seated);
    if (status == 0 &&
        (motion == membership_motion_RemoveHost || motion == membership_motion_RemoveAdmin))
        status = society_plan_removal(t, &vote, facts, m, l, x);
    if (status == 0)
        status = society_change(t, m, l, &vote, &outcome);
    if (status == 0 && outcome != SOCIETY_COMMITTED)
        status = society_list_stored(t, &after, m, &skipped);
    else if (status == 0)
        society_list_after_vote(t, &after, m, l, timeout_ms);
    now = membership_list_current(&after, &x->identity);
    if (status == 0 && now != NULL)
        votes_print(t, l, now, motion, outcome == SOCIETY_QUEUED, facts);
    else if (status == 0)
        coa_tool_note(t, "your vote is counted; `coalition society members` shows the outcome");
    membership_list_done(&after);
    if (status == 0 && outcome == SOCIETY_COMMITTED)
        society_report_removal(t, m, &vote);
    json_decref(facts);
    return status;
}

static int votes_on_name(struct coa_tool *t, const struct membership *m, struct mk_str name,
                         bool host, membership_motion_d motion)
{
    struct membership_list list = {0};
    int status = society_list(t, &list, m);
    const struct membership_record *x = membership_list_named(&list, name, host);

    if (status == 0)
        status = x != NULL
                     ? society_vote(t, m, &list, x, motion)
                     : society_not_found(t, &list, name, coa_tool_has(t, "--host"), "add --host");
    membership_list_done(&list);
    return status;
}

int society_agree(struct coa_tool *t, const struct membership *m, struct mk_str name, bool seat)
{
    struct membership_list list = {0};
    struct mk_fault skipped;
    const int status = society_list_stored(t, &list, m, &skipped);
    const bool replicated = list.n > 0;

    membership_list_done(&list);
    if (status != 0)
        return status;
    if (!society_is_host(t, m->folder))
        return coa_tool_error(t, MK_EREFUSED,
                              "%s is an agent directory, and only hosts vote; name your host's "
                              "directory",
                              m->folder);
    if (!replicated)
        return coa_tool_error(t, MK_EREFUSED,
                              "this host has no member list yet; start it and the founder's host, "
                              "and repeat this command");
    return votes_on_name(t, m, name, true,
                         seat ? membership_motion_AddHost : membership_motion_RemoveHost);
}

int society_admin(struct coa_tool *t)
{
    struct membership m = {0};
    struct mk_str name;
    int status = society_name(t, &name, "NAME");

    if (status == 0 && !coa_tool_has(t, "--remove") &&
        (society_has_removal_options(t) || coa_tool_has(t, "--keep-agents") ||
         coa_tool_has(t, "--hold-tasks") || coa_tool_has(t, "--no-hold-tasks")))
        status = coa_tool_misuse(t, "the options for agents, tasks and notes need --remove");
    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        status = votes_on_name(t, &m, name, coa_tool_has(t, "--host"),
                               coa_tool_has(t, "--remove") ? membership_motion_RemoveAdmin
                                                           : membership_motion_AddAdmin);
    membership_done(&m);
    return status;
}
