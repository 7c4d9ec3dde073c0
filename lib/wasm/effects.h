/* effects.h - finds what a module's instructions can change in an instance, besides its memory,
 * and how large its branch tables are. */
#ifndef WASM_EFFECTS_H
#define WASM_EFFECTS_H

#include <mosaik/bytes.h>

#define WASM_EFFECTS_GLOBALS_MAX 8u

/** All zero says that they may change anything. */
struct wasm_effects {
    bool only_globals; /* they change no table, no segment, and no global but these */
    uint32_t globals[WASM_EFFECTS_GLOBALS_MAX];
    uint32_t n_globals;
    size_t branch_targets; /* no br_table has more, besides its default */
};

/** Takes any bytes as the body of a code section. The result holds if the engine accepts them. */
struct wasm_effects wasm_effects_of(struct mk_bytes code);

#endif
