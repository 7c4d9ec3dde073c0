/* locate.c - see locate.h. */
#include "wasm/locate.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <dlfcn.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOCATE_LIBRARY "wasmtime/*/_libwasmtime.*" /* a wheel has one platform's */
#define LOCATE_PACKAGE "/coalition"

static const char *locate_launcher;

void wasm_locate_set_launcher(const char *program)
{
    locate_launcher = program;
}

/* Another user must not be able to replace it. Whoever owns the program is trusted already. */
static bool locate_is_protected(const char *path, uid_t installer)
{
    struct stat st;

    return stat(path, &st) == 0 && (st.st_mode & S_IWOTH) == 0 &&
           (st.st_uid == 0 || st.st_uid == geteuid() || st.st_uid == installer);
}

static const char *locate_literal(struct mk_arena *a, struct mk_str path)
{
    struct mk_buf out = {0};

    for (size_t i = 0; i < path.n; i++)
        mk_buf_printf(&out, "%s%c", strchr("*?[\\", path.p[i]) != NULL ? "\\" : "", path.p[i]);
    return mk_arena_keep(a, &out).p;
}

/* It takes the library only from beside pip's record of a release of that line. */
static bool locate_line(char out[PATH_MAX], unsigned major, struct mk_str prefix,
                        const char *packages, uid_t installer)
{
    struct mk_arena a = {0};
    glob_t records = {0};
    bool found = false;

    if (glob(mk_arena_printf(&a, "%s/%s/wasmtime-%u.*.dist-info", locate_literal(&a, prefix),
                             packages, major),
             0, NULL, &records) != 0)
        records.gl_pathc = 0;
    for (size_t i = 0; i < records.gl_pathc && !found; i++) {
        const char *record = records.gl_pathv[i];
        const struct mk_str folder = {record, (size_t)(strrchr(record, '/') - record)};
        glob_t files = {0};

        found = glob(mk_arena_printf(&a, "%s/" LOCATE_LIBRARY, locate_literal(&a, folder)), 0, NULL,
                     &files) == 0 &&
                locate_is_protected(mk_arena_str(&a, folder).p, installer) &&
                locate_is_protected(files.gl_pathv[0], installer) &&
                snprintf(out, PATH_MAX, "%s", files.gl_pathv[0]) < PATH_MAX;
        globfree(&files);
    }
    globfree(&records);
    mk_arena_done(&a);
    return found;
}

static bool locate_under(char out[PATH_MAX], struct mk_str prefix, const char *packages,
                         uid_t installer)
{
    for (size_t i = 0; wasm_engine_line_at(i) != NULL; i++)
        if (locate_line(out, wasm_engine_line_at(i)->major, prefix, packages, installer))
            return true;
    return false;
}

/* A wheel installs the program as ENVIRONMENT/bin/coalition. */
static bool locate_beside_program(char out[PATH_MAX], const char *program)
{
    struct stat st;
    const char *name;

    if (program == NULL || stat(program, &st) != 0)
        return false;
    name = strrchr(program, '/');
    return name != NULL && name - program >= 4 && memcmp(name - 4, "/bin", 4) == 0 &&
           locate_under(out, (struct mk_str){program, (size_t)(name - 4 - program)},
                        "lib*/python3*/*-packages", st.st_uid);
}

/* Under Python this code is in PACKAGES/coalition/LIBRARY, and the program is the interpreter,
 * whose real path is outside a virtual environment. */
static bool locate_beside_package(char out[PATH_MAX])
{
    const size_t n = strlen(LOCATE_PACKAGE);
    const char *name;
    struct stat st;
    Dl_info self;

    if (dladdr(&locate_launcher, &self) == 0 || self.dli_fname == NULL ||
        self.dli_fname[0] != '/' || stat(self.dli_fname, &st) != 0)
        return false;
    name = strrchr(self.dli_fname, '/');
    return mk_str_starts(mk_str_of(name), "/libmosaik_ffi.") &&
           (size_t)(name - self.dli_fname) > n && memcmp(name - n, LOCATE_PACKAGE, n) == 0 &&
           locate_under(out, (struct mk_str){self.dli_fname, (size_t)(name - self.dli_fname) - n},
                        ".", st.st_uid);
}

static bool locate_installed(char out[PATH_MAX])
{
    char program[PATH_MAX];
    const char *home = getenv("HOME"); /* tidy: ok, pip installs there */

    return locate_beside_package(out) || locate_beside_program(out, mk_os_program(program)) ||
           locate_beside_program(out, locate_launcher) ||
           (home != NULL && home[0] == '/' &&
            locate_under(out, mk_str_of(home), ".local/lib/python3*/site-packages", 0)) ||
           locate_under(out, MK_STR("/usr/local"), "lib*/python3*/*-packages", 0) ||
           locate_under(out, MK_STR("/usr"), "lib*/python3*/*-packages", 0);
}

int wasm_locate(char out[PATH_MAX], const char *configured, struct mk_fault *reterr)
{
    const char *variable = getenv("COALITION_WASMTIME"); /* tidy: ok, the manual names it */
    const bool is_set = variable != NULL && variable[0] != '\0';
    const char *stated = is_set ? variable : configured;

    if (stated[0] == '\0' && locate_installed(out))
        return 0;
    if (stated[0] == '\0')
        return mk_fault(reterr, MK_ENOTSUP,
                        "running a WebAssembly module needs Wasmtime; " WASM_INSTALL_ADVICE);
    if (stated[0] != '/' || snprintf(out, PATH_MAX, "%s", stated) >= PATH_MAX)
        return mk_fault(reterr, MK_ENOTSUP, "%s must be the absolute path of Wasmtime's library",
                        is_set ? "COALITION_WASMTIME" : "`wasmtime` in the node file");
    return 0;
}
