/* encoded.h - what a rule can do, on encoded values that nobody has checked yet. Other languages
 * and WebAssembly modules use these. A mistake makes the run fail, as in coalition/organism.h. */
#ifndef ORGANISM_ENCODED_H
#define ORGANISM_ENCODED_H

#include "organism/run.h"

#include <coalition/crypto.h>

/* Arguments are copied, and results are lent until the rule returns. */
bool organism_encoded_get(struct organism_run *r, unsigned map, struct mk_bytes key,
                          struct mk_bytes *ret_value);
bool organism_encoded_next(struct organism_run *r, unsigned map, struct mk_id *cursor,
                           struct mk_bytes *ret_key, struct mk_bytes *ret_value);
/** query is that of organism_range_parse(). */
bool organism_encoded_range_next(struct organism_run *r, unsigned map, struct mk_bytes query,
                                 struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                                 struct mk_bytes *ret_value);
void organism_encoded_set(struct organism_run *r, unsigned map, struct mk_bytes key,
                          struct mk_bytes value);
void organism_encoded_delete(struct organism_run *r, unsigned map, struct mk_bytes key);
void organism_encoded_append(struct organism_run *r, unsigned stream, struct mk_bytes item);
/** May it be passed to organism_run_answer()? */
bool organism_encoded_is_answer(struct organism_run *r, struct mk_bytes answer);

/** The range of a query, as bindings/ffi/ffi.h has it. Its bounds are lent from the arena. Rules
 * use it, so the meaning of a query must never change. MK_EINVALID, MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int organism_range_parse(struct mk_range *ret, const struct mk_surface_spec *spec,
                                       struct mk_bytes query, struct mk_arena *arena,
                                       struct mk_fault *reterr);

/* --- coalition/crypto.h on layouts and flat encodings (mk_encode_flat()) ---------------------- */

struct organism_value {
    const struct mk_type *type;
    void *value;
    struct mk_arena arena;
};
/** io is zero. The caller frees io->arena, also after MK_EINVALID. */
[[nodiscard]] int organism_value_decode(struct organism_value *io, struct mk_str layout,
                                        struct mk_bytes flat, struct mk_fault *reterr);
/** Sets the types of io from "K>V"; they are lent from a. MK_EINVALID. */
int organism_map_of_layout(struct mk_surface_spec *io, struct mk_str layout, struct mk_arena *a,
                           struct mk_fault *reterr);
/** As coa_verify_proof(). A value that is present is appended to ret_flat. */
[[nodiscard]] int organism_encoded_verify_proof(struct coa_proven *ret, struct mk_buf *ret_flat,
                                                struct mk_bytes proof, struct mk_bytes anchor,
                                                const struct mk_surface_spec *map,
                                                struct mk_bytes key, struct mk_fault *reterr);

#endif
