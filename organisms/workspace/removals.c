/* removals.c - remembers which attachments were removed, since a host may offer one from its old
 * archive at any later time.
 *
 * The table is bounded. When it is full, the rows of the key with the most are merged into one that
 * ends all adoption for that key. So no removal is forgotten, and a key that removes very many
 * affects only itself. Files that are not adopted stay in the hosts' archives. */
#include "workspace/state.h"

static void removals_replace(struct coa_table *t, const struct workspace_removal *all)
{
    coa_table_remove_range(t, coa_table_range(t, &all->owner, sizeof all->owner));
    coa_table_put(t, all);
}

static void removals_merge(struct coa_table *t)
{
    struct workspace_removal merged = {.merged = true};
    size_t most = 1;

    for (size_t i = 0; i < t->n;) {
        const struct workspace_removal *row = coa_table_at(t, i);
        const size_t end = coa_table_range(t, &row->owner, sizeof row->owner).end;

        if (end - i > most) {
            most = end - i;
            merged.owner = row->owner;
        }
        i = end;
    }
    if (most == 1) /* every key has one row, so they become the row for all keys */
        coa_table_clear(t);
    removals_replace(t, &merged);
}

/* The row for all of that key's artifacts, or NULL. */
static const struct workspace_removal *removals_of_all(const struct coa_table *t,
                                                       const struct mk_peer *owner)
{
    const struct workspace_removal *row = coa_table_find(t, &(struct workspace_removal){*owner});

    return row != NULL ? row : coa_table_find(t, &(struct workspace_removal){0});
}

void workspace_note_removal(struct workspace_machine *w, const struct mk_peer *owner,
                            const struct mk_id *artifact)
{
    struct coa_table *t = &w->removals;

    if (!workspace_has_files(w) || removals_of_all(t, owner) != NULL ||
        mk_peer_eq(owner, &(struct mk_peer){{0}}))
        return;
    if (artifact == NULL)
        removals_replace(t, &(struct workspace_removal){*owner});
    else if (!mk_id_eq(artifact, &MK_ZERO_ID))
        coa_table_put(t, &(struct workspace_removal){*owner, *artifact});
    if (t->n > WORKSPACE_REMOVALS_MAX)
        removals_merge(t);
    MK_ASSERT(t->n <= WORKSPACE_REMOVALS_MAX);
}

enum workspace_adoption workspace_adoption_of(const struct mk_machine *m,
                                              const struct workspace_copy *copy)
{
    const struct coa_table *t = &workspace_machine_of(mk_machine_innermost(m))->removals;
    const struct workspace_removal *row = removals_of_all(t, &copy->owner);

    if (row == NULL)
        row = coa_table_find(t, &(struct workspace_removal){copy->owner, copy->artifact});
    if (row == NULL)
        return WORKSPACE_ADOPTABLE;
    return row->merged ? WORKSPACE_MAYBE_REMOVED : WORKSPACE_REMOVED;
}
