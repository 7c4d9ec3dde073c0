/* anchor.h - verifies a proof against a trust anchor that is a plain value, for state machines
 * (spec/cryptography.md, "Proofs"). */
#ifndef INTERNAL_ANCHOR_H
#define INTERNAL_ANCHOR_H

#include <mosaik/proof.h>
#include <mosaik/trust.h>

#define MK_ANCHORED_PROOF_MAX (256u << 10) /* bytes; so it has under 2,731 signatures */

#define MK_ANCHOR_OPERATOR_TABLE(F, S) \
    F(S, mk_peer, key)                 \
    F(S, mk_opt_id, content_hash) /* a pin */
MK_STRUCT_DECLARE(mk_anchor_operator, MK_ANCHOR_OPERATOR_TABLE)
#define MK_ANCHOR_ROOT_TABLE(F, S)                                        \
    F(S, Committee, 0, mk_roster, committee)      /* of one deployment */ \
    F(S, Operator, 1, mk_anchor_operator, signer) /* of any deployment */
MK_ENUM_DECLARE(mk_anchor_root, MK_ANCHOR_ROOT_TABLE)
#define MK_TRUST_ANCHOR_TABLE(F, S) \
    F(S, mk_id, stable_id)          \
    F(S, mk_trust, trust)           \
    F(S, mk_anchor_root, root) /* where the chain of signatures begins */
MK_STRUCT_DECLARE(mk_trust_anchor, MK_TRUST_ANCHOR_TABLE)

/** Verifies a proof of one encoded key of a map against pc(TrustAnchor). On success ret->stored is
 * none or fits mk_decode_known(), and ret->certificate is verified; both are lent from proof and
 * arena. MK_EREFUSED with a text that never changes. */
[[nodiscard]] int mk_anchor_check_proof(struct mk_proof *ret, struct mk_bytes proof,
                                        struct mk_bytes anchor, const struct mk_surface_spec *map,
                                        struct mk_bytes key, struct mk_arena *arena,
                                        struct mk_fault *reterr);

#endif
