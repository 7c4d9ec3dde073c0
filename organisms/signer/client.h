/* client.h - asking signers for signatures, and following their outcomes.
 *
 *     signer_client_open(&client, loop, network, &organism_file, &fault);
 *     struct signer_call call = {.client = client, .body = body, .timeout_ms = 10000};
 *     if (signer_request_any(&call, 1, 1) == 0)
 *         ... call.signature has been verified under the file's key ...
 *
 * The network's key is the requester, and its tickets go with each request. */
#ifndef ORGANISMS_SIGNER_CLIENT_H
#define ORGANISMS_SIGNER_CLIENT_H

#include "signer/signer.h"

#ifdef __cplusplus
extern "C" {
#endif

struct signer_client;

/** Binds the deployment of a signer's file, which is not kept. MK_EINVALID: it is no signer with a
 * key and a committee; MK_ENOTSUP: the build has no BLS. */
int signer_client_open(struct signer_client **ret, struct mk_env *loop, struct mk_network *n,
                       const struct coa_organism_file *file, struct mk_fault *reterr);
/** Calls that are under way get no callback. Not from inside one. NULL is fine. */
void signer_client_close(struct signer_client *c);
/** Stops following the outcomes, which keeps the committee awake, until the next call. Does nothing
 * while a call is under way. Not from inside a callback. */
void signer_client_rest(struct signer_client *c);
/** Both are lent until it closes. */
const struct signer_key *signer_client_key(const struct signer_client *c);
struct mk_bond *signer_client_bond(const struct signer_client *c);

/** One request; memory of the caller, in place until it has ended or is canceled. */
struct signer_call {
    struct signer_client *client;
    struct mk_bytes body; /* borrowed */
    uint8_t floor;        /* the level of attestation that each signer must have */
    uint32_t timeout_ms;  /* also its deadline: up to SIGNER_DEADLINE_MS_MAX */
    void (*ended)(struct signer_call *call); /* may be NULL */

    /** 0; MK_EREFUSED with the rule; MK_EFULL; MK_ERETIRED; MK_ECANCELED; or MK_ETIMEDOUT, after
     * which a signature may exist all the same. */
    int status;
    struct mk_fault fault;
    struct mk_id request; /* zero for a round that a beacon had signed by itself */
    uint8_t signature[SIGNER_SIGNATURE_MAX];
    size_t signature_len;
    uint8_t level; /* from the certified outcome, as is the next */
    uint64_t epoch;
    void *impl;
};
void signer_call_start(struct signer_call *call);
/** No callback follows. Safe on one that has ended. */
void signer_call_cancel(struct signer_call *call);

/** Starts n calls, to one signer or to a fleet on one loop, and blocks until `needed` have their
 * signatures; the others are canceled. 0, or the status of one that failed. */
int signer_request_any(struct signer_call *calls, size_t n, size_t needed);

/** The outcomes that signer_admissible() accepts. `floor` may be changed at any time. */
struct signer_outcomes {
    uint8_t floor;
    uint64_t withheld; /* the others so far */
    struct mk_feed *feed;
};
/** From the oldest that is retained. Fails as mk_feed_open(). */
int signer_outcomes_open(struct signer_outcomes *ret, struct mk_bond *b, uint8_t floor);
/** Blocks for the next, lent from a; timeout_ms bounds each silence. Fails as mk_feed_next_wait().
 */
int signer_outcomes_next_wait(struct signer_outcomes *o, struct signer_outcome *ret,
                              uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr);
void signer_outcomes_close(struct signer_outcomes *o);

#ifdef __cplusplus
}
#endif

#endif
