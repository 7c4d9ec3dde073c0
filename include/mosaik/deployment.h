/* deployment.h - the operator's signature on a Deployment (records.h), the record that says which
 * committee runs a component. Pure, so machines may call it. */
#ifndef MOSAIK_DEPLOYMENT_H
#define MOSAIK_DEPLOYMENT_H

#include <mosaik/key.h>
#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Appends what the operator signs: "mosaik.deployment.v1" || pc(d) without its signature. */
void mk_deployment_message(struct mk_buf *out, const struct mk_deployment *d);
/** Fills in the operator and the signature. */
void mk_deployment_sign(struct mk_deployment *d, const struct mk_key *key);
/** 0 if the operator that d names has signed it; else MK_ESIGNATURE. The caller decides whether it
 * trusts that operator. */
int mk_deployment_verify(const struct mk_deployment *d);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DEPLOYMENT_H */
