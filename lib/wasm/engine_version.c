/* engine_version.c - see engine_version.h. */
#include "wasm/engine_version.h"

#include <mosaik/bytes.h>
#include <mosaik/text.h>

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The library has no function for its version, but has it in the name of a hook for debuggers. */
#define ENGINE_HOOK "set_vmctx_memory_"
#define ENGINE_PATCHES_MAX 200u
#define ENGINE_MAJORS_MAX 150u

/* The dates follow from https://docs.wasmtime.dev/stability-release.html. Before adding a line,
 * compare its headers with wasmtime.h, and its default features with wasm_config().
 * system/wasmtime and docs/how-to/webassembly.md repeat the patch releases. */
static const struct wasm_engine_line engine_lines[] = {
    {.major = 48, .fixed_patch = 12, .supported_until = "2028-08-20"},
    {.major = 51, .fixed_patch = 2, .supported_until = "2027-01-20"},
};

const struct wasm_engine_line *wasm_engine_line_at(size_t i)
{
    return i < MK_COUNT(engine_lines) ? &engine_lines[i] : NULL;
}

const struct wasm_engine_line *wasm_engine_line_of(const char *version)
{
    for (size_t i = 0; i < MK_COUNT(engine_lines); i++) {
        char prefix[16];

        (void)snprintf(prefix, sizeof prefix, "%u.", engine_lines[i].major);
        if (mk_str_starts(mk_str_of(version), prefix))
            return &engine_lines[i];
    }
    return NULL;
}

static struct wasm_engine_version engine_version(unsigned major, unsigned patch)
{
    struct wasm_engine_version v = {.major = major, .patch = patch};

    (void)snprintf(v.text, sizeof v.text, "%u.0.%u", major, patch);
    return v;
}

bool wasm_engine_version_parse(struct wasm_engine_version *ret, struct mk_str text, char separator)
{
    uint64_t major, patch;

    if (mk_str_u64(&major, mk_str_cut(&text, separator), ENGINE_MAJORS_MAX) != 0 ||
        !mk_str_is(mk_str_cut(&text, separator), "0") ||
        mk_str_u64(&patch, text, ENGINE_PATCHES_MAX) != 0)
        return false;
    *ret = engine_version((unsigned)major, (unsigned)patch);
    return true;
}

/* ELF and Mach-O both keep the names of symbols as terminated strings. */
static bool engine_search(struct wasm_engine_version *ret, const char *p, const char *end)
{
    while ((p = memmem(p, (size_t)(end - p), ENGINE_HOOK, strlen(ENGINE_HOOK))) != NULL) {
        p += strlen(ENGINE_HOOK);
        const size_t n = strnlen(p, mk_min((size_t)(end - p), sizeof ret->text));

        if (wasm_engine_version_parse(ret, (struct mk_str){p, n}, '_'))
            return true;
    }
    return false;
}

bool wasm_engine_version_of_file(struct wasm_engine_version *ret, const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode)) /* opening a pipe or a device has effects */
        return false;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* tidy: ok, it needs no loop */

    if (fd < 0)
        return false;
    const size_t n = (size_t)st.st_size;
    char *bytes = mmap(NULL, n, PROT_READ, MAP_PRIVATE, fd, 0);

    close(fd);
    if (bytes == MAP_FAILED)
        return false;
    const bool found = engine_search(ret, bytes, bytes + n);

    munmap(bytes, n);
    return found;
}

/* There is no portable way to list symbols, so this tries the names. */
bool wasm_engine_version_read(struct wasm_engine_version *ret, void *library)
{
    for (unsigned patch = 0; patch < ENGINE_PATCHES_MAX; patch++) {
        for (unsigned major = 1; major < ENGINE_MAJORS_MAX; major++) {
            char name[64];

            (void)snprintf(name, sizeof name, ENGINE_HOOK "%u_0_%u", major, patch);
            if (dlsym(library, name) == NULL)
                continue;
            *ret = engine_version(major, patch);
            return true;
        }
    }
    return false;
}
