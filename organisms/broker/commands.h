/* commands.h - what the commands `coalition broker ...` share. Functions that take a struct
 * broker_tool return an error of mosaik/error.h, whose text is in its `fault`. */
#ifndef ORGANISMS_BROKER_COMMANDS_H
#define ORGANISMS_BROKER_COMMANDS_H

#include "broker/client.h"
#include "broker/model.h"
#include "broker/wallet.h"

struct broker_tool {
    struct coa_tool *tool;
    struct mk_env *loop;
    struct broker_parts parts;
    struct broker_wallet wallet; /* of --wallet */
    uint64_t deadline_ns;
    struct mk_fault fault, noted;
};

/* commands.c */
extern const struct coa_command broker_commands[];
/** Reads FILE, and runs the function; returns the exit status. patience_s stands for --timeout. */
int broker_tool_run(struct coa_tool *t, unsigned patience_s,
                    int (*run)(struct broker_tool *b, void *arg), void *arg);
/** Moves the deadline to that long from now, unless --timeout was given. */
void broker_tool_extend(struct broker_tool *b, unsigned patience_s);
/** Runs the loop once, and tells the user what it waits for when that changes. MK_ETIMEDOUT,
 * MK_ECANCELED. */
int broker_tool_wait(struct broker_tool *b, const char *why);
/** The bond is ready, and goes with its network. */
int broker_tool_bond(struct broker_tool *b, struct mk_bond **ret, struct mk_network *n,
                     const struct coa_component *c);
/** Decodes a feed's next item, which is lent from the tool's arena. */
int broker_tool_next(struct broker_tool *b, void *ret, struct mk_feed *feed,
                     const struct mk_type *type, const char *why);

/* shop.c: one key's dealings with the market and the mint */
struct broker_shop {
    struct broker_tool *b;
    const struct mk_key *key;
    struct mk_bond *market, *broker;
};
/** key is the network's; both are borrowed. */
int broker_shop_open(struct broker_shop *ret, struct broker_tool *b, struct mk_network *n,
                     const struct mk_key *key);
/** Posts a lot of offer.item coupons, of which each costs at least offer.amount. */
int broker_shop_post(struct broker_shop *s, struct mk_id *ret_lot, struct market_entry offer,
                     uint64_t open_ms);
/** Makes the same bid on n lots, and opens the bids where the market is sealed. */
int broker_shop_bid(struct broker_shop *s, const struct mk_id *lots, size_t n,
                    struct market_entry bid);
/** Waits until the lot is cleared. MK_ENOTFOUND: this key won nothing. */
int broker_shop_award(struct broker_shop *s, struct market_award *ret, const struct mk_id *lot);
/** Waits until the award is paid and minted. The same secret gives the same n coupons again. */
int broker_shop_collect(struct broker_shop *s, struct broker_coupon *ret, size_t n,
                        const struct mk_id *lot, const struct mk_id *secret);
int broker_command_sell(struct coa_tool *t);
int broker_command_buy(struct coa_tool *t);

/* command_new.c, command_ask.c, command_smoke.c */
int broker_command_new(struct coa_tool *t);
int broker_command_seat(struct coa_tool *t);
int broker_command_ask(struct coa_tool *t);
int broker_command_smoke(struct coa_tool *t);

#endif /* ORGANISMS_BROKER_COMMANDS_H */
