/* drafts.c - Backlog.md gives a draft a new id when it is promoted, and a task when it is demoted.
 *
 * A task's imported id cannot change. So the record becomes a new task, and an update cancels the
 * old one. The two are recognized by their title and creation time. */
#include "import/plan.h"
#include "import/texts.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

static bool drafts_is_draft(const char *name)
{
    return strncasecmp(name, "draft-", strlen("draft-")) == 0;
}

const struct import_node *import_successor(const struct import_plan *p,
                                           const struct import_known *t)
{
    const struct import_node *found = NULL;
    struct mk_arena arena = {0};

    if (backlog_unread(p->backlog, t->name) != NULL)
        return NULL;
    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++) {
        if (n->present != NULL && mk_id_eq(&n->present->id, &t->id))
            return NULL;
    }
    for (size_t i = 0; found == NULL && i < p->n_nodes; i++) {
        const struct import_node *n = &p->nodes[i];

        if (n->created_ms == t->created_ms &&
            drafts_is_draft(n->name) != drafts_is_draft(t->name) &&
            (n->present == NULL || n->present->posted > t->posted) &&
            strcmp(t->title, import_key(web_get_str(n->record, "title"), &arena)) == 0)
            found = n;
    }
    mk_arena_done(&arena);
    return found;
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
    const struct import_node *n = import_successor(p, t);
    const char *change = drafts_is_draft(t->name) ? "promoted" : "demoted";
    struct mk_arena *a = &p->arena;

    if (n == NULL || t->state->claimed_until_ms > p->board->now_ms ||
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
