/* pool.c - the instances of a module (loaded.h).
 *
 * Deployments with the same module share them. A suspended call keeps its instance, so there are as
 * many as calls have overlapped, and so at most one for each deployment. */
#include "wasm/loaded.h"

struct wasm_instance *wasm_pool_take(struct wasm_loaded *m)
{
    struct wasm_instance *i = &m->instance;

    pthread_mutex_lock(&m->lock);
    for (; i->is_taken; i = i->next)
        if (i->next == NULL)
            i->next = mk_alloc(sizeof *i);
    i->is_taken = true;
    pthread_mutex_unlock(&m->lock);
    return i;
}

void wasm_pool_return(struct wasm_loaded *m, struct wasm_instance *i)
{
    pthread_mutex_lock(&m->lock);
    i->is_taken = false;
    pthread_mutex_unlock(&m->lock);
}

void wasm_pool_close_idle(struct wasm_loaded *m)
{
    pthread_mutex_lock(&m->lock);
    if (!m->instance.is_taken)
        wasm_instance_close(&m->instance);
    for (struct wasm_instance **at = &m->instance.next; *at != NULL;) {
        struct wasm_instance *i = *at;

        if (i->is_taken) {
            at = &i->next;
            continue;
        }
        *at = i->next;
        wasm_instance_close(i);
        mk_free(i);
    }
    pthread_mutex_unlock(&m->lock);
}
