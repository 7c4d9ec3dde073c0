/* compiler.h - compiles a module in a child process.
 *
 * A small hostile module can make a compiler take any time and memory, and nothing can interrupt
 * the engine's. The child also keeps the compiler's threads out of the node, which forks. */
#ifndef WASM_COMPILER_H
#define WASM_COMPILER_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>
#include <mosaik/id.h>

#include <sys/types.h>

/** All zero: none is running. */
struct wasm_compiler {
    pid_t child;
    int result; /* a file without a name */
    unsigned cpu_s;
};

/** The child first waits for any other process that compiles this key, and stores its result in the
 * cache. The engine must be loaded. MK_EIO. */
int wasm_compiler_start(struct wasm_compiler *ret, const struct mk_id *key, struct mk_bytes code,
                        struct mk_fault *reterr);
/** WASM_PREPARING; or it has ended, and has appended the machine code to out, which is empty.
 * MK_EMALFORMED, MK_ELIMIT, MK_EIO. */
int wasm_compiler_poll(struct wasm_compiler *c, struct mk_buf *out, struct mk_fault *reterr);
void wasm_compiler_stop(struct wasm_compiler *c);

#endif
