/* compiler.c - see compiler.h. */
#include "wasm/compiler.h"

#include "wasm/cache.h"
#include "wasm/instance.h"
#include "wasm/wasmtime.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Ordinary code takes a few seconds for each MiB. */
#define COMPILER_CPU_S 60u
#define COMPILER_CPU_S_PER_MIB 60u
#define COMPILER_CPU_S_MAX 900u
#define COMPILER_MEMORY_BYTES (UINT64_C(2) << 30) /* or half of the host's */
#define COMPILER_TICK_MS 20
#define COMPILER_TICKS_MAX (3600u * 1000 / COMPILER_TICK_MS) /* also if it waits for the lock */

/* It follows the code or the error's text in the result, so a child that dies leaves none. */
struct compiler_trailer {
    uint64_t n;
    int64_t status;
};

static struct {
    pid_t parent;
    int result;
    uint64_t memory_bytes, peak_before;
    pthread_mutex_t ending;
} compiler_child = {.ending = PTHREAD_MUTEX_INITIALIZER};

/* --- in the child ----------------------------------------------------------------------------- */

static _Noreturn void compiler_end(int status, struct mk_bytes bytes)
{
    const struct compiler_trailer trailer = {bytes.n, status};

    pthread_mutex_lock(&compiler_child.ending);
    _exit(!wasm_write_descriptor(compiler_child.result, bytes) ||
          !wasm_write_descriptor(compiler_child.result, MK_BYTES(&trailer, sizeof trailer)));
}

static _Noreturn void compiler_fail(int status, const char *why)
{
    compiler_end(status, mk_str_bytes(mk_str_of(why)));
}

static void *compiler_watch(void *arg)
{
    struct mk_fault why;

    (void)arg;
    for (unsigned tick = 0; tick < COMPILER_TICKS_MAX; tick++) {
        if (getppid() != compiler_child.parent)
            _exit(EXIT_FAILURE);
        if (mk_os_peak_memory() > compiler_child.peak_before + compiler_child.memory_bytes) {
            mk_fault(&why, 0, "compiling it took over %u MiB of memory",
                     (unsigned)(compiler_child.memory_bytes >> 20));
            compiler_fail(MK_ELIMIT, why.text);
        }
        (void)poll(NULL, 0, COMPILER_TICK_MS);
    }
    compiler_fail(MK_EIO, "compiling it did not end within an hour");
}

static void compiler_confine(int result, unsigned cpu_s)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGXCPU, SIGABRT};
    struct rlimit cpu = {0}, resident = {RLIM_INFINITY};
    sigset_t none;
    pthread_t thread;

    compiler_child.result = result;
    compiler_child.peak_before = mk_os_peak_memory();
    getrlimit(RLIMIT_RSS, &resident);
    compiler_child.memory_bytes =
        mk_min(mk_min(COMPILER_MEMORY_BYTES, resident.rlim_cur), mk_guard_host_memory() / 2);
    for (size_t i = 0; i < MK_COUNT(signals); i++)
        (void)signal(signals[i], SIG_DFL);
    sigemptyset(&none);
    pthread_sigmask(SIG_SETMASK, &none, NULL);
    mk_os_forbid_core_files();
    mk_guard_close_descriptors(result); /* the node's lock and sockets */
    getrlimit(RLIMIT_CPU, &cpu);
    cpu.rlim_cur = cpu_s;
    if (setrlimit(RLIMIT_CPU, &cpu) != 0 ||
        /* tidy: ok, this process has no loop */
        pthread_create(&thread, NULL, compiler_watch, NULL) != 0)
        compiler_fail(MK_EIO, "the compiler's limits could not be set");
}

static _Noreturn void compiler_run(const struct mk_id *key, struct mk_bytes code)
{
    void *engine = wasm_api.wasm_engine_new_with_config(wasm_config(/* parallel= */ true)), *module;
    struct wasm_cache cache;
    struct mk_buf entry = {0};
    struct mk_bytes cached;
    struct wt_vec compiled;
    struct mk_fault why, line;

    wasm_cache_open(&cache);
    wasm_cache_lock(&cache, key);
    /* An entry from a host with another processor is authentic, but does not load. */
    if (wasm_cache_get(&cache, &cached, &entry, key) &&
        wasm_api.wasmtime_module_deserialize(engine, cached.p, cached.n, &module) == NULL)
        compiler_end(0, cached);
    if (wasm_error(wasm_api.wasmtime_module_new(engine, code.p, code.n, &module), 1, &why) != 0) {
        mk_fault_from(&line, 0, &why, "it is not valid WebAssembly 2.0 without SIMD: %.300s",
                      why.text);
        compiler_fail(MK_EMALFORMED, line.text);
    }
    if (wasm_error(wasm_api.wasmtime_module_serialize(module, &compiled), 1, &why) != 0)
        compiler_fail(MK_EIO, why.text);
    if (compiled.n > WASM_COMPILED_MAX)
        compiler_fail(MK_ELIMIT, "its machine code has over 512 MiB");
    wasm_cache_put(&cache, key, MK_BYTES(compiled.p, compiled.n));
    compiler_end(0, MK_BYTES(compiled.p, compiled.n));
}

/* --- in the parent ---------------------------------------------------------------------------- */

static int compiler_open_result(void)
{
    int fd = mk_os_memory_file("compiled");
    FILE *file = fd < 0 ? tmpfile() : NULL;

    if (file != NULL) {
        fd = fcntl(fileno(file), F_DUPFD_CLOEXEC, 0);
        (void)fclose(file);
    }
    return fd;
}

static unsigned compiler_cpu_s(size_t bytes)
{
    const uint64_t s = COMPILER_CPU_S + (COMPILER_CPU_S_PER_MIB * (uint64_t)bytes >> 20);
    struct rlimit own = {RLIM_INFINITY};

    getrlimit(RLIMIT_CPU, &own);
    return (unsigned)mk_min(mk_min(s, COMPILER_CPU_S_MAX), own.rlim_cur);
}

int wasm_compiler_start(struct wasm_compiler *ret, const struct mk_id *key, struct mk_bytes code,
                        struct mk_fault *reterr)
{
    const pid_t parent = getpid();
    struct wasm_compiler c = {-1, compiler_open_result(), compiler_cpu_s(code.n)};

    if (c.result >= 0)
        c.child = wasm_code_fork();
    if (c.child == 0) {
        compiler_child.parent = parent;
        compiler_confine(c.result, c.cpu_s);
        compiler_run(key, code);
    }
    if (c.child > 0) {
        *ret = c;
        return 0;
    }
    mk_fault(reterr, 0, "the compiler could not start: %s", strerror(errno));
    if (c.result >= 0)
        close(c.result);
    return MK_EIO;
}

static int compiler_read_result(const struct wasm_compiler *c, struct mk_buf *out, int status,
                                struct mk_fault *reterr)
{
    struct compiler_trailer trailer = {UINT64_MAX};

    if (wasm_read_descriptor(out, c->result, WASM_COMPILED_MAX + sizeof trailer) &&
        out->n >= sizeof trailer) {
        out->n -= sizeof trailer;
        memcpy(&trailer, out->p + out->n, sizeof trailer);
    }
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU)
        return mk_fault(reterr, MK_ELIMIT, "compiling it took over %u s of CPU time", c->cpu_s);
    if (WIFSIGNALED(status))
        return mk_fault(reterr, MK_EIO,
                        "the compiler was ended (%s); check this host's free memory",
                        strsignal(WTERMSIG(status)));
    if (status != 0 || trailer.n != out->n)
        return mk_fault(reterr, MK_EIO,
                        "the compiler gave no result; check this host's free memory");
    return trailer.status == 0 ? 0 : wasm_fault(reterr, (int)trailer.status, mk_buf_str(out));
}

/* If the program ignores SIGCHLD, the child's end shows as an error, and only the result counts. */
int wasm_compiler_poll(struct wasm_compiler *c, struct mk_buf *out, struct mk_fault *reterr)
{
    int status = 0, rv;

    if (waitpid(c->child, &status, WNOHANG) == 0)
        return WASM_PREPARING;
    rv = compiler_read_result(c, out, status, reterr);
    close(c->result);
    *c = (struct wasm_compiler){0};
    return rv;
}

void wasm_compiler_stop(struct wasm_compiler *c)
{
    if (c->child == 0)
        return;
    if (waitpid(c->child, NULL, WNOHANG) == 0) {
        kill(c->child, SIGKILL);
        (void)mk_os_wait(c->child);
    }
    close(c->result);
    *c = (struct wasm_compiler){0};
}
