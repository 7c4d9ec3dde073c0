/* sharing.c - see sharing.h. */
#include "ffi/sharing.h"

#include <internal/sharing.h>
#include <mosaik/consistency.h>

struct mk_share *mkf_share_new(void)
{
    return mk_share_new();
}

void mkf_share_free(struct mk_share *s)
{
    mk_share_free(s);
}

void mkf_share_attach(struct mk_share *s, struct mk_env *e)
{
    mk_share_attach(s, e);
}

void mkf_share_enter(struct mk_share *s)
{
    mk_share_enter(s);
}

void mkf_share_leave(struct mk_share *s, void *type, void *value, void *traceback)
{
    (void)type;
    (void)value;
    (void)traceback;
    mk_share_leave(s);
}

void mkf_share_yield(struct mk_share *s, uint32_t ms)
{
    mk_share_yield(s, ms);
}

bool mkf_share_in_callback(const struct mk_share *s)
{
    return mk_share_in_callback(s);
}

bool mkf_share_is_idle(struct mk_share *s)
{
    return mk_share_is_idle(s);
}

uint64_t mkf_share_next_term(struct mk_share *s)
{
    return mk_share_next_term(s);
}

void mkf_share_serve(struct mk_share *s, uint64_t term)
{
    mk_share_enter(s);
    mk_share_serve(s, term);
    mk_share_leave(s);
}

void mkf_share_before_fork(struct mk_share *s)
{
    mk_share_before_fork(s);
}

void mkf_share_forked(struct mk_share *s)
{
    mk_share_forked(s);
}

int mkf_share_adopt(struct mk_share *s, char *err)
{
    return mk_share_adopt(s, mkf_fault(err));
}

void mkf_share_set_hold(struct mk_share *s, uint32_t ms)
{
    mk_share_set_hold(s, ms);
}

static bool sharing_is_ready(void *c)
{
    return mk_collection_current(c) && !mk_collection_lags(c);
}

bool mkf_collection_ready(struct mk_collection *c, struct mk_share *s, bool catch_up)
{
    if (catch_up)
        mk_share_catch_up(s);
    return s != NULL ? mk_share_test(s, sharing_is_ready, c) : sharing_is_ready(c);
}

/* If reads began holds, a program that only reads would stay behind for ever. */
int mkf_collection_wait_current(struct mk_collection *c, struct mk_share *s, uint32_t timeout_ms,
                                char *err)
{
    const bool was_on_hold = mk_share_is_on_hold(s);
    const int rv = mk_collection_wait_current(c, timeout_ms, mkf_fault(err));

    if (!was_on_hold)
        mk_share_end_hold(s);
    return rv;
}
