/* evm_reports.h - follows one pair's certified reports, for `oracle contract` and `oracle relay`.
 */
#ifndef ORGANISMS_PRICE_ORACLE_EVM_REPORTS_H
#define ORGANISMS_PRICE_ORACLE_EVM_REPORTS_H

#include "evm/rpc.h"
#include "price-oracle/price_oracle.h"

#include <coalition/tool.h>
#include <mosaik/map.h>

/** How long a transaction may take to be mined. */
#define CHAINS_SEND_TIMEOUT_MS 120000u

/** A tick with the vouchers from which an address follows, ascending by address and distinct. */
struct chains_report {
    uint64_t seq, timestamp_ms;
    struct price_decimal price;
    size_t n;
    struct chains_voucher {
        struct evm_address signer;
        struct mk_peer peer;
        uint8_t signature[65];
    } vouchers[MK_ROSTER_MAX];
};

/** It starts as zero but for `reported`. */
struct chains_reports {
    /** There is a new report, or a new voucher for it; lent. members is the roster's size. */
    void (*reported)(struct chains_reports *r, const struct chains_report *report, size_t members);
    struct coa_tool *tool;
    struct mk_env *loop;
    const char *pair, *url;
    struct evm_account account;
    struct mk_id surface, deployment;
    int ended; /* 0, or the error after which no report comes */
    struct mk_fault why;
    /* private */
    struct mk_bond *bond;
    struct mk_map *map;
    struct mk_bytes key;
};

/** Reads ORGANISM, PAIR, --rpc and --account, and binds the oracle. Returns an exit status. */
int chains_reports_open(struct chains_reports *r, struct coa_tool *t);
/** Starts the calls of `reported`. Returns an exit status. */
int chains_reports_follow(struct chains_reports *r);
/** Also after a failure of the two above. */
void chains_reports_close(struct chains_reports *r);

struct coa_tool;
int chains_command_contract(struct coa_tool *t);
int chains_command_relay(struct coa_tool *t);

#endif /* ORGANISMS_PRICE_ORACLE_EVM_REPORTS_H */
