/* wallet.h - the steps of the tools behind Python's Wallet. MCP clients have none of them. */
#ifndef DOOR_TOOLS_WALLET_H
#define DOOR_TOOLS_WALLET_H

#include "compute/rail.h"
#include "gateway/calls/call.h"

/** Reads HOME/rail.toml; *ret is zero without one. It has no secret key, and is lent for this step.
 */
[[nodiscard]] bool door_wallet_load(struct door_call *c, struct compute_rail *ret);
/** {account, limit}: the rail and the account as a card names them, and the most that the mandate
 * lets one payment be without a person. It also checks the address {to?}. */
void door_wallet_describe(struct door_call *c);
/** Counts {microusd} against the mandate. The other arguments are for the person who is asked. */
void door_wallet_pay(struct door_call *c);
struct door_surface *door_wallet_target(const struct door *d);
/** Of {market, lot}: {cleared, dues: [{with, incoming, microusd, reference, state}]}. */
void door_wallet_dues(struct door_call *c);
/** Sends the market's Settle of {market, lot, peer, evidence}, unless that is no longer open. */
void door_wallet_settle(struct door_call *c);

#endif
