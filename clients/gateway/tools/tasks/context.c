/* context.c - see context.h. */
#include "gateway/tools/tasks/context.h"

#include "board/claim.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/checkout.h"
#include "gateway/tools/tasks/hints.h"

#define CONTEXT_PATIENCE_MS 2000u
#define CONTEXT_ROWS 8u /* of subtasks, and of references */

/* Bytes. The rows share the first, so that a task with many blockers stays short. */
#define CONTEXT_TEXTS 2400u
#define CONTEXT_TEXT_MIN 100u
#define CONTEXT_TEXT_MAX 600u
#define CONTEXT_GIT_MAX 400u

struct context_state {
    uint64_t until_ms; /* the age up to which the call waits; 0: it has not begun to */
};
DOOR_CALL_STATE(context_state, NULL)

/* One step's work. */
struct context {
    struct door_board view; /* quiet, and without the shortcuts of a claim's view */
    size_t room;            /* for each text */
    bool waits;             /* for something that is no look-up */
    bool has_branch, is_local;
};

static json_t *context_excerpt(const struct context *x, struct mk_str text, size_t most)
{
    struct door_call *c = x->view.call;
    size_t n = most;

    text = mk_str_trim(text);
    if (text.n == 0 || !mk_utf8_valid((const uint8_t *)text.p, text.n))
        return NULL;
    if (text.n > most) {
        while (((uint8_t)text.p[n] & 0xc0) == 0x80)
            n--;
        text = mk_str_of(mk_arena_printf(&c->arena, "%.*s…", (int)n, text.p));
    }
    return door_task_words(&x->view, mk_str_bytes(text));
}

/* The line about git ends a result, so it is shown apart from the start. */
static void context_put_result(struct context *x, json_t *io, const struct board_card *card)
{
    const uint32_t place = board_copy_detail(&x->view.copy, &card->id).result;
    const struct board_record *r =
        card->result.some && place > 0 ? door_task_record(&x->view, &card->id, place - 1) : NULL;
    struct mk_str text = r != NULL ? mk_bytes_str(r->text) : MK_STR("");
    const struct mk_str git = door_result_cut_line(&text);

    x->has_branch |= git.n > 0;
    x->is_local |= door_result_line_is_local(git);
    json_object_update_new(io, json_pack("{s:o*,s:o*}", "result", context_excerpt(x, text, x->room),
                                         "git", context_excerpt(x, git, CONTEXT_GIT_MAX)));
}

/* NULL: the task is on its way, or is kept no more. */
static const struct board_card *context_find(struct context *x, const struct mk_id *task)
{
    const struct board_card *card = NULL;
    int rv = door_board_card_by_id(&x->view, &card, task);

    if (rv == MK_ENOTFOUND)
        rv = door_task_find_mentioned(&x->view, &card, task);
    x->waits |= rv == MK_ESTALE;
    return rv == 0 ? card : NULL;
}

static json_t *context_row(struct context *x, const struct board_card *card, bool with_text)
{
    const struct door_board *v = &x->view;
    json_t *words = json_object(), *row;
    struct mk_bytes text;

    if (with_text && board_copy_read(&v->copy, &text, BOARD_TEXTS, &card->id) == 0)
        json_object_set_new(words, "text", context_excerpt(x, mk_bytes_str(text), x->room));
    if (!web_has(words, "text"))
        json_object_set_new(words, "title", door_task_words(v, mk_str_bytes(card->title)));
    context_put_result(x, words, card);
    row = json_pack("{s:o,s:s,s:o*,s:o}", "task", door_task_name(card), "state",
                    board_stage_names[board_stage_at(card, v->copy.now_ms)], "result_attachments",
                    card->result.some && card->result.v.attachments.n > 0
                        ? json_integer((json_int_t)card->result.v.attachments.n)
                        : NULL,
                    "untrusted", words);
    door_archived_mark(v, row, card);
    return row;
}

static void context_append(json_t *io, const char *list, json_t *row)
{
    if (!web_has(io, list))
        json_object_set_new(io, list, json_array());
    json_array_append_new(json_object_get(io, list), row);
}

static void context_count_others(json_t *io, const char *key, const char *list, size_t all)
{
    const size_t shown = json_array_size(json_object_get(io, list));

    if (all > shown)
        web_set_number(io, key, all - shown);
}

static void context_put_blockers(struct context *x, json_t *io, const struct board_card *card)
{
    for (size_t i = 0; i < card->after.n; i++) {
        const struct board_card *blocker = context_find(x, &card->after.v[i]);

        if (blocker != NULL)
            context_append(io, "blockers", context_row(x, blocker, false));
    }
}

/* One host names them, so each is checked, and the certified count says how many are left out. */
static void context_put_subtasks(struct context *x, json_t *io, const struct board_detail *d)
{
    const struct board_query query = {board_query_Subtasks, .u.subtasks = d->id};
    struct board_batch named = {0};

    x->waits |= door_board_hint(&x->view, &named, &query, 0) == MK_ESTALE;
    for (size_t i = 0; i < mk_min(named.n, CONTEXT_ROWS); i++) {
        const struct board_card *card = context_find(x, &named.v[i]);
        const struct mk_opt_id parent = board_copy_detail(&x->view.copy, &named.v[i]).parent;

        if (card != NULL && parent.some && mk_id_eq(&parent.v, &d->id) &&
            !mk_id_among(&named.v[i], named.v, i))
            context_append(io, "subtasks", context_row(x, card, false));
    }
    context_count_others(io, "more_subtasks", "subtasks", d->children);
}

/* Only a task's first trace has its citations. Fetching an old one also fetches all later ones, so
 * a host first says whether it has any. False: wait. */
static bool context_cites(const struct door_board *v, struct voice_cites *ret,
                          const struct board_card *card)
{
    const struct board_query query = {board_query_Cited, .u.cited = card->posted};
    struct board_batch cited = {0};
    struct board_trace trace;

    *ret = (struct voice_cites){0};
    if (!door_board_trace(v, &trace, card->posted)) {
        if (door_board_hint(v, &cited, &query, 0) == MK_ESTALE)
            return false;
        if (cited.n == 0)
            return true;
        if (!door_board_need_traces(v, card->posted))
            return false;
    }
    if (door_board_trace(v, &trace, card->posted))
        *ret = trace.cites;
    return true;
}

/* A task where the citation names one of its traces, and otherwise the ref. May be NULL. */
static json_t *context_reference(struct context *x, const struct mk_evidence_pointer *cite)
{
    const struct door_board *v = &x->view;
    const struct door_surface *s = door_surface_of(&v->call->door->catalog, &cite->surface);
    const struct board_card *card = NULL;
    struct board_trace trace;

    if (s == NULL)
        return NULL;
    if (s == v->traces && cite->clock > 0 && !door_board_need_traces(v, cite->clock))
        x->waits = true;
    else if (s == v->traces && door_board_trace(v, &trace, cite->clock))
        card = context_find(x, &trace.task);
    return card != NULL ? context_row(x, card, true)
                        : json_pack("{s:o}", "ref", door_ref(s->name, cite->clock, &cite->commit));
}

static void context_put_references(struct context *x, json_t *io, struct voice_cites cites)
{
    for (size_t i = 0; i < mk_min(cites.n, CONTEXT_ROWS); i++) {
        json_t *row = context_reference(x, &cites.v[i]);

        if (row != NULL)
            context_append(io, "references", row);
    }
    context_count_others(io, "more_references", "references", cites.n);
}

static json_t *context_advice(const struct context *x, const struct board_detail *d, bool is_whole)
{
    struct mk_buf text = {0};

    if (d->children > 0 && d->open_children == 0)
        mk_buf_put_str(&text, " All of its subtasks have ended. Do not redo them: check their "
                              "results, add only what is missing, and finish this task.");
    if (x->has_branch)
        mk_buf_put_str(&text, " Each `git` line says where that code is. Unless your checkout has "
                              "that commit, branch from it or merge it first.");
    if (x->is_local)
        mk_buf_put_str(&text, " Code that was not pushed is only in its worker's repository. If "
                              "you cannot find it, ask that worker.");
    if (!is_whole)
        mk_buf_put_str(&text, " Some related tasks could not be read in time. Call coalition_tasks "
                              "with this task to get them.");
    return text.n > 0 ? json_string(mk_arena_keep(&x->view.call->arena, &text).p + 1) : NULL;
}

static void context_put_all(struct context *x, json_t *io, const struct board_card *card,
                            const struct board_detail *d, struct voice_cites cites)
{
    const size_t rows = card->after.n + mk_min(d->children, CONTEXT_ROWS) +
                        2 * mk_min(cites.n, CONTEXT_ROWS) + d->parent.some;
    const struct board_card *parent = d->parent.some ? context_find(x, &d->parent.v) : NULL;

    x->room = mk_max(CONTEXT_TEXT_MIN, mk_min(CONTEXT_TEXT_MAX, CONTEXT_TEXTS / mk_max(rows, 1)));
    context_put_blockers(x, io, card);
    if (parent != NULL)
        json_object_set_new(io, "parent", context_row(x, parent, true));
    if (d->children > 0)
        context_put_subtasks(x, io, d);
    context_put_references(x, io, cites);
}

static bool context_may_wait(struct door_call *c)
{
    struct context_state *s = context_state(c);

    if (s->until_ms == 0)
        s->until_ms =
            c->elapsed_ms + mk_min(CONTEXT_PATIENCE_MS, mk_sub_sat(c->limit_ms, c->elapsed_ms) / 2);
    return !c->hosts_away && door_before(c, s->until_ms);
}

bool door_task_put_context(const struct door_board *v, json_t *io, const struct board_card *card)
{
    struct door_call *c = v->call;
    const struct board_detail d = board_copy_detail(&v->copy, &card->id);
    struct context x = {{c, v->traces, .quiet = true}};
    struct voice_cites cites = {0};
    json_t *context;
    bool is_whole;

    if (c->offline || card->stage.tag >= board_stage_Done)
        return true;
    /* An import cites nothing. */
    if (v->context != NULL ? v->context->cites : !d.source.some)
        x.waits = !context_cites(&x.view, &cites, card);
    context = json_object();
    if (card->after.n > 0 || d.parent.some || d.children > 0 || cites.n > 0) {
        const bool is_open = door_board_light_peek(&x.view, c);

        x.view.context = v->context;
        if (is_open)
            context_put_all(&x, context, card, &d, cites);
        x.waits |= !is_open;
    }
    is_whole = !x.waits && x.view.pending == 0;
    if (c->result != NULL || (!is_whole && context_may_wait(c))) {
        json_decref(context);
        return false;
    }
    json_object_set_new(context, "advice", context_advice(&x, &d, is_whole));
    if (json_object_size(context) > 0)
        json_object_set(io, "builds_on", context);
    json_decref(context);
    return true;
}
