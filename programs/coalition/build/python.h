/* python.h - what the two files that build Python projects share. */
#ifndef PROGRAMS_BUILD_PYTHON_H
#define PROGRAMS_BUILD_PYTHON_H

#include "build.h"

#define PYTHON_NAME "CPython 3.13.15"

/** Finds the pinned interpreter, or else compiles it. It is given. */
int build_python_interpreter(struct build *b, struct wasm_module **ret);

#endif
