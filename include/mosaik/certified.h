/* certified.h - a whole map that anybody can verify offline, wherever it was downloaded from.
 *
 * A node publishes all entries with an mk_certified. The verifier rebuilds the map's root from the
 * entries, so a changed, added or missing entry is detected. Trust begins at the verifier's anchor
 * and has the limits that proof.h states for a single key. */
#ifndef MOSAIK_CERTIFIED_H
#define MOSAIK_CERTIFIED_H

#include <mosaik/node.h>
#include <mosaik/proof.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_CERTIFIED_TABLE(F, S)                                                 \
    F(S, mk_opt_deployment, record) /* for a verifier that knows the operator */ \
    F(S, mk_proof_chain, chain)     /* the changes of the roster */              \
    F(S, mk_certificate, certificate)
MK_STRUCT_DECLARE(mk_certified, MK_CERTIFIED_TABLE)

/** For a driver: what certifies a surface as mk_host_surfaces() has it now. The record is that of
 * operator_, which may be NULL. Lent from arena, and until the loop is entered again. Where the
 * certificate's time is old, the committee is asked to renew it for a later call.
 * MK_ESTALE: the newest commit has no certificate yet. */
int mk_host_certified(struct mk_host *h, struct mk_certified *ret, unsigned surface,
                      const struct mk_peer *operator_, struct mk_arena *arena);

struct mk_certified_entry {
    struct mk_bytes key, value; /* pc(K), pc(V) */
};
/** Are these exactly the entries of the anchor's map `spec`, in any order? Pure. MK_ESIGNATURE:
 * they are not, or a signature does not hold. Other errors as mk_proof_check(). */
MK_NODISCARD int mk_certified_map_check(const struct mk_certified *c,
                                        const struct mk_reference *anchor,
                                        const struct mk_surface_spec *spec,
                                        const struct mk_certified_entry *v, size_t n,
                                        struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CERTIFIED_H */
