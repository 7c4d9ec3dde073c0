/* action.c - see action.h. */
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/tasks/owner_answers.h"
#include "gateway/calls/moves.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/withheld.h"
#include "gateway/tools/workspace.h"

static bool action_catch_up(struct door_board *v)
{
    const json_t *record = v->call->record;
    const struct mk_id id = web_get_id(record, "task");
    struct mk_bytes unused;

    if (!door_restore_for_action(v))
        return false;
    if (v->light && web_has(record, "task")) {
        v->copy.get(v, BOARD_BACKLOG, MK_ID_BYTES(&id), &unused);
        v->copy.get(v, BOARD_DETAILS, MK_ID_BYTES(&id), &unused);
    }
    return door_board_need(v, BOARD_TRACES) != NULL &&
           (!web_has(record, "from") ||
            door_board_need_traces(v, web_get_number(record, "from") + 1)) &&
           v->pending == 0;
}

bool door_tasks_view(struct door_board *ret, struct door_call *c)
{
    return door_board_view(ret, c) && action_catch_up(ret);
}

bool door_tasks_light_view(struct door_board *ret, struct door_call *c)
{
    return door_board_light_view(ret, c) && action_catch_up(ret);
}

const struct mk_head *door_tasks_head(const struct door_board *v)
{
    return &mk_archive_status(v->traces->archive)->newest->head;
}

/* An edit or a note leaves the same trace as an empty result for review. */
static bool action_is_update(const struct door_board *v, const struct board_trace *t)
{
    const struct board_card *card;

    if (t->event.tag != board_event_Marked || t->body.n > 0 ||
        board_copy_detail(&v->copy, &t->task).updated < t->seq)
        return false;
    return board_copy_find(&v->copy, &card, &t->task, sizeof t->task) != 0 || !card->result.some ||
           card->result.v.seq != t->seq;
}

bool door_tasks_traced(const struct door_board *v, struct board_trace *ret, unsigned events)
{
    const struct door_call *c = v->call;
    const struct mk_id id = web_get_id(c->record, "task");

    for (uint64_t i = mk_archive_status(v->traces->archive)->last;
         c->record != NULL && i > web_get_number(c->record, "from") && door_board_trace(v, ret, i);
         i--) {
        if ((events & 1u << ret->event.tag) != 0 && mk_id_eq(&ret->task, &id) &&
            mk_peer_eq(&ret->author, &c->door->key.peer) && !action_is_update(v, ret))
            return true;
    }
    return false;
}

bool door_tasks_recorded(struct door_board *v, const struct board_card **ret, uint64_t seq)
{
    const struct mk_id id = web_get_id(v->call->record, "task");

    return door_board_card(v, ret, "task", &id, sizeof id) && (*ret)->seq >= seq &&
           door_withheld_is_known(v, *ret);
}

/* A claim has no nonce. */
static bool action_made_record(const struct door_board *v, const struct board_record *r)
{
    if (!mk_peer_eq(&r->by, &v->call->door->key.peer))
        return false;
    if (v->call->tool == &door_take_task)
        return r->kind.tag == board_kind_Claimed && mk_str_eq(r->worker, door_task_label(v));
    return r->nonce == door_tasks_nonce(v);
}

bool door_tasks_find_record(struct door_board *v, const struct board_record **ret,
                            const struct board_card *card)
{
    *ret = NULL;
    for (uint32_t i = board_copy_detail(&v->copy, &card->id).records; i > 0; i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL)
            return false;
        if (r->seq < web_get_number(v->call->record, "from"))
            break;
        if (action_made_record(v, r) &&
            (r->nonce != 0 || r->seq > web_get_number(v->call->record, "from")))
            *ret = r;
    }
    return true;
}

bool door_tasks_check_resumed(struct door_board *v, const struct board_record **ret,
                              bool traces_tell)
{
    struct door_call *c = v->call;
    const bool retained =
        mk_archive_status(v->traces->archive)->first <= web_get_number(c->record, "from") + 1;
    const struct board_card *card;

    *ret = NULL;
    if (!c->resumed)
        return true;
    if (!door_board_is_current(v))
        return false;
    if (traces_tell && retained) {
        door_act_found_unapplied(c);
    } else if (c->tool != &door_post_task) {
        if (!door_tasks_recorded(v, &card, 0) || !door_tasks_find_record(v, ret, card))
            return false;
        if (*ret == NULL)
            door_act_found_unapplied(c);
    }
    return true;
}

bool door_tasks_answered(const struct door_board *v, struct board_entry *ret)
{
    const struct door_call *c = v->call;

    return c->sent && !c->queried && c->status == 0 &&
           mk_decode(ret, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0 &&
           ret->task.seq <= door_tasks_head(v)->index;
}

bool door_tasks_unsent(const struct door_board *v)
{
    struct door_call *c = v->call;

    if (c->sent && c->status != 0) {
        door_fail_by(c, v->traces->component, c->status, &c->fault);
        if (c->status == MK_ESTALE)
            door_advise(c, "Somebody else has taken or changed the task meanwhile. Go on with "
                           "another; coalition_tasks shows its state.");
    }
    return !c->sent;
}

const struct door_found *door_tasks_posting(const struct door_board *v,
                                            const struct board_card *card)
{
    struct door_found *found = mk_arena_take(&v->call->arena, sizeof *found);

    *found = (struct door_found){.ref.index = card->posted, .surface = v->traces};
    if (!mk_archive_item(v->traces->archive, card->posted, &found->payload, NULL))
        return NULL;
    found->pointer = mk_archive_pointer(v->traces->archive, card->posted);
    return found;
}

/* `from` tells this action from one that had the same `once` on an earlier day. */
uint64_t door_tasks_nonce(const struct door_board *v)
{
    const struct door_call *c = v->call;
    struct mk_id secret;
    uint64_t nonce;

    if (c->delivery != NULL &&
        mk_str_u64(&nonce, web_get_str(c->delivery, "nonce"), UINT64_MAX) == 0)
        return nonce;
    secret = door_act_secret(c->door, c->arguments,
                             c->record != NULL ? web_get_number(c->record, "from")
                                               : door_tasks_head(v)->index);
    return mk_read_u64le(&(struct mk_reader){secret.b, sizeof secret.b});
}

void door_tasks_send(const struct door_board *v, const struct mk_id *id,
                     const struct board_command *command, const struct board_card *card)
{
    struct door_call *c = v->call;
    const struct mk_bytes encoded = mk_encode_in(&c->arena, &board_command_type, command);
    const struct door_found *about;
    json_t *note;

    /* A command that no host could have received would still leave the outcome unknown. */
    if (!door_archived_may_change(v, id) || !door_answers_allow(v, command, card) ||
        (c->record == NULL && v->traces->component->hosted == NULL &&
         !door_need_bond(c, v->traces->component)))
        return;
    about = card != NULL ? door_tasks_posting(v, card) : NULL;
    if (!door_staged_send(c, about))
        return;
    note = json_pack("{s:o,s:o*,s:I}", "task", web_json_hex(MK_ID_BYTES(id)), "name",
                     card != NULL ? door_task_name(card) : NULL, "from",
                     (json_int_t)door_tasks_head(v)->index);
    if (c->resumed || (c->record != NULL && c->tool == &door_update_task)) /* the nonce must stay */
        json_object_del(note, "from");
    if (!door_act_begin(c, note, about))
        return;
    door_restore_keep(c, encoded);
    door_send_bytes(c, v->traces->component, encoded);
    if (card != NULL && c->tool == &door_take_task) /* while the claim is on its way */
        door_task_prefetch(v, card);
    door_board_await_command(c);
}

void door_tasks_refuse(const struct door_board *v, const struct board_card *card, const char *what)
{
    static const char *const next[BOARD_STAGES] = {
        "Nobody holds it. First call coalition_take_task with this `task`.",
        "It becomes ready when the tasks of its `waits_for` are done. Take another meanwhile.",
        "Another agent has it. Leave it; coalition_take_task without `task` finds a free one.",
        "Its result waits for a review. Go on with another task.",
        "coalition_tasks shows its result.",
        "Its author can open it again with the verdict redo.",
        "Stop working on it."};
    struct door_call *c = v->call;

    door_fail(c, "stale", "task: %s; its state is %s", what, door_task_state(v, card));
    door_advise(c, board_stage_at(card, v->copy.now_ms) == board_stage_Held &&
                           door_task_is_mine(v, card)
                       ? "You hold it. End that with coalition_finish_task."
                       : next[board_stage_at(card, v->copy.now_ms)]);
    if (card->stage.tag == board_stage_Held && board_is_worker(card, &c->door->key.peer) &&
        !door_task_is_mine(v, card)) {
        door_advise(c, "Another worker of your agent has it. If that is you, pass its `worktree`, "
                       "or give all steps of a job the same --worker. "
                       "Otherwise leave it; coalition_take_task without `task` finds a free one.");
        door_moves_advise(c, &card->id, card->fence, board_copy_name(&v->copy, &card->id).text);
    }
    if (card->stage.tag == board_stage_Blocked && card->stuck != 0)
        door_advise(c, "A task that it waits for has failed or was cancelled. Its author can "
                       "reopen that, or change `after` with coalition_update_task.");
}

void door_tasks_succeed(const struct door_board *v, const char *state, uint64_t seq)
{
    v->call->result = json_pack("{s:O*,s:s,s:o*}", "task", json_object_get(v->call->record, "name"),
                                "state", state, "ref", door_ref_at(v->traces, seq));
}

/* The card of a done task is not looked at, so that a worker need not follow `finished`. */
void door_tasks_finished(struct door_board *v, const struct board_trace *trace)
{
    const struct board_card *card;

    if (trace->event.tag == board_event_Done)
        door_tasks_succeed(v, board_stage_names[board_stage_Done], trace->seq);
    else if (door_tasks_recorded(v, &card, trace->seq))
        door_tasks_succeed(v, door_task_state(v, card), trace->seq);
}

bool door_tasks_confirm(struct door_board *v, const struct board_record *earlier)
{
    const struct board_card *card;

    if (earlier != NULL && door_tasks_recorded(v, &card, 0))
        door_tasks_succeed(v, door_task_state(v, card), earlier->seq);
    return earlier != NULL;
}

/* The outcome is known whatever the board says, so its silence or refusal only costs the state.
 * False: it may still answer. */
bool door_tasks_refresh(struct door_call *c, json_t *io)
{
    static const char *const present[] = {"state", "worker", "minutes_left"};
    const struct mk_id id = web_get_id(c->repeated, "task");
    const struct board_card *card;
    struct door_board board;
    json_t *row;

    if (!web_has(c->repeated, "task"))
        return true;
    if (door_board_light_peek(&board, c) &&
        door_board_card(&board, &card, "task", &id, sizeof id) &&
        door_withheld_is_known(&board, card))
        row = door_task_row(&board, card);
    else if (c->result != NULL || door_patience_ended(c))
        row = json_pack("{s:s}", "state", "unknown");
    else
        return false;
    for (size_t i = 0; i < MK_COUNT(present); i++) {
        if (web_has(row, present[i]))
            json_object_set(io, present[i], json_object_get(row, present[i]));
    }
    json_decref(row);
    return true;
}

void door_tasks_warn_of_subtasks(const struct door_board *v, const struct mk_id *task)
{
    const uint32_t open = board_copy_detail(&v->copy, task).open_children;
    json_t *result = v->call->result;

    if (open == 0 || result == NULL || web_has(result, "error"))
        return;
    web_set_number(result, "open_children", open);
    json_object_set_new(
        result, "warning",
        json_sprintf("It has open subtasks, which %s. coalition_tasks with `parent` lists them.",
                     web_is(result, "state", "cancelled") ? "are no longer handed out"
                                                          : "stay open"));
}

bool door_tasks_card_is_current(const struct door_board *v, const struct board_card *card)
{
    if (board_copy_detail(&v->copy, &card->id).updated <= v->seq)
        return door_board_is_current(v);
    door_board_ask_again(v->call);
    return false;
}

bool door_tasks_holds(const struct door_board *v, const struct board_card *card)
{
    return card->stage.tag == board_stage_Held && door_task_is_mine(v, card);
}

bool door_tasks_bytes(struct door_call *c, struct mk_bytes *ret, const char *name, unsigned most)
{
    *ret = mk_str_bytes(web_get_str(c->arguments, name));
    return ret->n <= most || door_fail(c, "argument", "%s: at most %u bytes of UTF-8", name, most);
}

bool door_tasks_tags(struct door_call *c, struct board_tags *ret)
{
    json_t *list = json_object_get(c->arguments, "tags");
    struct mk_str *tags = mk_arena_take(&c->arena, BOARD_TAGS_MAX * sizeof *tags);

    *ret = (struct board_tags){tags, mk_min(json_array_size(list), BOARD_TAGS_MAX)};
    for (size_t i = 0; i < ret->n; i++)
        tags[i] = web_str(json_array_get(list, i));
    return mk_validate(&board_tags_type, ret, NULL) == 0 ||
           door_fail(c, "argument", "tags: each has at most %u bytes of UTF-8", BOARD_TAG_MAX);
}

bool door_tasks_attachments(struct door_call *c, struct board_attachments *ret)
{
    struct mk_ids ids;

    if (!door_attachments(c, &ids))
        return false;
    *ret = (struct board_attachments){ids.v, ids.n};
    return true;
}

static bool action_after(struct door_board *v, struct board_after *ret)
{
    json_t *list = json_object_get(v->call->arguments, "after");
    struct mk_id *ids = mk_arena_take(&v->call->arena, BOARD_AFTER_MAX * sizeof *ids);
    const struct board_card *card;

    *ret = (struct board_after){ids, mk_min(json_array_size(list), BOARD_AFTER_MAX)};
    for (size_t i = 0; i < ret->n; i++) {
        if (!door_board_find(v, &card, "after", json_array_get(list, i)))
            return false;
        ids[i] = card->id;
    }
    return true;
}

bool door_tasks_fields(struct door_board *v, struct board_fields *ret, uint16_t *ret_set)
{
    static const struct {
        const char *name;
        uint16_t bit;
    } fields[] = {{"priority", BOARD_SET_PRIORITY}, {"parent", BOARD_SET_PARENT},
                  {"assignee", BOARD_SET_ASSIGNEE}, {"reviewer", BOARD_SET_REVIEWER},
                  {"after", BOARD_SET_AFTER},       {"tags", BOARD_SET_TAGS}};
    const json_t *arguments = v->call->arguments;

    *ret = (struct board_fields){BOARD_PRIORITY_DEFAULT,
                                 .review = json_is_true(json_object_get(arguments, "review"))};
    *ret_set = 0;
    for (size_t i = 0; i < MK_COUNT(fields); i++)
        if (web_has(arguments, fields[i].name))
            *ret_set |= fields[i].bit;
    if (web_has(arguments, "priority"))
        ret->priority = (uint8_t)web_get_number(arguments, "priority");
    return door_tasks_tags(v->call, &ret->tags) && action_after(v, &ret->after) &&
           door_board_task_argument(v, &ret->parent, "parent") &&
           door_board_member_argument(v, &ret->assignee, "assignee") &&
           door_board_member_argument(v, &ret->reviewer, "reviewer");
}

bool door_tasks_named(struct door_board *v, const struct board_card **ret)
{
    return door_board_find(v, ret, "task", json_object_get(v->call->arguments, "task")) &&
           door_board_recall(v, (*ret)->posted);
}
