/* update.c - the tool `update_task`. The update is done when the timeline has a record of its
 * nonce. */
#include "board/checklist.h"
#include "gateway/calls/moves.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/tasks/checkout.h"
#include "gateway/tools/tasks/owner_answers.h"
#include "gateway/tools/tasks/withheld.h"

#include <mosaik/refusal.h>

#include <string.h>

struct update_state {
    uint64_t resumed_ms; /* see door_withheld_ended_by_tags() */
};
DOOR_CALL_STATE(update_state, NULL)

static bool update_has_note(const json_t *arguments)
{
    return web_get_str(arguments, "note").n > 0 ||
           json_array_size(json_object_get(arguments, "attachments")) > 0;
}

static bool update_marks_items(const json_t *arguments)
{
    return json_array_size(json_object_get(arguments, "check")) > 0 ||
           json_array_size(json_object_get(arguments, "uncheck")) > 0;
}

/* False: the command has failed, or is still to be sent. */
static bool update_await(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_record *r;
    const struct board_card *card;
    struct board_entry answer;

    if (c->record == NULL || (c->sent && c->status == MK_EREFUSED && !c->resumed))
        return false;
    if (!door_tasks_recorded(v, &card, 0) || !door_tasks_find_record(v, &r, card) ||
        (r == NULL && c->resumed && !door_board_is_current(v)))
        return true;
    if (r == NULL && c->resumed)
        door_act_found_unapplied(c);
    /* An edit that changes nothing leaves no record. */
    if (r == NULL && (update_has_note(c->arguments) || !door_tasks_answered(v, &answer)))
        return false;
    door_tasks_succeed(v, door_task_state(v, card), r != NULL ? r->seq : card->posted);
    door_withheld_mark(v, c->result, card);
    door_aside_advise(v, r);
    door_moves_report(c);
    door_withheld_warn_of_bad_date(c, card->tags);
    door_withheld_warn_of_resuming(c, update_state(c)->resumed_ms);
    web_set_number(c->result, "version",
                   r != NULL ? r->version : board_copy_detail(&v->copy, &card->id).version);
    json_object_set_new(c->result, "changed",
                        door_task_changed(r != NULL && r->kind.tag == board_kind_Edited
                                              ? r->kind.u.edited.changed
                                              : 0));
    if (update_has_note(c->arguments))
        json_object_set_new(c->result, "note_added", json_true());
    return true;
}

static bool update_read_hand_to(struct door_board *v, struct board_update *io,
                                const struct board_card *card)
{
    struct door_call *c = v->call;

    if (!web_has(c->arguments, "hand_to"))
        return true;
    if (web_has(c->arguments, "assignee"))
        return door_fail(c, "argument", "hand_to: it sets the assignee, so leave `assignee` out");
    if (!door_tasks_holds(v, card)) {
        door_tasks_refuse(v, card, "you do not hold it");
        return false;
    }
    io->set |= BOARD_SET_ASSIGNEE | BOARD_HAND_OVER;
    return door_board_member_argument(v, &io->fields.assignee, "hand_to");
}

static bool update_mark_items(struct door_call *c, uint8_t *text, size_t n, const char *argument,
                              uint8_t mark)
{
    const json_t *items = json_object_get(c->arguments, argument);

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_int_t item = json_integer_value(json_array_get(items, i));
        const size_t at = board_checklist_find(MK_BYTES(text, n), (uint64_t)item);

        if (at == 0)
            return door_fail(c, "argument",
                             "%s: the text has no item %lld; lines such as \"- [ ] ...\" count "
                             "from 1",
                             argument, (long long)item);
        if ((text[at] == ' ') != (mark == ' '))
            text[at] = mark;
    }
    return true;
}

/* The board takes the whole text, so the version keeps this from undoing a concurrent edit. */
static bool update_read_checklist(struct door_board *v, struct board_update *io,
                                  const struct board_card *card)
{
    struct door_call *c = v->call;
    struct door_task_texts texts;
    uint8_t *text;

    if (!update_marks_items(c->arguments))
        return true;
    if (web_has(c->arguments, "text"))
        return door_fail(c, "argument", "text: leave it out when you pass `check` or `uncheck`");
    if (!door_task_texts(v, &texts, card))
        return false;
    text = mk_arena_take(&c->arena, texts.body.v.n + 1);
    if (texts.body.v.n > 0)
        memcpy(text, texts.body.v.p, texts.body.v.n);
    io->text = MK_BYTES(text, texts.body.v.n);
    io->set |= BOARD_SET_TEXT;
    if (io->if_version == 0)
        io->if_version = board_copy_detail(&v->copy, &card->id).version;
    return update_mark_items(c, text, io->text.n, "check", 'x') &&
           update_mark_items(c, text, io->text.n, "uncheck", ' ');
}

/* A new list of tags must not drop a question that was asked since the card was read. */
static bool update_guard_question(const struct door_board *v, struct board_update *io,
                                  const struct board_card *card)
{
    if ((io->set & BOARD_SET_TAGS) == 0 || !door_answers_are_reserved(v->call))
        return true;
    if (io->if_version == 0)
        io->if_version = board_copy_detail(&v->copy, &card->id).version;
    return door_tasks_card_is_current(v, card);
}

static bool update_read(struct door_board *v, struct board_update *ret,
                        const struct board_card *card)
{
    struct door_call *c = v->call;

    if (web_has(c->arguments, "postpone") && !door_tasks_card_is_current(v, card))
        return false;
    door_moves_adopt(c, &card->id, card->fence);
    *ret = (struct board_update){card->id, door_task_label_for(v, card), door_tasks_nonce(v),
                                 (uint32_t)web_get_number(c->arguments, "if_version")};
    if (!door_tasks_bytes(c, &ret->text, "text", BOARD_TEXT_MAX) ||
        !door_tasks_bytes(c, &ret->note, "note", BOARD_TEXT_MAX) ||
        !door_tasks_attachments(c, &ret->attachments) ||
        !door_tasks_fields(v, &ret->fields, &ret->set) || !update_read_hand_to(v, ret, card) ||
        !update_read_checklist(v, ret, card) || !door_aside_read(v, ret, card) ||
        !door_tasks_merge_tags(v, ret, card) || !door_withheld_read_postpone(v, ret, card) ||
        !update_guard_question(v, ret, card))
        return false;
    update_state(c)->resumed_ms = door_withheld_ended_by_tags(c, card);
    if (!door_tasks_merges_tags(c->arguments))
        door_tasks_keep_repository(c, &ret->fields.tags, card);
    if (!door_aside_name_worker(v, ret))
        return false;
    if (web_has(c->arguments, "text"))
        ret->set |= BOARD_SET_TEXT;
    /* A holder names what it has found, not the finished blockers that it may not remove. */
    if (ret->fields.after.n > 0 && door_tasks_holds(v, card) &&
        !mk_peer_eq(&card->author, &c->door->key.peer))
        ret->set ^= BOARD_SET_AFTER | BOARD_ADD_AFTER;
    return ret->set != 0 || update_has_note(c->arguments) ||
           door_fail(c, "argument", "update_task: pass a note, or a field to change");
}

/* The end of the timeline is looked up meanwhile, since the answer needs it. */
static void update_send(const struct door_board *v, const struct board_command *command,
                        const struct board_card *card)
{
    door_task_record(v, &card->id, mk_sub_sat(board_copy_detail(&v->copy, &card->id).records, 1));
    door_tasks_send(v, &card->id, command, card);
}

static bool update_was_outdated(const struct door_call *c)
{
    return c->sent && c->status == MK_EREFUSED && mk_fault_is(&c->fault, "version");
}

static void update_step(struct door_call *c)
{
    struct board_command command = {board_command_Update};
    const struct board_card *card;
    struct door_board v;

    if (!door_tasks_light_view(&v, c) || update_await(&v))
        return;
    /* Tags can be merged again, but the items of a checklist may have moved. */
    if (update_was_outdated(c) && web_get_number(c->arguments, "if_version") == 0 &&
        !update_marks_items(c->arguments) && door_before(c, c->limit_ms * 3 / 4))
        c->sent = false;
    if (update_was_outdated(c))
        door_fail(
            c, "stale", "%s",
            web_get_number(c->arguments, "if_version") != 0
                ? "if_version: the task has another version now"
                : "task: somebody edited it just now; read it, and call again with a new `once`");
    else if (door_tasks_unsent(&v) && door_tasks_named(&v, &card) &&
             update_read(&v, &command.u.update, card))
        update_send(&v, &command, card);
}

/* A model that sends "" for what it leaves out does not mean to clear a list with [] either. */
static void update_drop_fillers(struct door_call *c, const json_t *given)
{
    static const char *const texts[] = {"note",     "text",    "parent",  "assignee",
                                        "reviewer", "hand_to", "postpone"};
    static const char *const lists[] = {"after", "tags"};
    bool fills = false;

    for (size_t i = 0; i < MK_COUNT(texts); i++)
        fills |=
            json_is_string(json_object_get(given, texts[i])) && !web_has(c->arguments, texts[i]);
    for (size_t i = 0; fills && i < MK_COUNT(lists); i++)
        if (json_is_array(json_object_get(given, lists[i])) &&
            json_array_size(json_object_get(given, lists[i])) == 0)
            json_object_del(c->arguments, lists[i]);
}

static void update_prepare(struct door_call *c, const json_t *given)
{
    update_drop_fillers(c, given);
    if (json_is_string(json_object_get(c->arguments, "text")) &&
        mk_str_trim(web_get_str(c->arguments, "text")).n == 0)
        door_fail(c, "argument", "text: it is blank; leave it out, or cancel the task");
}

const struct door_tool door_update_task = {"update_task", update_step, door_board_traces,
                                           .prepare = update_prepare,
                                           .refresh = door_tasks_refresh};
