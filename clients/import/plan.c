/* plan.c - turns each record into a task and its notes (plan.h). snapshot.h describes the origin.
 */
#include "import/plan.h"

#include "board/withholding.h"
#include "gateway/tools/tasks/source_fields.h"
#include "import/postponing.h"
#include "import/shown.h"
#include "import/texts.h"
#include "import/update.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BATCH_BYTES_MAX (240u << 10)
#define NOTES_MAX (BOARD_RECORDS_MAX / 2)
#define COMMENTS_MAX 768u /* so that the task has room for new notes */
#define ORIGIN_MAX (BOARD_TEXT_MAX / 2)

/* The part of a long text that continues in notes. */
struct remainder {
    const char *key;
    struct mk_str text;
    bool is_due; /* the board has, or gets, its start */
};

/* One record, while it is being mapped. */
struct mapping {
    struct import_plan *plan;
    const struct import_node *node;
    json_t *origin, *rest;
    struct mk_buf notes; /* of struct board_import_item */
    struct mk_str whole_text;
    struct remainder text, result, record;
    uint64_t postponed_until_ms;
    struct mk_arena arena;
};

static void plan_count(const struct mapping *m, const char *what)
{
    if (m->node->present == NULL)
        backlog_count(m->plan->backlog, what, m->node->name);
}

static struct mk_str plan_source_text(const json_t *record, const char *key)
{
    return import_clip(web_get_str(record, key), BOARD_SOURCE_MAX);
}

/* --- texts and notes -------------------------------------------------------------------------- */

/* Adds a text's parts from that number on, except for those that the board has. */
static void plan_add_parts(struct mapping *m, const char *key, size_t part, struct mk_str text,
                           const json_t *comment)
{
    struct mk_arena *a = &m->arena;

    if (text.n > (part == 0 ? BOARD_TEXT_MAX : 0))
        plan_count(m, "texts over 64 KiB, continued in notes");
    for (; text.n > 0; part++) {
        const char *id = mk_arena_printf(a, "%s.%zu", key, part);
        const struct board_import_item item = {
            board_import_item_Update,
            .u.update = {{.task = m->node->id,
                          .nonce = import_nonce("note", id),
                          .note = import_next_part(&text, BOARD_TEXT_MAX, a)},
                         {mk_str_of(id), plan_source_text(comment, "author"),
                          .created_ms = import_date_ms(comment, "created_at")}}};

        if (!import_known_has_part(m->node->present, id))
            mk_buf_put(&m->notes, &item, sizeof item);
    }
}

/* The same for a text of the source. After an erasure only comments that were written later are
 * added, since any other text may be an edited copy of what was erased. */
static void plan_parts(struct mapping *m, const char *key, size_t part, struct mk_str text,
                       const json_t *comment)
{
    const struct import_known *present = m->node->present;

    if (present == NULL || present->erased_ms == 0 ||
        import_date_ms(comment, "created_at") > present->erased_ms)
        plan_add_parts(m, key, part, text, comment);
}

/* Returns the start of a text, which has a field on the board. */
static struct mk_bytes plan_text(struct mapping *m, struct remainder *ret, const char *name,
                                 struct mk_str text, size_t max)
{
    const char *key = import_key(text, &m->arena);
    const struct mk_bytes start = import_next_part(&text, max, &m->arena);

    json_object_set_new(m->origin, name, json_string(key));
    *ret = (struct remainder){
        key, text, m->node->present == NULL || import_known_has_key(m->node->present, name, key)};
    return start;
}

static void plan_remainder(struct mapping *m, const struct remainder *r)
{
    if (r->is_due)
        plan_parts(m, r->key, 1, r->text, NULL);
}

/* A comment is known by its author and text, so a later import finds the new ones wherever they
 * are. Its date is left out, since trackers respell dates. */
static void plan_comments(struct mapping *m)
{
    const json_t *comments = json_object_get(m->node->record, "comments");
    json_t *keys = json_array(), *seen = json_object();

    for (size_t i = 0; i < json_array_size(comments); i++) {
        const json_t *c = json_array_get(comments, i);
        const char *key;

        if (i >= COMMENTS_MAX) {
            plan_count(m, "comments beyond 768 of one task");
            continue;
        }
        if (web_get_str(c, "text").n == 0) {
            json_array_append_new(keys, json_null());
            continue;
        }
        key = import_key_of(
            json_pack("[O,O]", json_object_get(c, "author"), json_object_get(c, "text")),
            &m->arena);
        while (web_has(seen, key))
            key = import_key(mk_str_of(key), &m->arena);
        json_object_set_new(seen, key, json_true());
        json_array_append_new(keys, json_string(key));
        json_object_del(json_array_get(json_object_get(m->rest, "comments"), i), "text");
        plan_parts(m, key, 0, web_get_str(c, "text"), c);
    }
    json_object_set_new(m->origin, "comments", keys);
    json_decref(seen);
}

static void plan_notes(struct mapping *m)
{
    json_t *notes = json_object_get(m->node->record, "notes");

    if (web_str(notes).n > 0) {
        const char *key = import_key_of(json_pack("[O]", notes), &m->arena);

        json_object_set_new(m->origin, "notes", json_string(key));
        json_object_del(m->rest, "notes");
        plan_parts(m, key, 0, web_str(notes), NULL);
    }
    plan_comments(m);
}

/* --- fields ----------------------------------------------------------------------------------- */

static bool plan_tag(struct mk_str *tags, size_t *io_n, struct mk_str tag)
{
    for (size_t i = 0; i < *io_n; i++) {
        if (mk_str_eq(tags[i], tag))
            return true;
    }
    if (*io_n == BOARD_TAGS_MAX || tag.n == 0 || tag.n > BOARD_TAG_MAX)
        return false;
    tags[(*io_n)++] = tag;
    return true;
}

static bool plan_names_repository(const json_t *labels)
{
    for (size_t i = 0; i < json_array_size(labels); i++) {
        if (board_repository_of(web_str(json_array_get(labels, i))).name.n > 0)
            return true;
    }
    return false;
}

static struct board_tags plan_tags(struct mapping *m)
{
    const json_t *record = m->node->record, *labels = json_object_get(record, "labels");
    struct mk_str *tags = mk_arena_take(&m->arena, BOARD_TAGS_MAX * sizeof *tags);
    json_t *list = json_array();
    size_t n = 0;

    if (m->postponed_until_ms > 0)
        plan_tag(tags, &n, import_postponing_tag(m->postponed_until_ms, &m->arena));
    if (m->plan->repository != NULL && !plan_names_repository(labels))
        plan_tag(tags, &n, mk_str_of(m->plan->repository));
    for (size_t i = 0; i < json_array_size(labels); i++) {
        const struct mk_str label = web_str(json_array_get(labels, i));

        if (import_tag_until(label) == 0 && !plan_tag(tags, &n, label))
            plan_count(m, "labels beyond 8 of one task, or over 64 bytes");
    }
    if (!web_is(record, "issue_type", "task"))
        plan_tag(tags, &n, web_get_str(record, "issue_type"));
    plan_tag(tags, &n, web_get_str(record, "type"));
    for (size_t i = 0; i < n; i++)
        json_array_append_new(list, json_text(tags[i]));
    json_object_set_new(m->origin, "tags", list);
    return (struct board_tags){tags, n};
}

static struct mk_opt_peer plan_find_member(const struct mapping *m, struct mk_str name)
{
    struct mk_opt_peer member = {0};
    const char *hex;
    json_t *known;

    if (name.n == 0)
        return member;
    mk_str_skip(&name, "@");
    json_object_foreach(m->plan->board->names, hex, known)
    {
        if (strcasecmp(web_str(known).p, name.p) == 0 && !web_has(m->plan->board->readers, hex))
            member.some = mk_peer_unhex(&member.v, mk_str_of(hex)) == 0;
    }
    return member;
}

static struct mk_opt_peer plan_member(const struct mapping *m, struct mk_str name)
{
    const struct mk_opt_peer member = plan_find_member(m, name);

    if (name.n == 0 || m->node->stage != board_stage_Open)
        return (struct mk_opt_peer){0};
    if (!member.some)
        plan_count(m, "assignees and reviewers of open tasks who are not members");
    return member;
}

/* A source that does not list assignees has not removed them. */
static struct mk_str plan_assignee(const struct mapping *m)
{
    return m->node->present != NULL && backlog_lacks(m->plan->backlog, BACKLOG_FIELD_ASSIGNEE)
               ? m->node->present->assignee
               : plan_source_text(m->node->record, "assignee");
}

static bool plan_has_outside_assignee(const struct mapping *m)
{
    const json_t *value = json_object_get(m->node->record, "assignee");
    const struct mk_str name = plan_assignee(m);

    if (m->plan->ignore_unknown_assignees)
        return false;
    if (mk_str_trim(name).n > 0)
        return !plan_find_member(m, name).some;
    return json_array_size(value) + json_object_size(value) > 0 || json_number_value(value) != 0;
}

static void plan_links(struct mapping *m, struct board_fields *io)
{
    const struct import_node *n = m->node;
    struct mk_id *after = mk_arena_take(&m->arena, n->n_after * sizeof *after);

    for (size_t i = 0; i < n->n_links; i++) {
        const struct import_link *l = &n->links[i];

        if (!l->is_implied || l->to != NULL)
            backlog_append(m->origin, l->is_implied ? "inherited" : "links",
                           l->to != NULL ? json_id(&l->to->id) : json_null());
    }
    for (size_t i = 0; i < n->n_after; i++) {
        if (n->after[i]->rank > n->rank)
            backlog_append(m->origin, "late", json_id(&n->after[i]->id));
        else
            after[io->after.n++] = n->after[i]->id;
    }
    io->after.v = after;
    if (n->parent != NULL)
        io->parent = (struct mk_opt_id){true, n->parent->id};
}

static void plan_postponement(struct mapping *m)
{
    const struct import_node *n = m->node;
    const char *why = "";

    m->postponed_until_ms = import_postponed_until(
        n->record, &why,
        (struct import_situation){strcmp(m->plan->backlog->format, "beads") == 0,
                                  n->open_child != NULL, n->awaits_failure,
                                  plan_has_outside_assignee(m), n->damage == BACKLOG_INCOMPLETE,
                                  n->awaits_skipped && n->present == NULL});
    if (n->replaces != NULL && n->stage == board_stage_Open) {
        json_object_set_new(m->origin, "replaces", json_id(&n->replaces->id));
        m->postponed_until_ms = UINT64_MAX;
        why = "still on the board under an earlier id";
    }
    if (m->postponed_until_ms > m->plan->board->now_ms && n->present == NULL)
        backlog_tally(m->plan->postponed, why, n->name);
}

static struct board_fields plan_fields(struct mapping *m)
{
    const json_t *record = m->node->record, *exported = json_object_get(record, "coalition");
    const enum backlog_status status = backlog_status_of(record);
    struct board_fields f = {.priority = (uint8_t)web_get_number(record, "priority"),
                             .review = json_is_true(json_object_get(exported, "review"))};

    plan_postponement(m);
    if (status == BACKLOG_STARTED && m->postponed_until_ms < UINT64_MAX) {
        plan_count(m, "tasks in progress or in review, imported as open");
    } else if (status == BACKLOG_UNKNOWN) {
        plan_count(m, mk_arena_printf(
                          &m->arena, "tasks with the status \"%s\", imported as open (see --done)",
                          mk_arena_str(&m->arena, plan_source_text(record, "status")).p));
    }
    if (web_has(exported, "history") || web_has(exported, "attachments"))
        plan_count(m, "tasks with history or attachments on another board");
    f.assignee = plan_member(m, web_get_str(record, "assignee"));
    f.reviewer = plan_member(m, web_get_str(exported, "reviewer"));
    f.tags = plan_tags(m);
    plan_links(m, &f);
    web_set_number(m->origin, "stage", m->node->stage);
    web_set_number(m->origin, "priority", f.priority);
    if (f.assignee.some)
        json_object_set_new(m->origin, "assignee", json_id(&f.assignee.v));
    return f;
}

/* --- one record ------------------------------------------------------------------------------- */

/* Of what a later import cannot add. */
static const char *plan_digest(const json_t *record, struct mk_str text, struct mk_arena *a)
{
    return import_key_of(
        json_pack("[s,i,O,O,O,O]", import_key(text, a), (int)backlog_status_of(record),
                  json_object_get(record, "priority"), json_object_get(record, "labels"),
                  json_object_get(record, "assignee"), json_object_get(record, "dependencies")),
        a);
}

/* The record without its texts, after the fields that the gateway shows. */
static struct mk_str plan_rest(struct mapping *m)
{
    json_t *counts = m->node->present == NULL ? m->plan->export_only : NULL;
    struct mk_buf rest = {0};
    size_t brace;

    mk_buf_put_str(&rest, DOOR_SOURCE_START);
    web_put(&rest, import_shown_fields(m->node->record, counts));
    json_object_del(m->rest, DOOR_SOURCE_KEY);
    brace = rest.n;
    web_dump(&rest, m->rest, JSON_SORT_KEYS);
    rest.p[brace] = ','; /* a record always has an id */
    return mk_arena_keep(&m->arena, &rest);
}

/* False: the origin is too long. */
static bool plan_task(struct mapping *m, struct board_import_task *ret)
{
    const struct import_node *n = m->node;
    struct mk_arena *a = &m->arena;
    const struct mk_str text = import_text_of(n->record, a);
    const struct mk_str result = web_get_str(n->record, "close_reason");
    struct mk_buf extra = {0};
    struct mk_bytes start;

    *ret = (struct board_import_task){
        .create = {.nonce = n->nonce, .fields = plan_fields(m)},
        .source = {mk_str_of(n->name), plan_source_text(n->record, "created_by"), plan_assignee(m),
                   plan_source_text(n->record, "status"), n->created_ms,
                   import_date_ms(n->record, "updated_at"), import_date_ms(n->record, "closed_at")},
        .stage = {n->stage}};
    json_object_update_new(m->origin,
                           json_pack("{s:s,s:s,s:s,s:o}", "source", m->plan->source, "title",
                                     import_key(web_get_str(n->record, "title"), a), "digest",
                                     plan_digest(n->record, text, a), "lengths",
                                     import_text_remove(m->rest)));
    m->whole_text = text;
    ret->create.text = plan_text(m, &m->text, "text", text, BOARD_TEXT_MAX);
    if (result.n > 0 && (n->stage == board_stage_Done || n->stage == board_stage_Cancelled)) {
        ret->result = plan_text(m, &m->result, "result", result, BOARD_TEXT_MAX);
        json_object_del(m->rest, "close_reason");
    } else if (result.n > 0) {
        plan_count(m, "closing summaries of tasks that are open");
    }
    plan_notes(m);
    start = plan_text(m, &m->record, "rest", plan_rest(m), BOARD_TEXT_MAX - ORIGIN_MAX);
    web_dump(&extra, m->origin, 0);
    mk_buf_put_u8(&extra, '\n');
    mk_buf_put(&extra, start.p, start.n);
    ret->extra = mk_arena_keep_bytes(a, &extra);
    return ret->extra.n <= BOARD_TEXT_MAX;
}

/* Items are kept encoded, which takes a fraction of the memory. */
static void plan_put(struct import_plan *p, struct mk_buf *out,
                     const struct board_import_item *item)
{
    struct mk_buf encoded = {0};
    struct mk_bytes kept;

    mk_encode(&encoded, &board_import_item_type, item);
    kept = mk_arena_bytes(&p->arena, mk_buf_bytes(&encoded));
    mk_buf_put(out, &kept, sizeof kept);
    mk_buf_done(&encoded);
}

/* The blockers that could not be posted before the task, unless an earlier import added them. */
static void plan_late_links(struct mapping *m, struct mk_buf *out)
{
    const struct import_known *present = m->node->present;
    const struct mk_ids late =
        present != NULL ? present->late : import_origin_ids(m->origin, "late", &m->arena);
    const struct board_update u = {.task = m->node->id,
                                   .nonce = import_nonce("links", ""),
                                   .set = BOARD_ADD_AFTER,
                                   .fields.after = {late.v, late.n}};

    if (late.n == 0 || (present != NULL && !mk_peer_eq(&present->author, &m->plan->board->me)))
        return;
    m->plan->links += late.n;
    plan_put(m->plan, out, &(struct board_import_item){board_import_item_Update, .u.update = {u}});
}

/* Notes on what an update could not apply. Each is added once. */
static void plan_remarks(struct mapping *m, struct import_outcome o)
{
    const json_t *record = m->node->record;
    const size_t before = m->notes.n;
    struct mk_buf text = {0};
    struct mk_str remark;

    if (o.notes_text) {
        mk_buf_put_str(&text, "The source now has this text:\n\n");
        mk_buf_put(&text, m->whole_text.p, m->whole_text.n);
        remark = mk_arena_keep(&m->arena, &text);
        plan_parts(m, import_key(remark, &m->arena), 0, remark, NULL);
    }
    if (m->notes.n > before)
        backlog_count(m->plan->backlog, "new texts that their tasks got as a note", m->node->name);
    if (o.notes_end)
        plan_add_parts(
            m,
            import_key_of(json_pack("[s,O]", "closed", json_object_get(record, "closed_at")),
                          &m->arena),
            0,
            MK_STR("This task was closed in its source. It stays open here while somebody works on "
                   "it; check whether the work is still needed."),
            NULL);
}

/* The item for a task that is on the board. False: it needs none. */
static bool plan_revision(struct mapping *m, struct board_import_item *io)
{
    const struct board_import_task task = io->u.task;
    const struct import_node *n = m->node;
    struct import_outcome o;

    if (n->present->state == NULL) {
        if (!web_is(m->origin, "digest", n->present->digest) ||
            (m->postponed_until_ms != n->present->postponed_until_ms &&
             n->present->erased_ms == 0 && n->stage < board_stage_Done))
            backlog_count(m->plan->backlog,
                          "tasks that differ from their earlier import, not updated (see --update)",
                          n->name);
        return false;
    }
    o = import_update(m->plan, io, &(struct import_mapped){n, &task, m->whole_text, m->origin},
                      &m->arena);
    m->text.is_due |= o.text;
    m->result.is_due |= o.result;
    m->record.is_due |= o.rest;
    if (o.rest)
        json_decref(import_shown_fields(n->record, m->plan->export_only));
    plan_remarks(m, o);
    return o.revised;
}

/* A revision may name any new task, so it goes to `late`. Its notes follow it, since it is refused
 * if the task's history has grown. False: the record is too large, and nothing was added. */
static bool plan_record(struct import_plan *p, struct mk_buf *late, const struct import_node *n)
{
    struct mapping m = {p, n, json_object(), json_deep_copy(n->record)};
    struct board_import_item item = {board_import_item_Task};
    bool fits = plan_task(&m, &item.u.task);
    const bool revised = fits && n->present != NULL && plan_revision(&m, &item);
    struct mk_buf *out = revised ? late : &p->items;

    plan_remainder(&m, &m.text);
    plan_remainder(&m, &m.result);
    plan_remainder(&m, &m.record);
    fits = fits && m.notes.n / sizeof item <= NOTES_MAX &&
           mk_validate(&board_import_item_type, &item, NULL) == 0;
    p->updated -= revised && !fits;
    if (!fits || n->why_left != NULL)
        m.notes.n = 0;
    if (fits && (n->present == NULL || revised))
        plan_put(p, out, &item);
    if (fits && n->present == NULL) {
        p->tasks++;
        p->links += item.u.task.create.fields.after.n + (n->parent != NULL);
    }
    for (size_t i = 0; i < m.notes.n / sizeof item; i++)
        plan_put(p, out, (const struct board_import_item *)(const void *)m.notes.p + i);
    p->notes += m.notes.n / sizeof item;
    if (n->present == NULL ? fits : n->present->state == NULL) /* else the merge has added them */
        plan_late_links(&m, late);
    mk_buf_done(&m.notes);
    mk_arena_done(&m.arena);
    json_decref(m.origin);
    json_decref(m.rest);
    return fits;
}

/* Other tasks may wait for this one, so a new one is still posted, with its title and links. */
static void plan_oversized(struct import_plan *p, struct mk_buf *late, const struct import_node *n)
{
    struct import_node reduced = *n;

    reduced.damage = n->present == NULL ? BACKLOG_INCOMPLETE : BACKLOG_UNUSABLE;
    backlog_note_damage(
        p->backlog, reduced.damage, n->name,
        n->present == NULL
            ? "it is too large for one task, so only its title and links are kept; split it"
            : "it is too large for one task; split it");
    if (n->present != NULL)
        return;
    reduced.n_links = 0;
    reduced.record = json_pack("{s:s,s:o,s:O}", "id", n->name, "title",
                               json_text(plan_source_text(n->record, "title")), "priority",
                               json_object_get(n->record, "priority"));
    backlog_set_status(reduced.record, backlog_status_of(n->record));
    plan_record(p, late, &reduced);
    json_decref(reduced.record);
}

/* The unfinished tasks of this source that have no record any more. */
static void plan_unlisted(struct import_plan *p, struct mk_buf *late)
{
    static const char what[] = "open tasks that the source no longer lists, left open";
    const struct import_known *tasks = (const void *)p->known->movable.p;
    struct board_import_item item;

    json_object_set(p->backlog->unmapped, what, json_object_get(p->known->unlisted, p->source));
    for (size_t i = 0; i < p->known->movable.n / sizeof *tasks; i++) {
        if (strcmp(tasks[i].source, p->source) != 0)
            continue;
        if (import_retire(p, &item, &tasks[i]))
            plan_put(p, late, &item);
        else if (tasks[i].stage < board_stage_Done && !web_has(p->backlog->records, tasks[i].name))
            backlog_count(p->backlog, what, tasks[i].name);
    }
}

/* --- the plan --------------------------------------------------------------------------------- */

/* Among equal priorities a board hands out the oldest task first. */
static int plan_by_age(const void *a, const void *b)
{
    const struct import_node *x = a, *y = b;

    if (x->created_ms != y->created_ms)
        return x->created_ms < y->created_ms ? -1 : 1;
    return (x->position > y->position) - (x->position < y->position);
}

/* The board holds a quarter more than one author may have, for all the others. */
static int plan_check_room(struct import_plan *p, struct mk_fault *reterr)
{
    const size_t most = p->board->open_max;
    size_t all = 0, room;
    const char *author;
    json_t *count;

    for (size_t i = 0; i < p->n_nodes; i++)
        p->open += p->nodes[i].present == NULL && p->nodes[i].stage == board_stage_Open;
    json_object_foreach(p->known->open, author, count)
    {
        all += (size_t)json_integer_value(count);
    }
    room = mk_min(mk_sub_sat(most, web_get_number(p->known->open, MK_HEX(&p->board->me))),
                  mk_sub_sat(most + most / 4, all));
    if (most == 0 || p->open <= room)
        return 0;
    return mk_fault(
        reterr, MK_EFULL,
        "the backlog adds %zu open tasks, but there is room for only %zu (an author may "
        "have %zu); import a part of it, or treat a status as done with --done",
        p->open, room, most);
}

int import_plan_make(struct import_plan *p, struct mk_fault *reterr)
{
    struct mk_buf late = {0};
    const char *name;
    json_t *record;
    int rv;

    p->postponed = json_object();
    p->export_only = json_object();
    p->changes = json_object();
    p->left = json_array();
    p->close_commands = json_array();
    p->nodes =
        mk_arena_take(&p->arena, (json_object_size(p->backlog->records) + 1) * sizeof *p->nodes);
    json_object_foreach(p->backlog->records, name, record)
    {
        p->nodes[p->n_nodes] =
            (struct import_node){record, name, p->n_nodes, import_date_ms(record, "created_at"),
                                 (enum backlog_damage)web_get_number(p->backlog->damage, name)};
        p->n_nodes++;
    }
    mk_sort(p->nodes, p->n_nodes, sizeof *p->nodes, plan_by_age);
    rv = import_match(p, reterr);
    if (rv == 0)
        rv = plan_check_room(p, reterr);
    if (rv == 0)
        plan_unlisted(p, &late);
    if (rv == 0)
        import_order(p);
    for (const struct import_node *n = p->first; rv == 0 && n != NULL; n = n->next) {
        p->present += n->present != NULL;
        if (n->present != NULL && n->present->uncertified)
            backlog_count(p->backlog, "tasks that have only one host's uncertified record, skipped",
                          n->name);
        else if (!n->is_own_export && !plan_record(p, &late, n))
            plan_oversized(p, &late, n);
        json_object_clear(n->record); /* so that the items can reuse its memory */
        if (p->progress != NULL)
            p->progress(p);
    }
    mk_buf_put(&p->items, late.p, late.n);
    mk_buf_done(&late);
    return rv;
}

void import_plan_done(struct import_plan *p)
{
    json_decref(p->postponed);
    json_decref(p->export_only);
    json_decref(p->changes);
    json_decref(p->left);
    json_decref(p->moves);
    json_decref(p->close_commands);
    mk_buf_done(&p->items);
    mk_arena_done(&p->arena);
}

bool import_plan_has_ended(const struct import_plan *p, size_t next)
{
    return next >= p->items.n / sizeof(struct mk_bytes);
}

struct board_import import_plan_batch(const struct import_plan *p, size_t *io_next,
                                      struct mk_arena *a)
{
    const struct mk_bytes *all = (const void *)p->items.p;
    struct board_import_item *items = mk_arena_take(a, BOARD_IMPORT_MAX * sizeof *items);
    size_t n = 0;

    for (size_t bytes = 0; n < BOARD_IMPORT_MAX && !import_plan_has_ended(p, *io_next);
         ++*io_next) {
        bytes += all[*io_next].n;
        if (bytes > BATCH_BYTES_MAX && n > 0)
            break;
        /* The plan has encoded it itself. */
        (void)mk_decode(&items[n++], &board_import_item_type, all[*io_next], a, NULL);
    }
    return (struct board_import){{items, n}};
}
