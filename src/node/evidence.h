/* evidence.h - the parts of an exhibit that a feed and a page make alike (evidence_feed.c). */
#ifndef NODE_EVIDENCE_H
#define NODE_EVIDENCE_H

#include "node/network.h"
#include <internal/proof_types.h>
#include <mosaik/handover.h>
#include <mosaik/query.h>
#include <mosaik/receipt.h>

/** Fills in whose commit it is, and what leads from the operator to the certificate. Lent from the
 * bond, c and arena. */
void mk_exhibit_certify(struct mk_exhibit *e, struct mk_bond *b, const struct mk_certificate *c,
                        struct mk_arena *arena);
struct mk_chain_link mk_exhibit_link(const struct mk_surface_spec *spec, struct mk_bytes payload,
                                     bool marker);
/** The same of the commit that f delivers, which may be erased. */
struct mk_chain_link mk_delivered_link(const struct mk_follow *f,
                                       const struct mk_surface_spec *spec, struct mk_bytes payload,
                                       bool marker);
/** Puts the statements that lead from `pinned` to the record's signer before a chain, if they are
 * known and the result has at most `most` entries (handovers.c). Lent from chain and arena. */
struct mk_roster_changes mk_handovers_prepend(struct mk_discovery *d, const struct mk_peer *pinned,
                                              const struct mk_opt_deployment *record,
                                              struct mk_roster_changes chain, size_t most,
                                              struct mk_arena *arena);
/** Checks the way from the anchor to a proof's certificate (proof_check.c). Rules of
 * organisms replicate its verdicts (anchor.c), so without `spans_rotations` it must not accept
 * more or less than it does. */
int mk_proof_certified(unsigned *ret_members, const struct mk_proof *p,
                       const struct mk_reference *anchor, struct mk_fault *reterr);
/** The same, and gives the trust of the certificate's deployment as far as the chain shows it. */
int mk_proof_certified_under(unsigned *ret_members, struct mk_trust *ret_trust,
                             const struct mk_proof *p, const struct mk_reference *anchor,
                             struct mk_fault *reterr);

/** The steps of mk_proof_check() that a range's proof shares. mk_proof_check_surface() compares the
 * component and the surface with the anchor, the rules and the certificate, and builds the
 * surface's types in the arena. */
[[nodiscard]] int mk_proof_check_anchor(const struct mk_reference *anchor, struct mk_fault *reterr);
[[nodiscard]] int mk_proof_check_surface(struct mk_surface_spec *ret, const struct mk_proof *p,
                                         const struct mk_reference *anchor,
                                         const struct mk_proof_rules *rules, struct mk_arena *arena,
                                         struct mk_fault *reterr);

/** A proof's fields up to its certificate (prove.c); lent from the bond, spec, c and the arena. */
struct mk_proof mk_proof_origin(struct mk_bond *b, const struct mk_surface_spec *spec,
                                const struct mk_certificate *c, struct mk_arena *arena);
/** The same without a surface: what leads from an anchor to the signers of c. */
struct mk_proof mk_proof_signers(struct mk_bond *b, const struct mk_certificate *c,
                                 struct mk_arena *arena);
/* The `kind` of an answer's or a receipt's origin. No surface has it, so a look-up's proof that
 * claims it fails. */
#define MK_PROOF_KIND_ANSWER UINT8_MAX
/** Those fields of an answer's proof (query_check.c); lent from p. */
struct mk_proof mk_query_proof_origin(const struct mk_query_proof *p);
/** The same of a receipt's (receipt_check.c). */
struct mk_proof mk_receipt_proof_origin(const struct mk_receipt_proof *p);
/** Appends the proof of a look-up that the client has verified. MK_ELIMIT. */
int mk_lookup_put_proof(struct mk_buf *out, struct mk_bond *b, const struct mk_surface_spec *spec,
                        struct mk_bytes key, struct mk_opt_blob stored,
                        const struct mk_map_proof *path, const struct mk_certificate *c,
                        struct mk_fault *reterr);
/** mk_bond_wait(), and a try to get the Deployment that a proof should carry. Subtracts the time
 * that it took. */
int mk_bond_wait_to_prove(struct mk_bond *b, uint32_t *io_timeout_ms, struct mk_fault *reterr);

/** The changes that lead from the bond's Deployment to an epoch; lent from arena. */
struct mk_roster_changes mk_bond_chain_to(struct mk_bond *b, uint64_t epoch,
                                          struct mk_arena *arena);

#endif
