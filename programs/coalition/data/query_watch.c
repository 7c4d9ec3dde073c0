/* query_watch.c - see query_watch.h.
 *
 * A query may depend on any surface and on the time, so nothing tells a client when to ask. */
#include "query_watch.h"

#include "program.h"

#include <mosaik/loop.h>

#define QUERY_WATCH_PAUSE_MS 1000u

static bool query_watch_never(void *arg)
{
    (void)arg;
    return false;
}

static bool query_watch_is_outage(int rv)
{
    return rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_EFULL || rv == MK_ENOTLEADER;
}

int query_watch_run(const struct query_watch *w, struct mk_fault *reterr)
{
    struct mk_id shown = mk_hash(w->first);
    bool is_served = true;
    int rv = 0;

    while (rv == 0 || query_watch_is_outage(rv)) {
        struct mk_query_result result;
        struct mk_arena arena = {0};
        struct mk_id answer;

        flush_output();
        (void)mk_loop_run_until(w->loop, query_watch_never, NULL, QUERY_WATCH_PAUSE_MS);
        rv = mk_query_ask_wait(w->bond, &result, &w->request, &arena, reterr);
        answer = mk_hash(result.answer);
        if (query_watch_is_outage(rv) && is_served)
            (void)complain(STATUS_DONE, "warning: the last answer may be old: %s", reterr->text);
        /* After an outage even the same answer is news. */
        if (rv == 0 && (!is_served || !mk_id_eq(&answer, &shown))) {
            w->show(w->arg, &result, &arena);
            shown = answer;
        }
        is_served = rv == 0;
        mk_arena_done(&arena);
    }
    return rv;
}
