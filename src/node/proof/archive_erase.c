/* archive_erase.c - an archive drops what the committee has erased (internal/archive.h). */
#include "node/proof/archive_int.h"

#include "collections/erasures.h"

#include <string.h>

/* false: it is not held, or has no payload any more. */
static bool erase_item(struct mk_archive *a, uint64_t index)
{
    struct mk_archive_item **item = &a->items[index % MK_ARCHIVE_ITEMS_MAX];

    if (index < a->status.first || index > a->status.last || (*item)->erased)
        return false;
    a->bytes -= (*item)->n;
    memset((*item)->payload, 0, (*item)->n);
    (*item)->n = 0;
    (*item)->erased = true;
    return true;
}

static void erase_items(struct mk_archive *a)
{
    size_t n = 0, held = 0;
    const struct mk_erasures *e = mk_follow_erasures(a->follow, &n);
    struct mk_head stored;

    if (e == NULL || n == 0)
        return;
    for (size_t i = 0; i < n; i++)
        held += erase_item(a, mk_erasures_at(e, i)->index);
    /* The file may have items that this archive never loaded. */
    if (held > 0 || (mk_archive_disk_head(a, &stored) &&
                     !mk_id_eq(&stored.state, &mk_follow_certificate(a->follow)->head.state)))
        mk_archive_disk_replace(a);
}

static void erase_states(struct mk_archive *a)
{
    const uint64_t past = mk_follow_past_erased(a->follow);
    struct mk_head stored;

    for (unsigned i = 0; i < MK_ARCHIVE_STATES_MAX; i++)
        if (a->states[i].certificate != NULL && a->states[i].certificate->head.index < past)
            mk_archive_state_drop(&a->states[i]);
    if (mk_archive_disk_head(a, &stored) && stored.index < past)
        mk_archive_disk_replace(a);
}

void mk_archive_erase(struct mk_archive *a)
{
    if (mk_surface_keyed(a->spec->kind))
        erase_states(a);
    else
        erase_items(a);
    mk_archive_notify(a);
}

bool mk_archive_is_erased(const struct mk_archive *a, uint64_t index)
{
    return index >= a->status.first && index <= a->status.last &&
           a->items[index % MK_ARCHIVE_ITEMS_MAX]->erased;
}
