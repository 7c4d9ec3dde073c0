/* reporter.c - see reporter.h. */
#include "span/reporter.h"
#include "span/page.h"

struct reporter {
    struct mk_driver driver;
    struct mk_driver_ops ops;
    const struct mk_machine *machine;
    struct society_page *page;
};

static int reporter_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    (void)reterr;
    society_page_start(mk_container_of(d, struct reporter, driver)->page, h);
    return 0;
}

static bool reporter_page(struct mk_driver *d, struct mk_str path, struct mk_buf *ret)
{
    return society_page_get(mk_container_of(d, struct reporter, driver)->page, path, ret);
}

static void reporter_stop(struct mk_driver *d)
{
    struct reporter *r = mk_container_of(d, struct reporter, driver);

    society_page_free(r->page);
    mk_free(r);
}

struct mk_driver *
society_reporter_new(const struct coa_start *s,
                     void (*status)(const struct mk_driver *d, struct mk_buf *json),
                     void (*metrics)(const struct mk_driver *d, struct mk_metrics *out))
{
    const struct mk_driver_ops ops = {.start = reporter_start,
                                      .status = status,
                                      .metrics = metrics,
                                      .page = reporter_page,
                                      .stop = reporter_stop};
    struct reporter *r;

    if (!s->member)
        return NULL;
    r = mk_alloc(sizeof *r);
    *r = (struct reporter){{&r->ops}, ops, s->machine, society_page_new(s)};
    return &r->driver;
}

const struct mk_machine *society_reported(const struct mk_driver *d)
{
    return mk_container_of(d, struct reporter, driver)->machine;
}
