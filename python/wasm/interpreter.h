/* interpreter.h - what the C files of the Python interpreter share. */
#ifndef PYTHON_WASM_INTERPRETER_H
#define PYTHON_WASM_INTERPRETER_H

#include <Python.h>

#include "wasm/abi.h"

/** A slot as bytes, or NULL with an exception. */
PyObject *imports_read(uint32_t slot);
/** The last step before the memory becomes a module. */
void memory_prepare_image(void);

#endif
