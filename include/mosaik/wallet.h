/* wallet.h - an agent holds more tickets than fit into one message.
 *
 * An issuer's ticket counts for one audience; any other, such as a JWT, is shown to all. An agent
 * holds up to MK_WALLET_MAX tickets, and MK_TICKETS_MAX for one audience. While it holds more than
 * MK_TICKETS_MAX in all, mk_network_renew() does not tell the linked peers: an open conversation
 * lasts until its ticket ends, and the next one shows the successor. */
#ifndef MOSAIK_WALLET_H
#define MOSAIK_WALLET_H

#include <mosaik/ticket.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_WALLET_MAX 32u

/** The tickets to show to an audience (a stable id, or an issuer's root), lent from `held`; returns
 * how many. If all fit it takes all, so that a refusal can say what is wrong with them. */
size_t mk_tickets_choose(struct mk_bytes ret[MK_TICKETS_MAX], const struct mk_bytes *held, size_t n,
                         const struct mk_id *audience);
/** 0; MK_ELIMIT: there are too many, in all or for one audience. */
int mk_tickets_fit(const struct mk_bytes *held, size_t n, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_WALLET_H */
