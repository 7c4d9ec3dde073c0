/* manifest.c - see manifest.h. */
#include "wasm/manifest.h"

#include "wasm/abi.h"

MK_STRUCT_DEFINE(wasm_limits, "WasmLimits", WASM_LIMITS_TABLE)
MK_STRUCT_DEFINE(wasm_closure, "WasmClosure", WASM_CLOSURE_TABLE)
MK_OPTION_DEFINE(wasm_opt_closure, wasm_closure)
MK_STRUCT_DEFINE(wasm_surface, "WasmSurface", WASM_SURFACE_TABLE)
MK_SEQ_DEFINE(wasm_surfaces, wasm_surface, 32, 0)
MK_STRUCT_DEFINE(wasm_handler, "WasmHandler", WASM_HANDLER_TABLE)
MK_SEQ_DEFINE(wasm_handlers, wasm_handler, 1024, 0)
MK_STRUCT_DEFINE(wasm_adoption, "WasmAdoption", WASM_ADOPTION_TABLE)
MK_SEQ_DEFINE(wasm_adoptions, wasm_adoption, 256, 0)
MK_STRUCT_DEFINE(wasm_source, "WasmSource", WASM_SOURCE_TABLE)
MK_SEQ_DEFINE(wasm_sources, wasm_source, 12, 0)
MK_STRUCT_DEFINE(wasm_definition, "WasmDefinition", WASM_DEFINITION_TABLE)
MK_STRUCT_DEFINE(wasm_file, "WasmFile", WASM_FILE_TABLE)
MK_OPTION_DEFINE(wasm_opt_file, wasm_file)
MK_STRUCT_DEFINE(wasm_manifest, "WasmManifest", WASM_MANIFEST_TABLE)

uint16_t wasm_abi_of(const struct wasm_definition *d, bool fixed_fuel)
{
    bool closes = false;

    for (size_t i = 0; i < d->surfaces.n; i++)
        closes |= d->surfaces.v[i].closure.some;
    return (fixed_fuel ? WASM_ABI_FIXED_FUEL : WASM_ABI_VERSION) + (closes ? WASM_ABI_CLOSES : 0);
}
