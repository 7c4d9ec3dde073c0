/* history.c - what was said about a task: its history on the board, and mail that cites it.
 *
 * Each list shows the newest entries that fit a page, whole, and counts those that it leaves out.
 */
#include "door/calls/names.h"
#include "door/tools/workspace.h"
#include "door/tools/tasks/tasks.h"

#include <mosaik/values.h>

static json_t *history_row(const struct door_board *v, const struct mk_peer *by,
                           struct mk_bytes text, struct mk_ids attachments)
{
    return json_pack("{s:o,s:o*,s:o}", "by", door_name_of(v->call->door, by), "attachments",
                     door_attachments_shown(attachments), "untrusted", door_task_words(v, text));
}

/* It takes the rows, which are oldest first. A program gets them all. */
static void history_put(const struct door_board *v, json_t *io, const char *key, json_t *rows)
{
    size_t first = json_array_size(rows), bytes = 0;

    while (first > 0 && (v->call->raw || bytes < DOOR_PAGE_BYTES / 2))
        bytes += door_size(json_array_get(rows, --first));
    if (first > 0)
        web_set_number(io, mk_arena_printf(&v->call->arena, "%s_omitted", key), first);
    while (first > 0)
        json_array_remove(rows, --first);
    if (json_array_size(rows) > 0)
        json_object_set(io, key, rows);
    json_decref(rows);
}

/* --- the board's notes ------------------------------------------------------------------------ */

static const struct board_note *history_note(const struct door_board *v,
                                             const struct mk_archive_state *notes,
                                             const struct board_note_key *key)
{
    struct mk_arena *a = &v->call->arena;
    struct mk_bytes value;

    if (mk_archive_get(notes, mk_encode_in(a, &board_note_key_type, key), &value) != 0)
        return NULL;
    return mk_decode_in(a, &board_note_type, value);
}

/* Does the task's `last` or `redo` show all of it? */
static bool history_is_on_card(const struct door_board *v, const struct board_card *card,
                               const struct board_note *note)
{
    return card->last.some && card->last.v.seq == note->seq && note->attachments.n == 0 &&
           board_stage_at(card, v->copy.now_ms) == card->stage.tag &&
           mk_bytes_eq(note->text, mk_str_bytes(card->last.v.reason));
}

static bool history_put_notes(const struct door_board *v, json_t *io, const struct board_card *card)
{
    const struct door_surface *s = door_board_need(v, BOARD_HISTORY);
    const struct mk_archive_state *notes;
    const struct board_note *note;
    json_t *rows;

    if (s == NULL)
        return false;
    notes = door_present(s);
    rows = json_array();
    for (struct board_note_key key = {card->id}; (note = history_note(v, notes, &key)) != NULL;
         key.index++) {
        json_t *row;

        if (history_is_on_card(v, card, note))
            continue;
        row = json_pack("{s:s}", "cause",
                        note->cause.some ? door_task_causes[note->cause.v.tag] : "result");
        json_object_update_new(
            row, history_row(v, &note->by, note->text,
                             (struct mk_ids){note->attachments.v, note->attachments.n}));
        json_array_append_new(rows, row);
    }
    history_put(v, io, "history", rows);
    return true;
}

/* --- mail ------------------------------------------------------------------------------------- */

static bool history_is_cited(const struct door_board *v, const struct board_card *card,
                             struct voice_cites cites)
{
    const struct mk_id *traces = &mk_archive_status(v->traces->archive)->newest->head.surface;

    for (size_t i = 0; i < cites.n; i++) {
        const uint64_t seq = cites.v[i].clock;
        struct board_trace trace;

        if (mk_id_eq(&cites.v[i].surface, traces) &&
            (seq == card->posted || (seq > card->posted && door_board_trace(v, &trace, seq) &&
                                     mk_id_eq(&trace.task, &card->id))))
            return true;
    }
    return false;
}

/* A workspace that is down holds up no task for long. */
static bool history_put_mail(const struct door_board *v, json_t *io, const struct board_card *card)
{
    struct door_surface *mail = door_workspace(v->call->door, WORKSPACE_MAIL);
    bool coming = false;
    const struct mk_archive_status *status = door_peek(v->call->door, mail, &coming);
    json_t *rows;

    if (status == NULL)
        return !coming || door_patience_ended(v->call);
    rows = json_array();
    for (uint64_t i = status->first; i <= status->last; i++) {
        struct workspace_letter letter;
        struct mk_arena a = {0};

        if (door_decode(&letter, mail, &workspace_surfaces[WORKSPACE_MAIL], i, &a) &&
            history_is_cited(v, card, letter.act.cites) && door_mail_is_genuine(mail, i, &letter))
            json_array_append_new(
                rows, history_row(v, &letter.author, letter.act.body,
                                  (struct mk_ids){letter.attachments.v, letter.attachments.n}));
        mk_arena_done(&a);
    }
    history_put(v, io, "messages", rows);
    return true;
}

bool door_task_put_history(const struct door_board *v, json_t *io, const struct board_card *card)
{
    /* A first attempt has no notes, so most workers never follow that map. */
    const bool may_have_notes =
        card->fence > 1 || card->last.some || card->stage.tag == board_stage_Done;

    return (!v->has_history || !may_have_notes || history_put_notes(v, io, card)) &&
           history_put_mail(v, io, card);
}

json_t *door_task_briefing(const struct door_board *v, const struct board_card *card)
{
    json_t *details = door_task_details(v, card);

    if (details != NULL && door_task_put_history(v, details, card))
        return details;
    json_decref(details);
    return NULL;
}
