/* offline.c - which calls get the copy's answer while the hosts are away (offline.h).
 *
 * A program must not take old data for current. So the copy's answer is a success only for
 * a caller that has asked for it: by the mandate, as the owner's page, or with `extra.copy`. Any
 * other gets it inside its error. */
#include "gateway/tools/offline.h"
#include "gateway/calls/member.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#include <string.h>

#define OFFLINE_CONNECT_MS 1000u /* before that, a missing link may only be slow */

enum offline_kind {
    OFFLINE_NEVER,
    OFFLINE_TASKS,
    OFFLINE_READ,
    OFFLINE_WAIT,
    OFFLINE_OVERVIEW,
    OFFLINE_PAGE,
    OFFLINE_PAGE_NOTES,
    OFFLINE_EXPORT
};

/* One call, as this file sees it. */
struct offline_read {
    struct door_call *call;
    struct door_surface *surface; /* whose hosts it needs */
    enum offline_kind kind;
    json_t *answer, *record; /* of the copies; and an earlier answer. Either may be NULL. */
    bool record_is_newer;
};

struct offline_state {
    bool ended; /* its result is final, though it may wait a moment to be sent */
};
DOOR_CALL_STATE(offline_state, NULL)

/* --- which calls ------------------------------------------------------------------------------ */

/* A program that follows a surface passes `extra`, and outlasts an outage by itself. */
static struct door_surface *offline_surface_to_read(const struct door_call *c)
{
    struct door_surface *s =
        door_surface_named(&c->door->catalog, web_get_str(c->arguments, "surface"));
    const struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);

    if (s == NULL || web_has(c->arguments, "extra") ||
        json_is_true(json_object_get(c->arguments, "history")))
        return NULL;
    return strcmp(s->name, DOOR_MEMORY) == 0 || (mail != NULL && s->component == mail->component)
               ? s
               : NULL;
}

static struct offline_read offline_classify(struct door_call *c)
{
    static const struct {
        const struct door_tool *tool;
        enum offline_kind kind;
    } kinds[] = {{&door_tasks, OFFLINE_TASKS},           {&door_wait, OFFLINE_WAIT},
                 {&door_overview, OFFLINE_OVERVIEW},     {&door_page_view, OFFLINE_PAGE},
                 {&door_page_task, OFFLINE_PAGE},        {&door_export_page, OFFLINE_EXPORT},
                 {&door_export_segment, OFFLINE_EXPORT}, {&door_locate_archived, OFFLINE_EXPORT}};
    struct door_surface *traces = door_board_traces(c->door);

    if (c->tool == &door_read)
        return (struct offline_read){c, offline_surface_to_read(c), OFFLINE_READ};
    if (c->tool == &door_page_notes)
        return (struct offline_read){c, door_surface_named(&c->door->catalog, MK_STR(DOOR_MEMORY)),
                                     OFFLINE_PAGE_NOTES};
    if (c->tool->target != NULL)
        return (struct offline_read){c, c->tool->target(c->door), OFFLINE_NEVER};
    if (c->tool == &door_overview && web_has(c->arguments, "after"))
        return (struct offline_read){c};
    for (size_t i = 0; i < MK_COUNT(kinds); i++) {
        if (kinds[i].tool == c->tool)
            return (struct offline_read){
                c, traces != NULL ? traces : door_workspace(c->door, WORKSPACE_MAIL),
                kinds[i].kind};
    }
    return (struct offline_read){c};
}

static bool offline_is_allowed(const struct offline_read *r)
{
    return r->kind == OFFLINE_PAGE || r->kind == OFFLINE_PAGE_NOTES ||
           json_is_true(door_extra(r->call, "copy")) ||
           (r->kind != OFFLINE_EXPORT && door_may_work_offline(r->call->door));
}

static bool offline_keeps_answers(const struct offline_read *r)
{
    return r->kind == OFFLINE_TASKS || r->kind == OFFLINE_READ;
}

/* --- the copy's answer ------------------------------------------------------------------------ */

static void offline_step(struct door_call *scratch, void *arg)
{
    struct offline_read *r = arg;

    scratch->tool->step(scratch);
    r->answer = json_incref(scratch->result);
    r->record_is_newer = r->record != NULL && door_answer_is_newer(scratch->door, r->record);
}

static void offline_put_age(const struct door *d, json_t *io, uint64_t as_of_ms)
{
    json_object_update_new(
        io, json_pack("{s:b,s:o*,s:I}", "offline", true, "as_of", door_task_date(as_of_ms), "age_s",
                      (json_int_t)(mk_sub_sat(mk_wall_ms(d->loop), as_of_ms) / COA_SECOND_MS)));
}

/* The answer with its age, or an error of the arguments; given. NULL: the copies lack it. */
static json_t *offline_copy(struct offline_read *r)
{
    struct door_call *c = r->call;
    const json_t *error;
    uint64_t as_of_ms;
    json_t *answer = NULL;

    r->record = offline_keeps_answers(r) ? door_answer_recall(c) : NULL;
    as_of_ms = door_read_copies(c, offline_step, r);
    error = json_object_get(r->answer, "error");
    if (web_is(error, "code", "argument")) {
        answer = json_incref(r->answer);
    } else if (r->answer != NULL && error == NULL && as_of_ms > 0 && !r->record_is_newer) {
        answer = json_incref(r->answer);
        offline_put_age(c->door, answer, as_of_ms);
    } else if (r->record != NULL && (r->record_is_newer || !web_is(error, "code", "not_found"))) {
        answer = json_incref(json_object_get(r->record, "answer"));
        offline_put_age(c->door, answer, web_get_number(r->record, "at_ms"));
    }
    json_decref(r->answer);
    json_decref(r->record);
    return answer;
}

static void offline_replace(struct door_call *c, json_t *taken)
{
    json_decref(c->result);
    json_decref(c->proof);
    json_decref(c->legend);
    c->result = taken;
    c->proof = c->legend = NULL;
}

/* Keeps the call's own error, which may say more. Takes the copy's answer, which may be NULL. */
static void offline_fail(const struct offline_read *r, json_t *copy)
{
    struct door_call *c = r->call;
    json_t *error = json_object_get(c->result, "error");

    if (error == NULL || (copy != NULL && !web_is(error, "code", "unreachable"))) {
        offline_replace(c, NULL);
        door_fail(c, "unreachable", "%s: its hosts do not answer", r->surface->component->name);
        door_member_explain_outage(c);
        error = json_object_get(c->result, "error");
    }
    json_object_set_new(error, "hosts_away", json_true());
    if (copy != NULL)
        json_object_update_new(
            error, json_pack("{s:s,s:o}", "note",
                             "`copy` is the last verified answer, and may be outdated. With "
                             "`offline = true` in mandate.toml, it is returned as a success.",
                             "copy", copy));
    else if (r->kind != OFFLINE_EXPORT && !door_copies_are_forbidden(c->door, r->surface))
        json_object_set_new(error, "note",
                            json_string("The gateway's last copy does not have this. That does not "
                                        "mean that it does not exist."));
}

/* Ends a call whose hosts are away, unless it has asked to wait and the copy has nothing for it. */
static void offline_conclude(struct offline_read *r, bool allowed)
{
    struct door_call *c = r->call;
    const uint64_t wait_ms = COA_SECOND_MS * web_get_number(c->arguments, "wait_s");
    const bool forbidden = door_copies_are_forbidden(c->door, r->surface);
    json_t *copy = forbidden || (r->kind == OFFLINE_EXPORT && !allowed) ? NULL : offline_copy(r);

    if (!forbidden && (allowed || c->result == NULL) && !web_has(copy, "error") &&
        json_array_size(json_object_get(copy, "items")) == 0 && door_before(c, wait_ms)) {
        json_decref(copy);
        offline_replace(c, NULL);
    } else if (copy != NULL && (allowed || web_has(copy, "error"))) {
        offline_replace(c, copy);
    } else {
        offline_fail(r, copy);
    }
}

/* --- the three ways in which a step ends ------------------------------------------------------ */

/* A success from memory while the hosts are away. Without the opt-in it is left as it is.
 */
static void offline_mark_success(struct offline_read *r, bool has_items)
{
    struct door_call *c = r->call;
    const bool allowed = offline_is_allowed(r);
    struct mk_bond_status bond;
    json_t *copy;

    if (!allowed && r->kind != OFFLINE_OVERVIEW)
        return;
    if (r->kind == OFFLINE_WAIT && has_items) { /* they now count as read, so they must stay */
        mk_bond_status(r->surface->component->bond, &bond);
        offline_put_age(c->door, c->result, bond.certified_ms);
        return;
    }
    copy = offline_copy(r);
    if (copy == NULL && r->kind != OFFLINE_OVERVIEW) {
        offline_fail(r, NULL);
    } else if (copy != NULL && allowed) {
        offline_replace(c, copy);
    } else if (copy != NULL) {
        json_object_del(copy, "items");
        json_object_set_new(c->result, "copy", copy);
    }
}

/* For the tools that can succeed without a host, from what is in memory. */
static void offline_check_success(struct offline_read *r)
{
    struct door_call *c = r->call;
    struct door *d = c->door;
    const bool is_overview = r->kind == OFFLINE_OVERVIEW;
    const bool doubtful =
        !is_overview ? door_hosts_are_silent(d, r->surface) && offline_is_allowed(r)
                     : c->elapsed_ms >= OFFLINE_CONNECT_MS && door_hosts_seem_absent(c, r->surface);
    const bool has_items = json_array_size(json_object_get(c->result, "items")) > 0;

    if (doubtful)
        door_note_outage(c, r->surface);
    if (door_hosts_are_away(d, r->surface)) {
        if (!door_copies_are_forbidden(d, r->surface))
            offline_mark_success(r, has_items);
    } else if (r->kind == OFFLINE_READ && has_items) {
        door_answer_keep(c, r->surface, c->result);
    }
}

static void offline_succeeded(struct offline_read *r)
{
    struct door_call *c = r->call;

    if (r->kind == OFFLINE_READ || r->kind == OFFLINE_PAGE_NOTES || r->kind == OFFLINE_WAIT ||
        r->kind == OFFLINE_OVERVIEW) {
        offline_check_success(r);
    } else if (r->kind != OFFLINE_NEVER) { /* a host has answered its query */
        door_note_presence(c->door, r->surface);
        if (offline_keeps_answers(r))
            door_answer_keep(c, r->surface, c->result);
    }
}

static void offline_failed(struct offline_read *r, const json_t *error)
{
    struct door_call *c = r->call;
    const bool unanswered = web_is(error, "code", "unreachable") ||
                            web_is(error, "code", "starting") || web_is(error, "code", "unknown");

    if (web_is(error, "code", "refused") && r->surface->component->refuses_reads)
        door_note_refusal(c->door, r->surface);
    if (web_is(error, "code", "not_found") && offline_keeps_answers(r))
        door_answer_keep(c, r->surface, NULL);
    if (!unanswered || web_has(error, "downloaded_bytes") || c->repeated != NULL ||
        !(door_hosts_are_away(c->door, r->surface) || door_hosts_seem_absent(c, r->surface)))
        return;
    door_note_outage(c, r->surface);
    if (r->kind != OFFLINE_NEVER)
        offline_conclude(r, offline_is_allowed(r));
}

/* Without the opt-in a call waits for its whole timeout, since the hosts may return within it. */
static void offline_waits(struct offline_read *r)
{
    struct door_call *c = r->call;
    const json_t *patience = door_extra(c, "patience_ms");
    bool allowed;

    if (!door_hosts_are_away(c->door, r->surface) && door_hosts_are_silent(c->door, r->surface) &&
        !door_before(c,
                     patience != NULL ? (uint64_t)json_integer_value(patience) : c->timeout_ms) &&
        (patience != NULL || offline_is_allowed(r)))
        door_note_outage(c, r->surface);
    if (!door_outage_is_confirmed(c, r->surface))
        return;
    allowed = offline_is_allowed(r);
    if (!c->hosts_away)
        mk_later(c->door->loop, &c->task);
    c->hosts_away = true;
    if (allowed || patience != NULL)
        offline_conclude(r, allowed);
}

void door_offline_answer(struct door_call *c)
{
    struct offline_read r;

    if (c->request == NULL || c->tool == NULL || c->arguments == NULL)
        return;
    r = offline_classify(c);
    if (r.surface == NULL || (c->result != NULL && offline_state(c)->ended))
        return;
    if (r.kind == OFFLINE_PAGE)
        door_copies_want(c->door);
    if (web_has(c->result, "error"))
        offline_failed(&r, json_object_get(c->result, "error"));
    else if (c->result != NULL)
        offline_succeeded(&r);
    else if (r.kind != OFFLINE_NEVER)
        offline_waits(&r);
    offline_state(c)->ended = c->result != NULL;
    mk_arena_done(&c->arena);
}
