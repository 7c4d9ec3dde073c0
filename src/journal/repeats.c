/* repeats.c - see repeats.h. */
#include "journal/repeats.h"

#include <string.h>

#define REPEATS_SLOTS ((size_t)1 << 16)
#define REPEATS_FULL (REPEATS_SLOTS / 4)    /* a generation ends with the block that passes it */
#define REPEATS_MAX (REPEATS_SLOTS / 4 * 3) /* or at once, here */

void mk_repeats_done(struct mk_repeats *s)
{
    mk_free(s->newer.slots);
    mk_free(s->older.slots);
    memset(s, 0, sizeof *s);
}

void mk_repeats_advance(struct mk_repeats *s)
{
    if (s->newer.n < REPEATS_FULL)
        return;
    mk_free(s->older.slots);
    s->older = s->newer;
    s->newer = (struct mk_repeats_generation){0};
}

static struct mk_id *repeats_slot(const struct mk_repeats_generation *g, const struct mk_id *name)
{
    size_t at = (size_t)name->b[0] << 8 | name->b[1];

    while (!mk_id_is_zero(&g->slots[at]) && !mk_id_eq(&g->slots[at], name))
        at = (at + 1) % REPEATS_SLOTS;
    return &g->slots[at];
}

bool mk_repeats_add(struct mk_repeats *s, const struct mk_id *name)
{
    struct mk_id *slot;

    if (s->newer.n == REPEATS_MAX)
        mk_repeats_done(s);
    if (s->newer.slots == NULL)
        s->newer.slots = mk_alloc(REPEATS_SLOTS * sizeof *s->newer.slots);
    slot = repeats_slot(&s->newer, name);
    if (!mk_id_is_zero(slot))
        return false;
    *slot = *name;
    s->newer.n++;
    return s->older.slots == NULL || mk_id_is_zero(repeats_slot(&s->older, name));
}
