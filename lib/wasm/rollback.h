/* rollback.h - a module that gives an earlier module's rules a later revision
 * (spec/webassembly.md, "Rollbacks").
 *
 * Its file is the earlier one followed by a custom section with that revision. So anybody can make
 * it without the source, and chains, code maps and proofs treat it like any other upgrade. */
#ifndef WASM_ROLLBACK_H
#define WASM_ROLLBACK_H

#include "wasm/module.h"

/** The module that was built from the source: m itself, unless m is a rollback. */
struct wasm_origin {
    struct mk_id hash;
    uint16_t revision;
};
struct wasm_origin wasm_origin_of(const struct wasm_module *m);
bool wasm_is_rollback(const struct wasm_module *m);

/** Makes the module with the rules of `earlier` that would follow `present`. The result is given.
 * MK_ELIMIT: there is no higher revision; or the errors of wasm_module_read(). */
int wasm_rollback_new(struct wasm_module **ret, const struct wasm_module *earlier,
                      const struct wasm_module *present, struct mk_fault *reterr);

/** If the file is a rollback, shortens it to the earlier file, and returns its revision; else 0. */
uint16_t wasm_rollback_strip(struct mk_bytes *io_file);

#endif
