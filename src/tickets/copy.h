/* copy.h - tickets outlive the message that brought them, because bearers are judged again. */
#ifndef TICKETS_COPY_H
#define TICKETS_COPY_H

#include <mosaik/bytes.h>

/** The array and each ticket's bytes, in the arena. Never NULL. */
static inline struct mk_bytes *mk_tickets_copy(const struct mk_bytes *tickets, size_t n,
                                               struct mk_arena *arena)
{
    struct mk_bytes *v = mk_arena_take(arena, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = MK_BYTES(mk_arena_copy(arena, tickets[i].p, tickets[i].n), tickets[i].n);
    return v;
}

#endif
