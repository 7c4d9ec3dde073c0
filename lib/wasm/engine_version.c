/* engine_version.c - see engine_version.h. */
#include "wasm/engine_version.h"

#include <mosaik/bytes.h>
#include <mosaik/text.h>

#include <dlfcn.h>
#include <stdio.h>

#define ENGINE_PATCHES_MAX 200u
#define ENGINE_MAJORS_MAX 150u

/* The dates follow from https://docs.wasmtime.dev/stability-release.html. Before adding a line,
 * compare its headers with wasmtime.h, and its default features with wasm_config(). */
static const struct wasm_engine_line engine_lines[] = {{48, "2028-08-20"}, {51, "2027-01-20"}};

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

/* The library has no function for its version, but has it in the name of a hook for debuggers.
 * There is no portable way to list symbols, so this tries the names. */
bool wasm_engine_version_read(struct wasm_engine_version *ret, void *library)
{
    for (unsigned patch = 0; patch < ENGINE_PATCHES_MAX; patch++) {
        for (unsigned major = 1; major < ENGINE_MAJORS_MAX; major++) {
            char name[64];

            (void)snprintf(name, sizeof name, "set_vmctx_memory_%u_0_%u", major, patch);
            if (dlsym(library, name) == NULL)
                continue;
            ret->major = major;
            (void)snprintf(ret->text, sizeof ret->text, "%u.0.%u", major, patch);
            return true;
        }
    }
    return false;
}
