/* seal.c - turns a compiler's output into a module with a manifest, and reads such files. */
#include "build.h"
#include "code.h"

int build_read_file(struct mk_buf *out, const char *path)
{
    struct mk_fault why;

    return code_read_file(program_io(), out, path, &why) == 0
               ? 0
               : complain_from(STATUS_USAGE, &why, "%s", why.text);
}

int build_read_module(struct wasm_module **ret, const char *path)
{
    struct mk_buf bytes = {0};
    struct mk_fault fault;
    int status = build_read_file(&bytes, path);

    if (status == 0 && wasm_module_read(ret, mk_buf_bytes(&bytes), &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s: %s", path, fault.text);
    mk_buf_done(&bytes);
    return status;
}

/* Each module holds code of our guest library, so that is named with the compiler. The number of
 * our release is not, since it would change the hash of every module. */
static void seal_complete(struct build *b, struct wasm_build *io, struct mk_buf *log)
{
    const struct build_settings *s = &b->settings;

    io->fixed_fuel = s->fixed_fuel;
    io->limits = (struct wasm_limits){s->fuel, (uint32_t)s->memory_mib, (uint32_t)s->state_mib};
    io->language = b->language->name;
    io->compiler = mk_arena_printf(&b->arena, "%s and guest library %u", io->compiler,
                                   b->language->library_version);
    io->log = log;
}

static int seal_report(struct mk_buf *log, int rv, const struct mk_fault *fault)
{
    const struct mk_str text = mk_str_trim(mk_buf_str(log));

    if (text.n > 0)
        build_progress("%.*s", (int)text.n, text.p);
    mk_buf_done(log);
    return rv == 0 ? STATUS_DONE : complain_from(STATUS_CHECK, fault, "%s", fault->text);
}

int build_seal(struct build *b, const char *path, const char *compiler)
{
    struct wasm_build how = {.compiler = compiler};
    struct mk_buf code = {0}, log = {0};
    struct mk_fault fault;
    int status = build_read_file(&code, path);

    seal_complete(b, &how, &log);
    if (status == 0)
        status = seal_report(&log, wasm_build_module(&b->module, mk_buf_bytes(&code), &how, &fault),
                             &fault);
    mk_buf_done(&code);
    return status;
}

int build_seal_image(struct build *b, struct wasm_module *interpreter, struct wasm_build how)
{
    struct mk_buf log = {0};
    struct mk_fault fault;

    b->interpreter = wasm_module_hold(interpreter);
    seal_complete(b, &how, &log);
    return seal_report(&log, wasm_build_image(&b->module, interpreter, &how, &fault), &fault);
}
