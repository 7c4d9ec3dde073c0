/* imports.c - the built-in module _coalition, with a function for each import of lib/wasm/abi.h.
 *
 * Each takes the import's own arguments: an int for a number, and bytes or a bytearray for a
 * pointer. Lengths are not checked here. A wrong one can harm only this call of the guest. */
#include "interpreter.h"

#include <pycore_object.h>

#define WORDS_MAX 12
#define P(i) ((void *)(uintptr_t)w[i])
#define SIZED(i) P(i), w[(i) + 1]

/* The name, the number of arguments, and the arguments. */
#define WITH_RESULT(X)                                                                 \
    X(build_file, 2, SIZED(0))                                                         \
    X(convert, 5, SIZED(0), w[2], SIZED(3))                                            \
    X(count, 1, w[0])                                                                  \
    X(digest, 5, P(0), SIZED(1), SIZED(3))                                             \
    X(get, 3, w[0], SIZED(1))                                                          \
    X(next, 2, w[0], P(1))                                                             \
    X(range_next, 4, w[0], SIZED(1), P(3))                                             \
    X(verify, 8, P(0), P(1), SIZED(2), SIZED(4), SIZED(6))                             \
    X(verify_ed25519, 6, SIZED(0), SIZED(2), SIZED(4))                                 \
    X(verify_proof, 12, P(0), SIZED(1), SIZED(3), SIZED(5), SIZED(7), SIZED(9), w[11]) \
    X(verify_secp256k1, 6, SIZED(0), SIZED(2), SIZED(4))
#define WITHOUT_RESULT(X)                                         \
    X(answer, 2, SIZED(0))                                        \
    X(append, 3, w[0], SIZED(1))                                  \
    X(blake3, 3, P(0), SIZED(1))                                  \
    X(caller, 1, P(0))                                            \
    X(context, 1, P(0))                                           \
    X(define_adoption, 2, w[0], w[1])                             \
    X(define_command, 7, SIZED(0), SIZED(2), SIZED(4), w[6])      \
    X(define_content, 5, SIZED(0), SIZED(2), w[4])                \
    X(define_driver, 0, )                                         \
    X(define_gaps, 0, )                                           \
    X(define_organism, 5, SIZED(0), SIZED(2), w[4])               \
    X(define_query, 7, SIZED(0), SIZED(2), SIZED(4), w[6])        \
    X(define_source, 8, SIZED(0), SIZED(2), SIZED(4), w[6], w[7]) \
    X(define_surface, 6, SIZED(0), SIZED(2), w[4], w[5])          \
    X(delete, 3, w[0], SIZED(1))                                  \
    X(fail, 2, SIZED(0))                                          \
    X(keccak256, 3, P(0), SIZED(1))                               \
    X(log, 2, SIZED(0))                                           \
    X(refuse, 2, SIZED(0))                                        \
    X(set, 5, w[0], SIZED(1), SIZED(3))                           \
    X(set_timer, 3, SIZED(0), w[2])                               \
    X(sha256, 3, P(0), SIZED(1))

static int imports_words(uint64_t *w, Py_ssize_t wanted, PyObject *const *arguments, Py_ssize_t n)
{
    if (n != wanted) {
        PyErr_Format(PyExc_TypeError, "expected %zd arguments, got %zd", wanted, n);
        return -1;
    }
    for (Py_ssize_t i = 0; i < n; i++) {
        if (PyBytes_Check(arguments[i]))
            w[i] = (uintptr_t)PyBytes_AS_STRING(arguments[i]);
        else if (PyByteArray_Check(arguments[i]))
            w[i] = (uintptr_t)PyByteArray_AS_STRING(arguments[i]);
        else if ((w[i] = PyLong_AsUnsignedLongLong(arguments[i])) == UINT64_MAX && PyErr_Occurred())
            return -1;
    }
    return 0;
}

#define FUNCTION(name, wanted, result)                                                             \
    static PyObject *imports_call_##name(PyObject *self, PyObject *const *arguments, Py_ssize_t n) \
    {                                                                                              \
        uint64_t w[WORDS_MAX];                                                                     \
        return imports_words(w, wanted, arguments, n) < 0 ? NULL : (result);                       \
    }
#define RETURNS_INT(name, wanted, ...) \
    FUNCTION(name, wanted, PyLong_FromLongLong(wasm_import_##name(__VA_ARGS__)))
#define RETURNS_NONE(name, wanted, ...) \
    FUNCTION(name, wanted, (wasm_import_##name(__VA_ARGS__), Py_None))
WITH_RESULT(RETURNS_INT)
WITHOUT_RESULT(RETURNS_NONE)

PyObject *imports_read(uint32_t slot)
{
    uint32_t n = wasm_import_read(slot, NULL, 0);
    PyObject *bytes = PyBytes_FromStringAndSize(NULL, (Py_ssize_t)n);

    if (bytes != NULL && n > 0)
        wasm_import_read(slot, PyBytes_AS_STRING(bytes), n);
    return bytes;
}

static PyObject *imports_read_slot(PyObject *self, PyObject *slot)
{
    uint64_t w[1];

    return imports_words(w, 1, &slot, 1) < 0 ? NULL : imports_read(w[0]);
}

/** Its reference count never changes again, so using it writes nothing to its page. */
static PyObject *imports_make_immortal(PyObject *self, PyObject *object)
{
    _Py_SetImmortalUntracked(object);
    Py_RETURN_NONE;
}

static PyObject *imports_limit_c_recursion(PyObject *self, PyObject *depth)
{
    uint64_t w[1];

    if (imports_words(w, 1, &depth, 1) < 0)
        return NULL;
    PyThreadState_Get()->c_recursion_remaining = (int)w[0];
    Py_RETURN_NONE;
}

#define METHOD(name, ...) {#name, _PyCFunction_CAST(imports_call_##name), METH_FASTCALL, NULL},
static PyMethodDef imports_methods[] = {
    {"read", imports_read_slot, METH_O, NULL},
    {"make_immortal", imports_make_immortal, METH_O, NULL},
    {"limit_c_recursion", imports_limit_c_recursion, METH_O, NULL},
    WITH_RESULT(METHOD) WITHOUT_RESULT(METHOD){NULL, NULL, 0, NULL},
};

PyMODINIT_FUNC PyInit__coalition(void)
{
    static PyModuleDef module = {PyModuleDef_HEAD_INIT, "_coalition", .m_methods = imports_methods};

    return PyModuleDef_Init(&module);
}
