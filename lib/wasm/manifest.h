/* manifest.h - what a WebAssembly module says about itself (spec/webassembly.md). It is the custom
 * section WASM_MANIFEST_SECTION, which must be the file's last section. */
#ifndef WASM_MANIFEST_H
#define WASM_MANIFEST_H

#include <mosaik/datum.h>

#define WASM_MANIFEST_SECTION "coalition.manifest"
#define WASM_MANIFEST_MAX (512u << 10)

/* The `abi` of a module that promises a fixed limit: as WASM_ABI_VERSION, but reading entries earns
 * no fuel. */
#define WASM_ABI_FIXED_FUEL 2u
/* Added to either if the module closes a surface. */
#define WASM_ABI_CLOSES 2u
#define WASM_ABI_NEWEST (WASM_ABI_FIXED_FUEL + WASM_ABI_CLOSES)

#define WASM_FUEL_DEFAULT 100000000ull
#define WASM_FUEL_MIN 1000000ull
#define WASM_FUEL_MAX 10000000000ull
/* What a scan earns for each stored entry. Python needs far more than C. */
#define WASM_SCAN_FUEL 1000000u
#define WASM_SCAN_FUEL_PER_BYTE 1000u
#define WASM_MEMORY_MIB_DEFAULT 64u
#define WASM_MEMORY_MIB_MAX 1024u
#define WASM_STATE_MIB_DEFAULT 256u
#define WASM_STATE_MIB_MAX (1u << 20)

#define WASM_LIMITS_TABLE(F, S)                                   \
    F(S, mk_u64, fuel)       /* of one run: about instructions */ \
    F(S, mk_u32, memory_mib) /* of the guest's memory */          \
    F(S, mk_u32, state_mib)  /* of the organism's state */
MK_STRUCT_DECLARE(wasm_limits, WASM_LIMITS_TABLE)
#define WASM_LIMITS_DEFAULT \
    ((struct wasm_limits){WASM_FUEL_DEFAULT, WASM_MEMORY_MIB_DEFAULT, WASM_STATE_MIB_DEFAULT})

#define WASM_CLOSURE_TABLE(F, S)              \
    F(S, mk_u8, closed) /* enum mk_closure */ \
    F(S, mk_u16, since)
MK_STRUCT_DECLARE(wasm_closure, WASM_CLOSURE_TABLE)
MK_OPTION_DECLARE(wasm_opt_closure, wasm_closure)

/* The arguments of the define_ imports of abi.h. An empty layout stands for none. */
#define WASM_SURFACE_TABLE(F, S) \
    F(S, mk_name, name)          \
    F(S, mk_text, layout)        \
    F(S, mk_bool, ordered)       \
    F(S, mk_u16, since)          \
    F(S, wasm_opt_closure, closure, .since = 1)
MK_STRUCT_DECLARE(wasm_surface, WASM_SURFACE_TABLE)
MK_SEQ_DECLARE(wasm_surfaces, wasm_surface)

#define WASM_HANDLER_TABLE(F, S) \
    F(S, mk_name, name)          \
    F(S, mk_text, input)         \
    F(S, mk_text, answer)        \
    F(S, mk_u16, since)
MK_STRUCT_DECLARE(wasm_handler, WASM_HANDLER_TABLE)
MK_SEQ_DECLARE(wasm_handlers, wasm_handler)

#define WASM_ADOPTION_TABLE(F, S) \
    F(S, mk_u16, source_revision) \
    F(S, mk_u16, since)
MK_STRUCT_DECLARE(wasm_adoption, WASM_ADOPTION_TABLE)
MK_SEQ_DECLARE(wasm_adoptions, wasm_adoption)

#define WASM_SOURCE_TABLE(F, S) \
    F(S, mk_name, role)         \
    F(S, wasm_surface, surface) \
    F(S, wasm_adoptions, adopts)
MK_STRUCT_DECLARE(wasm_source, WASM_SOURCE_TABLE)
MK_SEQ_DECLARE(wasm_sources, wasm_source)

#define WASM_DEFINITION_TABLE(F, S)                       \
    F(S, mk_name, type)                                   \
    F(S, mk_text, about)                                  \
    F(S, mk_u16, revision)                                \
    F(S, mk_text, content)  /* its layout */              \
    F(S, mk_text, defaults) /* of the content, as JSON */ \
    F(S, mk_u16, n_added)                                 \
    F(S, wasm_surfaces, surfaces)                         \
    F(S, wasm_handlers, commands)                         \
    F(S, wasm_handlers, queries)                          \
    F(S, wasm_sources, sources)                           \
    F(S, mk_bool, gaps)
MK_STRUCT_DECLARE(wasm_definition, WASM_DEFINITION_TABLE)

#define WASM_FILE_TABLE(F, S) \
    F(S, mk_id, hash)         \
    F(S, mk_u64, size)
MK_STRUCT_DECLARE(wasm_file, WASM_FILE_TABLE)
MK_OPTION_DECLARE(wasm_opt_file, wasm_file)

/** Nobody has verified `language` and `compiler`. They tell a host how to repeat the build. */
#define WASM_MANIFEST_TABLE(F, S)                       \
    F(S, mk_u16, abi) /* WASM_ABI_... */                \
    F(S, wasm_definition, definition)                   \
    F(S, wasm_limits, limits)                           \
    F(S, mk_name, language) /* "c", "rust", "python" */ \
    F(S, mk_name, compiler) /* "zig 0.15.2" */          \
    F(S, wasm_opt_file, interpreter)
MK_STRUCT_DECLARE(wasm_manifest, WASM_MANIFEST_TABLE)

static inline bool wasm_has_fixed_fuel(const struct wasm_manifest *m)
{
    return m->abi == WASM_ABI_FIXED_FUEL || m->abi == WASM_ABI_FIXED_FUEL + WASM_ABI_CLOSES;
}

/** The `abi` that a module with this definition must state. */
uint16_t wasm_abi_of(const struct wasm_definition *d, bool fixed_fuel);

#endif
