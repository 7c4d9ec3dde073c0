/* witness.h - the protocol "quote", and the evidence of every peer that was asked. The
 * public face is <mosaik/witness.h>; see its drawing.
 *
 *   verifier: Ask{nonce} --> prover: makes the quote --> Quote --> verifier: judges it
 *             --> Judged, by which the prover learns that it was accepted --> closed
 *
 * All calls belong to the loop's thread. */
#ifndef WITNESS_WITNESS_H
#define WITNESS_WITNESS_H

#include "net/net.h"
#include <mosaik/witness.h>

#define MK_QUOTE_WAIT_MS 15000u /* for a peer's quote, and for its judgement of ours */
#define MK_QUOTE_AGAIN_MS 5000u /* after a peer showed none: not asked again before */
#define MK_QUOTE_ASKS_MAX 8u    /* quotes that one link may ask of us in MK_QUOTE_ASKS_MS */
#define MK_QUOTE_ASKS_MS 60000u
#define MK_QUOTES_MAKING_MAX 64u        /* asked of us and not made yet; above it BUSY */
#define MK_WITNESS_DOCS_MAX (16u << 20) /* bytes of collateral in one load */

/** o is copied except for fields marked borrowed. MK_EMALFORMED, MK_ESIGNATURE: the root is
 * invalid; MK_EINVALID: options that contradict each other. */
int mk_witness_open(struct mk_env *e, struct mk_net *net, struct mk_witness **ret,
                    const struct mk_witness_options *o, struct mk_fault *reterr);
/** NULL is fine. After everything that judges by it, before the net. */
void mk_witness_close(struct mk_witness *w);

/** For gates; lent until it closes. NULL: it verifies nothing. */
struct mk_attestation *mk_witness_attestation(struct mk_witness *w);

/** See mk_host_link_quote(). */
struct mk_link_quote;
bool mk_witness_link_quote(struct mk_witness *w, struct mk_link_quote *ret,
                           const struct mk_peer *peer);

/** See mk_network_judge_quote(). The witness must verify. */
int mk_witness_judge_quote(struct mk_witness *w, struct mk_measurements *ret, struct mk_bytes quote,
                           const uint8_t data[64], struct mk_fault *reterr);

/** Evidence of a peer came, went or changed: verdicts based on it must be re-evaluated. */
struct mk_witness_watch {
    void (*changed)(struct mk_witness_watch *x, const struct mk_peer *peer);
    struct mk_list node;
};
void mk_witness_watch(struct mk_witness *w, struct mk_witness_watch *x);
void mk_witness_unwatch(struct mk_witness_watch *x); /* safe on a zeroed one */

/** A quote of this machine that somebody waits for; memory of the caller until made(). */
struct mk_quote_order {
    void (*made)(struct mk_quote_order *o, int status, struct mk_bytes quote,
                 const struct mk_fault *fault);
    uint8_t data[64];
    struct mk_list node;
};
/** Quotes are made one at a time, in order. The witness must have a source. */
void mk_witness_order(struct mk_witness *w, struct mk_quote_order *o);
/** made() is not called any more. */
void mk_witness_cancel(struct mk_witness *w, struct mk_quote_order *o);

/** What a quote that prover shows verifier must carry. */
void mk_quote_bond_data(const struct mk_peer *prover, const struct mk_peer *verifier,
                        const uint8_t nonce[32], const uint8_t channel[32], uint8_t ret[64]);

/** The warning of mosaik/pins.h about the published measurements in force, or NULL. */
const char *mk_witness_unpinned(const struct mk_witness *w);

#endif
