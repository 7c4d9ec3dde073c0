/* history.c - what happened to a task: its timeline, and the messages that cite it. */
#include "board/erasure.h"
#include "gateway/data/envelope.h"
#include "gateway/calls/names.h"
#include "gateway/tools/workspace.h"
#include "gateway/tools/tasks/pages.h"

#include <mosaik/values.h>

#define RECORDS_AHEAD 3u    /* looked up with one that is missing, since readers go backwards */
#define RECENT_MESSAGES 64u /* that the first page of a task searches, unless more are here */
#define SENT_MARGIN_MS 60000u

/* In the order of BOARD_SET_... */
static const char *const field_names[] = {"text",     "priority", "parent", "assignee",
                                          "reviewer", "review",   "after",  "tags"};

/* --- the timeline ----------------------------------------------------------------------------- */

static int history_get(const struct door_board *v, struct mk_bytes *ret, const struct mk_id *task,
                       uint64_t index)
{
    const struct board_note_key key = {*task, (uint32_t)index};

    return v->copy.get(v->copy.arg, BOARD_TIMELINE,
                       mk_encode_in(&v->call->arena, &board_note_key_type, &key), ret);
}

const struct board_record *door_task_record(const struct door_board *v, const struct mk_id *task,
                                            uint64_t index)
{
    struct mk_bytes value;
    const int rv = history_get(v, &value, task, index);

    for (uint64_t i = mk_sub_sat(index, RECORDS_AHEAD); rv == MK_ESTALE && i < index; i++)
        history_get(v, &value, task, i);
    return rv == 0 ? mk_decode_in(&v->call->arena, &board_record_type, value) : NULL;
}

json_t *door_task_actor(const struct door_board *v, const struct board_record *r)
{
    json_t *name = door_name_of(v->call->door, &r->by), *labelled;

    if (r->worker.n == 0 || !board_label_is_valid(r->worker))
        return name;
    labelled = json_sprintf("%s/%.*s", web_str(name).p, (int)r->worker.n, r->worker.p);
    json_decref(name);
    return labelled;
}

json_t *door_task_changed(unsigned fields)
{
    json_t *names = json_array();

    for (size_t i = 0; i < MK_COUNT(field_names); i++)
        if ((fields & 1u << i) != 0)
            json_array_append_new(names, json_string(field_names[i]));
    return names;
}

/* The values that an edit replaced. The old text goes there too, so nobody takes it for the task.
 */
static void history_put_edit(const struct door_board *v, struct door_task_entry *io,
                             const struct board_edit *edit)
{
    const struct board_fields *f = &edit->from;
    json_t *after = json_array(), *was, *words = json_object();

    for (size_t i = 0; i < f->after.n; i++)
        json_array_append_new(after, door_task_name_of(v, &f->after.v[i]));
    was = json_pack("{s:i,s:o?,s:o?,s:o?,s:b,s:o}", "priority", f->priority, "parent",
                    f->parent.some ? door_task_name_of(v, &f->parent.v) : NULL, "assignee",
                    door_task_member(v, &f->assignee), "reviewer",
                    door_task_member(v, &f->reviewer), "review", f->review, "after", after);
    for (size_t i = 0; i < MK_COUNT(field_names); i++)
        if ((edit->changed & 1u << i) == 0)
            json_object_del(was, field_names[i]);
    door_mark_optional(v->call->door, was, "assignee", &f->assignee);
    door_mark_optional(v->call->door, was, "reviewer", &f->reviewer);
    if ((edit->changed & BOARD_SET_TAGS) != 0)
        json_object_set_new(words, "tags",
                            f->tags.n > 0 ? door_task_tags(v, f->tags) : json_array());
    if (io->text.n > 0 || json_object_size(words) > 0)
        json_object_set(was, "untrusted", words);
    json_decref(words);
    json_object_set_new(io->row, "changed", door_task_changed(edit->changed));
    json_object_set_new(io->row, "was", was);
    io->holder = json_object_get(was, "untrusted");
    io->key = "text";
}

/* NULL: it is not shown. A model is spared the claims. */
static const char *history_cause(const struct door_board *v, const struct board_record *r)
{
    switch ((enum board_kind_tag)r->kind.tag) {
    case board_kind_Note:
        return board_record_is_erasure(r) ? "erased" : "note";
    case board_kind_Edited:
        return "edited";
    case board_kind_Claimed:
        return v->call->raw ? "claimed" : NULL;
    case board_kind_Result:
        return "result";
    case board_kind_Outcome:
        return door_task_causes[r->kind.u.outcome.cause.tag];
    case board_kind_Imported:
        break;
    }
    return NULL;
}

static struct door_task_entry history_entry(const struct door_board *v,
                                            const struct board_card *card, uint64_t i)
{
    const struct board_record *r = door_task_record(v, &card->id, i);
    struct door_task_entry e = {.key = "untrusted"};

    /* The present result is shown beside the text. */
    if (r == NULL || history_cause(v, r) == NULL ||
        board_copy_detail(&v->copy, &card->id).result == i + 1)
        return e;
    e.text = r->text;
    e.row = e.holder =
        json_pack("{s:s,s:o,s:o*,s:o*,s:o*}", "cause", history_cause(v, r), "by",
                  door_task_actor(v, r), "at", door_task_date(r->at_ms), "attachments",
                  door_attachments_shown((struct mk_ids){r->attachments.v, r->attachments.n}),
                  "source", door_task_source(v, &r->source));
    door_mark(v->call->door, e.row, "by", &r->by);
    if (v->call->raw)
        web_set_number(e.row, "entry", i + 1);
    if (r->kind.tag == board_kind_Edited || r->kind.tag == board_kind_Result)
        web_set_number(e.row, "version", r->version);
    if (r->kind.tag == board_kind_Edited)
        history_put_edit(v, &e, &r->kind.u.edited);
    return e;
}

/* --- messages --------------------------------------------------------------------------------- */

static bool history_is_cited(const struct door_board *v, const struct board_card *card,
                             struct voice_cites cites)
{
    for (size_t i = 0; i < cites.n; i++) {
        const uint64_t seq = cites.v[i].clock;
        struct board_trace trace;

        if (mk_id_eq(&cites.v[i].surface, &v->traces->id) &&
            (seq == card->posted || (seq > 0 && seq == card->claimed) ||
             (card->result.some && seq == card->result.v.seq) ||
             (seq > card->posted && door_board_trace(v, &trace, seq) &&
              mk_id_eq(&trace.task, &card->id))))
            return true;
    }
    return false;
}

static struct door_task_entry history_message(const struct door_board *v,
                                              const struct board_card *card, uint64_t i)
{
    const struct door_surface *mail = door_workspace(v->call->door, WORKSPACE_MAIL);
    struct door_task_entry e = {.key = "untrusted"};
    struct workspace_letter letter;
    struct mk_arena a = {0};

    if (door_decode(&letter, mail, &workspace_surfaces[WORKSPACE_MAIL], i, &a) &&
        !door_body_is_private(letter.act.body) && history_is_cited(v, card, letter.act.cites) &&
        door_mail_is_genuine(mail, i, &letter)) {
        e.text = mk_arena_bytes(&v->call->arena, letter.act.body);
        e.row = e.holder = json_pack(
            "{s:o,s:o*,s:o*}", "by", door_name_of(v->call->door, &letter.author), "at",
            door_task_date(letter.sent_ms), "attachments",
            door_attachments_shown((struct mk_ids){letter.attachments.v, letter.attachments.n}));
        door_mark(v->call->door, e.row, "by", &letter.author);
    }
    mk_arena_done(&a);
    return e;
}

/* No message from before the task was created can cite it. */
static bool history_mail_reaches_back(const struct door_board *v, const struct door_surface *mail,
                                      const struct board_detail *detail)
{
    struct workspace_letter oldest;

    return door_has_part(mail, DOOR_WHOLE) ||
           (door_decode(&oldest, mail, &workspace_surfaces[WORKSPACE_MAIL],
                        mk_archive_status(mail->archive)->first, &v->call->arena) &&
            oldest.sent_ms + SENT_MARGIN_MS < detail->created_ms);
}

/* False: more are on their way. A workspace that is down holds up no first page for long. */
static bool history_list_messages(const struct door_board *v, struct door_task_list *ret,
                                  const struct board_detail *detail, bool first_page)
{
    struct door *d = v->call->door;
    struct door_surface *mail = door_workspace(d, WORKSPACE_MAIL);
    bool coming = false;
    const struct mk_archive_status *held = door_peek_part(d, mail, DOOR_HEAD, &coming);

    *ret = (struct door_task_list){"messages", 0, 0, history_message};
    if (held == NULL)
        return !coming || door_patience_ended(v->call);
    *ret = (struct door_task_list){"messages", held->first, held->last + 1, history_message,
                                   !history_mail_reaches_back(v, mail, detail)};
    if (ret->has_older && (v->call->raw || !first_page || ret->end - ret->first < RECENT_MESSAGES))
        door_peek_part(d, mail, mk_sub_sat(held->first, RECENT_MESSAGES), &coming);
    return !coming || (first_page && door_patience_ended(v->call));
}

void door_task_prefetch_messages(struct door *d)
{
    struct door_surface *mail = door_workspace(d, WORKSPACE_MAIL);
    bool coming = false;
    const struct mk_archive_status *held = door_peek_part(d, mail, DOOR_HEAD, &coming);

    if (held != NULL && held->last + 1 - held->first < RECENT_MESSAGES)
        door_peek_part(d, mail, mk_sub_sat(held->first, RECENT_MESSAGES), &coming);
}

bool door_task_lists(const struct door_board *v, struct door_task_list ret[DOOR_TASK_LISTS],
                     const struct board_card *card, bool first_page)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    /* Most workers then never follow the timeline. */
    const bool only_claimed = !v->call->raw && detail.records == 1 && detail.created_ms > 0 &&
                              card->stage.tag == board_stage_Held;
    const uint32_t records = only_claimed ? 0 : detail.records;
    const bool has_messages =
        history_list_messages(v, &ret[DOOR_TASK_MESSAGES], &detail, first_page);

    ret[DOOR_TASK_HISTORY] = (struct door_task_list){"history", 0, records, history_entry};
    return (records == 0 || door_task_record(v, &card->id, records - 1) != NULL) && has_messages;
}
