/* locate.h - where Wasmtime's library is. The search never includes the working directory, a node's
 * directory or the loader's path, since loading a library runs its code. */
#ifndef WASM_LOCATE_H
#define WASM_LOCATE_H

#include "wasm/engine_version.h"

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#include <limits.h>

#define WASM_INSTALL_ADVICE                                                                 \
    "install it with `pip install " WASM_ENGINE_REQUIREMENT "`, or the program with `pipx " \
    "install '.[wasm]'`; or set COALITION_WASMTIME to the path of its library"

/** Names the program that executed this one; borrowed, or NULL. Call it before any thread starts.
 */
void wasm_locate_set_launcher(const char *program);

/** In this order: COALITION_WASMTIME; `configured`, unless it is empty; the Python environment that
 * holds this library, the program or its launcher; the packages of this user and of the system.
 * MK_ENOTSUP with what to do. */
int wasm_locate(char out[PATH_MAX], const char *configured, struct mk_fault *reterr);

#endif
