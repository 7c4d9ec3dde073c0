/* page_data.c - the tool `page_view` of {state?, tag?, query?, parent?, after?, rows?, mail?,
 * read?} and the filters of page_filter.c (page.h). Without a state it gives the first `rows` of
 * each. */
#include "board/aside.h"
#include "board/checklist.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/member.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/directory/home.h"
#include "gateway/tools/page.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/workspace.h"

#include <mosaik/values.h>

#define FEW_ROWS 5u
#define PAGE_ROWS 50u
#define QUESTIONS_MAX 10u
#define QUEUED_CHARACTERS 400u
#define REVIEWS_MAX 10u
#define TITLE_BYTES 160u

json_t *door_page_list(json_t *items, size_t total)
{
    return json_pack("{s:o,s:I}", "items", items, "total", (json_int_t)total);
}

json_t *door_page_worker(struct door *d, const struct mk_peer *peer, struct mk_str label)
{
    json_t *name = door_name_of(d, peer), *labelled;

    if (label.n == 0 || !board_label_is_valid(label))
        return name;
    labelled = json_sprintf("%s/%.*s", web_str(name).p, (int)label.n, label.p);
    json_decref(name);
    return labelled;
}

/* --- tasks ------------------------------------------------------------------------------------ */

/* A card has only the first words, so the line comes from the task's trace while that is held and
 * the text is unedited. */
static json_t *data_title(const struct door_board *v, const struct board_card *card)
{
    struct mk_str rest = card->title, line;
    struct board_trace trace;
    size_t n;

    if (v->traces->archive != NULL && board_copy_detail(&v->copy, &card->id).text_version <= 1 &&
        door_board_trace(v, &trace, card->posted) && trace.body.n > 0 && card->title.n > 0 &&
        mk_utf8_valid(trace.body.p, trace.body.n))
        rest = mk_str_trim(mk_bytes_str(trace.body));
    line = mk_str_trim(mk_str_cut(&rest, '\n'));
    n = mk_min(line.n, TITLE_BYTES);
    while (n < line.n && ((uint8_t)line.p[n] & 0xc0) == 0x80)
        n--;
    return json_pack("s%+", n > 0 ? line.p : "", n, n < line.n ? "…" : "");
}

json_t *door_page_host_name(struct door *d, const struct mk_peer *peer)
{
    const struct membership_hosts hosts = door_page_hosts(d);

    for (size_t i = 0; i < hosts.n; i++) {
        if (mk_peer_eq(&hosts.v[i].peer, peer))
            return door_body(mk_str_bytes(hosts.v[i].name));
    }
    return door_name_of(d, peer);
}

json_t *door_page_mention(const struct door_board *v, const struct board_card *card)
{
    return json_pack("{s:o,s:s,s:o*}", "task", door_task_name(card), "state",
                     door_task_state(v, card), "title", data_title(v, card));
}

/* Those of `after` whose bits are set. NULL: it must wait. */
static json_t *data_after(const struct door_board *v, const struct board_card *card, unsigned bits)
{
    json_t *list = json_array();

    for (size_t i = 0; i < card->after.n; i++) {
        const struct mk_id *id = &card->after.v[i];
        const struct board_card *first = NULL;
        json_t *mention;

        if ((bits & 1u << i) == 0)
            continue;
        if (door_task_find_mentioned(v, &first, id) == MK_ESTALE) {
            json_decref(list);
            return NULL;
        }
        mention = first != NULL ? door_page_mention(v, first)
                                : json_pack("{s:s,s:s}", "task", board_copy_name(&v->copy, id).text,
                                            "state", "forgotten");
        json_object_set_new(mention, "stuck", json_boolean((card->stuck & 1u << i) != 0));
        json_array_append_new(list, mention);
    }
    return list;
}

static json_t *data_worker(const struct door_board *v, const struct board_card *card)
{
    const struct board_opt_label label = board_copy_detail(&v->copy, &card->id).worker;

    return door_page_worker(v->call->door, &card->worker.v, label.some ? label.v : MK_STR(""));
}

/* No row waits for its text, since the page has all texts copied. NULL: it has no checklist. */
static json_t *data_checklist(const struct door_board *v, const struct board_card *card)
{
    struct door_board *view = v->copy.arg;
    const unsigned pending = v->pending;
    struct board_checklist items = {0};
    struct mk_bytes text;

    if (board_copy_read(&v->copy, &text, BOARD_TEXTS, &card->id) == 0)
        items = board_checklist_count(text);
    view->pending = pending;
    return items.total > 0 ? json_pack("{s:I,s:I}", "checked", (json_int_t)items.checked, "total",
                                       (json_int_t)items.total)
                           : NULL;
}

/* Only an import finishes a task without a worker's label. */
static bool data_ended_in_source(const struct board_card *card, const struct board_detail *d)
{
    if (!d->source.some || card->stage.tag == board_stage_Done)
        return d->source.some && !d->worker.some && card->claimed == 0;
    return card->redo.n == 0 &&
           (d->source.v.closed_ms != 0 || mk_str_is(d->source.v.status, "closed") ||
            card->at_ms == d->created_ms);
}

/* Some sources record no closing date, or no date at all, which gives 0. */
static uint64_t data_ended_ms(const struct board_card *card, const struct board_detail *d)
{
    const struct board_source *s = &d->source.v;

    if (!data_ended_in_source(card, d))
        return d->updated_ms;
    return s->closed_ms != 0 ? s->closed_ms : mk_max(s->updated_ms, s->created_ms);
}

json_t *door_page_row(const struct door_board *v, const struct board_card *card, unsigned after)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    const struct board_card *parent = NULL;
    const bool waits =
        detail.parent.some && door_task_find_mentioned(v, &parent, &detail.parent.v) == MK_ESTALE;
    json_t *firsts = data_after(v, card, after), *row, *details;

    if (waits || firsts == NULL || (details = door_task_details(v, card, NULL)) == NULL) {
        json_decref(firsts);
        return NULL;
    }
    row = door_task_row(v, card);
    json_object_update_new(row, details);
    json_object_update_new(row, door_page_mention(v, card));
    json_object_set_new(row, "after", firsts);
    json_object_set_new(row, "by", door_page_worker(v->call->door, &card->author, detail.author));
    if (web_has(row, "worker"))
        json_object_set_new(row, "worker", data_worker(v, card));
    json_object_del(row, "parent");
    if (parent != NULL)
        json_object_set_new(row, "parent", door_page_mention(v, parent));
    json_object_set_new(row, "was_taken", json_boolean(card->claimed != 0));
    json_object_set_new(row, "checklist", data_checklist(v, card));
    if (card->stage.tag >= board_stage_Done)
        json_object_set_new(row, "ended", door_task_date(data_ended_ms(card, &detail)));
    if (board_awaits_answer(card) && !web_has(row, "question")) /* anybody can set the tag */
        json_object_set_new(row, "question", json_object());
    if (board_kept_until(card->tags) > v->copy.now_ms)
        web_set_number(row, "kept_until_ms", board_kept_until(card->tags));
    json_object_set_new(row, "until_ms",
                        json_is_null(json_object_get(row, "minutes_left"))
                            ? json_null()
                            : json_integer((json_int_t)card->until_ms));
    web_set_number(row, "files", card->attachments.n + card->result.v.attachments.n);
    return row;
}

static json_t *data_group(const struct door_board *v, const struct board_page *page)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < page->n; i++) {
        if (json_array_append_new(rows,
                                  door_page_row(v, page->cards[i], page->cards[i]->waiting)) != 0) {
            json_decref(rows);
            return NULL;
        }
    }
    return json_pack("{s:o,s:s*}", "items", rows, "next", page->next);
}

/* Each list of a filter covers the same segments. */
static void data_put_omissions(json_t *io, const struct board_page *page)
{
    web_set_number(io, "left_out", mk_max(web_get_number(io, "left_out"), page->left_out));
    web_set_number(io, "unavailable", mk_max(web_get_number(io, "unavailable"), page->unavailable));
}

/* A search scans every text, so it runs once, and gives one list for all states. */
static bool data_put_matches(struct door_board *v, json_t *io, struct board_filter f)
{
    struct board_page page;

    if (!board_filter_by_word(&f, web_get_str(v->call->arguments, "state"),
                              &v->call->door->key.peer))
        f.stages = BOARD_ANY_STAGE;
    if (!door_board_list(v, &page, &f))
        return false;
    data_put_omissions(io, &page);
    for (unsigned stage = 0; stage < BOARD_STAGES; stage++)
        web_set_number(json_object_get(io, "counts"), board_stage_names[stage], page.counts[stage]);
    return json_object_set_new(io, "matches", data_group(v, &page)) == 0;
}

/* Sets `counts` and `groups`, both by state. Done tasks come first, since only their list counts
 * them under a tag. */
static bool data_put_backlog(struct door_board *v, json_t *io)
{
    const json_t *arguments = v->call->arguments;
    const bool all = web_get_str(arguments, "state").n == 0;
    json_t *counts = json_object(), *groups = json_object();
    struct board_filter f = {.tag = web_get_str(arguments, "tag"),
                             .after = web_get_str(arguments, "after"),
                             .limit = PAGE_ROWS,
                             .query = web_get_str(arguments, "query"),
                             .whole_archive = json_is_true(json_object_get(arguments, "archive"))};
    struct mk_opt_id parent;

    json_object_set_new(io, "counts", counts);
    json_object_set_new(io, "groups", groups);
    if (!door_board_task_argument(v, &parent, "parent"))
        return false;
    f.parent = parent.some ? &parent.v : NULL;
    door_page_read_filter(v->call, &f);
    if (f.query.n > 0)
        return data_put_matches(v, io, f);
    for (unsigned i = 0; i < BOARD_STAGES; i++) {
        const unsigned stage = (board_stage_Done + i) % BOARD_STAGES;
        const bool chosen = web_is(arguments, "state", board_stage_names[stage]);
        struct board_page page;

        f.stages = 1u << stage;
        f.after = chosen ? web_get_str(arguments, "after") : MK_STR("");
        f.limit = chosen ? PAGE_ROWS
                         : mk_min(PAGE_ROWS, mk_max(FEW_ROWS, web_get_number(arguments, "rows")));
        if (!(stage == board_stage_Open ? door_page_list_ready : door_board_list)(v, &page, &f) ||
            ((all || chosen) &&
             json_object_set_new(groups, board_stage_names[stage], data_group(v, &page)) != 0))
            return false;
        web_set_number(counts, board_stage_names[stage], page.total);
        data_put_omissions(io, &page);
    }
    return true;
}

/* The oldest results that wait for this agent. NULL: the call must wait. */
static json_t *data_reviews(const struct door_board *v)
{
    const struct board_card *cards[REVIEWS_MAX];
    struct board_page page = {cards};
    json_t *list;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        struct board_detail detail;

        if (card->stage.tag != board_stage_Submitted)
            continue;
        detail = board_copy_detail(&v->copy, &card->id);
        if (mk_peer_eq(board_reviewer_of(card, &detail), &v->call->door->key.peer) &&
            ++page.total <= REVIEWS_MAX)
            cards[page.n++] = card;
    }
    list = data_group(v, &page);
    web_set_number(list, "total", page.total);
    return list;
}

/* The oldest tasks with a question. Any member but a reader may answer. NULL: the call must wait.
 */
static json_t *data_questions(const struct door_board *v)
{
    const bool may_answer = door_page_role(v->call->door) != membership_role_Reader;
    const struct board_card *cards[QUESTIONS_MAX];
    struct board_page page = {cards};
    json_t *list;

    for (size_t i = 0; may_answer && i < v->copy.n; i++) {
        if (board_awaits_answer(&v->copy.cards[i]) && ++page.total <= QUESTIONS_MAX)
            cards[page.n++] = &v->copy.cards[i];
    }
    list = data_group(v, &page);
    web_set_number(list, "total", page.total);
    json_object_set_new(list, "may_answer", json_boolean(may_answer));
    return list;
}

static json_t *data_claims(const struct door_board *v)
{
    json_t *list = json_array();
    size_t total = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        json_t *claim;

        if (board_stage_at(card, v->copy.now_ms) != board_stage_Held ||
            ++total > DOOR_PAGE_LIST_MAX)
            continue;
        claim = door_page_mention(v, card);
        json_object_set_new(claim, "worker", data_worker(v, card));
        web_set_number(claim, "until_ms", card->until_ms);
        json_array_append_new(list, claim);
    }
    return door_page_list(list, total);
}

static bool data_only_kept_are_ready(const struct door_board *v)
{
    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        if (board_stage_at(card, v->copy.now_ms) == board_stage_Open &&
            !board_copy_withholds(&v->copy, card) && !door_task_is_kept(v, card) &&
            !door_task_is_held_back(v, card) &&
            board_copy_detail(&v->copy, &card->id).open_children == 0)
            return false;
    }
    return true;
}

/* The rows have `blocks` only if no other task is ready. */
static json_t *data_kept(const struct door_board *v)
{
    const bool stalled = data_only_kept_are_ready(v);
    json_t *list = json_array();
    size_t total = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        struct mk_peer member;
        json_t *row;

        if (!door_task_is_kept(v, card) || ++total > DOOR_PAGE_LIST_MAX)
            continue;
        member = board_copy_detail(&v->copy, &card->id).assignee.v;
        row = door_page_mention(v, card);
        json_object_set_new(row, "assignee", door_name_of(v->call->door, &member));
        web_set_number(row, "kept_until_ms", board_kept_until(card->tags));
        if (stalled)
            web_set_number(row, "blocks", door_task_count_blocked(v, card));
        json_array_append_new(list, door_mark(v->call->door, row, "assignee", &member));
    }
    return door_page_list(list, total);
}

/* --- the workspace ---------------------------------------------------------------------------- */

struct door_surface *door_page_peek(struct door_call *c, unsigned surface, bool *io_coming)
{
    struct door_surface *s = door_workspace(c->door, surface);

    return door_peek(c->door, s, io_coming) != NULL ? s : NULL;
}

json_t *door_page_files_of(const struct door_surface *artifacts, const struct mk_id *ids, size_t n)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++) {
        json_t *file = json_pack("{s:s}", "artifact", MK_HEX(&ids[i]));
        struct workspace_copy copy = {ids[i]};
        struct workspace_artifact kept;

        if (artifacts != NULL && door_artifact_kept(artifacts, &copy, &kept))
            json_object_update_new(file, json_pack("{s:o,s:I}", "name",
                                                   door_body(mk_str_bytes(kept.name)), "bytes",
                                                   (json_int_t)kept.bytes));
        json_array_append_new(list, file);
    }
    return list;
}

static json_t *data_holds(struct door_call *c, const struct door_surface *s)
{
    json_t *list = json_array();
    size_t total = 0;

    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        json_t *row;

        if (h.hold.until_ms <= door_time_ms(s) || ++total > DOOR_PAGE_LIST_MAX)
            continue;
        row = json_pack(
            "{s:s%,s:o,s:I}", "name", h.name.p, h.name.n, "by",
            door_page_worker(c->door, &h.hold.holder, web_str(door_record_worker(h.record))),
            "until_ms", (json_int_t)h.hold.until_ms);
        if (h.repository[0] != '\0')
            json_object_set_new(row, "repository", json_string(h.repository));
        json_array_append_new(list, door_mark(c->door, row, "by", &h.hold.holder));
    }
    return door_page_list(list, total);
}

/* --- hosts ------------------------------------------------------------------------------------ */

struct membership_hosts door_page_hosts(const struct door *d)
{
    const struct membership *m = door_membership(d);

    return m != NULL ? m->state.status.hosts : (struct membership_hosts){0};
}

static json_t *data_hosts(const struct door *d)
{
    const struct membership_hosts hosts = door_page_hosts(d);
    json_t *list = json_array();

    for (size_t i = 0; i < hosts.n; i++) {
        if (hosts.v[i].seated)
            json_array_append_new(list, door_body(mk_str_bytes(hosts.v[i].name)));
    }
    return list;
}

/* --- the tool --------------------------------------------------------------------------------- */

/* By name, for the members that have any. */
static json_t *data_marks(struct door *d, const json_t *names)
{
    json_t *all = json_object();
    struct mk_peer peer;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const struct mk_str name = web_str(json_array_get(names, i));
        json_t *marks = door_peer_named(d, &peer, name) ? door_member_marks(d, &peer) : NULL;

        if (json_object_size(marks) > 0)
            json_object_set(all, name.p, marks);
        json_decref(marks);
    }
    return all;
}

static json_t *data_society(const struct door_board *v)
{
    struct door *d = v->call->door;
    const struct mk_str name = d->catalog.file.config.instance_name;
    json_t *agents = door_names_all(d);
    struct mk_bond_status bond;

    mk_bond_status(v->traces->component->bond, &bond);
    return json_pack("{s:o,s:s,s:o,s:o,s:o,s:o,s:i,s:i}", "name", door_body(mk_str_bytes(name)),
                     "fingerprint", MK_HEX(&d->catalog.fingerprint), "you",
                     door_name_of(d, &d->key.peer), "agents", agents, "marks",
                     data_marks(d, agents), "hosts", data_hosts(d), "seats", (int)bond.members,
                     "linked", (int)bond.linked);
}

/* The newest changes that are not on the board, oldest first. */
static json_t *data_queue(const struct door *d)
{
    const json_t *entries = door_queue_entries(d);
    const size_t total = json_array_size(entries);
    json_t *list = json_array();

    for (size_t i = mk_sub_sat(total, PAGE_ROWS); i < total; i++)
        json_array_append_new(list, door_queue_row(json_array_get(entries, i), QUEUED_CHARACTERS));
    return door_page_list(list, total);
}

static void data_view(struct door_call *c)
{
    bool coming = false;
    const struct door_surface *holds = door_page_peek(c, WORKSPACE_HOLDS, &coming);
    const struct door_surface *mail = door_page_peek(c, WORKSPACE_MAIL, &coming);
    const struct door_surface *artifacts = door_page_peek(c, WORKSPACE_ARTIFACTS, &coming);
    struct door_board v;
    json_t *view;

    door_repository_holds(c, &coming);
    door_peek(c->door, door_board_traces(c->door), &coming);
    if (!door_board_view(&v, c) || (coming && !door_patience_ended(c)))
        return;
    view = json_object();
    if (!data_put_backlog(&v, view) ||
        json_object_set_new(view, "questions", data_questions(&v)) != 0 ||
        json_object_set_new(view, "reviews", data_reviews(&v)) != 0) {
        json_decref(view);
        return;
    }
    json_object_update_new(view,
                           json_pack("{s:o,s:I,s:b,s:o,s:o*}", "society", data_society(&v),
                                     "now_ms", (json_int_t)v.copy.now_ms, "queues",
                                     door_may_work_offline(c->door), "claims", data_claims(&v),
                                     "holds", holds != NULL ? data_holds(c, holds) : NULL));
    door_page_put_choices(&v, view);
    json_object_set_new(view, "kept", data_kept(&v));
    json_object_set_new(view, "queue", data_queue(c->door));
    json_object_set_new(view, "key_changes", door_key_changes(c->door));
    if (mail != NULL)
        door_page_put_mail(c, view, mail, artifacts);
    c->result = view;
}

const struct door_tool door_page_view = {"page_view", data_view};
