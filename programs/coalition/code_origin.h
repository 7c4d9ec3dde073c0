/* code_origin.h - how commands show which WebAssembly module wrote a result (data/cmd_code.c). */
#ifndef PROGRAMS_CODE_ORIGIN_H
#define PROGRAMS_CODE_ORIGIN_H

#include "agent.h"
#include "organism/provenance.h"

/** A status, after a complaint unless that component's file names a module. */
int origin_require_module(const struct component *c);
/** Complains if c is native and has retired, since its successor may be a module. A status. */
int origin_require_current(struct agent *a, const struct component *c, uint32_t timeout_ms);
/** Adds the keys of --json that name the module. */
void origin_put_json(json_t *io, const struct code_origin *o);
/** Prints the line "written by module ...". */
void origin_print(const struct code_origin *o);

#endif
