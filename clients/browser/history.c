/* history.c - one page of past commands and changes. A cursor is all that the next request needs.
 */
#include "browser/request.h"

#include <internal/history.h>

#define HISTORY_LIMIT_MAX 1000u
#define HISTORY_WAIT_MAX_MS 30000u

struct browser_history {
    struct browser_request r;
    struct mk_journal_reader *reader;
    struct mk_journal_reading reading;
    bool is_reading;
    struct coa_history_view view;
    struct coa_history_excerpt excerpt;
    struct mk_bytes key;
    uint64_t limit, wait_ms;
};

static struct browser_history *history_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_history, r);
}

static void history_page_cb(struct mk_journal_reading *x, int status,
                            const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct browser_history *h = mk_container_of(x, struct browser_history, reading);
    struct mk_buf result = {0};
    struct mk_journal_step step;

    if (status != 0) {
        browser_fail(&h->r, status, fault);
        return;
    }
    coa_history_gather(&h->excerpt, &h->view, page);
    if (coa_history_next_step(&h->excerpt, &step, browser_now(&h->r)) &&
        mk_journal_read(h->reader, x, &step) == 0)
        return;
    coa_history_put_excerpt(&result, &h->view, &h->excerpt, mk_journal_warning(h->reader));
    browser_finish(&h->r, 0, &result);
}

static int history_advance(struct browser_request *r)
{
    struct browser_history *h = history_of(r);
    const uint32_t ms = browser_left_ms(r);
    struct mk_journal_step step;

    if (h->is_reading)
        return 0;
    if (ms == 0 || browser_is_hopeless(r))
        return browser_explain_wait(r);
    if (!browser_is_ready(r))
        return 0;
    h->is_reading = true;
    h->excerpt.asked = (struct mk_journal_step){(uint32_t)h->limit, ms, (uint32_t)h->wait_ms};
    h->excerpt.began_ns = browser_now(r);
    (void)coa_history_next_step(&h->excerpt, &step, h->excerpt.began_ns);
    return mk_journal_read(h->reader, &h->reading, &step);
}

static void history_stop(struct browser_request *r)
{
    mk_journal_close(history_of(r)->reader);
    history_of(r)->reader = NULL;
    mk_buf_done(&history_of(r)->excerpt.records);
}

static int history_read_options(struct browser_history *h, struct mk_journal_request *io,
                                const json_t *json)
{
    struct browser_request *r = &h->r;
    bool runtime = false;

    h->limit = HISTORY_LIMIT_MAX;
    if (browser_read_flag(r, &io->complete, json, "complete") != 0 ||
        browser_read_flag(r, &runtime, json, "runtime") != 0)
        return MK_EINVALID;
    if ((web_has(json, "limit") && !web_get_u64(&h->limit, json, "limit")) || h->limit == 0 ||
        h->limit > HISTORY_LIMIT_MAX)
        return mk_fault(&r->fault, MK_EINVALID, "limit: expected 1 to %u", HISTORY_LIMIT_MAX);
    if ((web_has(json, "wait_ms") && !web_get_u64(&h->wait_ms, json, "wait_ms")) ||
        h->wait_ms > HISTORY_WAIT_MAX_MS)
        return mk_fault(&r->fault, MK_EINVALID, "wait_ms: expected 0 to %u", HISTORY_WAIT_MAX_MS);
    if (web_has(json, "after") && !json_is_string(json_object_get(json, "after")))
        return mk_fault(&r->fault, MK_EINVALID, "after: expected the cursor of a record or page");
    io->after = web_get_text(json, "after");
    h->view.hides_runtime = !runtime;
    if (!web_has(json, "key"))
        return 0;
    if (r->surface == NULL || !mk_surface_is_map(r->surface->kind))
        return mk_fault(&r->fault, MK_EINVALID, "key: also name a map as `surface`");
    io->key = h->view.key = &h->key;
    return browser_read_key(r, &h->key, r->surface->key, json);
}

static int history_start(struct browser_request *r, const json_t *json)
{
    struct browser_history *h = history_of(r);
    int rv =
        web_has(json, "surface") ? browser_find_surface(r, json) : browser_find_component(r, json);
    const struct browser_component *k = r->component;
    struct mk_journal_request request;

    if (rv != 0)
        return rv;
    h->reading.cb = history_page_cb;
    h->view = (struct coa_history_view){k->declared.reference.stable_id, k->calls, k->surfaces,
                                        k->n_surfaces, .exact = true};
    request = (struct mk_journal_request){
        .surface = r->surface, .surfaces = k->surfaces, .n_surfaces = k->n_surfaces};
    rv = history_read_options(h, &request, json);
    return rv != 0 ? rv : mk_journal_open(k->bond, &h->reader, &request, &r->fault);
}

const struct browser_op browser_history_op = {.name = "history",
                                              .fields = BROWSER_FIELDS("role", "surface", "key",
                                                                       "after", "limit", "wait_ms",
                                                                       "complete", "runtime"),
                                              .size = sizeof(struct browser_history),
                                              .start = history_start,
                                              .advance = history_advance,
                                              .stop = history_stop};
