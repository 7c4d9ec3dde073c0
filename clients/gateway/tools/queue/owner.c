/* owner.c - the owner's tools for the queue. tools.json omits them, so no model is offered them. */
#include "gateway/calls/acts.h"
#include "gateway/calls/approvals.h"
#include "gateway/data/errors.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"

static bool owner_drop(struct door_call *c, json_t *entry)
{
    json_t *outcome;

    if (!door_queue_forget(c->door, entry))
        return door_fail(c, "refused", "%s/" DOOR_QUEUE_FOLDER "/%s cannot be deleted",
                         c->door->home.path, web_get_text(entry, "file"));
    if (!door_queue_is_open(entry))
        return true;
    if (web_has(entry, "record"))
        json_object_set_new(entry, "may_have_arrived", json_true());
    outcome = door_schema_error(c->door->schema, "consent", "the owner dropped the queued change");
    if (web_has(entry, "record"))
        door_error_set_uncertain(json_object_get(outcome, "error"));
    door_act_conclude(c->door, json_object_get(entry, "act"), outcome);
    json_decref(outcome);
    return true;
}

/* It keeps its place, its nonce and what was noted about earlier attempts. */
static bool owner_retry(struct door_call *c, json_t *entry)
{
    static const char *const stale[] = {"error", "told", "may_have_arrived", "closed_ms"};
    json_t *retried = json_copy(entry);
    struct mk_fault fault;
    bool stored;

    for (size_t i = 0; i < MK_COUNT(stale); i++)
        json_object_del(retried, stale[i]);
    json_object_set_new(retried, "state", json_string("waiting"));
    json_object_update_new(retried, door_queue_membership(c->door));
    stored = door_queue_store(c->door, retried, &fault);
    if (stored) {
        json_object_clear(entry);
        json_object_update(entry, retried);
        door_queue_hurry(c->door);
    }
    json_decref(retried);
    return stored || door_fail_storage(c, fault.text);
}

static bool owner_may_retry(const json_t *entry)
{
    return web_is(entry, "state", "undelivered") && web_has(entry, "arguments") &&
           web_has(entry, "act") && !web_has(entry, "noted") && !web_has(entry, "erased");
}

/* {changes: ids} gives {items}: the rows of those that it has dropped or queued again. */
static void owner_decide(struct door_call *c)
{
    const json_t *changes = json_object_get(c->arguments, "changes");
    json_t *items = json_array();

    for (size_t i = 0; c->result == NULL && i < json_array_size(changes); i++) {
        json_t *entry = json_incref(door_queue_find(c->door, web_str(json_array_get(changes, i))));

        if (entry != NULL &&
            (c->tool == &door_queue_drop ? owner_drop(c, entry)
                                         : owner_may_retry(entry) && owner_retry(c, entry)))
            json_array_append_new(items, json_pack("{s:O,s:O*}", "change",
                                                   json_array_get(changes, i), "may_have_arrived",
                                                   json_object_get(entry, "may_have_arrived")));
        json_decref(entry);
    }
    if (c->result == NULL)
        c->result = json_pack("{s:O}", "items", items);
    json_decref(items);
}

/* What may have been sent is not sent again with another text, so it is given up for good. */
static bool owner_erase_entry(struct door_call *c, json_t *entry, bool *ret_sent)
{
    struct mk_fault fault;

    *ret_sent = web_has(entry, "record") && door_queue_is_open(entry);
    door_queue_interrupt(c->door, entry);
    json_object_update_existing(json_object_get(entry, "arguments"),
                                json_object_get(c->arguments, "arguments"));
    json_object_update_existing(json_object_get(entry, "error"),
                                json_object_get(c->arguments, "error"));
    if (json_object_del(entry, "record") == 0)
        json_object_set_new(entry, "erased", json_true());
    if (*ret_sent) {
        json_object_set_new(entry, "may_have_arrived", json_true());
        door_queue_give_up(c->door, entry,
                           json_pack("{s:s,s:s}", "code", "consent", "what",
                                     "the owner erased a part of it after its first attempt"));
    }
    return door_queue_store(c->door, entry, &fault) || door_fail_storage(c, fault.text);
}

/* {id, arguments, error}: replaces those members in a queued change or an open approval. It gives
 * {erased, note?}; `erased` is 0 if the call has been sent meanwhile. */
static void owner_erase(struct door_call *c)
{
    json_t *entry = json_incref(door_queue_find(c->door, web_get_str(c->arguments, "id")));
    bool sent = false;
    const bool erased = entry == NULL               ? door_approval_erase(c, &sent)
                        : web_has(entry, "damaged") ? owner_drop(c, entry)
                                                    : owner_erase_entry(c, entry, &sent);

    json_decref(entry);
    if (c->result == NULL)
        c->result = json_pack("{s:i,s:s*}", "erased", erased, "note",
                              sent ? "it is not sent again, but its first attempt may still "
                                     "arrive; search again a minute after the hosts are back"
                                   : NULL);
}

const struct door_tool door_unsent_erase = {"unsent_erase", owner_erase};
const struct door_tool door_queue_drop = {"queue_drop", owner_decide};
const struct door_tool door_queue_retry = {"queue_retry", owner_decide};
