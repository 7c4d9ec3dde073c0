/* types.h - limits on the types that a module states. A host decodes their values where nothing can
 * interrupt it, and reads a manifest before its owner has agreed to anything. */
#ifndef WASM_TYPES_H
#define WASM_TYPES_H

#include <mosaik/datum.h>

/** Is a value of this type cheap enough to decode? t may be NULL. MK_ELIMIT, MK_EMALFORMED. */
[[nodiscard]] int wasm_type_check(const struct mk_type *t, struct mk_fault *reterr);
/** The same for the content's layout, and for reading its defaults. It lets a malformed layout
 * pass. */
[[nodiscard]] int wasm_content_check(struct mk_str layout, struct mk_str defaults,
                                     struct mk_fault *reterr);

#endif
