/* instance.c - see instance.h.
 *
 * Every call is asynchronous: the guest runs on a stack of its own, and hands control back
 * after each INSTANCE_YIELD_FUEL, and when the engine's epoch changes. An import restarts that
 * count by setting the fuel, so imports keep their own, and change the epoch. So does the watchdog,
 * for instructions that take long and cost little. None of this changes the fuel that is used. */
#include "wasm/instance.h"

#include "organism/guard.h"

#include <internal/assert.h>
#include <internal/fiber.h>

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

/* The limit of a guest's stack belongs to an engine, so there is one for each. */
#define INSTANCE_STACK_BYTES (1u << 20)
#define INSTANCE_DEEP_STACK_BYTES (6u << 20)
#define INSTANCE_HOST_STACK_BYTES (1u << 20) /* beyond the limit, for imports */
#define INSTANCE_YIELD_FUEL 200000u
#define INSTANCE_IMPORT_CHECK_FUEL 10000u /* imports take more time for their fuel */
#define INSTANCE_IMPORT_LEAST_FUEL 500u   /* counted for one that earns more than it costs */
#define INSTANCE_FRAMES_SHOWN 4u
#define INSTANCE_REUSES 65536u /* a store frees nothing until it is deleted */

struct wasm_code {
    struct mk_id key;
    unsigned references;
    void *module;
    void *linked[2]; /* by `deep` */
    struct wasm_code *next;
};

static struct {
    pthread_mutex_t lock;
    void *_Atomic engines[2];
    void *linkers[2];
    struct wasm_code *codes;
} instance = {PTHREAD_MUTEX_INITIALIZER};

static _Thread_local struct wasm_call *instance_current;

/* --- callbacks of the engine ------------------------------------------------------------------ */

static uint8_t *instance_memory_get(void *env, size_t *ret_size, size_t *ret_capacity)
{
    const struct wasm_memory *m = env;

    *ret_size = m->size;
    *ret_capacity = WASM_RESERVED_BYTES;
    return m->base;
}

/* memory.grow then gives -1. If that is this host's fault, the guest must not act on it. */
static struct wt_error *instance_memory_grow(void *env, size_t size)
{
    struct wasm_memory *m = env;

    return wasm_memory_grow(m, size) ? NULL : wasm_api.wasmtime_error_new("no more memory");
}

/* An interpreter's memory is larger than the least that its type asks for. */
static struct wt_error *instance_memory_create(void *env, const struct wt_memory_request *r,
                                               struct wt_memory *ret)
{
    struct wasm_call *c = instance_current;

    (void)env;
    if (c == NULL || c->host.memory != NULL || r->minimum > c->instance->memory.size ||
        r->reserved > WASM_RESERVED_BYTES || r->guard > WASM_GUARD_BYTES)
        return wasm_api.wasmtime_error_new("the engine asked for an unexpected memory");
    c->host.memory = c->instance->memory.base;
    *ret = (struct wt_memory){&c->instance->memory, instance_memory_get, instance_memory_grow};
    return NULL;
}

static uint8_t *instance_stack_top(void *env, size_t *ret_size)
{
    const struct wasm_guest_stack *s = env;

    *ret_size = s->size;
    return s->bottom + s->size;
}

/* No import calls the guest, so a store needs one stack at a time. */
static struct wt_error *instance_stack_create(void *env, size_t size, bool zeroed,
                                              struct wt_stack *ret)
{
    struct wasm_guest_stack *s = &instance_current->instance->stack;

    (void)env;
    MK_ASSERT(!zeroed);
    if (!wasm_guest_stack_open(s, size))
        return wasm_api.wasmtime_error_new("this host has no room for the module's stack");
    *ret = (struct wt_stack){s, instance_stack_top};
    return NULL;
}

static void instance_expect(struct wt_error *error)
{
    const int rv = wasm_error(error, MK_EINVALID, NULL);

    MK_ASSERT(rv == 0);
}

static void instance_check_slice(struct wasm_call *c, uint64_t used)
{
    c->unchecked += used;
    if (c->unchecked < INSTANCE_IMPORT_CHECK_FUEL)
        return;
    c->unchecked = 0;
    if (mk_fiber_should_yield())
        wasm_api.wasmtime_engine_increment_epoch(instance.engines[c->deep]);
}

static struct wt_trap *instance_import(void *env, void *caller, union wt_value *io, size_t n)
{
    const struct wasm_import *import = env;
    struct wasm_call *c = instance_current;
    void *context = wasm_api.wasmtime_caller_context(caller);
    const uint64_t last = c->host.fuel;
    uint64_t parameters[WASM_PARAMETERS_MAX], result, before;

    MK_ASSERT(n <= WASM_PARAMETERS_MAX);
    for (size_t i = 0; i < n; i++)
        parameters[i] = io[i].number;
    c->host.n_memory = c->instance->memory.size;
    instance_expect(wasm_api.wasmtime_context_get_fuel(context, &c->host.fuel));
    before = c->host.fuel;
    result = wasm_host_call(&c->host, import, parameters);
    instance_check_slice(c, mk_sub_sat(last, before) + (before >= c->host.fuel
                                                            ? before - c->host.fuel
                                                            : INSTANCE_IMPORT_LEAST_FUEL));
    instance_expect(wasm_api.wasmtime_context_set_fuel(context, c->host.fuel));
    if (c->host.stop != WASM_GOES_ON || c->instance->memory.is_short)
        return wasm_api.wasmtime_trap_new("stop", 4);
    if (import->result != 0)
        io[0].number = result;
    return NULL;
}

/* The epoch is shared, so its change may be meant for another call. instance_await() decides. */
static struct wt_error *instance_epoch_changed(void *context, void *env, uint64_t *ret_delta,
                                               uint8_t *ret_action)
{
    (void)context;
    (void)env;
    *ret_delta = 1;
    *ret_action = WT_DEADLINE_YIELD;
    return NULL;
}

/* On the watchdog's thread. Each call has the next epoch as its deadline. */
static void instance_interrupt(void)
{
    for (size_t i = 0; i < MK_COUNT(instance.engines); i++)
        if (instance.engines[i] != NULL)
            wasm_api.wasmtime_engine_increment_epoch(instance.engines[i]);
}

/* --- engines and code; these hold the lock ---------------------------------------------------- */

static struct wt_vec instance_types(const uint8_t *types, size_t n)
{
    void *all[WASM_PARAMETERS_MAX];
    struct wt_vec v;

    for (size_t i = 0; i < n; i++)
        all[i] = wasm_api.wasm_valtype_new(types[i] == WASM_I64 ? WT_I64 : WT_I32);
    wasm_api.wasm_valtype_vec_new(&v, n, all);
    return v;
}

static void instance_offer(void *linker, const struct wasm_import *import)
{
    const struct wasm_signature s = wasm_import_signature(import);
    struct wt_vec parameters = instance_types(s.parameters, s.n);
    struct wt_vec results = instance_types(&s.result, s.result != 0);
    void *type = wasm_api.wasm_functype_new(&parameters, &results);

    instance_expect(wasm_api.wasmtime_linker_define_func_unchecked(
        linker, WASM_IMPORT_MODULE, strlen(WASM_IMPORT_MODULE), import->name, strlen(import->name),
        type, instance_import, (void *)import, NULL));
    wasm_api.wasm_functype_delete(type);
}

static void *instance_engine(bool deep)
{
    struct wt_memory_creator creator = {NULL, instance_memory_create};
    const size_t stack = deep ? INSTANCE_DEEP_STACK_BYTES : INSTANCE_STACK_BYTES;
    void *config;

    if (instance.engines[deep] != NULL)
        return instance.engines[deep];
    config = wasm_config(/* parallel= */ false);
    wasm_api.wasmtime_config_host_memory_creator_set(config, &creator);
    wasm_api.wasmtime_config_host_stack_creator_set(
        config, &(struct wt_stack_creator){NULL, instance_stack_create});
    wasm_api.wasmtime_config_async_stack_size_set(config, stack + INSTANCE_HOST_STACK_BYTES);
    wasm_api.wasmtime_config_max_wasm_stack_set(config, stack);
    instance.engines[deep] = wasm_api.wasm_engine_new_with_config(config);
    instance.linkers[deep] = wasm_api.wasmtime_linker_new(instance.engines[deep]);
    for (size_t i = 0; wasm_import_at(i) != NULL; i++)
        instance_offer(instance.linkers[deep], wasm_import_at(i));
    mk_guard_on_expiry(instance_interrupt);
    return instance.engines[deep];
}

/* *ret_module is given, also after an error, unless it stays NULL. */
static int instance_link(void **ret, void **ret_module, bool deep, struct mk_bytes compiled,
                         struct mk_fault *reterr)
{
    struct wt_error *error = wasm_api.wasmtime_module_deserialize(instance_engine(deep), compiled.p,
                                                                  compiled.n, ret_module);

    if (error == NULL)
        error = wasm_api.wasmtime_linker_instantiate_pre(instance.linkers[deep], *ret_module, ret);
    return wasm_error(error, MK_EMALFORMED, reterr);
}

static void instance_free_code(struct wasm_code *code)
{
    for (size_t i = 0; i < MK_COUNT(code->linked); i++)
        if (code->linked[i] != NULL)
            wasm_api.wasmtime_instance_pre_delete(code->linked[i]);
    if (code->module != NULL)
        wasm_api.wasmtime_module_delete(code->module);
    mk_free(code);
}

struct wasm_code *wasm_code_find(const struct mk_id *key)
{
    struct wasm_code *code;

    pthread_mutex_lock(&instance.lock);
    for (code = instance.codes; code != NULL && !mk_id_eq(&code->key, key);)
        code = code->next;
    if (code != NULL)
        code->references++;
    pthread_mutex_unlock(&instance.lock);
    return code;
}

int wasm_code_load(struct wasm_code **ret, const struct mk_id *key, struct mk_bytes compiled,
                   struct mk_fault *reterr)
{
    struct wasm_code *code = mk_alloc(sizeof *code);
    int rv;

    pthread_mutex_lock(&instance.lock);
    *code = (struct wasm_code){*key, 1, .next = instance.codes};
    rv = instance_link(&code->linked[false], &code->module, /* deep= */ false, compiled, reterr);
    if (rv == 0)
        *ret = instance.codes = code;
    else
        instance_free_code(code);
    pthread_mutex_unlock(&instance.lock);
    return rv;
}

void wasm_code_release(struct wasm_code *code)
{
    if (code == NULL)
        return;
    pthread_mutex_lock(&instance.lock);
    if (--code->references == 0) {
        struct wasm_code **at = &instance.codes;

        while (*at != code)
            at = &(*at)->next;
        *at = code->next;
        instance_free_code(code);
    }
    pthread_mutex_unlock(&instance.lock);
}

pid_t wasm_code_fork(void)
{
    pid_t child;

    pthread_mutex_lock(&instance.lock);
    child = fork();
    pthread_mutex_unlock(&instance.lock);
    return child;
}

static int instance_deepen(struct wasm_code *code, struct mk_fault *reterr)
{
    struct wt_vec compiled = {0};
    void *module = NULL;
    int rv = 0;

    pthread_mutex_lock(&instance.lock);
    if (code->linked[true] == NULL)
        rv =
            wasm_error(wasm_api.wasmtime_module_serialize(code->module, &compiled), MK_EIO, reterr);
    if (compiled.p != NULL) {
        rv = instance_link(&code->linked[true], &module, /* deep= */ true,
                           MK_BYTES(compiled.p, compiled.n), reterr);
        wasm_api.wasm_byte_vec_delete(&compiled);
    }
    if (module != NULL)
        wasm_api.wasmtime_module_delete(module);
    pthread_mutex_unlock(&instance.lock);
    return rv;
}

/* --- calls ------------------------------------------------------------------------------------ */

/* By the engine's numbers. NULL: the specification does not define that trap. */
static const char *instance_trap_text(uint8_t code)
{
    static const char *const texts[] = {
        [1] = "it accessed memory out of bounds",
        [3] = "it accessed a table out of bounds",
        [4] = "it called a null function",
        [5] = "it called a function with another signature",
        [6] = "an integer overflowed",
        [7] = "it divided by zero",
        [8] = "it converted NaN to an integer",
        [9] = "it aborted",
    };

    return code < MK_COUNT(texts) ? texts[code] : NULL;
}

static void instance_explain(struct wasm_call *c, const struct wt_trap *trap, const char *text)
{
    const struct mk_str logged = mk_str_trim((struct mk_str){c->host.log, c->host.n_log});
    struct mk_buf line = {0};
    struct wt_vec frames;

    mk_buf_put_str(&line, text);
    wasm_api.wasm_trap_trace(trap, &frames);
    for (size_t i = 0; i < mk_min(frames.n, INSTANCE_FRAMES_SHOWN); i++) {
        const void *frame = ((void *const *)frames.p)[i];
        const struct wt_vec *name = wasm_api.wasmtime_frame_func_name(frame);

        mk_buf_put_str(&line, i == 0 ? " in " : " < ");
        if (name != NULL)
            mk_buf_put(&line, name->p, mk_min(name->n, 40));
        else
            mk_buf_printf(&line, "function %u", wasm_api.wasm_frame_func_index(frame));
    }
    if (logged.n > 0) {
        mk_buf_put_str(&line, ", after: ");
        mk_buf_put(&line, logged.p, logged.n);
    }
    wasm_fault(&c->why, 0, mk_buf_str(&line));
    wasm_api.wasm_frame_vec_delete(&frames);
    mk_buf_done(&line);
}

static enum wasm_end instance_trapped(struct wasm_call *c, const struct wt_trap *trap)
{
    uint8_t code = UINT8_MAX;

    (void)wasm_api.wasmtime_trap_code(trap, &code);
    if (code == WT_TRAP_STACK)
        return WASM_OUT_OF_STACK;
    if (code == WT_TRAP_FUEL) {
        c->host.stop = WASM_STOP_FUEL;
        return WASM_STOPPED;
    }
    if (instance_trap_text(code) == NULL) {
        mk_fault(&c->why, 0, "the engine ended it with trap %u", code);
        return WASM_HOST_FAILED;
    }
    instance_explain(c, trap, instance_trap_text(code));
    return WASM_TRAPPED;
}

/* It takes the error and the trap. */
static enum wasm_end instance_outcome(struct wasm_call *c, struct wt_error *error,
                                      struct wt_trap *trap)
{
    enum wasm_end end = wasm_error(error, MK_EIO, &c->why) == 0 ? WASM_RETURNED : WASM_HOST_FAILED;

    if (c->instance->memory.is_short) {
        mk_fault(&c->why, 0, "this host could not supply the memory that the module may use");
        end = WASM_HOST_FAILED;
    } else if (c->host.stop != WASM_GOES_ON) {
        end = WASM_STOPPED;
    } else if (trap != NULL) {
        end = instance_trapped(c, trap);
    }
    if (trap != NULL)
        wasm_api.wasm_trap_delete(trap);
    return end;
}

static struct wt_extern instance_export(const struct wasm_instance *i, struct mk_str name,
                                        uint8_t kind)
{
    struct wt_extern found;
    const bool exists =
        wasm_api.wasmtime_instance_export_get(i->context, &i->made, name.p, name.n, &found);

    MK_ASSERT(exists && found.kind == kind);
    return found;
}

static struct wt_handle instance_function(const struct wasm_instance *i, enum wasm_export export)
{
    return instance_export(i, mk_str_of(wasm_export_names[export]), WT_EXTERN_FUNC).func;
}

/* False: a reset cannot undo all that the code may do. */
static bool instance_save(struct wasm_instance *i, const struct wasm_effects *e)
{
    i->n_globals = e->n_globals;
    for (uint32_t k = 0; k < e->n_globals; k++) {
        i->globals[k].handle = instance_export(i, wasm_global_export(k), WT_EXTERN_GLOBAL).global;
        wasm_api.wasmtime_global_get(i->context, &i->globals[k].handle, &i->globals[k].initial);
        if (i->globals[k].initial.kind > WT_F64)
            return false;
    }
    return e->only_globals;
}

static void instance_discard(struct wasm_instance *i)
{
    if (i->store != NULL)
        wasm_api.wasmtime_store_delete(i->store);
    i->store = i->context = NULL;
    i->calls_left = 0;
}

/* This costs the guest no fuel, so that a call has as much on a new instance as on a reused one. */
static enum wasm_end instance_make(struct wasm_call *c)
{
    struct wasm_instance *i = c->instance;
    struct wt_trap *trap = NULL;
    struct wt_error *error;
    enum wasm_end end;

    instance_discard(i);
    if (c->deep && instance_deepen(c->code, &c->why) != 0)
        return WASM_HOST_FAILED;
    i->deep = c->deep;
    i->store = wasm_api.wasmtime_store_new(instance.engines[c->deep], NULL, NULL);
    i->context = wasm_api.wasmtime_store_context(i->store);
    wasm_api.wasmtime_store_limiter(i->store, -1, WASM_TABLE_MAX, 1, WASM_TABLES_MAX, 1);
    wasm_api.wasmtime_context_set_epoch_deadline(i->context, UINT32_MAX); /* it cannot yield yet */
    instance_expect(wasm_api.wasmtime_context_set_fuel(i->context, WASM_FUEL_MAX));
    error = wasm_api.wasmtime_instance_pre_instantiate(c->code->linked[c->deep], i->context,
                                                       &i->made, &trap);
    end = instance_outcome(c, error, trap);
    if (end == WASM_RETURNED) {
        wasm_api.wasmtime_store_epoch_deadline_callback(i->store, instance_epoch_changed, NULL,
                                                        NULL);
        instance_expect(
            wasm_api.wasmtime_context_fuel_async_yield_interval(i->context, INSTANCE_YIELD_FUEL));
        i->rule = instance_function(i, WASM_EXPORT_RULE);
        i->calls_left = instance_save(i, c->effects) ? INSTANCE_REUSES : 0;
    }
    return end;
}

/* Not inlined, since a call may continue on a thread with other thread-local addresses. */
__attribute__((noinline)) static void instance_set_current(struct wasm_call *c)
{
    instance_current = c;
    wasm_memory_use(c != NULL ? &c->instance->memory : NULL);
}

/* It takes the future. Deleting one that is not ready unwinds the guest. */
static void instance_await(struct wasm_call *c, void *future)
{
    while (c->host.stop == WASM_GOES_ON && !wasm_api.wasmtime_call_future_poll(future)) {
        instance_set_current(NULL);
        if (!organism_guard_yield())
            c->host.stop = WASM_STOP_GUARD;
        instance_set_current(c);
    }
    wasm_api.wasmtime_call_future_delete(future);
}

static enum wasm_end instance_run(struct wasm_call *c, enum wasm_export export, uint32_t kind,
                                  uint32_t index)
{
    const struct wasm_instance *i = c->instance;
    const struct wt_handle f = export == WASM_EXPORT_RULE ? i->rule : instance_function(i, export);
    const struct wt_typed_value parameters[] = {{WT_I32, {kind}}, {WT_I32, {index}}};
    const size_t n = export == WASM_EXPORT_RULE ? MK_COUNT(parameters) : 0;
    struct wt_trap *trap = NULL;
    struct wt_error *error = NULL;

    c->host.memory = i->memory.base;
    instance_expect(wasm_api.wasmtime_context_set_fuel(i->context, c->host.fuel));
    wasm_api.wasmtime_context_set_epoch_deadline(i->context, 1);
    instance_await(c, wasm_api.wasmtime_func_call_async(i->context, &f, parameters, n, NULL, 0,
                                                        &trap, &error));
    instance_expect(wasm_api.wasmtime_context_get_fuel(i->context, &c->host.fuel));
    return instance_outcome(c, error, trap);
}

enum wasm_end wasm_call(struct wasm_call *c, const enum wasm_export *exports, size_t n,
                        uint32_t kind, uint32_t index)
{
    struct wasm_instance *i = c->instance;
    const bool reuses = i->store != NULL && i->deep == c->deep;
    enum wasm_end end = WASM_RETURNED;

    /* That is a system call. A process with a guard leaves these signals to the runtime. */
    if (!reuses || !mk_guard_is_in_call())
        wasm_claim_signals();
    instance_set_current(c);
    if (!reuses)
        end = instance_make(c);
    for (size_t k = 0; k < n && end == WASM_RETURNED; k++)
        end = instance_run(c, exports[k], kind, index);
    instance_set_current(NULL);
    if (end != WASM_RETURNED)
        instance_discard(i);
    return end;
}

/* An instance remembers the address and the size of its memory. */
void wasm_instance_reset(struct wasm_instance *i)
{
    const bool has_grown = i->memory.size != i->memory.initial;

    wasm_memory_reset(&i->memory);
    if (i->calls_left == 0 || has_grown || i->memory.base == NULL) {
        instance_discard(i);
        return;
    }
    i->calls_left--;
    for (uint32_t k = 0; k < i->n_globals; k++)
        instance_expect(wasm_api.wasmtime_global_set(i->context, &i->globals[k].handle,
                                                     &i->globals[k].initial));
}

void wasm_instance_close(struct wasm_instance *i)
{
    instance_discard(i);
    wasm_memory_close(&i->memory);
    wasm_guest_stack_close(&i->stack);
}
