/* browse.c - see browse.h. Each map is fetched when it is first needed, as far as a member says
 * that it has come. At revision 0 the cards are made from `tasks`, and have no titles. */
#include "board/browse.h"

#include "board/fetch.h"
#include "kit/field_options.h"
#include "typed.h"

#include <mosaik/clock.h>
#include <mosaik/display.h>
#include <mosaik/map.h>
#include <mosaik/text.h>
#include <mosaik/watch.h>

#define PAUSE_MS 5u
#define ROWS_DEFAULT 100u

MK_SEQ_DECLARE(board_names, mk_text)
MK_SEQ_DEFINE(board_names, mk_text, BOARD_AFTER_MAX, 0)
#define ROW_TABLE(F, S)                  \
    F(S, mk_text, task)                  \
    F(S, mk_id, id)                      \
    F(S, mk_text, state)                 \
    F(S, mk_peer, author)                \
    F(S, mk_opt_peer, worker)            \
    F(S, mk_u32, fence)                  \
    F(S, board_title, title)             \
    F(S, board_tags, tags)               \
    F(S, board_names, after)             \
    F(S, board_names, stuck)             \
    F(S, board_attachments, attachments) \
    F(S, board_attachments, result_attachments)
MK_STRUCT_DECLARE(board_row, ROW_TABLE)
MK_STRUCT_DEFINE(board_row, "BoardRow", ROW_TABLE)
MK_SEQ_DECLARE(board_rows, board_row)
MK_SEQ_DEFINE(board_rows, board_row, UINT16_MAX, 0)
MK_OPTION_DECLARE(board_next_page, mk_text)
MK_OPTION_DEFINE(board_next_page, mk_text)
#define LIST_TABLE(F, S)    \
    F(S, mk_u32, total)     \
    F(S, board_rows, tasks) \
    F(S, board_next_page, next)
MK_STRUCT_DECLARE(board_list, LIST_TABLE)
MK_STRUCT_DEFINE(board_list, "BoardList", LIST_TABLE)

struct browser {
    struct coa_tool *tool;
    struct mk_bond *bond;
    uint16_t revision;
    uint64_t heads[BOARD_SURFACES_V5];
    struct mk_map *maps[BOARD_SURFACES_V5];
    struct board_copy copy;
    struct mk_fault fault;
    bool has_archive_heads;
    struct board_fetcher archive;
};

/* They are asked after the board's maps were read, so a task that has left those is found. */
static int browse_ask_archive_heads(struct browser *b)
{
    struct board_heads_v5 heads = {0};
    const struct board_query q = {board_query_HeadsV5};
    const struct typed_call call = {&board_query_type, &q, &board_heads_v5_type, &heads};
    const int rv = coa_typed_query(b->bond, call, coa_tool_left_ms(b->tool), &b->fault);

    b->heads[BOARD_SEGMENTS] = heads.segments;
    b->heads[BOARD_INDEX] = heads.index;
    b->heads[BOARD_ARCHIVE_TALLIES] = heads.archived;
    b->heads[BOARD_TRANSFERS] = heads.transfers;
    b->has_archive_heads = rv == 0;
    return rv;
}

/* With a key, it replaces the copy by one that has only that entry. */
static int browse_fetch(struct browser *b, unsigned surface, const struct mk_bytes *key)
{
    static const struct mk_map_cbs no_callbacks;
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_map **map = &b->maps[surface];
    int rv = 0;

    if (*map != NULL && key == NULL)
        return 0;
    if (*map != NULL)
        mk_map_close(*map);
    *map = NULL;
    if (surface >= BOARD_SEGMENTS && !b->has_archive_heads)
        rv = browse_ask_archive_heads(b);
    if (rv == 0)
        rv = key != NULL ? mk_map_watch_key(b->bond, map, spec, *key, &no_callbacks, NULL)
                         : mk_map_open(b->bond, map, spec, NULL, NULL);
    if (rv == 0)
        rv = mk_map_wait(*map, b->tool->max_age_ms, coa_tool_left_ms(b->tool), &b->fault);
    while (rv == 0 && mk_map_version(*map) < b->heads[surface])
        if (coa_tool_left_ms(b->tool) <= PAUSE_MS || !coa_tool_pause(b->tool, PAUSE_MS))
            rv =
                mk_fault(&b->fault, MK_ETIMEDOUT, "the board's last changes are not certified yet");
    return rv;
}

/* Fetching one map lets the others change, so what is read is copied. The index grows with the
 * archive, so only single entries of it are fetched. */
static int browse_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    struct browser *b = arg;
    int rv = surface >= BOARD_SEGMENTS && b->revision < 5
                 ? MK_ENOTFOUND
                 : browse_fetch(b, surface, surface == BOARD_INDEX ? &key : NULL);

    if (rv == 0)
        rv = mk_map_read(b->maps[surface], key, ret);
    if (rv == 0)
        *ret = mk_arena_bytes(&b->tool->arena, *ret);
    return rv;
}

static void browse_read_cards(struct browser *b, unsigned surface)
{
    const struct mk_map *map = b->maps[surface];
    struct mk_arena *a = &b->tool->arena;
    struct board_card *cards = mk_arena_take(a, (mk_map_size(map) + 1) * sizeof *cards);
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    size_t n = 0;

    while (mk_map_each(map, &cursor, &key, &value))
        n += surface == BOARD_TASKS
                 ? board_card_of_task(&cards[n], key, value)
                 : mk_decode(&cards[n], &board_card_type, mk_arena_bytes(a, value), a, NULL) == 0;
    if (surface == BOARD_TASKS)
        board_name_cards(cards, n);
    board_sort_cards(cards, n);
    b->copy = (struct board_copy){
        cards, n, mk_bond_time(b->bond).ms, surface == BOARD_TASKS ? NULL : browse_get, b, a};
}

/* It fetches no map yet. */
static void browse_begin(struct browser *b, struct coa_tool *t, struct mk_bond *bond,
                         uint16_t revision)
{
    *b = (struct browser){t, bond, revision,
                          .copy = {.get = browse_get, .arg = b, .arena = &t->arena},
                          .archive = {bond, &b->copy, mk_max(coa_tool_left_ms(t), 1), &b->fault}};
}

/* A member of the first release refuses the query. */
static int browse_open(struct browser *b, struct coa_tool *t, struct mk_bond *bond)
{
    struct board_heads heads = {0};
    const struct board_query q = {board_query_Heads};
    const struct typed_call call = {&board_query_type, &q, &board_heads_type, &heads, &t->arena};
    unsigned surface;
    int rv;

    coa_typed_query(bond, call, coa_tool_left_ms(t), NULL);
    browse_begin(b, t, bond, heads.revision);
    b->heads[BOARD_TASKS] = heads.tasks;
    b->heads[BOARD_BACKLOG] = heads.backlog;
    b->heads[BOARD_FINISHED] = heads.finished;
    b->heads[BOARD_TALLIES] = heads.tallies;
    surface = heads.revision > 0 ? BOARD_BACKLOG : BOARD_TASKS;
    rv = browse_fetch(b, surface, NULL);
    if (rv == 0)
        browse_read_cards(b, surface);
    return rv;
}

/* Is a copy behind another, and has it had a moment to catch up? */
static bool browse_again(struct browser *b, int rv)
{
    return rv == MK_ESTALE && b->fault.text[0] == '\0' && coa_tool_left_ms(b->tool) > PAUSE_MS &&
           coa_tool_pause(b->tool, PAUSE_MS);
}

static void browse_end(struct browser *b)
{
    for (size_t i = 0; i < MK_COUNT(b->maps); i++)
        if (b->maps[i] != NULL)
            mk_map_close(b->maps[i]);
}

static int browse_close(struct browser *b, int rv)
{
    browse_end(b);
    return coa_tool_fail(b->tool, rv, b->fault.text[0] != '\0' ? &b->fault : NULL);
}

/* --- one task --------------------------------------------------------------------------------- */

/* A name with more digits than the board's task needs may be an archived one's. */
static int browse_find(struct browser *b, struct mk_id *ret, const struct mk_id *id, unsigned bytes)
{
    const struct board_card *card = NULL;
    struct board_place place;
    int rv = board_copy_find(&b->copy, &card, id, bytes);

    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    if (card != NULL && (card->name_bytes == bytes || bytes == sizeof *id))
        rv = MK_ENOTFOUND;
    else
        rv = board_fetch_place(&b->archive, &place, id, bytes);
    if (rv == 0 && (card == NULL || card->name_bytes < place.name_bytes))
        *ret = place.task;
    else if (card != NULL && (rv == 0 || rv == MK_ENOTFOUND))
        *ret = card->id;
    else
        return rv;
    return 0;
}

int board_browse_task(struct coa_tool *t, struct mk_bond *bond, const char *option, unsigned i,
                      struct mk_id *io)
{
    const char *word = coa_tool_word(t, option, i);
    struct browser b;
    struct mk_id id;
    unsigned bytes;
    int rv;

    if (word == NULL || !board_name_parse(&id, &bytes, mk_str_of(word)) ||
        !mk_str_starts(mk_str_of(word), "t-"))
        return coa_tool_value(t, option, i, &mk_id_type, io);
    rv = browse_open(&b, t, bond);
    if (rv != 0)
        return browse_close(&b, rv);
    do
        rv = browse_find(&b, io, &id, bytes);
    while (browse_again(&b, rv));
    if (rv == MK_ENOTFOUND)
        mk_fault(&b.fault, rv, "%s: the board has no task %s", option, word);
    return browse_close(&b, rv);
}

int board_browse_archived(struct coa_tool *t, struct mk_bond *bond, struct board_archived *ret,
                          struct mk_bytes *ret_bytes, const struct mk_id *task,
                          struct mk_fault *reterr)
{
    struct board_place place;
    struct browser b;
    int rv;

    *ret_bytes = MK_BYTES(NULL, 0);
    browse_begin(&b, t, bond, 5);
    rv = board_fetch_place(&b.archive, &place, task, sizeof *task);
    if (rv == 0) {
        do
            rv = board_fetch_record(&b.archive, ret, ret_bytes, &place);
        while (browse_again(&b, rv));
    } else if (rv == MK_ENOTFOUND) {
        rv = 0;
    }
    browse_end(&b);
    if (rv != 0)
        mk_fault(reterr, rv, "%s", b.fault.text[0] != '\0' ? b.fault.text : mk_strerror(rv));
    return rv;
}

/* --- board list ------------------------------------------------------------------------------- */

static struct mk_str browse_name(struct mk_arena *a, struct board_name name)
{
    return mk_arena_str(a, mk_str_of(name.text));
}

static struct board_names browse_after(const struct board_copy *c, const struct board_card *card,
                                       unsigned bits)
{
    struct mk_str *names = mk_arena_take(c->arena, BOARD_AFTER_MAX * sizeof *names);
    size_t n = 0;

    for (size_t i = 0; i < card->after.n; i++)
        if ((bits & 1u << i) != 0)
            names[n++] = browse_name(c->arena, board_copy_name(c, &card->after.v[i]));
    return (struct board_names){names, n};
}

static struct board_row browse_row(const struct board_copy *c, const struct board_card *card)
{
    const enum board_stage_tag stage = board_stage_at(card, c->now_ms);
    const bool withheld = board_copy_stage(c, card) != stage;

    return (struct board_row){browse_name(c->arena, board_name(&card->id, card->name_bytes)),
                              card->id,
                              mk_str_of(withheld ? BOARD_WITHHELD : board_stage_names[stage]),
                              card->author,
                              card->worker,
                              card->fence,
                              card->title,
                              card->tags,
                              browse_after(c, card, card->waiting),
                              browse_after(c, card, card->stuck),
                              card->attachments,
                              card->result.some ? card->result.v.attachments
                                                : (struct board_attachments){0}};
}

static void browse_put_words(struct mk_buf *out, const char *label, const struct mk_str *v,
                             size_t n)
{
    for (size_t i = 0; i < n; i++) {
        mk_buf_put_str(out, i == 0 ? label : ", ");
        mk_display_put(out, v[i], MK_DISPLAY_BRACES);
    }
}

static void browse_print(struct coa_tool *t, const struct board_list *list)
{
    struct mk_buf out = {0};

    for (const struct board_row *r = list->tasks.v; r < list->tasks.v + list->tasks.n; r++) {
        mk_buf_printf(&out, "%s  %-9s", r->task.p, r->state.p);
        browse_put_words(&out, "  ", &r->title, 1);
        browse_put_words(&out, "  tags: ", r->tags.v, r->tags.n);
        browse_put_words(&out, "  after: ", r->after.v, r->after.n);
        browse_put_words(&out, "  stuck on: ", r->stuck.v, r->stuck.n);
        mk_buf_put_u8(&out, '\n');
    }
    mk_buf_printf(&out, "%zu of %u%s%s\n", list->tasks.n, list->total,
                  list->next.some ? "; go on with --after " : "",
                  list->next.some ? list->next.v.p : "");
    coa_tool_print_buf(t, &out);
}

static void browse_say(struct browser *b, const struct board_page *page)
{
    struct board_row *rows = mk_arena_take(&b->tool->arena, (page->n + 1) * sizeof *rows);
    struct board_list list = {(uint32_t)page->total, {rows, page->n}};

    for (size_t i = 0; i < page->n; i++)
        rows[i] = browse_row(&b->copy, page->cards[i]);
    if (page->next != NULL)
        list.next = (struct board_next_page){true, mk_str_of(page->next)};
    if (b->tool->json)
        coa_tool_say(b->tool, &board_list_type, &list);
    else
        browse_print(b->tool, &list);
}

static int browse_filter(struct coa_tool *t, struct board_filter *ret)
{
    const struct mk_key *key = NULL;
    uint16_t limit = ROWS_DEFAULT;
    int status = coa_tool_value(t, "--limit", 0, &mk_u16_type, &limit);

    if (status == 0 && coa_tool_has(t, "--key"))
        status = coa_tool_key(t, 0, &key);
    if (status != 0)
        return status;
    *ret = (struct board_filter){.tag = mk_str_of(coa_tool_word_or(t, "--tag", "")),
                                 .after = mk_str_of(coa_tool_word_or(t, "--after", "")),
                                 .limit = mk_max(limit, 1)};
    if (board_filter_by_word(ret, mk_str_of(coa_tool_word_or(t, "--state", "open")),
                             key != NULL ? &key->peer : NULL)) {
        ret->omits_withheld = ret->stages == BOARD_STAGE(Blocked) && !ret->only_withheld;
        return 0;
    }
    return coa_tool_misuse(t,
                           "--state: open, ready, blocked, withheld, held, review, done, failed, "
                           "cancelled or all; with --key also mine or posted");
}

int board_browse_list(struct coa_tool *t)
{
    struct mk_bond *bond = NULL;
    struct board_filter f = {0};
    struct board_page page;
    struct browser b;
    int rv, status = browse_filter(t, &f);

    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status != 0)
        return status;
    rv = browse_open(&b, t, bond);
    if (rv != 0)
        return browse_close(&b, rv);
    do {
        /* A family keeps its first error, so each attempt has a new one. */
        b.copy.family = b.copy.get != NULL ? board_copy_family(&b.copy) : NULL;
        rv = board_fetch_list(&b.archive, &page, &f);
    } while (browse_again(&b, rv));
    if (rv == 0)
        browse_say(&b, &page);
    else if (rv == MK_EINVALID)
        mk_fault(&b.fault, rv, "--after: give what the page before ends with");
    return browse_close(&b, rv);
}
