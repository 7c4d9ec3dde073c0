/* show.c - how tasks are shown: rows, the tool `tasks`, news, and A2A's status (tasks.h). */
#include "door/calls/names.h"
#include "door/tools/table.h"
#include "door/tools/tasks/tasks.h"
#include "door/tools/workspace.h"

#include <stdlib.h>

#define PAGE_ROWS 25u
#define ROW_REASON 80u /* characters */

/* --- rows ------------------------------------------------------------------------------------- */

json_t *door_task_name(const struct board_card *card)
{
    return json_string(board_name(&card->id, card->name_bytes).text);
}

const char *door_task_state(const struct door_board *v, const struct board_card *card)
{
    return board_stage_names[board_stage_at(card, v->copy.now_ms)];
}

json_t *door_task_words(const struct door_board *v, struct mk_bytes words)
{
    json_t *exact = door_body(words), *shown;

    if (v->call->raw)
        return exact;
    shown = door_shown(exact, SIZE_MAX, "");
    json_decref(exact);
    return shown;
}

/* The names of those of `after` whose bits are set; NULL if there is none. */
static json_t *show_after(const struct door_board *v, const struct board_card *card, unsigned bits)
{
    json_t *names = bits != 0 ? json_array() : NULL;

    for (size_t i = 0; i < card->after.n; i++)
        if ((bits & 1u << i) != 0)
            json_array_append_new(names,
                                  json_string(board_copy_name(&v->copy, &card->after.v[i]).text));
    return names;
}

static json_t *show_tags(const struct door_board *v, const struct board_card *card)
{
    json_t *tags = card->tags.n > 0 ? json_array() : NULL;

    for (size_t i = 0; i < card->tags.n; i++)
        json_array_append_new(tags, door_task_words(v, mk_str_bytes(card->tags.v[i])));
    return tags;
}

/* For a model it is cut after `most` characters, and then points to the task. */
static json_t *show_reason(const struct door_board *v, const struct board_card *card,
                           struct mk_str reason, size_t most)
{
    json_t *exact = reason.n > 0 ? door_body(mk_str_bytes(reason)) : NULL, *shown;

    if (exact == NULL || v->call->raw)
        return exact;
    shown = door_shown(exact, most, board_name(&card->id, card->name_bytes).text);
    json_decref(exact);
    return shown;
}

/* The board notes that a claim has run out only when the next one comes. */
static bool show_has_lapsed(const struct door_board *v, const struct board_card *card)
{
    return card->stage.tag == board_stage_Held &&
           board_stage_at(card, v->copy.now_ms) == board_stage_Open;
}

static bool show_was_returned(const struct board_card *card)
{
    return card->last.some && card->last.v.cause.tag <= board_cause_Lapsed;
}

const char *const door_task_causes[] = {"given_back", "failed", "lapsed",  "expired",
                                        "cancelled",  "redo",   "accepted"};

static json_t *show_last(const struct door_board *v, const struct board_card *card, size_t most)
{
    const struct board_outcome lapse = {.cause.tag = board_cause_Lapsed, .by = card->worker.v};
    const struct board_outcome *last = show_has_lapsed(v, card) ? &lapse
                                       : card->last.some        ? &card->last.v
                                                                : NULL;

    if (last == NULL || last->cause.tag == board_cause_Redo) /* which `redo` shows */
        return NULL;
    return json_pack("{s:s,s:o,s:o*}", "cause", door_task_causes[last->cause.tag], "by",
                     door_name_of(v->call->door, &last->by), "untrusted",
                     show_reason(v, card, last->reason, most));
}

/* What keeps a task that was tried from looking like a new one. */
static void show_put_setback(const struct door_board *v, json_t *row, const struct board_card *card)
{
    const bool lapsed = show_has_lapsed(v, card), failed = card->stage.tag == board_stage_Failed;

    if (!lapsed && !failed && !(show_was_returned(card) && card->stage.tag <= board_stage_Held))
        return;
    json_object_set_new(row, "last", show_last(v, card, ROW_REASON));
    if (!failed)
        web_set_number(row, "attempts_left",
                       mk_sub_sat(v->terms->attempts, (uint64_t)card->lapsed + lapsed));
}

json_t *door_task_row(const struct door_board *v, const struct board_card *card)
{
    struct door *d = v->call->door;
    const enum board_stage_tag stage = board_stage_at(card, v->copy.now_ms);
    const bool worked = card->worker.some && stage != board_stage_Open;
    json_t *row =
        json_pack("{s:o,s:s,s:o,s:o*,s:o*,s:o*}", "task", door_task_name(card), "state",
                  board_stage_names[stage], "by", door_name_of(d, &card->author), "worker",
                  worked ? door_name_of(d, &card->worker.v) : NULL, "waits_for",
                  show_after(v, card, card->waiting), "stuck", show_after(v, card, card->stuck));

    if (stage == board_stage_Held || stage == board_stage_Submitted)
        web_set_number(row, "minutes_left",
                       (mk_sub_sat(card->until_ms, v->copy.now_ms) + COA_MINUTE_MS / 2) /
                           COA_MINUTE_MS);
    show_put_setback(v, row, card);
    json_object_set_new(row, "untrusted",
                        json_pack("{s:o,s:o*}", "title",
                                  door_task_words(v, mk_str_bytes(card->title)), "tags",
                                  show_tags(v, card)));
    return row;
}

json_t *door_tasks_held(const struct door_board *v)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        if (board_is_worker(card, &v->call->door->key.peer) && card->stage.tag != board_stage_Done)
            json_array_append_new(rows, door_task_row(v, card));
    }
    return rows;
}

/* --- one task --------------------------------------------------------------------------------- */

static json_t *show_attachments(struct board_attachments attachments)
{
    return door_attachments_shown((struct mk_ids){attachments.v, attachments.n});
}

static json_t *show_ref(const struct door_board *v, const struct board_card *card)
{
    json_t *ref = door_ref_at(v->traces, card->posted);

    return ref != NULL ? ref : door_ref_at(v->traces, card->claimed);
}

json_t *door_task_details(const struct door_board *v, const struct board_card *card)
{
    json_t *after = card->after.n > 0 ? json_array() : NULL;

    for (size_t i = 0; i < card->after.n; i++) {
        const struct mk_id *id = &card->after.v[i];
        const struct board_card *first = NULL;

        if (board_copy_find(&v->copy, &first, id, sizeof *id) == MK_ESTALE) {
            json_decref(after);
            return NULL;
        }
        json_array_append_new(
            after,
            json_string(board_name(id, first != NULL ? first->name_bytes : BOARD_NAME_BYTES).text));
    }
    return json_pack("{s:o*,s:o*,s:o*,s:o*,s:o*,s:o*}", "ref", show_ref(v, card), "after", after,
                     "attachments", show_attachments(card->attachments), "review",
                     card->review ? json_true() : NULL, "redo",
                     card->redo.n > 0 ? json_pack("{s:o}", "untrusted",
                                                  show_reason(v, card, card->redo, SIZE_MAX))
                                      : NULL,
                     "last", show_last(v, card, SIZE_MAX));
}

static void show_offer(struct mk_opt_blob *io, const struct mk_id *hash, struct mk_bytes bytes)
{
    const struct mk_id has = mk_hash(bytes);

    if (!io->some && mk_id_eq(&has, hash))
        *io = (struct mk_opt_blob){true, bytes};
}

static void show_offer_trace(const struct door_board *v, struct mk_opt_blob *io,
                             const struct mk_id *hash, uint64_t seq)
{
    struct board_trace trace;

    if (door_board_trace(v, &trace, seq))
        show_offer(io, hash, trace.body);
}

/* At revision 0 a member has only the one or the other, in an entry. */
static struct board_texts show_answered(const struct door_board *v)
{
    struct door_call *c = v->call;
    const struct mk_bytes answer = mk_buf_bytes(&c->answer);
    struct board_texts texts = {0};
    struct board_entry e;

    if (v->revised && mk_decode(&texts, &board_texts_type, answer, NULL, NULL) != 0)
        return (struct board_texts){0};
    if (!v->revised && mk_decode(&e, &board_entry_type, answer, NULL, NULL) == 0)
        *(e.task.state.tag == board_state_Done ? &texts.result : &texts.body) = e.body;
    return texts;
}

struct texts_state {
    uint64_t seq; /* of the card whose texts were last queried */
};
DOOR_CALL_STATE(texts_state, NULL)

bool door_task_texts(const struct door_board *v, struct door_task_texts *ret,
                     const struct board_card *card)
{
    const struct mk_id *result = &card->result.v.hash;
    struct door_call *c = v->call;
    struct board_texts said;

    *ret = (struct door_task_texts){0};
    if (door_board_need(v, BOARD_TRACES) == NULL ||
        mk_archive_status(v->traces->archive)->last < card->seq)
        return false;
    show_offer_trace(v, &ret->body, &card->text, card->posted);
    show_offer_trace(v, &ret->body, &card->text, card->claimed);
    if (card->result.some)
        show_offer_trace(v, &ret->result, result, card->result.v.seq);
    if (ret->body.some && ret->result.some == card->result.some)
        return true;
    if (!c->queried || texts_state(c)->seq != card->seq) {
        texts_state(c)->seq = card->seq;
        door_query(c, v->traces->component, &board_query_type,
                   &(struct board_query){v->revised ? board_query_Texts : board_query_Show,
                                         .u.show = {card->id}});
        return false;
    }
    if (c->status != 0)
        return door_fail_by(c, v->traces->component, c->status, &c->fault);
    said = show_answered(v);
    show_offer(&ret->body, &card->text, said.body);
    if (card->result.some)
        show_offer(&ret->result, result, said.result);
    ret->uncertified = !v->revised && !ret->body.some && said.body.n > 0;
    if (ret->uncertified)
        ret->body = (struct mk_opt_blob){true, said.body};
    return true;
}

/* The whole task, and its result; given. NULL: the call has failed or waits. */
static json_t *show_whole(struct door_board *v, const struct board_card *card)
{
    struct door_task_texts texts;
    json_t *task, *words, *details;

    if (!door_task_texts(v, &texts, card) || (details = door_task_briefing(v, card)) == NULL)
        return NULL;
    task = door_task_row(v, card);
    words = json_incref(json_object_get(task, "untrusted"));
    json_object_del(task, "untrusted");
    json_object_update_new(task, details);
    json_object_set_new(task, "id", web_json_hex(MK_ID_BYTES(&card->id)));
    if (card->result.some)
        json_object_update_new(
            task, json_pack("{s:o*,s:o*}", "result", door_ref_at(v->traces, card->result.v.seq),
                            "result_attachments", show_attachments(card->result.v.attachments)));
    if (texts.uncertified)
        json_object_set_new(task, "uncertified", json_true());
    if (texts.body.some) {
        json_object_del(words, "title");
        json_object_set_new(words, "text", door_task_words(v, texts.body.v));
    }
    if (texts.result.some)
        json_object_set_new(words, "result", door_task_words(v, texts.result.v));
    if (!texts.body.some || texts.result.some != card->result.some)
        json_object_set_new(task, "note",
                            json_sprintf("The board did not supply its %s, which it keeps only "
                                         "until newer ones displace it.",
                                         texts.body.some ? "result" : "text"));
    json_object_set_new(task, "untrusted", words);
    return task;
}

/* --- the tool `tasks` ------------------------------------------------------------------------- */

static void show_list(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct mk_str word = web_get_str(c->arguments, "state");
    struct board_filter f = {.tag = web_get_str(c->arguments, "tag"),
                             .after = web_get_str(c->arguments, "after"),
                             .limit = PAGE_ROWS};
    struct board_page page;
    json_t *counts, *rows;

    board_filter_by_word(&f, word.n > 0 ? word : MK_STR("open"), &c->door->key.peer);
    if (!door_board_list(v, &page, &f))
        return;
    counts = json_object();
    rows = json_array();
    for (unsigned i = 0; i < BOARD_STAGES; i++)
        if (page.counts[i] > 0 && (i != board_stage_Done || page.counts_done))
            web_set_number(counts, board_stage_names[i], page.counts[i]);
    for (size_t i = 0; i < page.n; i++)
        json_array_append_new(rows, door_task_row(v, page.cards[i]));
    c->result =
        json_pack("{s:o,s:I,s:o,s:s*,s:b}", "counts", counts, "total", (json_int_t)page.total,
                  "items", rows, "next", page.next, "more", page.next != NULL);
}

static void show_tasks(struct door_call *c)
{
    json_t *name = json_object_get(c->arguments, "task"), *whole;
    const struct board_card *card;
    struct door_board v;

    if (!door_board_view(&v, c))
        return;
    if (name == NULL)
        show_list(&v);
    else if (door_board_find(&v, &card, "task", name) && (whole = show_whole(&v, card)) != NULL)
        c->result = whole;
}

/* --- news ------------------------------------------------------------------------------------- */

static bool show_last_is(const struct board_card *card, enum board_cause_tag cause)
{
    return card->last.some && card->last.v.cause.tag == cause;
}

/* What the card's changes since the trace `after` mean to that peer, or NULL. Nobody is told of an
 * act of their own. */
static const char *show_news_for(const struct board_card *card, const struct mk_peer *me,
                                 uint64_t after)
{
    const bool author = mk_peer_eq(&card->author, me), worker = board_is_worker(card, me);
    const bool ended_by_me = card->last.some && mk_peer_eq(&card->last.v.by, me);
    const bool lost = ended_by_me && show_last_is(card, board_cause_Lapsed);
    const bool was_mine = card->former.some && mk_peer_eq(&card->former.v, me);
    const bool returned =
        author && !ended_by_me && show_was_returned(card) && card->last.v.seq > after;

    switch ((enum board_stage_tag)card->stage.tag) {
    case board_stage_Open:
        if (show_last_is(card, board_cause_Redo) && was_mine)
            return "redo";
        if (returned)
            return "returned";
        return ended_by_me || (author && card->seq == card->posted) ? NULL : "ready";
    case board_stage_Blocked:
        return author && card->stuck != 0 ? "stuck" : NULL;
    case board_stage_Held:
        return worker                                             ? NULL
               : lost                                             ? "lost"
               : returned                                         ? "returned"
               : show_last_is(card, board_cause_Redo) && was_mine ? "redo"
                                                                  : NULL;
    case board_stage_Submitted:
        return author ? "submitted" : NULL;
    case board_stage_Done:
        if (worker)
            return card->review ? "accepted" : NULL;
        return author && !ended_by_me ? "done" : NULL;
    case board_stage_Failed:
        return author ? "failed" : lost ? "lost" : NULL;
    case board_stage_Cancelled:
        break;
    }
    return (author || was_mine) && !ended_by_me ? "cancelled" : NULL;
}

struct news {
    struct door_board *view;
    uint64_t after, newest; /* of all cards up to the view's seq */
    bool later;             /* there is news beyond that */
    struct mk_buf cards;    /* copies */
};

static void show_gather(struct news *n, const struct board_card *card)
{
    const bool told = card->seq > n->after &&
                      show_news_for(card, &n->view->call->door->key.peer, n->after) != NULL;

    if (card->seq > n->view->seq) {
        n->later |= told;
        return;
    }
    n->newest = mk_max(n->newest, card->seq);
    if (told)
        mk_buf_put(&n->cards, card, sizeof *card);
}

static int show_by_seq(const void *x, const void *y)
{
    const struct board_card *a = x, *b = y;

    return a->seq != b->seq ? (a->seq > b->seq) - (a->seq < b->seq)
                            : (a->posted > b->posted) - (a->posted < b->posted);
}

/* Cards of one seq go together, since the cursor cannot point between them. */
static void show_tell(struct news *n, json_t *rows, size_t limit)
{
    struct board_card *cards = (struct board_card *)(void *)n->cards.p;
    const size_t count = n->cards.n / sizeof *cards;

    if (count > 0)
        qsort(cards, count, sizeof *cards, show_by_seq);
    for (size_t i = 0; i < count; i++) {
        json_t *row;

        if (i > 0 && i >= limit && cards[i].seq != cards[i - 1].seq) {
            n->newest = cards[i - 1].seq;
            return;
        }
        row = json_pack("{s:s}", "news",
                        show_news_for(&cards[i], &n->view->call->door->key.peer, n->after));
        json_object_update_new(row, door_task_row(n->view, &cards[i]));
        json_array_append_new(rows, row);
    }
}

bool door_board_news(struct door_board *v, json_t *io_rows, uint64_t *io_seq, size_t limit)
{
    struct news n = {v, *io_seq, *io_seq};
    const struct board_card *done = NULL;
    int rv;

    for (size_t i = 0; i < v->copy.n; i++)
        show_gather(&n, &v->copy.cards[i]);
    while ((rv = board_copy_older(&v->copy, &done, NULL)) == 0 && done != NULL &&
           done->seq > n.after)
        show_gather(&n, done);
    if (rv == 0) {
        show_tell(&n, io_rows, limit);
        *io_seq = n.newest;
    }
    /* Something else may have happened before it, and be on its way in another map. */
    if (n.later && n.cards.n == 0)
        door_board_ask_again(v->call);
    mk_buf_done(&n.cards);
    return rv == 0;
}

static bool show_offered(const struct door *d)
{
    return d->home.component != NULL && door_board_traces(d) != NULL;
}

const struct door_tool door_tasks = {"tasks", show_tasks, .offered = show_offered};
