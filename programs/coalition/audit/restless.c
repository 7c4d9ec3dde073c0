/* restless.c - see restless.h. */
#include "restless.h"

#include <internal/code_hooks.h>

struct restless {
    struct mk_machine base;
    struct mk_machine_ops ops;
    const struct coa_service *service;
    const struct coa_start *start;
    struct mk_machine *first, *now; /* the first one stays, since ops borrows its surfaces */
    struct mk_fault failure;
};
#define RESTLESS(m) mk_container_of(m, struct restless, base)

/* A member's snapshot says which module is in force before the machine's own part. */
static int restless_copy_code(struct mk_machine *to, const struct mk_machine *from,
                              struct mk_fault *reterr)
{
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(from);
    struct mk_buf code = {0};
    int rv;

    if (hooks == NULL)
        return 0;
    hooks->save(mk_machine_innermost(from), &code);
    while (to->inner != NULL)
        to = to->inner;
    rv = hooks->load(to, mk_buf_bytes(&code), /* take= */ true, reterr);
    mk_buf_done(&code);
    return rv;
}

static void restless_renew(struct restless *r)
{
    struct mk_machine *old = r->now, *fresh = NULL;
    struct mk_fault fault = {{0}};
    struct mk_buf snapshot = {0};
    int rv = r->service->machine(&fresh, r->start, &fault);

    for (struct mk_machine *from = old, *to = fresh; rv == 0 && from != NULL; from = from->inner) {
        to->revision = from->revision;
        to = to->inner;
    }
    if (rv == 0)
        rv = restless_copy_code(fresh, old, &fault);
    if (rv == 0 && old->ops->snapshot != NULL) {
        old->ops->snapshot(old, &snapshot);
        rv = fresh->ops->restore(fresh, mk_buf_bytes(&snapshot), &fault);
    }
    mk_buf_done(&snapshot);
    if (rv == 0) {
        r->now = r->base.inner = fresh;
    } else {
        mk_fault_from(&r->failure, rv, &fault, "%s: %s", mk_strerror(rv), fault.text);
        old = fresh;
    }
    if (old != NULL && old != r->first)
        old->ops->free(old);
}

/** The machine for the next step. It is renewed before the step, not after it, because the group
 * may still look at what the last step lent it. */
static struct mk_machine *restless_next(struct mk_machine *m)
{
    restless_renew(RESTLESS(m));
    return RESTLESS(m)->now;
}

static int restless_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    m = restless_next(m);
    return m->ops->apply(m, a, command);
}

static void restless_advanced(struct mk_machine *m, struct mk_apply *a)
{
    m = restless_next(m);
    m->ops->advanced(m, a);
}

static void restless_founded(struct mk_machine *m, struct mk_apply *a)
{
    RESTLESS(m)->now->ops->founded(RESTLESS(m)->now, a);
}

static void restless_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    RESTLESS(m)->now->ops->snapshot(RESTLESS(m)->now, out);
}

static int restless_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    return RESTLESS(m)->now->ops->restore(RESTLESS(m)->now, snapshot, reterr);
}

static uint64_t restless_waits_for(const struct mk_machine *m)
{
    return RESTLESS(m)->now->ops->waits_for(RESTLESS(m)->now);
}

static void restless_free(struct mk_machine *m)
{
    struct restless *r = RESTLESS(m);

    if (r->now != r->first)
        r->now->ops->free(r->now);
    r->first->ops->free(r->first);
    mk_free(r);
}

int restless_new(struct mk_machine **ret, const struct coa_service *service,
                 const struct coa_start *s, struct mk_fault *reterr)
{
    struct mk_machine *first;
    struct restless *r;
    int rv = service->machine(&first, s, reterr);

    if (rv != 0)
        return rv;
    r = mk_alloc(sizeof *r);
    *r = (struct restless){{&r->ops, .inner = first}, *first->ops, service, s, first, first};
    r->ops.revision = 0; /* revisions and caps are those of the machine inside */
    r->ops.caps = NULL;
    r->ops.share = NULL; /* `snapshot` and `restore` have the same bytes */
    r->ops.restore_from = NULL;
    r->ops.apply = restless_apply;
    r->ops.query = NULL; /* a replay asks nothing */
    r->ops.advanced = r->ops.advanced != NULL ? restless_advanced : NULL;
    r->ops.founded = r->ops.founded != NULL ? restless_founded : NULL;
    r->ops.snapshot = r->ops.snapshot != NULL ? restless_snapshot : NULL;
    r->ops.restore = r->ops.restore != NULL ? restless_restore : NULL;
    r->ops.waits_for = r->ops.waits_for != NULL ? restless_waits_for : NULL;
    r->ops.free = restless_free;
    *ret = &r->base;
    return 0;
}

const char *restless_failure(const struct mk_machine *m)
{
    return RESTLESS(m)->failure.text[0] != '\0' ? RESTLESS(m)->failure.text : NULL;
}
