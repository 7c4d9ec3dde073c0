/* python.c - builds a project in Python.
 *
 * The interpreter imports the script inside the engine, and its memory becomes the module. This
 * file only serves the sources that it asks for (python/wasm/guest/boot.py). They have relative
 * names, so the project's location does not reach the module. */
#include "python.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* A line of Python takes hundreds of instructions. */
#define PYTHON_FUEL_DEFAULT (10 * WASM_FUEL_DEFAULT)
#define PYTHON_UTF16 "%s is encoded in UTF-16, which Python cannot read; save it as UTF-8"

extern const char *const build_python_files[][2];

struct python_job {
    struct build *build;
    const struct wasm_module *interpreter;
    const char *script;
};

/* --- the script ------------------------------------------------------------------------------- */

static bool python_is_source(const char *path)
{
    const char *dot = strrchr(path, '.');

    return dot != NULL && strcmp(dot, ".py") == 0;
}

static bool python_is_utf16(struct mk_bytes source)
{
    return mk_str_starts(mk_bytes_str(source), "\xff\xfe") ||
           mk_str_starts(mk_bytes_str(source), "\xfe\xff");
}

static bool python_starts_organism(struct build *b, const char *name)
{
    struct mk_bytes bytes = {0};
    struct mk_fault ignored;
    const char *text;

    if (mk_str_starts(mk_str_of(name), "test_") ||
        load_kept(&b->arena, build_path(b, b->folder, name), &bytes, &ignored) != 0)
        return false;
    text = mk_arena_str(&b->arena, mk_bytes_str(bytes)).p;
    return strstr(text, "coalition") != NULL && strstr(text, ".main(") != NULL;
}

/* Returns how many files of the folder could be the script. */
static size_t python_find_scripts(struct build *b, const char **ret)
{
    const struct build_names files = build_list(b, "", ".py", /* deep= */ false);
    size_t n = 0;

    for (size_t i = 0; i < files.n; i++) {
        if (python_starts_organism(b, files.v[i].p)) {
            *ret = files.v[i].p;
            n++;
        }
    }
    return n;
}

/* Windows PowerShell writes such files. Returns the name of one, or NULL. */
static const char *python_find_utf16(struct build *b)
{
    const struct build_names files = build_list(b, "", ".py", /* deep= */ false);

    for (size_t i = 0; i < files.n; i++) {
        struct mk_bytes bytes = {0};
        struct mk_fault ignored;

        if (load_kept(&b->arena, build_path(b, b->folder, files.v[i].p), &bytes, &ignored) == 0 &&
            python_is_utf16(bytes))
            return files.v[i].p;
    }
    return NULL;
}

static bool python_detect(struct build *b)
{
    const char *script;

    if (b->settings.sources.n > 0)
        return python_is_source(b->settings.sources.v[0].p);
    return python_find_scripts(b, &script) > 0 || python_find_utf16(b) != NULL;
}

static int python_choose_script(struct build *b, const char **ret)
{
    const struct build_names *sources = &b->settings.sources;

    if (b->file != NULL) {
        *ret = b->file;
    } else if (sources->n > 0) {
        *ret = sources->v[0].p;
        if (sources->n > 1 || !python_is_source(*ret) || strchr(*ret, '/') != NULL)
            return complain(STATUS_USAGE,
                            BUILD_FILE ": sources must name one .py file in this folder; the build "
                                       "finds the modules that it imports");
    } else if (python_find_scripts(b, ret) != 1) {
        const char *unread = python_find_utf16(b);

        if (unread != NULL)
            return complain(STATUS_USAGE, PYTHON_UTF16, unread);
        return complain(STATUS_USAGE,
                        "cannot tell which file in %s starts the organism; build that file, or "
                        "put sources = [\"NAME.py\"] into " BUILD_FILE,
                        b->folder);
    }
    return STATUS_DONE;
}

/* --- the files that the guest asks for -------------------------------------------------------- */

static bool python_serve_embedded(struct mk_buf *out, const char *path)
{
    for (size_t i = 0; build_python_files[i][0] != NULL; i++) {
        if (strcmp(build_python_files[i][0], path) == 0) {
            mk_buf_put_str(out, build_python_files[i][1]);
            return true;
        }
    }
    return false;
}

/* Editors and git may add a byte order mark or change the line endings. Python ignores both, but
 * the source's length moves its later allocations, which would change the module's hash. */
static void python_put_normalized(struct mk_buf *out, struct mk_bytes source)
{
    const struct mk_bytes text = mk_without_bom(source);

    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] != '\n' || i == 0 || text.p[i - 1] != '\r')
            mk_buf_put_u8(out, text.p[i] == '\r' ? '\n' : text.p[i]);
}

/* A symbolic link with a source's name could lead to a key. */
static bool python_read_source(struct build *b, struct mk_buf *out, const char *name)
{
    const char *path = build_path(b, b->folder, name);
    struct mk_buf file = {0};
    char real[PATH_MAX];
    bool found = python_is_source(path) && realpath(path, real) != NULL && python_is_source(real) &&
                 build_read_file(&file, real) == 0;

    if (found && python_is_utf16(mk_buf_bytes(&file))) {
        complain(STATUS_DONE, PYTHON_UTF16, name);
        found = false;
    }
    if (found) {
        python_put_normalized(out, mk_buf_bytes(&file));
        if (strstr(mk_buf_text(&file), "    print(") != NULL)
            b->prints = mk_arena_printf(&b->arena, "%s", name);
    }
    mk_buf_done(&file);
    return found;
}

/* The guest runs the author's code, which may be a stranger's. So it gets only Python sources
 * below the project's folder. A name that ends with '/' asks whether that folder exists. */
static bool python_serve_project(struct build *b, struct mk_buf *out, const char *name)
{
    const char *path = build_path(b, b->folder, name);
    struct stat st;

    if (name[0] == '\0' || name[0] == '.' || name[0] == '/' || strstr(name, "/.") != NULL ||
        stat(path, &st) != 0)
        return false;
    if (name[strlen(name) - 1] == '/')
        return S_ISDIR(st.st_mode);
    return S_ISREG(st.st_mode) && python_read_source(b, out, name);
}

static bool python_serve(void *arg, struct mk_buf *out, struct mk_str name)
{
    const struct python_job *job = arg;
    struct mk_bytes section = {0};
    char asked[512], path[sizeof asked + 32];

    if (name.n == 0 || name.n >= sizeof asked || memchr(name.p, '\0', name.n) != NULL)
        return false;
    snprintf(asked, sizeof asked, "%.*s", (int)name.n, name.p);
    if (mk_str_is(name, "script") || mk_str_is(name, "type")) {
        mk_buf_put_str(out, mk_str_is(name, "type") ? job->build->settings.type.p : job->script);
        return true;
    }
    if (mk_str_starts(name, "project/"))
        return python_serve_project(job->build, out, strchr(asked, '/') + 1);
    if (mk_str_starts(name, "library/")) {
        const bool found = wasm_custom_section(&section, job->interpreter->bytes, asked);

        mk_buf_put(out, section.p, section.n);
        return found;
    }
    if (mk_str_starts(name, "package/"))
        snprintf(path, sizeof path, "python/%s", strchr(asked, '/') + 1);
    else
        snprintf(path, sizeof path, "python/wasm/%s", asked);
    return python_serve_embedded(out, path);
}

static int python_make(struct build *b)
{
    struct python_job job = {.build = b};
    struct wasm_module *interpreter = NULL;
    int status = python_choose_script(b, &job.script);

    if (b->settings.fuel == 0)
        b->settings.fuel = PYTHON_FUEL_DEFAULT;
    if (status == 0)
        status = build_python_interpreter(b, &interpreter);
    job.interpreter = interpreter;
    if (status == 0)
        status = build_seal_image(
            b, interpreter,
            (struct wasm_build){.compiler = PYTHON_NAME, .file = python_serve, .arg = &job});
    wasm_module_release(interpreter);
    return status;
}

const struct build_language build_python = {"python", ".py", python_detect, python_make,
                                            .library_version = 3};
