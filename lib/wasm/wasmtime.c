/* wasmtime.c - loads and configures the engine (wasmtime.h, module.h). */
#include "wasm/wasmtime.h"

#include "wasm/host.h"
#include "wasm/locate.h"
#include "wasm/memory.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define WASMTIME_CONFIGURATION 1 /* raise it whenever wasm_config() changes */
#define WASMTIME_MEMORY_REQUEST_SINCE 51u

struct wt_functions wasm_api;

/* Each is a function wasmtime_config_NAME_set(). */
static const struct {
    const char *name;
    bool on;
    unsigned since; /* earlier lines lack the function, and have the feature off */
} wasmtime_switches[] = {
    {"parallel_compilation", false}, /* first: wasm_config() decides it */
    {"consume_fuel", true},
    {"epoch_interruption", true},
    {"cranelift_nan_canonicalization", true},
    {"wasm_bulk_memory", true},
    {"wasm_multi_value", true},
    {"wasm_reference_types", true},
    {"wasm_relaxed_simd", false},
    {"wasm_simd", false},
    {"wasm_threads", false},
    {"wasm_exceptions", false},
    {"wasm_stack_switching", false},
    {"wasm_gc", false},
    {"gc_support", false},
    {"wasm_function_references", false},
    {"wasm_tail_call", false},
    {"wasm_memory64", false},
    {"wasm_multi_memory", false},
    {"wasm_custom_page_sizes", false},
    {"wasm_wide_arithmetic", false},
    {"wasm_compact_imports", false, 51},
    {"memory_init_cow", false}, /* memory.h does that */
    {"memory_may_move", false},
    {"native_unwind_info", false},
    {"macos_use_mach_ports", false}, /* they do not survive fork() */
};

/* Line 48 passes the fields of wt_memory_request as arguments. */
struct wasmtime_creator_48 {
    void *env;
    struct wt_error *(*create)(void *env, const void *type, size_t minimum, size_t maximum,
                               size_t reserved, size_t guard, struct wt_memory *ret);
    void (*finalize)(void *env);
};

static const int wasmtime_signals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE};

static struct {
    pthread_mutex_t lock;
    bool is_loaded;
    char configured[PATH_MAX], path[PATH_MAX], config_id[80];
    struct wasm_engine_version version;
    void (*set_creator_48)(void *config, struct wasmtime_creator_48 *creator);
    void (*switches[MK_COUNT(wasmtime_switches)])(void *config, bool on);
    struct sigaction handlers[MK_COUNT(wasmtime_signals)];
} wasmtime = {PTHREAD_MUTEX_INITIALIZER};

int wasm_error(struct wt_error *taken, int code, struct mk_fault *reterr)
{
    struct mk_buf line = {0};
    struct wt_vec text;

    if (taken == NULL)
        return 0;
    wasm_api.wasmtime_error_message(taken, &text);
    for (struct mk_str rest = {text.p, text.n}; rest.p != NULL;) {
        const struct mk_str part = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (part.n > 0 && !mk_str_is(part, "Caused by:"))
            mk_buf_printf(&line, "%s%.*s", line.n > 0 ? ": " : "", (int)part.n, part.p);
    }
    wasm_fault(reterr, code, mk_buf_str(&line));
    mk_buf_done(&line);
    wasm_api.wasm_byte_vec_delete(&text);
    wasm_api.wasmtime_error_delete(taken);
    return code;
}

void *wasm_config(bool parallel)
{
    void *config = wasm_api.wasm_config_new();

    for (size_t i = 0; i < MK_COUNT(wasmtime_switches); i++)
        if (wasmtime.version.major >= wasmtime_switches[i].since)
            wasmtime.switches[i](config, i == 0 ? parallel : wasmtime_switches[i].on);
    wasm_api.wasmtime_config_memory_reservation_set(config, WASM_RESERVED_BYTES);
    wasm_api.wasmtime_config_memory_guard_size_set(config, WASM_GUARD_BYTES);
    return config;
}

const char *wasm_config_id(void)
{
    return wasmtime.config_id;
}

static void wasmtime_signalled(int signo, siginfo_t *info, void *context)
{
    size_t i = 0;

    if ((signo == SIGSEGV || signo == SIGBUS) && wasm_memory_allow_write(info->si_addr))
        return;
    while (wasmtime_signals[i] != signo)
        i++;
    wasmtime.handlers[i].sa_sigaction(signo, info, context);
}

void wasm_claim_signals(void)
{
    struct sigaction now;

    sigaction(wasmtime_signals[0], NULL, &now);
    if (now.sa_sigaction == wasmtime_signalled)
        return;
    for (size_t i = 0; i < MK_COUNT(wasmtime_signals); i++) {
        struct sigaction ours = wasmtime.handlers[i];

        ours.sa_sigaction = wasmtime_signalled;
        sigaction(wasmtime_signals[i], &ours, NULL);
    }
}

/* --- line 48 ---------------------------------------------------------------------------------- */

static struct wt_error *wasmtime_create_48(void *env, const void *type, size_t minimum,
                                           size_t maximum, size_t reserved, size_t guard,
                                           struct wt_memory *ret)
{
    const struct wt_memory_request request = {type, minimum, maximum, reserved, guard};
    const struct wt_memory_creator *creator = env;

    return creator->create(creator->env, &request, ret);
}

static void wasmtime_finalize_48(void *env)
{
    struct wt_memory_creator *creator = env;

    if (creator->finalize != NULL)
        creator->finalize(creator->env);
    mk_free(creator);
}

static void wasmtime_set_creator_48(void *config, struct wt_memory_creator *creator)
{
    struct wt_memory_creator *copy = mk_alloc(sizeof *copy);
    struct wasmtime_creator_48 adapted = {copy, wasmtime_create_48, wasmtime_finalize_48};

    *copy = *creator;
    wasmtime.set_creator_48(config, &adapted);
}

/* --- loading ---------------------------------------------------------------------------------- */

static bool wasmtime_bind(void *ret_function, void *library, const char *name)
{
    void *symbol = dlsym(library, name);

    memcpy(ret_function, &symbol, sizeof symbol);
    return symbol != NULL;
}

static bool wasmtime_bind_all(void *library)
{
    bool complete = true;

#define WASMTIME_BIND(result, name, parameters) \
    complete &= wasmtime_bind(&wasm_api.name, library, #name);
    WT_FUNCTIONS(WASMTIME_BIND)
    for (size_t i = 0; i < MK_COUNT(wasmtime_switches); i++) {
        char name[80];

        (void)snprintf(name, sizeof name, "wasmtime_config_%s_set", wasmtime_switches[i].name);
        if (wasmtime.version.major >= wasmtime_switches[i].since)
            complete &= wasmtime_bind(&wasmtime.switches[i], library, name);
    }
    if (wasmtime.version.major < WASMTIME_MEMORY_REQUEST_SINCE) {
        memcpy(&wasmtime.set_creator_48, &wasm_api.wasmtime_config_host_memory_creator_set,
               sizeof wasmtime.set_creator_48);
        wasm_api.wasmtime_config_host_memory_creator_set = wasmtime_set_creator_48;
    }
    return complete;
}

static int wasmtime_accept(void *library, struct mk_fault *reterr)
{
    const bool has_version = wasm_engine_version_read(&wasmtime.version, library);

    if (has_version && wasm_engine_line_of(wasmtime.version.text) == NULL)
        return mk_fault(reterr, MK_ENOTSUP,
                        "%.180s is Wasmtime %s, but only the versions " WASM_ENGINE_LINES
                        " are supported; run `pip install " WASM_ENGINE_REQUIREMENT
                        "`, or set COALITION_WASMTIME to another library",
                        wasmtime.path, wasmtime.version.text);
    if (!has_version || !wasmtime_bind_all(library))
        return mk_fault(reterr, MK_ENOTSUP,
                        "%.180s is not Wasmtime's full C library; " WASM_INSTALL_ADVICE,
                        wasmtime.path);
    (void)snprintf(wasmtime.config_id, sizeof wasmtime.config_id, "wasmtime %s, configuration %d",
                   wasmtime.version.text, WASMTIME_CONFIGURATION);
    return 0;
}

static int wasmtime_load(struct mk_fault *reterr)
{
    void *library = dlopen(NULL, RTLD_NOW);

    if (library == NULL || dlsym(library, "write") == NULL)
        return mk_fault(reterr, MK_ENOTSUP,
                        "this program is linked statically, so it cannot load Wasmtime to run a "
                        "WebAssembly module; install the wheel with `pipx install '.[wasm]'`, or "
                        "the .deb and `pip install " WASM_ENGINE_REQUIREMENT "`");
    if (wasm_locate(wasmtime.path, wasmtime.configured, reterr) != 0)
        return MK_ENOTSUP;
    library = dlopen(wasmtime.path, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "cannot load Wasmtime (%.180s); " WASM_INSTALL_ADVICE,
                        dlerror());
    if (wasmtime_accept(library, reterr) != 0) {
        (void)dlclose(library); /* so that a later attempt sees a replaced file */
        return MK_ENOTSUP;
    }
    /* The first engine installs handlers, which pass on the faults that no guest has caused. */
    mk_guard_handle_crashes();
    wasm_api.wasm_engine_delete(
        wasm_api.wasm_engine_new_with_config(wasm_config(/* parallel= */ false)));
    for (size_t i = 0; i < MK_COUNT(wasmtime_signals); i++)
        sigaction(wasmtime_signals[i], NULL, &wasmtime.handlers[i]);
    return 0;
}

void wasm_engine_set_library(const char *path)
{
    pthread_mutex_lock(&wasmtime.lock);
    (void)snprintf(wasmtime.configured, sizeof wasmtime.configured, "%s", path != NULL ? path : "");
    pthread_mutex_unlock(&wasmtime.lock);
}

int wasm_engine_load(const char **ret_path, struct mk_fault *reterr)
{
    int rv;

    pthread_mutex_lock(&wasmtime.lock);
    rv = wasmtime.is_loaded ? 0 : wasmtime_load(reterr);
    wasmtime.is_loaded = rv == 0;
    pthread_mutex_unlock(&wasmtime.lock);
    if (rv == 0 && ret_path != NULL)
        *ret_path = wasmtime.path;
    return rv;
}

const char *wasm_engine_version(void)
{
    bool is_loaded;

    pthread_mutex_lock(&wasmtime.lock);
    is_loaded = wasmtime.is_loaded;
    pthread_mutex_unlock(&wasmtime.lock);
    return is_loaded ? wasmtime.version.text : NULL;
}

int wasm_from_text(struct mk_buf *out, struct mk_str text, struct mk_fault *reterr)
{
    struct wt_vec bytes;
    int rv = wasm_engine_load(NULL, reterr);

    if (rv == 0)
        rv = wasm_error(wasm_api.wasmtime_wat2wasm(text.p, text.n, &bytes), MK_EMALFORMED, reterr);
    if (rv == 0) {
        mk_buf_put(out, bytes.p, bytes.n);
        wasm_api.wasm_byte_vec_delete(&bytes);
    }
    return rv;
}
