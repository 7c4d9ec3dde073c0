/* quoting.h - quotes of this machine and of others, for a client. A driver has mk_host_quote(). */
#ifndef MOSAIK_QUOTING_H
#define MOSAIK_QUOTING_H

#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Appends a quote of `data`, from the source that the bond's network was opened with, or else from
 * configfs-tsm. It blocks. data must be a hash under a tag of the service and never a stranger's
 * choice, because quotes also attest links. MK_ENOTFOUND: this is not a TDX guest; MK_EIO;
 * MK_ETIMEDOUT. */
int mk_bond_quote_wait(struct mk_bond *b, const uint8_t data[64], struct mk_buf *out,
                       uint32_t timeout_ms, struct mk_fault *reterr);
/** The same from configfs-tsm alone, for a program without a network. */
int mk_guest_quote_wait(struct mk_env *e, const uint8_t data[64], struct mk_buf *out,
                        struct mk_fault *reterr);

/** Judges a quote that came by another way than a link, with the network's root, collateral and
 * policy. It must show `data`. It takes milliseconds. MK_EREFUSED with the reason; MK_ENOTSUP: the
 * network verifies no quotes; MK_EFULL: its verifier is at work, so ask again in a later turn. */
int mk_network_judge_quote(struct mk_network *n, struct mk_measurements *ret, struct mk_bytes quote,
                           const uint8_t data[64], struct mk_fault *reterr);

/** The quote that a peer showed on its link, and what its report data was made from. */
struct mk_link_quote {
    struct mk_bytes quote;
    uint8_t nonce[32];
    uint8_t channel[32]; /* exported from the link for quotes alone, so it opens nothing */
};
struct mk_host;
/** The quote behind mk_host_evidence(), lent as long. False unless that evidence is good. */
bool mk_host_link_quote(struct mk_host *h, struct mk_link_quote *ret, const struct mk_peer *peer);
/** The report data of a quote on a link (docs/attestation.md). */
void mk_link_quote_data(uint8_t ret[64], const struct mk_link_quote *q,
                        const struct mk_peer *prover, const struct mk_peer *verifier);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_QUOTING_H */
