/* pace.c - a follower's two deadlines: silence, and the least rate. See pace.h. */
#include "reader/pace.h"

#include <stdio.h>

static unsigned pace_rate(const struct mk_pace *p)
{
    return MK_PACE_RATE >> p->halvings;
}

void mk_pace_restart(struct mk_pace *p, uint64_t now)
{
    *p = (struct mk_pace){.since_ns = now, .moved_ns = now, .halvings = p->halvings};
}

void mk_pace_welcome(struct mk_pace *p)
{
    p->welcomes++;
}

void mk_pace_advance(struct mk_pace *p, uint64_t now, size_t bytes)
{
    if (p->welcomes > 1)
        return;
    p->moved_ns = now;
    p->bytes += bytes;
}

static uint64_t pace_heard_ns(const struct mk_pace *p, struct mk_arriving a)
{
    return mk_max(p->moved_ns, p->welcomes > 1 ? 0 : a.at_ns);
}

uint64_t mk_pace_deadline(const struct mk_pace *p, struct mk_arriving a, uint64_t patience_ns)
{
    uint64_t earned_ms = (p->bytes + a.bytes) * 1000 / pace_rate(p);

    return mk_min(pace_heard_ns(p, a), p->since_ns + earned_ms * MK_MS) + patience_ns;
}

void mk_pace_expire(struct mk_pace *p, char ret[MK_REASON_MAX], uint64_t now, struct mk_arriving a,
                    uint64_t patience_ns)
{
    uint64_t silent_ns = now - pace_heard_ns(p, a);

    if (silent_ns >= patience_ns / 2) {
        snprintf(ret, MK_REASON_MAX, "silent: no progress for %llu ms",
                 (unsigned long long)(silent_ns / MK_MS));
        return;
    }
    snprintf(ret, MK_REASON_MAX, "slow: fewer than %u bytes a second", pace_rate(p));
    if (pace_rate(p) > MK_PACE_RATE_MIN)
        p->halvings++;
}
