/* interpreter.c - CPython as the interpreter that Python organisms share (lib/wasm/abi.h).
 *
 * The interpreter's hash is pinned, and every change to the C files of this folder changes it. So
 * they do only what Python cannot do, and boot.py does the rest. */
#include "interpreter.h"

#include <marshal.h>
#include <pycore_import.h>
#include <pycore_pystate.h>

#define EXPORT(name) __attribute__((export_name(#name))) interpreter_##name

#define MODULES(X)                                                                             \
    X(_abc)                                                                                    \
    X(_ast)                                                                                    \
    X(_bisect)                                                                                 \
    X(_blake2) X(_coalition) X(_codecs) X(_collections) X(_contextvars) X(_csv) X(_datetime)   \
        X(_decimal) X(_functools) X(_heapq) X(_imp) X(_io) X(_json) X(_md5) X(_opcode)         \
            X(_operator) X(_random) X(_sha1) X(_sha2) X(_sha3) X(_signal) X(_sre) X(_stat)     \
                X(_string) X(_struct) X(_thread) X(_tokenize) X(_typing) X(_weakref) X(array)  \
                    X(atexit) X(binascii) X(errno) X(gc) X(itertools) X(math) X(posix) X(time) \
                        X(unicodedata)
#define DECLARE(name) PyObject *PyInit_##name(void);
#define ROW(name) {#name, PyInit_##name},
MODULES(DECLARE)

PyObject *PyMarshal_Init(void);
PyObject *_PyWarnings_Init(void);
void __wasm_call_ctors(void);

struct _inittab _PyImport_Inittab[] = {
    MODULES(ROW){"marshal", PyMarshal_Init},
    {"_warnings", _PyWarnings_Init},
    {"builtins", NULL},
    {"sys", NULL},
    {NULL, NULL},
};

/* CPython's own build freezes modules with a native Python. Here importlib is compiled at startup,
 * and there are no paths to compute and no faults to handle. */
static struct _frozen interpreter_frozen[2];
static const struct _module_alias interpreter_no_aliases[1];
const struct _frozen *PyImport_FrozenModules;
const struct _frozen *_PyImport_FrozenBootstrap = interpreter_frozen;
const struct _frozen *_PyImport_FrozenStdlib = &interpreter_frozen[1];
const struct _frozen *_PyImport_FrozenTest = &interpreter_frozen[1];
const struct _module_alias *_PyImport_FrozenAliases = interpreter_no_aliases;

PyStatus _PyConfig_InitPathConfig(PyConfig *config, int compute)
{
    return PyStatus_Ok();
}

PyStatus _PyFaulthandler_Init(int enable)
{
    return PyStatus_Ok();
}

void _PyFaulthandler_Fini(void) {}

static PyObject *interpreter_boot; /* the module of boot.py */
static PyObject *interpreter_run;  /* runs a rule */

static PyObject *interpreter_check(PyObject *result)
{
    if (result == NULL) {
        PyErr_Print();
        __builtin_trap();
    }
    return result;
}

static void interpreter_check_status(PyStatus status)
{
    if (PyStatus_Exception(status))
        Py_ExitStatusException(status);
}

static PyObject *interpreter_compile(const char *file, const char *shown)
{
    if (!wasm_import_build_file(file, strlen(file)))
        Py_FatalError(file);
    PyObject *source = interpreter_check(imports_read(WASM_SLOT_VALUE));
    PyObject *code = Py_CompileString(PyBytes_AS_STRING(source), shown, Py_file_input);

    Py_DECREF(source);
    return interpreter_check(code);
}

static void interpreter_start_core(void)
{
    PyPreConfig early;
    PyConfig config;

    PyPreConfig_InitIsolatedConfig(&early);
    early.utf8_mode = 1;
    interpreter_check_status(Py_PreInitialize(&early));
    PyConfig_InitIsolatedConfig(&config);
    config.use_hash_seed = 1;
    config.hash_seed = 0;
    config.site_import = 0;
    config.write_bytecode = 0;
    config._install_importlib = 0;
    config._init_main = 0;
    interpreter_check_status(Py_InitializeFromConfig(&config));
    PyConfig_Clear(&config);
}

static void interpreter_start_imports(void)
{
    PyThreadState *thread = PyThreadState_Get();
    PyObject *code =
        interpreter_compile("library/importlib/_bootstrap.py", "<frozen importlib._bootstrap>");
    PyObject *frozen = interpreter_check(PyMarshal_WriteObjectToString(code, Py_MARSHAL_VERSION));

    Py_DECREF(code);
    interpreter_frozen[0] = (struct _frozen){
        "_frozen_importlib", (uint8_t *)PyBytes_AS_STRING(frozen), PyBytes_GET_SIZE(frozen), 0};
    thread->interp->config._install_importlib = 1;
    interpreter_check_status(_PyImport_InitCore(thread, PyImport_AddModule("sys"), 1));
}

void EXPORT(initialize)(void)
{
    __wasm_call_ctors();
    interpreter_start_core();
    interpreter_start_imports();
    interpreter_boot = interpreter_check(PyImport_AddModuleRef("_boot"));
    PyObject *names = PyModule_GetDict(interpreter_boot);
    PyObject *code = interpreter_compile("guest/boot.py", "boot.py");

    PyDict_SetItemString(names, "__builtins__", PyEval_GetBuiltins());
    interpreter_check(PyEval_EvalCode(code, names, names));
    interpreter_check_status(_Py_InitializeMain());
    interpreter_check(PyObject_CallMethod(interpreter_boot, "initialize", NULL));
}

void EXPORT(describe)(void)
{
    interpreter_run = interpreter_check(PyObject_CallMethod(interpreter_boot, "describe", NULL));
    PyGC_Collect(); /* also empties the lists of free objects, which lie on many pages */
    memory_prepare_image();
}

void EXPORT(rule)(uint32_t kind, uint32_t index)
{
    PyObject *arguments[] = {PyLong_FromUnsignedLong(kind), PyLong_FromUnsignedLong(index)};

    interpreter_check(PyObject_Vectorcall(interpreter_run, arguments, 2, NULL));
}
