/* loaded.h - the private part of a struct wasm_module. */
#ifndef WASM_LOADED_H
#define WASM_LOADED_H

#include "wasm/instance.h"

#include "organism/declared.h"

#include <pthread.h>
#include <stdatomic.h>

struct wasm_loaded {
    struct wasm_module shown;
    atomic_uint references;
    struct wasm_outline outline;
    uint16_t built_revision; /* below its manifest's if it is a rollback (rollback.h) */
    struct organism_declared declared;
    struct wasm_code *_Atomic code; /* of its own instructions; NULL until it is prepared */
    pthread_mutex_t lock;           /* of the pool and the failure */
    struct mk_fault failure;        /* why it last failed to compile; or empty */
    struct wasm_instance instance;  /* the first of its pool */
    struct mk_arena arena;
};

static inline struct wasm_loaded *wasm_loaded_of(const struct wasm_module *m)
{
    return mk_container_of(m, struct wasm_loaded, shown);
}

/** The module that has m's instructions: its interpreter, or else m. NULL: it is not linked. */
static inline struct wasm_loaded *wasm_runner_of(const struct wasm_module *m)
{
    if (m->interpreter_id.size == 0)
        return wasm_loaded_of(m);
    return m->interpreter != NULL ? wasm_loaded_of(m->interpreter) : NULL;
}

/** Reads a compiler's output, which has no manifest yet. As wasm_module_read(). */
[[nodiscard]] int wasm_unsealed_read(struct wasm_module **ret, struct mk_bytes bytes,
                                     struct mk_fault *reterr);

/** pool.c: an instance that no other call uses until it is returned. Its memory may be closed. */
struct wasm_instance *wasm_pool_take(struct wasm_loaded *m);
void wasm_pool_return(struct wasm_loaded *m, struct wasm_instance *i);
void wasm_pool_close_idle(struct wasm_loaded *m);

/** chain.c: the rule of every kind. */
int wasm_rule(struct coa_context *c, const void *input);

#endif
