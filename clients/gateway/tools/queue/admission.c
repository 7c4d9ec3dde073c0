/* admission.c - which calls are queued, and which wait behind the queue (queue.h). */
#include "gateway/calls/acts.h"
#include "gateway/calls/member.h"
#include "gateway/calls/outage.h"
#include "gateway/calls/stored.h"
#include "gateway/directory/home.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/workspace.h"
#include "membership/membership.h"

struct admission_rule {
    const struct door_tool *tool;
    const char *never; /* why it is never queued; NULL: it may be */
    bool overtakes;    /* its order among the queued changes does not matter */
};

static const struct admission_rule admission_rules[] = {
    {&door_post_task},
    {&door_update_task},
    {&door_finish_task},
    {&door_say},
    {&door_take_task, "claims are never queued, because another worker may take the task"},
    {&door_hold, "reservations are never queued, because another worker may reserve the files"},
    {&door_review_task, "verdicts are never queued, because the result may change"},
    {&door_write, "shared notes are never queued, because that could overwrite a newer value"},
    {&door_import, "imports are never queued"},
    {&door_attach, "files are never queued", true}};

struct admission_state {
    bool ended; /* door_queue_after_step() has seen its result */
};
DOOR_CALL_STATE(admission_state, NULL)

/* A message that stays on the agent's own streams needs no host. */
static bool admission_is_local(struct door_call *c)
{
    return c->tool == &door_say &&
           (door_extra(c, "value") != NULL || json_is_true(door_extra(c, "shadow")) ||
            json_is_true(door_extra(c, "unmailed")) || door_mail(c->door) == NULL);
}

/* NULL: the call has nothing to do with the queue. */
static const struct admission_rule *admission_rule_of(struct door_call *c)
{
    for (size_t i = 0; i < MK_COUNT(admission_rules); i++) {
        if (admission_rules[i].tool == c->tool)
            return c->door->queue != NULL && c->request != NULL && c->arguments != NULL &&
                           c->tool->target(c->door) != NULL && !admission_is_local(c)
                       ? &admission_rules[i]
                       : NULL;
    }
    return NULL;
}

/* Why the call cannot be queued, or NULL. */
static const char *admission_obstacle(struct door_call *c, const struct admission_rule *rule)
{
    const struct membership *m = door_membership(c->door);

    if (rule->never != NULL)
        return rule->never;
    if (c->request->needs_outcome || web_has(c->arguments, "extra"))
        return "this call is never queued, because its caller needs the outcome";
    if (m != NULL &&
        (m->state.status.standing != membership_standing_Member || (m->exp != 0 && !m->may_write)))
        return "nothing is queued for an agent that may not write";
    if (!door_may_work_offline(c->door))
        return "nothing was queued; the owner can allow that with `offline = true` at the top of "
               "mandate.toml";
    return NULL;
}

/* A resumed call that cannot be queued is older than the queue's entries. */
static bool admission_has_begun(const struct door_call *c, bool may_queue)
{
    return c->record != NULL && (!c->resumed || c->sent_to != NULL || !may_queue);
}

/* The surface whose hosts the call needs. */
static const struct door_surface *admission_surface(const struct door_call *c)
{
    return c->tool == &door_say ? door_workspace(c->door, WORKSPACE_MAIL)
                                : c->tool->target(c->door);
}

static void admission_fail(struct door_call *c, size_t open, bool away)
{
    const json_t *obstacle = c->door->queue->obstacle;

    if (open == 0)
        door_fail(c, "unreachable", "the hosts do not answer, so nothing was sent");
    else
        door_fail(c, "unreachable", "%zu queued %s must be delivered first%s%s", open,
                  open == 1 ? "change" : "changes", obstacle != NULL ? ": " : "",
                  web_get_text(obstacle, "what"));
    door_member_explain_outage(c);
    if (away && door_may_work_offline(c->door))
        door_advise(c, "You are offline. Go on with the work that you have, and call again later. "
                       "If it lasts, tell your owner to run `coalition doctor AGENT_DIR`.");
}

/* A queue that is being delivered is waited for, so that the caller gets a real outcome. */
static void admission_wait(struct door_call *c, size_t open, bool may_queue)
{
    const bool away = door_outage_is_confirmed(c, admission_surface(c));

    door_queue_hurry(c->door);
    if (may_queue && (away || !door_before(c, c->timeout_ms / 2)))
        door_queue_add(c);
    else if (!door_before(c, c->limit_ms))
        admission_fail(c, open, away);
}

bool door_queue_before_step(struct door_call *c)
{
    const struct admission_rule *rule;
    bool may_queue;
    size_t open;

    if (c->delivery != NULL)
        return door_queue_check_attempt(c);
    if (c->tool == &door_tasks)
        return !door_queue_show_entry(c);
    rule = admission_rule_of(c);
    if (rule == NULL || rule->overtakes)
        return true;
    open = door_queue_count(door_queue_entries(c->door)).open;
    if (open == 0 && !door_hosts_are_away(c->door, admission_surface(c)))
        return true;
    may_queue = admission_obstacle(c, rule) == NULL;
    /* With the opt-in, a claim or reservation waits unsent, so that its outcome is known. */
    if (open == 0 && !may_queue && (rule->never == NULL || !door_may_work_offline(c->door)))
        return true;
    if (door_queue_repeats(c) || !door_act_admit(c))
        return false;
    if (admission_has_begun(c, may_queue))
        return true;
    admission_wait(c, open, may_queue);
    return false;
}

/* A download shows that the hosts are there. `unknown` without a record is about another call. */
static bool admission_missed_hosts(const struct door_call *c, const json_t *error)
{
    return door_error_is_temporary(error) && !web_has(error, "retry_s") &&
           !web_has(error, "downloaded_bytes") && c->repeated == NULL &&
           (c->record != NULL || (c->admitted && !web_is(error, "code", "unknown")));
}

void door_queue_after_step(struct door_call *c)
{
    json_t *error = json_object_get(c->result, "error");
    const struct admission_rule *rule;
    const char *obstacle;

    if (c->door->queue == NULL || c->is_duty || c->request == NULL)
        return;
    if (c->delivery != NULL) {
        door_queue_classify_result(c);
        return;
    }
    if (error == NULL) {
        door_queue_annotate(c);
        return;
    }
    rule = admission_missed_hosts(c, error) ? admission_rule_of(c) : NULL;
    if (rule == NULL || admission_state(c)->ended)
        return;
    admission_state(c)->ended = true;
    obstacle = admission_obstacle(c, rule);
    if (obstacle != NULL) {
        json_object_set_new(error, "not_queued", json_string(obstacle));
        return;
    }
    if (door_hosts_seem_absent(c, admission_surface(c)))
        door_note_outage(c, admission_surface(c));
    door_queue_add(c);
}
