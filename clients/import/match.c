/* match.c - decides which records are on the board already.
 *
 * An id is not enough, since every Task Master project has a task 1, and a path changes with each
 * checkout. So a backlog is recognized by its content: it is an earlier source if at least half of
 * the ids that both have still have the same title and creation time. A time that is
 * precise to the second is enough by itself, since titles get corrected. */
#include "import/plan.h"
#include "import/texts.h"
#include "kit/numbers.h"

#include <inttypes.h>

/* By source id, the list of the tasks' indexes. */
static json_t *match_aliases(const struct import_snapshot *s)
{
    json_t *aliases = json_object();

    for (size_t i = 0; i < s->n; i++) {
        const struct mk_str id = s->tasks[i].detail.source.v.id;

        if (s->tasks[i].origin == NULL || id.n == 0)
            continue;
        if (json_object_getn(aliases, id.p, id.n) == NULL)
            json_object_setn_new(aliases, id.p, id.n, json_array());
        json_array_append_new(json_object_getn(aliases, id.p, id.n), json_integer((json_int_t)i));
    }
    return aliases;
}

/* In how many of title and creation time they differ. If in both, the id was used again. */
static unsigned match_differences(struct import_plan *p, const struct import_node *n,
                                  const struct import_task *t)
{
    const uint64_t created_ms = t->detail.source.v.created_ms;

    return !web_is(t->origin, "title", import_key(web_get_str(n->record, "title"), &p->arena)) +
           (created_ms != n->created_ms && created_ms != 0 && n->created_ms != 0);
}

static void match_vote(struct import_plan *p, json_t *votes, const struct import_node *n,
                       const json_t *namesakes)
{
    for (size_t i = 0; i < json_array_size(namesakes); i++) {
        const struct import_task *t =
            &p->board->tasks[json_integer_value(json_array_get(namesakes, i))];
        const char *source = web_get_text(t->origin, "source");
        const json_int_t sum = json_integer_value(json_object_get(votes, source));
        const bool same =
            match_differences(p, n, t) == 0 ||
            (n->created_ms % COA_MINUTE_MS != 0 && n->created_ms == t->detail.source.v.created_ms);

        json_object_set_new(votes, source, json_integer(sum + (same ? 1 : -1)));
    }
}

static void match_find(struct import_plan *p, const json_t *votes, struct import_node *n,
                       const json_t *namesakes)
{
    n->present = import_snapshot_find(
        p->board, web_get_text(json_object_get(n->record, "coalition"), "task"));
    n->is_own_export = n->present != NULL;
    for (size_t i = 0; !n->is_own_export && i < json_array_size(namesakes); i++) {
        const struct import_task *t =
            &p->board->tasks[json_integer_value(json_array_get(namesakes, i))];
        const json_t *sum = json_object_get(votes, web_get_text(t->origin, "source"));

        if (sum != NULL && json_integer_value(sum) >= 0 &&
            match_differences(p, n, t) <
                (n->present != NULL ? match_differences(p, n, n->present) : 2))
            n->present = t;
    }
}

/* A new name comes from the content, so that two imports at once send the same tasks. */
static const char *match_source(struct import_plan *p)
{
    json_t *all;

    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++) {
        if (n->present != NULL && !n->is_own_export)
            return web_get_text(n->present->origin, "source");
    }
    all = json_array();
    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++)
        json_array_append_new(all,
                              json_pack("[s,O,I]", n->name, json_object_get(n->record, "title"),
                                        (json_int_t)n->created_ms));
    return import_key_of(all, &p->arena);
}

void import_match(struct import_plan *p)
{
    json_t *aliases = match_aliases(p->board), *votes = json_object();
    struct import_node *const end = p->nodes + p->n_nodes;

    if (p->source != NULL)
        web_set_number(votes, p->source, 0);
    for (struct import_node *n = p->nodes; p->source == NULL && n < end; n++)
        match_vote(p, votes, n, json_object_get(aliases, n->name));
    for (struct import_node *n = p->nodes; n < end; n++)
        match_find(p, votes, n, json_object_get(aliases, n->name));
    if (p->source == NULL)
        p->source = match_source(p);
    for (struct import_node *n = p->nodes; n < end; n++) {
        const enum backlog_status status = backlog_status_of(n->record);

        if (n->present != NULL) {
            n->id = n->present->card.id;
            n->stage = n->present->card.stage.tag;
            continue;
        }
        n->nonce = import_nonce(p->source,
                                mk_arena_printf(&p->arena, "%s %" PRIu64, n->name, n->created_ms));
        n->id = society_posted_id("task|", &p->board->deployment, &p->board->me, n->nonce);
        n->stage = status == BACKLOG_DONE        ? board_stage_Done
                   : status == BACKLOG_CANCELLED ? board_stage_Cancelled
                                                 : board_stage_Open;
    }
    json_decref(aliases);
    json_decref(votes);
}
