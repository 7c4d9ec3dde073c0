/* code_engine.h - warnings of a WebAssembly engine that lacks security fixes. Nothing here loads a
 * library, since a node's directory may have come from somebody else. */
#ifndef PROGRAMS_CODE_ENGINE_H
#define PROGRAMS_CODE_ENGINE_H

#include <mosaik/bytes.h>

struct code_engine_warning {
    const char *engine; /* "Wasmtime 48.0.0, which ..." */
    const char *remedy; /* what the node's owner should do, without a subject */
};

/** `version` is any text, such as another host's "48.0.10". False: nothing is known against it. The
 * texts are lent from `a`. */
bool code_engine_warning(struct code_engine_warning *ret, const char *version, struct mk_arena *a);

/** The absolute path of the library that the node file names, lent from `a`; NULL if it names none.
 * The node file need not exist. */
const char *code_engine_named(const char *config, struct mk_arena *a);

/** The version that this node would load if it started now, lent from `a`; empty if unknown. */
const char *code_engine_version(const char *config, struct mk_arena *a);

/** For an owner who is asked to agree to a module: appends the warning for that version, if any. */
void code_engine_put_warning(struct mk_buf *out, const char *config);

#endif
