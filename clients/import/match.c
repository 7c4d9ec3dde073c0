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
#include <string.h>

/* In how many of title and creation time they differ. If in both, the id was used again. */
static unsigned match_differences(const struct import_node *n, const struct import_known *t)
{
    struct mk_arena a = {0};
    const bool renamed = strcmp(t->title, import_key(web_get_str(n->record, "title"), &a)) != 0;

    mk_arena_done(&a);
    return (unsigned)renamed +
           (t->created_ms != n->created_ms && t->created_ms != 0 && n->created_ms != 0);
}

static void match_vote(const struct import_plan *p, json_t *votes, const struct import_node *n)
{
    for (const struct import_known *t = import_known_by_name(p->known, n->name); t != NULL;
         t = t->namesake) {
        const json_int_t sum = json_integer_value(json_object_get(votes, t->source));
        const bool same = match_differences(n, t) == 0 ||
                          (n->created_ms % COA_MINUTE_MS != 0 && n->created_ms == t->created_ms);

        json_object_set_new(votes, t->source, json_integer(sum + (same ? 1 : -1)));
    }
}

static void match_find(const struct import_plan *p, const json_t *votes, struct import_node *n)
{
    n->present =
        import_known_by_id(p->known, web_get_text(json_object_get(n->record, "coalition"), "task"));
    n->is_own_export = n->present != NULL;
    for (const struct import_known *t = import_known_by_name(p->known, n->name);
         !n->is_own_export && t != NULL; t = t->namesake) {
        const json_t *sum = json_object_get(votes, t->source);

        if (sum != NULL && json_integer_value(sum) >= 0 &&
            match_differences(n, t) < (n->present != NULL ? match_differences(n, n->present) : 2))
            n->present = t;
    }
    /* Another name for the source must not bring back what was erased. */
    for (const struct import_known *t = import_known_by_name(p->known, n->name);
         n->present == NULL && t != NULL; t = t->namesake) {
        if (t->erased_ms > 0 && match_differences(n, t) == 0)
            n->present = t;
    }
}

/* Backlog.md gives an archived task's id to the next one. The archived record is then called ID~2,
 * but its task still has the plain id. */
static void match_find_renumbered(struct import_plan *p, const json_t *votes, struct import_node *n)
{
    const char *mark = strrchr(n->name, '~');
    const struct import_known *t =
        mark == NULL
            ? NULL
            : import_known_by_name(
                  p->known, mk_arena_printf(&p->arena, "%.*s", (int)(mark - n->name), n->name));

    for (; t != NULL && n->present == NULL; t = t->namesake) {
        const json_t *sum = json_object_get(votes, t->source);
        bool is_free = sum != NULL && json_integer_value(sum) >= 0 && match_differences(n, t) == 0;

        for (size_t i = 0; is_free && i < p->n_nodes; i++)
            is_free = p->nodes[i].present != t;
        if (is_free)
            n->present = t;
    }
}

/* A new name comes from the content, so that two imports at once send the same tasks. */
static const char *match_source(struct import_plan *p)
{
    const struct import_known *movable = (const void *)p->known->movable.p;
    json_t *all;

    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++) {
        if (n->present != NULL && !n->is_own_export)
            return n->present->source;
    }
    for (size_t i = 0; i < p->known->movable.n / sizeof *movable; i++) {
        if (movable[i].created_ms != 0 && import_successor(p, &movable[i]) != NULL)
            return movable[i].source;
    }
    all = json_array();
    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++)
        json_array_append_new(all,
                              json_pack("[s,O,I]", n->name, json_object_get(n->record, "title"),
                                        (json_int_t)n->created_ms));
    return import_key_of(all, &p->arena);
}

/* Where only the titles differ, an update must neither guess that they were corrected, nor add all
 * tasks again. */
static int match_check_update(const struct import_plan *p, struct mk_fault *reterr)
{
    const struct import_node *doubtful = NULL;
    const char *source = "";

    for (const struct import_node *n = p->nodes; n < p->nodes + p->n_nodes; n++) {
        if (n->present != NULL)
            return 0;
        for (const struct import_known *t = import_known_by_name(p->known, n->name); t != NULL;
             t = t->namesake) {
            if (t->created_ms == n->created_ms || t->created_ms == 0 || n->created_ms == 0) {
                doubtful = n;
                source = t->source;
            }
        }
    }
    if (doubtful == NULL)
        return 0;
    return mk_fault(
        reterr, MK_EINVALID,
        "an earlier import has ids such as %.60s, but mostly other titles; if it is the "
        "same backlog add `--source %.100s`, and otherwise leave out --update",
        doubtful->name, source);
}

static const char *match_why_left(const struct import_plan *p, const struct import_node *n)
{
    const enum backlog_status status = backlog_status_of(n->record);

    if (n->present == NULL)
        return NULL;
    if (n->damage == BACKLOG_INCOMPLETE)
        return "a part of its record is unreadable; correct it in the source";
    if (n->may_be_namesake && (status == BACKLOG_DONE || status == BACKLOG_CANCELLED ||
                               json_is_true(backlog_unread(p->backlog, n->name))))
        return "its title or date differs, so its real record may be one that was skipped";
    return NULL;
}

static enum board_stage_tag match_stage(const struct import_plan *p, const struct import_node *n)
{
    const enum backlog_status status = backlog_status_of(n->record);

    if (n->present != NULL && (n->present->state == NULL || n->is_own_export))
        return n->present->stage;
    if (n->present != NULL &&
        (n->why_left != NULL || backlog_lacks(p->backlog, BACKLOG_FIELD_STATE)))
        return n->present->state->base.stage.tag;
    return status == BACKLOG_DONE        ? board_stage_Done
           : status == BACKLOG_CANCELLED ? board_stage_Cancelled
                                         : board_stage_Open;
}

int import_match(struct import_plan *p, struct mk_fault *reterr)
{
    json_t *votes = json_object();
    struct import_node *const end = p->nodes + p->n_nodes;

    if (p->source != NULL)
        web_set_number(votes, p->source, 0);
    for (struct import_node *n = p->nodes; p->source == NULL && n < end; n++)
        match_vote(p, votes, n);
    for (struct import_node *n = p->nodes; n < end; n++)
        match_find(p, votes, n);
    for (struct import_node *n = p->nodes; n < end; n++)
        match_find_renumbered(p, votes, n);
    json_decref(votes);
    import_index_moves(p);
    if (p->source == NULL && p->update && match_check_update(p, reterr) != 0)
        return MK_EINVALID;
    if (p->source == NULL)
        p->source = match_source(p);
    for (struct import_node *n = p->nodes; n < end; n++) {
        n->may_be_namesake =
            n->present != NULL &&
            (p->backlog->n_skipped > 0 || backlog_unread(p->backlog, n->name) != NULL) &&
            match_differences(n, n->present) > 0;
        n->why_left = match_why_left(p, n);
        n->stage = match_stage(p, n);
        if (n->present != NULL) {
            n->id = n->present->id;
            continue;
        }
        n->nonce = import_nonce(p->source,
                                mk_arena_printf(&p->arena, "%s %" PRIu64, n->name, n->created_ms));
        n->id = society_posted_id("task|", &p->board->deployment, &p->board->me, n->nonce);
    }
    return 0;
}
