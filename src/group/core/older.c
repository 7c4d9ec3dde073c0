/* older.c - see older.h. */
#include "group/core/older.h"

#include "group/core/core.h"

#define FACT_OLDER "met-older"

/* A blank member has no copy to keep. */
void mk_older_note(struct mk_group *g, const struct mk_link *link)
{
    if (link != NULL && !mk_link_speaks(link, MK_PROTOCOL_ACCESS) &&
        g->life.state != MK_GROUP_BLANK && !mk_older_was_met(g))
        mk_store_set(g->disk, NULL, FACT_OLDER, MK_BYTES("\1", 1));
}

bool mk_older_was_met(const struct mk_group *g)
{
    struct mk_bytes fact;

    return mk_store_get(g->disk, &fact, FACT_OLDER) == 0;
}
