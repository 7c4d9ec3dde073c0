/* wasmtime.h - the part of Wasmtime's C interface that hosts use, loaded at run time.
 *
 * Its makers' package has no headers. These declarations hold only for the lines of
 * engine_version.h, so wasm_engine_load() calls nothing in a library before it has checked the
 * version. Where the lines differ, they are those of the newest, and wasmtime.c adapts the others.
 * Opaque types are void. A function that returns `wt_error` gives NULL on success. */
#ifndef WASM_WASMTIME_H
#define WASM_WASMTIME_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

struct wt_error;
struct wt_trap;
struct wt_vec {
    size_t n;
    void *p;
};
struct wt_handle { /* an instance, or a function */
    uint64_t words[2];
};
struct wt_global {
    uint64_t words[3];
};
struct wt_extern {
    uint8_t kind;
    union {
        struct wt_handle func;
        struct wt_global global;
    };
};
struct wt_typed_value {
    uint8_t kind;
    uint64_t words[3];
};
union wt_value {
    uint64_t number;
    uint8_t bytes[16];
};
struct wt_memory_request {
    const void *type;
    size_t minimum, maximum, reserved, guard;
    uint8_t kind;
};
struct wt_memory {
    void *env;
    uint8_t *(*get)(void *env, size_t *ret_size, size_t *ret_capacity);
    struct wt_error *(*grow)(void *env, size_t size);
    void (*finalize)(void *env);
};
struct wt_memory_creator {
    void *env;
    struct wt_error *(*create)(void *env, const struct wt_memory_request *r, struct wt_memory *ret);
    void (*finalize)(void *env);
};
struct wt_stack {
    void *env;
    uint8_t *(*top)(void *env, size_t *ret_size);
    void (*finalize)(void *env);
};
struct wt_stack_creator {
    void *env;
    struct wt_error *(*create)(void *env, size_t size, bool zeroed, struct wt_stack *ret);
    void (*finalize)(void *env);
};
typedef struct wt_trap *wt_callback(void *env, void *caller, union wt_value *io, size_t n);
typedef struct wt_error *wt_deadline_callback(void *context, void *env, uint64_t *ret_delta,
                                              uint8_t *ret_action);

enum { WT_I32, WT_I64, WT_F32, WT_F64 };
enum { WT_EXTERN_FUNC, WT_EXTERN_GLOBAL };
enum { WT_DEADLINE_YIELD = 1 };
enum { WT_TRAP_STACK = 0, WT_TRAP_FUEL = 11 };

#define WT_FUNCTIONS(X)                                                                           \
    X(void *, wasm_config_new, (void))                                                            \
    X(void *, wasm_engine_new_with_config, (void *taken))                                         \
    X(void, wasm_engine_delete, (void *))                                                         \
    X(void, wasm_byte_vec_delete, (struct wt_vec *))                                              \
    X(void *, wasm_valtype_new, (uint8_t))                                                        \
    X(void, wasm_valtype_vec_new, (struct wt_vec *, size_t, void *const *taken))                  \
    X(void *, wasm_functype_new, (struct wt_vec *, struct wt_vec *))                              \
    X(void, wasm_functype_delete, (void *))                                                       \
    X(void, wasm_trap_delete, (struct wt_trap *))                                                 \
    X(void, wasm_trap_trace, (const struct wt_trap *, struct wt_vec *))                           \
    X(uint32_t, wasm_frame_func_index, (const void *))                                            \
    X(void, wasm_frame_vec_delete, (struct wt_vec *))                                             \
    X(const struct wt_vec *, wasmtime_frame_func_name, (const void *))                            \
    X(void, wasmtime_config_max_wasm_stack_set, (void *, size_t))                                 \
    X(void, wasmtime_config_async_stack_size_set, (void *, uint64_t))                             \
    X(void, wasmtime_config_memory_reservation_set, (void *, uint64_t))                           \
    X(void, wasmtime_config_memory_guard_size_set, (void *, uint64_t))                            \
    X(void, wasmtime_config_host_memory_creator_set, (void *, struct wt_memory_creator *))        \
    X(void, wasmtime_config_host_stack_creator_set, (void *, struct wt_stack_creator *))          \
    X(void, wasmtime_engine_increment_epoch, (void *))                                            \
    X(struct wt_error *, wasmtime_error_new, (const char *))                                      \
    X(void, wasmtime_error_message, (const struct wt_error *, struct wt_vec *))                   \
    X(void, wasmtime_error_delete, (struct wt_error *))                                           \
    X(struct wt_trap *, wasmtime_trap_new, (const char *, size_t))                                \
    X(bool, wasmtime_trap_code, (const struct wt_trap *, uint8_t *))                              \
    X(struct wt_error *, wasmtime_wat2wasm, (const char *, size_t, struct wt_vec *))              \
    X(struct wt_error *, wasmtime_module_new, (void *, const uint8_t *, size_t, void **))         \
    X(struct wt_error *, wasmtime_module_serialize, (void *, struct wt_vec *))                    \
    X(struct wt_error *, wasmtime_module_deserialize, (void *, const uint8_t *, size_t, void **)) \
    X(void, wasmtime_module_delete, (void *))                                                     \
    X(void *, wasmtime_linker_new, (void *))                                                      \
    X(struct wt_error *, wasmtime_linker_define_func_unchecked,                                   \
      (void *, const char *, size_t, const char *, size_t, const void *, wt_callback *, void *,   \
       void (*)(void *)))                                                                         \
    X(struct wt_error *, wasmtime_linker_instantiate_pre, (void *, void *, void **))              \
    X(struct wt_error *, wasmtime_instance_pre_instantiate,                                       \
      (void *, void *, struct wt_handle *, struct wt_trap **))                                    \
    X(void, wasmtime_instance_pre_delete, (void *))                                               \
    X(bool, wasmtime_instance_export_get,                                                         \
      (void *, const struct wt_handle *, const char *, size_t, struct wt_extern *))               \
    X(void, wasmtime_global_get, (void *, const struct wt_global *, struct wt_typed_value *))     \
    X(struct wt_error *, wasmtime_global_set,                                                     \
      (void *, const struct wt_global *, const struct wt_typed_value *))                          \
    X(void *, wasmtime_store_new, (void *, void *, void (*)(void *)))                             \
    X(void, wasmtime_store_limiter, (void *, int64_t, int64_t, int64_t, int64_t, int64_t))        \
    X(void *, wasmtime_store_context, (void *))                                                   \
    X(void, wasmtime_store_delete, (void *))                                                      \
    X(void *, wasmtime_caller_context, (void *))                                                  \
    X(struct wt_error *, wasmtime_context_set_fuel, (void *, uint64_t))                           \
    X(struct wt_error *, wasmtime_context_get_fuel, (void *, uint64_t *))                         \
    X(void, wasmtime_context_set_epoch_deadline, (void *, uint64_t))                              \
    X(void, wasmtime_store_epoch_deadline_callback,                                               \
      (void *, wt_deadline_callback *, void *, void (*)(void *)))                                 \
    X(struct wt_error *, wasmtime_context_fuel_async_yield_interval, (void *, uint64_t))          \
    X(void *, wasmtime_func_call_async,                                                           \
      (void *, const struct wt_handle *, const struct wt_typed_value *, size_t,                   \
       struct wt_typed_value *, size_t, struct wt_trap **, struct wt_error **))                   \
    X(bool, wasmtime_call_future_poll, (void *))                                                  \
    X(void, wasmtime_call_future_delete, (void *))

struct wt_functions {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): these are parts of a declaration */
#define WT_DECLARE(result, name, parameters) result(*name) parameters;
    WT_FUNCTIONS(WT_DECLARE)
#undef WT_DECLARE
};
/** Valid once wasm_engine_load() has succeeded. */
extern struct wt_functions wasm_api;

/** A new configuration for the features of spec/webassembly.md. Compiled code depends on it. */
void *wasm_config(bool parallel);
/** Names the loaded engine and wasm_config(); static. It includes the patch number, since Wasmtime
 * itself would accept machine code from before a fix to its compiler. */
const char *wasm_config_id(void);
/** Of the address space that each memory reserves, so that compiled code checks no bounds. */
#define WASM_RESERVED_BYTES (UINT64_C(4) << 30)
#define WASM_GUARD_BYTES (UINT64_C(32) << 20)

/** A guest traps by a signal, and its writes are found by one (memory.h). If an embedding program
 * or a test framework has replaced the handlers, that would end the process, so this puts them
 * back. */
void wasm_claim_signals(void);

/** Returns 0 for NULL. Otherwise it frees the error, and returns `code` with its escaped text. */
int wasm_error(struct wt_error *taken, int code, struct mk_fault *reterr);

#endif
