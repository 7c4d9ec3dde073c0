/* engine_version.h - the releases of Wasmtime that hosts load, and how long they get security
 * fixes.
 *
 * A line is a major version with its patch releases. Wasmtime's C interface is fixed within a line,
 * and may change between lines. */
#ifndef WASM_ENGINE_VERSION_H
#define WASM_ENGINE_VERSION_H

#include <mosaik/bytes.h>

/** For pip: the line with long-term support. tools/packages/project.py repeats it. */
#define WASM_ENGINE_REQUIREMENT "'wasmtime==48.*'"
#define WASM_ENGINE_LINES "48 and 51"

struct wasm_engine_line {
    unsigned major;
    unsigned fixed_patch;        /* the latest patch release with security fixes that we know of */
    const char *supported_until; /* YYYY-MM-DD */
};

struct wasm_engine_version {
    unsigned major, patch;
    char text[32]; /* "48.0.10" */
};

/** The lines that load, with the recommended one first; static. NULL after the last. */
const struct wasm_engine_line *wasm_engine_line_at(size_t i);
/** Takes any text, such as "48.0.10". NULL: it is no version that loads. */
const struct wasm_engine_line *wasm_engine_line_of(const char *version);

/** Reads "48.0.10", with `separator` in place of the dots. False: the text is something else. */
bool wasm_engine_version_parse(struct wasm_engine_version *ret, struct mk_str text, char separator);
/** Finds the version of a library without loading it. That suffices for a warning, but not for
 * calling it. False: the file cannot be read, or states none. */
bool wasm_engine_version_of_file(struct wasm_engine_version *ret, const char *path);
/** Finds the version of a library from dlopen(), of any line, and calls nothing in it. False: it
 * states none. */
[[nodiscard]] bool wasm_engine_version_read(struct wasm_engine_version *ret, void *library);
/** Of the engine that this process has loaded; static. NULL: it has loaded none. */
const char *wasm_engine_version(void);

#endif
