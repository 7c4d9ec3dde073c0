/* erase.c - the calls of erase.h.
 *
 * An Erase needs no journal: it names the task's version, so the board applies it at most once, and
 * a repeated call finds nothing left to erase. */
#include "gateway/tools/tasks/erase.h"

#include "gateway/calls/names.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/workspace.h"

#include <mosaik/base64.h>
#include <mosaik/refusal.h>
#include <mosaik/cause.h>

#include <string.h>

#define ERASE_TRIES_MAX 3u /* while others edit the task */
#define ERASE_PAGE_BYTES (512u << 10)

MK_SEQ_DEFINE(door_erase_trace_rows, board_trace, DOOR_ERASE_TRACES_MAX, 0)

struct erase_state {
    struct mk_id task;
    struct board_name name;
    unsigned tries;
    bool sent;
};
DOOR_CALL_STATE(erase_state, NULL)

static bool erase_view(struct door_board *ret, struct door_call *c)
{
    if (!c->raw) {
        door_fail(c, "not_found", "this build has no such tool");
        return false;
    }
    return door_board_light_view(ret, c);
}

/* --- choosing whole texts --------------------------------------------------------------------- */

/* Lent for the step. */
static bool erase_read_task(struct door_board *v, struct board_archived *ret)
{
    const struct board_card *card;
    struct door_task_texts texts;
    struct board_record *timeline;
    bool here = true;
    int rv;

    if (!door_board_find(v, &card, "task", json_object_get(v->call->arguments, "task")))
        return false;
    *ret = (struct board_archived){*card, .detail = board_copy_detail(&v->copy, &card->id)};
    timeline = mk_arena_take(&v->call->arena, (ret->detail.records + 1) * sizeof *timeline);
    ret->timeline = (struct board_timeline){timeline, ret->detail.records};
    for (uint32_t i = 0; i < ret->detail.records; i++) {
        const struct board_record *r = door_task_record(v, &card->id, i);

        here = here && r != NULL;
        if (r != NULL)
            timeline[i] = *r;
    }
    rv = board_copy_read(&v->copy, &ret->text.v, BOARD_TEXTS, &card->id);
    ret->text.some = rv == 0;
    if (card->result.some && ret->detail.result == 0) {
        if (!door_task_texts(v, &texts, card))
            return false;
        ret->result = texts.result.v;
    }
    return here && rv != MK_ESTALE;
}

static bool erase_has_flag(const struct door_call *c, const char *name)
{
    return json_is_true(json_object_get(c->arguments, name));
}

static bool erase_chooses_any(const struct door_call *c)
{
    return erase_has_flag(c, "all") || erase_has_flag(c, "text") || erase_has_flag(c, "result") ||
           json_array_size(json_object_get(c->arguments, "entries")) > 0;
}

static bool erase_is_chosen(const struct door_call *c, const struct board_archived *task,
                            const struct board_slot *slot)
{
    const json_t *entries = json_object_get(c->arguments, "entries");
    const uint64_t entry = slot->kind == board_slot_kind_Entry ? slot->index + 1 : 0;

    for (size_t i = 0; entry > 0 && i < json_array_size(entries); i++)
        if ((uint64_t)json_integer_value(json_array_get(entries, i)) == entry)
            return true;
    return erase_has_flag(c, "all") ||
           (erase_has_flag(c, "text") && slot->kind == board_slot_kind_Text) ||
           (erase_has_flag(c, "result") &&
            (slot->kind == board_slot_kind_Result || (entry > 0 && entry == task->detail.result)));
}

static bool erase_check_entries(struct door_call *c, const struct board_archived *task)
{
    const json_t *entries = json_object_get(c->arguments, "entries");

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_int_t entry = json_integer_value(json_array_get(entries, i));

        if (entry < 1 || (uint64_t)entry > task->timeline.n)
            return door_fail(c, "argument", "entries: the task's history has %zu, counted from 1",
                             task->timeline.n);
        if (board_record_is_erasure(&task->timeline.v[entry - 1]))
            return door_fail(c, "argument", "entries: %lld records an erasure, which stays",
                             (long long)entry);
    }
    return true;
}

/* The first line of an import's record lets later imports recognize the task, and has only hashes
 * and tags (import/snapshot.h). So it stays, and loses its tags when the task does. */
static void erase_cut_origin(struct mk_buf *io, const struct board_slot *slot, bool with_tags)
{
    static const char tags[] = "\"tags\":[";
    const uint8_t *start = slot->text.p, *end = memchr(start, '\n', slot->text.n);
    const uint8_t *at =
        end != NULL ? memmem(start, (size_t)(end - start), tags, strlen(tags)) : NULL;
    struct board_cut cut = {{slot->kind}, slot->index};

    for (at = at != NULL && with_tags ? at + strlen(tags) : end; at != end && *at == '"';) {
        const uint8_t *tag = ++at;

        while (at < end && *at != '"')
            at += *at == '\\' && at + 1 < end ? 2 : 1;
        cut.offset = (uint32_t)(tag - start);
        cut.length = (uint32_t)(at - tag);
        if (cut.length > 0)
            mk_buf_put(io, &cut, sizeof cut);
        at = end - at > 2 && at[1] == ',' ? at + 2 : end;
    }
    cut.offset = end != NULL ? (uint32_t)(end + 1 - start) : 0;
    cut.length = end != NULL ? (uint32_t)slot->text.n - cut.offset : 0;
    if (end == NULL || cut.length > 0)
        mk_buf_put(io, &cut, sizeof cut);
}

static struct board_erase erase_plan(struct door_board *v, const struct board_archived *task)
{
    struct door_call *c = v->call;
    const struct board_slots slots = board_slots_of(task, &c->arena);
    struct board_erase x = {task->card.id, .version = task->detail.version,
                            .records = task->detail.records,
                            .everything = erase_has_flag(c, "all")};
    struct mk_buf cuts = {0};

    for (const struct board_slot *s = slots.v; s < slots.v + slots.n; s++) {
        if (!erase_is_chosen(c, task, s))
            continue;
        if (s->kind == board_slot_kind_Entry &&
            task->timeline.v[s->index].kind.tag == board_kind_Imported)
            erase_cut_origin(&cuts, s, x.everything);
        else if (!x.everything)
            mk_buf_put(&cuts, &(struct board_cut){{s->kind}, s->index}, sizeof *x.cuts.v);
    }
    x.cuts = (struct board_cuts){mk_arena_copy(&c->arena, cuts.p, cuts.n),
                                 mk_min(cuts.n / sizeof *x.cuts.v, BOARD_CUTS_MAX)};
    mk_buf_done(&cuts);
    return x;
}

static void erase_add_attachments(json_t *io, struct board_attachments ids,
                                  const struct mk_peer *by)
{
    for (size_t i = 0; i < ids.n; i++) {
        json_t *one =
            json_pack("{s+:{s:b}}", DOOR_ARTIFACT_PREFIX, MK_HEX(&ids.v[i]), MK_HEX(by), true);

        json_object_update_recursive(io, one);
        json_decref(one);
    }
}

/* {artifact: {key of whoever added it to the task: true}}; given. */
static json_t *erase_attachments_of(const struct board_archived *task)
{
    json_t *all = json_object();

    erase_add_attachments(all, task->card.attachments, &task->card.author);
    if (task->card.result.some)
        erase_add_attachments(all, task->card.result.v.attachments, &task->card.worker.v);
    for (size_t i = 0; i < task->timeline.n; i++)
        erase_add_attachments(all, task->timeline.v[i].attachments, &task->timeline.v[i].by);
    return all;
}

static void erase_list(struct door_board *v, const struct board_archived *task)
{
    struct door_call *c = v->call;
    const struct board_slots slots = board_slots_of(task, &c->arena);
    json_t *texts = json_array();

    for (const struct board_slot *s = slots.v; s < slots.v + slots.n; s++) {
        if (erase_chooses_any(c) && !erase_is_chosen(c, task, s))
            continue;
        json_array_append_new(
            texts,
            json_pack("{s:s,s:o,s:I,s:o*}", "what", board_slot_name(s, task, &c->arena), "by",
                      door_name_of(c->door, &s->by), "bytes", (json_int_t)s->text.n, "at",
                      s->kind == board_slot_kind_Entry
                          ? door_task_date(task->timeline.v[s->index].at_ms)
                          : NULL));
    }
    c->result = json_pack("{s:o,s:o,s:o}", "task", door_task_name(&task->card), "texts", texts,
                          "attachments", erase_attachments_of(task));
}

/* --- sending ---------------------------------------------------------------------------------- */

static void erase_send(struct door_board *v, struct board_erase x, unsigned name_bytes)
{
    struct door_call *c = v->call;
    struct erase_state *s = erase_state(c);
    struct mk_bytes encoded;

    x.worker = MK_STR(BOARD_OWNER_LABEL);
    encoded = mk_encode_in(&c->arena, &board_command_type,
                           &(struct board_command){board_command_Erase, .u.erase = x});
    *s = (struct erase_state){x.task, board_name(&x.task, name_bytes), s->tries + 1, true};
    door_restore_keep(c, encoded);
    door_send_bytes(c, v->traces->component, encoded);
    door_archived_progress(c);
    door_board_ask_again(c);
}

static void erase_send_given(struct door_board *v)
{
    struct door_call *c = v->call;
    struct mk_buf bytes = {0};
    const int rv = mk_base64_get(&bytes, web_get_str(c->arguments, "command"));
    const struct board_erase *x =
        mk_decode_in(&c->arena, &board_erase_type, mk_arena_keep_bytes(&c->arena, &bytes));

    if (rv != 0 || x == NULL)
        door_fail(c, "argument", "command: expected an Erase in base64");
    else
        erase_send(v, *x, BOARD_NAME_BYTES);
}

static void erase_send_chosen(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct door_archived *archived;
    struct board_archived task;

    if (!erase_has_flag(c, "list") && !erase_chooses_any(c)) {
        door_fail(c, "argument", "erase: pass text, result, entries or all");
        return;
    }
    if (!erase_read_task(v, &task) || !erase_check_entries(c, &task))
        return;
    archived = door_archived_loaded(v, &task.card.id);
    if (archived == NULL || !archived->stated_by.some) {
        if (erase_has_flag(c, "list"))
            erase_list(v, &task);
        else
            erase_send(v, erase_plan(v, &task), task.card.name_bytes);
    } else if (erase_chooses_any(c) && !erase_has_flag(c, "all")) {
        door_fail(c, "refused",
                  "task: only a host's uncertified record of it remains; an admin can erase all "
                  "of that, but no part");
    } else if (erase_has_flag(c, "list")) {
        erase_list(v, &task);
    } else {
        erase_send(v, (struct board_erase){task.card.id, .everything = true}, task.card.name_bytes);
    }
}

static void erase_succeed(struct door_call *c, struct board_erased answer)
{
    c->result = json_pack("{s:s,s:I,s:I}", "task", erase_state(c)->name.text, "erased",
                          (json_int_t)answer.erased, "denied", (json_int_t)answer.denied);
}

/* One host's answer is believed once the certified map shows the erasure. */
static void erase_await(struct door_board *v)
{
    struct door_call *c = v->call;
    struct board_erasure certified;
    struct board_erased answer;

    if (mk_decode(&answer, &board_erased_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0 &&
        board_copy_read(&v->copy, &certified, BOARD_ERASURES, &erase_state(c)->task) == 0 &&
        certified.number >= mk_max(answer.number, 1))
        erase_succeed(c, answer);
}

static void erase_handle_failure(struct door_board *v)
{
    struct door_call *c = v->call;
    struct erase_state *s = erase_state(c);
    const bool refused = c->status == MK_EREFUSED;
    const bool stale = refused && mk_fault_is(&c->fault, "version");

    if (mk_cause_of(c->status, &c->fault) == MK_CAUSE_ARCHIVED && door_restore_add(c, &s->task)) {
        door_restore_step(v);
    } else if (refused && mk_fault_is(&c->fault, "nothing")) {
        erase_succeed(c, (struct board_erased){0});
    } else if (stale && !web_has(c->arguments, "command") && s->tries < ERASE_TRIES_MAX) {
        s->sent = false;
        door_board_ask_again(c);
    } else if (stale) {
        door_fail(c, "stale", "task: somebody changed it just now; try again");
    } else {
        door_fail_by(c, v->traces->component, c->status, &c->fault);
    }
}

static void erase_step(struct door_call *c)
{
    struct door_board v;

    if (!erase_view(&v, c))
        return;
    if (door_restore_is_running(c))
        door_restore_step(&v);
    else if (erase_state(c)->sent && c->status == 0)
        erase_await(&v);
    else if (erase_state(c)->sent)
        erase_handle_failure(&v);
    else if (web_has(c->arguments, "command"))
        erase_send_given(&v);
    else
        erase_send_chosen(&v);
}

const struct door_tool door_erase = {"erase", erase_step};

/* --- what a search and a report need ---------------------------------------------------------- */

static void erase_traces_step(struct door_call *c)
{
    uint64_t seq = web_get_number(c->arguments, "after");
    struct door_erase_trace_rows page = {0};
    const struct mk_archive_status *held;
    struct board_trace *rows;
    struct door_board v;

    if (!erase_view(&v, c) || !door_board_need_traces(&v, DOOR_WHOLE))
        return;
    held = mk_archive_status(v.traces->archive);
    page.v = rows = mk_arena_take(&c->arena, DOOR_ERASE_TRACES_MAX * sizeof *rows);
    seq = mk_max(seq, mk_sub_sat(held->first, 1));
    for (size_t bytes = 0;
         seq < held->last && page.n < DOOR_ERASE_TRACES_MAX && bytes < ERASE_PAGE_BYTES;) {
        if (door_board_trace(&v, &rows[page.n], ++seq) && rows[page.n].body.n > 0)
            bytes += rows[page.n++].body.n;
    }
    c->result = json_pack("{s:o}", "rows",
                          door_base64(mk_encode_in(&c->arena, &door_erase_trace_rows_type, &page)));
    if (seq < held->last)
        web_set_number(c->result, "next", seq);
}

const struct door_tool door_erase_traces = {"erase_traces", erase_traces_step};

static void erase_status_step(struct door_call *c)
{
    struct mk_id cursor = MK_ZERO_ID;
    const struct door_surface *map;
    struct mk_bytes key, value;
    struct board_erasure e;
    struct door_board v;
    uint64_t segments = 0;

    map = erase_view(&v, c) ? door_board_need(&v, BOARD_ERASURES) : NULL;
    if (map == NULL || !door_erase_count_segments(c, &segments))
        return;
    while (mk_archive_each(door_present(map), &cursor, &key, &value))
        if (mk_decode(&e, &board_erasure_type, value, NULL, NULL) == 0)
            segments += e.segments;
    c->result = json_pack("{s:I}", "segments", (json_int_t)segments);
}

const struct door_tool door_erase_status = {"erase_status", erase_status_step};
