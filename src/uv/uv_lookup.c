/* Looking names up, each on a thread of its own.
 *
 * getaddrinfo() blocks for as long as a name server is silent, and cannot be canceled. In a pool,
 * one dead name would hold up the others and the program's exit. So the threads are detached, and
 * all who ask for a name meanwhile share its query: a dead name that is dialed again and again
 * costs one thread. A query that outlasts its loop is freed by its thread. */
#include "uv/uv_env.h"

#include <netdb.h>
#include <string.h>

#define LOOKUP_QUERIES_MAX 64u /* of a loop */

struct query {
    struct mk_uv_job job;
    struct mk_uv_env *env;  /* under lookup_lock; NULL: the loop is gone */
    struct mk_list node;    /* in env->queries */
    struct mk_list waiting; /* struct mk_uv_lookup.node */
    struct addrinfo *found;
    char host[];
};

static pthread_mutex_t lookup_lock = PTHREAD_MUTEX_INITIALIZER;

static void lookup_free(struct query *q)
{
    if (q->found != NULL)
        freeaddrinfo(q->found);
    mk_free(q);
}

static void *lookup_thread(void *arg)
{
    struct query *q = arg;

    if (getaddrinfo(q->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &q->found) != 0)
        q->found = NULL;
    pthread_mutex_lock(&lookup_lock);
    if (q->env != NULL)
        mk_uv_job_finish(q->env, &q->job);
    else
        lookup_free(q);
    pthread_mutex_unlock(&lookup_lock);
    return NULL;
}

static void lookup_done(struct mk_uv_job *j)
{
    struct query *q = mk_container_of(j, struct query, job);
    struct mk_list *n;

    mk_list_del(&q->node);
    while ((n = mk_list_pop(&q->waiting)) != NULL) {
        struct mk_uv_lookup *l = mk_container_of(n, struct mk_uv_lookup, node);

        l->cb(l, q->found);
    }
    lookup_free(q);
}

/* The query under way for host, or a new one; NULL without a thread for it. */
static struct query *lookup_query(struct mk_uv_env *e, const char *host)
{
    unsigned under_way = 0;
    struct query *q;
    pthread_t thread;

    mk_list_each_of (struct query, query, &e->queries, node) {
        q = query;
        if (strcmp(q->host, host) == 0)
            return q;
        if (++under_way == LOOKUP_QUERIES_MAX)
            return NULL;
    }
    q = mk_alloc(sizeof *q + strlen(host) + 1);
    q->job.done = lookup_done;
    q->env = e;
    mk_list_init(&q->waiting);
    memcpy(q->host, host, strlen(host));
    if (!mk_uv_thread_start(&thread, lookup_thread, q)) {
        lookup_free(q);
        return NULL;
    }
    pthread_detach(thread);
    mk_list_add_tail(&e->queries, &q->node);
    return q;
}

bool mk_uv_lookup_start(struct mk_uv_env *e, struct mk_uv_lookup *l, const char *host)
{
    struct query *q = lookup_query(e, host);

    if (q != NULL)
        mk_list_add_tail(&q->waiting, &l->node);
    return q != NULL;
}

void mk_uv_lookup_cancel(struct mk_uv_lookup *l)
{
    if (l->node.next != NULL)
        mk_list_del(&l->node);
}

void mk_uv_lookups_abandon(struct mk_uv_env *e)
{
    struct mk_list *n;

    pthread_mutex_lock(&lookup_lock);
    while ((n = mk_list_pop(&e->queries)) != NULL) {
        struct query *q = mk_container_of(n, struct query, node);

        q->env = NULL;
        if (q->job.finished) {
            mk_list_del(&q->job.node);
            lookup_free(q);
        }
    }
    pthread_mutex_unlock(&lookup_lock);
}
