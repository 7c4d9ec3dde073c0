/* types.c - the tables of price_oracle.h. */
#include "price-oracle/price_oracle.h"

MK_STRUCT_DEFINE(price_oracle_source, "PriceSource", PRICE_ORACLE_SOURCE_TABLE)
MK_SEQ_DEFINE(price_oracle_sources, price_oracle_source, PRICE_ORACLE_PAIR_SOURCES_MAX,
              MK_SEQ_NONEMPTY)
MK_SEQ_DEFINE(price_oracle_weights, mk_u32, PRICE_ORACLE_PAIR_SOURCES_MAX, 0)
MK_STRUCT_DEFINE(price_oracle_filter, "Filter", PRICE_ORACLE_FILTER_TABLE)
MK_ENUM_DEFINE(price_oracle_policy, "Policy", PRICE_ORACLE_POLICY_TABLE)
MK_STRUCT_DEFINE(price_oracle_pair, "OraclePair", PRICE_ORACLE_PAIR_TABLE)
MK_SEQ_DEFINE(price_oracle_pairs, price_oracle_pair, PRICE_ORACLE_PAIRS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(price_oracle_evm, "EvmRule", PRICE_ORACLE_EVM_TABLE)
MK_OPTION_DEFINE(price_oracle_opt_evm, price_oracle_evm)
MK_STRUCT_DEFINE(price_oracle_content, "PriceOracleContent", PRICE_ORACLE_CONTENT_TABLE)
MK_STRUCT_DEFINE(price_oracle_quote, "Quote", PRICE_ORACLE_QUOTE_TABLE)
MK_SEQ_DEFINE(price_oracle_quotes, price_oracle_quote, PRICE_ORACLE_SOURCES_MAX, 0)
MK_STRUCT_DEFINE(price_oracle_observation, "RoundQuotes", PRICE_ORACLE_OBSERVATION_TABLE)
MK_STRUCT_DEFINE(price_oracle_observe, "Observe", PRICE_ORACLE_OBSERVE_TABLE)
MK_STRUCT_DEFINE(price_oracle_close, "Close", PRICE_ORACLE_CLOSE_TABLE)
MK_STRUCT_DEFINE(price_oracle_vouch, "Vouch", PRICE_ORACLE_VOUCH_TABLE)
MK_ENUM_DEFINE(price_oracle_command, "PriceOracleCommand", PRICE_ORACLE_COMMAND_TABLE)
MK_STRUCT_DEFINE(price_oracle_voucher, "Voucher", PRICE_ORACLE_VOUCHER_TABLE)
MK_SEQ_DEFINE(price_oracle_vouchers, price_oracle_voucher, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(price_oracle_report, "TickReport", PRICE_ORACLE_REPORT_TABLE)
