/* c.c - builds a project in C with the guest library of bindings/guest-c.
 *
 * The program carries that library's source, so it needs no installed headers. Only the compiler
 * runs, with arguments of our own: the project's Makefile is not read. */
#include "build.h"

#include <internal/libc.h>

#include <inttypes.h>
#include <string.h>

/* With it a small module has two pages, which a host resets fastest. */
#define C_STACK_KIB 64u
#define C_NULL_KIB 4u /* below the stack; see bindings/guest-c/null.c */
/* zig would otherwise add a sanitizer and remove assertions. */
#define C_FLAGS                                                                                    \
    BUILD_ZIG_CC, "-O2", "-fno-sanitize=undefined", "-UNDEBUG", "-fno-delete-null-pointer-checks", \
        "-Werror=date-time", "-D_GNU_SOURCE", "-DMK_WITHOUT_CAUSES"

extern const char *const build_c_files[][2];

static bool c_detect(struct build *b)
{
    return build_list(b, "", ".c", /* deep= */ false).n > 0 ||
           build_list(b, "src", ".c", /* deep= */ true).n > 0;
}

static bool c_ends_with(const char *text, const char *end)
{
    const size_t n = strlen(text), n_end = strlen(end);

    return n >= n_end && strcmp(text + n - n_end, end) == 0;
}

/* --- the guest library ------------------------------------------------------------------------ */

static int c_compile_library(struct build *b, const struct build_zig *z, const char *folder)
{
    const struct build_command compile = {
        .doing = "compiling the guest library",
        .argv = (const char *[]){z->path, C_FLAGS, "-std=c17", "-fno-strict-aliasing", "-Iinclude",
                                 "-Isrc", "-c", "library.c", "-o", "library.o", NULL},
        .folder = folder,
        .env = z->env,
        .clean_env = true};
    struct mk_buf unit = {0};
    int status = build_unpack(b, folder, build_c_files);

    for (size_t i = 0; build_c_files[i][0] != NULL; i++)
        if (c_ends_with(build_c_files[i][0], ".c"))
            mk_buf_printf(&unit, "#include \"%s\"\n", build_c_files[i][0]);
    if (status == 0)
        status = build_write(b, build_path(b, folder, "library.c"), mk_buf_bytes(&unit));
    mk_buf_done(&unit);
    return status != 0 ? status : build_run(b, &compile);
}

/* *ret is a folder with library.o and the headers. */
static int c_open_library(struct build *b, const struct build_zig *z, const char **ret)
{
    static const char *const flags[] = {C_FLAGS};
    const struct mk_id source = build_hash_files(build_c_files);
    const char *fresh = build_path(b, b->work, "library");
    struct mk_hasher h;
    struct mk_id key;
    int status;

    mk_hasher_init(&h);
    mk_hasher_put(&h, source.b, sizeof source.b);
    mk_hasher_put_str(&h, z->version);
    for (size_t i = 0; i < MK_COUNT(flags); i++)
        mk_hasher_put_str(&h, flags[i]);
    key = mk_hasher_end(&h);
    *ret = mk_arena_printf(&b->arena, "%s/c-%.16s", b->cache, MK_HEX(&key));
    if (path_exists(*ret))
        return STATUS_DONE;
    status = c_compile_library(b, z, fresh);
    return status != 0 ? status : build_publish(fresh, *ret);
}

/* --- the project ------------------------------------------------------------------------------ */

static void c_add(struct mk_buf *argv, const char *word)
{
    mk_buf_put(argv, &word, sizeof word);
}

static bool c_is_test(const char *path)
{
    const char *name = mk_file_name(path);

    return strcmp(name, "test.c") == 0 || strcmp(name, "tests.c") == 0 ||
           mk_str_starts(mk_str_of(name), "test_") || c_ends_with(name, "_test.c");
}

/* zig splits options, and shortens paths, before clang sees them. Clang then takes "-x" for an
 * option and "@x" for a file of options, either of which could load a plug-in. */
static int c_check_name(const char *name)
{
    bool plain = true;

    for (const char *p = name; *p != '\0'; p++)
        if ((unsigned char)*p < ' ' || ((*p == '-' || *p == '@') && (p == name || p[-1] == '/')))
            plain = false;
    if (plain)
        return STATUS_DONE;
    return complain(STATUS_USAGE,
                    "%s cannot be passed to the compiler; use a name that has no control "
                    "characters, and does not begin with - or @",
                    name);
}

static int c_add_options(struct build *b, struct mk_buf *argv, const char *option,
                         struct build_names values)
{
    for (size_t i = 0; i < values.n; i++) {
        if (c_check_name(values.v[i].p) != 0)
            return STATUS_USAGE;
        c_add(argv, mk_arena_printf(&b->arena, "%s%s", option, values.v[i].p));
    }
    return STATUS_DONE;
}

/* Another extension would make zig run something else than its C compiler. */
static int c_add_files(struct mk_buf *argv, struct build_names files, bool with_tests)
{
    for (size_t i = 0; i < files.n; i++) {
        const char *path = files.v[i].p;

        if (path[0] == '/' || !c_ends_with(path, ".c"))
            return complain(STATUS_USAGE,
                            BUILD_FILE ": sources must be relative paths that end with .c, not %s",
                            path);
        if (c_check_name(path) != 0)
            return STATUS_USAGE;
        if (with_tests || !c_is_test(path))
            c_add(argv, path);
    }
    return STATUS_DONE;
}

static int c_add_sources(struct build *b, struct mk_buf *argv)
{
    const size_t before = argv->n;
    int status;

    if (b->file != NULL)
        return c_add_files(argv, (struct build_names){(struct mk_str[]){mk_str_of(b->file)}, 1},
                           /* with_tests= */ true);
    if (b->settings.sources.n > 0)
        return c_add_files(argv, b->settings.sources, /* with_tests= */ true);
    status = c_add_files(argv, build_list(b, "", ".c", /* deep= */ false), false);
    if (status == 0)
        status = c_add_files(argv, build_list(b, "src", ".c", /* deep= */ true), false);
    if (status == 0 && argv->n == before)
        return complain(STATUS_USAGE, "%s holds no C files besides tests; list `sources` in %s",
                        b->folder, BUILD_FILE);
    return status;
}

static int c_add_flags(struct build *b, struct mk_buf *argv, const char *library)
{
    static const char *const fixed[] = {C_FLAGS, "-mexec-model=reactor"};
    const struct build_settings *s = &b->settings;
    int status;

    mk_buf_put(argv, fixed, sizeof fixed);
    /* zig puts the stack at address 0, so an overflow traps instead of overwriting the data. */
    c_add(argv,
          mk_arena_printf(&b->arena, "-Wl,-z,stack-size=%" PRIu64,
                          ((s->stack_kib != 0 ? s->stack_kib : C_STACK_KIB) + C_NULL_KIB) << 10));
    c_add(argv, mk_arena_printf(&b->arena, "-ffile-prefix-map=%s/=", library));
    c_add(argv, mk_arena_printf(&b->arena, "-I%s/include", library));
    c_add(argv, "-I.");
    c_add(argv, "-Iinclude");
    status = c_add_options(b, argv, "-I./", s->include);
    return status != 0 ? status : c_add_options(b, argv, "-D", s->defines);
}

/* Tells the guest library which organism to choose. */
static int c_add_type(struct build *b, struct mk_buf *argv)
{
    const char *path = build_path(b, b->work, "type.c");
    struct mk_buf text = {0};
    int status;

    if (b->settings.type.n == 0)
        return STATUS_DONE;
    mk_buf_put_str(&text, "const char *coa_guest_wanted_type(void) { return \"");
    for (size_t i = 0; i < b->settings.type.n; i++)
        mk_buf_printf(&text, "\\%03o", (unsigned char)b->settings.type.p[i]);
    mk_buf_put_str(&text, "\"; }\n");
    status = build_write(b, path, mk_buf_bytes(&text));
    mk_buf_done(&text);
    c_add(argv, path);
    return status;
}

static int c_link(struct build *b, const struct build_zig *z, const char *library,
                  const char *output)
{
    struct build_command compile = {
        .doing = "compiling the project", .folder = b->folder, .env = z->env, .clean_env = true};
    struct mk_buf argv = {0};
    int status;

    c_add(&argv, z->path);
    status = c_add_flags(b, &argv, library);
    if (status == 0)
        status = c_add_sources(b, &argv);
    if (status == 0)
        status = c_add_type(b, &argv);
    c_add(&argv, build_path(b, library, "library.o"));
    c_add(&argv, "-o");
    c_add(&argv, output);
    c_add(&argv, NULL);
    compile.argv = (const void *)argv.p;
    if (status == 0 && build_run(b, &compile) != 0)
        status = complain(STATUS_CHECK,
                          "a module has one main(), and no threads, network or other libraries; "
                          "`coalition build --help` says which files and functions it can use");
    mk_buf_done(&argv);
    return status;
}

static int c_make(struct build *b)
{
    const char *output = build_path(b, b->work, "module.wasm"), *library = NULL;
    struct build_zig z;
    int status = build_find_zig(b, &z);

    if (status == 0)
        status = c_open_library(b, &z, &library);
    if (status == 0)
        status = c_link(b, &z, library, output);
    return status != 0 ? status : build_seal(b, output, z.version);
}

const struct build_language build_c = {"c", ".c", c_detect, c_make, .library_version = 2};
