/* scan.c - keeps the pages of one range in one read transaction (mosaik/read_transaction.h).
 *
 * A range that fits one page costs what it did without transactions. A first page that has more is
 * kept while a transaction begins, so that it can still be given if none is possible. */
#include "node/client/exec.h"
#include "node/client/read_transaction.h"
#include "node/range_page.h"

#include <internal/cause.h>
#include <mosaik/distance.h>

/* Pages are served without a majority too, so a scan must not wait long for its transaction. */
#define SCAN_BEGIN_MS 2500u
#define SCAN_BEGIN_TRIPS 16u

struct mk_scan {
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_read_transaction *transaction;
    bool has_tried;      /* to begin one */
    struct mk_fault why; /* it has none */
    /* The read that is under way. */
    struct mk_range_reading *user;
    struct mk_range_request request;
    uint64_t deadline_ns;
    struct mk_range_reading reading;
    struct mk_read_beginning beginning;
    struct mk_range_page first;
    struct mk_arena arena;
};

static uint32_t scan_left_ms(const struct mk_scan *s)
{
    return (uint32_t)mk_max(mk_sub_sat(s->deadline_ns, mk_now(s->bond->network->env)) / MK_MS, 1);
}

/* The callback may close the scan, or read again. */
static void scan_deliver(struct mk_scan *s, int status, const struct mk_range_page *page,
                         const struct mk_fault *fault)
{
    struct mk_range_reading *user = s->user;
    struct mk_arena arena = s->arena;
    const struct mk_range_page copy =
        status == 0 && page != NULL ? *page : (struct mk_range_page){0};

    s->user = NULL;
    s->arena = (struct mk_arena){0};
    user->cb(user, status, status == 0 ? &copy : NULL, fault);
    mk_arena_done(&arena);
}

static void scan_leave_transaction(struct mk_scan *s, const struct mk_fault *why)
{
    s->why = *why;
    mk_read_end(s->transaction);
    s->transaction = NULL;
}

static int scan_ask(struct mk_scan *s)
{
    struct mk_fault why;

    if (s->transaction != NULL) {
        if (mk_read_range(s->transaction, &s->reading, s->spec, &s->request, &why) == 0)
            return 0;
        scan_leave_transaction(s, &why);
    }
    return mk_range_read(s->bond, &s->reading, s->spec, &s->request);
}

static void scan_ask_again(struct mk_scan *s)
{
    struct mk_fault why;
    int rv;

    s->request.timeout_ms = scan_left_ms(s);
    rv = scan_ask(s);
    if (rv != 0)
        scan_deliver(s, mk_fault(&why, rv, "%s: %s", s->spec->name, mk_strerror(rv)), NULL, &why);
}

static void scan_begun_cb(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                          const struct mk_fault *fault)
{
    struct mk_scan *s = mk_container_of(x, struct mk_scan, beginning);
    uint64_t version = s->first.version;

    s->transaction = t;
    if (status != 0)
        s->why = *fault;
    else
        (void)mk_read_version_of(t, &version, s->spec);
    if (version == s->first.version)
        scan_deliver(s, 0, &s->first, &(struct mk_fault){""});
    else
        scan_ask_again(s);
}

/* False: no transaction can begin. */
static bool scan_begin(struct mk_scan *s, const struct mk_range_page *first)
{
    const struct mk_read_request request = {(uint32_t)mk_min(
        scan_left_ms(s) / 2, mk_bond_patience_ms(s->bond, SCAN_BEGIN_MS, SCAN_BEGIN_TRIPS))};
    const int rv = mk_read_begin(s->bond, &s->beginning, &request);

    s->has_tried = true;
    if (rv == 0)
        mk_range_page_copy(&s->first, first, &s->arena);
    else
        mk_fault(&s->why, rv, "%s", rv == MK_ENOTSUP ? MK_READ_THROUGH_TEXT : mk_strerror(rv));
    return rv == 0;
}

static void scan_page_cb(struct mk_range_reading *r, int status, const struct mk_range_page *page,
                         const struct mk_fault *fault)
{
    struct mk_scan *s = mk_container_of(r, struct mk_scan, reading);

    if (status != 0 && s->transaction != NULL &&
        mk_fault_cause(fault) == MK_CAUSE_TRANSACTION_ENDED) {
        scan_leave_transaction(s, fault);
        scan_ask_again(s);
    } else if (status != 0 || !page->more || s->has_tried || !scan_begin(s, page)) {
        scan_deliver(s, status, page, fault);
    }
}

void mk_scan_open(struct mk_bond *b, struct mk_scan **ret, const struct mk_surface_spec *spec)
{
    struct mk_scan *s = mk_alloc(sizeof *s);

    s->bond = b;
    s->spec = spec;
    s->reading.cb = scan_page_cb;
    s->beginning.cb = scan_begun_cb;
    *ret = s;
}

static void scan_cancel(struct mk_scan *s)
{
    mk_range_reading_cancel(&s->reading);
    s->has_tried &= s->beginning.impl == NULL;
    mk_read_beginning_cancel(&s->beginning);
    mk_arena_done(&s->arena);
    s->user = NULL;
}

void mk_scan_close(struct mk_scan *s)
{
    if (s == NULL)
        return;
    scan_cancel(s);
    mk_read_end(s->transaction);
    mk_free(s);
}

int mk_scan_read(struct mk_scan *s, struct mk_range_reading *r,
                 const struct mk_range_request *request)
{
    int rv;

    if (s->user != NULL)
        return MK_EEXISTS;
    s->request = *request;
    mk_datum_copy(&s->request.range, &mk_range_type, &request->range, &s->arena);
    s->deadline_ns = mk_clock(s->bond->network->env) + request->timeout_ms * MK_MS;
    rv = scan_ask(s);
    if (rv == 0)
        s->user = r;
    else
        mk_arena_done(&s->arena);
    return rv;
}

const struct mk_fault *mk_scan_why_not_held(const struct mk_scan *s)
{
    return s->why.text[0] != '\0' ? &s->why : NULL;
}

int mk_scan_read_wait(struct mk_scan *s, struct mk_range_page *ret,
                      const struct mk_range_request *request, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    struct mk_range_waiter w = mk_range_waiter_of(ret, arena);
    struct mk_range_request rest = *request;
    int rv = mk_range_prepare_wait(s->bond, &rest, s->spec, reterr);

    if (rv != 0)
        return rv;
    rv = mk_scan_read(s, &w.reading, &rest);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s: %s", s->spec->name, mk_strerror(rv));
    rv = mk_read_wait_for(s->bond, &w.wait, rest.timeout_ms, reterr);
    if (!w.wait.done)
        scan_cancel(s);
    return rv;
}
