/* project.c - reads a project's settings, and finds its language. */
#include "build.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#define PROJECT_NAMES_MAX 4096u

/* The first that recognises a folder builds it. */
static const struct build_language *const project_languages[] = {
    &build_rust,
    &build_c,
    &build_python,
};

MK_SEQ_DEFINE(build_names, mk_name, PROJECT_NAMES_MAX, 0)
MK_STRUCT_DEFINE(build_settings, "BuildSettings", BUILD_SETTINGS_TABLE)

static int project_check_range(const char *key, uint64_t value, uint64_t min, uint64_t max,
                               struct mk_fault *reterr)
{
    if (value == 0 || (value >= min && value <= max))
        return 0;
    return mk_fault(reterr, MK_EMALFORMED, "%s: it must be from %" PRIu64 " to %" PRIu64, key, min,
                    max);
}

static int project_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct build_settings *s = value;
    int rv = project_check_range("fuel", s->fuel, WASM_FUEL_MIN, WASM_FUEL_MAX, reterr);

    if (rv == 0)
        rv = project_check_range("memory_mib", s->memory_mib, 1, WASM_MEMORY_MIB_MAX, reterr);
    if (rv == 0)
        rv = project_check_range("state_mib", s->state_mib, 1, WASM_STATE_MIB_MAX, reterr);
    if (rv == 0)
        rv = project_check_range("stack_kib", s->stack_kib, 16, 65536, reterr);
    return rv;
}

static void project_terminate_names(struct build *b, struct build_names *io)
{
    struct mk_str *v = mk_arena_take(&b->arena, io->n * sizeof *v);

    for (size_t i = 0; i < io->n; i++)
        v[i] = mk_arena_str(&b->arena, io->v[i]);
    io->v = v;
}

static int project_read_settings(struct build *b)
{
    const struct coa_form form = {&build_settings_type, .check = project_check_settings};
    const char *path = build_path(b, b->folder, BUILD_FILE);
    struct build_settings *s = &b->settings;
    struct mk_bytes text = {0};
    struct mk_fault fault;

    if (path_exists(path) && (load_kept(&b->arena, path, &text, &fault) != 0 ||
                              coa_read(s, &form, path, mk_bytes_str(text), &b->arena, &fault) != 0))
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    s->language = mk_arena_str(&b->arena, s->language);
    s->type = mk_arena_str(&b->arena, s->type);
    project_terminate_names(b, &s->sources);
    project_terminate_names(b, &s->include);
    project_terminate_names(b, &s->defines);
    return STATUS_DONE;
}

int build_open_project(struct build *b, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct stat st;

    if (stat(path, &st) != 0)
        return complain(STATUS_USAGE, "%s: %s; name a project's folder or a source file", path,
                        strerror(errno));
    if (S_ISDIR(st.st_mode)) {
        b->folder = path;
    } else if (slash == NULL) {
        b->folder = ".";
        b->file = path;
    } else {
        b->folder = mk_arena_printf(&b->arena, "%.*s", (int)(slash + 1 - path), path);
        b->file = slash + 1;
    }
    return project_read_settings(b);
}

static bool project_is_in(struct build *b, const struct build_language *l)
{
    const char *dot = b->file != NULL ? strrchr(b->file, '.') : NULL;

    if (b->file != NULL)
        return dot != NULL && l->extension != NULL && strcmp(dot, l->extension) == 0;
    if (b->settings.language.n > 0)
        return mk_str_is(b->settings.language, l->name);
    return l->detect(b);
}

int build_choose_language(struct build *b)
{
    const char *known = "";

    for (size_t i = 0; i < MK_COUNT(project_languages); i++) {
        b->language = project_languages[i];
        if (project_is_in(b, b->language))
            return STATUS_DONE;
        known = mk_arena_printf(&b->arena, "%s%s%s", known, i > 0 ? ", " : "", b->language->name);
    }
    if (b->file != NULL)
        return complain(STATUS_USAGE,
                        "%s cannot be built alone; name its project's folder, or use --show to see "
                        "a module",
                        b->file);
    if (b->settings.language.n > 0)
        return complain(STATUS_USAGE, "there is no language \"%s\"; use one of %s",
                        b->settings.language.p, known);
    return complain(STATUS_USAGE,
                    "%s holds no source in a known language (%s); `coalition new organism NAME "
                    "--lang c` creates a project",
                    b->folder, known);
}
