/* sections.h - the binary format of WebAssembly, as far as a host reads it without the engine. */
#ifndef WASM_SECTIONS_H
#define WASM_SECTIONS_H

#include "wasm/effects.h"

#include <mosaik/datum.h>

#define WASM_DESCRIPTIONS_SECTION "coalition.descriptions"
#define WASM_PAGE_BYTES 65536u
#define WASM_FUNCREF 0x70u
#define WASM_TABLES_MAX 4u
#define WASM_TABLE_MAX 100000u /* elements of each, also after table.grow */

enum wasm_export { WASM_EXPORT_RULE, WASM_EXPORT_DESCRIBE, WASM_EXPORT_INITIALIZE, WASM_EXPORTS };
extern const char *const wasm_export_names[WASM_EXPORTS];

/** What a file declares. It is lent from the file. */
struct wasm_outline {
    struct mk_bytes file;
    uint64_t memory_min, memory_max; /* bytes */
    bool imports_memory;
    bool has_code;              /* any section besides its memory, its data and custom ones */
    bool exports[WASM_EXPORTS]; /* each with its signature of abi.h */
    bool counts_data;           /* its code may refer to data segments */
    struct mk_bytes memory_type, data, manifest; /* p is NULL if there is none */
    struct wasm_effects effects;
};

/** A number of the binary format. Unlike a datum's, it may be padded. */
uint32_t wasm_read_u32(struct mk_reader *in);

/** Checks all but the instructions, globals and elements. MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int wasm_outline_read(struct wasm_outline *ret, struct mk_bytes file,
                                    struct mk_fault *reterr);
/** Writes the active data segments to a memory of memory_min bytes. */
void wasm_outline_load_data(const struct wasm_outline *o, uint8_t *memory);

/** Appends what the engine compiles. The host supplies the memory's content (memory.h), so this has
 * no active data, and defines its memory even if the file imports it. It also exports the globals
 * of o->effects, so that the host can restore them. */
void wasm_put_code(struct mk_buf *out, const struct wasm_outline *o);
/** The name of the export of effects.globals[i]. */
struct mk_str wasm_global_export(uint32_t i);
void wasm_put_custom(struct mk_buf *out, const char *name, struct mk_bytes content);
/** Appends the file with this manifest. Of its custom sections, "name" and the descriptions stay.
 */
void wasm_put_sealed(struct mk_buf *out, const struct wasm_outline *o, struct mk_bytes manifest);
/** Appends a module that has only this memory, a whole number of pages. */
void wasm_put_image(struct mk_buf *out, struct mk_bytes memory);
/** Appends the file with this memory in place of its own. Its code must not count data segments. */
void wasm_put_initialized(struct mk_buf *out, const struct wasm_outline *o, struct mk_bytes memory);

#endif
