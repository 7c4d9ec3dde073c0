/* prepare.c - finds a module's machine code in this process or the cache, or has it compiled
 * (module.h). */
#include "wasm/cache.h"
#include "wasm/compiler.h"
#include "wasm/loaded.h"
#include "wasm/wasmtime.h"

#include <internal/os.h>
#include <internal/output.h>

#include <poll.h>
#include <stdio.h>
#include <string.h>

#define PREPARE_POLL_MS 5
#define PREPARE_FIRST_LINE_S 1u
#define PREPARE_LINE_S 5u

struct wasm_preparation {
    struct wasm_module *module;
    struct mk_id key;
    struct wasm_compiler compiler;
    int status;
    struct mk_fault why;
};

bool wasm_is_prepared(const struct wasm_module *m)
{
    const struct wasm_loaded *runner = wasm_runner_of(m);

    return runner != NULL && runner->code != NULL;
}

bool wasm_has_failed(const struct wasm_module *m, struct mk_fault *ret_why)
{
    struct wasm_loaded *runner = wasm_runner_of(m);
    bool failed;

    if (runner == NULL || runner->code != NULL)
        return false;
    pthread_mutex_lock(&runner->lock);
    failed = runner->failure.text[0] != '\0';
    if (failed && ret_why != NULL)
        *ret_why = runner->failure;
    pthread_mutex_unlock(&runner->lock);
    return failed;
}

static void prepare_fail(struct wasm_preparation *p, const char *why)
{
    struct wasm_loaded *runner = wasm_runner_of(p->module);

    mk_fault(&p->why, 0, "the WebAssembly module %.12s cannot run: %.340s",
             MK_HEX(&p->module->id.hash), why);
    pthread_mutex_lock(&runner->lock);
    runner->failure = p->why;
    pthread_mutex_unlock(&runner->lock);
}

/* Takes the code. Another preparation of the same module may have been faster. */
static void prepare_keep(struct wasm_preparation *p, struct wasm_code *code)
{
    struct wasm_code *none = NULL;

    if (!atomic_compare_exchange_strong(&wasm_runner_of(p->module)->code, &none, code))
        wasm_code_release(code);
}

static struct wasm_code *prepare_look_up(const struct mk_id *key)
{
    struct wasm_code *code = wasm_code_find(key);
    struct wasm_cache cache;
    struct mk_buf entry = {0};
    struct mk_bytes compiled;

    if (code != NULL)
        return code;
    wasm_cache_open(&cache);
    /* An entry that does not load leaves code NULL. */
    if (wasm_cache_get(&cache, &compiled, &entry, key))
        (void)wasm_code_load(&code, key, compiled, NULL);
    wasm_cache_close(&cache);
    mk_buf_done(&entry);
    return code;
}

static int prepare_start(struct wasm_preparation *p)
{
    const struct wasm_loaded *runner = wasm_runner_of(p->module);
    struct mk_buf source = {0};
    struct wasm_code *code;
    int rv = wasm_engine_load(NULL, &p->why);

    if (rv != 0 || wasm_is_prepared(p->module))
        return rv;
    if (runner == NULL)
        return mk_fault(&p->why, MK_ENOTFOUND, "the module's interpreter %s is not here",
                        MK_HEX(&p->module->interpreter_id.hash));
    wasm_put_code(&source, &runner->outline);
    p->key = mk_hash_many(
        (struct mk_bytes[]){mk_str_bytes(mk_str_of(wasm_config_id())), mk_buf_bytes(&source)}, 2);
    code = prepare_look_up(&p->key);
    if (code != NULL)
        prepare_keep(p, code);
    else if ((rv = wasm_compiler_start(&p->compiler, &p->key, mk_buf_bytes(&source), &p->why)) == 0)
        rv = WASM_PREPARING;
    mk_buf_done(&source);
    return rv;
}

struct wasm_preparation *wasm_prepare_begin(struct wasm_module *m)
{
    struct wasm_preparation *p = mk_alloc(sizeof *p);

    p->module = wasm_module_hold(m);
    p->status = prepare_start(p);
    return p;
}

static int prepare_collect(struct wasm_preparation *p)
{
    struct mk_buf compiled = {0};
    struct wasm_code *code = NULL;
    struct mk_fault why;
    int rv = wasm_compiler_poll(&p->compiler, &compiled, &why);

    if (rv == 0 && (code = wasm_code_find(&p->key)) == NULL)
        rv = wasm_code_load(&code, &p->key, mk_buf_bytes(&compiled), &why);
    if (rv == 0)
        prepare_keep(p, code);
    if (rv < 0)
        prepare_fail(p, why.text);
    mk_buf_done(&compiled);
    return rv;
}

int wasm_prepare_poll(struct wasm_preparation *p, struct mk_fault *reterr)
{
    if (p->status == WASM_PREPARING)
        p->status = prepare_collect(p);
    return p->status < 0 ? mk_fault_from(reterr, p->status, &p->why, "%s", p->why.text) : p->status;
}

void wasm_prepare_end(struct wasm_preparation *p)
{
    if (p == NULL)
        return;
    wasm_compiler_stop(&p->compiler);
    wasm_module_release(p->module);
    mk_free(p);
}

int wasm_prepare(struct wasm_module *m, struct mk_fault *reterr)
{
    struct wasm_preparation *p = wasm_prepare_begin(m);
    const uint64_t began_ns = mk_os_clock_ns();
    unsigned next_line_s = PREPARE_FIRST_LINE_S;
    int rv;

    while ((rv = wasm_prepare_poll(p, reterr)) == WASM_PREPARING) {
        const unsigned s = (unsigned)((mk_os_clock_ns() - began_ns) / 1000000000);
        const struct wasm_module *runner = &wasm_runner_of(m)->shown;

        if (s >= next_line_s) {
            (void)fprintf(stderr, "compiling the %s %.12s for this machine, once (%u s)\n",
                          runner->is_interpreter ? "interpreter" : "WebAssembly module",
                          MK_HEX(&runner->id.hash), s);
            next_line_s = s + PREPARE_LINE_S;
        }
        (void)poll(NULL, 0, PREPARE_POLL_MS);
    }
    wasm_prepare_end(p);
    return rv;
}
