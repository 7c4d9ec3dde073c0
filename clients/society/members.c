/* members.c - `society members` and `society remove`. */
#include "host_files.h"
#include "internal.h"
#include "quorum.h"
#include "left_behind.h"
#include "membership/advice.h"
#include "membership/roles.h"
#include "web/json.h"

#include <string.h>

#define FETCH_MS 3000u

/* --- listing ---------------------------------------------------------------------------------- */

static json_t *members_row(struct mk_str name, bool host, const char *state,
                           const struct mk_peer *peer)
{
    return json_pack("{s:s%, s:s, s:s, s:o}", "name", name.p, name.n, "role",
                     host ? "host" : "agent", "state", state, "peer",
                     peer != NULL ? json_string(MK_HEX(peer)) : json_null());
}

json_t *society_host_row(const struct membership_host *h)
{
    json_t *row = members_row(h->name, true,
                              !h->wanted  ? "leaving"
                              : h->seated ? "seated"
                                          : "waiting",
                              &h->peer);

    json_object_set_new(row, "address", json_stringn(h->address.p, h->address.n));
    return row;
}

static json_t *members_name(const struct membership_record *x)
{
    return x != NULL ? json_stringn(x->name.p, x->name.n) : NULL;
}

/* Who brought the member in, whose agent it is, and who gave its name to the present key. */
static void members_put_origin(json_t *io_row, const struct membership_list *l,
                               const struct membership_record *x)
{
    static const char *const consents[] = {[membership_handover_OldKey] = "old_key",
                                           [membership_handover_Owner] = "owner",
                                           [membership_handover_Vote] = "vote",
                                           [membership_handover_Earlier] = "earlier_release"};
    const struct membership_record *first = membership_list_find(l, &x->identity);
    const struct membership_record *inviter =
        first != NULL && !x->founder ? membership_list_find(l, &first->invited_by) : NULL;
    const bool changed = first != x || x->details.handover != membership_handover_None;

    json_object_update_new(
        io_row, json_pack("{s:o*,s:o*,s:o*,s:s*}", "invited_by", members_name(inviter), "owner",
                          members_name(membership_list_owner(l, x)), "key_changed_by",
                          changed ? members_name(membership_list_find(l, &x->invited_by)) : NULL,
                          "key_consent", consents[x->details.handover]));
}

/* Lent from a. */
static const char *members_origin_text(const json_t *row, struct mk_arena *a)
{
    struct mk_buf text = {0};

    if (web_has(row, "owner") && !web_is(row, "sponsor", web_get_text(row, "owner")))
        mk_buf_printf(&text, "  owner: %s", web_get_text(row, "owner"));
    if (web_has(row, "invited_by") && !web_is(row, "owner", web_get_text(row, "invited_by")))
        mk_buf_printf(&text, "  invited by: %s", web_get_text(row, "invited_by"));
    if (web_has(row, "key_changed_by"))
        mk_buf_printf(&text, "  key changed by: %s%s", web_get_text(row, "key_changed_by"),
                      web_is(row, "key_consent", "vote")      ? " (the hosts agreed)"
                      : web_is(row, "key_consent", "old_key") ? " (with the old key)"
                                                              : "");
    return mk_arena_keep(a, &text).p;
}

static json_t *members_record(const struct membership_list *l, const struct membership_record *x,
                              uint64_t now_s)
{
    static const char *const states[] = {
        [membership_standing_Removed] = "removed",     [membership_standing_Left] = "left",
        [membership_standing_Ended] = "ended",         [membership_standing_Expired] = "expired",
        [membership_standing_Withdrawn] = "withdrawn", [membership_standing_Twice] = NULL};
    const char *state = states[membership_record_standing(x, now_s)];
    json_t *row = members_row(x->name, x->host,
                              state != NULL     ? state
                              : x->peer.some    ? "member"
                              : x->lease_s != 0 ? "reusable"
                                                : "invited",
                              x->peer.some ? &x->peer.v : NULL);
    const uint64_t until_s = x->ended_s != 0 ? x->ended_s
                             : x->peer.some || (x->lease_s != 0 && x->expires_s == SOCIETY_NEVER_S)
                                 ? x->until_s
                                 : x->expires_s;
    const membership_role_d role = membership_list_role(l, x);
    const struct membership_record *sponsor =
        x->sponsor.some ? membership_list_current(l, &x->sponsor.v) : NULL;

    if (sponsor != NULL)
        json_object_set_new(row, "sponsor", json_stringn(sponsor->name.p, sponsor->name.n));
    members_put_origin(row, l, x);
    if (state == NULL && role != membership_role_Member)
        json_object_set_new(row, "access", json_string(membership_role_name(role)));
    if (state == NULL && x->allowance > 0)
        web_set_number(row, "allowance", x->allowance);
    /* Jobs and single-use invitations are short-lived by design. */
    if (state == NULL && x->peer.some == (x->lease_s == 0) && until_s != 0 &&
        until_s <= now_s + MEMBERSHIP_NOTICE_S)
        json_object_set_new(row, "ends_soon", json_true());
    if (x->admin && state == NULL)
        json_object_set_new(row, "admin", json_true());
    if (until_s != 0)
        web_set_number(row, "until_s", until_s);
    return row;
}

static void members_print_trust(struct coa_tool *t, const struct mk_tolerance *x)
{
    const struct mk_tolerance shown = mk_tolerance_of(x->rule, mk_max(x->members, 1));
    struct mk_buf text = {0};

    mk_tolerance_describe(&text, MK_TOLERANCE_SENTENCES, &shown, NULL);
    if (x->rule == MK_TRUST_ALL)
        mk_buf_put_str(&text, "With three hosts (`society add-host`) none can forge alone.\n");
    coa_tool_print(t, "%.*s", (int)text.n - 1, mk_buf_text(&text));
    mk_buf_done(&text);
    coa_tool_print(t, "Admins invite and remove agents. Every host can read everything.");
}

static void members_print(struct coa_tool *t, const struct membership *m, json_t *rows)
{
    int width = (int)strlen("NAME");

    for (size_t i = 0; i < json_array_size(rows); i++)
        width = (int)mk_max((size_t)width, web_get_str(json_array_get(rows, i), "name").n);
    coa_tool_print(t, "%.*s, fingerprint %s\n\n%-*s  ROLE   STATE      KEY       UNTIL OR AT",
                   SOCIETY_STR(m->charter->coalition.config.instance_name),
                   MK_HEX(&m->charter->ids.coalition_id), width, "NAME");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char date[MK_DATE_TEXT];

        coa_tool_print(t, "%-*s  %-5s  %-9s  %-8.8s  %s%s%s%s%s%s%s", width,
                       web_get_text(row, "name"), web_get_text(row, "role"),
                       web_get_text(row, "state"), web_get_text(row, "peer"),
                       web_has(row, "until_s") ? mk_date_text(web_get_number(row, "until_s"), date)
                       : web_has(row, "address") ? web_get_text(row, "address")
                                                 : "-",
                       web_has(row, "sponsor") ? "  sponsor: " : "", web_get_text(row, "sponsor"),
                       json_is_true(json_object_get(row, "admin")) ? "  (admin)"
                       : web_is(row, "access", "reader")           ? "  (reader)"
                       : web_is(row, "access", "editor")           ? "  (editor)"
                                                                   : "",
                       json_is_false(json_object_get(row, "votes")) ? "  (no vote)" : "",
                       json_is_false(json_object_get(row, "answers")) ? "  (no answer)" : "",
                       members_origin_text(row, &t->arena));
    }
    coa_tool_print(t, "%s", "");
}

static void members_warn(struct coa_tool *t, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char date[MK_DATE_TEXT];

        if (web_has(row, "ends_soon"))
            coa_tool_note(t,
                          "warning: the membership of %s lasts only until %s; an admin can run "
                          "`coalition society invite DIR --name %s --extend`",
                          web_get_text(row, "name"),
                          mk_date_text(web_get_number(row, "until_s"), date),
                          web_get_text(row, "name"));
    }
}

static void members_list(struct coa_tool *t, const struct membership *m,
                         const struct membership_list *r)
{
    const struct membership_hosts hosts =
        r->v != NULL ? membership_list_hosts(r, &t->arena) : m->state.status.hosts;
    const struct mk_str society = m->charter->coalition.config.instance_name;
    const uint64_t now_s = society_now_s(t->loop);
    json_t *rows = json_array();
    struct society_availability availability;
    struct mk_buf motions = {0};
    char why[MK_FAULT_MAX];

    for (size_t i = 0; i < hosts.n; i++) {
        const struct membership_record *x = membership_list_of(r, &hosts.v[i].peer);

        json_array_append_new(rows, society_host_row(&hosts.v[i]));
        if (x != NULL)
            members_put_origin(json_array_get(rows, i), r, x);
        if (x != NULL && x->admin)
            json_object_set_new(json_array_get(rows, i), "admin", json_true());
    }
    availability = society_hosts_survey(t, rows, m, &hosts);
    for (size_t i = 0; r->v != NULL && i < r->n; i++) {
        const struct membership_record *x = &r->v[i];

        if (x->lease_s != 0 && x->peer.some && !membership_record_admits(x, now_s))
            continue; /* a finished job */
        if (!(x->host && membership_record_admits(x, now_s)) &&
            membership_list_named(r, x->name, x->host) == x)
            json_array_append_new(rows, members_record(r, x, now_s));
    }
    if (m->state.status.standing != membership_standing_Member)
        coa_tool_note(t, "warning: %s", membership_explain(m, why));
    if (t->json) {
        web_print(t, json_pack("{s:s%, s:s, s:s, s:i, s:i, s:i, s:o, s:i, s:o*}", "society",
                               society.p, society.n, "fingerprint",
                               MK_HEX(&m->charter->ids.coalition_id), "trust",
                               membership_charter_tolerates_liars(m->charter) ? "majority" : "all",
                               "quorum", (int)availability.tolerance.quorum, "to_forge",
                               (int)availability.tolerance.to_forge, "to_fork",
                               (int)availability.tolerance.to_fork, "members", rows, "may_fail",
                               society_may_fail(&availability), "approvals",
                               society_approval_rows(r, now_s)));
        return;
    }
    members_print(t, m, rows);
    society_print_availability(t, &availability);
    members_print_trust(t, &availability.tolerance);
    society_put_motions(&motions, r, m->folder, NULL);
    society_put_approvals(&motions, r, m->folder, NULL, now_s);
    if (motions.n > 0)
        coa_tool_print(t, "\n%.*s", (int)motions.n - 1, mk_buf_text(&motions));
    mk_buf_done(&motions);
    if (r->v == NULL)
        coa_tool_print(t, "This folder knows the hosts as of its last renewal. The agents are in "
                          "the map `names`.");
    if (r->v == NULL && availability.answering == 0)
        coa_tool_print(
            t, "If they have moved or were replaced since, " MEMBERSHIP_ADVICE_FOLLOW("%s") ".",
            society_quote(&t->arena, m->folder));
    members_warn(t, rows);
    society_host_files_warn(t, rows);
    if (r->v == NULL && membership_notice(m, why) != NULL)
        coa_tool_note(t, "warning: %s", why);
    json_decref(rows);
}

int society_members(struct coa_tool *t)
{
    struct membership_list list = {0};
    struct mk_fault skipped = {{0}};
    struct membership m = {0};
    int status = society_read(t, &m, coa_tool_word(t, "DIR", 0));

    if (status == 0)
        status = society_list_stored(t, &list, &m, &skipped);
    if (skipped.text[0] != '\0')
        coa_tool_note(t, "warning: a member is left out: %s", skipped.text);
    if (status == 0 && !society_is_host(t, m.folder)) /* the stored hosts serve if this fails */
        society_list_fetch(t, &list, &m, FETCH_MS, &skipped);
    if (status == 0) {
        /* The fetch may have updated the files; else the earlier ones count. */
        (void)membership_read(&m, t->loop, m.folder, NULL);
        members_list(t, &m, &list);
        society_renewals_print(t, &m);
    }
    membership_list_done(&list);
    membership_done(&m);
    return status;
}

/* --- removing --------------------------------------------------------------------------------- */

int society_not_found(struct coa_tool *t, const struct membership_list *l, struct mk_str name,
                      bool host, const char *for_host)
{
    if (!host && membership_list_named(l, name, true) != NULL)
        return coa_tool_error(t, MK_ENOTFOUND,
                              "there is no agent %s; for the host of that name, %s", name.p,
                              for_host);
    return coa_tool_error(t, MK_ENOTFOUND,
                          "there is no %s %s; `coalition society members` lists them",
                          host ? "host" : "agent", name.p);
}

static int members_end(struct coa_tool *t, const struct membership *m,
                       const struct membership_list *l, const struct membership_record *x)
{
    const struct membership_hosts hosts = membership_list_hosts(l, &t->arena);
    struct membership_action action = {
        membership_action_End,
        .u.end = {x->id, false, mk_str_of(coa_tool_word_or(t, "--reason", ""))}};
    enum society_outcome outcome;
    int status;

    if (x->approved && membership_charter_tolerates_liars(m->charter) &&
        door_path_exists(mk_files_join(&t->arena, m->folder, MK_STR(SOCIETY_COPY))))
        return society_vote(t, m, l, x, membership_motion_RemoveHost);
    if (x->approved)
        action = (struct membership_action){membership_action_Vote,
                                            .u.vote = {x->id, membership_motion_RemoveHost}};
    status = society_plan_removal(t, &action, NULL, m, l, x);
    if (status == 0)
        status = society_change(t, m, l, &action, &outcome);
    if (status != 0)
        return status;
    society_report_removal(t, m, &action);
    if (!x->peer.some)
        coa_tool_print(t, "Withdrew the invitation of %.*s.", SOCIETY_STR(x->name));
    else if (x->seated || (x->approved && membership_charter_tolerates_liars(m->charter)))
        coa_tool_print(
            t,
            membership_charter_tolerates_liars(m->charter)
                ? "%.*s loses its seat once a majority of the hosts agrees. Each of their "
                  "owners runs:\n  coalition host remove DIR %.*s"
                : "%.*s loses its seat in a moment, for which both hosts must be running.\n"
                  "Ask %.*s to stop only when `coalition society members` says `removed`.",
            SOCIETY_STR(x->name), SOCIETY_STR(x->name));
    else
        return society_confirm_removal(t, m, x, &hosts, outcome);
    return 0;
}

static int members_remove(struct coa_tool *t, const struct membership *m, struct mk_str name,
                          bool host)
{
    const bool agrees = host && !society_is_founder(t, m->folder);
    struct membership_list list = {0};
    const struct membership_record *x;
    struct mk_fault skipped;
    int status = society_list_stored(t, &list, m, &skipped);

    if (status == 0 && (list.n > 0 || !agrees))
        status = society_list(t, &list, m);
    x = membership_list_named(&list, name, host);
    if (status == 0 && host && x != NULL)
        status = society_host_files_check_removal(t, m, &list, x);
    /* The unreadable file may be that member's present record. */
    if (status == 0 && skipped.text[0] != '\0' &&
        (x == NULL || x->ended != membership_standing_Member))
        status = coa_tool_error_from(t, MK_EIO, &skipped,
                                     "%s; repair or delete that file, then repeat this command",
                                     skipped.text);
    else if (status == 0 && agrees && (x == NULL || x->approved))
        status = society_agree(t, m, name, false);
    else if (status == 0)
        status = x != NULL ? members_end(t, m, &list, x)
                           : society_not_found(t, &list, name, host, "use `coalition host remove`");
    membership_list_done(&list);
    return status;
}

static int members_remove_named(struct coa_tool *t, bool host)
{
    const char *reason = coa_tool_word_or(t, "--reason", "");
    struct membership m = {0};
    struct mk_str name;
    uint32_t timeout_ms = 0;
    int status = society_name(t, &name, "NAME");

    if (status == 0 &&
        (strlen(reason) > MEMBERSHIP_REASON_MAX || !mk_utf8_valid(reason, strlen(reason))))
        status = coa_tool_misuse(t, "--reason: expected at most %u bytes of UTF-8",
                                 MEMBERSHIP_REASON_MAX);
    if (status == 0)
        status = society_timeout(t, &timeout_ms);
    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        status = members_remove(t, &m, name, host);
    membership_done(&m);
    return status;
}

int society_remove(struct coa_tool *t)
{
    return members_remove_named(t, /* host= */ false);
}

int society_remove_host(struct coa_tool *t)
{
    return members_remove_named(t, /* host= */ true);
}
