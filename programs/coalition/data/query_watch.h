/* query_watch.h - `call --watch`: asks a query again and again, and shows each new answer. */
#ifndef PROGRAM_QUERY_WATCH_H
#define PROGRAM_QUERY_WATCH_H

#include <mosaik/query.h>

struct query_watch {
    struct mk_env *loop;
    struct mk_bond *bond;
    struct mk_query_request request;
    struct mk_bytes first; /* the answer that has been shown */
    void (*show)(void *arg, const struct mk_query_result *result, struct mk_arena *a);
    void *arg;
};

/** Goes on through outages. Returns any other error of the query. */
int query_watch_run(const struct query_watch *w, struct mk_fault *reterr);

#endif
