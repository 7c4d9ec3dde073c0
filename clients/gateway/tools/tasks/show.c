/* show.c - how tasks are shown: rows, and the tool `tasks` (tasks.h). */
#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/tasks/context.h"
#include "gateway/tools/tasks/pages.h"
#include "gateway/tools/tasks/source_fields.h"
#include "gateway/tools/tasks/withheld.h"
#include "gateway/tools/workspace.h"

#define PAGE_ROWS 25u
#define SEARCH_ROWS 10u
#define PROGRAM_SEARCH_ROWS 100u /* a program reads all pages, and each repeats the search */
#define ROW_REASON 80u           /* characters */

/* --- rows ------------------------------------------------------------------------------------- */

json_t *door_task_name(const struct board_card *card)
{
    return json_string(board_name(&card->id, card->name_bytes).text);
}

/* The owner's page lists withheld tasks among the blocked ones, with their reasons. */
const char *door_task_state(const struct door_board *v, const struct board_card *card)
{
    const enum board_stage_tag stage = door_task_stage(v, card);

    return stage != board_stage_at(card, v->copy.now_ms) && v->call->tool != &door_page_view &&
                   v->call->tool != &door_page_task
               ? BOARD_WITHHELD
               : board_stage_names[stage];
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

json_t *door_task_name_of(const struct door_board *v, const struct mk_id *task)
{
    return json_string(board_copy_name(&v->copy, task).text);
}

json_t *door_task_member(const struct door_board *v, const struct mk_opt_peer *peer)
{
    return peer->some ? door_name_of(v->call->door, &peer->v) : NULL;
}

json_t *door_task_date(uint64_t ms)
{
    char text[MK_DATE_TEXT];

    return ms > 0 ? json_string(mk_date_text(ms / COA_SECOND_MS, text)) : NULL;
}

static json_t *show_if_any(const struct door_board *v, struct mk_str text)
{
    return text.n > 0 ? door_task_words(v, mk_str_bytes(text)) : NULL;
}

json_t *door_task_source(const struct door_board *v, const struct board_opt_source *source)
{
    const struct board_source *s = &source->v;

    if (!source->some)
        return NULL;
    return json_pack("{s:o}", "untrusted",
                     json_pack("{s:o*,s:o*,s:o*,s:o*,s:o*,s:o*}", "id", show_if_any(v, s->id),
                               "author", show_if_any(v, s->author), "assignee",
                               show_if_any(v, s->assignee), "status", show_if_any(v, s->status),
                               "created", door_task_date(s->created_ms), "closed",
                               door_task_date(s->closed_ms)));
}

struct mk_str door_task_label(const struct door_board *v)
{
    return mk_str_of(door_worker(v->call));
}

bool door_task_label_is_own(const struct door_board *v, const struct board_card *card,
                            const struct board_opt_label *claim)
{
    return !claim->some || door_is_own_worker(v->call, door_moves_claimant(v->call->door, &card->id,
                                                                           card->fence, claim->v));
}

bool door_task_is_mine(const struct door_board *v, const struct board_card *card)
{
    struct board_detail detail;

    if (!board_is_worker(card, &v->call->door->key.peer))
        return false;
    detail = board_copy_detail(&v->copy, &card->id);
    return door_task_label_is_own(v, card, &detail.worker);
}

struct mk_str door_task_label_for(const struct door_board *v, const struct board_card *card)
{
    const struct board_opt_label claim = board_copy_detail(&v->copy, &card->id).worker;

    return claim.some && card->stage.tag == board_stage_Held && door_task_is_mine(v, card)
               ? claim.v
               : door_task_label(v);
}

/* The names of those of `after` whose bits are set; NULL if there is none. */
static json_t *show_after(const struct door_board *v, const struct board_card *card, unsigned bits)
{
    json_t *names = bits != 0 ? json_array() : NULL;

    for (size_t i = 0; i < card->after.n; i++)
        if ((bits & 1u << i) != 0)
            json_array_append_new(names, door_task_name_of(v, &card->after.v[i]));
    return names;
}

json_t *door_task_tags(const struct door_board *v, struct board_tags tags)
{
    json_t *shown = tags.n > 0 ? json_array() : NULL;

    board_name_worker(&tags, MK_STR(""), &v->call->arena); /* `assignee_label` shows that tag */
    for (size_t i = 0; i < tags.n; i++)
        json_array_append_new(shown, door_task_words(v, mk_str_bytes(tags.v[i])));
    return shown;
}

json_t *door_task_excerpt(const struct door_board *v, const struct board_card *card,
                          struct mk_bytes words, size_t most)
{
    json_t *exact = words.n > 0 ? door_body(words) : NULL, *shown;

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

bool door_task_was_returned(const struct board_card *card)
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
    json_t *row;

    if (last == NULL || last->cause.tag == board_cause_Redo) /* which `redo` shows */
        return NULL;
    row = json_pack("{s:s,s:o,s:o*}", "cause", door_task_causes[last->cause.tag], "by",
                    door_name_of(v->call->door, &last->by), "untrusted",
                    door_task_excerpt(v, card, mk_str_bytes(last->reason), most));
    return door_mark(v->call->door, row, "by", &last->by);
}

/* What keeps a task that was tried from looking like a new one. */
static void show_put_setback(const struct door_board *v, json_t *row, const struct board_card *card)
{
    const bool lapsed = show_has_lapsed(v, card), failed = card->stage.tag == board_stage_Failed;

    if (!lapsed && !failed &&
        !(door_task_was_returned(card) && card->stage.tag <= board_stage_Held))
        return;
    json_object_set_new(row, "last", show_last(v, card, ROW_REASON));
    if (!failed)
        web_set_number(row, "attempts_left",
                       mk_sub_sat(v->terms->attempts, (uint64_t)card->lapsed + lapsed));
}

static json_t *show_priority(const struct board_detail *d)
{
    return d->priority != BOARD_PRIORITY_DEFAULT ? json_integer(d->priority) : NULL;
}

static void show_put_fields(const struct door_board *v, json_t *io, const struct board_detail *d)
{
    json_object_update_new(io,
                           json_pack("{s:o*,s:o*,s:o*,s:o*,s:o*,s:o*}", "by_owner",
                                     mk_str_is(d->author, BOARD_OWNER_LABEL) ? json_true() : NULL,
                                     "priority", show_priority(d), "parent",
                                     d->parent.some ? door_task_name_of(v, &d->parent.v) : NULL,
                                     "assignee", door_task_member(v, &d->assignee), "reviewer",
                                     door_task_member(v, &d->reviewer), "open_children",
                                     d->open_children > 0 ? json_integer(d->open_children) : NULL));
    door_mark_optional(v->call->door, io, "assignee", &d->assignee);
    door_mark_optional(v->call->door, io, "reviewer", &d->reviewer);
}

/* A search shows less of each task, since most of its hits are not the one that was sought. */
static json_t *show_hit(const struct door_board *v, const struct board_card *card)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    json_t *row = json_pack("{s:o,s:s,s:o*,s:{s:o}}", "task", door_task_name(card), "state",
                            door_task_state(v, card), "priority", show_priority(&detail),
                            "untrusted", "title", door_task_words(v, mk_str_bytes(card->title)));

    door_archived_mark(v, row, card);
    return row;
}

json_t *door_task_row(const struct door_board *v, const struct board_card *card)
{
    struct door *d = v->call->door;
    const enum board_stage_tag stage = board_stage_at(card, v->copy.now_ms);
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    const bool worked = card->worker.some && stage != board_stage_Open;
    json_t *row =
        json_pack("{s:o,s:s,s:o,s:o*,s:o*,s:o*}", "task", door_task_name(card), "state",
                  door_task_state(v, card), "by", door_name_of(d, &card->author), "worker",
                  worked ? door_name_of(d, &card->worker.v) : NULL, "waits_for",
                  show_after(v, card, card->waiting), "stuck", show_after(v, card, card->stuck));

    door_withheld_mark(v, row, card);
    door_mark(d, row, "by", &card->author);
    door_mark_optional(d, row, "worker", &card->worker);
    if (stage == board_stage_Held || stage == board_stage_Submitted)
        json_object_set_new(
            row, "minutes_left",
            door_time_left(mk_sub_sat(card->until_ms, v->copy.now_ms), COA_MINUTE_MS));
    if (worked && detail.worker.some && board_label_is_valid(detail.worker.v))
        json_object_set_new(
            row, "worker_label",
            show_if_any(v, door_moves_claimant(d, &card->id, card->fence, detail.worker.v)));
    if (door_task_is_held_back(v, card))
        json_object_set_new(row, "held_back", json_true());
    show_put_fields(v, row, &detail);
    if (detail.assignee.some)
        json_object_set_new(row, "assignee_label", door_task_awaited_worker(card->tags));
    show_put_setback(v, row, card);
    door_archived_mark(v, row, card);
    json_object_set_new(row, "untrusted",
                        json_pack("{s:o,s:o*}", "title",
                                  door_task_words(v, mk_str_bytes(card->title)), "tags",
                                  door_task_tags(v, card->tags)));
    return row;
}

json_t *door_tasks_held(const struct door_board *v)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        if (door_task_is_mine(v, card) && card->stage.tag != board_stage_Done)
            json_array_append_new(rows, door_task_row(v, card));
    }
    return rows;
}

static bool show_shares_label(const void *arg, const struct board_card *card, struct mk_str label)
{
    const struct door_call *c = arg;

    return door_is_own_worker(c, door_moves_claimant(c->door, &card->id, card->fence, label));
}

/* --- one task --------------------------------------------------------------------------------- */

static json_t *show_attachments(struct board_attachments attachments)
{
    return door_attachments_shown((struct mk_ids){attachments.v, attachments.n});
}

static json_t *show_ref(const struct door_board *v, const struct board_card *card)
{
    const unsigned pending = v->pending;
    json_t *ref = door_board_trace_ref(v, card->posted);

    return ref != NULL || v->pending > pending ? ref : door_board_trace_ref(v, card->claimed);
}

static void show_put_versions(const struct door_board *v, json_t *io, const struct board_card *card)
{
    const struct board_detail d = board_copy_detail(&v->copy, &card->id);

    if (d.version == 0)
        return;
    show_put_fields(v, io, &d);
    if (d.children > 0)
        web_set_number(io, "children", d.children);
    json_object_update_new(io, json_pack("{s:I,s:o*,s:o*,s:o*}", "version", (json_int_t)d.version,
                                         "created", door_task_date(d.created_ms), "updated",
                                         door_task_date(d.updated_ms), "source",
                                         door_task_source(v, &d.source)));
    json_object_update_new(json_object_get(json_object_get(io, "source"), "untrusted"),
                           door_task_source_fields(v, &d));
    if (!card->result.some || d.worked_version == 0)
        return;
    web_set_number(io, "result_version", d.worked_version);
    if (d.text_version > d.worked_version)
        json_object_set_new(io, "result_outdated", json_true());
}

json_t *door_task_details(const struct door_board *v, const struct board_card *card, json_t *ref)
{
    json_t *after = card->after.n > 0 ? json_array() : NULL, *details;

    for (size_t i = 0; i < card->after.n; i++)
        json_array_append_new(after, json_string(door_task_exact_name(v, &card->after.v[i]).text));
    details = json_pack(
        "{s:o*,s:o*,s:o*,s:o*,s:o*,s:o*}", "ref",
        ref != NULL ? json_incref(ref) : show_ref(v, card), "after", after, "attachments",
        show_attachments(card->attachments), "review", card->review ? json_true() : NULL, "redo",
        card->redo.n > 0 ? json_pack("{s:o}", "untrusted",
                                     door_task_excerpt(v, card, mk_str_bytes(card->redo), SIZE_MAX))
                         : NULL,
        "last", show_last(v, card, SIZE_MAX));
    show_put_versions(v, details, card);
    door_aside_describe(v, details, card);
    if (v->pending == 0)
        return details;
    json_decref(details);
    return NULL;
}

/* What the first page of a task has besides its texts; given. NULL: the call has failed or waits.
 */
static json_t *show_header(struct door_board *v, const struct board_card *card,
                           struct door_task_texts texts)
{
    json_t *result = card->result.some ? door_board_trace_ref(v, card->result.v.seq) : NULL;
    json_t *task, *words, *details = door_task_details(v, card, NULL);

    if (details == NULL || !door_task_put_context(v, details, card)) {
        json_decref(details);
        json_decref(result);
        return NULL;
    }
    task = door_task_row(v, card);
    words = json_incref(json_object_get(task, "untrusted"));
    json_object_del(task, "untrusted");
    json_object_update_new(task, details);
    json_object_set_new(task, "id", web_json_hex(MK_ID_BYTES(&card->id)));
    if (card->result.some)
        json_object_update_new(task,
                               json_pack("{s:o*,s:o*}", "result", result, "result_attachments",
                                         show_attachments(card->result.v.attachments)));
    if (texts.body.some)
        json_object_del(words, "title");
    if (!texts.body.some || texts.result.some != card->result.some)
        json_object_set_new(task, "note",
                            json_sprintf("The board did not supply its %s, which it keeps only "
                                         "until newer ones displace it.",
                                         texts.body.some ? "result" : "text"));
    json_object_set_new(task, "untrusted", words);
    if (v->pending == 0)
        return task;
    json_decref(task);
    return NULL;
}

/* --- the tool `tasks` ------------------------------------------------------------------------- */

static void show_one(struct door_board *v, const struct board_card *card)
{
    const struct mk_str after = web_get_str(v->call->arguments, "after");
    struct door_task_texts texts;
    json_t *page = door_task_texts(v, &texts, card) ? door_task_page(v, card, &texts, after) : NULL;
    json_t *task;

    if (page == NULL)
        return;
    task = door_task_is_cursor(after) ? json_pack("{s:o}", "task", door_task_name(card))
                                      : show_header(v, card, texts);
    if (json_object_update_recursive(task, page) == 0)
        v->call->result = task;
    json_decref(page);
}

static bool show_read_bounds(const struct door_board *v, struct board_filter *io)
{
    struct door_call *c = v->call;
    const struct mk_str since = mk_str_trim(web_get_str(c->arguments, "since"));

    if (web_has(c->arguments, "priority"))
        io->priority_below = (unsigned)web_get_number(c->arguments, "priority") + 1;
    if (since.n > 0 && !board_parse_day(&io->since_ms, since))
        return door_fail(c, "argument", "since: a valid date as YYYY-MM-DD");
    return true;
}

/* The filter borrows from the call. */
static bool show_read_filter(struct door_board *v, struct board_filter *ret)
{
    struct door_call *c = v->call;
    const struct mk_str state = web_get_str(c->arguments, "state");
    const struct mk_str query = mk_str_trim(web_get_str(c->arguments, "query"));
    struct mk_opt_peer *assignee = mk_arena_take(&c->arena, sizeof *assignee);
    struct mk_opt_id *parent = mk_arena_take(&c->arena, sizeof *parent);

    if (!door_board_task_argument(v, parent, "parent") ||
        !door_board_member_argument(v, assignee, "assignee"))
        return false;
    *ret = (struct board_filter){.tag = web_get_str(c->arguments, "tag"),
                                 .after = web_get_str(c->arguments, "after"),
                                 .limit = query.n == 0 ? PAGE_ROWS
                                          : c->raw     ? PROGRAM_SEARCH_ROWS
                                                       : SEARCH_ROWS,
                                 .parent = parent->some ? &parent->v : NULL,
                                 .assignee = assignee->some ? &assignee->v : NULL,
                                 .label = door_worker(c),
                                 .query = query,
                                 .shares_label = show_shares_label,
                                 .shares_arg = c,
                                 .whole_archive =
                                     json_is_true(json_object_get(c->arguments, "archive"))};
    board_filter_by_word(
        ret, state.n > 0 ? state : mk_str_of(query.n > 0 || parent->some ? "all" : "open"),
        &c->door->key.peer);
    ret->omits_withheld = mk_str_is(state, board_stage_names[board_stage_Blocked]);
    door_aside_filter_worker(c, ret);
    return show_read_bounds(v, ret);
}

/* The day on which a task was posted, here or in its source; given. NULL: it is unknown, or today.
 */
static json_t *show_day(const struct door_board *v, const struct board_detail *d)
{
    const uint64_t ms =
        d->source.some && d->source.v.created_ms > 0 ? d->source.v.created_ms : d->created_ms;
    char text[MK_DATE_TEXT];

    return ms > 0 && ms / COA_DAY_MS != v->copy.now_ms / COA_DAY_MS
               ? json_sprintf("%.10s", mk_date_text(ms / COA_SECOND_MS, text))
               : NULL;
}

/* Given. NULL: the call waits for titles, which is not worth more than half its time. */
static json_t *show_rows(struct door_board *v, const struct board_page *page, bool as_hits)
{
    json_t *rows = json_array();
    bool has_titles = true;

    for (size_t i = 0; i < page->n; i++) {
        const struct board_card *card = page->cards[i];
        const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
        json_t *row = as_hits ? show_hit(v, card) : door_task_row(v, card);
        struct mk_str title;

        has_titles &= door_task_long_title(v, &title, card);
        json_object_update_new(
            json_object_get(row, "untrusted"),
            json_pack("{s:o,s:o*}", "title", door_task_words(v, mk_str_bytes(title)), "source_id",
                      detail.source.some ? show_if_any(v, detail.source.v.id) : NULL));
        if (!as_hits)
            json_object_set_new(row, "date", show_day(v, &detail));
        json_array_append_new(rows, row);
    }
    if (v->call->result == NULL && (has_titles || !door_before(v->call, v->call->timeout_ms / 2)))
        return rows;
    json_decref(rows);
    return NULL;
}

static void show_list(struct door_board *v)
{
    struct door_call *c = v->call;
    struct board_filter f;
    struct board_page page;
    json_t *counts, *rows;

    if (!show_read_filter(v, &f) || !door_board_list(v, &page, &f))
        return;
    rows = show_rows(v, &page, f.query.n > 0 && !c->raw);
    if (rows == NULL)
        return;
    counts = json_object();
    page.counts[board_stage_Blocked] -= page.withheld;
    for (unsigned i = 0; i < BOARD_STAGES; i++)
        if (page.counts[i] > 0 && (i != board_stage_Done || page.counts_done))
            web_set_number(counts, board_stage_names[i], page.counts[i]);
    if (page.withheld > 0)
        web_set_number(counts, BOARD_WITHHELD, page.withheld);
    c->result =
        json_pack("{s:o,s:I,s:o,s:s*,s:b}", "counts", counts, "total", (json_int_t)page.total,
                  "items", rows, "next", page.next, "more", page.next != NULL);
    door_page_put_omissions(c->result, &page);
}

static void show_tasks(struct door_call *c)
{
    json_t *name = json_object_get(c->arguments, "task");
    const struct board_card *card;
    struct door_board v;

    if (name == NULL ? !door_board_view(&v, c) : !door_board_light_view(&v, c))
        return;
    if (name == NULL)
        show_list(&v);
    else if (door_board_find(&v, &card, "task", name))
        show_one(&v, card);
}

static bool show_offered(const struct door *d)
{
    return d->home.component != NULL && door_board_traces(d) != NULL;
}

const struct door_tool door_tasks = {"tasks", show_tasks, .offered = show_offered};
