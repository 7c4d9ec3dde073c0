/* links.c - the graph of blockers and parents, which has no cycles (state.h).
 *
 * A task waits for its blockers, and a parent for its children. Done tasks are part of the graph,
 * since they can be reopened. Archived ones are checked when they come back. */
#include "board/listing.h"
#include "board/state.h"

#define PATH_NAMES 7u /* that fit a refusal, beside the last */

enum { VIA_AFTER = 1, VIA_PARENT = 2 };

bool board_after_has(struct board_after after, const struct mk_id *task)
{
    for (size_t i = 0; i < after.n; i++)
        if (mk_id_eq(&after.v[i], task))
            return true;
    return false;
}

void board_links_replace(struct board_machine *b, const struct mk_id *task, struct board_after from,
                         struct board_after to)
{
    for (size_t i = 0; i < from.n; i++)
        coa_table_remove(&b->links, &(struct board_edge){from.v[i], *task});
    for (size_t i = 0; i < to.n; i++)
        coa_table_put(&b->links, &(struct board_edge){to.v[i], *task});
}

/* A breadth-first search through all that would wait for `task` after the edit. */
struct search {
    const struct board_machine *b;
    const struct mk_id *task;
    const struct board_edit *edit;
    unsigned via;
    struct coa_table reached; /* of board_edge: `first` waits for `task`; by age it is the queue */
};

static void links_visit(struct search *s, const struct mk_id *at)
{
    const struct coa_range dependants = coa_table_range(&s->b->links, at, sizeof *at);
    const struct board_detail *detail = board_detail_of(s->b, at);
    const struct mk_opt_id parent = mk_id_eq(at, s->task) ? s->edit->to.parent
                                    : detail != NULL      ? detail->parent
                                                          : (struct mk_opt_id){0};

    if ((s->via & VIA_PARENT) != 0 && parent.some)
        coa_table_ensure(&s->reached, &(struct board_edge){parent.v, *at});
    if ((s->via & VIA_AFTER) == 0)
        return;
    if (board_after_has(s->edit->to.after, at))
        coa_table_ensure(&s->reached, &(struct board_edge){*s->task, *at});
    for (size_t i = dependants.first; i < dependants.end; i++) {
        const struct board_edge *link = coa_table_at(&s->b->links, i);

        if (!mk_id_eq(&link->task, s->task))
            coa_table_ensure(&s->reached, &(struct board_edge){link->task, *at});
    }
}

static struct board_name links_name(const struct board_machine *b, struct mk_apply *a,
                                    const struct mk_id *task)
{
    const struct board_card *card = board_card_copy(b, a, task);

    return card != NULL ? board_name(task, card->name_bytes) : (struct board_name){"this task"};
}

static int links_refuse(const struct search *s, struct mk_apply *a, struct mk_fault *reterr)
{
    const struct mk_id *at = s->task;
    struct mk_buf path = {0};
    unsigned n = 0;

    do {
        const struct board_edge *step = coa_table_find(&s->reached, at);

        mk_buf_printf(&path, "%s -> ", n < PATH_NAMES ? links_name(s->b, a, at).text : "...");
        at = &step->task;
    } while (n++ < PATH_NAMES && !mk_id_eq(at, s->task));
    mk_fault(reterr, MK_EREFUSED, "cycle: each would wait for the next: %s%s", mk_buf_text(&path),
             links_name(s->b, a, s->task).text);
    mk_buf_done(&path);
    return MK_EREFUSED;
}

static int links_search(struct search s, struct mk_apply *a, struct mk_fault *reterr)
{
    const struct board_edge *step;
    int rv;

    s.reached = (struct coa_table){&board_edge_type, sizeof(struct mk_id)};
    links_visit(&s, s.task);
    for (step = coa_table_oldest(&s.reached); step != NULL && !mk_id_eq(&step->first, s.task);
         step = coa_table_newer(step))
        links_visit(&s, &step->first);
    rv = step != NULL ? links_refuse(&s, a, reterr) : 0;
    coa_table_clear(&s.reached);
    return rv;
}

/* Other trackers let a child wait for its parent, which can then still be taken by name. */
static int links_search_each_kind(struct search s, struct mk_apply *a, struct mk_fault *reterr)
{
    s.via = VIA_AFTER;
    if (links_search(s, a, reterr) != 0)
        return MK_EREFUSED;
    s.via = VIA_PARENT;
    return links_search(s, a, reterr);
}

bool board_links_close_cycle(const struct board_machine *b, struct mk_apply *a,
                             const struct mk_id *task, const struct board_fields *to)
{
    return links_search_each_kind((struct search){b, task, &(struct board_edit){.to = *to}}, a,
                                  NULL) != 0;
}

int board_links_check(const struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                      const struct board_edit *edit, bool imported, struct mk_fault *reterr)
{
    const struct board_fields *to = &edit->to;
    bool adds = (edit->changed & BOARD_SET_PARENT) != 0 && to->parent.some;

    if (adds && !board_is_known(b, a, &to->parent.v))
        return mk_fault(reterr, MK_EREFUSED, "parent: this board has no task %s",
                        MK_HEX(&to->parent.v));
    for (size_t i = 0; i < to->after.n; i++) {
        if (board_after_has(edit->from.after, &to->after.v[i]))
            continue;
        if (!board_is_known(b, a, &to->after.v[i]))
            return mk_fault(reterr, MK_EREFUSED, "after: this board has no task %s",
                            MK_HEX(&to->after.v[i]));
        adds = true;
    }
    if (!adds || !board_has_details(b))
        return 0;
    if (!imported)
        return links_search((struct search){b, task, edit, VIA_AFTER | VIA_PARENT}, a, reterr);
    return links_search_each_kind((struct search){b, task, edit}, a, reterr);
}
