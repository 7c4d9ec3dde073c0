/* news.c - which changes of the board are news to a worker (tasks.h).
 *
 * A change of state is told once, as the task is now. Each edit and each note is told by itself.
 * Nobody is told of their own action. */
#include "gateway/calls/names.h"
#include "gateway/calls/site.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/tasks/hints.h"
#include "gateway/tools/workspace.h"
#include "gateway/tools/tasks/withheld.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define NOTE_SHOWN 1000u   /* characters */
#define PENDING_COPY 1024u /* look-ups of the timeline at once, beyond which it is copied */

struct event {
    uint64_t seq, order;
    const char *kind;
    const struct board_card *card;
    const struct board_record *record; /* of an edit, a note or a verdict */
    bool resumed;                      /* the task is no longer withheld */
    const struct board_record *result; /* that awaits the worker's review */
};

struct news {
    struct door_board *view;
    const struct mk_peer *me;
    uint64_t after, newest; /* of all changes up to the view's seq */
    bool later;             /* there is news beyond that */
    bool behind;            /* a copy has yet to catch up */
    struct mk_buf events;
};

static bool news_last_is(const struct board_card *card, enum board_cause_tag cause)
{
    return card->last.some && card->last.v.cause.tag == cause;
}

static bool news_is_me(const struct news *n, const struct mk_opt_peer *peer)
{
    return peer->some && mk_peer_eq(&peer->v, n->me);
}

/* Among the workers of the author's key. A task that was posted without a label belongs to all. */
static bool news_is_poster(const struct news *n, const struct board_detail *detail)
{
    return detail->author.n == 0 || door_is_own_worker(n->view->call, detail->author);
}

/* Was the card's `last` this worker's doing? The card names only the key. */
static bool news_ended_by_me(struct news *n, const struct board_card *card,
                             const struct board_detail *detail)
{
    if (!card->last.some || !mk_peer_eq(&card->last.v.by, n->me))
        return false;
    if (door_task_was_returned(card))
        return door_task_label_is_own(n->view, card, &detail->former);
    /* A verdict of its owner, or of another worker of its key, is news to the one that held it. */
    for (uint32_t i = news_is_me(n, &card->former) ? detail->records : 0; i > 0; i--) {
        const struct board_record *r = door_task_record(n->view, &card->id, i - 1);

        n->behind |= r == NULL;
        if (r == NULL || r->kind.tag == board_kind_Outcome)
            return r == NULL || r->at_ms == 0 || door_is_own_worker(n->view->call, r->worker);
    }
    return true;
}

/* What a task that nobody holds means to this worker, or NULL. */
static const char *news_of_offer(const struct news *n, const struct board_card *card,
                                 const struct board_detail *detail)
{
    if (!board_is_offered(detail, n->me) || (!detail->assignee.some && n->view->skips_ready) ||
        door_task_is_held_back(n->view, card) || door_task_stage(n->view, card) != board_stage_Open)
        return NULL;
    if (detail->assignee.some)
        return door_task_awaits_other_worker(n->view, card->tags) ? NULL : "assigned";
    return board_is_for_repository(card->tags, door_site_tag(n->view->call)) ? "ready" : NULL;
}

/* A result that was reviewed has an earlier trace than the task's end. */
static bool news_was_closed(struct news *n, const struct board_card *card,
                            const struct board_detail *detail)
{
    const struct board_record *r = detail->result > 0 && !card->last.some
                                       ? door_task_record(n->view, &card->id, detail->result - 1)
                                       : NULL;

    return r != NULL && r->seq == card->seq;
}

/* What the card's present state means to this worker, or NULL. */
static const char *news_of_state(struct news *n, const struct board_card *card,
                                 const struct board_detail *detail)
{
    const bool author = mk_peer_eq(&card->author, n->me);
    const bool worker =
        news_is_me(n, &card->worker) && door_task_label_is_own(n->view, card, &detail->worker);
    const bool was_mine =
        news_is_me(n, &card->former) && door_task_label_is_own(n->view, card, &detail->former);
    const bool ended_by_me = news_ended_by_me(n, card, detail);
    const bool lost = ended_by_me && news_last_is(card, board_cause_Lapsed);
    const bool redo = was_mine && news_last_is(card, board_cause_Redo);
    const bool returned =
        author && !ended_by_me && door_task_was_returned(card) && card->last.v.seq > n->after;
    const bool posted_here = author && card->seq == card->posted && news_is_poster(n, detail);

    switch ((enum board_stage_tag)card->stage.tag) {
    case board_stage_Open:
        if (redo || returned)
            return redo ? "redo" : "returned";
        return ended_by_me || posted_here ? NULL : news_of_offer(n, card, detail);
    case board_stage_Blocked:
        return author && card->stuck != 0 ? "stuck" : NULL;
    case board_stage_Held:
        return worker ? NULL : lost ? "lost" : returned ? "returned" : redo ? "redo" : NULL;
    case board_stage_Submitted:
        return mk_peer_eq(n->me, board_reviewer_of(card, detail)) ? "submitted" : NULL;
    case board_stage_Done:
        if (worker)
            return card->review && !news_was_closed(n, card, detail) ? "accepted" : NULL;
        return author && !ended_by_me &&
                       (card->claimed != 0 || !detail->source.some || detail->worker.some)
                   ? "done"
                   : NULL;
    case board_stage_Failed:
        return author ? "failed" : lost ? "lost" : NULL;
    case board_stage_Cancelled:
        break;
    }
    return (author || was_mine) && !ended_by_me ? "cancelled" : NULL;
}

static void news_add(struct news *n, const struct event *e)
{
    if (e->kind != NULL && e->seq > n->view->seq)
        n->later = true;
    else if (e->kind != NULL)
        mk_buf_put(&n->events, e, sizeof *e);
}

static const char *news_of_record(const struct news *n, const struct board_record *r)
{
    const struct board_edit *edit = &r->kind.u.edited;

    if (r->source.some ||
        (mk_peer_eq(&r->by, n->me) && door_is_own_worker(n->view->call, r->worker)))
        return NULL;
    if (r->kind.tag != board_kind_Edited)
        return r->kind.tag == board_kind_Note ? "note" : NULL;
    return (edit->changed & BOARD_SET_ASSIGNEE) != 0 && news_is_me(n, &edit->to.assignee) &&
                   !door_task_awaits_other_worker(n->view, edit->to.tags)
               ? "assigned"
               : "changed";
}

static void news_gather_records(struct news *n, const struct board_card *card,
                                const struct board_detail *detail)
{
    const bool holds =
        news_is_me(n, &card->worker) && door_task_label_is_own(n->view, card, &detail->worker);
    const bool named =
        (news_is_me(n, &detail->assignee) && !door_task_awaits_other_worker(n->view, card->tags)) ||
        news_is_me(n, &detail->reviewer);
    const bool author = mk_peer_eq(&card->author, n->me);
    /* The holder was shown all that came before its claim. */
    const uint64_t since = holds ? mk_max(n->after, card->claimed) : n->after;

    for (uint32_t i = detail->records;
         (holds || named || author) && detail->updated > since && i > 0; i--) {
        const struct board_record *r = door_task_record(n->view, &card->id, i - 1);

        n->behind |= r == NULL;
        if (r == NULL || r->seq <= since)
            return;
        /* What one worker of the author's does concerns only the one that posted the task. */
        if (holds || named || !mk_peer_eq(&r->by, n->me) || news_is_poster(n, detail))
            news_add(n, &(struct event){r->seq, i, news_of_record(n, r), card, r});
    }
}

/* The card shows a lost claim only until the next worker has finished or failed. */
static bool news_has_lost(struct news *n, const struct board_card *card,
                          const struct board_detail *detail)
{
    const bool may = card->fence > 1 || (news_is_me(n, &card->former) && card->after.n > 0);

    for (uint32_t i = may ? detail->records : 0; i > 0; i--) {
        const struct board_record *r = door_task_record(n->view, &card->id, i - 1);

        n->behind |= r == NULL;
        if (r == NULL || r->seq <= n->after)
            break;
        if (r->kind.tag > board_kind_Edited && mk_peer_eq(&r->by, n->me) &&
            door_is_own_worker(n->view->call, r->worker))
            return r->kind.tag == board_kind_Outcome &&
                   r->kind.u.outcome.cause.tag == board_cause_Lapsed;
    }
    return false;
}

static const char *news_of_card(struct news *n, const struct board_card *card,
                                const struct board_detail *detail)
{
    const char *kind = news_of_state(n, card, detail);

    return (kind == NULL || strcmp(kind, "ready") == 0) && news_has_lost(n, card, detail) ? "lost"
                                                                                          : kind;
}

/* The verdict that cancelled the task or sent it back, whose reason the worker needs; or NULL. */
static const struct board_record *news_verdict(struct news *n, const struct event *e,
                                               const struct board_detail *detail)
{
    if (e->kind == NULL || (strcmp(e->kind, "cancelled") != 0 && strcmp(e->kind, "redo") != 0))
        return NULL;
    for (uint32_t i = detail->records; i > 0; i--) {
        const struct board_record *r = door_task_record(n->view, &e->card->id, i - 1);

        n->behind |= r == NULL;
        if (r == NULL || r->kind.tag == board_kind_Outcome)
            return r;
    }
    return NULL;
}

/* So that a model can review a short result without another call. A count needs none. */
static const struct board_record *news_result(const struct news *n, const struct event *e,
                                              const struct board_detail *detail)
{
    const struct door_call *c = n->view->call;

    if (e->kind == NULL || strcmp(e->kind, "submitted") != 0 || c->tool != &door_wait || c->raw ||
        detail->result == 0)
        return NULL;
    return door_task_record(n->view, &e->card->id, detail->result - 1);
}

static void news_gather(struct news *n, const struct board_card *card)
{
    const struct board_detail detail = board_copy_detail(&n->view->copy, &card->id);

    /* Thousands of imported tasks would bury all other news. */
    if (card->seq > n->after && !(detail.source.some && card->seq == card->posted)) {
        struct event e = {card->seq, card->posted, news_of_card(n, card, &detail), card};

        e.record = news_verdict(n, &e, &detail);
        e.result = news_result(n, &e, &detail);
        news_add(n, &e);
    }
    news_gather_records(n, card, &detail);
    if (card->seq <= n->view->seq)
        n->newest = mk_max(n->newest, card->seq);
    n->newest = mk_max(n->newest, mk_min(detail.updated, n->view->seq));
}

/* A task whose own state has changed is reported for that. */
static void news_gather_resumed(struct news *n)
{
    const struct door_board *v = n->view;
    struct door_resumed resumed = {v, n->after};

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        const uint64_t seq =
            !v->skips_ready || v->copy.briefs[i].restricted ? door_resumed_seq(&resumed, i) : 0;

        if (seq != 0 && card->seq <= n->after) {
            const struct board_detail detail = board_copy_detail(&v->copy, &card->id);

            news_add(n, &(struct event){seq, card->posted, news_of_offer(n, card, &detail), card,
                                        .resumed = true});
        }
    }
    door_resumed_done(&resumed);
}

static void news_gather_if_long_done(struct news *n, const struct mk_id *task)
{
    const struct board_card *card;

    if (board_copy_find(&n->view->copy, &card, task, sizeof *task) == 0 &&
        card->stage.tag == board_stage_Done && card->seq <= n->after)
        news_gather(n, card);
}

static void news_visit_detail(void *arg, struct mk_bytes key, struct mk_bytes was,
                              struct mk_bytes value)
{
    struct news *n = arg;
    struct board_detail detail;

    (void)key;
    (void)was;
    if (mk_decode(&detail, &board_detail_type, value, NULL, NULL) == 0 && detail.updated > n->after)
        news_gather_if_long_done(n, &detail.id);
}

/* A note does not move a done task to the front of its list. The traces lead to it if they are
 * here, and else a search of all details. */
static void news_gather_long_done(struct news *n)
{
    const struct door_board *v = n->view;
    struct board_trace trace;

    if (mk_archive_status(v->traces->archive)->first > n->after + 1) {
        mk_archive_diff(NULL, door_present(door_board_surface(v, BOARD_DETAILS)), news_visit_detail,
                        n);
        return;
    }
    for (uint64_t i = n->after + 1; door_board_trace(v, &trace, i); i++) {
        if (trace.event.tag == board_event_Marked &&
            board_copy_detail(&v->copy, &trace.task).updated == i)
            news_gather_if_long_done(n, &trace.task);
    }
}

static int news_by_seq(const void *x, const void *y)
{
    const struct event *a = x, *b = y;

    return a->seq != b->seq ? (a->seq > b->seq) - (a->seq < b->seq)
                            : (a->order > b->order) - (a->order < b->order);
}

static json_t *news_row(const struct door_board *v, const struct event *e)
{
    const struct board_record *r = e->record;
    json_t *row =
        json_pack("{s:s,s:o*}", "news", e->kind, "from", r != NULL ? door_task_actor(v, r) : NULL);

    if (r != NULL)
        door_mark(v->call->door, row, "from", &r->by);
    json_object_update_new(row, door_task_row(v, e->card));
    if (r != NULL && r->kind.tag != board_kind_Edited && r->text.n > 0)
        json_object_set_new(json_object_get(row, "untrusted"), "note",
                            door_task_excerpt(v, e->card, r->text, NOTE_SHOWN));
    if (e->result != NULL) {
        json_object_set_new(row, "result_attachments",
                            door_attachments_shown((struct mk_ids){e->result->attachments.v,
                                                                   e->result->attachments.n}));
        json_object_set_new(json_object_get(row, "untrusted"), "result",
                            door_task_excerpt(v, e->card, e->result->text, NOTE_SHOWN));
    }
    if (r != NULL && r->kind.tag == board_kind_Edited) {
        json_object_set_new(row, "changed", door_task_changed(r->kind.u.edited.changed));
        if ((r->kind.u.edited.changed & BOARD_SET_TEXT) != 0 &&
            e->card->stage.tag == board_stage_Held && door_task_is_mine(v, e->card))
            json_object_set_new(
                row, "advice",
                json_string("Call coalition_take_task with this task to get its new text."));
    }
    return row;
}

/* Events of one seq go together, since the cursor cannot point between them. */
static void news_tell(struct news *n, json_t *rows, size_t limit)
{
    struct event *events = (struct event *)(void *)n->events.p;
    const size_t count = n->events.n / sizeof *events;
    size_t note_bytes = 0;

    if (count > 0)
        mk_sort(events, count, sizeof *events, news_by_seq);
    for (size_t i = 0; i < count; i++) {
        json_t *row;

        if (i > 0 && (i >= limit || note_bytes >= DOOR_PAGE_BYTES / 2) &&
            events[i].seq != events[i - 1].seq) {
            n->newest = events[i - 1].seq;
            return;
        }
        if (i >= limit && events[i].resumed) /* one edit may resume thousands */
            continue;
        row = news_row(n->view, &events[i]);
        note_bytes += web_get_str(json_object_get(row, "untrusted"), "note").n +
                      web_get_str(json_object_get(row, "untrusted"), "result").n;
        json_array_append_new(rows, row);
    }
}

bool door_board_news(struct door_board *v, json_t *io_rows, uint64_t *io_seq, size_t limit)
{
    struct news n = {v, &v->call->door->key.peer, *io_seq, *io_seq};
    const struct board_card *done = NULL;
    int rv;

    if (!door_board_widen(v))
        return false;
    for (size_t i = 0; i < v->copy.n; i++)
        if (v->copy.briefs[i].changed > n.after)
            news_gather(&n, &v->copy.cards[i]);
    while ((rv = board_copy_older(&v->copy, &done, NULL)) == 0 && done != NULL &&
           done->seq > n.after)
        news_gather(&n, done);
    n.behind |= rv != 0 || door_board_need(v, BOARD_TRACES) == NULL;
    if (!n.behind)
        news_gather_long_done(&n);
    if (!n.behind && n.newest > n.after)
        news_gather_resumed(&n);
    if (v->pending > PENDING_COPY)
        door_board_need(v, BOARD_TIMELINE);
    n.behind |= v->pending > 0;
    if (!n.behind) {
        news_tell(&n, io_rows, limit);
        *io_seq = n.newest;
    }
    /* Something else may have happened before it, and be on its way in another map. */
    if (n.later && n.events.n == 0)
        door_board_ask_newer(v);
    mk_buf_done(&n.events);
    return !n.behind;
}

/* --- counting --------------------------------------------------------------------------------- */

static bool news_has_copies(const struct door_board *v)
{
    return door_has_part(door_board_surface(v, BOARD_BACKLOG), DOOR_WHOLE) &&
           door_has_part(door_board_surface(v, BOARD_DETAILS), DOOR_WHOLE) &&
           door_has_part(door_board_surface(v, BOARD_FINISHED), DOOR_WHOLE);
}

/* MK_ENOTSUP: the hints do not tell the count. */
static int news_of_hints(struct door_board *v, json_t *io_rows, uint64_t after, size_t limit)
{
    struct news n = {v, &v->call->door->key.peer, after, after};
    const struct board_query q = {board_query_Concerning,
                                  .u.concerning = {*n.me, door_task_label(v), after}};
    struct board_batch tasks = {0};
    int rv = door_board_hint(v, &tasks, &q, v->seq);

    for (size_t i = 0; rv == 0 && i < tasks.n; i++) {
        const struct board_card *card;

        if (door_board_card_by_id(v, &card, &tasks.v[i]) == 0)
            news_gather(&n, card);
    }
    if (rv == 0 && (n.behind || v->pending > 0))
        rv = MK_ESTALE;
    if (rv == 0 && tasks.n >= BOARD_HINTS_MAX && n.events.n / sizeof(struct event) < limit)
        rv = MK_ENOTSUP;
    if (rv == 0)
        news_tell(&n, io_rows, limit);
    mk_buf_done(&n.events);
    return rv;
}

bool door_board_news_to_count(struct door_call *c, json_t *io_rows, uint64_t after, size_t limit)
{
    struct door_board v;
    int rv = MK_ENOTSUP;

    if (!door_board_light_peek(&v, c))
        return false;
    if (v.seq <= after)
        return true;
    v.skips_ready = true;
    if (v.light && !news_has_copies(&v))
        rv = news_of_hints(&v, io_rows, after, limit);
    return rv == MK_ENOTSUP ? door_board_news(&v, io_rows, &after, limit) : rv == 0;
}
