/* Descriptors of the program's own, watched by the loop (mosaik/embed.h). */
#include "uv/uv_env.h"

#include "base/assert.h"
#include <mosaik/embed.h>

struct mk_uv_watch {
    uv_poll_t poll;
    struct mk_fd_watch *owner;
    int events;
};

static void watch_ready_cb(uv_poll_t *handle, int status, int events)
{
    struct mk_uv_watch *u = mk_container_of(handle, struct mk_uv_watch, poll);

    (void)events;
    if (status != 0) /* libuv has stopped it, but there may still be something to read */
        uv_poll_start(&u->poll, u->events, watch_ready_cb);
    u->owner->ready(u->owner);
}

void mk_fd_watch_start(struct mk_env *e, struct mk_fd_watch *p, int fd, bool reads, bool writes)
{
    const int events = (reads ? UV_READABLE : 0) | (writes ? UV_WRITABLE : 0);
    struct mk_uv_watch *u = p->impl;

    if (u == NULL) {
        p->impl = u = mk_alloc(sizeof *u);
        u->owner = p;
        MK_ASSERT(uv_poll_init(&mk_uv_env_of(e)->loop, &u->poll, fd) == 0);
    }
    if (events != u->events)
        uv_poll_start(&u->poll, events, watch_ready_cb);
    u->events = events;
}

static void watch_closed_cb(uv_handle_t *handle)
{
    mk_free(mk_container_of(handle, struct mk_uv_watch, poll));
}

void mk_fd_watch_stop(struct mk_fd_watch *p)
{
    struct mk_uv_watch *u = p->impl;

    if (u != NULL)
        uv_close((uv_handle_t *)&u->poll, watch_closed_cb);
    p->impl = NULL;
}
