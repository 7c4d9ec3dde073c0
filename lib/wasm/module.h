/* module.h - an organism's rules as a WebAssembly module: reading, building, compiling and running
 * one (spec/webassembly.md). abi.h is the guest's side.
 *
 * Every byte of a module is untrusted. Reading one and making its service need no engine, and run
 * none of its code. Names, `type`, `about`, `language` and `compiler` are checked to be free of
 * control characters. */
#ifndef WASM_MODULE_H
#define WASM_MODULE_H

#include "wasm/manifest.h"

#include <coalition/service.h>
#include <internal/filestore.h>

#define WASM_FILE_MAX (64u << 20)
#define WASM_CHAIN_MAX 1000u /* all that a code map holds */

/* --- files ------------------------------------------------------------------------------------ */

/** Read-only, and counted by references. Any thread may hold or release it. */
struct wasm_module {
    struct mk_file_id id;
    struct mk_bytes bytes;
    bool is_interpreter;           /* then it has no manifest */
    struct wasm_manifest manifest; /* its texts are terminated */
    /** The interpreter that the manifest names; size 0: it names none. */
    struct mk_file_id interpreter_id;
    struct wasm_module *interpreter; /* NULL until wasm_module_link() */
};

/** Reads an organism's module, and checks its sections, imports, exports, sizes and manifest, with
 * the whole definition. Only compiling validates its instructions. bytes are copied, and the result
 * is given. MK_EMALFORMED; MK_ELIMIT; MK_ENOTSUP: it needs a later ABI. */
[[nodiscard]] int wasm_module_read(struct wasm_module **ret, struct mk_bytes bytes,
                                   struct mk_fault *reterr);
/** The same for an interpreter. */
[[nodiscard]] int wasm_interpreter_read(struct wasm_module **ret, struct mk_bytes bytes,
                                        struct mk_fault *reterr);
/** Gives m its interpreter, of which it takes a reference. Only compiling and running need that.
 * MK_EINVALID: m names another one, or their memories do not fit. */
int wasm_module_link(struct wasm_module *m, struct wasm_module *interpreter,
                     struct mk_fault *reterr);
/** The content of the first custom section with that name; lent from the file. */
bool wasm_custom_section(struct mk_bytes *ret, struct mk_bytes file, const char *name);
struct wasm_module *wasm_module_hold(struct wasm_module *m); /* returns m */
void wasm_module_release(struct wasm_module *m);             /* NULL is fine */

/* --- the service ------------------------------------------------------------------------------ */

/** May `newer` follow `older` in a chain? It must have the same type and a higher revision. At the
 * older revision it must have the same content, surfaces, commands, queries and sources.
 * MK_EINVALID with the first difference. */
int wasm_module_follows(const struct wasm_module *older, const struct wasm_module *newer,
                        struct mk_fault *reterr);

/** Makes the service of a chain of modules, oldest first, and takes a reference to each. It has the
 * definition of the newest. organism_of() knows it, and organism/code.h says which module runs a
 * rule. The service is given, and must outlive its machines. MK_EINVALID as wasm_module_follows().
 *
 * Opening its machine prepares each module that is not prepared yet, which blocks, and fails as
 * wasm_prepare() does. So a running node calls wasm_prepare_begin() first. */
int wasm_service_new(const struct coa_service **ret, struct wasm_module *const *chain, size_t n,
                     struct mk_fault *reterr);
void wasm_service_free(const struct coa_service *s); /* NULL is fine */
/** The chain, lent from s. 0: s is NULL or is not a module's service. */
size_t wasm_service_chain(const struct coa_service *s, struct wasm_module *const **ret);
/** wasm_prepare() for each of its modules; 0 for any other service. Call it before a machine is
 * made without `machine`, as by organism_test_new(), and before forking replicas. Only the newest
 * must compile, since a snapshot may make the others unnecessary. The rules of one that does not
 * compile halt. */
int wasm_service_prepare(const struct coa_service *s, struct mk_fault *reterr);

/* --- the engine ------------------------------------------------------------------------------- */

/** The library that the node file names. COALITION_WASMTIME overrides it. path is copied. */
void wasm_engine_set_library(const char *path);
/** Where compiled code is kept if this user's cache cannot be written: a node's directory. */
void wasm_engine_set_fallback_cache(const char *dir);
/** Loads Wasmtime, unless it is loaded. *ret_path, if asked for, is static. MK_ENOTSUP with what to
 * install. */
[[nodiscard]] int wasm_engine_load(const char **ret_path, struct mk_fault *reterr);

/** Makes a linked module ready to run. It takes the machine code from this user's cache, or else
 * compiles it in a child process with limits on time and memory. It runs none of the module's code.
 * It blocks, for an interpreter up to minutes, and says so on standard error after a second.
 * MK_ENOTSUP: there is no engine; MK_ENOTFOUND: it is not linked; MK_EMALFORMED: its code is
 * invalid; MK_ELIMIT; MK_EIO. */
int wasm_prepare(struct wasm_module *m, struct mk_fault *reterr);
bool wasm_is_prepared(const struct wasm_module *m);
/** True: it is not prepared, because compiling it has failed. *ret_why, if asked for, says how. */
bool wasm_has_failed(const struct wasm_module *m, struct mk_fault *ret_why);

/** The same without blocking, for an event loop. It holds a reference to m. The result is given. */
struct wasm_preparation *wasm_prepare_begin(struct wasm_module *m);
#define WASM_PREPARING 1
/** WASM_PREPARING: ask again in 100 ms or so. Otherwise the result of wasm_prepare(). */
int wasm_prepare_poll(struct wasm_preparation *p, struct mk_fault *reterr);
/** Frees it, and stops it if it still runs. NULL is fine. */
void wasm_prepare_end(struct wasm_preparation *p);

/* --- building --------------------------------------------------------------------------------- */

struct wasm_build {
    struct wasm_limits limits;       /* a field that is 0 gets its default */
    const char *language, *compiler; /* for the manifest */
    /** Answers the import build_file() by appending to out. False: there is none. May be NULL. */
    bool (*file)(void *arg, struct mk_buf *out, struct mk_str name);
    void *arg;
    struct mk_buf *log; /* gets up to 1 MiB of the import log(), unfiltered. May be NULL. */
    bool fixed_fuel;
};

/** Runs describe() of a compiler's output, and appends the sealed module to out. It drops other
 * custom sections except "name", which gives the function in the log line of a trap. Errors as
 * wasm_module_read() and wasm_prepare(); MK_EINVALID with the guest's failure, or with the mistake
 * in its definition. The machine code stays in the cache for the sealed module. */
int wasm_build_module(struct mk_buf *out, struct mk_bytes code, const struct wasm_build *b,
                      struct mk_fault *reterr);
/** Runs initialize() and describe() of an interpreter, and appends a sealed module that has the
 * resulting memory and names the interpreter. Errors as above. */
int wasm_build_image(struct mk_buf *out, struct wasm_module *interpreter,
                     const struct wasm_build *b, struct mk_fault *reterr);
/** Appends `code` with this manifest in place of any that it has. It needs no engine. Errors as
 * wasm_module_read(). */
int wasm_seal(struct mk_buf *out, struct mk_bytes code, const struct wasm_manifest *manifest,
              struct mk_fault *reterr);

/** Converts WebAssembly text with the engine, for tests. MK_ENOTSUP, MK_EMALFORMED. */
[[nodiscard]] int wasm_from_text(struct mk_buf *out, struct mk_str text, struct mk_fault *reterr);

#endif
