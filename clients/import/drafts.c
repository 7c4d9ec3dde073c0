/* drafts.c - Backlog.md gives a draft a new id when it is promoted, and a task when it is demoted.
 *
 * A task's imported id cannot change. So the record becomes a new task, and an update cancels the
 * old one. The two are recognized by their title and creation time. If cancelling would lose
 * something, the old task stays, and the new one is postponed so that the work is done once. */
#include "board/aside.h"
#include "import/plan.h"
#include "import/texts.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

static bool drafts_is_draft(const char *name)
{
    return strncasecmp(name, "draft-", strlen("draft-")) == 0;
}

static const char *drafts_key(bool is_draft, uint64_t created_ms, const char *title,
                              struct mk_arena *a)
{
    return mk_arena_printf(a, "%d %" PRIu64 " %s", is_draft, created_ms, title);
}

static struct import_node *drafts_find(const struct import_plan *p, const char *key)
{
    const json_t *index = json_object_get(p->moves, key);

    return json_is_integer(index) ? &p->nodes[json_integer_value(index)] : NULL;
}

/* It maps drafts_key() to a node. A task's id maps to true if the task still has a record, or else
 * to the node that was postponed for it, whose title may have changed since. */
void import_index_moves(struct import_plan *p)
{
    p->moves = json_object();
    for (size_t i = p->n_nodes; p->known->movable.n > 0 && i-- > 0;) {
        struct import_node *n = &p->nodes[i];
        const char *key =
            drafts_key(drafts_is_draft(n->name), n->created_ms,
                       import_key(web_get_str(n->record, "title"), &p->arena), &p->arena);

        n->twin = drafts_find(p, key);
        web_set_number(p->moves, key, i);
        if (n->present == NULL)
            continue;
        json_object_set_new(p->moves, MK_HEX(&n->present->id), json_true());
        if (!web_has(p->moves, n->present->replaces))
            web_set_number(p->moves, n->present->replaces, i);
    }
}

/* The first of n and its twins that was not on the board before t. */
static struct import_node *drafts_newer(struct import_node *n, const struct import_known *t)
{
    while (n != NULL && n->present != NULL && n->present->posted <= t->posted)
        n = n->twin;
    return n;
}

struct import_node *import_successor(const struct import_plan *p, const struct import_known *t)
{
    struct mk_arena arena = {0};
    struct import_node *n;

    if (web_has(p->moves, MK_HEX(&t->id)))
        return drafts_find(p, MK_HEX(&t->id));
    n = drafts_find(p, drafts_key(!drafts_is_draft(t->name), t->created_ms, t->title, &arena));
    mk_arena_done(&arena);
    return drafts_newer(n, t);
}

/* A merge may leave tags and blockers in another order than the base has. */
static bool drafts_is_edited(const struct import_state *s, struct mk_arena *a)
{
    struct import_version now = s->now;
    size_t tags = 0, blockers = 0;

    for (size_t i = 0; i < now.tags.n; i++) {
        for (size_t k = 0; k < s->base.tags.n; k++)
            tags += now.tags.v[i] == s->base.tags.v[k];
    }
    for (size_t i = 0; i < now.after.n; i++)
        blockers += mk_id_among(&now.after.v[i], s->base.after.v, s->base.after.n);
    if (tags == now.tags.n && tags == s->base.tags.n)
        now.tags = s->base.tags;
    if (blockers == now.after.n && blockers == s->base.after.n)
        now.after = s->base.after;
    now.updated_ms = s->base.updated_ms;
    return s->fields.review || s->fields.reviewer.some ||
           !mk_bytes_eq(mk_encode_in(a, &import_version_type, &now),
                        mk_encode_in(a, &import_version_type, &s->base));
}

/* NULL: cancelling it loses nothing. */
static const char *drafts_why_needed(struct import_plan *p, const struct import_known *t)
{
    if (t->stage == board_stage_Done)
        return "it is done here";
    if (board_has_question(t->state->fields.tags))
        return "it has an open question";
    if (t->has_work || t->state->claimed_until_ms > p->board->now_ms ||
        board_kept_until(t->state->fields.tags) != 0)
        return "it has work or notes here";
    if (drafts_is_edited(t->state, &p->arena))
        return "it was edited here";
    return web_has(p->known->linked, MK_HEX(&t->id)) ? "other tasks were linked to it here" : NULL;
}

static void drafts_leave(struct import_plan *p, const struct import_known *t, struct import_node *n,
                         const char *why)
{
    const bool is_done = t->stage == board_stage_Done;

    for (; n != NULL; n = drafts_newer(n->twin, t)) {
        const char *advice =
            n->stage != board_stage_Open ? "is closed in the source; finish or cancel this task"
            : is_done                    ? "is postponed; close it in the source"
                      : "is postponed; finish this task, or cancel it and update again";

        /* Once the successors are recorded, a record that later gets their title is not one. */
        if (web_has(p->moves, MK_HEX(&t->id)) &&
            (n->present == NULL || strcmp(n->present->replaces, MK_HEX(&t->id)) != 0))
            continue;
        n->replaces = t;
        if (is_done && n->stage != board_stage_Open)
            continue;
        json_array_append_new(
            p->left, json_pack("{s:s,s:s,s:s,s:o}", "id", t->name, "task",
                               board_name(&t->id, t->name_bytes).text, "field", "id", "why",
                               json_sprintf("%s, and its successor %s %s", why, n->name, advice)));
    }
}

/* The base is cancelled too, so that the task is reopened if its record returns. */
static struct mk_bytes drafts_extra(const struct import_state *state, struct mk_arena *a)
{
    struct mk_str rest = state->extra;
    const struct mk_str line = mk_str_cut(&rest, '\n');
    json_t *origin = json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL);
    struct import_version base = state->base;
    struct mk_buf extra = {0};

    base.stage.tag = board_stage_Cancelled;
    json_object_set_new(origin, "base", import_version_json(&base));
    web_put(&extra, origin);
    mk_buf_put_u8(&extra, '\n');
    mk_buf_put(&extra, rest.p, rest.n);
    return mk_arena_keep_bytes(a, &extra);
}

bool import_retire(struct import_plan *p, struct board_import_item *ret,
                   const struct import_known *t)
{
    struct import_node *n = import_successor(p, t);
    const char *why = n != NULL ? drafts_why_needed(p, t) : NULL;
    const char *change = drafts_is_draft(t->name) ? "promoted" : "demoted";
    struct mk_arena *a = &p->arena;

    if (why != NULL) {
        drafts_leave(p, t, n, why);
        return false;
    }
    /* A title alone is reason enough to postpone a task, but not to cancel one. */
    if (n == NULL || t->created_ms == 0 || backlog_unread(p->backlog, t->name) != NULL ||
        !(p->board->is_admin || p->board->is_editor || mk_peer_eq(&t->author, &p->board->me)))
        return false;
    *ret = (struct board_import_item){
        board_import_item_Revise,
        .u.revise = {.update = {.task = t->id,
                                .nonce = import_nonce(
                                    "revision", mk_arena_printf(a, "%" PRIu32, t->state->records))},
                     .records = t->state->records,
                     .stage = {board_stage_Cancelled},
                     .result = mk_str_bytes(mk_str_of(
                         mk_arena_printf(a, "It was %s to %s in the source.", change, n->name))),
                     .source = {.id = mk_str_of(t->name),
                                .assignee = t->assignee,
                                .status = mk_str_of(change)},
                     .extra = drafts_extra(t->state, a)}};
    web_set_number(p->changes, change, web_get_number(p->changes, change) + 1);
    p->updated++;
    return true;
}
