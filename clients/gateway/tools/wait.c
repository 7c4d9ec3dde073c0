/* wait.c - the tool `wait`, and what the agent holds for `overview`.
 *
 * A cursor is an index in each of three streams. Each worker has its own (cursors.h), which
 * is written in the step that answers. So of two of its calls that wait, one gets each item. A
 * source that is down keeps its index, and holds up neither the others nor the answer. */
#include "gateway/calls/approvals.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/calls/outage.h"
#include "gateway/calls/rollback.h"
#include "gateway/directory/cursors.h"
#include "gateway/directory/home.h"
#include "gateway/tools/news.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"
#include "gateway/tools/worktrees.h"
#include "membership/membership.h"

#include <inttypes.h>

#define ROWS_MAX 20u
#define PAGE_BYTES (DOOR_PAGE_BYTES / 2) /* it is full after the row that passes this */
#define COUNT_STEP 128u /* older items that a count fetches at least, if it needs any */

struct source {
    struct door_surface *surface;
    const struct mk_archive_status *status; /* NULL: its copy is not here */
    uint64_t stored, from, at;
    bool is_placed; /* its cursor is known */
};

/* --- the cursor ------------------------------------------------------------------------------- */

static json_t *wait_load(const struct door_call *c)
{
    return door_cursors_load(c->door->loop, c->door->home.path, door_worker(c));
}

/* Until the items after the cursor are here, the source counts as not reached. */
static void wait_need_items(struct door *d, struct source *s, uint64_t from, bool *io_coming)
{
    if (s->status != NULL)
        s->status = door_peek_part(d, s->surface, from, io_coming);
}

static void wait_follow(struct door *d, struct source *s, const json_t *stored, bool *io_coming)
{
    s->status = door_peek_part(d, s->surface, DOOR_HEAD, io_coming);
    if (s->status != NULL && door_cursor_needs_items(stored, s->surface))
        wait_need_items(d, s, DOOR_WHOLE, io_coming);
    if (s->status != NULL && d->copy_reading != NULL)
        door_copy_use(d, s->surface, DOOR_HEAD);
}

static bool wait_place(struct door_call *c, struct source *sources, const json_t *stored)
{
    struct mk_str after = web_get_str(c->arguments, "after");
    const bool given = after.n > 0;

    for (struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++) {
        struct mk_str part = after.p != NULL ? mk_str_cut(&after, '.') : MK_STR("");

        s->from = s->stored = s->status != NULL ? door_cursor_get(stored, s->surface) : 0;
        if (given && !mk_str_is(part, "-") && mk_str_u64(&s->from, part, INT64_MAX) != 0)
            return door_fail(c, "argument", "after: `next` of an earlier wait, or leave it out");
        if (s->status != NULL && s->from > s->status->last) /* an `after` from before a rollback */
            s->from = mk_min(s->from, s->stored);
        s->at = s->from;
        s->is_placed = s->status != NULL;
    }
    return true;
}

/* A source that was not reached is "-": the next call takes its index from the file. */
static json_t *wait_next(const struct source *sources)
{
    struct mk_buf text = {0};

    for (const struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++) {
        mk_buf_put_str(&text, s > sources ? "." : "");
        if (s->status != NULL || s->at > 0)
            mk_buf_printf(&text, "%" PRIu64, s->at);
        else
            mk_buf_put_str(&text, "-");
    }
    return web_json_string(&text);
}

/* The file neither goes back nor skips what an `after` passed over. */
static bool wait_store(struct door_call *c, const struct source *sources, json_t *stored,
                       json_t *rows)
{
    struct mk_fault fault;
    bool moved = false;

    if (c->offline && !door_may_work_offline(c->door)) /* the call fails, so it has no effect */
        return true;
    for (const struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++) {
        if (s->status != NULL && s->from <= s->stored && s->stored < s->at) {
            door_cursor_set(stored, s->surface, s->at);
            moved = true;
        }
    }
    if (moved &&
        door_cursors_save(c->door->loop, c->door->home.path, door_worker(c), stored, &fault) != 0)
        return door_fail_storage(c, fault.text);
    door_worktrees_mark_mail(c, rows);
    door_approvals_delivered(c->door, rows);
    door_queue_news_delivered(c->door, rows);
    door_key_changes_delivered(c, rows);
    if (moved)
        door_news_delivered(c, rows);
    return true;
}

/* --- news ------------------------------------------------------------------------------------- */

static json_t *wait_lapse_row(struct door_call *c, const struct door_surface *s, uint64_t index)
{
    struct workspace_lapse lapse;

    if (!door_decode(&lapse, s, &workspace_surfaces[WORKSPACE_LAPSES], index, &c->arena) ||
        !door_reservation_is_own(c, lapse.name, &lapse.hold))
        return NULL;
    return json_pack("{s:s,s:s%,s:I,s:o}", "news", "hold_lost", "name", lapse.name.p, lapse.name.n,
                     "fence", (json_int_t)lapse.hold.fence, "ref", door_ref_at(s, index));
}

static bool wait_is_full(const json_t *rows)
{
    return json_array_size(rows) >= ROWS_MAX || door_size(rows) >= PAGE_BYTES;
}

static void wait_read(struct door_call *c, struct source *s, json_t *rows,
                      bool (*is_full)(const json_t *),
                      json_t *(*row_of)(struct door_call *, const struct door_surface *, uint64_t))
{
    bool full = is_full(rows);

    if (s->status == NULL || s->status->first > s->status->last || full)
        return;
    if (s->at > 0 && s->at + 1 < s->status->first)
        json_array_append_new(
            rows, json_pack("{s:s,s:s}", "news", "missed", "surface", s->surface->name));
    for (s->at = mk_max(s->at, s->status->first - 1); s->at < s->status->last && !full;) {
        json_t *row = row_of(c, s->surface, ++s->at);

        if (row != NULL) {
            json_array_append_new(rows, row);
            full = is_full(rows);
        }
    }
}

static enum door_old_mail wait_read_mail(struct door_call *c, struct source *s, json_t *rows,
                                         uint64_t wait_ms)
{
    const enum door_old_mail old =
        s->status != NULL ? door_old_mail(c, s->surface, &s->at, rows, wait_is_full, wait_ms)
                          : DOOR_OLD_MAIL_DONE;

    if (old == DOOR_OLD_MAIL_DONE)
        wait_read(c, s, rows, wait_is_full, door_mail_row);
    return old;
}

/* False: the board has not answered yet. */
static bool wait_read_board(struct door_call *c, struct source *s, json_t *rows)
{
    json_t *news = json_array();
    struct door_board board;
    uint64_t at = s->at;
    bool told = s->status == NULL || wait_is_full(rows) ||
                (door_board_peek(&board, c) &&
                 door_board_news(&board, news, &at, ROWS_MAX - json_array_size(rows)));

    if (told) {
        json_array_extend(rows, news);
        s->at = at;
    }
    json_decref(news);
    return told;
}

/* Silence is news only if the sources are known to be current. */
static bool wait_has_ended(struct door_call *c, const struct source *sources, uint64_t wait_ms)
{
    if (c->offline || door_before(c, wait_ms))
        return c->offline;
    for (const struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++) {
        const bool is_board = s == &sources[DOOR_NEWS_BOARD];
        const uint64_t from = is_board || !s->is_placed ? DOOR_HEAD : s->from + 1;

        if (s->surface != NULL && !(door_need_current_part(c, s->surface, from) && s->is_placed))
            return false;
    }
    return true;
}

static void wait_answer(struct door_call *c, struct source *sources, json_t *stored, bool coming)
{
    const uint64_t wait_ms = 1000 * web_get_number(c->arguments, "wait_s");
    const struct membership *m = door_membership(c->door);
    char notice[MK_FAULT_MAX];
    json_t *rows = json_array();
    enum door_old_mail old;

    c->limit_ms = mk_max(c->limit_ms, wait_ms);
    door_key_changes_news(c, rows, ROWS_MAX);
    door_approvals_news(c, rows, ROWS_MAX - json_array_size(rows));
    door_queue_news(c, rows, ROWS_MAX - json_array_size(rows));
    for (unsigned i = 0; i < DOOR_NEWS_BOARD; i++)
        wait_need_items(c->door, &sources[i], sources[i].from + 1, &coming);
    wait_read(c, &sources[DOOR_NEWS_LAPSES], rows, wait_is_full, wait_lapse_row);
    old = wait_read_mail(c, &sources[DOOR_NEWS_MAIL], rows, wait_ms);
    coming |= !wait_read_board(c, &sources[DOOR_NEWS_BOARD], rows);
    if (c->result == NULL && old != DOOR_OLD_MAIL_FETCHING && !door_tasks_cited_are_coming(c) &&
        (!coming || door_patience_ended(c)) &&
        (json_array_size(rows) > 0 ||
         (wait_has_ended(c, sources, wait_ms) &&
          !(coming && !c->offline && door_downloading(c->door) > 0))) &&
        wait_store(c, sources, stored, rows))
        c->result = json_pack("{s:O,s:o,s:b,s:s*}", "items", rows, "next", wait_next(sources),
                              "more", wait_is_full(rows) || old != DOOR_OLD_MAIL_DONE, "warning",
                              m != NULL ? membership_notice(m, notice) : NULL);
    if (c->offline && coming && web_has(c->result, "items"))
        json_object_set_new(c->result, "incomplete", json_true());
    json_decref(rows);
}

static bool wait_is_offered(const struct door *d)
{
    return d->home.component != NULL &&
           (door_workspace(d, WORKSPACE_MAIL) != NULL || door_board_traces(d) != NULL);
}

static void wait_step(struct door_call *c)
{
    struct door *d = c->door;
    struct source sources[DOOR_NEWS_SOURCES] = {0};
    bool coming = !door_need_names(c);
    json_t *stored;

    if (!wait_is_offered(d)) {
        door_fail(c, "not_found", "wait: it needs a HOME, and a board or a workspace");
        return;
    }
    for (struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++) {
        s->surface = door_news_source(d, (unsigned)(s - sources));
        if (s->surface != NULL && !door_rollback_check(c, s->surface->component))
            return;
    }
    stored = wait_load(c);
    for (struct source *s = sources; s < sources + DOOR_NEWS_SOURCES; s++)
        wait_follow(d, s, stored, &coming);
    if (wait_place(c, sources, stored))
        wait_answer(c, sources, stored, coming);
    json_decref(stored);
}

const struct door_tool door_wait = {"wait", wait_step, .offered = wait_is_offered};

/* --- looking without delivering --------------------------------------------------------------- */

struct door_surface *door_news_source(const struct door *d, unsigned source)
{
    if (source == DOOR_NEWS_BOARD)
        return door_board_traces(d);
    return door_workspace(d, source == DOOR_NEWS_MAIL ? WORKSPACE_MAIL : WORKSPACE_LAPSES);
}

static bool wait_has_counted_enough(const json_t *rows)
{
    return json_array_size(rows) >= DOOR_NEWS_MAX;
}

static bool wait_peek_board(struct door_call *c, struct source *s, json_t *rows, bool with_ready)
{
    struct door_board board;

    if (!door_board_peek(&board, c))
        return false;
    board.skips_ready = !with_ready;
    return door_board_news(&board, rows, &s->at, DOOR_NEWS_MAX);
}

/* Counting stops at DOOR_NEWS_MAX, so older items are fetched only while the newer ones are fewer.
 */
static void wait_peek_items(struct door_call *c, struct source *s, json_t *io_rows,
                            enum door_news_kind kind, bool *io_coming)
{
    const bool is_mail = s->surface == door_news_source(c->door, DOOR_NEWS_MAIL);
    const uint64_t from = s->at + 1, first = s->status->first;
    struct source held = {s->surface, s->status, .at = first - 1};
    json_t *rows = json_array();

    if (door_has_part(s->surface, from)) {
        wait_read(c, s, io_rows, wait_has_counted_enough, is_mail ? door_mail_row : wait_lapse_row);
    } else if (kind != DOOR_NEWS_COUNT) {
        wait_need_items(c->door, s, from, io_coming);
    } else {
        wait_read(c, &held, rows, wait_has_counted_enough,
                  is_mail ? door_mail_row : wait_lapse_row);
        if (wait_has_counted_enough(rows))
            json_array_extend(io_rows, rows);
        else
            wait_need_items(c->door, s, mk_max(from, mk_sub_sat(first, COUNT_STEP)), io_coming);
    }
    json_decref(rows);
}

bool door_news_peek(struct door_call *c, json_t *io_rows, struct door_news_position *io,
                    enum door_news_kind kind)
{
    json_t *stored = wait_load(c);
    bool coming = false;

    for (unsigned i = 0; i < DOOR_NEWS_SOURCES; i++) {
        struct source s = {door_news_source(c->door, i)};

        wait_follow(c->door, &s, stored, &coming);
        if (s.status == NULL)
            continue;
        s.at = mk_max(io->at[i], door_cursor_get(stored, s.surface));
        if (i != DOOR_NEWS_BOARD)
            wait_peek_items(c, &s, io_rows, kind, &coming);
        else if (kind == DOOR_NEWS_COUNT)
            coming |= !door_board_news_to_count(c, io_rows, s.at, DOOR_NEWS_MAX);
        else
            coming |= !wait_peek_board(c, &s, io_rows, kind == DOOR_NEWS_WITH_READY);
        io->at[i] = s.at;
    }
    json_decref(stored);
    return !coming;
}

/* --- overview --------------------------------------------------------------------------------- */

/* A list that is missing is not known; an empty one is. */
bool door_put_held(struct door_call *c, json_t *you)
{
    struct door *d = c->door;
    struct door_surface *holds = door_workspace(d, WORKSPACE_HOLDS);
    json_t *may = json_object_get(you, "may");
    struct door_board board;
    bool coming = false;

    if (web_has(may, "hold"))
        door_repository_holds(c, &coming);
    if (web_has(may, "hold") && door_peek(d, holds, &coming) != NULL) {
        json_object_set_new(you, "holds", door_holds_of(c, holds));
        door_worktrees_put_holds(c, you, holds);
    }
    if (web_has(may, "take_task") &&
        (c->offline || door_peek_part(d, door_board_traces(d), DOOR_HEAD, &coming) != NULL)) {
        if (door_board_peek(&board, c)) {
            json_object_set_new(you, "tasks", door_tasks_held(&board));
            door_worktrees_put_tasks(&board, you);
        } else {
            coming = true;
        }
    }
    if (web_has(may, "attach"))
        json_object_set_new(you, "attach_from", door_outbox_folders(d));
    return !coming || door_patience_ended(c);
}
