/* pages.c - see pages.h. */
#include "pages.h"

struct pager {
    struct mk_range_reading reading;
    struct mk_read_beginning beginning;
    struct mk_read_transaction *transaction;
    unsigned left; /* pages of that transaction */
    struct mk_range_request request;
    struct mk_arena arena; /* of the request */
};

static struct workload *workload;
static const struct mk_surface_spec *surface;
static unsigned per_transaction; /* 0: there are no transactions */
static struct pager pagers[WORKLOAD_SLOTS];

void pages_init(struct workload *w, const struct mk_surface_spec *map)
{
    workload = w;
    surface = map;
    per_transaction = workload_setting("KV_PAGES", 0, INT32_MAX);
}

static void pages_answer(const struct pager *p, const char *error)
{
    workload_answered(workload, (unsigned)(p - pagers), error);
}

static void pages_page_cb(struct mk_range_reading *r, int status, const struct mk_range_page *page,
                          const struct mk_fault *fault)
{
    const char *error = status != 0 ? fault->text : NULL;

    if (status == 0 && (page->entries.n != WORKLOAD_RANGE_KEYS || page->more))
        error = "a range does not have ten keys";
    pages_answer(mk_container_of(r, struct pager, reading), error);
}

static int pages_read_held(struct pager *p, struct mk_fault *reterr)
{
    p->left--;
    return mk_read_range(p->transaction, &p->reading, surface, &p->request, reterr);
}

static void pages_begun_cb(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                           const struct mk_fault *fault)
{
    struct pager *p = mk_container_of(x, struct pager, beginning);
    struct mk_fault why;

    p->transaction = t;
    p->left = per_transaction;
    if (status != 0)
        pages_answer(p, fault->text);
    else if (pages_read_held(p, &why) != 0)
        pages_answer(p, why.text);
}

bool pages_read(unsigned slot, struct mk_bond *bond, struct mk_bytes prefix, uint32_t timeout_ms)
{
    struct pager *p = &pagers[slot];
    struct mk_sort_key start;

    if (mk_sort_key_prefix(&start, surface->key, prefix, /* partial= */ true, NULL) != 0)
        return false;
    mk_arena_done(&p->arena);
    p->request = (struct mk_range_request){.timeout_ms = timeout_ms};
    mk_range_narrow(&p->request.range, MK_RANGE_PREFIX, &start, &p->arena);
    p->reading.cb = pages_page_cb;
    if (per_transaction == 0)
        return mk_range_read(bond, &p->reading, surface, &p->request) == 0;
    if (p->left > 0)
        return pages_read_held(p, NULL) == 0;
    mk_read_end(p->transaction);
    p->transaction = NULL;
    p->beginning.cb = pages_begun_cb;
    return mk_read_begin(bond, &p->beginning,
                         &(struct mk_read_request){.timeout_ms = timeout_ms}) == 0;
}

void pages_done(void)
{
    for (struct pager *p = pagers; p < pagers + WORKLOAD_SLOTS; p++) {
        mk_read_end(p->transaction);
        mk_arena_done(&p->arena);
    }
}
