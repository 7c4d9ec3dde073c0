/* left_behind.c - see left_behind.h. */
#include "left_behind.h"

#include "belongings.h"
#include "gateway/directory/proxy.h"
#include "internal.h"
#include "kit/prompt.h"
#include "membership/removal.h"

#include <internal/cleanup.h>
#include <internal/output.h>

#include <inttypes.h>

struct left_behind {
    struct coa_tool *t;
    const struct membership_list *l;
    const struct membership_record *x;
    bool admin_only, voted;
    bool is_author;                    /* x runs the command */
    json_t *ending, *staying, *admins; /* the names of members */
    bool answered;                     /* a host has told the belongings */
    struct society_belongings belongings;
};

bool society_has_removal_options(const struct coa_tool *t)
{
    return coa_tool_has(t, "--with-agents") || coa_tool_has(t, "--free-space");
}

/* --- listing ---------------------------------------------------------------------------------- */

static void left_find_agents(struct left_behind *b)
{
    const enum membership_tie *ties = membership_list_ties(b->l, b->x, &b->t->arena);
    const uint64_t now_s = society_now_s(b->t->loop);

    b->ending = json_array();
    b->staying = json_array();
    b->admins = json_array();
    for (size_t i = 0; i < b->l->n; i++) {
        const struct membership_record *y = &b->l->v[i];
        /* A former admin keeps its sponsored agents, but not its invitations for CI jobs. */
        const bool ends = ties[i] == MEMBERSHIP_DEPENDENT && (!b->admin_only || y->lease_s != 0);

        if (ties[i] == MEMBERSHIP_UNRELATED || ties[i] == MEMBERSHIP_SELF ||
            (y->host && ties[i] == MEMBERSHIP_PROTECTED) || !membership_record_admits(y, now_s) ||
            !membership_name_is_valid(y->name))
            continue;
        json_array_append_new(ties[i] == MEMBERSHIP_PROTECTED ? b->admins
                              : ends                          ? b->ending
                                                              : b->staying,
                              json_stringn(y->name.p, y->name.n));
    }
}

static void left_done(struct left_behind *b)
{
    json_decref(b->ending);
    json_decref(b->staying);
    json_decref(b->admins);
}

static void left_find_belongings(struct left_behind *b, const struct membership *m)
{
    struct coa_tool *t = b->t;
    struct mk_key key = {0};

    if (society_is_host(t, m->folder) && !society_is_running(t, m->folder) &&
        !membership_charter_tolerates_liars(m->charter))
        return;
    b->answered = society_own_key(t, &key, m, NULL) == 0 &&
                  door_proxy_and_roots_recall(t->loop, m->folder, NULL) == 0 &&
                  society_belongings_ask(
                      &b->belongings, m, &key,
                      (struct society_belongings_request){b->x->id, b->admin_only}, &t->arena) == 0;
    mk_key_done(&key);
}

static void left_note_names(const struct left_behind *b, const char *before, const char *after,
                            const json_t *names)
{
    struct mk_buf text = {0};

    for (size_t i = 0; i < json_array_size(names); i++)
        mk_buf_printf(&text, "%s%s", i > 0 ? ", " : "", web_str(json_array_get(names, i)).p);
    if (text.n > 0)
        coa_tool_note(b->t, "%s %.*s%s: %s", before, SOCIETY_STR(b->x->name), after,
                      mk_buf_text(&text));
    mk_buf_done(&text);
}

static json_t *left_task_row(const struct left_behind *b, const struct society_open_task *task)
{
    const struct membership_record *author = membership_list_of(b->l, &task->author);

    return json_pack(
        "{s:s,s:o,s:o}", "task",
        board_name(&task->id, mk_min(task->name_bytes, (unsigned)sizeof task->id)).text, "by",
        author != NULL && membership_name_is_valid(author->name) ? json_text(author->name)
                                                                 : json_id(&task->author),
        "title", json_text(task->title));
}

static void left_note_task(const struct left_behind *b, const struct society_open_task *task)
{
    json_t *row = left_task_row(b, task);
    json_t *title = door_shown(json_object_get(row, "title"), BOARD_TITLE_MAX, "");
    struct mk_str rest = web_str(title);
    const struct mk_str line = mk_str_cut(&rest, '\n');

    coa_tool_note(b->t, "  %s by %s: %.*s", web_get_text(row, "task"), web_get_text(row, "by"),
                  SOCIETY_STR(line));
    json_decref(title);
    json_decref(row);
}

static void left_print(const struct left_behind *b)
{
    const struct society_belongings *own = &b->belongings;

    left_note_names(b, "agents that end with", b->admin_only ? "'s role" : "", b->ending);
    left_note_names(b, "agents and invitees of", "", b->staying);
    left_note_names(b, "admins invited by", ", each of whom needs a vote of its own", b->admins);
    if (!b->answered && b->x->peer.some)
        coa_tool_note(b->t, "open tasks are not listed, since no host answered");
    if (own->n_tasks > 0)
        coa_tool_note(b->t, "open tasks of %.*s%s agents and invitees: %" PRIu32 "%s",
                      SOCIETY_STR(b->x->name), b->admin_only ? "'s" : " and its", own->n_tasks,
                      own->n_tasks > own->tasks.n ? "; the newest are" : "");
    for (size_t i = 0; i < own->tasks.n; i++)
        left_note_task(b, &own->tasks.v[i]);
    if (own->current_bytes + own->ended_bytes > 0)
        coa_tool_note(b->t,
                      "their notes take %" PRIu64 " KiB, and replaced or deleted versions %" PRIu64
                      " KiB",
                      (own->current_bytes + 1023) / 1024, (own->ended_bytes + 1023) / 1024);
}

static void left_put_facts(const struct left_behind *b, json_t *facts)
{
    json_t *tasks = json_array();

    for (size_t i = 0; i < b->belongings.tasks.n; i++)
        json_array_append_new(tasks, left_task_row(b, &b->belongings.tasks.v[i]));
    json_object_set_new(facts, "left_behind",
                        json_pack("{s:O,s:O,s:O,s:o,s:o}", "ending", b->ending, "agents",
                                  b->staying, "admins", b->admins, "open_tasks",
                                  b->answered ? json_integer(b->belongings.n_tasks) : json_null(),
                                  "tasks", tasks));
}

/* --- choosing --------------------------------------------------------------------------------- */

/* A stopped host queues a removal by its stored copy of the list, which may have earlier rules. */
static bool left_has_options(const struct left_behind *b)
{
    return membership_list_revision(b->l) >= MEMBERSHIP_DETAILS_SINCE;
}

static bool left_choose(const struct left_behind *b, const char *option, bool matters,
                        const char *question)
{
    struct coa_tool *t = b->t;

    if (coa_tool_has(t, option))
        return true;
    if (!matters || t->json || !left_has_options(b))
        return false;
    if (!coa_tool_has(t, "--yes") && mk_os_is_interactive())
        return coa_prompt_ask(stdin,
                              mk_arena_printf(&t->arena, "%s %s (%s)?",
                                              b->voted ? "Vote to" : "Also", question, option));
    coa_tool_note(t, "to %s, repeat this command with %s", question, option);
    return false;
}

/* It does not depend on the list of tasks: that may be missing, and a stolen key can post more
 * until the removal takes effect. A member cannot choose anything for its own removal. */
static bool left_holds_tasks(const struct left_behind *b)
{
    return (coa_tool_has(b->t, "--hold-tasks") || !coa_tool_has(b->t, "--no-hold-tasks")) &&
           (b->x->peer.some || b->x->lease_s != 0) && (b->voted || !b->is_author) &&
           left_has_options(b);
}

static struct membership_removal left_choose_all(const struct left_behind *b)
{
    const struct membership_removal done = b->x->details.removal;
    struct membership_removal flags;
    bool ends_some;

    flags.with_agents = left_choose(
        b, "--with-agents", json_array_size(b->staying) > 0 && !coa_tool_has(b->t, "--keep-agents"),
        "remove these agents and invitees");
    ends_some = flags.with_agents || !b->admin_only || json_array_size(b->ending) > 0;
    flags.hold_tasks = ends_some && left_holds_tasks(b);
    flags.free_space = left_choose(b, "--free-space",
                                   ends_some && b->belongings.ended_bytes > 0 && !done.free_space,
                                   "archive the removed members' replaced and deleted notes");
    return flags;
}

static const struct membership_record *
left_find_author(struct coa_tool *t, const struct membership *m, const struct membership_list *l)
{
    MK_AUTO(mk_key_done) struct mk_key key = {};

    return society_own_key(t, &key, m, NULL) == 0 ? membership_list_of(l, &key.peer) : NULL;
}

int society_plan_removal(struct coa_tool *t, struct membership_action *io, json_t *facts,
                         const struct membership *m, const struct membership_list *l,
                         const struct membership_record *x)
{
    const bool voted = io->tag == membership_action_Vote;
    struct left_behind b = {t, l, x, voted && io->u.vote.motion == membership_motion_RemoveAdmin,
                            voted};
    const struct membership_record *author = left_find_author(t, m, l);
    struct membership_removal flags;

    b.is_author = author != NULL && mk_id_eq(&author->identity, &x->identity);
    left_find_agents(&b);
    if (x->peer.some || x->lease_s != 0)
        left_find_belongings(&b, m);
    if (t->json)
        left_put_facts(&b, facts);
    else
        left_print(&b);
    flags = left_choose_all(&b);
    if (flags.with_agents || flags.hold_tasks || flags.free_space)
        *io = (struct membership_action){
            membership_action_Remove,
            .u.remove = {x->id, voted ? MK_STR("") : io->u.end.reason, flags, b.admin_only}};
    left_done(&b);
    return 0;
}

/* --- the outcome ------------------------------------------------------------------------------ */

void society_put_option_votes(struct mk_buf *out, const struct membership_list *l,
                              const struct membership_record *x, bool admin_only)
{
    const struct membership_option_votes votes = membership_list_option_votes(l, x, admin_only);
    const struct membership_removal done = x->details.removal;
    /* Each vote asks for holding by default, so that is worth a line only once it has lost. */
    const bool is_decided = !admin_only && x->ended != membership_standing_Member;
    const struct {
        const char *name;
        size_t ayes;
    } options[] = {
        {"The option --with-agents", done.with_agents ? 0 : votes.with_agents},
        {"Holding back the tasks", done.hold_tasks || !is_decided ? 0 : votes.hold_tasks},
        {"The option --free-space", done.free_space ? 0 : votes.free_space}};

    for (size_t i = 0; i < MK_COUNT(options); i++) {
        if (options[i].ayes > 0 && options[i].ayes < votes.needed)
            mk_buf_printf(out, "%s for %.*s has %zu of the %zu votes that it needs.\n",
                          options[i].name, SOCIETY_STR(x->name), options[i].ayes, votes.needed);
        else if (options[i].ayes > 0 && !admin_only) /* fewer hosts vote than at that time */
            mk_buf_printf(out,
                          "%s for %.*s has a majority now, and takes effect once a host "
                          "repeats it.\n",
                          options[i].name, SOCIETY_STR(x->name));
    }
}

static void left_report(struct left_behind *b, const struct membership_removal *asked)
{
    const struct membership_removal done = b->x->details.removal;
    struct mk_buf open = {0};

    society_put_option_votes(&open, b->l, b->x, b->admin_only);
    for (struct mk_str rest = {(const char *)open.p, open.n}; rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        coa_tool_note(b->t, "%.*s", SOCIETY_STR(line));
    }
    mk_buf_done(&open);
    left_find_agents(b);
    if (asked->with_agents && done.with_agents)
        coa_tool_note(b->t, "its agents and invitees are removed too");
    if (asked->with_agents)
        left_note_names(b, "agents and invitees of", " that are still members", b->staying);
    if (asked->hold_tasks && done.hold_tasks)
        coa_tool_note(b->t, "any open task of a removed member is held back until an admin's or "
                            "editor's agent edits it");
    if (asked->free_space && done.free_space)
        coa_tool_note(b->t, "replaced and deleted notes move to `coalition society archive DIR "
                            "--notes`; current notes stay until somebody deletes them");
    left_done(b);
}

void society_report_removal(struct coa_tool *t, const struct membership *m,
                            const struct membership_action *action)
{
    struct membership_list l = {0};
    struct left_behind b = {t, &l};
    struct mk_fault fault;

    if (action->tag != membership_action_Remove || t->json)
        return;
    if (society_is_host(t, m->folder) && society_is_running(t, m->folder))
        society_list_stored(t, &l, m, &fault);
    else
        society_list_fetch(t, &l, m, SOCIETY_WRITE_MS, &fault);
    b.x = membership_list_find(&l, &action->u.remove.id);
    b.admin_only = action->u.remove.admin_only;
    if (b.x != NULL)
        left_report(&b, &action->u.remove.flags);
    membership_list_done(&l);
}
