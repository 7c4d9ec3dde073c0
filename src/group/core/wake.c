/* wake.c - see wake.h. */
#include "group/core/wake.h"

void mk_group_wake_log(struct mk_group *g)
{
    mk_later(g->env, &g->wake.task);
}

void mk_group_wake(struct mk_group *g)
{
    g->wake.full = true;
    mk_group_wake_log(g);
}

void mk_group_applied(struct mk_group *g)
{
    g->wake.changed = true;
    mk_group_wake_log(g);
}

void mk_group_changed(struct mk_group *g)
{
    g->wake.changed = true;
    mk_group_wake(g);
}

void mk_wake_begin_full(struct mk_group *g)
{
    g->wake.full = false;
}

void mk_wake_watches(struct mk_group *g)
{
    if (!g->wake.changed)
        return;
    g->wake.changed = false;
    mk_list_each_of (struct mk_group_watch, w, &g->wake.watches, node)
        w->changed(w);
}

void mk_group_watch(struct mk_group *g, struct mk_group_watch *w)
{
    mk_list_add_tail(&g->wake.watches, &w->node);
}

void mk_group_unwatch(struct mk_group_watch *w)
{
    if (w->node.next != NULL)
        mk_list_del(&w->node);
}

void mk_wake_init(struct mk_group *g, void (*turn)(struct mk_task *t))
{
    g->wake.task.cb = turn;
    mk_list_init(&g->wake.watches);
}
