/* update.c - see update.h. */
#include "import/update.h"

#include "import/texts.h"

#include <inttypes.h>
#include <string.h>

static void update_leave(struct import_plan *p, const struct import_node *n, const char *field,
                         const char *why)
{
    json_array_append_new(p->left, json_pack("{s:s,s:s,s:s,s:s}", "id", n->name, "task",
                                             board_name(&n->id, n->present->name_bytes).text,
                                             "field", field, "why", why));
}

/* --- the source's version --------------------------------------------------------------------- */

/* A link to a task that this part of the source does not list may still be there, as may any
 * link that damage could hide. */
static bool update_is_unlisted(const struct import_plan *p, const struct import_node *n,
                               const struct mk_id *id)
{
    return n->may_lack_links ||
           (n->links_outside && import_known_by_id(p->known, MK_HEX(id)) == NULL);
}

static void update_links(const struct import_plan *p, struct import_version *io,
                         const struct import_node *n, struct mk_arena *a)
{
    const struct import_version *base = &n->present->state->base;
    struct mk_id *after = mk_arena_take(a, BOARD_AFTER_MAX * sizeof *after);
    size_t count = 0;

    for (; count < n->n_after; count++)
        after[count] = n->after[count]->id;
    for (size_t i = 0; i < base->after.n && count < BOARD_AFTER_MAX; i++) {
        if (update_is_unlisted(p, n, &base->after.v[i]) &&
            !mk_id_among(&base->after.v[i], after, count))
            after[count++] = base->after.v[i];
    }
    io->after = (struct board_after){after, count};
    if (!io->parent.some && base->parent.some && update_is_unlisted(p, n, &base->parent.v))
        io->parent = base->parent;
}

/* Has it more links to skipped records than the board keeps for it? */
static bool update_lacks_new_link(const struct import_plan *p, const struct import_node *n)
{
    const struct import_version *base = &n->present->state->base;
    size_t kept =
        base->parent.some && import_known_by_id(p->known, MK_HEX(&base->parent.v)) == NULL;

    for (size_t i = 0; i < base->after.n; i++)
        kept += import_known_by_id(p->known, MK_HEX(&base->after.v[i])) == NULL;
    return n->n_unread > kept;
}

/* What the source does not say, or must not bring back, counts as unchanged. */
static struct import_version update_source(const struct import_plan *p,
                                           const struct import_mapped *x, struct mk_arena *a)
{
    const struct import_node *n = x->node;
    const struct import_version *base = &n->present->state->base;
    const bool erased = n->present->erased_ms > 0;
    const struct backlog *b = p->backlog;
    struct import_version v = import_version_of(x->text, n->stage, &x->task->create.fields, a);

    update_links(p, &v, n, a);
    if (n->stage == board_stage_Open && update_lacks_new_link(p, n))
        v.postponed_until_ms = UINT64_MAX;
    if (erased)
        v.title = base->title;
    if (erased || backlog_lacks(b, BACKLOG_FIELD_BODY))
        v.body = base->body;
    if (erased || backlog_lacks(b, BACKLOG_FIELD_LABELS))
        v.tags = base->tags;
    if (backlog_lacks(b, BACKLOG_FIELD_LABELS) || n->awaits_skipped || n->may_be_namesake)
        v.postponed_until_ms = mk_max(v.postponed_until_ms, base->postponed_until_ms);
    if (backlog_lacks(b, BACKLOG_FIELD_STATE_REASON) && v.stage.tag == board_stage_Done &&
        base->stage.tag == board_stage_Cancelled)
        v.stage = base->stage;
    if (backlog_lacks(b, BACKLOG_FIELD_ASSIGNEE))
        v.assignee = base->assignee;
    if (backlog_lacks(b, BACKLOG_FIELD_PARENT))
        v.parent = base->parent;
    if (backlog_lacks(b, BACKLOG_FIELD_BLOCKERS))
        v.after = base->after;
    return v;
}

/* --- the way back ----------------------------------------------------------------------------- */

/* Only characters that mean nothing to a shell, and no option. */
static bool update_is_issue_address(const char *url)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:";

    return mk_str_starts(mk_str_of(url), "https://") && url[strspn(url, plain)] == '\0';
}

static void update_offer_closing(struct import_plan *p, const struct import_node *n)
{
    const struct mk_str url = web_get_str(n->record, "external_ref");
    struct mk_str number = mk_str_of(n->name);
    const bool is_issue = mk_str_skip(&number, "gh-");
    const char *ending = mk_arena_printf(&p->arena, "/issues/%s", number.p);
    const bool is_own_issue =
        is_issue && url.n > strlen(ending) && strcmp(url.p + url.n - strlen(ending), ending) == 0;

    /* A number alone would close that issue of whichever repository the shell is in. */
    if (is_own_issue && update_is_issue_address(url.p))
        json_array_append_new(p->close_commands, json_sprintf("gh issue close %s", url.p));
    else
        backlog_count(p->backlog, "done tasks whose issues are open, but have no usable `url`",
                      n->name);
}

/* --- the item --------------------------------------------------------------------------------- */

/* The origin stays with the record that it describes: the source's, or else the board's. */
static struct mk_bytes update_extra(const struct import_mapped *x, const struct import_merge *m,
                                    bool keeps_record, struct mk_arena *a)
{
    const struct import_known *known = x->node->present;
    struct mk_str rest = keeps_record ? known->state->extra : mk_bytes_str(x->task->extra);
    const struct mk_str line = mk_str_cut(&rest, '\n');
    json_t *origin = json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL);
    struct mk_buf extra = {0};

    json_object_del(origin, "late");
    json_object_del(origin, "lengths");
    json_object_update_new(
        origin, json_pack("{s:s,s:s,s:O,s:O,s:o,s:o*}", "source", known->source, "text",
                          m->takes_whole_text ? web_get_text(x->origin, "text") : known->text,
                          "title", json_object_get(x->origin, "title"), "digest",
                          json_object_get(x->origin, "digest"), "base",
                          import_version_json(&m->base), "lengths",
                          m->takes_whole_text ? json_incref(json_object_get(x->origin, "lengths"))
                                              : json_loads(known->state->lengths, 0, NULL)));
    web_put(&extra, origin);
    mk_buf_put_u8(&extra, '\n');
    mk_buf_put(&extra, rest.p, rest.n);
    return mk_arena_keep_bytes(a, &extra);
}

static struct mk_bytes update_result(const struct import_mapped *x, const struct import_merge *m)
{
    if (m->stage.tag == m->board->now.stage.tag)
        return (struct mk_bytes){0};
    if (m->stage.tag == board_stage_Open)
        return mk_str_bytes(MK_STR("Reopened in the source."));
    return x->task->result.n > 0 && x->node->present->erased_ms == 0
               ? x->task->result
               : mk_str_bytes(MK_STR("Closed in the source."));
}

static struct board_import_revision update_item(const struct import_mapped *x,
                                                const struct import_merge *m, bool keeps_record,
                                                struct mk_arena *a)
{
    const uint32_t records = m->board->records;
    struct board_import_revision r = {
        .update = {.task = x->node->id,
                   .nonce = import_nonce("revision", mk_arena_printf(a, "%" PRIu32, records)),
                   .set = m->set,
                   .fields = m->fields},
        .records = records,
        .stage = m->stage,
        .result = update_result(x, m),
        .source = x->task->source,
        .extra = update_extra(x, m, keeps_record, a)};

    if ((m->set & BOARD_SET_TAGS) == 0)
        r.update.fields.tags.n = 0;
    if ((m->set & BOARD_SET_TEXT) != 0)
        r.update.text = m->takes_whole_text ? x->task->create.text : mk_str_bytes(m->new_text);
    return r;
}

static bool update_is_needed(const struct import_mapped *x, const struct import_merge *m,
                             bool keeps_record, struct mk_arena *a)
{
    const struct import_state *board = m->board;

    if (json_array_size(m->changes) > 0 ||
        !mk_bytes_eq(mk_encode_in(a, &import_version_type, &m->base),
                     mk_encode_in(a, &import_version_type, &board->base)))
        return true;
    /* That alone is not worth bringing a task back from the archive. */
    return !keeps_record && !board->archived &&
           strcmp(import_shown_key(&x->task->source, x->task->extra, a), board->shown) != 0;
}

static void update_report(struct import_plan *p, const struct import_mapped *x,
                          const struct import_merge *m)
{
    const struct import_node *n = x->node;
    json_t *entry;
    size_t i;

    json_array_foreach(m->changes, i, entry)
    {
        web_set_number(p->changes, web_str(entry).p,
                       web_get_number(p->changes, web_str(entry).p) + 1);
    }
    json_array_foreach(m->left, i, entry)
    {
        update_leave(p, n, web_get_text(entry, "field"), web_get_text(entry, "why"));
    }
    if (n->present->erased_ms > 0 && !web_is(x->origin, "text", n->present->text))
        update_leave(p, n, "text", "something in this task was erased, so it takes no new text");
    if (strcmp(p->backlog->format, "GitHub") == 0 &&
        !backlog_lacks(p->backlog, BACKLOG_FIELD_STATE) && n->stage == board_stage_Open &&
        m->stage.tag == board_stage_Done && m->base.stage.tag == board_stage_Open)
        update_offer_closing(p, n);
}

struct import_outcome import_update(struct import_plan *p, struct board_import_item *ret,
                                    const struct import_mapped *x, struct mk_arena *a)
{
    const struct import_known *known = x->node->present;
    const bool manages = p->board->is_admin || mk_peer_eq(&known->author, &p->board->me);
    const bool keeps_record = known->erased_ms > 0 || backlog_lacks(p->backlog, BACKLOG_FIELD_URL);
    const uint64_t updated_ms = x->task->source.updated_ms;
    struct import_merge m = {known->state,
                             update_source(p, x, a),
                             x->text,
                             x->task->create.fields.tags,
                             manages || p->board->is_editor,
                             manages,
                             known->state->claimed_until_ms > p->board->now_ms};
    struct import_outcome o = {0};

    if (x->node->why_left != NULL) {
        update_leave(p, x->node, "all", x->node->why_left);
        return o;
    }
    if (updated_ms > 0 && updated_ms < known->state->base.updated_ms) {
        update_leave(p, x->node, "all", "the source's record is older than the one last imported");
        return o;
    }
    import_merge(&m, a);
    update_report(p, x, &m);
    o.revised = m.may_triage && update_is_needed(x, &m, keeps_record, a);
    if (o.revised) {
        m.base.updated_ms = mk_max(m.base.updated_ms, updated_ms);
        *ret = (struct board_import_item){board_import_item_Revise,
                                          .u.revise = update_item(x, &m, keeps_record, a)};
        o.text = m.takes_whole_text;
        o.result = m.stage.tag != known->state->now.stage.tag;
        o.rest = !keeps_record;
        p->updated++;
    }
    o.notes_text = m.notes_text;
    o.notes_end = m.notes_end;
    import_merge_done(&m);
    return o;
}
