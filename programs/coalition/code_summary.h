/* code_summary.h - how every command shows a WebAssembly module. It needs no engine. */
#ifndef PROGRAMS_CODE_SUMMARY_H
#define PROGRAMS_CODE_SUMMARY_H

#include "wasm/module.h"

#include <internal/json.h>

/** Appends a line each for the hash, type, size, limits, compiler and interpreter. Each begins with
 * `indent`. */
void code_summary_put(struct mk_buf *out, const struct wasm_module *m, const char *indent);
/** Appends sentences on how long one rule can run, for an owner who is asked to agree. */
void code_summary_put_run_time(struct mk_buf *out, const struct wasm_module *m, const char *indent);
/** Appends a line for the content and for each map, stream, command, query and source. */
void code_summary_put_layouts(struct mk_buf *out, const struct wasm_module *m, const char *indent);
/** The keys hash, size, type, about, revision, limits, language, compiler and interpreter (a hash
 * or null), and fixed_fuel if that is true. The result is given. */
json_t *code_summary_json(const struct wasm_module *m);

#endif
