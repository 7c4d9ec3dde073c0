/* settled.h - mk_bond_wait() in two steps, for a client that must not block. */
#ifndef NODE_CLIENT_SETTLED_H
#define NODE_CLIENT_SETTLED_H

#include <mosaik/network.h>

/** Would mk_bond_wait() return now? Ask again after each turn. */
bool mk_bond_is_settled(struct mk_bond *b);
/** What it returns then, or after timeout_ms. */
[[nodiscard]] int mk_bond_check_ready(struct mk_bond *b, uint32_t timeout_ms,
                                      struct mk_fault *reterr);

#endif
