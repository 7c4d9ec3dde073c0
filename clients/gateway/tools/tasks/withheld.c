/* withheld.c - the rule on a view, and the argument `postpone` (withheld.h). */
#include "gateway/tools/tasks/withheld.h"

#include "board/aside.h"
#include "board/words.h"
#include "gateway/tools/table.h"

#include <string.h>

/* Each ancestor takes a round trip, so beyond so many tasks a light view copies the maps. */
#define WITHHELD_LOOKUPS 24u

/* --- the rule --------------------------------------------------------------------------------- */

static int withheld_read(const void *arg, struct board_relative *io, const struct mk_id *task)
{
    const struct door_board *v = arg;
    const int rv = board_copy_relative(&v->copy, io, task);

    if (rv == MK_ESTALE && v->light && v->copy.family->n >= WITHHELD_LOOKUPS) {
        door_board_need(v, BOARD_BACKLOG);
        door_board_need(v, BOARD_DETAILS);
    }
    return rv;
}

/* The tags that a call for work asks for, if one of them postpones; lent for the step. */
static struct board_tags withheld_asked(struct door_call *c)
{
    const bool lists = c->tool == &door_tasks && web_is(c->arguments, "state", "ready");
    const json_t *tags = c->tool == &door_take_task ? json_object_get(c->arguments, "tags") : NULL;
    const size_t given = lists ? 1 : json_array_size(tags);
    struct mk_str *v = mk_arena_take(&c->arena, (given + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < given; i++) {
        v[n] = lists ? web_get_str(c->arguments, "tag") : web_str(json_array_get(tags, i));
        n += board_tag_postpones(v[n]);
    }
    return (struct board_tags){v, n};
}

bool door_withheld_are_asked_for(struct door_call *c)
{
    return withheld_asked(c).n > 0;
}

void door_withheld_begin(struct door_board *v)
{
    v->copy.asked = withheld_asked(v->call);
    v->copy.family = board_copy_family(&v->copy);
    v->copy.family->read = withheld_read;
    v->copy.family->arg = v;
}

/* The family reads each task once, so a later caller would not see that look-up pending. */
static struct board_withholding withheld_of(const struct door_board *v,
                                            const struct board_card *card)
{
    const struct board_withholding w = board_copy_withholding(&v->copy, card);
    struct door_board *view = v->copy.arg;

    if (v->copy.family != NULL && v->copy.family->status != 0)
        view->pending++;
    return w;
}

enum board_stage_tag door_task_stage(const struct door_board *v, const struct board_card *card)
{
    const enum board_stage_tag stage = board_stage_at(card, v->copy.now_ms);

    return stage == board_stage_Open && withheld_of(v, card).until_ms != 0 &&
                   board_copy_withholds(&v->copy, card)
               ? board_stage_Blocked
               : stage;
}

json_t *door_withheld_reason(const struct door_board *v, const struct board_card *card)
{
    static const char *const states[] = {[BOARD_STOP_POSTPONED] = "postponed",
                                         [BOARD_STOP_BLOCKED] = "blocked",
                                         [BOARD_STOP_CANCELLED] = "cancelled"};
    const struct board_withholding w = withheld_of(v, card);
    struct mk_buf text = {0};
    char date[MK_DATE_TEXT];

    if (w.until_ms == 0)
        return NULL;
    if (w.ancestor.some)
        mk_buf_printf(&text, "epic %s is ", board_copy_name(&v->copy, &w.ancestor.v).text);
    mk_buf_put_str(&text, states[w.stop]);
    if (board_has_question(card->tags))
        mk_buf_put_str(&text, " until its question is answered");
    if (w.until_ms != UINT64_MAX)
        mk_buf_printf(&text, " until %.10s", mk_date_text(w.until_ms / COA_SECOND_MS, date));
    return web_json_string(&text);
}

void door_withheld_mark(const struct door_board *v, json_t *io, const struct board_card *card)
{
    json_t *reason = board_stage_at(card, v->copy.now_ms) <= board_stage_Blocked
                         ? door_withheld_reason(v, card)
                         : NULL;
    const uint64_t own_ms = board_postponed_until(card->tags);

    if (reason == NULL)
        return;
    json_object_set_new(io, "withheld", reason);
    if (own_ms > v->copy.now_ms && withheld_of(v, card).ancestor.some)
        json_object_set_new(
            io, "postponed_until",
            json_sprintf("%.10s", mk_date_text(own_ms / COA_SECOND_MS, (char[MK_DATE_TEXT]){0})));
}

bool door_withheld_is_known(const struct door_board *v, const struct board_card *card)
{
    const unsigned pending = v->pending;

    if (board_stage_at(card, v->copy.now_ms) <= board_stage_Blocked)
        withheld_of(v, card);
    return v->pending == pending;
}

/* --- postponing ------------------------------------------------------------------------------- */

void door_withheld_warn_of_bad_date(struct door_call *c, struct board_tags tags)
{
    const bool sets = web_has(c->arguments, "tags") || web_has(c->arguments, "add_tags");

    for (size_t i = 0; c->result != NULL && sets && i < tags.n; i++)
        if (board_tag_has_bad_date(tags.v[i]))
            json_object_set_new(c->result, "warning",
                                json_string("Its tag `deferred:` has no valid date as YYYY-MM-DD, "
                                            "so it is postponed until somebody resumes it."));
}

uint64_t door_withheld_ended_by_tags(const struct door_call *c, const struct board_card *card)
{
    const json_t *tags = json_object_get(c->arguments, "tags");
    const uint64_t until_ms = board_postponed_until(card->tags);

    if (tags == NULL || web_has(c->arguments, "postpone") || until_ms <= mk_wall_ms(c->door->loop))
        return 0;
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (board_tag_postpones(mk_str_trim(web_str(json_array_get(tags, i)))))
            return 0;
    return until_ms;
}

void door_withheld_warn_of_resuming(struct door_call *c, uint64_t until_ms)
{
    char date[MK_DATE_TEXT];

    if (until_ms == 0 || web_has(c->result, "error"))
        return;
    json_object_set_new(
        c->result, "warning",
        json_sprintf("`tags` replaces the tag `deferred`, so the task is no longer postponed. To "
                     "keep it postponed, call again with postpone=%.10s.",
                     until_ms == UINT64_MAX ? "yes"
                                            : mk_date_text(until_ms / COA_SECOND_MS, date)));
}

static bool withheld_is_any(struct mk_str word, const char *x, const char *y)
{
    return board_words_equal(word, mk_str_of(x)) || board_words_equal(word, mk_str_of(y));
}

/* *ret is empty for "no". */
static bool withheld_read_tag(struct door_call *c, struct mk_str *ret, uint64_t now_ms)
{
    const struct mk_str when = mk_str_trim(web_get_str(c->arguments, "postpone"));
    uint64_t day_ms;

    *ret = withheld_is_any(when, "yes", "true") ? MK_STR(BOARD_DEFERRED) : MK_STR("");
    if (ret->n > 0 || withheld_is_any(when, "no", "false") || withheld_is_any(when, "none", ""))
        return true;
    if (!board_parse_day(&day_ms, when))
        return door_fail(c, "argument", "postpone: yes, no, or a valid date as YYYY-MM-DD");
    /* A model may not know the date. A repeated or queued call may arrive after it. */
    if (day_ms <= now_ms && c->request != NULL && !c->resumed && c->delivery == NULL)
        return door_fail(c, "argument", "postpone: that day has begun; today is %.10s in UTC",
                         mk_date_text(now_ms / COA_SECOND_MS, (char[MK_DATE_TEXT]){0}));
    *ret = mk_str_of(mk_arena_printf(&c->arena, BOARD_DEFERRED ":%.*s", (int)when.n, when.p));
    return true;
}

bool door_withheld_check_postpone(struct door_call *c)
{
    return withheld_read_tag(c, &(struct mk_str){0}, mk_wall_ms(c->door->loop));
}

bool door_withheld_read_postpone(const struct door_board *v, struct board_update *io,
                                 const struct board_card *card)
{
    struct door_call *c = v->call;
    const bool replaces = web_has(c->arguments, "tags");
    const struct board_tags old = (io->set & BOARD_SET_TAGS) != 0 ? io->fields.tags : card->tags;
    struct mk_str *tags, tag;
    size_t n = 0;

    /* A question postpones the task already, and its answer should resume it. */
    if (!web_has(c->arguments, "postpone") || (io->set & BOARD_ASK) != 0)
        return true;
    if (!withheld_read_tag(c, &tag, v->copy.now_ms))
        return false;
    /* Some clients fill in every argument, and then "no" must not undo what `tags` asks for. */
    if ((replaces || (io->set & BOARD_ANSWER) != 0) && tag.n == 0)
        return true;
    tags = mk_arena_take(&c->arena, BOARD_TAGS_MAX * sizeof *tags);
    for (size_t i = 0; i < old.n; i++)
        if (!board_tag_postpones(old.v[i]))
            tags[n++] = old.v[i];
    if (tag.n > 0 && n == BOARD_TAGS_MAX)
        return door_fail(c, "argument",
                         "postpone: it adds a tag, and a task has at most %u; also pass `tags` "
                         "without one of them",
                         BOARD_TAGS_MAX);
    if (tag.n > 0)
        tags[n++] = tag;
    io->fields.tags = (struct board_tags){tags, n};
    io->set |= BOARD_SET_TAGS;
    /* The board takes the whole list, so the version keeps this from undoing a concurrent edit. */
    if (!replaces && io->if_version == 0)
        io->if_version = board_copy_detail(&v->copy, &card->id).version;
    return true;
}
