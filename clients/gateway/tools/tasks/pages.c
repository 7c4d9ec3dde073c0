/* pages.c - see pages.h. */
#include "gateway/tools/tasks/pages.h"

#include <mosaik/crypto.h>

#include <inttypes.h>
#include <string.h>

/* Bytes of JSON. */
#define PAGE_ROOM 10000u
#define FIRST_TEXT_ROOM 4000u
#define FIRST_LIST_ROOM 3000u /* at least, however long the texts are */
#define PIECE_MIN 400u

#define PENDING_MAX 64u /* look-ups for one page, before it is known how many entries fit */

#define CURSOR_MARK "p"

/* The numbers of a cursor. Each list has two: how many entries are left, and an offset in the last.
 */
enum { AT_CHECK, AT_TEXT, AT_RESULT, AT_LISTS, AT_COUNT = AT_LISTS + 2 * DOOR_TASK_LISTS };

struct pager {
    const struct door_board *view;
    const struct board_card *card;
    json_t *page;
    uint64_t at[AT_COUNT];
    size_t room;
    bool is_first, more;
};

bool door_task_is_cursor(struct mk_str after)
{
    return mk_str_starts(after, CURSOR_MARK);
}

/* A cut splits no character, and no "\u{", which would read as an escape once it is joined. */
static size_t pages_cut(struct mk_bytes text, size_t n)
{
    if (n >= text.n)
        return text.n;
    for (unsigned i = 0; i < 3 && (text.p[n] & 0xc0) == 0x80; i++)
        n--;
    if (text.p[n - 1] == '\\' || text.p[n - 1] == '\r')
        return n - 1;
    return text.p[n - 2] == '\\' ? n - 2 : n;
}

/* As much from *io_offset on as fits the room. */
static json_t *pages_piece(const struct pager *p, struct mk_bytes text, uint64_t *io_offset,
                           size_t room)
{
    const size_t from = mk_min(*io_offset, text.n);
    const struct mk_bytes rest = from > 0 ? MK_BYTES(text.p + from, text.n - from) : text;

    room = mk_max(room, PIECE_MIN);
    for (size_t n = pages_cut(rest, room);; n = pages_cut(rest, n - n / 8)) {
        json_t *piece = door_task_words(p->view, MK_BYTES(rest.p, n));

        if (door_size(piece) <= room) {
            *io_offset = from + n;
            return piece;
        }
        json_decref(piece);
    }
}

/* Only a long text is divided, and a program gets even that whole. */
static void pages_put_text(struct pager *p, json_t *io, const char *key, struct mk_opt_blob text,
                           uint64_t *io_offset)
{
    const bool whole = p->view->call->raw || text.v.n <= BOARD_BODY_MAX;

    if (text.some && (p->is_first || (*io_offset < text.v.n && !p->more))) {
        json_t *piece = pages_piece(p, text.v, io_offset,
                                    whole         ? SIZE_MAX
                                    : p->is_first ? FIRST_TEXT_ROOM
                                                  : p->room);

        p->room = mk_sub_sat(p->room, door_size(piece));
        json_object_set_new(io, key, piece);
    }
    p->more |= *io_offset < text.v.n;
}

/* An entry is split only if it is the newest, or needs more than a page. False: it is not complete.
 */
static bool pages_put_entry(struct pager *p, json_t *io_rows, const struct door_task_entry *e,
                            uint64_t *io_offset)
{
    const bool may_split = json_array_size(io_rows) == 0 && (p->is_first || p->room == PAGE_ROOM);
    uint64_t offset = *io_offset;

    if (offset > 0)
        json_object_set_new(e->row, "continued", json_true());
    if (e->text.n > 0)
        json_object_set_new(
            e->holder, e->key,
            pages_piece(p, e->text, &offset, mk_sub_sat(p->room, door_size(e->row))));
    if (!may_split && (offset < e->text.n || door_size(e->row) > p->room))
        return false;
    if (offset < e->text.n)
        json_object_set_new(e->row, "cut", json_true());
    json_array_insert(io_rows, 0, e->row);
    p->room = mk_sub_sat(p->room, door_size(e->row));
    *io_offset = offset < e->text.n ? offset : 0;
    return *io_offset == 0;
}

static void pages_put_list(struct pager *p, const struct door_task_list *list, uint64_t *io_end,
                           uint64_t *io_offset)
{
    json_t *rows = json_array();

    if (p->is_first)
        p->room = mk_max(p->room, FIRST_LIST_ROOM);
    *io_end = p->is_first ? list->end : mk_min(*io_end, list->end);
    for (bool fits = true; fits && *io_end > list->first; *io_end -= fits) {
        const struct door_task_entry e = list->entry(p->view, p->card, *io_end - 1);

        fits = e.row == NULL || pages_put_entry(p, rows, &e, io_offset);
        json_decref(e.row);
        if (p->view->pending > PENDING_MAX && !p->view->call->raw)
            break;
    }
    p->more |= *io_end > list->first || (list->has_older && !p->view->call->raw);
    if (json_array_size(rows) > 0)
        json_object_set(p->page, list->name, rows);
    json_decref(rows);
}

/* Offsets are valid only for the texts that they were made for. */
static bool pages_seek(struct pager *p, const struct door_task_texts *texts, struct mk_str after)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(&p->card->id), texts->body.v, texts->result.v};
    const struct mk_id hash = mk_tagged("task-pages", parts, MK_COUNT(parts));
    const uint64_t check = mk_read_u32le(&(struct mk_reader){hash.b, sizeof hash.b});
    struct door_call *c = p->view->call;

    p->at[AT_CHECK] = check;
    p->is_first = !mk_str_skip(&after, CURSOR_MARK);
    for (size_t i = 0; !p->is_first && i < AT_COUNT; i++)
        if (after.n == 0 || mk_str_u64(&p->at[i], mk_str_cut(&after, '.'), INT64_MAX) != 0)
            return door_fail(c, "argument", "after: `next` of the last answer");
    return p->at[AT_CHECK] == check ||
           door_fail(c, "stale",
                     "after: the task's text or result has changed; read it again without `after`");
}

static void pages_put_next(const struct pager *p)
{
    struct mk_buf next = {0};

    for (size_t i = 0; i < AT_COUNT; i++)
        mk_buf_printf(&next, "%s%" PRIu64, i > 0 ? "." : CURSOR_MARK, p->at[i]);
    json_object_update_new(
        p->page, json_pack("{s:b,s:o,s:s}", "more", true, "next", web_json_string(&next), "note",
                           "This is only a part. For the rest, call coalition_tasks with this task "
                           "and `after` set to `next`."));
}

json_t *door_task_page(const struct door_board *v, const struct board_card *card,
                       const struct door_task_texts *texts, struct mk_str after)
{
    struct pager p = {v, card, .room = v->call->raw ? SIZE_MAX : PAGE_ROOM};
    struct door_task_list lists[DOOR_TASK_LISTS];
    json_t *words;

    if (!door_task_lists(v, lists, card, !door_task_is_cursor(after)) ||
        !pages_seek(&p, texts, after))
        return NULL;
    p.page = json_object();
    words = json_object();
    pages_put_text(&p, words, "text", texts->body, &p.at[AT_TEXT]);
    pages_put_text(&p, words, "result", texts->result, &p.at[AT_RESULT]);
    for (size_t i = 0; i < DOOR_TASK_LISTS; i++)
        pages_put_list(&p, &lists[i], &p.at[AT_LISTS + 2 * i], &p.at[AT_LISTS + 2 * i + 1]);
    if (p.more)
        pages_put_next(&p);
    else if (!p.is_first)
        json_object_set_new(p.page, "more", json_false());
    json_object_set_new(p.page, "untrusted", words);
    if (v->pending == 0)
        return p.page;
    json_decref(p.page);
    return NULL;
}
