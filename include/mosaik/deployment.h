/* deployment.h - the operator's signature on a Deployment (records.h), the record that says which
 * committee runs a component. Pure, so machines may call it. */
#ifndef MOSAIK_DEPLOYMENT_H
#define MOSAIK_DEPLOYMENT_H

#include <mosaik/key.h>
#include <mosaik/trust.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Appends what the operator signs: "mosaik.deployment.v1" || pc(d) without its signature. */
void mk_deployment_message(struct mk_buf *out, const struct mk_deployment *d);
/** Fills in the operator and the signature. */
void mk_deployment_sign(struct mk_deployment *d, const struct mk_key *key);
/** 0 if the operator that d names has signed it; else MK_ESIGNATURE. The caller decides whether it
 * trusts that operator. */
MK_NODISCARD int mk_deployment_verify(const struct mk_deployment *d);

/* A Deployment that states a trust has the same layout, since commands and proofs embed it. Its
 * last address is "trust/RULE/EPOCH/STABLE ID", and its stable_id is derived from the component's.
 * So a reader that knows no trust passes it on, and never takes it for that component's. */

/** What such a record of the component has as its stable_id. */
struct mk_id mk_deployment_trust_id(const struct mk_id *stable_id);
/** Gives an unsigned record that form; nothing for the default. Lent from arena. */
void mk_deployment_state_trust(struct mk_deployment *io, const struct mk_trust *t,
                               struct mk_arena *arena);
/** The stable id of the component that d is of, in either form. ret_trust may be NULL. */
struct mk_id mk_deployment_subject(const struct mk_deployment *d, struct mk_trust *ret_trust);
/** Where a verifier's chain of rosters begins once it has d, which its operator signed. *io_first
 * (may be NULL) and *io are what its file names. A first roster that the file names together with a
 * trust stays: the operator has no say over it. MK_EREFUSED, and both are unchanged: d is of
 * another deployment than such a roster, or lowers the trust. */
int mk_deployment_anchor(const struct mk_deployment *d, const struct mk_roster **io_first,
                         struct mk_trust *io, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DEPLOYMENT_H */
