/* store.c - the files that a client keeps under ~/.local/state, as pairs that JavaScript keeps. */
#include "browser/host.h"
#include "browser/world.h"

#include "web/json.h"

static int store_read(struct mk_env *e, struct mk_buf *out, const char *path, unsigned flags,
                      size_t max, struct mk_fault *reterr)
{
    const struct mk_str hex = web_get_str(browser_world_of(e)->stored, path);
    const size_t n = hex.n / 2;

    (void)flags;
    if (n == 0)
        return mk_fault(reterr, MK_ENOTFOUND, "%s is not stored", path);
    if (n > max)
        return mk_fault(reterr, MK_ELIMIT, "%s is too large", path);
    if (mk_unhex(mk_buf_grow(out, n), n, hex.p, hex.n) == 0)
        return 0;
    out->n -= n;
    return mk_fault(reterr, MK_ECORRUPT, "%s is not hex", path);
}

static void store_set(struct mk_env *e, const char *path, json_t *taken)
{
    struct mk_buf event = {0};

    mk_json_write(&event, json_pack("{s:s,s:O}", "store", path, "value", taken));
    json_object_set_new(browser_world_of(e)->stored, path, taken);
    browser_host_event(event.p, event.n);
    mk_buf_done(&event);
}

static int store_write(struct mk_env *e, const char *path, unsigned flags, struct mk_bytes content,
                       struct mk_fault *reterr)
{
    (void)flags;
    (void)reterr;
    store_set(e, path, json_hex(content.p, content.n));
    return 0;
}

static void store_remove(struct mk_env *e, const char *path, unsigned flags)
{
    (void)flags;
    store_set(e, path, json_null());
}

const struct mk_files_ops browser_store_ops = {
    .read = store_read, .write = store_write, .remove = store_remove};
