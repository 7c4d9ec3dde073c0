/* series.c - see series.h. */
#include "state/series.h"

#include "state/state_int.h"

#include <internal/series.h>

bool mk_series_has(const struct mk_state *s, const struct mk_execute *x)
{
    return x->number >= MK_SERIES_NUMBER && s->level >= MK_PROTOCOL_SERIES;
}

bool mk_series_is_opening(const struct mk_state *s, const struct mk_execute *x)
{
    return mk_series_has(s, x) && x->number == MK_SERIES_NUMBER;
}

static struct mk_session *series_session(const struct mk_state *s, const struct mk_execute *x)
{
    return mk_sessions_find(&s->sessions, &x->sender, x->session & ~MK_SERIES_SLOTS);
}

/* Has its session a later number, or was it evicted? */
static bool series_is_overtaken(const struct mk_state *s, const struct mk_execute *x)
{
    const bool is_kept = mk_sessions_find(&s->sessions, &x->sender, x->session) != NULL;
    struct mk_bytes unused;

    return mk_sessions_look(&s->sessions, &x->sender, x->session, is_kept ? x->number : 1,
                            &unused) != MK_SESSION_NEW;
}

int mk_series_check(const struct mk_state *s, const struct mk_execute *x, const char **ret_why)
{
    const bool is_own_session = (x->session & MK_SERIES_SLOTS) == 0;
    const struct mk_session *series;

    if (!mk_series_has(s, x))
        return 0;
    series = series_session(s, x);
    *ret_why = "the committee no longer knows this command's outcome";
    if (series_is_overtaken(s, x) || is_own_session != mk_series_is_opening(s, x))
        return MK_EUNKNOWN;
    if (is_own_session)
        return 0;
    if (series == NULL || series->number < MK_SERIES_NUMBER || series->number >= x->number)
        return MK_EUNKNOWN;
    *ret_why = "an earlier command of its series has not been applied yet";
    return series->number + 1 == x->number ? 0 : MK_EFULL;
}

/* The series is kept until the latest end of its commands, so its opening has ended by then too. */
void mk_series_advance(struct mk_state *s, const struct mk_execute *x, uint64_t end_ms)
{
    struct mk_session *series = mk_series_has(s, x) ? series_session(s, x) : NULL;
    struct mk_buf outcome = {0};

    if (series == NULL || mk_series_is_opening(s, x))
        return;
    mk_buf_put(&outcome, series->outcome, series->n);
    series = mk_sessions_keep(&s->sessions, &x->sender, x->session & ~MK_SERIES_SLOTS, x->number,
                              s->time_ms, mk_buf_bytes(&outcome));
    series->end_ms = mk_max(series->end_ms, end_ms);
    mk_buf_done(&outcome);
}
