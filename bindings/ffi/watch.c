/* watch.c - see watch.h. The loop also runs during the agent's other calls, so changes are queued.
 */
#include "ffi/watch.h"

#include "ffi/private.h"

#include <mosaik/consistency.h>
#include <mosaik/watch.h>

#include <string.h>

#define UNREAD_MIB 64u /* of changes, besides the first entries */

struct watch_change {
    struct watch_change *next;
    uint64_t version;
    struct mk_bytes key, value;
    size_t size;
    uint8_t bytes[];
};

struct mkf_watch {
    struct mk_map *map;
    struct watch_change *first, *last, *lent;
    size_t unread, limit; /* bytes */
    int status;
    struct mk_fault fault;
};

static void watch_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                          uint64_t version)
{
    struct mkf_watch *w = mk_map_owner(m);
    const size_t size = sizeof(struct watch_change) + key.n + value.n;
    struct watch_change *c;

    if (w->status == 0 && w->unread + size > w->limit)
        w->status =
            mk_fault(&w->fault, MK_ECLOSED,
                     "more than %u MiB of changes were not read; open a new watch", UNREAD_MIB);
    if (w->status != 0)
        return;
    c = mk_alloc(size);
    c->version = version;
    c->size = size;
    if (key.n > 0)
        c->key = MK_BYTES(memcpy(c->bytes, key.p, key.n), key.n);
    if (value.p != NULL)
        c->value = MK_BYTES(memcpy(c->bytes + key.n, value.p, value.n), value.n);
    *(w->first != NULL ? &w->last->next : &w->first) = c;
    w->last = c;
    w->unread += size;
}

static void watch_synced(struct mk_map *m)
{
    struct mkf_watch *w = mk_map_owner(m);

    if (w->limit == SIZE_MAX)
        w->limit = w->unread + (UNREAD_MIB << 20);
}

static void watch_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct mkf_watch *w = mk_map_owner(m);

    if (w->status == 0)
        w->status = mk_fault_from(&w->fault, status, fault, "%s", fault != NULL ? fault->text : "");
}

int mkf_watch_open(struct mk_bond *b, struct mkf_watch **ret, const struct mkf_surface *s,
                   bool prefix, const uint8_t *key, size_t n, char *err)
{
    static const struct mk_map_cbs cbs = {watch_synced, watch_changed, watch_ended};
    struct mkf_watch *w = mk_alloc(sizeof *w);
    int rv;

    w->limit = SIZE_MAX;
    rv = prefix ? mk_map_watch_prefix(b, &w->map, mkf_spec(s), MK_BYTES(key, n), &cbs, w)
                : mk_map_watch_key(b, &w->map, mkf_spec(s), MK_BYTES(key, n), &cbs, w);
    if (rv != 0) {
        mk_free(w);
        return mk_fault(mkf_fault(err), rv, "a watch needs a map, and a key of at most %u bytes",
                        MK_KEY_MAX);
    }
    *ret = w;
    return 0;
}

int mkf_watch_wait(struct mkf_watch *w, uint32_t timeout_ms, char *err)
{
    return mk_map_wait(w->map, 0, timeout_ms, mkf_fault(err));
}

bool mkf_watch_current(struct mkf_agent *a, struct mkf_watch *w)
{
    mk_loop_turn(a->loop, 0);
    return w->status == 0 && mk_map_wait_current(w->map, 0, NULL) == 0;
}

static bool watch_has_news(void *arg)
{
    const struct mkf_watch *w = arg;

    return w->first != NULL || w->status != 0;
}

static void watch_pop(struct mkf_watch *w)
{
    mk_free(w->lent);
    w->lent = w->first;
    w->first = w->lent->next;
    w->unread -= w->lent->size;
}

int mkf_watch_next(struct mkf_agent *a, struct mkf_watch *w, uint32_t timeout_ms,
                   uint64_t *ret_version, struct mkf_bytes *ret_key, struct mkf_bytes *ret_value,
                   char *err)
{
    if (!watch_has_news(w))
        mk_loop_turn(a->loop, 0); /* also for a caller that only polls */
    if (!mk_loop_run_until(a->loop, watch_has_news, w, timeout_ms))
        return mk_fault(mkf_fault(err), MK_ETIMEDOUT, "no change within %u ms", timeout_ms);
    if (w->first == NULL)
        return mk_fault_from(mkf_fault(err), w->status, &w->fault, "%s", w->fault.text);
    watch_pop(w);
    *ret_version = w->lent->version;
    *ret_key = mkf_bytes(w->lent->key);
    *ret_value = mkf_bytes(w->lent->value);
    return 0;
}

void mkf_watch_close(struct mkf_watch *w)
{
    mk_map_close(w->map);
    while (w->first != NULL)
        watch_pop(w);
    mk_free(w->lent);
    mk_free(w);
}
