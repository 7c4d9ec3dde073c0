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

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_QUOTING_H */
