/* driver.c - runs the reader while this member leads, and commits its lines in order. */
#include "feed/internal.h"

#include <internal/duties.h>

#define QUEUE_BYTES_MAX (16u << 20)
#define DRIVER_OF(p, field) mk_container_of(p, struct feed_driver, field)

struct feed_queued {
    struct mk_list node;
    struct mk_buf command;
};

struct feed_driver {
    struct mk_driver driver;
    struct mk_host *host;
    struct sources_child child;
    struct mk_list queue;
    size_t queued_bytes;
    struct mk_exec exec;
    bool committing, retired;
    uint64_t committed, dropped;
};

enum { COMMITTED = SOURCES_METRICS_COUNT, DROPPED };
const struct mk_metric feed_metrics[] = {
    SOURCES_METRICS("feed_"),
    [COMMITTED] = {"feed_committed_total", NULL, "Items that this member committed.", true},
    [DROPPED] = {"feed_dropped_total", NULL, "Records lost because the queue was full.", true},
    {0},
};

static void driver_dequeue(struct feed_driver *d)
{
    struct feed_queued *q = mk_container_of(mk_list_pop(&d->queue), struct feed_queued, node);

    d->queued_bytes -= q->command.cap;
    mk_buf_done(&q->command);
    mk_free(q);
}

static void driver_commit_next(struct feed_driver *d)
{
    const struct feed_queued *q = mk_container_of(d->queue.next, struct feed_queued, node);

    if (d->committing || mk_list_empty(&d->queue))
        return;
    d->committing = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&q->command)) == 0;
    if (d->committing)
        driver_dequeue(d);
}

static void driver_changed(struct mk_driver *driver)
{
    struct feed_driver *d = DRIVER_OF(driver, driver);

    mk_host_expect(d->host, MK_DUTY_ANY_COMMAND, 0, MK_DUTY_SILENCE_MS);
    if (mk_host_leads(d->host) && !d->retired)
        sources_child_start(&d->child, d->host);
    else
        sources_child_stop(&d->child);
    driver_commit_next(d);
}

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct feed_driver *d = DRIVER_OF(x, exec);

    (void)outcome;
    d->committing = false;
    d->committed += status == 0;
    d->retired |= status == MK_ERETIRED;
    if (status == MK_EREFUSED)
        mk_host_log(d->host, "an item was refused: %s", fault->text);
    if (status != MK_ECANCELED)
        driver_changed(&d->driver);
}

static void driver_enqueue(struct feed_driver *d, const struct feed_command *c)
{
    struct feed_queued *q;

    if (c->tag == feed_command_Depth && !mk_list_empty(&d->queue))
        driver_dequeue(d); /* only the newest book matters */
    if (d->queued_bytes > QUEUE_BYTES_MAX) {
        if (d->dropped++ == 0)
            mk_host_log(d->host, "the source is faster than the committee; records are dropped");
        return;
    }
    q = mk_alloc(sizeof *q);
    mk_encode(&q->command, &feed_command_type, c);
    d->queued_bytes += q->command.cap;
    mk_list_add_tail(&d->queue, &q->node);
    driver_commit_next(d);
}

static bool driver_line(struct sources_child *child, const json_t *object, struct mk_str text)
{
    struct mk_arena arena = {0};
    struct feed_command c;
    int rv = coa_read_json(&c, &feed_command_type, "line", text, &arena, NULL);

    (void)object;
    if (rv == 0)
        driver_enqueue(DRIVER_OF(child, child), &c);
    mk_arena_done(&arena);
    return rv == 0;
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    (void)reterr;
    DRIVER_OF(driver, driver)->host = h;
    driver_changed(driver);
    return 0;
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct feed_driver *d = DRIVER_OF(driver, driver);

    mk_buf_printf(json, "\"committed\":%llu,\"dropped\":%llu", (unsigned long long)d->committed,
                  (unsigned long long)d->dropped);
    if (d->child.host != NULL) {
        mk_buf_put_u8(json, ',');
        sources_child_status(&d->child, json);
    }
}

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *m)
{
    const struct feed_driver *d = DRIVER_OF(driver, driver);

    if (d->child.host != NULL)
        sources_child_metrics(&d->child, m, feed_metrics);
    mk_metric_put(m, &feed_metrics[COMMITTED], NULL, d->committed);
    mk_metric_put(m, &feed_metrics[DROPPED], NULL, d->dropped);
}

static void driver_stop(struct mk_driver *driver)
{
    struct feed_driver *d = DRIVER_OF(driver, driver);

    while (!mk_list_empty(&d->queue))
        driver_dequeue(d);
    sources_child_done(&d->child);
    mk_free(d);
}

int feed_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .stop = driver_stop,
                                             .metrics = driver_metrics};
    struct feed_driver *d;

    if (!s->member)
        return 0;
    d = mk_alloc(sizeof *d);
    *d = (struct feed_driver){
        .driver.ops = &ops, .child.line = driver_line, .exec.cb = driver_answered};
    mk_list_init(&d->queue);
    if (sources_child_init(&d->child, s, "feed read", 1, reterr) != 0) {
        driver_stop(&d->driver);
        return MK_EINVALID;
    }
    *ret = &d->driver;
    return 0;
}
