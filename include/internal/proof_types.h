/* proof_types.h - verifies a look-up's proof with the verifier's own types. It is not installed. */
#ifndef INTERNAL_PROOF_TYPES_H
#define INTERNAL_PROOF_TYPES_H

#include <mosaik/proof.h>

/** mk_proof_check(). A proof states only a surface's first layout, so if it is for the surface
 * `known`, the key is checked against that one's types, and ret->surface borrows them. known may be
 * NULL. */
[[nodiscard]] int mk_proof_check_as(struct mk_proven *ret, struct mk_bytes proof,
                                    const struct mk_reference *anchor,
                                    const struct mk_proof_rules *rules,
                                    const struct mk_surface_spec *known, struct mk_arena *arena,
                                    struct mk_fault *reterr);
/** mk_proof_check() for a verifier that has no types of its own. It also accepts a map's entry
 * whose key has a variant that the first layout lacks, so ret->key may not decode. */
[[nodiscard]] int mk_proof_check_any_revision(struct mk_proven *ret, struct mk_bytes proof,
                                              const struct mk_reference *anchor,
                                              struct mk_arena *arena, struct mk_fault *reterr);
/** mk_proof_decode() for a look-up's proof, a page's (range_read.h), an answer's (query.h) or a
 * receipt's (receipt.h). Of the last three, only the fields up to the certificate are set. */
[[nodiscard]] int mk_proof_decode_origin(struct mk_proof *ret, struct mk_bytes proof,
                                         struct mk_arena *arena, struct mk_fault *reterr);
/** Takes the magic line off a proof of any kind, after decoding hex. MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int mk_proof_unwrap(struct mk_bytes *io, const char *magic, struct mk_arena *arena,
                                  struct mk_fault *reterr);

#endif
