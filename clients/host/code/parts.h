/* parts.h - what the files behind code.h share. */
#ifndef HOST_CODE_PARTS_H
#define HOST_CODE_PARTS_H

#include "host/code/code.h"

#include "wasm/module.h"

#define CODE_EXTENSION ".wasm"
#define CODE_RECORD_EXTENSION ".allowed"

/* code_service.c */
/** Reads a module from its bytes, without its interpreter; lent until the process ends. */
int code_adopt(struct host_io *io, struct wasm_module **ret, struct mk_bytes bytes,
               struct mk_fault *reterr);
/** The service of a chain, lent until the process ends. `link`: find the interpreters too. */
int code_service(const struct coa_service **ret, const struct code_places *at, struct mk_ids chain,
                 bool link, struct mk_fault *reterr);

#endif
