/* settings.h - a bridge node's settings; README.md explains each key. */
#ifndef ORGANISMS_BRIDGE_SETTINGS_H
#define ORGANISMS_BRIDGE_SETTINGS_H

#include "bridge/bridge.h"

#include <coalition/amount.h>

#define BRIDGE_TYPES_MAX 16u

COA_AMOUNT_DECLARE(bridge_unit_price) /* of a core or a GiB for an hour */
COA_AMOUNT_DECLARE(bridge_cap_amount)
MK_OPTION_DECLARE(bridge_opt_amount, bridge_cap_amount)

#define BRIDGE_TYPE_TABLE(F, S) \
    F(S, mk_name, name)         \
    F(S, mk_u32, millicores)    \
    F(S, mk_u32, ram_mib)       \
    F(S, coa_microusd, hour)    \
    F(S, mk_bool, no_migration) /* at Google: it cannot move to another host while it runs */
MK_STRUCT_DECLARE(bridge_type, BRIDGE_TYPE_TABLE)
MK_SEQ_DECLARE(bridge_types, bridge_type)

MK_SEQ_DECLARE(bridge_ports, mk_u16)
#define BRIDGE_HOST_TABLE(F, S)                                                    \
    F(S, mk_name, host)                                                            \
    F(S, mk_u16, ssh_port)                                                         \
    F(S, compute_opt_text, user)                                                   \
    F(S, compute_text, key)                                                        \
    F(S, mk_text, host_key)                                                        \
    F(S, compute_opt_text, run)                                                    \
    F(S, mk_name, region)                                                          \
    F(S, mk_name, address)                                                         \
    F(S, bridge_ports, ports)                                                      \
    F(S, mk_u32, millicores)                                                       \
    F(S, mk_u32, ram_mib)                                                          \
    F(S, bridge_unit_price, core)                                                  \
    F(S, bridge_unit_price, gib)                                                   \
    F(S, compute_opt_text, guest)  /* of the kind qemu: the folder of its image */ \
    F(S, compute_opt_text, launch) /* and the command that boots it */
MK_STRUCT_DECLARE(bridge_host, BRIDGE_HOST_TABLE)
MK_SEQ_DECLARE(bridge_hosts, bridge_host)

#define BRIDGE_ENTRY_TABLE(F, S) \
    F(S, mk_text, name)          \
    F(S, mk_text, value)
MK_STRUCT_DECLARE(bridge_entry, BRIDGE_ENTRY_TABLE)
MK_SEQ_DECLARE(bridge_entries, bridge_entry)
MK_SEQ_DECLARE(bridge_measurements, mk_b48)

/** One [[backend]]. Metal and qemu have only `hosts`, which the file calls `machines`. */
#define BRIDGE_ACCOUNT_TABLE(F, S)         \
    F(S, mk_name, kind)                    \
    F(S, compute_opt_text, endpoint)       \
    F(S, compute_opt_text, token_endpoint) \
    F(S, compute_opt_text, login)          \
    F(S, compute_opt_text, region)         \
    F(S, bridge_entries, place)            \
    F(S, mk_u16, machines)                 \
    F(S, bridge_types, types)              \
    F(S, mk_bool, tdx)                     \
    F(S, bridge_measurements, mr_td)       \
    F(S, bridge_hosts, hosts)              \
    F(S, compute_opt_text, profile)
MK_STRUCT_DECLARE(bridge_account, BRIDGE_ACCOUNT_TABLE)
MK_SEQ_DECLARE(bridge_accounts, bridge_account)

#define BRIDGE_RUNNER_TABLE(F, S) \
    F(S, compute_text, url)       \
    F(S, mk_b32, sha256)
MK_STRUCT_DECLARE(bridge_runner, BRIDGE_RUNNER_TABLE)
MK_OPTION_DECLARE(bridge_opt_runner, bridge_runner)
#define BRIDGE_CAP_TABLE(F, S)     \
    F(S, bridge_cap_amount, day)   \
    F(S, bridge_cap_amount, month) \
    F(S, bridge_opt_amount, grant) /* all days of one together; none: as `day` */
MK_STRUCT_DECLARE(bridge_cap, BRIDGE_CAP_TABLE)
MK_OPTION_DECLARE(bridge_opt_cap, bridge_cap)
MK_OPTION_DECLARE(bridge_ranges, compute_texts)

#define BRIDGE_SETTINGS_TABLE(F, S)    \
    F(S, compute_opt_text, secret)     \
    F(S, compute_texts, images)        \
    F(S, bridge_opt_runner, runner)    \
    F(S, bridge_ranges, deny)          \
    F(S, bridge_opt_cap, cap)          \
    F(S, bridge_rates, rates)          \
    F(S, compute_opt_text, dashboard)  \
    F(S, mk_u32, least)                \
    F(S, compute_ends, ends)           \
    F(S, mk_bool, prepare)             \
    F(S, mk_u32, boot_ms)              \
    F(S, mk_u32, patience_ms)          \
    F(S, mk_u32, rest_ms)              \
    F(S, mk_u32, log_every_ms)         \
    F(S, mk_u32, card_every_ms)        \
    F(S, mk_u32, price_every_ms)       \
    F(S, mk_u32, sweep_every_ms)       \
    F(S, bridge_accounts, backend)     \
    F(S, compute_opt_text, rail)       \
    F(S, compute_opt_text, reputation) \
    F(S, mk_u32, heartbeat_every_ms) /* 0: none */
MK_STRUCT_DECLARE(bridge_settings, BRIDGE_SETTINGS_TABLE)

extern const struct bridge_settings bridge_settings_defaults;
int bridge_settings_shorten(struct coa_tree *table, struct mk_fault *reterr);
[[nodiscard]] int bridge_settings_check(const void *settings, struct mk_fault *reterr);
/** The value of a key of `place`; empty if it has none. */
struct mk_str bridge_account_place(const struct bridge_account *a, const char *key);
/** Its `region`, or else its zone without the last part. */
struct mk_str bridge_account_region(const struct bridge_account *a);

#endif
