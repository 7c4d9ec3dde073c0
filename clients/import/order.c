/* order.c - which dependencies become links on the board, and the order of posting.
 *
 * A task follows its parent and its blockers, so that nobody can take it too early. Only where
 * those two conflict, as when an epic waits for its own children, a link is added afterwards. */
#include "import/plan.h"

#include <string.h>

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

static void order_resolve(struct import_plan *p, struct import_node *n, const json_t *index)
{
    const json_t *list = json_object_get(n->record, "dependencies");

    n->n_links = json_array_size(list);
    n->links = mk_arena_take(&p->arena, n->n_links * sizeof *n->links);
    for (size_t i = 0; i < n->n_links; i++) {
        const json_t *d = json_array_get(list, i);
        const char *other = web_get_text(d, "depends_on_id");
        struct import_link *l = &n->links[i];

        l->is_parent = backlog_relation_of(d) == BACKLOG_PARENT;
        l->to = &p->nodes[web_get_number(index, other)];
        if (backlog_relation_of(d) == BACKLOG_RELATED)
            order_drop(p, n, l, "links that name neither a blocker nor a parent");
        else if (!web_has(index, other))
            order_drop(p, n, l, "links to tasks that are not in the source");
        else if (l->to->present != NULL && l->to->present->uncertified)
            order_drop(p, n, l, "links to tasks that have only an uncertified record");
        else if (l->is_parent && n->parent != NULL)
            order_drop(p, n, l, "parents after the first");
        else if (l->is_parent)
            n->parent = l->to;
        else if (l->to->stage == board_stage_Cancelled && order_is_unfinished(n))
            order_drop(p, n, l, "blockers that are cancelled");
    }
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
    n->n_own = n->n_after;
}

/* In beads and Task Master, what blocks a task also blocks its subtasks. On a board it does not. */
static void order_inherit(struct import_plan *p, struct import_node *n)
{
    const json_t *exported = json_object_get(n->record, "coalition");
    const bool inherits = exported != NULL ? web_has(exported, "inherited_blockers")
                                           : strcmp(p->backlog->format, "beads") == 0 ||
                                                 strcmp(p->backlog->format, "Task Master") == 0;

    if (!inherits || n->parent == NULL || !order_is_unfinished(n))
        return;
    for (size_t i = 0; i < n->parent->n_after; i++) {
        struct import_node *b = n->parent->after[i];

        if (!order_is_unfinished(b) || b->parent == n->parent)
            continue;
        /* One that is not settled before the parent might close a cycle. */
        if ((b->rank == 0 || b->rank > n->parent->rank || b->waits_for_later ||
             !order_add_blocker(n, b)) &&
            n->present == NULL)
            backlog_count(p->backlog, "blockers of a parent that its subtask does not wait for",
                          n->name);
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
        for (size_t i = 0; i < n->n_after; i++)
            n->waits_for_later |= n->after[i]->rank == 0 || n->after[i]->waits_for_later;
        order_inherit(o->plan, n);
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
    order_walk(p, WALK_BLOCKERS);
    for (size_t i = 0; i < p->n_nodes; i++) {
        order_choose_blockers(p, &p->nodes[i], true);
        order_choose_blockers(p, &p->nodes[i], false);
    }
    order_walk(p, WALK_BOTH);
}
