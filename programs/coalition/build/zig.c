/* zig.c - finds or installs the one C compiler. Another version would give another module. */
#include "build.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* The build of zig's makers. A distribution's zig may use another LLVM. */
#define ZIG_CLANG "clang version 20.1.2 "

extern const char *const build_zig_pins[][2]; /* tools/packages/toolchain.txt */

static const char *zig_pinned_version(struct build *b)
{
    const char *version = strstr(build_zig_pins[0][1], "==") + 2;

    return mk_arena_str(&b->arena, (struct mk_str){version, strcspn(version, " \n")}).p;
}

/* zig keeps the C library in its global cache. What it keeps of a project ends with the build. */
static const char *const *zig_environment(struct build *b)
{
    const char *shared = getenv("ZIG_GLOBAL_CACHE_DIR");
    const char *env[] = {
        mk_arena_printf(&b->arena, "ZIG_GLOBAL_CACHE_DIR=%s",
                        shared != NULL && shared[0] == '/' ? shared
                                                           : build_path(b, b->cache, "zig-cache")),
        mk_arena_printf(&b->arena, "ZIG_LOCAL_CACHE_DIR=%s/zig-cache", b->work), NULL};

    return mk_arena_copy(&b->arena, env, sizeof env);
}

/* What it prints; empty if it fails. */
static struct mk_str zig_ask(struct build *b, const struct build_zig *z, const char *first,
                             const char *second)
{
    struct mk_buf out = {0};
    const struct build_command ask = {.argv = (const char *[]){z->path, first, second, NULL},
                                      .env = z->env,
                                      .clean_env = true,
                                      .output = &out,
                                      .silent = true};

    if (build_run(b, &ask) != 0)
        mk_buf_clear(&out);
    return mk_str_trim(mk_arena_keep(&b->arena, &out));
}

/* NULL if it is the pinned compiler, else why not. */
static const char *zig_objection(struct build *b, const struct build_zig *z)
{
    const struct mk_str version = zig_ask(b, z, "version", NULL);

    if (version.n == 0)
        return "does not run";
    if (!mk_str_is(version, zig_pinned_version(b)))
        return mk_arena_printf(&b->arena, "is version %.*s", (int)mk_min(version.n, 40), version.p);
    if (!mk_str_starts(zig_ask(b, z, "cc", "--version"), ZIG_CLANG))
        return "was built with another LLVM";
    return NULL;
}

static int zig_use_named(struct build *b, struct build_zig *io, const char *named)
{
    char real[PATH_MAX];
    const char *objection;

    io->path = strchr(named, '/') != NULL && realpath(named, real) != NULL
                   ? mk_arena_printf(&b->arena, "%s", real)
                   : named;
    objection = zig_objection(b, io);
    if (objection == NULL)
        return STATUS_DONE;
    return complain(STATUS_CHECK,
                    "COALITION_ZIG names %s, which %s; only %s from PyPI gives the same module "
                    "everywhere, so unset the variable and add --install",
                    named, objection, io->version);
}

static int zig_install(struct build *b, const struct build_zig *z, const char *folder)
{
    const char *pins = build_path(b, b->work, "zig.txt"), *fresh = build_path(b, b->work, "zig");
    const struct build_command pip = {
        .doing = mk_arena_printf(&b->arena, "installing %s into %s", z->version, folder),
        .argv = (const char *[]){"python3", "-m", "pip", "install", "--quiet", "--no-deps",
                                 "--no-compile", "--disable-pip-version-check",
                                 "--only-binary=:all:", "--require-hashes", "--requirement", pins,
                                 "--target", fresh, NULL},
        .env = (const char *[]){"PIP_ROOT_USER_ACTION=ignore", "PIP_USER=0", NULL}};
    int status = build_may_install(
        b, mk_arena_printf(&b->arena, "the C compiler %s (90 MB from PyPI)", z->version),
        mk_arena_printf(&b->arena, "run `python3 -m pip install --target %s ziglang==%s`", folder,
                        zig_pinned_version(b)));

    if (status == 0)
        status = build_write(b, pins, mk_str_bytes(mk_str_of(build_zig_pins[0][1])));
    if (status == 0 && build_run(b, &pip) != 0)
        return complain(STATUS_CHECK,
                        "--install needs python3 with pip (Debian: apt install python3-pip) and "
                        "access to PyPI; or set COALITION_ZIG to the program of %s",
                        z->version);
    return status != 0 ? status : build_publish(fresh, folder);
}

int build_find_zig(struct build *b, struct build_zig *ret)
{
    const char *named = getenv("COALITION_ZIG"), *version = zig_pinned_version(b), *objection;
    const char *folder = mk_arena_printf(&b->arena, "%s/zig-%s", b->cache, version);
    const char *const places[] = {build_path(b, folder, "ziglang/zig"), "python-zig", "zig"};
    int status;

    *ret =
        (struct build_zig){NULL, mk_arena_printf(&b->arena, "zig %s", version), zig_environment(b)};
    if (named != NULL && named[0] != '\0')
        return zig_use_named(b, ret, named);
    for (size_t i = 0; i < MK_COUNT(places); i++) {
        ret->path = places[i];
        if (zig_objection(b, ret) == NULL)
            return STATUS_DONE;
    }
    ret->path = places[0];
    status = path_exists(folder) ? STATUS_DONE : zig_install(b, ret, folder);
    objection = status == 0 ? zig_objection(b, ret) : NULL;
    if (objection != NULL)
        return complain(STATUS_CHECK, "%s %s; remove %s, and add --install", ret->path, objection,
                        folder);
    return status;
}
