/* clock.c - the frame's time, which machine time or an Almanac's ticks move (span.h). */
#include "span/state.h"

uint64_t span_now(const struct span *s)
{
    return s->progress.now;
}

void span_advance(struct span *s, uint64_t now)
{
    bool first = s->progress.now == 0 && now > 0;

    for (size_t i = 0; first && i < s->n_seats; i++)
        s->seats[i].activity.heard = now;
    s->progress.now = mk_max(s->progress.now, now);
    if (first && s->rules.started != NULL)
        s->rules.started(s->inner, s);
}
