/* guest.h - coalition/organism.h and coalition/crypto.h inside a WebAssembly module, on the imports
 * of lib/wasm/abi.h. `coalition build` compiles this folder, as one unit with parts of src/.
 *
 * Every call into the module begins with fresh memory. So each runs the author's main() again, and
 * coa_main() then does what the call was for: it describes the organism, or it runs one rule.
 *
 * A rule's results and the texts of its refusals must equal those of lib/organism. */
#ifndef GUEST_C_GUEST_H
#define GUEST_C_GUEST_H

#include <coalition/organism.h>

#define WASM_GUEST
#include "../../lib/wasm/abi.h"

/** A text as the two arguments of an import. */
#define GUEST_TEXT(terminated) (terminated), (uint32_t)mk_str_of(terminated).n
#define GUEST_SPAN(slice) (slice).p, (uint32_t)(slice).n

struct guest_run {
    struct coa_context context;
    const struct coa_organism *organism;
    const struct coa_handler *handler; /* of a command or query; else NULL */
    struct mk_buf key, value;          /* the last that were encoded for the host */
    struct mk_arena reads;             /* of the keys and values that it has read */
    struct mk_arena arena;             /* of all else that is lent to the rule */
};

static inline struct guest_run *guest_run_of(struct coa_context *c)
{
    return mk_container_of(c, struct guest_run, context);
}

/** A copy of what the host holds in a slot; lent from a. */
struct mk_bytes coa_guest_read(enum wasm_slot slot, struct mk_arena *a);
/** "K>V" or "V", with all additions; empty if value is NULL. Lent from a. */
struct mk_str coa_guest_layout(const struct mk_type *key, const struct mk_type *value,
                               struct mk_arena *a);
/** Makes the rule or the build fail with that text, at once. */
void coa_guest_abort(const char *fmt, ...) __attribute__((noreturn, format(printf, 1, 2)));

/** The second aborts if anything has written through a null pointer since the first. */
void coa_guest_mark_null(void);
void coa_guest_check_null(void);

void coa_guest_describe(const struct coa_organism *o);
void coa_guest_run(const struct coa_organism *o, enum wasm_rule_kind kind, unsigned index);

/** The `type` of the build's settings, for which `coalition build` links another definition. NULL:
 * the source defines only one organism. */
const char *coa_guest_wanted_type(void);

#endif
