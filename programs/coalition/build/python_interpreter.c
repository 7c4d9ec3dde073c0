/* python_interpreter.c - finds or compiles the interpreter that Python organisms share.
 *
 * Its hash is pinned, so a copy from anybody is as good as one's own. The program carries the
 * recipe (tools/pinned/cpython.py), so compiling it needs no checkout. */
#include "code.h"
#include "python.h"

#include <stdlib.h>
#include <sys/stat.h>

/* After a change to the recipe or to the C files of python/wasm, the build prints the new one. */
#define INTERPRETER_HASH "19c3fbd17e660132dac4a740cc5107c975d2236b7ed94a936f821b84d050f652"

extern const char *const build_python_recipe[][2];

static bool interpreter_is_pinned(struct mk_bytes bytes, const struct mk_id *pin)
{
    const struct mk_id hash = mk_hash(bytes);

    return mk_id_eq(&hash, pin);
}

static int interpreter_read(struct build *b, struct mk_bytes *ret, const char *path)
{
    struct mk_buf bytes = {0};
    const int status = build_read_file(&bytes, path);

    *ret = mk_str_bytes(mk_arena_keep(&b->arena, &bytes));
    return status;
}

static bool interpreter_try(struct build *b, struct mk_bytes *ret, const char *path,
                            const struct mk_id *pin)
{
    struct mk_bytes bytes = {0};
    struct stat st;

    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > WASM_FILE_MAX ||
        interpreter_read(b, &bytes, path) != 0 || !interpreter_is_pinned(bytes, pin))
        return false;
    *ret = bytes;
    return true;
}

/* `named` is the file itself, a folder that has it, or the folder of a project or a node. */
static bool interpreter_search(struct build *b, struct mk_bytes *ret, const char *named,
                               const struct mk_id *pin)
{
    return interpreter_try(b, ret, named, pin) ||
           interpreter_try(b, ret, build_path(b, named, INTERPRETER_HASH ".wasm"), pin) ||
           interpreter_try(b, ret, build_path(b, named, CODE_FOLDER "/" INTERPRETER_HASH ".wasm"),
                           pin);
}

static int interpreter_compile(struct build *b, struct mk_bytes *ret, const struct mk_id *pin)
{
    const char *recipe = build_path(b, b->work, "recipe");
    const char *output = build_path(b, b->work, "python.wasm");
    const char *named = getenv("COALITION_CPYTHON_SOURCE");
    char *archive = named != NULL && named[0] != '\0' ? realpath(named, NULL) : NULL;
    struct build_zig z = {0};
    int status = STATUS_DONE;

    if (archive == NULL && named != NULL && named[0] != '\0')
        status = complain(STATUS_USAGE, "COALITION_CPYTHON_SOURCE names no file: %s", named);
    else if (archive == NULL)
        status = build_may_install(b, "the source of " PYTHON_NAME " (23 MB), to compile it once",
                                   "give a copy of " INTERPRETER_HASH ".wasm with --interpreter");
    if (status == 0)
        status = build_find_zig(b, &z);
    if (status == 0)
        status = build_unpack(b, recipe, build_python_recipe);
    if (status == 0)
        status =
            build_run(b, &(struct build_command){
                             .doing = "compiling " PYTHON_NAME ", which takes a few minutes",
                             .argv = (const char *[]){"python3", "-E", "-B", "-m", "pinned.cpython",
                                                      z.path, recipe, output, archive, NULL},
                             .folder = build_path(b, recipe, "tools"),
                             .env = z.env});
    free(archive);
    if (status == 0)
        status = interpreter_read(b, ret, output);
    if (status == 0 && !interpreter_is_pinned(*ret, pin)) {
        const struct mk_id hash = mk_hash(*ret);

        return complain(STATUS_CHECK,
                        "the compiled interpreter has the hash %s instead of " INTERPRETER_HASH
                        "; please report this, and give a copy with --interpreter",
                        MK_HEX(&hash));
    }
    return status;
}

static int interpreter_obtain(struct build *b, struct mk_bytes *ret, const struct mk_id *pin)
{
    const char *cached = build_path(b, b->cache, INTERPRETER_HASH ".wasm");
    const char *named =
        b->interpreter_file != NULL ? b->interpreter_file : getenv("COALITION_INTERPRETER");
    int status = STATUS_DONE;

    if (named != NULL && named[0] != '\0' && !interpreter_search(b, ret, named, pin))
        return complain(STATUS_USAGE,
                        "%s is not the interpreter of this release, and is no folder that has it; "
                        "the right one has the hash " INTERPRETER_HASH,
                        named);
    if (interpreter_try(b, ret, cached, pin))
        return STATUS_DONE;
    if (ret->p == NULL && !interpreter_search(b, ret, b->folder, pin))
        status = interpreter_compile(b, ret, pin);
    return status != 0 ? status : save_file(cached, *ret, 0644);
}

int build_python_interpreter(struct build *b, struct wasm_module **ret)
{
    struct mk_bytes bytes = {0};
    struct mk_fault fault;
    struct mk_id pin;

    int status;

    (void)mk_id_unhex(&pin, MK_STR(INTERPRETER_HASH));
    status = interpreter_obtain(b, &bytes, &pin);
    if (status == 0 && wasm_interpreter_read(ret, bytes, &fault) != 0)
        status = complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    return status;
}
