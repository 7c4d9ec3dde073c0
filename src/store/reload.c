/* reload.c - see reload.h. The log is opened a second time, read-only. */
#include "store/reload.h"

#include "store/store_int.h"

uint64_t mk_store_appended(const struct mk_store *s)
{
    return s->lsn;
}

static void reload_take_entries(struct mk_store_group *g, struct mk_store_group *from)
{
    g->kept = from->kept;
    g->kept_first = from->kept_first;
    g->n_kept = from->n_kept;
    g->cap_kept = from->cap_kept;
    from->kept = NULL;
    from->n_kept = from->cap_kept = 0;
}

int mk_store_reload(struct mk_store_group *g, struct mk_fault *reterr)
{
    struct mk_store_group *found;
    struct mk_store *copy;
    int rv;

    mk_stored_forget(g);
    if (g->first > g->last || g->damage[0] != '\0')
        return 0;
    rv = mk_store_open(g->store->env, &copy, &(struct mk_store_options){.read_only = true}, reterr);
    if (rv != 0)
        return rv;
    found = mk_store_find(copy, &g->id);
    if (found != NULL && found->damage[0] != '\0')
        rv = mk_fault(reterr, MK_ECORRUPT, "%s", found->damage);
    else if (found == NULL || found->first != g->first || found->last != g->last)
        rv = mk_fault(reterr, MK_ECORRUPT, "log: the disk has other entries than were written");
    else
        reload_take_entries(g, found);
    mk_store_close(copy, NULL, NULL);
    return rv;
}
