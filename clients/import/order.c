/* order.c - which dependencies become links on the board, and the order of posting.
 *
 * A task follows its parent and its blockers, so that nobody can take it too early. Only where
 * those two conflict, as when an epic waits for its own children, a link is added afterwards. */
#include "import/plan.h"
#include "import/texts.h"

enum walk { WALK_PARENTS, WALK_BLOCKERS, WALK_BOTH };

struct visit {
    struct import_node *from;
    struct import_node *child; /* that waits for this one to be placed */
    size_t link;
    bool entered, left;
};

struct order {
    struct import_plan *plan;
    struct visit *visits;
    struct import_node *last;
};

static void order_drop(struct import_plan *p, const struct import_node *n, struct import_link *l,
                       const char *why)
{
    l->to = NULL;
    if (n->present == NULL)
        backlog_count(p->backlog, why, n->name);
}

static bool order_is_unfinished(const struct import_node *n)
{
    return n->stage != board_stage_Done && n->stage != board_stage_Cancelled;
}

/* Why a task does not get this blocker, or NULL. */
static const char *order_why_no_blocker(const struct import_node *n, const struct import_node *to)
{
    if (!order_is_unfinished(n))
        return NULL;
    if (to->stage == board_stage_Cancelled ||
        (n->present == NULL && to->present != NULL && to->present->stage == board_stage_Cancelled &&
         to->present->state != NULL && to->present->state->base.stage.tag == to->stage))
        return "blockers that are cancelled";
    return web_is(to->record, "status", "pinned") ? "blockers that are pinned, and never end"
                                                  : NULL;
}

/* `to` is the record with the id that a link names, or NULL. */
static void order_note_damage(const struct backlog *b, struct import_node *n, const json_t *link,
                              const struct import_node *to)
{
    const bool is_unread = backlog_unread(b, web_get_text(link, "depends_on_id")) != NULL;
    const bool awaits_children = backlog_relation_of(link) == BACKLOG_AFTER_CHILDREN;

    /* A skipped record's id and parent may be unknown. */
    n->awaits_skipped |= (b->n_skipped > 0 && (to == NULL || awaits_children)) ||
                         (is_unread && (to == NULL || to->stage == board_stage_Cancelled));
    n->n_unread += to == NULL && (is_unread || json_is_true(backlog_unread(b, "")));
    n->may_lack_links |= n->awaits_skipped || (awaits_children && json_array_size(b->damaged) > 0);
}

/* Any type but those of beads may be a misspelled `blocks`. */
static void order_note_type(struct import_plan *p, const struct import_node *n, const json_t *link)
{
    static const char *const known[] = {
        "related",    "relates-to",  "discovered-from", "replies-to",  "duplicates",
        "supersedes", "authored-by", "assigned-to",     "approved-by", "attests",
        "tracks",     "until",       "caused-by",       "validates",   "delegated-from"};
    const struct mk_str type = import_clip(web_get_str(link, "type"), BOARD_TAG_MAX);

    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (mk_str_is(type, known[i]))
            return;
    }
    backlog_count(p->backlog,
                  mk_arena_printf(&p->arena,
                                  "dependencies of the unknown type \"%.*s\", which do not block",
                                  (int)type.n, type.p),
                  n->name);
}

static void order_resolve(struct import_plan *p, struct import_node *n, const json_t *index)
{
    const json_t *list = json_object_get(n->record, "dependencies");

    n->may_lack_links = n->damage >= BACKLOG_EMPTY_LINK || n->may_be_namesake;
    n->n_links = json_array_size(list);
    n->links = mk_arena_take(&p->arena, n->n_links * sizeof *n->links);
    for (size_t i = 0; i < n->n_links; i++) {
        const json_t *d = json_array_get(list, i);
        const enum backlog_relation relation = backlog_relation_of(d);
        const char *other = web_get_text(d, "depends_on_id");
        struct import_link *l = &n->links[i];

        if (relation == BACKLOG_RELATED) { /* shown.c has those */
            if (order_is_unfinished(n))
                order_note_type(p, n, d);
            continue;
        }
        l->is_parent = relation == BACKLOG_PARENT;
        l->to = &p->nodes[web_get_number(index, other)];
        order_note_damage(p->backlog, n, d, web_has(index, other) ? l->to : NULL);
        n->links_outside |= !web_has(index, other);
        if (!web_has(index, other))
            order_drop(p, n, l, "links to tasks that are not in the source");
        else if (l->to->present != NULL && l->to->present->uncertified)
            order_drop(p, n, l, "links to tasks that have only an uncertified record");
        else if (l->is_parent && n->parent != NULL)
            order_drop(p, n, l, "parents after the first");
        else if (l->is_parent)
            n->parent = l->to;
        else if (relation != BACKLOG_AFTER_CHILDREN && order_why_no_blocker(n, l->to) != NULL)
            order_drop(p, n, l, order_why_no_blocker(n, l->to));
        n->awaits_failure |=
            relation == BACKLOG_FALLBACK && l->to != NULL && order_is_unfinished(l->to);
    }
}

static void order_list_children(struct import_plan *p)
{
    for (size_t i = p->n_nodes; i-- > 0;) {
        struct import_node *n = &p->nodes[i];

        if (n->parent == NULL)
            continue;
        n->parent->has_done_child |= !order_is_unfinished(n);
        if (order_is_unfinished(n)) {
            n->open_sibling = n->parent->open_child;
            n->parent->open_child = n;
        }
    }
}

/* Replaces a link `waits-for` by links to what it waits for in beads: the other's open children. */
static void order_expand(struct import_plan *p, struct mk_buf *io_implied, struct import_node *n,
                         size_t i)
{
    const json_t *d = json_array_get(json_object_get(n->record, "dependencies"), i);
    json_t *given = json_object_get(d, "metadata");
    json_t *terms =
        json_is_string(given) ? web_parse(mk_str_bytes(web_str(given)), NULL) : json_incref(given);
    const bool any = web_is(terms, "gate", "any-children");
    struct import_node *other = n->links[i].to;
    struct import_node *child =
        order_is_unfinished(n) && !(any && other->has_done_child) ? other->open_child : NULL;

    if (!json_is_true(json_object_get(terms, "also_blocks")) ||
        order_why_no_blocker(n, other) != NULL)
        n->links[i].to = NULL;
    if (any && child != NULL && child->open_sibling != NULL && n->present == NULL)
        backlog_count(p->backlog, "tasks that wait for all subtasks of another instead of any",
                      n->name);
    /* One more than fits, so that the excess is reported. */
    for (size_t k = 0; child != NULL && k <= BOARD_AFTER_MAX; child = child->open_sibling) {
        if (order_why_no_blocker(n, child) != NULL)
            continue;
        mk_buf_put(io_implied, &(struct import_link){child, .is_implied = true},
                   sizeof(struct import_link));
        k++;
    }
    json_decref(terms);
}

static void order_add_implied(struct import_plan *p, struct import_node *n)
{
    const json_t *list = json_object_get(n->record, "dependencies");
    struct mk_buf implied = {0}, all = {0};

    for (size_t i = 0; i < n->n_links; i++) {
        if (n->links[i].to != NULL &&
            backlog_relation_of(json_array_get(list, i)) == BACKLOG_AFTER_CHILDREN)
            order_expand(p, &implied, n, i);
    }
    if (implied.n == 0)
        return;
    mk_buf_put(&all, n->links, n->n_links * sizeof *n->links);
    mk_buf_put(&all, implied.p, implied.n);
    n->links = mk_arena_copy(&p->arena, all.p, all.n);
    n->n_links = all.n / sizeof *n->links;
    mk_buf_done(&implied);
    mk_buf_done(&all);
}

/* False: there is no room. */
static bool order_add_blocker(struct import_node *n, struct import_node *blocker)
{
    for (size_t i = 0; i < n->n_after; i++) {
        if (mk_id_eq(&n->after[i]->id, &blocker->id))
            return true;
    }
    if (n->n_after == BOARD_AFTER_MAX)
        return false;
    n->after[n->n_after++] = blocker;
    return true;
}

static void order_choose_blockers(struct import_plan *p, struct import_node *n, bool unfinished)
{
    for (size_t i = 0; i < n->n_links; i++) {
        struct import_link *l = &n->links[i];

        if (l->to != NULL && !l->is_parent && order_is_unfinished(l->to) == unfinished &&
            !order_add_blocker(n, l->to))
            order_drop(p, n, l,
                       unfinished ? "unfinished blockers beyond 16 of one task"
                                  : "finished blockers beyond 16 of one task");
    }
}

/* Appends a node, after those of its ancestors that have no place yet. */
static void order_place(struct order *o, struct import_node *n)
{
    while (n->rank == 0 && n->parent != NULL && n->parent->rank == 0) {
        o->visits[n->parent - o->plan->nodes].child = n;
        n = n->parent;
    }
    for (; n != NULL && n->rank == 0; n = o->visits[n - o->plan->nodes].child) {
        n->rank = o->last != NULL ? o->last->rank + 1 : 1;
        *(o->last != NULL ? &o->last->next : &o->plan->first) = n;
        o->last = n;
    }
}

/* One step of a depth-first search, which is a loop because chains can be thousands long. */
static struct import_node *order_step(struct order *o, struct import_node *n, enum walk walk)
{
    struct visit *v = &o->visits[n - o->plan->nodes], *next;
    struct import_link *l;

    v->entered = true;
    if (v->link == n->n_links) {
        v->left = true;
        if (walk == WALK_BOTH)
            order_place(o, n);
        return v->from;
    }
    l = &n->links[v->link++];
    if (l->to == NULL || walk == (l->is_parent ? WALK_BLOCKERS : WALK_PARENTS))
        return n;
    next = &o->visits[l->to - o->plan->nodes];
    if (!next->entered) {
        next->from = n;
        return l->to;
    }
    if (!next->left && walk != WALK_BOTH) {
        order_drop(o->plan, n, l, "links that would close a cycle");
        if (l->is_parent)
            n->parent = NULL;
    }
    return n;
}

static void order_walk(struct import_plan *p, enum walk walk)
{
    struct order o = {p, mk_arena_take(&p->arena, p->n_nodes * sizeof *o.visits)};

    for (size_t i = 0; i < p->n_nodes; i++) {
        struct import_node *n = o.visits[i].entered ? NULL : &p->nodes[i];

        while (n != NULL)
            n = order_step(&o, n, walk);
    }
}

void import_order(struct import_plan *p)
{
    json_t *index = json_object();

    for (size_t i = 0; i < p->n_nodes; i++)
        web_set_number(index, p->nodes[i].name, i);
    for (size_t i = 0; i < p->n_nodes; i++)
        order_resolve(p, &p->nodes[i], index);
    json_decref(index);
    order_walk(p, WALK_PARENTS);
    order_list_children(p);
    for (size_t i = 0; i < p->n_nodes; i++)
        order_add_implied(p, &p->nodes[i]);
    order_walk(p, WALK_BLOCKERS);
    for (size_t i = 0; i < p->n_nodes; i++) {
        order_choose_blockers(p, &p->nodes[i], true);
        order_choose_blockers(p, &p->nodes[i], false);
    }
    order_walk(p, WALK_BOTH);
}
