/* instance.h - machine code in this process, and calls of instances of it. */
#ifndef WASM_INSTANCE_H
#define WASM_INSTANCE_H

#include "wasm/guest_stack.h"
#include "wasm/host.h"
#include "wasm/memory.h"
#include "wasm/wasmtime.h"

/* --- code, which modules with the same instructions share. The engine must be loaded. ----------
 */

struct wasm_code;

/** The loaded code with this key, of which it takes a reference; or NULL. */
struct wasm_code *wasm_code_find(const struct mk_id *key);
/** Loads the engine's own output, which must be authentic. MK_EMALFORMED. */
[[nodiscard]] int wasm_code_load(struct wasm_code **ret, const struct mk_id *key,
                                 struct mk_bytes compiled, struct mk_fault *reterr);
void wasm_code_release(struct wasm_code *code); /* NULL is fine */
/** fork(), at a moment when no other thread is changing the engine's tables. */
pid_t wasm_code_fork(void);

/* --- instances -------------------------------------------------------------------------------- */

/** A memory, and the engine's instance on it. Making one costs more than most calls, so it serves
 * the next call too if a reset makes it equal to a new one. All zero is a closed one. */
struct wasm_instance {
    struct wasm_memory memory;
    struct wasm_guest_stack stack;
    void *store, *context; /* NULL: the next call makes an instance */
    bool deep;
    unsigned calls_left; /* that may reuse it */
    struct wt_handle made, rule;
    struct {
        struct wt_global handle;
        struct wt_typed_value initial;
    } globals[WASM_EFFECTS_GLOBALS_MAX];
    uint32_t n_globals;
    bool is_taken; /* these two belong to pool.c */
    struct wasm_instance *next;
};

/** After a call. The next one finds no trace of it, and may have to open the memory again. */
void wasm_instance_reset(struct wasm_instance *i);
void wasm_instance_close(struct wasm_instance *i);

/* --- calls ------------------------------------------------------------------------------------ */

enum wasm_end {
    WASM_RETURNED,
    WASM_TRAPPED, /* as the specification says, and so on every host */
    WASM_STOPPED, /* host->stop says why */
    WASM_OUT_OF_STACK,
    WASM_HOST_FAILED, /* such as for lack of memory */
};

struct wasm_call {
    struct wasm_host host; /* with its fuel */
    struct wasm_code *code;
    const struct wasm_effects *effects; /* of the code */
    struct wasm_instance
        *instance;       /* always of that code. Its memory is open; the caller resets it. */
    bool deep;           /* it gets the larger stack */
    struct mk_fault why; /* of WASM_TRAPPED and WASM_HOST_FAILED */
    uint64_t unchecked;  /* fuel used since an import last looked at the time */
};

/** Calls these exports, which the code must have, until one does not return. In a fiber, it yields
 * whenever its slice is over. */
enum wasm_end wasm_call(struct wasm_call *c, const enum wasm_export *exports, size_t n,
                        uint32_t kind, uint32_t index);

#endif
